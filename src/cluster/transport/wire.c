/* SPDX-License-Identifier: MIT */
#include "cluster/transport/wire.h"

#include <string.h>

#include "log/record.h"

static void write_little(uint8_t *out, uint64_t number, size_t size)
{
	for (size_t i = 0; i < size; i++)
		out[i] = (uint8_t)(number >> (8 * i));
}

static uint64_t read_little(const uint8_t *bytes, size_t size)
{
	uint64_t number = 0;

	for (size_t i = 0; i < size; i++)
		number |= (uint64_t)bytes[i] << (8 * i);
	return number;
}

bool ary_frame_begin(struct ary_buf *out, enum ary_frame_kind kind, size_t *start_out)
{
	uint8_t head[ARY_FRAME_HEAD_BYTES] = {0};

	write_little(head + 4, (uint64_t)kind, 2);
	*start_out = out->size;
	return ary_buf_append(out, (struct ary_bytes){head, sizeof(head)});
}

void ary_frame_end(struct ary_buf *out, size_t start)
{
	write_little(out->data + start, out->size - start - ARY_FRAME_HEAD_BYTES, 4);
}

void ary_frame_extend(struct ary_buf *frame, uint64_t bytes)
{
	write_little(frame->data, read_little(frame->data, 4) + bytes, 4);
}

bool ary_wire_put_number(struct ary_buf *out, uint64_t number)
{
	uint8_t bytes[8];

	write_little(bytes, number, sizeof(bytes));
	return ary_buf_append(out, (struct ary_bytes){bytes, sizeof(bytes)});
}

bool ary_wire_put_text(struct ary_buf *out, struct ary_bytes text)
{
	return ary_wire_put_number(out, text.size) && ary_buf_append(out, text);
}

bool ary_wire_put_numbers(struct ary_buf *out, enum ary_frame_kind kind, const uint64_t *numbers,
			  size_t count)
{
	size_t start;
	bool done = ary_frame_begin(out, kind, &start);

	for (size_t i = 0; done && i < count; i++)
		done = ary_wire_put_number(out, numbers[i]);
	if (done)
		ary_frame_end(out, start);
	return done;
}

struct ary_frame_head ary_frame_read_head(const uint8_t bytes[ARY_FRAME_HEAD_BYTES])
{
	return (struct ary_frame_head){
		.size = (uint32_t)read_little(bytes, 4),
		.kind = (uint16_t)read_little(bytes + 4, 2),
		.group = (uint16_t)read_little(bytes + 6, 2),
	};
}

uint64_t ary_wire_number(struct ary_wire *wire)
{
	enum { SIZE = 8 };

	wire->is_bad = wire->is_bad || wire->rest.size < SIZE;
	if (wire->is_bad)
		return 0;
	uint64_t number = read_little(wire->rest.data, SIZE);
	wire->rest.data += SIZE;
	wire->rest.size -= SIZE;
	return number;
}

struct ary_bytes ary_wire_text(struct ary_wire *wire)
{
	uint64_t size = ary_wire_number(wire);

	wire->is_bad = wire->is_bad || wire->rest.size < size;
	if (wire->is_bad)
		return (struct ary_bytes){NULL, 0};
	const struct ary_bytes text = {wire->rest.data, (size_t)size};
	wire->rest.data += text.size;
	wire->rest.size -= text.size;
	return text;
}

/* ---- Raft messages ---- */

enum {
	FLAG_GRANTED = 1,
	FLAG_PRE_VOTE = 2,
	FLAG_TRANSFER = 4,
	FLAG_FULL = 8,
	FLAG_PING = 16,
	FLAG_SENDS_ENTRIES = 32,
	FLAG_HOLDS_WRITES = 64,
};

/* How many numbers a Raft message has. list_numbers defines their order on the wire. */
enum { NUMBERS = 12 };

static void list_numbers(const struct ary_raft_message *message, uint64_t out[NUMBERS])
{
	const uint64_t flags = (message->is_granted ? FLAG_GRANTED : 0) |
			       (message->is_pre_vote ? FLAG_PRE_VOTE : 0) |
			       (message->is_transfer ? FLAG_TRANSFER : 0) |
			       (message->is_full ? FLAG_FULL : 0) |
			       (message->is_ping ? FLAG_PING : 0) |
			       (message->sends_entries ? FLAG_SENDS_ENTRIES : 0) |
			       (message->holds_writes ? FLAG_HOLDS_WRITES : 0);
	const uint64_t numbers[NUMBERS] = {
		(uint64_t)message->kind,
		message->term,
		message->seq,
		message->seq_term,
		message->committed,
		message->count,
		message->rejected,
		message->features,
		message->capacity,
		message->version,
		flags,
		message->time_ms,
	};

	memcpy(out, numbers, sizeof(numbers));
}

bool ary_wire_put_message(struct ary_buf *out, const struct ary_raft_message *message,
			  struct ary_bytes lines)
{
	uint64_t numbers[NUMBERS];
	size_t start;
	bool done = ary_frame_begin(out, ARY_FRAME_RAFT, &start);

	list_numbers(message, numbers);
	for (size_t i = 0; done && i < NUMBERS; i++)
		done = ary_wire_put_number(out, numbers[i]);
	done = done && ary_buf_append(out, lines);
	if (done)
		ary_frame_end(out, start);
	else
		out->size = start;
	return done;
}

bool ary_wire_read_message(struct ary_bytes body, struct ary_raft_message *out,
			   struct ary_bytes *lines_out)
{
	struct ary_wire wire = {.rest = body};
	uint64_t numbers[NUMBERS] = {0};

	for (size_t i = 0; i < NUMBERS; i++)
		numbers[i] = ary_wire_number(&wire);
	if (wire.is_bad || numbers[0] == 0 || numbers[0] >= ARY_RAFT_MESSAGE_KINDS)
		return false;
	/* The node would store such a term, and could not read it at its next start. */
	if (numbers[1] > ARY_SEQ_MAX || numbers[3] > ARY_SEQ_MAX)
		return false;
	*out = (struct ary_raft_message){
		.kind = (enum ary_raft_message_kind)numbers[0],
		.term = numbers[1],
		.seq = numbers[2],
		.seq_term = numbers[3],
		.committed = numbers[4],
		.count = numbers[5],
		.rejected = numbers[6],
		.features = numbers[7],
		.capacity = numbers[8],
		.version = numbers[9],
		.is_granted = (numbers[10] & FLAG_GRANTED) != 0,
		.is_pre_vote = (numbers[10] & FLAG_PRE_VOTE) != 0,
		.is_transfer = (numbers[10] & FLAG_TRANSFER) != 0,
		.is_full = (numbers[10] & FLAG_FULL) != 0,
		.is_ping = (numbers[10] & FLAG_PING) != 0,
		.sends_entries = (numbers[10] & FLAG_SENDS_ENTRIES) != 0,
		.holds_writes = (numbers[10] & FLAG_HOLDS_WRITES) != 0,
		.time_ms = numbers[11],
	};
	*lines_out = wire.rest;
	return true;
}
