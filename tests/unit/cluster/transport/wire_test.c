/* SPDX-License-Identifier: MIT */
/* Promise: nodes understand what they send to each other, and refuse frames that are cut off or
 * that say something impossible. */
/* Tier: asan */
#include <string.h>

#include "cluster/transport/wire.h"
#include "lib/test.h"
#include "log/record.h"

/* Begins a frame that was made, after its head. */
static struct ary_bytes body_of(const struct ary_buf *frame)
{
	return (struct ary_bytes){frame->data + ARY_FRAME_HEAD_BYTES,
				  frame->size - ARY_FRAME_HEAD_BYTES};
}

static const struct ary_raft_message full_message = {
	.kind = ARY_RAFT_APPEND_ENTRIES,
	.term = 1,
	.seq = UINT64_MAX,
	.seq_term = 3,
	.committed = 4,
	.count = ARY_SEQ_MAX, /* of the longest Jump */
	.rejected = 6,
	.features = 7,
	.capacity = 8,
	.version = 9,
	.time_ms = UINT64_C(0x0102030405060708),
	.is_granted = true,
	.is_transfer = true,
	.is_full = true,
	.is_ping = true,
	.sends_entries = true,
	.holds_writes = true,
};

TEST(frame_is_encoded_as_length_kind_and_little_endian_fields)
{
	static const uint8_t expected[] = {
		19, 0, 0, 0, 7, 0, 0, 0, 8, 7, 6,   5,	 4,   3,
		2,  1, 3, 0, 0, 0, 0, 0, 0, 0, 'a', 'b', 'c',
	};
	struct ary_buf frame = {0};
	size_t start;

	assert_true(ary_frame_begin(&frame, ARY_FRAME_WRITE, &start));
	assert_true(ary_wire_put_number(&frame, UINT64_C(0x0102030405060708)));
	assert_true(ary_wire_put_text(&frame, ary_bytes_of("abc")));
	ary_frame_end(&frame, start);
	assert_int_equal(frame.size, sizeof(expected));
	assert_memory_equal(frame.data, expected, sizeof(expected));
	const struct ary_frame_head head = ary_frame_read_head(frame.data);
	assert_int_equal(head.size, 19);
	assert_int_equal(head.kind, ARY_FRAME_WRITE);
	assert_int_equal(head.group, 0);
	ary_buf_release(&frame);
}

/* Field by field, as the bytes between them may differ. */
static void assert_same(const struct ary_raft_message *a, const struct ary_raft_message *b)
{
	assert_int_equal(a->kind, b->kind);
	assert_int_equal(a->peer_id, b->peer_id);
	assert_int_equal(a->term, b->term);
	assert_int_equal(a->seq, b->seq);
	assert_int_equal(a->seq_term, b->seq_term);
	assert_int_equal(a->committed, b->committed);
	assert_int_equal(a->count, b->count);
	assert_int_equal(a->rejected, b->rejected);
	assert_int_equal(a->features, b->features);
	assert_int_equal(a->capacity, b->capacity);
	assert_int_equal(a->version, b->version);
	assert_int_equal(a->time_ms, b->time_ms);
	assert_int_equal(a->is_granted, b->is_granted);
	assert_int_equal(a->is_pre_vote, b->is_pre_vote);
	assert_int_equal(a->is_transfer, b->is_transfer);
	assert_int_equal(a->is_full, b->is_full);
	assert_int_equal(a->is_ping, b->is_ping);
	assert_int_equal(a->sends_entries, b->sends_entries);
	assert_int_equal(a->holds_writes, b->holds_writes);
	assert_int_equal(a->terms, b->terms);
	assert_int_equal(a->members, b->members);
}

TEST(raft_messages_round_trip)
{
	struct ary_buf frame = {0};
	struct ary_raft_message message;
	struct ary_bytes lines;

	for (int kind = 1; kind < ARY_RAFT_MESSAGE_KINDS; kind++) {
		struct ary_raft_message sent = full_message;

		sent.kind = (enum ary_raft_message_kind)kind;
		sent.is_pre_vote = kind % 2 == 0;
		frame.size = 0;
		assert_true(ary_wire_put_message(&frame, &sent, ary_bytes_of("a line\n")));
		assert_true(ary_wire_read_message(body_of(&frame), &message, &lines));
		assert_same(&message, &sent);
		assert_true(ary_bytes_equal(lines, ary_bytes_of("a line\n")));
	}
	ary_buf_release(&frame);
}

TEST(truncated_message_is_refused)
{
	struct ary_buf frame = {0};
	struct ary_raft_message message;
	struct ary_bytes lines;

	assert_true(ary_wire_put_message(&frame, &full_message, (struct ary_bytes){NULL, 0}));
	struct ary_bytes body = body_of(&frame);
	while (body.size > 0) {
		body.size--;
		assert_false(ary_wire_read_message(body, &message, &lines));
	}
	ary_buf_release(&frame);
}

TEST(raft_message_of_an_unknown_type_is_refused)
{
	static const uint64_t kinds[] = {0, ARY_RAFT_MESSAGE_KINDS, UINT64_C(1) << 32 | 1,
					 UINT64_MAX};
	struct ary_raft_message message;
	struct ary_bytes lines;

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		struct ary_buf body = {0};

		assert_true(ary_wire_put_number(&body, kinds[i]));
		for (int number = 0; number < 20; number++)
			assert_true(ary_wire_put_number(&body, 1));
		assert_false(ary_wire_read_message(ary_buf_view(&body), &message, &lines));
		ary_buf_release(&body);
	}
}

TEST(raft_message_with_a_term_over_the_maximum_is_refused)
{
	struct ary_buf frame = {0};
	struct ary_raft_message message;
	struct ary_bytes lines;

	for (uint64_t i = 0; i < 3; i++) {
		struct ary_raft_message sent = full_message;

		sent.term = ARY_SEQ_MAX + (i == 1);
		sent.seq_term = ARY_SEQ_MAX + (i == 2);
		frame.size = 0;
		assert_true(ary_wire_put_message(&frame, &sent, (struct ary_bytes){NULL, 0}));
		assert_int_equal(ary_wire_read_message(body_of(&frame), &message, &lines), i == 0);
	}
	ary_buf_release(&frame);
}

/* After something is missing, nothing is read any more. */
TEST(string_length_beyond_the_frame_is_refused)
{
	static const uint64_t sizes[] = {4, UINT64_C(1) << 32, UINT64_MAX};

	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		struct ary_buf body = {0};

		assert_true(ary_wire_put_number(&body, sizes[i]));
		assert_true(ary_buf_append(&body, ary_bytes_of("abc")));
		struct ary_wire wire = {.rest = ary_buf_view(&body)};
		assert_int_equal(ary_wire_text(&wire).size, 0);
		assert_true(wire.is_bad);
		assert_int_equal(ary_wire_text(&wire).size + ary_wire_number(&wire), 0);
		ary_buf_release(&body);
	}
}
