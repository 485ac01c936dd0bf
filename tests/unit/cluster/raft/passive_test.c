/* SPDX-License-Identifier: MIT */
/* Promise: a passive node follows the leader, but promises nothing that it has not stored. It never
 * stands for election. Whichever write has failed, the node goes on from its log when it is active
 * again. */
/* Tier: asan */
#include "cluster/raft/raft.h"
#include "lib/cluster/stub_driver.h"
#include "lib/test.h"

#ifndef ARY_HAS_CLUSTER
SKIP_FILE("built without libraft");
#endif

enum { LATER_MS = 100 * STUB_ELECTION_MS };

static struct stub_node node;
static struct ary_members members;
static struct ary_raft *raft;

static int setup(void **state)
{
	(void)state;
	members = stub_driver_three_voters();
	node = (struct stub_node){.members = &members, .term = 1, .last = 3, .committed = 1};
	raft = stub_driver_start(&node, ARY_MEMBER_VOTER);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_raft_stop(raft);
	return 0;
}

EACH(setup, teardown);

static void become_passive(void)
{
	static const struct ary_term_run run = {.first = 1, .term = 1};
	const struct ary_replicated_log log = {.base = 1,
					       .committed = node.committed,
					       .last = node.last,
					       .members = &members,
					       .terms = &run,
					       .term_count = 1};

	assert_int_equal(ary_raft_become_passive(raft, &log, NULL), ARY_OK);
	assert_true(ary_raft_is_passive(raft));
}

/* Delivers a message of KIND and TERM that follows the last entry, with COUNT entries. */
static enum ary_status deliver(enum ary_raft_message_kind kind, uint64_t term, uint64_t count)
{
	const struct ary_raft_message message = {.kind = kind,
						 .peer_id = STUB_OTHER,
						 .term = term,
						 .seq = 3,
						 .seq_term = 1,
						 .count = count,
						 .terms = &term,
						 .committed = 2};

	return ary_raft_receive(raft, 0, &message, NULL);
}

static struct ary_raft_view view(void)
{
	struct ary_raft_view out;

	ary_raft_view(raft, &out);
	return out;
}

TEST(passive_node_takes_no_entries_and_acknowledges_only_committed_ones)
{
	node.refuses_entries = true;
	assert_int_equal(deliver(ARY_RAFT_APPEND_ENTRIES, 1, 1), ARY_NO_SPACE);
	become_passive();
	for (int i = 0; i < 2; i++)
		assert_int_equal(deliver(ARY_RAFT_APPEND_ENTRIES, 1, 1), ARY_OK);
	assert_int_equal(view().leader, STUB_OTHER);
	assert_int_equal(node.result.rejected, 0);
	assert_int_equal(node.result.seq, 2);

	node.refuses_entries = false;
	assert_int_equal(ary_raft_become_active(raft, NULL), ARY_OK);
	assert_int_equal(deliver(ARY_RAFT_APPEND_ENTRIES, 1, 1), ARY_OK);
	assert_int_equal(node.result.seq, 4);
}

TEST(passive_node_grants_a_vote_only_once_it_is_stored)
{
	node.refuses_votes = true;
	assert_int_equal(deliver(ARY_RAFT_REQUEST_VOTE, 2, 0), ARY_NO_SPACE);
	become_passive();
	assert_int_equal(deliver(ARY_RAFT_REQUEST_VOTE, 2, 0), ARY_OK);
	assert_false(node.ballot.is_granted);

	node.refuses_votes = false;
	assert_int_equal(deliver(ARY_RAFT_REQUEST_VOTE, 2, 0), ARY_OK);
	assert_true(node.ballot.is_granted);
	assert_int_equal(node.term, 2);
}

TEST(passive_node_follows_a_new_leader_and_stores_its_term_before_it_is_active)
{
	become_passive();
	node.refuses_votes = true;
	assert_int_equal(deliver(ARY_RAFT_APPEND_ENTRIES, 5, 0), ARY_OK);
	assert_int_equal(node.result.term, 5);
	assert_int_equal(ary_raft_become_active(raft, NULL), ARY_NO_SPACE);
	assert_true(ary_raft_is_passive(raft));

	node.refuses_votes = false;
	assert_int_equal(ary_raft_become_active(raft, NULL), ARY_OK);
	assert_int_equal(node.term, 5);
}

TEST(passive_node_forgets_a_silent_leader_but_does_not_stand)
{
	become_passive();
	assert_int_equal(deliver(ARY_RAFT_APPEND_ENTRIES, 1, 0), ARY_OK);
	assert_int_equal(deliver(ARY_RAFT_TIMEOUT_NOW, 1, 0), ARY_OK);
	assert_int_equal(ary_raft_tick(raft, LATER_MS, NULL), ARY_OK);
	assert_int_equal(view().leader, 0);
	assert_int_equal(node.vote.kind, 0);
}

TEST(sole_voter_without_space_for_its_term_record_is_the_leader_of_a_later_term)
{
	members.count = 1;
	become_passive();
	for (uint64_t round = 1; round <= 2; round++) {
		uint64_t term = node.term;

		assert_int_equal(view().leader, 0);
		assert_int_equal(ary_raft_become_active(raft, NULL), ARY_OK);
		node.refuses_entries = round == 1;
		assert_int_equal(ary_raft_tick(raft, round * LATER_MS, NULL),
				 round == 1 ? ARY_NO_SPACE : ARY_OK);
		assert_true(node.term > term);
		if (round == 1)
			become_passive();
	}
	assert_true(ary_raft_may_write(raft));
	assert_int_equal(node.last, 4);
}

TEST(passive_node_keeps_an_uncommitted_membership_change_only_if_it_is_stored)
{
	static const uint64_t term = 1;
	struct ary_members fewer = members;
	const struct ary_raft_message change = {.kind = ARY_RAFT_APPEND_ENTRIES,
						.peer_id = STUB_OTHER,
						.term = 1,
						.seq = 3,
						.seq_term = 1,
						.count = 1,
						.terms = &term,
						.members = &fewer};

	fewer.count = 2;
	node.refuses_entries = true;
	assert_int_equal(ary_raft_receive(raft, 0, &change, NULL), ARY_NO_SPACE);
	become_passive();
	assert_int_equal(ary_raft_members(raft)->count, 3);

	node.refuses_entries = false;
	assert_int_equal(ary_raft_become_active(raft, NULL), ARY_OK);
	assert_int_equal(ary_raft_receive(raft, 0, &change, NULL), ARY_OK);
	become_passive();
	assert_int_equal(ary_raft_members(raft)->count, 2);
}
