/* SPDX-License-Identifier: MIT */
#include "store/compaction/audit.h"

/* Whether the counters of STORE are exact. A failed write or merge may stop between two of them. */
static bool is_exact(const struct ary_store *store)
{
	return !atomic_load(&store->read_only) && store->segments.staged == NULL;
}

static bool has_plausible_counters(const struct ary_segment_entry *entry)
{
	uint64_t bytes = atomic_load(&entry->bytes);
	uint64_t classified = atomic_load(&entry->live_bytes) +
			      atomic_load(&entry->tombstone_bytes) +
			      atomic_load(&entry->mark_bytes) + atomic_load(&entry->overhead_bytes);
	return classified <= bytes && bytes <= ary_segment_bytes(entry->segment);
}

/* Whether the table's totals, and its cached sum if it has one, have followed the counters. */
static bool has_exact_sums(struct ary_segment_table *table)
{
	uint64_t retain_ms = table->older.retain_ms_max;
	struct ary_segment_table_sum rest = ary_segment_table_sum(table);
	for (size_t i = 0; i < table->count; i++) {
		rest.bytes -= atomic_load(&table->ordered[i]->bytes);
		rest.live_bytes -= atomic_load(&table->ordered[i]->live_bytes);
	}
	if (rest.bytes != 0 || rest.live_bytes != 0)
		return false;
	return table->older.generation != table->generation ||
	       ary_segment_table_cached_stale_bytes(table, retain_ms) ==
		       ary_segment_table_stale_bytes(table, retain_ms, NULL);
}

bool ary_audit_segments(struct ary_store *store)
{
	const struct ary_segment_table *table = &store->segments;
	for (size_t i = 0; is_exact(store) && i < table->count; i++) {
		const struct ary_segment_entry *entry = table->ordered[i];
		if (i > 0 && entry->base != ary_segment_number(table->ordered[i - 1]->segment) + 1)
			return false;
		if (entry->sealed == (entry == store->committer.active) ||
		    !has_plausible_counters(entry))
			return false;
	}
	return !is_exact(store) || has_exact_sums(&store->segments);
}

/* A checksum of the live bytes by segment. Each segment's bytes are weighted by its address, so
 * that bytes which count for the wrong segment change the sum. */
struct tally {
	struct ary_segment_table *table;
	uint64_t sum;
	bool is_dangling; /* a location is outside of the table's segments */
};

static uint64_t weigh(const struct ary_segment_entry *entry, uint64_t bytes)
{
	return (uint64_t)(uintptr_t)entry * bytes;
}

static void add_location(struct tally *tally, const struct ary_location *location)
{
	const struct ary_segment_entry *entry =
		ary_segment_table_find(tally->table, location->slot);
	if (entry == NULL || location->offset + location->size > atomic_load(&entry->bytes))
		tally->is_dangling = true;
	tally->sum += weigh(entry, location->size);
}

static bool add_key(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	(void)key;
	add_location(context, &entry->location);
	return true;
}

static bool add_parts(void *context, const struct ary_upload *upload)
{
	for (uint64_t i = 0; i < upload->location_count; i++) {
		if (upload->locations[i].size > 0)
			add_location(context, &upload->locations[i]);
	}
	return true;
}

bool ary_audit_live_bytes(struct ary_store *store)
{
	const struct ary_key_range all = {.reverse = false};
	struct tally tally = {.table = &store->segments};
	if (!is_exact(store))
		return true;
	ary_index_scan(store->index, &all, add_key, &tally);
	(void)ary_parts_visit(&store->parts, add_parts, &tally);
	for (size_t i = 0; i < tally.table->count; i++) {
		const struct ary_segment_entry *entry = tally.table->ordered[i];
		tally.sum -= weigh(entry, atomic_load(&entry->live_bytes));
	}
	return !tally.is_dangling && tally.sum == 0;
}
