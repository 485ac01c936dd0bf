/* SPDX-License-Identifier: MIT */
/* The functions of index.h that need both the expiry queue and the entries: dequeuing expired keys,
 * and recomputing their deadlines. Only for the writer thread. */
#include "index/index_private.h"

struct ary_expiry_queue *ary_index_expiry_queue(struct ary_index *index)
{
	return &index->expiry_queue;
}

bool ary_index_take_expired(struct ary_index *index, struct ary_instant now,
			    struct ary_expired *out)
{
	uint32_t number;

	if (!ary_expiry_queue_take(&index->expiry_queue, now, &number))
		return false;
	uint32_t handle = ary_expiry_queue_handle(&index->expiry_queue, number);

	*out = (struct ary_expired){
		.key = ary_blob_key(&index->arena, handle),
		.seq = ary_blob_seq(ary_blob_at(&index->arena, handle)),
		.timer = number,
	};
	return true;
}

struct seq_limit {
	const struct ary_arena *arena;
	uint64_t seq_max;
};

static bool is_within_limit(void *context, uint32_t handle)
{
	const struct seq_limit *limit = context;

	return ary_blob_seq(ary_blob_at(limit->arena, handle)) <= limit->seq_max;
}

void ary_index_rebase(struct ary_index *index, uint64_t seq, struct ary_instant now)
{
	struct seq_limit limit = {.arena = &index->arena, .seq_max = seq};

	ary_expiry_queue_rebase(&index->expiry_queue, now, is_within_limit, &limit);
}
