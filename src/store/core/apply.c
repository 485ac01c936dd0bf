/* SPDX-License-Identifier: MIT */
#include "store/core/apply.h"

#include "change/restoring.h"
#include "store/core/state.h"

/* OLD is an index entry that was overwritten or removed. Counts its record as stale, and releases
 * its parts if it is a large value. */
static void retire(struct ary_store *store, const struct ary_entry *old)
{
	ary_segment_table_count_stale(&store->segments, old->location.slot, old->location.size);
	/* A store without large values skips the look-up of parts. */
	if (atomic_load_explicit(&store->parts.link_count, memory_order_relaxed) > 0)
		ary_parts_retire(store, old->seq);
}

/* Waits until no reader has the index frozen. A batch holds the lock already. Look-ups of one key
 * do not take this lock outside a batch, so they never wait for it here. */
static void begin_change(struct ary_store *store)
{
	if (!atomic_load_explicit(&store->batch_applying, memory_order_relaxed))
		ary_rwlock_write(&store->batch_lock);
}

static void end_change(struct ary_store *store)
{
	if (!atomic_load_explicit(&store->batch_applying, memory_order_relaxed))
		ary_rwlock_unlock(&store->batch_lock);
}

enum ary_status ary_apply_put_keys(struct ary_store *store, struct ary_index_put *puts,
				   size_t count)
{
	if (count == 0)
		return ARY_OK;
	begin_change(store);
	enum ary_status status = ary_index_put_many(store->index, puts, count);
	end_change(store);
	for (size_t i = 0; status == ARY_OK && i < count; i++) {
		if (puts[i].had)
			retire(store, &puts[i].old);
	}
	return status;
}

void ary_apply_remove_key(struct ary_store *store, struct ary_bytes key)
{
	struct ary_entry old;
	begin_change(store);
	bool had = ary_index_remove(store->index, key, &old);
	end_change(store);
	if (had)
		retire(store, &old);
	if (ary_restoring_is_key(key))
		atomic_store(&store->is_restoring, false);
}

void ary_apply_await_batch(struct ary_store *store)
{
	if (!atomic_load_explicit(&store->batch_applying, memory_order_acquire))
		return;
	ary_rwlock_read(&store->batch_lock);
	ary_rwlock_unlock(&store->batch_lock);
}

void ary_apply_freeze(struct ary_store *store)
{
	ary_rwlock_read(&store->batch_lock);
}

void ary_apply_thaw(struct ary_store *store)
{
	ary_rwlock_unlock(&store->batch_lock);
}

void ary_apply_begin_batch(struct ary_store *store)
{
	ary_rwlock_write(&store->batch_lock);
	atomic_store(&store->batch_applying, true);
}

void ary_apply_end_batch(struct ary_store *store)
{
	atomic_store(&store->batch_applying, false);
	ary_rwlock_unlock(&store->batch_lock);
}
