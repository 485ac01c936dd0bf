/* SPDX-License-Identifier: MIT */
/* The reserve that history leaves: a tenth of the volume, while the store's own values fill it. If
 * other programs put that out of reach, it is a tenth of the capacity. It is larger while an
 * oversized segment is worth a merge, so that this merge can archive what it drops.
 *
 * Each value that is written while less is free adds twice its size to a *debt*, so the free space
 * returns to the tenth. The archive pays once the debt covers all that is missing, or has the size
 * of a segment. So deletes cost no history, and neither do a few writes while another program
 * fills the disk.
 *
 * Under a quota (quota.h) there is no such reserve, because the quota may have been raised. */
#include "base/number.h"
#include "store/space/quota.h"
#include "store/space/space_private.h"

uint64_t ary_space_history_reserve(const struct ary_store *store, uint64_t free_bytes)
{
	uint64_t reachable_bytes = free_bytes + atomic_load(&store->archived_bytes);
	uint64_t bytes = store->space->total_bytes / ARY_HISTORY_RESERVE_DIVISOR;
	if (bytes > reachable_bytes)
		bytes = store->space->capacity_bytes / ARY_HISTORY_RESERVE_DIVISOR;
	uint64_t merge_bytes = store->space->oversized.due_bytes;
	if (merge_bytes > 0)
		merge_bytes += ary_space_reserve(store, ARY_SPACE_FOR_DELETES, 0);
	if (merge_bytes > bytes && merge_bytes <= reachable_bytes)
		return merge_bytes;
	return bytes > reachable_bytes ? 0 : bytes;
}

void ary_space_note_values(struct ary_store *store, uint64_t bytes)
{
	struct ary_space *space = store->space;
	uint64_t free_bytes = space->free_bytes + ary_space_reclaimable_without_history(store);
	uint64_t reserve_bytes =
		ary_space_has_quota(store) ? 0 : ary_space_history_reserve(store, free_bytes);
	uint64_t missing = ary_less_u64(reserve_bytes, free_bytes);
	uint64_t debt = ary_min_u64(atomic_load(&space->debt_bytes) + 2 * bytes, missing);
	atomic_store_explicit(&space->debt_bytes, debt, memory_order_relaxed);
	if (debt > 0 && debt >= ary_min_u64(missing, ary_space_segment_bytes(store)) &&
	    atomic_exchange(&space->due_reserve_bytes, reserve_bytes) == 0)
		store->callbacks.wake_compactor(store);
}

/* The commit thread's figure is a cautious estimate, so the free space is read again. */
uint64_t ary_space_take_debt(struct ary_store *store)
{
	uint64_t free_bytes, total_bytes;
	uint64_t reserve_bytes = atomic_exchange(&store->space->due_reserve_bytes, 0);
	if (reserve_bytes == 0 || !ary_space_read_volume(store, true, &free_bytes, &total_bytes))
		return 0;
	return ary_min_u64(atomic_exchange(&store->space->debt_bytes, 0),
			   ary_less_u64(reserve_bytes, free_bytes));
}
