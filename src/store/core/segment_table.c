/* SPDX-License-Identifier: MIT */
#include "store/core/segment_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"

enum { CAPACITY_MIN = 16 };

/* Just below the wrap, so that every store with a few segments crosses it. */
static const uint32_t SLOT_FIRST = UINT32_MAX - 1;

/* Fibonacci hashing: the slots that survive merges may have any stride. */
static struct ary_segment_entry **bucket_of(const struct ary_segment_table *table, uint32_t slot)
{
	uint32_t hash = slot * UINT32_C(2654435769);
	return &table->buckets[(uint64_t)hash * table->capacity >> 32];
}

static void link_locked(struct ary_segment_table *table, struct ary_segment_entry *entry)
{
	struct ary_segment_entry **bucket = bucket_of(table, entry->slot);
	entry->bucket_next = *bucket;
	*bucket = entry;
}

static void unlink_locked(struct ary_segment_table *table, const struct ary_segment_entry *entry)
{
	struct ary_segment_entry **at = bucket_of(table, entry->slot);
	while (*at != entry)
		at = &(*at)->bucket_next;
	*at = entry->bucket_next;
}

/* Gives `ordered` and `buckets` room for twice as many segments as there are. Aborts if memory is
 * out, which is acceptable because the program, not a client, controls the number of segments. */
static void resize_locked(struct ary_segment_table *table)
{
	struct ary_segment_entry **old = table->ordered;
	table->capacity = ary_max_u64(2 * table->count, CAPACITY_MIN);
	table->ordered = ary_alloc(table->capacity * sizeof(*table->ordered));
	free(table->buckets);
	table->buckets = ary_alloc(table->capacity * sizeof(*table->buckets));
	for (size_t i = 0; i < table->count; i++) {
		table->ordered[i] = old[i];
		link_locked(table, old[i]);
	}
	if (table->staged != NULL)
		link_locked(table, table->staged);
	free(old);
}

void ary_segment_table_init(struct ary_segment_table *table)
{
	memset(table, 0, sizeof(*table));
	ary_rwlock_init(&table->lock);
	atomic_store(&table->slot_next, SLOT_FIRST);
	resize_locked(table);
}

static void release_entry(struct ary_segment_entry *entry)
{
	ary_segment_unref(entry->segment);
	free(entry);
}

void ary_segment_table_release(struct ary_segment_table *table)
{
	for (size_t i = 0; i < table->count; i++)
		release_entry(table->ordered[i]);
	if (table->staged != NULL)
		release_entry(table->staged);
	free(table->ordered);
	free(table->buckets);
	ary_rwlock_release(&table->lock);
}

uint32_t ary_segment_table_new_slot(struct ary_segment_table *table)
{
	uint32_t slot;
	ary_rwlock_read(&table->lock);
	do
		slot = atomic_fetch_add(&table->slot_next, 1);
	while (ary_segment_table_find(table, slot) != NULL);
	ary_rwlock_unlock(&table->lock);
	return slot;
}

struct ary_segment_entry *ary_segment_table_append(struct ary_segment_table *table,
						   struct ary_segment *segment)
{
	struct ary_segment_entry *entry = ARY_NEW(struct ary_segment_entry);
	entry->segment = segment;
	entry->slot = ary_segment_slot(segment);
	entry->base = ary_segment_number(segment);
	ary_rwlock_write(&table->lock);
	if (table->count == table->capacity)
		resize_locked(table);
	table->ordered[table->count++] = entry;
	table->generation++;
	link_locked(table, entry);
	ary_rwlock_unlock(&table->lock);
	return entry;
}

struct ary_segment_entry *ary_segment_table_find(struct ary_segment_table *table, uint32_t slot)
{
	struct ary_segment_entry *entry = *bucket_of(table, slot);
	while (entry != NULL && entry->slot != slot)
		entry = entry->bucket_next;
	return entry;
}

void ary_segment_table_count_stale(struct ary_segment_table *table, uint32_t slot, uint32_t size)
{
	struct ary_segment_entry *entry = ary_segment_table_find(table, slot);
	ARY_CHECK(entry != NULL);
	atomic_fetch_sub(&entry->live_bytes, size);
	atomic_fetch_sub(&table->live_bytes, size);
	if (entry == table->staged)
		atomic_fetch_add(&table->staged_stale_bytes, size);
	else if (table->older.generation == table->generation &&
		 entry != ary_segment_table_last(table))
		table->older.stale_bytes += size;
}

struct ary_segment_entry *ary_segment_table_last(struct ary_segment_table *table)
{
	return table->count == 0 ? NULL : table->ordered[table->count - 1];
}

struct ary_segment *ary_segment_table_ref(struct ary_segment_table *table, uint32_t slot)
{
	ary_rwlock_read(&table->lock);
	const struct ary_segment_entry *entry = ary_segment_table_find(table, slot);
	struct ary_segment *segment = entry != NULL ? ary_segment_ref(entry->segment) : NULL;
	ary_rwlock_unlock(&table->lock);
	return segment;
}

void ary_segment_table_stage(struct ary_segment_table *table, struct ary_segment_entry *entry)
{
	entry->slot = ary_segment_slot(entry->segment);
	ary_rwlock_write(&table->lock);
	link_locked(table, entry);
	table->staged = entry;
	ary_rwlock_unlock(&table->lock);
}

/* Returns the index of ENTRY in `ordered`. */
static size_t position(const struct ary_segment_table *table, const struct ary_segment_entry *entry)
{
	size_t i = 0;
	while (i < table->count && table->ordered[i] != entry)
		i++;
	return i;
}

void ary_segment_table_replace(struct ary_segment_table *table,
			       const struct ary_segment_entry *first, size_t count,
			       struct ary_segment_entry *entry)
{
	size_t at = position(table, first);
	ARY_CHECK(count >= 1 && at + count <= table->count);
	struct ary_segment_entry **gone = ary_alloc(count * sizeof(*gone));
	ary_rwlock_write(&table->lock);
	memcpy(gone, table->ordered + at, count * sizeof(*gone));
	for (size_t i = 0; i < count; i++) {
		unlink_locked(table, gone[i]);
		atomic_fetch_add(&table->replaced_bytes, atomic_load(&gone[i]->bytes));
		atomic_fetch_sub(&table->bytes, atomic_load(&gone[i]->bytes));
	}
	atomic_fetch_add(&table->bytes, atomic_load(&entry->bytes));
	table->ordered[at] = entry;
	table->staged = NULL;
	atomic_store(&table->staged_stale_bytes, 0);
	memmove(table->ordered + at + 1, table->ordered + at + count,
		(table->count - at - count) * sizeof(*table->ordered));
	table->count -= count - 1;
	table->generation++;
	if (table->capacity > CAPACITY_MIN && table->count < table->capacity / 4)
		resize_locked(table);
	ary_rwlock_unlock(&table->lock);
	for (size_t i = 0; i < count; i++)
		release_entry(gone[i]);
	free(gone);
}

/* Returns the size of the segment ENTRY minus PART, a sum of its byte counters. Another thread may
 * change the counters one by one meanwhile, so PART may seem larger than the size. Then this
 * returns 0. */
static uint64_t bytes_without(const struct ary_segment_entry *entry, uint64_t part)
{
	uint64_t bytes = atomic_load(&entry->bytes);
	return bytes > part ? bytes - part : 0;
}

uint64_t ary_segment_entry_retained_bytes(const struct ary_segment_entry *entry, uint64_t retain_ms)
{
	bool is_retained = atomic_load(&entry->removed_ms) >= retain_ms;
	return is_retained ? atomic_load(&entry->tombstone_bytes) : 0;
}

uint64_t ary_segment_entry_stale_bytes(const struct ary_segment_entry *entry, uint64_t retain_ms)
{
	return bytes_without(entry, atomic_load(&entry->live_bytes) +
					    atomic_load(&entry->overhead_bytes) +
					    ary_segment_entry_retained_bytes(entry, retain_ms));
}

uint64_t ary_segment_entry_dead_bytes(const struct ary_segment_entry *entry)
{
	return bytes_without(entry, atomic_load(&entry->live_bytes) +
					    atomic_load(&entry->overhead_bytes) +
					    atomic_load(&entry->tombstone_bytes) +
					    atomic_load(&entry->mark_bytes));
}

void ary_segment_table_recount(struct ary_segment_table *table)
{
	uint64_t bytes = 0, live_bytes = 0;
	for (size_t i = 0; i < table->count; i++) {
		bytes += atomic_load(&table->ordered[i]->bytes);
		live_bytes += atomic_load(&table->ordered[i]->live_bytes);
	}
	atomic_store(&table->bytes, bytes);
	atomic_store(&table->live_bytes, live_bytes);
}

static struct ary_segment_table_sum sum_locked(const struct ary_segment_table *table)
{
	return (struct ary_segment_table_sum){
		.segments = table->count,
		.bytes = atomic_load(&table->bytes),
		.live_bytes = atomic_load(&table->live_bytes),
		.replaced_bytes = atomic_load(&table->replaced_bytes),
	};
}

struct ary_segment_table_sum ary_segment_table_sum(struct ary_segment_table *table)
{
	ary_rwlock_read(&table->lock);
	const struct ary_segment_table_sum sum = sum_locked(table);
	ary_rwlock_unlock(&table->lock);
	return sum;
}

static struct ary_segment_table_older sum_older(const struct ary_segment_table *table,
						uint64_t retain_ms)
{
	struct ary_segment_table_older older = {.generation = table->generation,
						.retain_ms_max = UINT64_MAX};
	for (size_t i = 0; i + 1 < table->count; i++) {
		uint64_t removed_ms = atomic_load(&table->ordered[i]->removed_ms);
		older.stale_bytes += ary_segment_entry_stale_bytes(table->ordered[i], retain_ms);
		if (removed_ms >= retain_ms)
			older.retain_ms_max = ary_min_u64(older.retain_ms_max, removed_ms);
		else
			older.retain_ms_min = ary_max_u64(older.retain_ms_min, removed_ms + 1);
	}
	return older;
}

static uint64_t last_stale_bytes(struct ary_segment_table *table, uint64_t retain_ms)
{
	const struct ary_segment_entry *last = ary_segment_table_last(table);
	return last != NULL ? ary_segment_entry_stale_bytes(last, retain_ms) : 0;
}

uint64_t ary_segment_table_stale_bytes(struct ary_segment_table *table, uint64_t retain_ms,
				       struct ary_segment_table_sum *sum_out)
{
	ary_rwlock_read(&table->lock);
	uint64_t bytes = sum_older(table, retain_ms).stale_bytes +
			 last_stale_bytes(table, retain_ms);
	if (sum_out != NULL)
		*sum_out = sum_locked(table);
	ary_rwlock_unlock(&table->lock);
	return bytes;
}

uint64_t ary_segment_table_cached_stale_bytes(struct ary_segment_table *table, uint64_t retain_ms)
{
	struct ary_segment_table_older *older = &table->older;
	if (older->generation != table->generation || retain_ms < older->retain_ms_min ||
	    retain_ms > older->retain_ms_max)
		*older = sum_older(table, retain_ms);
	return older->stale_bytes + last_stale_bytes(table, retain_ms);
}
