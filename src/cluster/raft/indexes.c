/* SPDX-License-Identifier: MIT */
#include "cluster/raft/indexes.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"

struct ary_indexed_jump {
	uint64_t index;
	uint64_t seq;
};

void ary_indexes_release(struct ary_indexes *indexes)
{
	free(indexes->jumps);
	*indexes = (struct ary_indexes){.count = 0};
}

/* Binary search: returns how many Jump entries are at or before POSITION, which is a seq if IS_SEQ,
 * and otherwise an index. */
static size_t count_up_to(const struct ary_indexes *indexes, uint64_t position, bool is_seq)
{
	size_t low = 0;
	size_t high = indexes->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		const struct ary_indexed_jump *jump = &indexes->jumps[middle];

		if ((is_seq ? jump->seq : jump->index) <= position)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

uint64_t ary_indexes_index(const struct ary_indexes *indexes, uint64_t seq)
{
	const struct ary_indexed_jump *jumps = indexes->jumps;
	size_t i = count_up_to(indexes, seq, true);
	uint64_t index = i == 0 ? seq : jumps[i - 1].index + (seq - jumps[i - 1].seq);

	return i < indexes->count ? ary_min_u64(index, jumps[i].index) : index;
}

uint64_t ary_indexes_seq(const struct ary_indexes *indexes, uint64_t index)
{
	const struct ary_indexed_jump *jumps = indexes->jumps;
	size_t i = count_up_to(indexes, index, false);

	return i == 0 ? index : jumps[i - 1].seq + (index - jumps[i - 1].index);
}

void ary_indexes_add(struct ary_indexes *indexes, uint64_t prev, uint64_t seq)
{
	const struct ary_indexed_jump jump = {ary_indexes_index(indexes, prev) + 1, seq};

	if (indexes->count == indexes->capacity) {
		indexes->capacity = 2 * indexes->capacity + 1;
		struct ary_indexed_jump *jumps = ary_alloc(indexes->capacity * sizeof(*jumps));

		if (indexes->count > 0)
			memcpy(jumps, indexes->jumps, indexes->count * sizeof(*jumps));
		free(indexes->jumps);
		indexes->jumps = jumps;
	}
	indexes->jumps[indexes->count++] = jump;
}

void ary_indexes_truncate(struct ary_indexes *indexes, uint64_t seq)
{
	while (indexes->count > 0 && indexes->jumps[indexes->count - 1].seq >= seq)
		indexes->count--;
}

void ary_indexes_trim(struct ary_indexes *indexes, uint64_t index)
{
	/* Two stay: the last one translates INDEX, and the one before it caps the earlier seqs. */
	size_t before = count_up_to(indexes, index, false);

	if (before <= 2)
		return;
	indexes->count -= before - 2;
	memmove(indexes->jumps, indexes->jumps + before - 2,
		indexes->count * sizeof(*indexes->jumps));
}

struct ary_raft_message ary_indexes_to_lib(const struct ary_indexes *indexes,
					   const struct ary_raft_message *message)
{
	struct ary_raft_message out = *message;

	out.seq = ary_indexes_index(indexes, message->seq);
	out.count = ary_raft_message_is_jump(message) ? 1 : message->count;
	/* If MESSAGE replaces a Jump of this log, the commit index is too low until the next
	 * message. That only delays the apply. */
	out.committed = ary_indexes_index(indexes, message->committed);
	out.rejected = ary_indexes_index(indexes, message->rejected);
	/* Round down: a follower whose log ends in a gap does not have the Jump. */
	if (message->kind == ARY_RAFT_APPEND_ENTRIES_RESULT)
		out.seq = ary_indexes_index(indexes, message->seq + 1) - 1;
	return out;
}

void ary_indexes_from_lib(const struct ary_indexes *indexes, struct ary_raft_message *message,
			  const struct ary_raft_message *received)
{
	uint64_t last = ary_indexes_seq(indexes, message->seq + message->count);

	message->seq = ary_indexes_seq(indexes, message->seq);
	message->count = last - message->seq;
	message->committed = ary_indexes_seq(indexes, message->committed);
	/* A rejection repeats the leader's seq, which may lie in a gap of this log. The leader
	 * would take any other seq for a stale rejection, and ignore it. */
	if (message->rejected > 0 && received != NULL)
		message->rejected = received->seq;
}
