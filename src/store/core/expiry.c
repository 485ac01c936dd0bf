/* SPDX-License-Identifier: MIT */
#include "store/core/expiry.h"

#include "index/expiry_queue.h"
#include "store/core/state.h"

enum ary_ttl_state ary_expiry_check_entry(struct ary_store *store, struct ary_bytes key,
					  const struct ary_entry *entry)
{
	if (!entry->has_ttl)
		return ARY_TTL_LIVE;
	if (entry->expiry.ms[ARY_CLOCK_STORE] == 0)
		return ARY_TTL_EXPIRED;
	/* Read the store's time only after ENTRY was found. A time read earlier may be from before
	 * the clock was set back, and would wrongly expire a value written since. */
	if (!ary_clock_is_guessed(store)) {
		struct ary_instant now = ary_clock_now(store);
		return ary_instant_is_reached(entry->expiry, now)
			       ? ary_index_expire(store->index, key, entry->seq, now)
			       : ARY_TTL_LIVE;
	}
	if (entry->expiry.ms[ARY_CLOCK_STORE] > ary_clock_now_ms(store))
		return ARY_TTL_LIVE;
	struct ary_entry current;
	return ary_index_get(store->index, key, &current) && current.seq == entry->seq
		       ? ARY_TTL_EXPIRED
		       : ARY_TTL_SUPERSEDED;
}

struct ary_instant ary_expiry_next(struct ary_store *store)
{
	return ary_expiry_queue_next(ary_index_expiry_queue(store->index));
}

bool ary_expiry_has_expired(struct ary_store *store)
{
	return ary_expiry_queue_has_expired(ary_index_expiry_queue(store->index),
					    ary_clock_now(store));
}
