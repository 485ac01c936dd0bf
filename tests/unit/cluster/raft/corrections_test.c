/* SPDX-License-Identifier: MIT */
/* Promise: setting the same election timeout moves no election. A follower reports its commit
 * index, and forgets neither that index nor a committed configuration. A leader soon repeats an
 * outdated InstallSnapshot, and begins no transfer to a voter that lags. A sole voter starts in a
 * new term. cluster/raft/raft.h says what libraft would do instead. */
/* Tier: asan */
#include "cluster/raft/raft.h"
#include "lib/cluster/stub_driver.h"
#include "lib/test.h"

#ifndef ARY_HAS_CLUSTER
SKIP_FILE("built without libraft");
#endif

/* Delivers MESSAGE as an AppendEntries that follows an entry of term 1. It may have one entry. */
static enum ary_status append(struct ary_raft *raft, struct ary_raft_message message)
{
	message.kind = ARY_RAFT_APPEND_ENTRIES;
	message.peer_id = STUB_OTHER;
	message.seq_term = 1;
	message.terms = &message.term;
	return ary_raft_receive(raft, 0, &message, NULL);
}

TEST(election_timer_is_reset_only_if_the_timeout_value_changes)
{
	struct stub_node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *raft = stub_driver_start(&node, ARY_MEMBER_VOTER);
	uint64_t due_ms = ary_raft_due_ms(raft);

	ary_raft_set_election_ms(raft, STUB_ELECTION_MS);
	assert_int_equal(ary_raft_due_ms(raft), due_ms);
	ary_raft_set_election_ms(raft, 3 * STUB_ELECTION_MS);
	assert_in_range(ary_raft_due_ms(raft), 3 * STUB_ELECTION_MS, 6 * STUB_ELECTION_MS);
	ary_raft_set_election_ms(raft, STUB_ELECTION_MS);
	assert_in_range(ary_raft_due_ms(raft), STUB_ELECTION_MS, 2 * STUB_ELECTION_MS);
	ary_raft_stop(raft);
}

TEST(follower_reports_its_commit_index)
{
	struct stub_node node = {.term = 1, .last = 10, .committed = 7};
	struct ary_raft *raft = stub_driver_start(&node, ARY_MEMBER_VOTER);
	const struct ary_raft_message heartbeat = {.term = 1, .seq = 10};

	assert_int_equal(append(raft, heartbeat), ARY_OK);
	assert_int_equal(node.result.committed, 7);
	ary_raft_stop(raft);
}

TEST(entries_stay_committed_after_a_heartbeat_at_an_earlier_log_index)
{
	struct stub_node node = {.term = 1, .last = 10, .committed = 10};
	struct ary_raft *raft = stub_driver_start(&node, ARY_MEMBER_VOTER);
	const struct ary_raft_message heartbeat = {.term = 1, .seq = 5, .committed = 20};
	const struct ary_raft_message conflict = {.term = 2, .seq = 7, .count = 1};

	assert_int_equal(append(raft, heartbeat), ARY_OK);
	assert_int_equal(append(raft, conflict), ARY_DIVERGED);
	ary_raft_stop(raft);
}

/* The node learns that its promotion is committed only from the message with the next change. */
TEST(node_stays_a_voter_if_a_later_membership_change_is_truncated)
{
	struct stub_node node = {.may_truncate = true, .term = 1, .last = 1, .committed = 1};
	struct ary_raft *raft = stub_driver_start(&node, ARY_MEMBER_STANDBY);
	struct ary_members members = stub_driver_three_voters();
	struct ary_raft_message change = {.term = 1, .seq = 1, .count = 1, .members = &members};
	const struct ary_raft_message conflict = {.term = 2, .seq = 2, .count = 1};

	assert_int_equal(append(raft, change), ARY_OK);
	members.count = 2;
	change.seq = change.committed = 2;
	assert_int_equal(append(raft, change), ARY_OK);
	assert_int_equal(append(raft, conflict), ARY_OK);
	assert_int_equal(ary_raft_members(raft)->count, 3);
	(void)stub_driver_elect(&node, raft);
	ary_raft_stop(raft);
}

TEST(leader_soon_sends_a_newer_snapshot_after_trimming_its_log_again)
{
	struct stub_node node = {.term = 1, .last = 10, .committed = 10};
	struct ary_raft *raft = stub_driver_start(&node, ARY_MEMBER_VOTER);
	uint64_t now_ms = stub_driver_elect(&node, raft);
	const struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_ENTRIES_RESULT,
						.peer_id = STUB_OTHER,
						.term = node.term,
						.seq = 2,
						.rejected = 10};

	assert_int_equal(ary_raft_trim(raft, now_ms, 5, NULL), ARY_OK);
	assert_int_equal(ary_raft_receive(raft, now_ms, &result, NULL), ARY_OK);
	assert_int_equal(node.snapshot_seq, 5);
	assert_int_equal(ary_raft_trim(raft, now_ms, 10, NULL), ARY_OK);
	for (uint64_t end_ms = now_ms + 2 * STUB_ELECTION_MS; now_ms < end_ms; now_ms += 50) {
		assert_int_equal(ary_raft_tick(raft, now_ms, NULL), ARY_OK);
		assert_int_equal(ary_raft_receive(raft, now_ms, &result, NULL), ARY_OK);
	}
	assert_int_equal(node.snapshot_seq, 10);
	ary_raft_stop(raft);
}

TEST(leadership_transfer_blocks_writes_only_if_the_target_has_caught_up)
{
	struct stub_node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *raft = stub_driver_start(&node, ARY_MEMBER_VOTER);
	uint64_t now_ms = stub_driver_elect(&node, raft);
	const struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_ENTRIES_RESULT,
						.peer_id = STUB_OTHER,
						.term = node.term,
						.seq = node.last};

	assert_int_equal(ary_raft_receive(raft, now_ms, &result, NULL), ARY_OK);
	assert_int_equal(ary_raft_transfer_leadership(raft, now_ms, 3, NULL), ARY_OK);
	assert_true(ary_raft_may_write(raft));
	assert_int_equal(ary_raft_transfer_leadership(raft, now_ms, STUB_OTHER, NULL), ARY_OK);
	assert_false(ary_raft_may_write(raft));
	ary_raft_stop(raft);
}

TEST(sole_voter_starts_in_a_new_term)
{
	struct ary_members members = stub_driver_three_voters();
	struct stub_node node = {.members = &members, .term = 1, .last = 1, .committed = 1};

	members.count = 1;
	ary_raft_stop(stub_driver_start(&node, ARY_MEMBER_VOTER));
	assert_int_equal(node.term, 2);
	assert_int_equal(node.committed, 2);
}
