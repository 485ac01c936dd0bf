/* SPDX-License-Identifier: MIT */
#include "store/core/expiry.h"

#include "index/expiry_queue.h"
#include "store/core/state.h"

enum ary_end ary_expiry_judge_entry(struct ary_store *store, struct ary_bytes key,
				    const struct ary_entry *entry)
{
	if (!entry->ends)
		return ARY_END_AHEAD;
	if (entry->expiry.ms[ARY_CLOCK_STORE] == 0)
		return ARY_END_EXPIRED;
	/* The caller found ENTRY before this reads the time. The other way round the time could be
	 * that of an earlier record, and say nothing about a value that was written since. */
	if (!ary_clock_is_guessed(store)) {
		struct ary_moment now = ary_clock_now(store);
		return ary_moment_has_come(entry->expiry, now)
			       ? ary_index_expire(store->index, key, entry->seq, now)
			       : ARY_END_AHEAD;
	}
	if (entry->expiry.ms[ARY_CLOCK_STORE] > ary_clock_now_ms(store))
		return ARY_END_AHEAD;
	struct ary_entry present;
	return ary_index_get(store->index, key, &present) && present.seq == entry->seq
		       ? ARY_END_EXPIRED
		       : ARY_END_GONE;
}

struct ary_moment ary_expiry_next(struct ary_store *store)
{
	return ary_expiry_queue_next(ary_index_expiry_queue(store->index));
}

bool ary_expiry_has_expired(struct ary_store *store)
{
	return ary_expiry_queue_has_expired(ary_index_expiry_queue(store->index),
					    ary_clock_now(store));
}
