/* SPDX-License-Identifier: MIT */
/* Promise: a new leader neither writes nor changes the members before the record that begins its
 * term is committed. Otherwise it could lose a write that an earlier leader has acknowledged. An
 * earlier leader learns where the log ends. Late votes begin no term. A node that defers to others
 * votes for them once the leader is silent, and becomes the leader in the end. A read replica
 * forgets a silent leader. A standby votes if a candidate asks for that. A leader that has
 * restarted sends a snapshot before it has committed anything. A follower that rejects what it has
 * acknowledged still gets later entries. A follower whose entries conflict with the leader's sends
 * the leader back to its commit index in one step. A refused pre-vote tells a candidate of a higher
 * term. */
/* Tier: asan */
#include "cluster/raft/raft.h"
#include "lib/cluster/stub_driver.h"
#include "lib/test.h"

#ifndef ARY_HAS_CLUSTER
SKIP_FILE("built without libraft");
#endif

static struct ary_raft *start(struct stub_node *node)
{
	return stub_driver_start(node, ARY_MEMBER_VOTER);
}

TEST(new_leader_accepts_writes_only_after_committing_an_entry_of_its_term)
{
	struct stub_node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start(&node);
	uint64_t now_ms = stub_driver_elect(&node, consensus);
	struct ary_members members = stub_driver_three_voters();

	assert_int_equal(node.last, 2);
	assert_int_equal(node.committed, 1);
	assert_false(ary_raft_may_write(consensus));

	const struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_ENTRIES_RESULT,
						.peer_id = STUB_OTHER,
						.term = node.term,
						.seq = 2};
	assert_int_equal(ary_raft_receive(consensus, now_ms, &result, NULL), ARY_OK);
	assert_int_equal(node.committed, 2);
	assert_true(ary_raft_may_write(consensus));

	members.count = 2;
	assert_int_equal(ary_raft_change_members(consensus, now_ms, &members, NULL), ARY_OK);
	assert_int_equal(node.last, 3);
	assert_false(ary_raft_may_write(consensus));
	ary_raft_stop(consensus);
}

TEST(append_of_a_stale_leader_is_rejected_with_the_term_and_last_index)
{
	struct stub_node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start(&node);
	uint64_t now_ms = stub_driver_elect(&node, consensus);
	const struct ary_raft_message old = {.kind = ARY_RAFT_APPEND_ENTRIES,
					     .peer_id = STUB_OTHER,
					     .term = 1,
					     .seq = 9,
					     .seq_term = 1};

	assert_int_equal(ary_raft_receive(consensus, now_ms, &old, NULL), ARY_OK);
	assert_int_equal(node.result.term, node.term);
	assert_int_equal(node.result.rejected, 9);
	assert_int_equal(node.result.seq, 2);
	ary_raft_stop(consensus);
}

/* The votes are for a candidate. This node is no longer one, or has restarted. */
TEST(late_pre_vote_grant_does_not_raise_the_term_of_a_follower)
{
	struct stub_node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start(&node);
	const struct ary_raft_message vote = {.kind = ARY_RAFT_REQUEST_VOTE_RESULT,
					      .peer_id = STUB_OTHER,
					      .term = 2,
					      .is_granted = true,
					      .is_pre_vote = true,
					      .version = 2};

	assert_int_equal(ary_raft_receive(consensus, 1, &vote, NULL), ARY_OK);
	assert_int_equal(node.term, 1);
	ary_raft_stop(consensus);
}

/* The other nodes get time for an election. If none of them wins, this node becomes the leader. */
TEST(node_that_defers_its_election_waits_at_least_four_election_timeouts)
{
	struct stub_node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start(&node);

	assert_true(ary_raft_due_ms(consensus) <= 2 * STUB_ELECTION_MS);
	ary_raft_defer_election(consensus, true);
	assert_true(ary_raft_due_ms(consensus) >= 4 * STUB_ELECTION_MS);
	assert_int_equal(ary_raft_tick(consensus, 4 * STUB_ELECTION_MS, NULL), ARY_OK);
	assert_int_equal(node.vote.kind, 0);
	(void)stub_driver_elect(&node, consensus);
	/* A leader sends its heartbeats in time. */
	uint64_t due_ms = ary_raft_due_ms(consensus);
	ary_raft_defer_election(consensus, false);
	assert_int_equal(ary_raft_due_ms(consensus), due_ms);
	ary_raft_stop(consensus);
}

static void hear_leader(struct ary_raft *consensus, uint64_t now_ms)
{
	const struct ary_raft_message heartbeat = {.kind = ARY_RAFT_APPEND_ENTRIES,
						   .peer_id = 3,
						   .term = 1,
						   .seq = 1,
						   .seq_term = 1};

	assert_int_equal(ary_raft_receive(consensus, now_ms, &heartbeat, NULL), ARY_OK);
}

/* Returns the leader that the node knows at NOW_MS. */
static uint64_t leader_at(struct ary_raft *consensus, uint64_t now_ms)
{
	struct ary_raft_view view;

	assert_int_equal(ary_raft_tick(consensus, now_ms, NULL), ARY_OK);
	ary_raft_view(consensus, &view);
	return view.leader;
}

static bool grants_vote(struct stub_node *node, struct ary_raft *consensus, uint64_t now_ms)
{
	const struct ary_raft_message request = {.kind = ARY_RAFT_REQUEST_VOTE,
						 .peer_id = STUB_OTHER,
						 .term = 2,
						 .seq = 1,
						 .seq_term = 1,
						 .is_pre_vote = true,
						 .version = 2};

	node->ballot.kind = 0;
	assert_int_equal(ary_raft_receive(consensus, now_ms, &request, NULL), ARY_OK);
	assert_int_equal(node->ballot.kind, ARY_RAFT_REQUEST_VOTE_RESULT);
	return node->ballot.is_granted;
}

/* Otherwise two nodes refuse each other for ever: one has the higher term, one the longer log. */
TEST(candidate_learns_a_higher_term_from_its_pre_vote)
{
	const struct ary_raft_message election = {.kind = ARY_RAFT_REQUEST_VOTE,
						  .peer_id = 3,
						  .term = 5,
						  .seq = 1,
						  .seq_term = 1,
						  .version = 2};
	struct stub_node ahead = {.term = 1, .last = 1, .committed = 1};
	struct stub_node behind = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *voter = start(&ahead);
	struct ary_raft *candidate = start(&behind);
	uint64_t now_ms = ary_raft_due_ms(candidate);

	assert_int_equal(ary_raft_receive(voter, 1, &election, NULL), ARY_OK);
	assert_int_equal(ary_raft_tick(candidate, now_ms, NULL), ARY_OK);
	assert_true(behind.vote.is_pre_vote);
	behind.vote.peer_id = STUB_OTHER;
	assert_int_equal(ary_raft_receive(voter, 1, &behind.vote, NULL), ARY_OK);
	assert_false(ahead.ballot.is_granted);
	assert_int_equal(ary_raft_receive(candidate, now_ms, &ahead.ballot, NULL), ARY_OK);
	assert_int_equal(behind.term, 5);
	assert_int_equal(ahead.term, 5);
	ary_raft_stop(candidate);
	ary_raft_stop(voter);
}

TEST(node_that_defers_its_election_still_votes_once_the_leader_is_silent)
{
	struct stub_node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start(&node);

	ary_raft_defer_election(consensus, true);
	hear_leader(consensus, 100);
	assert_int_equal(leader_at(consensus, 99 + STUB_ELECTION_MS), 3);
	assert_false(grants_vote(&node, consensus, 99 + STUB_ELECTION_MS));
	assert_int_equal(ary_raft_due_ms(consensus), 100 + STUB_ELECTION_MS);
	assert_int_equal(leader_at(consensus, 100 + STUB_ELECTION_MS), 0);
	assert_true(grants_vote(&node, consensus, 100 + STUB_ELECTION_MS));
	assert_int_equal(node.vote.kind, 0);
	/* The leader was only slow. */
	hear_leader(consensus, 200 + STUB_ELECTION_MS);
	assert_int_equal(leader_at(consensus, 200 + STUB_ELECTION_MS), 3);
	assert_false(grants_vote(&node, consensus, 200 + STUB_ELECTION_MS));
	ary_raft_stop(consensus);
}

TEST(non_voter_forgets_a_silent_leader_and_starts_no_election)
{
	static const enum ary_member_role roles[] = {ARY_MEMBER_LEARNER, ARY_MEMBER_STANDBY};

	for (size_t i = 0; i < sizeof(roles) / sizeof(roles[0]); i++) {
		struct stub_node node = {.term = 1, .last = 1, .committed = 1};
		struct ary_raft *consensus = stub_driver_start(&node, roles[i]);

		hear_leader(consensus, 100);
		assert_int_equal(leader_at(consensus, 99 + 2 * STUB_ELECTION_MS), 3);
		assert_int_equal(leader_at(consensus, 100 + 2 * STUB_ELECTION_MS), 0);
		assert_true(ary_raft_due_ms(consensus) > 100 + 2 * STUB_ELECTION_MS);
		hear_leader(consensus, 3 * STUB_ELECTION_MS);
		assert_int_equal(leader_at(consensus, 3 * STUB_ELECTION_MS), 3);
		assert_int_equal(node.vote.kind, 0);
		ary_raft_stop(consensus);
	}
}

/* STUB_OTHER has the entry that promotes this node, and no quorum without it. */
TEST(standby_grants_a_vote_if_the_leader_is_silent_but_never_campaigns)
{
	struct stub_node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = stub_driver_start(&node, ARY_MEMBER_STANDBY);

	hear_leader(consensus, 100);
	assert_false(grants_vote(&node, consensus, 200));
	assert_int_equal(leader_at(consensus, 100 + 2 * STUB_ELECTION_MS), 0);
	assert_true(grants_vote(&node, consensus, 100 + 2 * STUB_ELECTION_MS));
	assert_int_equal(leader_at(consensus, 20 * STUB_ELECTION_MS), 0);
	assert_int_equal(node.vote.kind, 0);
	ary_raft_stop(consensus);
}

/* A compaction has raised the base since the start, and the quorum needs STUB_OTHER, which lacks
 * the records before that base. */
TEST(restarted_leader_sends_a_snapshot_before_it_commits)
{
	struct stub_node node = {.term = 1, .last = 5, .committed = 5};
	struct ary_raft *consensus = start(&node);
	uint64_t now_ms = stub_driver_elect(&node, consensus);
	struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_ENTRIES_RESULT,
					  .peer_id = STUB_OTHER,
					  .term = node.term,
					  .seq = 2,
					  .rejected = 5};

	assert_int_equal(ary_raft_trim(consensus, now_ms, 5, NULL), ARY_OK);
	assert_int_equal(ary_raft_receive(consensus, now_ms, &result, NULL), ARY_OK);
	assert_int_equal(ary_raft_tick(consensus, now_ms + 200, NULL), ARY_OK);
	assert_int_equal(node.snapshot_seq, 5);
	result.rejected = 0;
	result.seq = 6;
	assert_int_equal(ary_raft_receive(consensus, now_ms + 200, &result, NULL), ARY_OK);
	assert_int_equal(node.committed, 6);
	ary_raft_stop(consensus);
}

TEST(leader_keeps_sending_entries_to_a_follower_whose_log_went_back)
{
	struct stub_node node = {.term = 1, .last = 5, .committed = 5};
	struct ary_raft *consensus = start(&node);
	uint64_t now_ms = stub_driver_elect(&node, consensus);
	struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_ENTRIES_RESULT,
					  .peer_id = STUB_OTHER,
					  .term = node.term,
					  .seq = 6};

	assert_int_equal(ary_raft_receive(consensus, now_ms, &result, NULL), ARY_OK);
	assert_int_equal(ary_raft_open_group(consensus, now_ms, 7, NULL), ARY_OK);
	result.seq = 3;
	for (result.rejected = 7; result.rejected >= 6; result.rejected--)
		assert_int_equal(ary_raft_receive(consensus, now_ms, &result, NULL), ARY_OK);
	assert_int_equal(ary_raft_tick(consensus, now_ms + 200, NULL), ARY_OK);
	assert_int_equal(node.append.seq, 6);
	assert_int_equal(node.append.count, 1);
	ary_raft_stop(consensus);
}

TEST(follower_rejects_a_conflicting_append_with_its_commit_index_as_hint)
{
	struct stub_node node = {.term = 1, .last = 1000, .committed = 10};
	struct ary_raft *consensus = start(&node);
	struct ary_raft_message probe = {.kind = ARY_RAFT_APPEND_ENTRIES,
					 .peer_id = STUB_OTHER,
					 .term = 2,
					 .seq = 1001,
					 .seq_term = 2};

	/* So far the log is only known to be short, and its entries may all match. */
	assert_int_equal(ary_raft_receive(consensus, 0, &probe, NULL), ARY_OK);
	assert_int_equal(node.result.rejected, 1001);
	assert_int_equal(node.result.seq, 1000);

	probe.seq = 1000;
	assert_int_equal(ary_raft_receive(consensus, 0, &probe, NULL), ARY_OK);
	assert_int_equal(node.result.rejected, 1000);
	assert_int_equal(node.result.seq, 10);
	ary_raft_stop(consensus);
}
