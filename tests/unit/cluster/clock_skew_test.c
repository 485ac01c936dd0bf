/* SPDX-License-Identifier: MIT */
/* Promise: a node knows the skew between its clock and those of its peers as exactly as their
 * replies allow, and which clocks are wrong, as long as most agree. No sample confirms a later
 * step of a clock. */
/* Tier: asan */
#include <stdlib.h>

#include "base/alloc.h"
#include "cluster/cluster_private.h"
#include "lib/sim/env.h"
#include "lib/test.h"

enum { OTHER = 1, HOUR_MS = 3600000 };

/* ---- Differences ---- */

struct node {
	struct sim_env sim;
	struct ary_cluster *cluster;
};

static int setup(void **state)
{
	struct node *node = ARY_NEW(struct node);

	sim_env_init(&node->sim);
	node->cluster = ARY_NEW(struct ary_cluster);
	node->cluster->options.env = &node->sim.env;
	ary_mutex_init(&node->cluster->lock);
	node->cluster->clocks.known = 1;
	node->cluster->clocks.offsets_ms[0] =
		(int64_t)(ary_wall_ms(&node->sim.env) - ary_monotonic_ms(&node->sim.env));
	*state = node;
	return 0;
}

static int teardown(void **state)
{
	struct node *node = *state;

	ary_mutex_release(&node->cluster->lock);
	free(node->cluster);
	sim_env_release(&node->sim);
	free(node);
	return 0;
}

EACH(setup, teardown);

/* The clock of OTHER is ahead by AHEAD_MS. Its reply takes TRIP_MS in all, of which BACK_MS is the
 * way back. */
static void reply(struct node *node, int64_t ahead_ms, uint64_t trip_ms, uint64_t back_ms)
{
	uint64_t asked_ms = ary_monotonic_ms(&node->sim.env);
	struct ary_buf body = {0};

	atomic_fetch_add(&node->sim.monotonic_ns, trip_ms * 1000000);
	atomic_fetch_add(&node->sim.wall_ms, trip_ms);
	uint64_t told_ms = ary_wall_ms(&node->sim.env) - back_ms + (uint64_t)ahead_ms;
	assert_true(ary_wire_put_number(&body, asked_ms) && ary_wire_put_number(&body, told_ms));
	assert_true(ary_clock_skew_handle_reply(node->cluster, OTHER, ary_buf_view(&body)));
	body.size--;
	assert_false(ary_clock_skew_handle_reply(node->cluster, OTHER, ary_buf_view(&body)));
	ary_buf_release(&body);
}

static void expect_ahead(const struct node *node, int64_t least_ms, int64_t most_ms)
{
	int64_t ahead_ms = ary_clock_skew_ahead_ms(node->cluster, OTHER);

	if (ahead_ms < least_ms || ahead_ms > most_ms)
		fail_msg("%lld is not from %lld to %lld", (long long)ahead_ms, (long long)least_ms,
			 (long long)most_ms);
}

TEST(asymmetric_latency_is_not_mistaken_for_skew)
{
	struct node *node = *state;

	/* All of it on the way there, or all on the way back. */
	reply(node, 0, 900, 0);
	expect_ahead(node, 0, 0);
	reply(node, 0, 900, 900);
	expect_ahead(node, 0, 0);
	assert_int_equal(node->cluster->clocks.known, 1 | 1 << OTHER);
}

TEST(skew_is_as_precise_as_the_fastest_round_trip)
{
	struct node *node = *state;

	for (int sign = -1; sign <= 1; sign += 2) {
		int64_t ahead_ms = sign * 5 * HOUR_MS;

		reply(node, ahead_ms, 100, 50);
		expect_ahead(node, ahead_ms - 52, ahead_ms + 52);
		reply(node, ahead_ms, 2, 1);
		expect_ahead(node, ahead_ms - 3, ahead_ms + 3);
		/* One that was long on its way takes nothing back. */
		reply(node, ahead_ms, 20 * HOUR_MS, HOUR_MS);
		expect_ahead(node, ahead_ms - 3, ahead_ms + 3);
	}
	reply(node, 0, 2, 1);
	expect_ahead(node, -3, 3);
}

/* This node has restarted since it asked, or the peer's reply is nonsense. */
TEST(clock_reply_with_impossible_timestamps_is_ignored)
{
	struct node *node = *state;
	uint64_t now_ms = ary_monotonic_ms(&node->sim.env);
	const uint64_t replies[][2] = {{now_ms + 1, 5}, {now_ms, UINT64_MAX}, {UINT64_MAX, 0}};

	for (size_t i = 0; i < sizeof(replies) / sizeof(replies[0]); i++) {
		struct ary_buf body = {0};

		assert_true(ary_wire_put_number(&body, replies[i][0]) &&
			    ary_wire_put_number(&body, replies[i][1]));
		assert_true(ary_clock_skew_handle_reply(node->cluster, OTHER, ary_buf_view(&body)));
		ary_buf_release(&body);
		expect_ahead(node, 0, 0);
		assert_int_equal(node->cluster->clocks.known, 1);
	}
}

/* ---- Steps ---- */

enum { THIRD = 2, PROBE_MS = 200 };

/* The true time is this far from the monotonic clock. */
static const int64_t EPOCH_MS = INT64_C(1800000000000);

static uint64_t time_at(struct node *node, int hours)
{
	return ary_monotonic_ms(&node->sim.env) + (uint64_t)(EPOCH_MS + (int64_t)hours * HOUR_MS);
}

/* PEER answers a probe with a clock that is HOURS ahead of the true time. */
static void hear(struct node *node, size_t peer, int hours)
{
	struct ary_buf body = {0};

	assert_true(ary_wire_put_number(&body, ary_monotonic_ms(&node->sim.env)) &&
		    ary_wire_put_number(&body, time_at(node, hours)));
	assert_true(ary_clock_skew_handle_reply(node->cluster, peer, ary_buf_view(&body)));
	ary_buf_release(&body);
}

/* A tick among three voters, with this node's clock HOURS ahead. Returns by how many hours the
 * store's time is ahead. */
static int64_t tick(struct node *node, int hours)
{
	atomic_fetch_add(&node->sim.monotonic_ns, (uint64_t)PROBE_MS * 1000000);
	atomic_store(&node->sim.wall_ms, time_at(node, hours));
	return (ary_clock_skew_choose(node->cluster, 7, 3) - EPOCH_MS + 1000) / HOUR_MS;
}

/* Only the clock of OTHER is wrong, by HOURS. */
static void begin_with_wrong_peer(struct node *node, int hours)
{
	node->cluster->clocks.known = 0;
	assert_int_equal(tick(node, 0), 0);
	hear(node, OTHER, hours);
	hear(node, THIRD, 0);
	assert_int_equal(tick(node, 0), 0);
	assert_int_equal(node->cluster->clocks.wrong, 1 << OTHER);
}

/* OTHER is silent: dead, cut off, or corrected a moment ago. */
TEST(local_clock_step_is_not_confirmed_by_a_peer_sample_from_before_it)
{
	struct node *node = *state;

	begin_with_wrong_peer(node, 5);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(tick(node, 5), 0);
		assert_int_equal(node->cluster->clocks.wrong, 0);
		hear(node, THIRD, 0);
	}
	hear(node, OTHER, 0);
	assert_int_equal(tick(node, 5), 0);
	/* The correction of OTHER is a step too, which a newer sample must confirm. */
	hear(node, THIRD, 0);
	assert_int_equal(tick(node, 5), 0);
	assert_int_equal(node->cluster->clocks.wrong, 1);
}

TEST(peer_clock_step_is_not_confirmed_by_another_peers_older_sample)
{
	struct node *node = *state;

	begin_with_wrong_peer(node, 5);
	hear(node, THIRD, 5);
	assert_int_equal(tick(node, 0), 0);
	assert_int_equal(node->cluster->clocks.wrong, 0);
}

TEST(local_clock_step_is_adopted_only_after_a_quorum_of_new_samples)
{
	struct node *node = *state;

	begin_with_wrong_peer(node, 10);
	assert_int_equal(tick(node, 5), 0);
	assert_int_equal(tick(node, 5), 0);
	hear(node, OTHER, 5);
	assert_int_equal(tick(node, 5), 5);
}

TEST(clock_sample_of_a_removed_member_is_discarded)
{
	struct node *node = *state;

	begin_with_wrong_peer(node, 5);
	ary_clock_skew_forget(node->cluster, OTHER);
	assert_int_equal(tick(node, 0), 0);
	assert_int_equal(node->cluster->clocks.wrong, 0);
	expect_ahead(node, 0, 0);
}

/* ---- Who is right ---- */

TEST_WITH(clock_is_wrong_only_if_it_differs_from_a_majority, NULL, NULL)
{
	static const struct {
		int64_t hours[5];
		uint32_t known;
		int voters;
		uint32_t wrong;
	} rows[] = {
		{{0, 0, 0}, 7, 3, 0},
		{{0, 5, 0}, 7, 3, 2},
		{{0, 5, 5}, 7, 3, 1},
		{{0, -5, 0}, 7, 3, 2},
		/* Nobody knows the time. */
		{{0, 5, 10}, 7, 3, 0},
		{{0, 5}, 3, 2, 0},
		{{0, 0, 5, 5}, 15, 4, 0},
		{{0, 0, 5, 5, 10}, 31, 5, 0},
		{{0}, 1, 1, 0},
		/* Most agree. */
		{{0, 0, 0, 5, 5}, 31, 5, 24},
		{{5, 0, 0, 0, 10}, 31, 5, 17},
		/* A clock that is not known differs from none. */
		{{0, 5, 0}, 3, 3, 0},
		{{0, 5, 0, 0, 0}, 15, 5, 2},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		int64_t ahead_ms[ARY_PEERS_MAX] = {0};

		for (int peer = 0; peer < 5; peer++)
			ahead_ms[peer] = rows[i].hours[peer] * HOUR_MS;
		uint32_t voters = (UINT32_C(1) << rows[i].voters) - 1;
		uint32_t wrong =
			ary_clock_skew_find_wrong(ahead_ms, rows[i].known, voters, rows[i].voters);
		if (wrong != rows[i].wrong)
			fail_msg("row %zu: %x", i, (unsigned)wrong);
	}
}

TEST_WITH(skew_of_up_to_one_minute_is_tolerated, NULL, NULL)
{
	int64_t ahead_ms[ARY_PEERS_MAX] = {60000};

	assert_int_equal(ary_clock_skew_find_wrong(ahead_ms, 7, 7, 3), 0);
	ahead_ms[0]++;
	assert_int_equal(ary_clock_skew_find_wrong(ahead_ms, 7, 7, 3), 1);
}
