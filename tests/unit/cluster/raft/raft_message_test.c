/* SPDX-License-Identifier: MIT */
/* Promise: libraft's messages reach another node's libraft unchanged. */
/* Tier: asan */
#include <stdlib.h>
#include <string.h>

#include "cluster/raft/raft_message.h"
#include "cluster/transport/wire.h"
#include "lib/test.h"

#ifdef ARY_HAS_CLUSTER

/* Sends FROM over the wire; PEER is its sender. */
static struct ary_raft_message carry(const struct raft_message *from, uint64_t peer)
{
	struct ary_raft_message message;
	struct ary_raft_message arrived;
	struct ary_buf frame = {0};
	struct ary_bytes lines;

	ary_raft_message_from_lib(from, &message);
	assert_int_equal(message.peer_id, from->server_id);
	assert_true(ary_wire_put_message(&frame, &message, (struct ary_bytes){NULL, 0}));
	const struct ary_bytes body = {frame.data + ARY_FRAME_HEAD_BYTES,
				       frame.size - ARY_FRAME_HEAD_BYTES};
	assert_true(ary_wire_read_message(body, &arrived, &lines));
	ary_buf_release(&frame);
	arrived.peer_id = peer;
	return arrived;
}

TEST(request_vote_round_trips)
{
	const struct raft_message sent = {.type = RAFT_REQUEST_VOTE,
					  .server_id = 5,
					  .request_vote = {.version = 2,
							   .term = 3,
							   .candidate_id = 4,
							   .last_log_index = 6,
							   .last_log_term = 7,
							   .disrupt_leader = true,
							   .pre_vote = true}};
	struct raft_message got = {.type = RAFT_REQUEST_VOTE};

	const struct ary_raft_message message = carry(&sent, 4);
	ary_raft_message_to_lib(&message, &got);
	assert_int_equal(got.request_vote.version, 2);
	assert_int_equal(got.request_vote.term, 3);
	assert_int_equal(got.request_vote.candidate_id, 4);
	assert_int_equal(got.request_vote.last_log_index, 6);
	assert_int_equal(got.request_vote.last_log_term, 7);
	assert_true(got.request_vote.disrupt_leader && got.request_vote.pre_vote);
}

TEST(vote_and_append_results_round_trip)
{
	const struct raft_message vote = {.type = RAFT_REQUEST_VOTE_RESULT,
					  .server_id = 5,
					  .request_vote_result = {.version = 2,
								  .term = 3,
								  .vote_granted = true,
								  .pre_vote = true,
								  .features = 4,
								  .capacity = 6}};
	const struct raft_message append = {.type = RAFT_APPEND_ENTRIES_RESULT,
					    .server_id = 5,
					    .append_entries_result = {.version = 2,
								      .term = 3,
								      .rejected = 7,
								      .last_log_index = 8,
								      .features = 4,
								      .capacity = 6}};
	struct raft_message got = {.type = RAFT_REQUEST_VOTE_RESULT};

	struct ary_raft_message message = carry(&vote, 4);
	ary_raft_message_to_lib(&message, &got);
	assert_int_equal(got.request_vote_result.term, 3);
	assert_true(got.request_vote_result.vote_granted && got.request_vote_result.pre_vote);
	assert_int_equal(got.request_vote_result.features, 4);
	assert_int_equal(got.request_vote_result.capacity, 6);
	message = carry(&append, 4);
	got = (struct raft_message){.type = RAFT_APPEND_ENTRIES_RESULT};
	ary_raft_message_to_lib(&message, &got);
	assert_int_equal(got.append_entries_result.version, 2);
	assert_int_equal(got.append_entries_result.term, 3);
	assert_int_equal(got.append_entries_result.rejected, 7);
	assert_int_equal(got.append_entries_result.last_log_index, 8);
	assert_int_equal(got.append_entries_result.features, 4);
	assert_int_equal(got.append_entries_result.capacity, 6);
}

TEST(timeout_now_round_trips)
{
	const struct raft_message sent = {
		.type = RAFT_TIMEOUT_NOW,
		.server_id = 5,
		.timeout_now = {.version = 1, .term = 3, .last_log_index = 6, .last_log_term = 7}};
	struct raft_message got = {.type = RAFT_TIMEOUT_NOW};

	const struct ary_raft_message message = carry(&sent, 4);
	ary_raft_message_to_lib(&message, &got);
	assert_int_equal(got.timeout_now.version, 1);
	assert_int_equal(got.timeout_now.term, 3);
	assert_int_equal(got.timeout_now.last_log_index, 6);
	assert_int_equal(got.timeout_now.last_log_term, 7);
}

TEST(append_entries_round_trips_with_its_terms)
{
	static const uint64_t terms[] = {8, 8, 9};
	const struct raft_message sent = {.type = RAFT_APPEND_ENTRIES,
					  .server_id = 5,
					  .append_entries = {.version = 1,
							     .term = 9,
							     .prev_log_index = 6,
							     .prev_log_term = 7,
							     .leader_commit = 5,
							     .n_entries = 3}};
	struct raft_append_entries got;
	char batch;

	struct ary_raft_message message = carry(&sent, 4);
	message.terms = terms;
	assert_true(ary_raft_entries_to_lib(&message, &batch, &got));
	assert_int_equal(got.version, 1);
	assert_int_equal(got.term, 9);
	assert_int_equal(got.prev_log_index, 6);
	assert_int_equal(got.prev_log_term, 7);
	assert_int_equal(got.leader_commit, 5);
	assert_int_equal(got.n_entries, 3);
	for (size_t i = 0; i < 3; i++) {
		assert_int_equal(got.entries[i].term, terms[i]);
		assert_ptr_equal(got.entries[i].batch, &batch);
	}
	free(got.entries);
	message.count = 0;
	assert_true(ary_raft_entries_to_lib(&message, &batch, &got));
	assert_null(got.entries);
}

#else

SKIP_FILE("built without libraft");

#endif
