/* SPDX-License-Identifier: MIT */
/* No record says that a store has had data. But each write leaves a key or a tombstone, and a merge
 * that purges a tombstone states that in its Seal. The seq tells nothing: elections raise it. */
#include "store/core/blank.h"

#include "log/placement_map.h"
#include "store/core/state.h"

bool ary_store_has_keys(struct ary_store *store)
{
	/* The count comes first, or a map that arrives meanwhile would count as a key. */
	uint64_t count = ary_index_count(store->index);
	return count > (ary_store_seq_of(store, ary_bytes_of(ARY_PLACEMENT_KEY)) != 0 ? 1 : 0);
}

static bool has_segment(struct ary_store *store,
			bool (*matches)(const struct ary_segment_entry *entry))
{
	struct ary_segment_table *table = &store->segments;
	bool is_found = false;
	ary_rwlock_read(&table->lock);
	for (size_t i = 0; !is_found && i < table->count; i++)
		is_found = matches(table->ordered[i]);
	ary_rwlock_unlock(&table->lock);
	return is_found;
}

static bool has_tombstone(const struct ary_segment_entry *entry)
{
	return atomic_load(&entry->tombstone_bytes) > 0;
}

static bool is_merged(const struct ary_segment_entry *entry)
{
	return entry->merged;
}

bool ary_store_has_tombstones(struct ary_store *store)
{
	return has_segment(store, has_tombstone);
}

static bool has_dead_bytes(const struct ary_segment_entry *entry)
{
	return ary_segment_entry_dead_bytes(entry) > 0;
}

bool ary_store_has_dead_bytes(struct ary_store *store)
{
	return has_segment(store, has_dead_bytes);
}

/* A crash raises the purged seq too, so that counts only after a merge. */
static bool has_purged(struct ary_store *store)
{
	return has_segment(store, is_merged) && atomic_load(&store->purged_seq) > 0;
}

bool ary_store_is_blank(struct ary_store *store)
{
	return !ary_store_has_keys(store) && !ary_store_has_tombstones(store) && !has_purged(store);
}

bool ary_store_is_restoring(const struct ary_store *store)
{
	return atomic_load(&store->is_restoring);
}
