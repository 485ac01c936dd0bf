/* SPDX-License-Identifier: MIT */
/* Promise: a leader sends entries only after a probe, and resends them only if they were lost.
 * Sends that keep failing do not count as progress. */
/* Tier: asan */
#include "cluster/transport/pipeline.h"

#include "lib/test.h"

enum { TERM = 3, MATCH = 10, LAST = 20, BACKOFF_MS = 500 };

static struct ary_pipeline pipeline;
static uint64_t connection;
static uint64_t now_ms;

static void want(void)
{
	const struct ary_raft_message message = {.term = TERM, .seq = MATCH, .count = LAST - MATCH};

	ary_pipeline_want(&pipeline, &message, connection, now_ms, BACKOFF_MS);
}

static int setup(void **state)
{
	(void)state;
	pipeline = (struct ary_pipeline){.connection = 0};
	connection = 1;
	want();
	return 0;
}

EACH(setup, NULL);

static bool has_room(void)
{
	return ary_pipeline_has_room(&pipeline, UINT64_MAX);
}

static void acknowledge(uint64_t seq)
{
	ary_pipeline_note_result(&pipeline, &(struct ary_raft_message){.seq = seq});
}

static void reject(void)
{
	ary_pipeline_note_result(&pipeline,
				 &(struct ary_raft_message){.seq = MATCH, .rejected = LAST});
}

static void probe_and_send(void)
{
	assert_false(has_room());
	acknowledge(MATCH);
	assert_true(has_room());
	ary_pipeline_add(&pipeline, LAST, TERM, 1, 0);
}

TEST(replication_starts_only_after_the_follower_acknowledges_the_probe)
{
	acknowledge(MATCH - 1);
	ary_pipeline_note_result(&pipeline,
				 &(struct ary_raft_message){.seq = MATCH, .is_ping = true});
	reject();
	probe_and_send();
	assert_true(ary_pipeline_is_sending(&pipeline));
}

TEST(entries_that_the_follower_got_by_a_copy_are_skipped)
{
	const struct ary_raft_message rest = {.term = TERM, .seq = LAST - 1, .count = 1};

	acknowledge(rest.seq);
	ary_pipeline_want(&pipeline, &rest, connection, now_ms, BACKOFF_MS);
	acknowledge(rest.seq);
	assert_true(has_room());
	assert_int_equal(pipeline.last, rest.seq);
}

TEST(unacknowledged_entries_are_not_resent_on_a_slow_live_connection)
{
	probe_and_send();
	now_ms += 3600000;
	want();
	assert_int_equal(pipeline.last, LAST);
	assert_true(ary_pipeline_is_sending(&pipeline));
	acknowledge(LAST);
	assert_false(ary_pipeline_is_sending(&pipeline));
}

TEST(dropped_entries_are_resent_at_once_and_then_after_a_backoff)
{
	probe_and_send();
	reject();
	assert_false(ary_pipeline_is_sending(&pipeline));
	want();
	probe_and_send();
	assert_true(ary_pipeline_is_sending(&pipeline));
	assert_false(has_room());
	reject();
	now_ms += BACKOFF_MS - 1;
	want();
	assert_int_equal(pipeline.last, LAST);
	now_ms++;
	want();
	probe_and_send();
	assert_false(ary_pipeline_is_sending(&pipeline));
}

TEST(follower_counts_as_stuck_after_three_broken_sends_until_it_acknowledges)
{
	for (int i = 0; i < 3; i++) {
		assert_false(ary_pipeline_is_stuck(&pipeline));
		probe_and_send();
		connection++;
		want();
	}
	assert_true(ary_pipeline_is_stuck(&pipeline));
	assert_true(has_room());
	ary_pipeline_add(&pipeline, LAST, TERM, 1, 0);
	assert_false(ary_pipeline_is_sending(&pipeline));
	acknowledge(LAST);
	assert_false(ary_pipeline_is_stuck(&pipeline));
}

TEST(reconnects_without_entries_in_flight_do_not_stop_replication)
{
	for (; connection < 10; connection++)
		want();
	probe_and_send();
	assert_true(ary_pipeline_is_sending(&pipeline));
}
