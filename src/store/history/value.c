/* SPDX-License-Identifier: MIT */
#include "store/history/value.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/core/state.h"
#include "store/core/upload.h"

struct ary_history_parts {
	struct ary_part_source source;	 /* must be first: its pointer is cast to this struct */
	struct ary_history_files *files; /* this struct holds one reference */
	uint64_t upload;
	uint64_t count;
	uint64_t found;
	struct ary_location locations[];
};

static enum ary_status read_part(struct ary_value *value, uint64_t number, struct ary_record *out,
				 struct ary_error *err)
{
	struct ary_history_parts *parts = (struct ary_history_parts *)value->part_source;
	return ary_history_files_read(parts->files, &parts->locations[number], &value->part_line,
				      &value->part_scratch, out, err);
}

static void release_parts(struct ary_part_source *source)
{
	struct ary_history_parts *parts = (struct ary_history_parts *)source;
	ary_history_files_unref(parts->files);
	free(parts);
}

static enum ary_status visit_part(void *context, const struct ary_history_line *line,
				  struct ary_error *err)
{
	struct ary_history_parts *parts = context;
	const struct ary_record *record = line->record;
	(void)err;
	if (record->op != ARY_OP_PART || record->upload != parts->upload ||
	    record->part >= parts->count)
		return ARY_OK;
	parts->found += parts->locations[record->part].size == 0;
	parts->locations[record->part] = line->location;
	return ARY_OK;
}

/* Locates the parts of the large value that SET refers to. A missing part is CORRUPT, unless SET is
 * at or below its key's history horizon; then it is FORGOTTEN. */
static enum ary_status find_parts(struct ary_history_files *files, const struct ary_record *set,
				  struct ary_part_source **out, struct ary_error *err)
{
	const struct ary_record_large *large = &set->large;
	struct ary_history_parts *parts =
		ary_try_alloc_zeroed(sizeof(*parts) + large->count * sizeof(parts->locations[0]));
	if (parts == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the parts of a value");
	parts->source = (struct ary_part_source){
		.store = files->store,
		.read_part = read_part,
		.release = release_parts,
	};
	parts->files = ary_history_files_ref(files);
	parts->upload = large->upload;
	parts->count = large->count;
	enum ary_status status =
		ary_history_files_scan_seqs(files, large->upload, set->seq, visit_part, parts, err);
	uint64_t since = ary_max_u64(files->archive.since,
				     ary_horizons_find(&files->archive.horizons, set->key).seq);
	if (status == ARY_OK && parts->found < parts->count && set->seq <= since)
		status = ary_fail(err, ARY_FORGOTTEN, "the parts of the value are no longer kept");
	if (status == ARY_OK && parts->found < parts->count)
		status = ary_fail(err, ARY_CORRUPT,
				  "%" PRIu64 " parts of seq %" PRIu64 " are missing",
				  parts->count - parts->found, set->seq);
	if (status == ARY_OK)
		*out = &parts->source;
	else
		release_parts(&parts->source);
	return status;
}

enum ary_status ary_history_value_read(struct ary_history_files *files,
				       const struct ary_location *location, struct ary_value *out,
				       struct ary_error *err)
{
	struct ary_record record;
	struct ary_value value;
	ary_block_clear(&value, sizeof(value));
	enum ary_status status =
		ary_history_files_read(files, location, &value.line, &value.scratch, &record, err);
	if (status == ARY_OK && ary_archive_is_placeholder(&record))
		status = ary_fail(err, ARY_FORGOTTEN, "the value has moved to another shard");
	if (status == ARY_OK && record.op != ARY_OP_SET)
		status = ary_fail(err, ARY_NOT_FOUND, "Key not found");
	if (status == ARY_OK)
		ary_value_from_record(&value, &record);
	if (status == ARY_OK && record.large.count > 0)
		status = find_parts(files, &record, &value.part_source, err);
	if (status != ARY_OK) {
		ary_value_release(&value);
		return status;
	}
	ary_value_drop_line(&value);
	ary_block_copy(out, &value, sizeof(value));
	return ARY_OK;
}

static bool has_same_attributes(const struct ary_attributes *a, const struct ary_attributes *b)
{
	return ary_bytes_equal(a->type, b->type) && ary_bytes_equal(a->encoding, b->encoding) &&
	       ary_bytes_equal(a->meta, b->meta) && a->expires_ms == b->expires_ms;
}

enum ary_status ary_history_value_compare(struct ary_value *a, struct ary_value *b, bool *same_out,
					  struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	uint64_t at = 0;
	*same_out = a->size == b->size && has_same_attributes(&a->attributes, &b->attributes);
	while (status == ARY_OK && *same_out && at < a->size) {
		struct ary_bytes one;
		struct ary_bytes other = {NULL, 0};
		status = ary_value_read(a, at, &one, err);
		if (status == ARY_OK)
			status = ary_value_read(b, at, &other, err);
		if (status != ARY_OK)
			return status;
		size_t size = one.size < other.size ? one.size : other.size;
		*same_out = memcmp(one.data, other.data, size) == 0;
		at += size;
	}
	return status;
}
