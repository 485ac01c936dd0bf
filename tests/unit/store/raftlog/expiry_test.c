/* SPDX-License-Identifier: MIT */
/* Promise: on a node that hears no leader, values expire on time and stay expired: for reads,
 * lists, counts and backups, also after a restart. Its own wall clock expires nothing for good. */
/* Tier: tsan_soak */
#include "lib/cluster/node.h"
#include "lib/test.h"
#include "store/feed/feed.h"
#include "store/raftlog/raft_log.h"

static const uint64_t HOUR_MS = 3600000;
static struct node leader;
static struct node follower;
static uint64_t start_ms;

/* Both nodes have "short", which expires in an hour, and "long", which does in three. */
static int setup(void **state)
{
	(void)state;
	node_begin(&leader);
	node_begin(&follower);
	node_open(&leader);
	store_test_close(&leader.test);
	node_copy(&leader, &follower);
	node_open(&leader);
	node_open(&follower);
	node_become_leader(&leader, 2);
	start_ms = ary_wall_ms(leader.test.options.env);
	store_test_set_until(&leader.test, "short", start_ms + HOUR_MS);
	store_test_set_until(&leader.test, "long", start_ms + 3 * HOUR_MS);
	node_deliver(&leader, &follower);
	node_commit(&follower, UINT64_MAX);
	ary_raft_log_become_follower(follower.test.store, start_ms);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&leader);
	node_end(&follower);
	return 0;
}

EACH(setup, teardown);

static void pass_hours(uint64_t hours)
{
	fault_env_pass_time(follower.test.faults, hours * HOUR_MS * 1000000);
}

static void restart_at(uint64_t wall_ms)
{
	fault_env_set_wall_ms(follower.test.faults, wall_ms);
	node_reopen(&follower);
}

/* Returns how many lines a reader of the change feed gets who has all changes up to AFTER. */
static int count_lines(uint64_t after)
{
	struct ary_feed *feed = ary_feed_open(follower.test.store, after, ary_bytes_of(""), false);
	struct ary_feed_item item;
	int count = 0;

	assert_non_null(feed);
	do {
		assert_int_equal(ary_feed_next(feed, &item, NULL), ARY_OK);
		count += item.kind == ARY_FEED_LINE;
	} while (item.kind != ARY_FEED_END);
	ary_feed_close(feed);
	return count;
}

static void expect_only_long(void)
{
	assert_int_equal(store_test_stats(&follower.test).keys, 1);
	assert_int_equal(store_test_count(&follower.test, 10), 1);
	store_test_expect(&follower.test, "short", NULL);
	store_test_expect(&follower.test, "long", "long");
}

TEST(values_expire_without_a_leader_and_stay_expired)
{
	assert_int_equal(store_test_count(&follower.test, 10), 2);
	pass_hours(2);
	expect_only_long();
	/* A message of the leader was delayed. */
	ary_raft_log_become_follower(follower.test.store, start_ms + 1);
	expect_only_long();
	node_become_leader(&follower, 3);
	store_test_expect(&follower.test, "short", NULL);
}

TEST(full_feed_from_a_follower_omits_expired_values)
{
	uint64_t seq = store_test_seq(&follower.test, "short");

	assert_int_equal(count_lines(0), 2);
	pass_hours(2);
	assert_int_equal(count_lines(0), 1);
	/* This reader may have an older value of the key. */
	assert_int_equal(count_lines(seq - 1), 2);
}

TEST(follower_ignores_its_wall_clock_once_the_leader_sent_the_time)
{
	fault_env_set_wall_ms(follower.test.faults, start_ms + 5 * HOUR_MS);
	assert_int_equal(store_test_count(&follower.test, 10), 2);
}

TEST(expired_value_stays_expired_after_a_follower_restart_and_clock_rewind)
{
	restart_at(start_ms + 2 * HOUR_MS);
	expect_only_long();
	fault_env_set_wall_ms(follower.test.faults, start_ms);
	expect_only_long();
	pass_hours(2);
	store_test_expect(&follower.test, "long", NULL);
}

TEST(keys_hidden_by_a_fast_clock_at_restart_return_with_the_leader_time)
{
	restart_at(start_ms + 5 * HOUR_MS);
	assert_int_equal(store_test_count(&follower.test, 10), 0);
	assert_int_equal(count_lines(0), 2);
	assert_true(ary_raft_log_now_ms(follower.test.store) < start_ms + HOUR_MS);
	ary_raft_log_become_follower(follower.test.store, start_ms);
	assert_int_equal(store_test_count(&follower.test, 10), 2);
}

TEST(clock_that_was_wrong_at_the_start_shortens_no_ttl_of_a_leader)
{
	restart_at(start_ms + 5 * HOUR_MS);
	fault_env_set_wall_ms(follower.test.faults, start_ms);
	ary_raft_log_become_follower(follower.test.store, start_ms);
	node_become_leader(&follower, 3);
	assert_int_equal(store_test_count(&follower.test, 10), 2);
	/* The wall clock stands still, so only the monotonic one can end the value. */
	pass_hours(2);
	store_test_expect(&follower.test, "short", NULL);
	store_test_expect(&follower.test, "long", "long");
}
