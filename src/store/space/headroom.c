/* SPDX-License-Identifier: MIT */
#include "store/space/headroom.h"

#include "base/number.h"
#include "store/space/space_private.h"

static uint64_t missing_bytes(uint64_t free_bytes, uint64_t total_bytes)
{
	return ary_less_u64(total_bytes / ARY_HEADROOM_DIVISOR, free_bytes);
}

void ary_headroom_note_values(struct ary_store *store, uint64_t bytes)
{
	struct ary_space *space = store->space;
	uint64_t missing = missing_bytes(space->free_bytes + ary_space_omittable_bytes(store),
					 space->total_bytes);
	/* What the archive cannot pay now is forgiven. Otherwise the history of a later accident
	 * would pay for the values that had filled the volume before. */
	uint64_t debt_max = ary_min_u64(missing, atomic_load(&store->archived_bytes));
	uint64_t debt = ary_min_u64(atomic_load(&space->debt_bytes) + 2 * bytes, debt_max);
	atomic_store_explicit(&space->debt_bytes, debt, memory_order_relaxed);
	if (debt > 0 && debt >= ary_min_u64(missing, ary_space_segment_bytes(store)) &&
	    !atomic_exchange(&space->is_debt_due, true))
		store->callbacks.wake_compactor(store);
}

/* The commit thread's figure is a cautious estimate, so the free space is read again. */
uint64_t ary_headroom_take_debt(struct ary_store *store)
{
	uint64_t free_bytes;
	uint64_t total_bytes;
	if (!atomic_exchange(&store->space->is_debt_due, false) ||
	    ary_dir_space_exact(store->dir, &free_bytes, &total_bytes, NULL) != ARY_OK)
		return 0;
	return ary_min_u64(atomic_exchange(&store->space->debt_bytes, 0),
			   missing_bytes(free_bytes, total_bytes));
}
