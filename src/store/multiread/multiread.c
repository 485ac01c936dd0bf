/* SPDX-License-Identifier: MIT */
#include "store/multiread/multiread.h"

#include "base/number.h"
#include "env/mapped_copy.h"
#include "store/core/listed.h"
#include "store/core/read.h"
#include "store/core/state.h"
#include "store/multiread/mapping.h"
#include "store/multiread/prefetch.h"

enum {
	/* The processor fetches the start of so many mapped records ahead of their reads. */
	AHEAD_RECORDS = 32,
	AHEAD_BYTES = 512,
	CACHE_LINE_BYTES = 64,
	/* Records that touch the same page, or the next one, are prefetched as one. */
	GAP_BYTES = 4096,
};

struct record {
	struct ary_entry entry;
	struct ary_segment *segment; /* borrowed from `segments` */
	const uint8_t *mapped;	     /* NULL: a system call reads the record */
};

static struct record *records_of(const struct ary_multiread *multiread, size_t *count_out)
{
	*count_out = multiread->records.size / sizeof(struct record);
	return (void *)multiread->records.data;
}

static struct ary_segment **recent_of(struct ary_multiread *multiread, uint32_t slot)
{
	return &multiread->recent[slot % ARY_MULTIREAD_RECENT_SEGMENTS];
}

/* Sets *OUT to the segment of ENTRY, and holds it until the release. */
static enum ary_status hold_segment(struct ary_multiread *multiread, struct ary_bytes key,
				    struct ary_entry *entry, struct ary_segment **out)
{
	*out = *recent_of(multiread, entry->location.slot);
	if (*out != NULL && ary_segment_slot(*out) == entry->location.slot)
		return ARY_OK;
	if (!ary_listed_ref_segment(multiread->store, key, entry, out))
		return ARY_NOT_FOUND;
	if (!ary_buf_append(&multiread->segments,
			    (struct ary_bytes){(const uint8_t *)out,
					       sizeof(struct ary_segment *)})) {
		ary_segment_unref(*out);
		return ARY_NO_MEMORY;
	}
	*recent_of(multiread, entry->location.slot) = *out;
	return ARY_OK;
}

enum ary_status ary_multiread_add(struct ary_multiread *multiread, struct ary_bytes key,
				  struct ary_entry *entry, size_t *number_out)
{
	struct ary_segment *segment;
	enum ary_status status = hold_segment(multiread, key, entry, &segment);

	if (status != ARY_OK)
		return status;
	if (!ary_buf_reserve(&multiread->records, sizeof(struct record)))
		return ARY_NO_MEMORY;
	struct record *records = records_of(multiread, number_out);

	records[*number_out] = (struct record){.entry = *entry, .segment = segment};
	multiread->records.size += sizeof(struct record);
	return ARY_OK;
}

/* ---- Looking ahead ---- */

static void prefetch_mapped(const struct record *record)
{
	size_t bytes = ary_min_u64(record->entry.location.size, AHEAD_BYTES);

	__asm__ volatile(""); /* gcc drops calls of functions that only prefetch */
	for (size_t at = 0; at < bytes; at += CACHE_LINE_BYTES)
		__builtin_prefetch(record->mapped + at);
	__builtin_prefetch(record->mapped + bytes - 1);
}

/* Finds the first RECORDS, of which there are COUNT, in their maps. Returns how many it has looked
 * for. The prefetches come in a row, so that their misses of the TLB overlap. */
static size_t find_mapped(struct record *records, size_t count)
{
	count = ary_min_u64(count, AHEAD_RECORDS);
	for (size_t i = 0; i < count; i++) {
		const struct ary_location *location = &records[i].entry.location;

		if (location->size <= ARY_SHORT_RECORD_BYTES)
			records[i].mapped =
				ary_file_find_mapped(ary_segment_file(records[i].segment),
						     location->offset, location->size);
	}
	for (size_t i = 0; i < count; i++)
		if (records[i].mapped != NULL)
			__builtin_prefetch(records[i].mapped);
	for (size_t i = 0; i < count; i++)
		if (records[i].mapped != NULL)
			prefetch_mapped(&records[i]);
	return count;
}

/* Prefetches a wave of RECORDS, of which there are COUNT. Returns its size. */
static size_t prefetch_wave(const struct record *records, size_t count)
{
	struct ary_prefetch prefetch = ary_prefetch_begin(GAP_BYTES);
	size_t taken = 0;

	for (bool has_room = true; has_room && taken < count; taken++)
		has_room = ary_prefetch_add(&prefetch, records[taken].segment,
					    &records[taken].entry.location);
	ary_prefetch_end(&prefetch);
	return taken;
}

static void decide_mapping(struct ary_multiread *multiread)
{
	struct ary_store *store = multiread->store;

	multiread->may_map = !multiread->may_block && ary_mapping_is_allowed(store);
	if (multiread->may_map && !atomic_load(&store->has_mapped))
		atomic_store(&store->has_mapped, true);
}

/* Prepares the read of the record NUMBER, and of those that follow. Returns that record. */
static const struct record *prepare(struct ary_multiread *multiread, size_t number)
{
	size_t count;
	struct record *records = records_of(multiread, &count);

	if (multiread->reads == 0)
		decide_mapping(multiread);
	if (number >= multiread->prepared && multiread->may_map)
		multiread->prepared = number + find_mapped(records + number, count - number);
	else if (number >= multiread->prepared && multiread->may_block && number + 1 < count)
		multiread->prepared = number + prefetch_wave(records + number, count - number);
	return &records[number];
}

/* ---- Reading ---- */

/* Copies RECORD from its map into the line of `value`. False: a system call must read it. That call
 * also finds out why a page was lost. */
static bool copy_mapped(struct ary_multiread *multiread, const struct record *record)
{
	struct ary_buf *line = &multiread->value.line;
	size_t size = record->entry.location.size;

	line->size = 0;
	if (record->mapped == NULL || !multiread->may_map || !ary_buf_reserve(line, size))
		return false;
	if (!ary_mapped_copy(line->data, record->mapped, size)) {
		multiread->may_map = false;
		ary_file_unmap_pages(ary_segment_file(record->segment));
		return false;
	}
	line->size = size;
	return true;
}

enum ary_status ary_multiread_read(struct ary_multiread *multiread, size_t number,
				   struct ary_bytes key, struct ary_value **out,
				   struct ary_error *err)
{
	const struct record *record = prepare(multiread, number);
	struct ary_value *value = *out = &multiread->value;
	enum ary_status status = ARY_OK;

	if (value->upload != NULL)
		ary_value_release(value);
	if (multiread->charge != NULL)
		status = ary_listed_charge(&record->entry, multiread->charge, err);
	if (status != ARY_OK)
		return status;
	/* A copy that fails to verify is read again, because a truncated page reads as zeros. */
	if (!copy_mapped(multiread, record) ||
	    ary_listed_decode(record->segment, key, &record->entry, value, NULL) != ARY_OK)
		status = ary_listed_read(record->segment, key, &record->entry, multiread->may_block,
					 value, err);
	multiread->reads += status != ARY_WOULD_BLOCK;
	if (status == ARY_CORRUPT)
		ary_replicator_report_damage(multiread->store, err);
	return status;
}

/* Replaces `value` by the current value of KEY. */
static enum ary_status get_current(struct ary_multiread *multiread, struct ary_bytes key,
				   struct ary_error *err)
{
	static const struct ary_read_reuse nothing;
	struct ary_store *store = multiread->store;

	ary_value_release(&multiread->value);
	return multiread->may_block
		       ? ary_store_get(store, key, &multiread->value, err)
		       : ary_read_reuse_get(store, key, &nothing, &multiread->value, err);
}

enum ary_status ary_multiread_get(struct ary_multiread *multiread, size_t number,
				  struct ary_bytes key, struct ary_value **out,
				  struct ary_error *err)
{
	size_t count;
	const struct ary_entry *entry = &records_of(multiread, &count)[number].entry;
	struct ary_value *value = &multiread->value;
	enum ary_status status = ary_multiread_read(multiread, number, key, out, err);

	if (status != ARY_OK)
		return status;
	enum ary_ttl_state ttl_state = ary_expiry_check_entry(multiread->store, key, entry);

	if (ttl_state == ARY_TTL_EXPIRED)
		return ary_fail(err, ARY_NOT_FOUND, "Key not found");
	if (value->large.count > 0)
		value->upload = ary_parts_acquire(&multiread->store->parts, value->seq);
	if (ttl_state == ARY_TTL_SUPERSEDED || (value->large.count > 0 && value->upload == NULL))
		return get_current(multiread, key, err);
	return ARY_OK;
}

void ary_multiread_clear(struct ary_multiread *multiread)
{
	multiread->records.size = 0;
	multiread->prepared = 0;
}

void ary_multiread_release(struct ary_multiread *multiread)
{
	struct ary_segment **segments = (void *)multiread->segments.data;

	if (multiread->reads > 0)
		atomic_fetch_add_explicit(&multiread->store->counters.reads, multiread->reads,
					  memory_order_relaxed);
	ary_value_release(&multiread->value);
	for (size_t i = 0; i < multiread->segments.size / sizeof(struct ary_segment *); i++)
		ary_segment_unref(segments[i]);
	ary_buf_release(&multiread->segments);
	ary_buf_release(&multiread->records);
}
