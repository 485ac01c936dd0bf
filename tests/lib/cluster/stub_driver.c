/* SPDX-License-Identifier: MIT */
#include "lib/cluster/stub_driver.h"

#include "lib/test.h"

static enum ary_status store_vote(void *context, uint64_t term, uint64_t vote,
				  struct ary_error *err)
{
	struct stub_node *node = context;

	(void)vote;
	(void)err;
	if (node->refuses_votes)
		return ARY_NO_SPACE;
	node->term = term;
	return ARY_OK;
}

static enum ary_status cut(void *context, uint64_t seq, struct ary_error *err)
{
	struct stub_node *node = context;

	(void)err;
	if (!node->may_truncate)
		fail_msg("a record was cut off: %llu", (unsigned long long)seq);
	node->last = seq - 1;
	return ARY_OK;
}

static enum ary_status take(void *context, const struct ary_raft_message *message, uint64_t first,
			    struct ary_error *err)
{
	struct stub_node *node = context;

	(void)err;
	assert_int_equal(first, node->last + 1);
	if (node->refuses_entries)
		return ARY_NO_SPACE;
	node->last = message->seq + message->count;
	return ARY_OK;
}

static enum ary_status begin_term(void *context, uint64_t term, uint64_t seq, struct ary_error *err)
{
	struct stub_node *node = context;

	(void)err;
	assert_int_equal(term, node->term);
	if (node->refuses_entries)
		return ARY_NO_SPACE;
	node->last = seq;
	return ARY_OK;
}

static enum ary_status put_members(void *context, const struct ary_members *members, uint64_t seq,
				   struct ary_error *err)
{
	struct stub_node *node = context;

	(void)members;
	(void)err;
	if (node->refuses_entries)
		return ARY_NO_SPACE;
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
	struct stub_node *node = context;

	(void)err;
	node->committed = seq;
	return ARY_OK;
}

static void send_message(void *context, const struct ary_raft_message *message)
{
	struct stub_node *node = context;

	if (message->kind == ARY_RAFT_REQUEST_VOTE && message->peer_id == STUB_OTHER)
		node->vote = *message;
	if (message->kind == ARY_RAFT_APPEND_ENTRIES_RESULT && message->peer_id == STUB_OTHER)
		node->result = *message;
	if (message->kind == ARY_RAFT_REQUEST_VOTE_RESULT && message->peer_id == STUB_OTHER)
		node->ballot = *message;
	if (message->kind == ARY_RAFT_APPEND_ENTRIES && message->peer_id == STUB_OTHER)
		node->append = *message;
	if (message->kind == ARY_RAFT_INSTALL_SNAPSHOT && message->peer_id == STUB_OTHER)
		node->snapshot_seq = message->seq;
}

struct ary_members stub_driver_three_voters(void)
{
	return (struct ary_members){
		.count = 3,
		.all = {
			{.id = STUB_SELF, .address = "a:1", .role = ARY_MEMBER_VOTER},
			{.id = STUB_OTHER, .address = "b:1", .role = ARY_MEMBER_VOTER},
			{.id = 3, .address = "c:1", .role = ARY_MEMBER_VOTER},
		}};
}

struct ary_raft *stub_driver_start(struct stub_node *node, enum ary_member_role role)
{
	static const struct ary_term_run run = {.first = 1, .term = 1};
	struct ary_members members = node->members != NULL ? *node->members
							   : stub_driver_three_voters();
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
	const struct ary_raft_options options = {.id = STUB_SELF,
						 .election_ms = STUB_ELECTION_MS,
						 .heartbeat_ms = 100,
						 .seed = 1,
						 .trail_max = node->trail_max};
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

uint64_t stub_driver_elect(struct stub_node *node, struct ary_raft *consensus)
{
	struct ary_raft_view view = {.leader = 0};
	uint64_t now_ms = 0;

	while (view.leader != STUB_SELF && now_ms < 20 * STUB_ELECTION_MS) {
		now_ms += 50;
		assert_int_equal(ary_raft_tick(consensus, now_ms, NULL), ARY_OK);
		if (node->vote.kind == ARY_RAFT_REQUEST_VOTE) {
			const struct ary_raft_message result = {
				.kind = ARY_RAFT_REQUEST_VOTE_RESULT,
				.peer_id = STUB_OTHER,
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
	assert_int_equal(view.leader, STUB_SELF);
	return now_ms;
}
