/* SPDX-License-Identifier: MIT */
/* The read path: looks the key up in the index, reads the record from its segment, and verifies its
 * checksum. */
#include "store/core/read.h"

#include <inttypes.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/memory.h"
#include "log/record.h"
#include "store/core/apply.h"
#include "store/core/listed.h"
#include "store/core/replicator.h"
#include "store/core/state.h"
#include "store/core/upload.h"

bool ary_listed_ref_segment(struct ary_store *store, struct ary_bytes key, struct ary_entry *entry,
			    struct ary_segment **segment)
{
	/* If the segment is gone, a compaction has merged it. The index got the new location before
	 * that, so a retry finds it. */
	for (;;) {
		*segment = ary_segment_table_ref(&store->segments, entry->location.slot);
		if (*segment != NULL)
			return true;
		if (!ary_index_get(store->index, key, entry))
			return false;
	}
}

void ary_value_from_record(struct ary_value *value, const struct ary_record *record)
{
	value->value = record->value;
	value->large = record->large;
	value->size = record->large.count > 0 ? record->large.size : record->value.size;
	value->attributes = record->attributes;
	value->seq = record->seq;
	value->time_ms = record->time_ms;
	value->by = record->by;
}

void ary_value_drop_line(struct ary_value *value)
{
	struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS + 1] = {&value->by};
	struct ary_buf copies = {0};
	if (value->value.size <= ARY_RECORD_TEXT_VALUE_BYTES_MAX ||
	    (uintptr_t)value->value.data - (uintptr_t)value->line.data < value->line.size ||
	    !ary_buf_reserve(&copies, ary_attributes_size(&value->attributes) + value->by.size + 1))
		return;
	ary_attributes_texts(&value->attributes, texts + 1);
	for (size_t i = 0; i <= ARY_ATTRIBUTE_TEXTS; i++) {
		const uint8_t *copy = copies.data + copies.size;
		ARY_CHECK(ary_buf_append(&copies, *texts[i]));
		texts[i]->data = copy;
	}
	ary_buf_release(&value->line);
	value->line = copies;
}

enum ary_status ary_store_read_line(struct ary_segment *segment,
				    const struct ary_location *location, bool may_block,
				    struct ary_buf *out, struct ary_error *err)
{
	return may_block
		       ? ary_segment_read_line(segment, location->offset, location->size, out, err)
		       : ary_segment_read_cached_line(segment, location->offset, location->size,
						      out, err);
}

enum ary_status ary_listed_decode(const struct ary_segment *segment, struct ary_bytes key,
				  const struct ary_entry *entry, struct ary_value *value,
				  struct ary_error *err)
{
	struct ary_record record;
	enum ary_status status =
		ary_record_decode(ary_buf_view(&value->line), &value->scratch, &record, err);
	if (status == ARY_OK && (record.op != ARY_OP_SET || record.seq != entry->seq ||
				 !ary_bytes_equal(record.key, key)))
		status = ary_fail(err, ARY_CORRUPT, "the line belongs to another write");
	if (status != ARY_OK)
		return ary_error_wrap(err, status,
				      "%" PRIu64 ".log, offset %" PRIu64 ", seq %" PRIu64,
				      ary_segment_number(segment), entry->location.offset,
				      entry->seq);
	ary_value_from_record(value, &record);
	return ARY_OK;
}

enum ary_status ary_listed_read(struct ary_segment *segment, struct ary_bytes key,
				const struct ary_entry *entry, bool may_block,
				struct ary_value *value, struct ary_error *err)
{
	if (entry->location.size > ARY_SHORT_RECORD_BYTES && !may_block &&
	    entry->location.size > ary_memory_cap(ARY_MEMORY_WARM_READ))
		return ary_fail(err, ARY_WOULD_BLOCK, "the record needs a charge");
	enum ary_status status =
		ary_store_read_line(segment, &entry->location, may_block, &value->line, err);
	return status == ARY_OK ? ary_listed_decode(segment, key, entry, value, err) : status;
}

uint64_t ary_store_seq_of(struct ary_store *store, struct ary_bytes key)
{
	struct ary_entry entry;

	return ary_index_get(store->index, key, &entry) ? entry.seq : 0;
}

struct read_options {
	bool may_block;
	struct ary_read_reuse reuse;
};

/* Sets the `upload` of VALUE, a large value of KEY. It stays NULL if KEY has changed meanwhile. */
static enum ary_status acquire_parts(struct ary_store *store, struct ary_bytes key,
				     struct ary_value *value, struct ary_error *err)
{
	value->upload = ary_parts_acquire(&store->parts, value->seq);
	/* A value leaves the index before it loses its parts. */
	if (value->upload == NULL && ary_store_seq_of(store, key) == value->seq)
		return ary_fail(err, ARY_CORRUPT, "seq %" PRIu64 " names parts that it never had",
				value->seq);
	return ARY_OK;
}

/* Reads the value of KEY. Sets *GONE_OUT if the caller must retry: the value is large or has a TTL,
 * and KEY was overwritten or removed during the read. */
static enum ary_status try_get(struct ary_store *store, struct ary_bytes key,
			       const struct read_options *options, struct ary_value *out,
			       bool *gone_out, struct ary_error *err)
{
	const struct ary_read_reuse *reuse = &options->reuse;
	struct ary_entry entry;
	struct ary_segment *segment;
	*gone_out = false;
	if (!ary_index_get(store->index, key, &entry))
		return ary_fail(err, ARY_NOT_FOUND, "Key not found");
	const struct ary_value *cached =
		reuse->find != NULL ? reuse->find(reuse->context, entry.seq) : NULL;
	if (cached != NULL && ary_expiry_check_entry(store, key, &entry) == ARY_TTL_LIVE) {
		ary_block_copy(out, cached, sizeof(*cached));
		return ARY_OK;
	}
	if (!ary_listed_ref_segment(store, key, &entry, &segment))
		return ary_fail(err, ARY_NOT_FOUND, "Key not found");
	struct ary_value value;
	ary_block_clear(&value, sizeof(value));
	if (reuse->buffers != NULL) {
		value.line = ary_buf_take(&reuse->buffers->line);
		value.scratch = ary_buf_take(&reuse->buffers->scratch);
	}
	enum ary_status status =
		ary_listed_read(segment, key, &entry, options->may_block, &value, err);
	ary_segment_unref(segment);
	enum ary_ttl_state ttl_state = status == ARY_OK ? ary_expiry_check_entry(store, key, &entry)
							: ARY_TTL_LIVE;
	if (ttl_state == ARY_TTL_EXPIRED)
		status = ary_fail(err, ARY_NOT_FOUND, "Key not found");
	if (status == ARY_OK && value.large.count > 0)
		status = acquire_parts(store, key, &value, err);
	bool gone = status == ARY_OK && (ttl_state == ARY_TTL_SUPERSEDED ||
					 (value.large.count > 0 && value.upload == NULL));
	if (status != ARY_OK || gone)
		ary_value_release(&value);
	else
		ary_block_copy(out, &value, sizeof(value));
	*gone_out = gone;
	return status;
}

static enum ary_status get(struct ary_store *store, struct ary_bytes key,
			   const struct read_options *options, struct ary_value *out,
			   struct ary_error *err)
{
	enum ary_status status;
	bool gone;
	ary_apply_await_batch(store);
	/* Retry while `gone`: the value was replaced or removed during the read. The index already
	 * has the key's new state then, so each retry makes progress. */
	do
		status = try_get(store, key, options, out, &gone, err);
	while (status == ARY_OK && gone);
	if (status == ARY_CORRUPT)
		ary_replicator_report_damage(store, err);
	if (status != ARY_WOULD_BLOCK)
		atomic_fetch_add_explicit(&store->counters.reads, 1, memory_order_relaxed);
	return status;
}

enum ary_status ary_store_get(struct ary_store *store, struct ary_bytes key, struct ary_value *out,
			      struct ary_error *err)
{
	return get(store, key, &(struct read_options){.may_block = true}, out, err);
}

enum ary_status ary_listed_charge(const struct ary_entry *entry, struct ary_charge *charge,
				  struct ary_error *err)
{
	uint64_t bytes = entry->location.size;

	/* The line, and the value that its base64 decodes to. */
	return bytes > ARY_SHORT_RECORD_BYTES ? ary_charge_raise(charge, bytes + bytes / 4 * 3, err)
					      : ARY_OK;
}

enum ary_status ary_listed_get_charged(struct ary_store *store, struct ary_bytes key,
				       struct ary_charge *charge, struct ary_value *out,
				       struct ary_error *err)
{
	struct ary_entry entry;
	enum ary_status status = ARY_OK;

	if (charge->budget != NULL && ary_index_get(store->index, key, &entry))
		status = ary_listed_charge(&entry, charge, err);
	if (status == ARY_OK)
		status = ary_store_get(store, key, out, err);
	/* A slow client may hold the value for minutes. */
	if (status == ARY_OK && charge->budget != NULL)
		ary_value_drop_line(out);
	return status;
}

enum ary_status ary_read_reuse_get(struct ary_store *store, struct ary_bytes key,
				   const struct ary_read_reuse *reuse, struct ary_value *out,
				   struct ary_error *err)
{
	return get(store, key, &(struct read_options){.reuse = *reuse}, out, err);
}

void ary_read_buffers_keep(struct ary_read_buffers *buffers, struct ary_value *value)
{
	if (buffers->line.data != NULL || value->line.data == NULL ||
	    value->line.capacity + value->scratch.capacity > ARY_READ_BUFFERS_BYTES_MAX)
		return;
	buffers->line = ary_buf_take(&value->line);
	buffers->scratch = ary_buf_take(&value->scratch);
}

void ary_read_buffers_release(struct ary_read_buffers *buffers)
{
	ary_buf_release(&buffers->line);
	ary_buf_release(&buffers->scratch);
}

bool ary_value_is_large(const struct ary_value *value)
{
	return value->upload != NULL || value->part_source != NULL;
}

uint64_t ary_value_memory_bytes(const struct ary_value *value)
{
	uint64_t bytes = value->line.capacity + value->scratch.capacity;
	if (!ary_value_is_large(value))
		return bytes;
	const struct ary_record part = {
		.op = ARY_OP_PART,
		.value = {.size = (size_t)value->large.part_bytes},
	};
	return bytes + ary_record_line_bytes_max(&part) + value->large.part_bytes;
}

/* Whether RECORD is part NUMBER of VALUE. */
static bool is_part(const struct ary_value *value, const struct ary_record *record, uint64_t number)
{
	return record->op == ARY_OP_PART && record->upload == value->large.upload &&
	       record->part == number &&
	       record->value.size == ary_record_part_bytes(&value->large, number);
}

/* Reads part NUMBER of VALUE, a large value that was found through the index, not through the
 * history. */
static enum ary_status read_current_part(struct ary_value *value, uint64_t number, bool may_block,
					 struct ary_span target, struct ary_record *out,
					 struct ary_error *err)
{
	struct ary_location location;
	struct ary_segment *segment;
	/* The parts stay as long as VALUE is held. But the Set that was just read may name other
	 * parts than SNAPSHOT did, or than the leader has sent. */
	if (!ary_parts_open(value->upload, number, &location, &segment))
		return ary_fail(err, ARY_CORRUPT, "the part is missing");
	enum ary_status status =
		ary_store_read_line(segment, &location, may_block, &value->part_line, err);
	if (status == ARY_OK)
		status = ary_record_decode_into(ary_buf_view(&value->part_line), target,
						&value->part_scratch, out, err);
	if (status != ARY_OK)
		status = ary_error_wrap(err, status, "%" PRIu64 ".log, offset %" PRIu64,
					ary_segment_number(segment), location.offset);
	ary_segment_unref(segment);
	return status;
}

/* Reads part NUMBER of VALUE, and verifies that the record is the expected part. */
static enum ary_status read_part(struct ary_value *value, uint64_t number, bool may_block,
				 struct ary_span target, struct ary_bytes *out,
				 struct ary_error *err)
{
	struct ary_record record = {0};
	/* A part of a historical value may be in an archive file, and opening that file may
	 * block. */
	if (value->part_source != NULL && !may_block)
		return ary_fail(err, ARY_WOULD_BLOCK, "the part may be in a history file");
	enum ary_status status =
		value->part_source != NULL
			? value->part_source->read_part(value, number, &record, err)
			: read_current_part(value, number, may_block, target, &record, err);
	if (status == ARY_OK && !is_part(value, &record, number))
		status = ary_fail(err, ARY_CORRUPT, "the line is not the expected part");
	if (status != ARY_OK)
		return ary_error_wrap(err, status, "part %" PRIu64 " of seq %" PRIu64, number,
				      value->seq);
	*out = record.value;
	return ARY_OK;
}

static enum ary_status read_bytes(struct ary_value *value, uint64_t offset, bool may_block,
				  struct ary_span target, struct ary_bytes *out,
				  struct ary_error *err)
{
	ARY_CHECK(offset < value->size);
	if (!ary_value_is_large(value)) {
		*out = (struct ary_bytes){value->value.data + offset, value->size - offset};
		return ARY_OK;
	}
	struct ary_bytes part = {0};
	if (offset % value->large.part_bytes != 0)
		target.size = 0;
	enum ary_status status =
		read_part(value, offset / value->large.part_bytes, may_block, target, &part, err);
	if (status == ARY_CORRUPT && value->upload != NULL)
		ary_replicator_report_damage(value->upload->store, err);
	if (status == ARY_OK)
		*out = ary_bytes_skip(part, offset % value->large.part_bytes);
	return status;
}

enum ary_status ary_value_read(struct ary_value *value, uint64_t offset, struct ary_bytes *out,
			       struct ary_error *err)
{
	return read_bytes(value, offset, true, (struct ary_span){NULL, 0}, out, err);
}

enum ary_status ary_value_read_cached(struct ary_value *value, uint64_t offset,
				      struct ary_span target, struct ary_bytes *out,
				      struct ary_error *err)
{
	return read_bytes(value, offset, false, target, out, err);
}

struct ary_store *ary_value_store(const struct ary_value *value)
{
	return value->part_source != NULL ? value->part_source->store : value->upload->store;
}

void ary_value_release_part(struct ary_value *value)
{
	ary_buf_release(&value->part_line);
	ary_buf_release(&value->part_scratch);
}

void ary_value_release(struct ary_value *value)
{
	if (value->upload != NULL)
		ary_parts_unref(value->upload);
	if (value->part_source != NULL)
		value->part_source->release(value->part_source);
	ary_buf_release(&value->line);
	ary_buf_release(&value->scratch);
	ary_value_release_part(value);
	ary_block_clear(value, sizeof(*value));
}
