/* SPDX-License-Identifier: MIT */
/* Promise: a new leader neither writes nor changes the members before the record that begins its
 * term is committed. Otherwise it could lose a write that an earlier leader has acknowledged. An
 * earlier leader learns where the log ends. Late votes begin no term. A machine that defers to
 * others votes for them once the leader is silent, and leads in the end. A read replica
 * forgets a silent leader. */
#include "cluster/raft/raft.h"
#include "lib/test.h"

#ifndef ARY_HAS_CLUSTER
SKIP_FILE("built without libraft");
#endif

enum { SELF = 1, OTHER = 2, ELECTION_MS = 1000 };

/* What the agreement has asked for last. */
struct machine {
	uint64_t term;
	uint64_t last;
	uint64_t committed;
	struct ary_raft_message vote;	/* for OTHER; `kind` 0: none was sent */
	struct ary_raft_message result; /* of records that OTHER has sent */
	struct ary_raft_message ballot; /* the reply to OTHER's request for a vote */
};

static enum ary_status store_vote(void *context, uint64_t term, uint64_t vote,
				  struct ary_error *err)
{
	struct machine *machine = context;

	(void)vote;
	(void)err;
	machine->term = term;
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
	struct machine *machine = context;

	(void)err;
	assert_int_equal(term, machine->term);
	machine->last = seq;
	return ARY_OK;
}

static enum ary_status put_members(void *context, const struct ary_members *members, uint64_t seq,
				   struct ary_error *err)
{
	struct machine *machine = context;

	(void)members;
	(void)err;
	machine->last = seq;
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
	struct machine *machine = context;

	(void)err;
	machine->committed = seq;
	return ARY_OK;
}

static void send_message(void *context, const struct ary_raft_message *message)
{
	struct machine *machine = context;

	if (message->kind == ARY_RAFT_VOTE && message->peer == OTHER)
		machine->vote = *message;
	if (message->kind == ARY_RAFT_APPEND_RESULT && message->peer == OTHER)
		machine->result = *message;
	if (message->kind == ARY_RAFT_VOTE_RESULT && message->peer == OTHER)
		machine->ballot = *message;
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

static struct ary_consensus *start_as(struct machine *machine, enum ary_member_role role)
{
	static const struct ary_term_run run = {.first = 1, .term = 1};
	struct ary_members members = three_voters();
	const struct ary_consensus_owner owner = {
		.context = machine,
		.store_vote = store_vote,
		.cut = cut,
		.take = take,
		.begin_term = begin_term,
		.put_members = put_members,
		.sync = sync_log,
		.commit = commit,
		.send = send_message,
	};
	const struct ary_consensus_options options = {.id = SELF,
						      .election_ms = ELECTION_MS,
						      .heartbeat_ms = 100,
						      .seed = 1};
	const struct ary_ordered_log log = {.base = 1,
					    .committed = 1,
					    .last = 1,
					    .members = &members,
					    .terms = &run,
					    .term_count = 1};
	struct ary_consensus *consensus;

	members.all[0].role = role;
	assert_int_equal(ary_consensus_start(&options, 1, 0, &log, &owner, &consensus, NULL),
			 ARY_OK);
	return consensus;
}

static struct ary_consensus *start(struct machine *machine)
{
	return start_as(machine, ARY_MEMBER_VOTER);
}

/* Lets OTHER vote for this machine until it leads. Returns the time. */
static uint64_t elect(struct machine *machine, struct ary_consensus *consensus)
{
	struct ary_consensus_view view = {.leader = 0};
	uint64_t now_ms = 0;

	while (view.leader != SELF && now_ms < 20 * ELECTION_MS) {
		now_ms += 50;
		assert_int_equal(ary_consensus_tick(consensus, now_ms, NULL), ARY_OK);
		if (machine->vote.kind == ARY_RAFT_VOTE) {
			const struct ary_raft_message result = {
				.kind = ARY_RAFT_VOTE_RESULT,
				.peer = OTHER,
				.term = machine->vote.term,
				.is_granted = true,
				.is_trial = machine->vote.is_trial,
				.version = machine->vote.version,
			};
			machine->vote.kind = 0;
			assert_int_equal(ary_consensus_receive(consensus, now_ms, &result, NULL),
					 ARY_OK);
		}
		ary_consensus_view(consensus, &view);
	}
	assert_int_equal(view.leader, SELF);
	return now_ms;
}

TEST(new_leader_waits_until_its_term_has_begun)
{
	struct machine machine = {.term = 1, .last = 1, .committed = 1};
	struct ary_consensus *consensus = start(&machine);
	uint64_t now_ms = elect(&machine, consensus);
	struct ary_members members = three_voters();

	assert_int_equal(machine.last, 2);
	assert_int_equal(machine.committed, 1);
	assert_false(ary_consensus_may_write(consensus));

	const struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_RESULT,
						.peer = OTHER,
						.term = machine.term,
						.seq = 2};
	assert_int_equal(ary_consensus_receive(consensus, now_ms, &result, NULL), ARY_OK);
	assert_int_equal(machine.committed, 2);
	assert_true(ary_consensus_may_write(consensus));

	members.count = 2;
	assert_int_equal(ary_consensus_change(consensus, now_ms, &members, NULL), ARY_OK);
	assert_int_equal(machine.last, 3);
	assert_false(ary_consensus_may_write(consensus));
	ary_consensus_stop(consensus);
}

TEST(earlier_leader_learns_where_the_log_ends)
{
	struct machine machine = {.term = 1, .last = 1, .committed = 1};
	struct ary_consensus *consensus = start(&machine);
	uint64_t now_ms = elect(&machine, consensus);
	const struct ary_raft_message old = {.kind = ARY_RAFT_APPEND,
					     .peer = OTHER,
					     .term = 1,
					     .seq = 9,
					     .seq_term = 1};

	assert_int_equal(ary_consensus_receive(consensus, now_ms, &old, NULL), ARY_OK);
	assert_int_equal(machine.result.term, machine.term);
	assert_int_equal(machine.result.rejected, 9);
	assert_int_equal(machine.result.seq, 2);
	ary_consensus_stop(consensus);
}

/* They are for a candidate. This machine is none any more, or has started again. */
TEST(late_votes_begin_no_term)
{
	struct machine machine = {.term = 1, .last = 1, .committed = 1};
	struct ary_consensus *consensus = start(&machine);
	const struct ary_raft_message vote = {.kind = ARY_RAFT_VOTE_RESULT,
					      .peer = OTHER,
					      .term = 2,
					      .is_granted = true,
					      .is_trial = true,
					      .version = 2};

	assert_int_equal(ary_consensus_receive(consensus, 1, &vote, NULL), ARY_OK);
	assert_int_equal(machine.term, 1);
	ary_consensus_stop(consensus);
}

/* The others have time for an election. If nobody leads after it, this machine does. */
TEST(who_defers_leads_last)
{
	struct machine machine = {.term = 1, .last = 1, .committed = 1};
	struct ary_consensus *consensus = start(&machine);

	assert_true(ary_consensus_due_ms(consensus) <= 2 * ELECTION_MS);
	ary_consensus_defer(consensus, true);
	assert_true(ary_consensus_due_ms(consensus) >= 4 * ELECTION_MS);
	assert_int_equal(ary_consensus_tick(consensus, 4 * ELECTION_MS, NULL), ARY_OK);
	assert_int_equal(machine.vote.kind, 0);
	(void)elect(&machine, consensus);
	/* A leader sends its signs of life in time. */
	uint64_t due_ms = ary_consensus_due_ms(consensus);
	ary_consensus_defer(consensus, false);
	assert_int_equal(ary_consensus_due_ms(consensus), due_ms);
	ary_consensus_stop(consensus);
}

static void hear_leader(struct ary_consensus *consensus, uint64_t now_ms)
{
	const struct ary_raft_message heartbeat = {.kind = ARY_RAFT_APPEND,
						   .peer = 3,
						   .term = 1,
						   .seq = 1,
						   .seq_term = 1};

	assert_int_equal(ary_consensus_receive(consensus, now_ms, &heartbeat, NULL), ARY_OK);
}

/* Returns the leader that the node knows at NOW_MS. */
static uint64_t leader_at(struct ary_consensus *consensus, uint64_t now_ms)
{
	struct ary_consensus_view view;

	assert_int_equal(ary_consensus_tick(consensus, now_ms, NULL), ARY_OK);
	ary_consensus_view(consensus, &view);
	return view.leader;
}

static bool grants_vote(struct machine *machine, struct ary_consensus *consensus, uint64_t now_ms)
{
	const struct ary_raft_message request = {.kind = ARY_RAFT_VOTE,
						 .peer = OTHER,
						 .term = 2,
						 .seq = 1,
						 .seq_term = 1,
						 .is_trial = true,
						 .version = 2};

	machine->ballot.kind = 0;
	assert_int_equal(ary_consensus_receive(consensus, now_ms, &request, NULL), ARY_OK);
	assert_int_equal(machine->ballot.kind, ARY_RAFT_VOTE_RESULT);
	return machine->ballot.is_granted;
}

TEST(node_that_defers_votes_once_the_leader_is_silent)
{
	struct machine machine = {.term = 1, .last = 1, .committed = 1};
	struct ary_consensus *consensus = start(&machine);

	ary_consensus_defer(consensus, true);
	hear_leader(consensus, 100);
	assert_int_equal(leader_at(consensus, 99 + ELECTION_MS), 3);
	assert_false(grants_vote(&machine, consensus, 99 + ELECTION_MS));
	assert_int_equal(ary_consensus_due_ms(consensus), 100 + ELECTION_MS);
	assert_int_equal(leader_at(consensus, 100 + ELECTION_MS), 0);
	assert_true(grants_vote(&machine, consensus, 100 + ELECTION_MS));
	assert_int_equal(machine.vote.kind, 0);
	/* The leader was only slow. */
	hear_leader(consensus, 200 + ELECTION_MS);
	assert_int_equal(leader_at(consensus, 200 + ELECTION_MS), 3);
	assert_false(grants_vote(&machine, consensus, 200 + ELECTION_MS));
	ary_consensus_stop(consensus);
}

TEST(node_without_a_vote_forgets_a_silent_leader)
{
	static const enum ary_member_role roles[] = {ARY_MEMBER_COPY, ARY_MEMBER_STANDBY};

	for (size_t i = 0; i < sizeof(roles) / sizeof(roles[0]); i++) {
		struct machine machine = {.term = 1, .last = 1, .committed = 1};
		struct ary_consensus *consensus = start_as(&machine, roles[i]);

		hear_leader(consensus, 100);
		assert_int_equal(leader_at(consensus, 99 + 2 * ELECTION_MS), 3);
		assert_int_equal(leader_at(consensus, 100 + 2 * ELECTION_MS), 0);
		assert_true(ary_consensus_due_ms(consensus) > 100 + 2 * ELECTION_MS);
		hear_leader(consensus, 3 * ELECTION_MS);
		assert_int_equal(leader_at(consensus, 3 * ELECTION_MS), 3);
		assert_int_equal(machine.vote.kind, 0);
		ary_consensus_stop(consensus);
	}
}
