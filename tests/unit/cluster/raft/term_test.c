/* SPDX-License-Identifier: MIT */
/* Promise: a new leader neither writes nor changes the members before the record that begins its
 * term is committed. Otherwise it could lose a write that an earlier leader has acknowledged. An
 * earlier leader learns where the log ends. Late votes begin no term. A node that defers to others
 * votes for them once the leader is silent, and becomes the leader in the end. A read replica
 * forgets a silent leader. A standby votes if a candidate asks for that. A leader that has
 * restarted sends a snapshot before it has committed anything. */
/* Tier: asan */
#include "cluster/raft/raft.h"
#include "lib/test.h"

#ifndef ARY_HAS_CLUSTER
SKIP_FILE("built without libraft");
#endif

enum { SELF = 1, OTHER = 2, ELECTION_MS = 1000 };

/* What Raft has last told the node to store or send. */
struct node {
	uint64_t term;
	uint64_t last;
	uint64_t committed;
	struct ary_raft_message vote;	/* for OTHER; `kind` 0: none was sent */
	struct ary_raft_message result; /* of records that OTHER has sent */
	struct ary_raft_message ballot; /* the reply to OTHER's request for a vote */
	uint64_t snapshot_seq;		/* of the last InstallSnapshot for OTHER */
};

static enum ary_status store_vote(void *context, uint64_t term, uint64_t vote,
				  struct ary_error *err)
{
	struct node *node = context;

	(void)vote;
	(void)err;
	node->term = term;
	return ARY_OK;
}

static enum ary_status cut(void *context, uint64_t seq, struct ary_error *err)
{
	(void)context;
	(void)err;
	fail_msg("a record was cut off: %llu", (unsigned long long)seq);
	return ARY_OK;
}

static enum ary_status take(void *context, const struct ary_raft_message *message, uint64_t first,
			    struct ary_error *err)
{
	(void)context;
	(void)message;
	(void)err;
	fail_msg("records were taken: %llu", (unsigned long long)first);
	return ARY_OK;
}

static enum ary_status begin_term(void *context, uint64_t term, uint64_t seq, struct ary_error *err)
{
	struct node *node = context;

	(void)err;
	assert_int_equal(term, node->term);
	node->last = seq;
	return ARY_OK;
}

static enum ary_status put_members(void *context, const struct ary_members *members, uint64_t seq,
				   struct ary_error *err)
{
	struct node *node = context;

	(void)members;
	(void)err;
	node->last = seq;
	return ARY_OK;
}

static enum ary_status sync_log(void *context, struct ary_error *err)
{
	(void)context;
	(void)err;
	return ARY_OK;
}

static enum ary_status commit(void *context, uint64_t seq, struct ary_error *err)
{
	struct node *node = context;

	(void)err;
	node->committed = seq;
	return ARY_OK;
}

static void send_message(void *context, const struct ary_raft_message *message)
{
	struct node *node = context;

	if (message->kind == ARY_RAFT_REQUEST_VOTE && message->peer_id == OTHER)
		node->vote = *message;
	if (message->kind == ARY_RAFT_APPEND_ENTRIES_RESULT && message->peer_id == OTHER)
		node->result = *message;
	if (message->kind == ARY_RAFT_REQUEST_VOTE_RESULT && message->peer_id == OTHER)
		node->ballot = *message;
	if (message->kind == ARY_RAFT_INSTALL_SNAPSHOT && message->peer_id == OTHER)
		node->snapshot_seq = message->seq;
}

static struct ary_members three_voters(void)
{
	return (struct ary_members){
		.count = 3,
		.all = {
			{.id = SELF, .address = "a:1", .role = ARY_MEMBER_VOTER},
			{.id = OTHER, .address = "b:1", .role = ARY_MEMBER_VOTER},
			{.id = 3, .address = "c:1", .role = ARY_MEMBER_VOTER},
		}};
}

static struct ary_raft *start_as(struct node *node, enum ary_member_role role)
{
	static const struct ary_term_run run = {.first = 1, .term = 1};
	struct ary_members members = three_voters();
	const struct ary_raft_driver owner = {
		.context = node,
		.store_vote = store_vote,
		.truncate = cut,
		.append = take,
		.begin_term = begin_term,
		.put_members = put_members,
		.sync = sync_log,
		.apply = commit,
		.send = send_message,
	};
	const struct ary_raft_options options = {.id = SELF,
						 .election_ms = ELECTION_MS,
						 .heartbeat_ms = 100,
						 .seed = 1};
	const struct ary_replicated_log log = {.base = 1,
					       .committed = node->committed,
					       .last = node->last,
					       .members = &members,
					       .terms = &run,
					       .term_count = 1};
	struct ary_raft *consensus;

	members.all[0].role = role;
	assert_int_equal(ary_raft_start(&options, 1, 0, &log, &owner, &consensus, NULL), ARY_OK);
	return consensus;
}

static struct ary_raft *start(struct node *node)
{
	return start_as(node, ARY_MEMBER_VOTER);
}

/* Lets OTHER vote for this node until it is the leader. Returns the time. */
static uint64_t elect(struct node *node, struct ary_raft *consensus)
{
	struct ary_raft_view view = {.leader = 0};
	uint64_t now_ms = 0;

	while (view.leader != SELF && now_ms < 20 * ELECTION_MS) {
		now_ms += 50;
		assert_int_equal(ary_raft_tick(consensus, now_ms, NULL), ARY_OK);
		if (node->vote.kind == ARY_RAFT_REQUEST_VOTE) {
			const struct ary_raft_message result = {
				.kind = ARY_RAFT_REQUEST_VOTE_RESULT,
				.peer_id = OTHER,
				.term = node->vote.term,
				.is_granted = true,
				.is_pre_vote = node->vote.is_pre_vote,
				.version = node->vote.version,
			};
			node->vote.kind = 0;
			assert_int_equal(ary_raft_receive(consensus, now_ms, &result, NULL),
					 ARY_OK);
		}
		ary_raft_view(consensus, &view);
	}
	assert_int_equal(view.leader, SELF);
	return now_ms;
}

TEST(new_leader_waits_until_its_term_has_begun)
{
	struct node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start(&node);
	uint64_t now_ms = elect(&node, consensus);
	struct ary_members members = three_voters();

	assert_int_equal(node.last, 2);
	assert_int_equal(node.committed, 1);
	assert_false(ary_raft_may_write(consensus));

	const struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_ENTRIES_RESULT,
						.peer_id = OTHER,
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

TEST(earlier_leader_learns_where_the_log_ends)
{
	struct node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start(&node);
	uint64_t now_ms = elect(&node, consensus);
	const struct ary_raft_message old = {.kind = ARY_RAFT_APPEND_ENTRIES,
					     .peer_id = OTHER,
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
TEST(late_votes_begin_no_term)
{
	struct node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start(&node);
	const struct ary_raft_message vote = {.kind = ARY_RAFT_REQUEST_VOTE_RESULT,
					      .peer_id = OTHER,
					      .term = 2,
					      .is_granted = true,
					      .is_pre_vote = true,
					      .version = 2};

	assert_int_equal(ary_raft_receive(consensus, 1, &vote, NULL), ARY_OK);
	assert_int_equal(node.term, 1);
	ary_raft_stop(consensus);
}

/* The other nodes get time for an election. If none of them wins, this node becomes the leader. */
TEST(a_node_that_defers_is_elected_last)
{
	struct node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start(&node);

	assert_true(ary_raft_due_ms(consensus) <= 2 * ELECTION_MS);
	ary_raft_defer_election(consensus, true);
	assert_true(ary_raft_due_ms(consensus) >= 4 * ELECTION_MS);
	assert_int_equal(ary_raft_tick(consensus, 4 * ELECTION_MS, NULL), ARY_OK);
	assert_int_equal(node.vote.kind, 0);
	(void)elect(&node, consensus);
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

static bool grants_vote(struct node *node, struct ary_raft *consensus, uint64_t now_ms)
{
	const struct ary_raft_message request = {.kind = ARY_RAFT_REQUEST_VOTE,
						 .peer_id = OTHER,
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

TEST(node_that_defers_votes_once_the_leader_is_silent)
{
	struct node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start(&node);

	ary_raft_defer_election(consensus, true);
	hear_leader(consensus, 100);
	assert_int_equal(leader_at(consensus, 99 + ELECTION_MS), 3);
	assert_false(grants_vote(&node, consensus, 99 + ELECTION_MS));
	assert_int_equal(ary_raft_due_ms(consensus), 100 + ELECTION_MS);
	assert_int_equal(leader_at(consensus, 100 + ELECTION_MS), 0);
	assert_true(grants_vote(&node, consensus, 100 + ELECTION_MS));
	assert_int_equal(node.vote.kind, 0);
	/* The leader was only slow. */
	hear_leader(consensus, 200 + ELECTION_MS);
	assert_int_equal(leader_at(consensus, 200 + ELECTION_MS), 3);
	assert_false(grants_vote(&node, consensus, 200 + ELECTION_MS));
	ary_raft_stop(consensus);
}

TEST(node_without_a_vote_forgets_a_silent_leader)
{
	static const enum ary_member_role roles[] = {ARY_MEMBER_LEARNER, ARY_MEMBER_STANDBY};

	for (size_t i = 0; i < sizeof(roles) / sizeof(roles[0]); i++) {
		struct node node = {.term = 1, .last = 1, .committed = 1};
		struct ary_raft *consensus = start_as(&node, roles[i]);

		hear_leader(consensus, 100);
		assert_int_equal(leader_at(consensus, 99 + 2 * ELECTION_MS), 3);
		assert_int_equal(leader_at(consensus, 100 + 2 * ELECTION_MS), 0);
		assert_true(ary_raft_due_ms(consensus) > 100 + 2 * ELECTION_MS);
		hear_leader(consensus, 3 * ELECTION_MS);
		assert_int_equal(leader_at(consensus, 3 * ELECTION_MS), 3);
		assert_int_equal(node.vote.kind, 0);
		ary_raft_stop(consensus);
	}
}

/* OTHER has the entry that promotes this node, and no quorum without it. */
TEST(standby_that_is_asked_votes_and_stays_a_standby)
{
	struct node node = {.term = 1, .last = 1, .committed = 1};
	struct ary_raft *consensus = start_as(&node, ARY_MEMBER_STANDBY);

	hear_leader(consensus, 100);
	assert_false(grants_vote(&node, consensus, 200));
	assert_int_equal(leader_at(consensus, 100 + 2 * ELECTION_MS), 0);
	assert_true(grants_vote(&node, consensus, 100 + 2 * ELECTION_MS));
	assert_int_equal(leader_at(consensus, 20 * ELECTION_MS), 0);
	assert_int_equal(node.vote.kind, 0);
	ary_raft_stop(consensus);
}

/* A compaction has raised the base since the start, and the quorum needs OTHER, which lacks the
 * records before that base. */
TEST(restarted_leader_sends_a_snapshot_before_it_commits)
{
	struct node node = {.term = 1, .last = 5, .committed = 5};
	struct ary_raft *consensus = start(&node);
	uint64_t now_ms = elect(&node, consensus);
	struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_ENTRIES_RESULT,
					  .peer_id = OTHER,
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
