/* SPDX-License-Identifier: MIT */
/* Promise: a node replicates beyond 2^32 entries, in any role. It starts with a log of any length.
 * A follower gets entries, and no snapshot, unless it lacks one that was trimmed. */
/* Tier: asan */
#include "cluster/raft/raft.h"
#include "lib/cluster/stub_driver.h"
#include "lib/test.h"

#ifndef ARY_HAS_CLUSTER
SKIP_FILE("built without libraft");
#endif

enum { GROUP_ENTRIES = 100, GROUPS = 40 };

#define WRAP (UINT64_C(1) << 32)

/* A node whose libraft counts just below its wrap. */
static struct stub_node old_node(void)
{
	return (struct stub_node){.trail_max = WRAP - 1000,
				  .term = 1,
				  .last = WRAP - 2000,
				  .committed = WRAP - 2000};
}

/* Sends a group of entries after SEQ to NODE, a follower. Returns the seq that it acknowledges. */
static uint64_t send_group(struct stub_node *node, struct ary_raft *consensus, uint64_t seq)
{
	uint64_t terms[GROUP_ENTRIES];
	const struct ary_raft_message entries = {.kind = ARY_RAFT_APPEND_ENTRIES,
						 .peer_id = STUB_OTHER,
						 .term = 1,
						 .seq = seq,
						 .seq_term = 1,
						 .committed = node->last,
						 .count = GROUP_ENTRIES,
						 .terms = terms};

	for (size_t i = 0; i < GROUP_ENTRIES; i++)
		terms[i] = 1;
	assert_int_equal(ary_raft_receive(consensus, 0, &entries, NULL), ARY_OK);
	assert_int_equal(node->result.rejected, 0);
	return node->result.seq;
}

/* Tells NODE, the leader, that the log of STUB_OTHER ends at SEQ, and that it lacks REJECTED. */
static void report(struct stub_node *node, struct ary_raft *consensus, uint64_t seq,
		   uint64_t rejected)
{
	const struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_ENTRIES_RESULT,
						.peer_id = STUB_OTHER,
						.term = node->term,
						.seq = seq,
						.rejected = rejected};

	assert_int_equal(ary_raft_receive(consensus, 0, &result, NULL), ARY_OK);
}

/* Whether a new leader, whose log ends at LAST and was trimmed up to TRIMMED, sends a snapshot to a
 * follower whose log ends at SEQ. */
static bool gets_snapshot(uint64_t last, uint64_t trimmed, uint64_t seq)
{
	struct stub_node node = {.term = 1, .last = last, .committed = last};
	struct ary_raft *consensus = stub_driver_start(&node, ARY_MEMBER_VOTER);

	assert_int_equal(ary_raft_trim(consensus, 0, trimmed, NULL), ARY_OK);
	(void)stub_driver_elect(&node, consensus);
	report(&node, consensus, seq, last);
	ary_raft_stop(consensus);
	assert_true(node.snapshot_seq > 0 || node.append.seq == seq);
	return node.snapshot_seq > 0;
}

TEST(follower_replicates_beyond_32_bit_indexes)
{
	struct stub_node node = old_node();
	struct ary_raft *consensus = stub_driver_start(&node, ARY_MEMBER_VOTER);

	for (int i = 0; i < GROUPS; i++) {
		uint64_t seq = node.last;

		assert_int_equal(send_group(&node, consensus, seq), seq + GROUP_ENTRIES);
		assert_int_equal(node.committed, seq);
	}
	ary_raft_stop(consensus);
}

TEST(leader_replicates_beyond_32_bit_indexes)
{
	struct stub_node node = old_node();
	struct ary_raft *consensus = stub_driver_start(&node, ARY_MEMBER_VOTER);

	(void)stub_driver_elect(&node, consensus);
	report(&node, consensus, node.last, 0);
	for (int i = 0; i < GROUPS; i++) {
		node.last += GROUP_ENTRIES;
		assert_int_equal(ary_raft_open_group(consensus, 0, node.last, NULL), ARY_OK);
		assert_int_equal(node.append.seq + node.append.count, node.last);
		assert_int_equal(ary_raft_group_synced(consensus, 0, NULL), ARY_OK);
		report(&node, consensus, node.last, 0);
		assert_int_equal(ary_raft_group_state(consensus), ARY_GROUP_COMMITTED);
		ary_raft_close_group(consensus);
	}
	assert_int_equal(node.snapshot_seq, 0);
	ary_raft_stop(consensus);
}

/* At 40 bytes for each entry, this start would need 500 GB. */
TEST(restarted_leader_sends_a_snapshot_only_for_a_lag_over_2_billion_entries)
{
	assert_false(gets_snapshot(3 * WRAP, 0, 3 * WRAP - WRAP / 2));
	assert_true(gets_snapshot(3 * WRAP, 0, 3 * WRAP - WRAP / 2 - 1));
}

TEST(only_a_follower_that_lacks_a_trimmed_entry_gets_a_snapshot)
{
	assert_false(gets_snapshot(1000, 0, 1));
	assert_false(gets_snapshot(1000, 500, 500));
	assert_true(gets_snapshot(1000, 500, 499));
}

TEST(raft_start_refuses_inconsistent_snapshot_commit_and_last_indexes)
{
	static const struct ary_term_run run = {.first = 2, .term = 1};
	static const struct ary_replicated_log logs[] = {
		{.base = 3, .committed = 2, .last = 5},
		{.base = 2, .committed = 6, .last = 5},
		{.base = 1, .committed = 2, .last = 5},
		{.base = 2, .committed = 3, .last = 5, .next_seq = 3},
		{.base = 2, .committed = 3, .last = 5, .next_seq = 6},
	};
	const struct ary_members members = stub_driver_three_voters();
	const struct ary_raft_options options = {.id = STUB_SELF};
	const struct ary_raft_driver driver = {.context = NULL};

	for (size_t i = 0; i < sizeof(logs) / sizeof(logs[0]); i++) {
		struct ary_replicated_log log = logs[i];
		struct ary_raft *consensus;

		log.members = log.next = &members;
		log.terms = &run;
		log.term_count = 1;
		assert_int_equal(ary_raft_start(&options, 1, 0, &log, &driver, &consensus, NULL),
				 ARY_CORRUPT);
		assert_null(consensus);
	}
}

TEST(follower_answers_an_append_of_trimmed_entries_with_its_commit_index)
{
	struct stub_node node = {.term = 1, .last = 1000, .committed = 900};
	struct ary_raft *consensus = stub_driver_start(&node, ARY_MEMBER_VOTER);

	/* Uncommitted entries stay. */
	assert_int_equal(ary_raft_trim(consensus, 0, 950, NULL), ARY_OK);
	assert_int_equal(send_group(&node, consensus, 850), 900);
	assert_int_equal(node.committed, 900);
	assert_int_equal(send_group(&node, consensus, 950), 950 + GROUP_ENTRIES);
	ary_raft_stop(consensus);
}
