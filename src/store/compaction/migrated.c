/* SPDX-License-Identifier: MIT */
#include "store/compaction/migrated.h"

#include <stdlib.h>

#include "base/number.h"
#include "store/compaction/compactor_private.h"
#include "store/history/sources.h"
#include "store/placement/placement.h"

/* Whether RECORD is the Set of a migrated value. Asks the index before the placement map. In the
 * other order, the key could come back and be overwritten in between. */
static bool is_migrated_set(struct ary_store *store, const struct ary_record *record)
{
	struct ary_entry entry;

	if (record->op != ARY_OP_SET || !ary_placements_exist(store) ||
	    (ary_index_get(store->index, record->key, &entry) && entry.seq == record->seq))
		return false;
	return ary_placements_is_hidden(store, record->key);
}

static int compare_uploads(const void *a, const void *b)
{
	const uint64_t *left = a;
	const uint64_t *right = b;

	return *left < *right ? -1 : *left > *right;
}

static bool has_upload(const struct ary_migrated *migrated, uint64_t upload)
{
	return migrated->uploads.size > 0 &&
	       bsearch(&upload, migrated->uploads.data, migrated->uploads.size / sizeof(upload),
		       sizeof(upload), compare_uploads) != NULL;
}

/* Encodes the placeholder for SET into `migrated->line`. */
static enum ary_status encode_placeholder(struct ary_migrated *migrated,
					  const struct ary_record *set, struct ary_error *err)
{
	const struct ary_record placeholder = ary_archive_placeholder(set);

	migrated->line.size = 0;
	return ary_record_encode(&placeholder, &migrated->line, err);
}

enum ary_status ary_migrated_archive(struct ary_migrated *migrated,
				     struct ary_archive_writer *writer,
				     const struct ary_scan_line *line, struct ary_error *err)
{
	const struct ary_record *record = line->record;

	if (record->op == ARY_OP_PART && has_upload(migrated, record->upload))
		return ARY_OK;
	if (!is_migrated_set(writer->store, record))
		return ary_archive_writer_add(writer, line, err);
	enum ary_status status = encode_placeholder(migrated, record, err);
	const struct ary_scan_line placeholder = {.line = ary_buf_view(&migrated->line),
						  .record = record};

	return status == ARY_OK ? ary_archive_writer_add(writer, &placeholder, err) : status;
}

void ary_migrated_release(struct ary_migrated *migrated)
{
	ary_buf_release(&migrated->uploads);
	ary_buf_release(&migrated->line);
}

/* ---- The search before a merge ---- */

struct stale_part {
	uint64_t upload;
	uint64_t bytes;
};

struct search {
	struct ary_store *store;
	struct ary_migrated *migrated;
	struct ary_buf parts; /* a struct stale_part for each one in the inputs */
	uint64_t last_upload; /* the highest upload of `parts` */
	bool is_input;	      /* the segment that is being read is an input of the merge */
	bool goes_on;	      /* an upload of `parts` may have its Set in the next segment */
};

static enum ary_status note(struct ary_buf *array, const void *item, size_t size,
			    struct ary_error *err)
{
	return ary_buf_append(array, (struct ary_bytes){item, size})
		       ? ARY_OK
		       : ary_fail(err, ARY_NO_MEMORY, "no memory for a compaction");
}

static enum ary_status visit_part(struct search *search, const struct ary_history_line *line,
				  struct ary_error *err)
{
	const struct stale_part part = {line->record->upload, line->location.size};

	if (ary_parts_is_live(&search->store->parts, part.upload, line->record->part))
		return ARY_OK;
	if (search->is_input)
		search->last_upload = ary_max_u64(search->last_upload, part.upload);
	search->goes_on = search->goes_on || part.upload <= search->last_upload;
	return search->is_input ? note(&search->parts, &part, sizeof(part), err) : ARY_OK;
}

static enum ary_status visit(void *context, const struct ary_history_line *line,
			     struct ary_error *err)
{
	struct search *search = context;
	struct ary_migrated *migrated = search->migrated;
	const struct ary_record *record = line->record;
	enum ary_status status = ARY_OK;

	ary_pacer_throttle(search->store, &search->store->compactor->pacer, line->location.size);
	if (record->op == ARY_OP_PART)
		return visit_part(search, line, err);
	if (!is_migrated_set(search->store, record))
		return ARY_OK;
	if (record->large.count > 0)
		status = note(&migrated->uploads, &record->large.upload, sizeof(uint64_t), err);
	if (status != ARY_OK || !search->is_input)
		return status;
	status = encode_placeholder(migrated, record, err);
	migrated->bytes += line->location.size -
			   ary_min_u64(line->location.size, migrated->line.size);
	return status;
}

/* Reads the inputs of MERGE among FILES, and the segments after them while `goes_on` is set. */
static enum ary_status read_segments(struct search *search, struct ary_history_files *files,
				     const struct ary_merge *merge, struct ary_error *err)
{
	struct ary_history_extent all = {.file = files->archive.count,
					 .to = UINT64_MAX,
					 .last = UINT64_MAX};
	enum ary_status status = ARY_OK;

	while (all.file < files->count && files->files[all.file].slot != merge->inputs[0]->slot)
		all.file++;
	for (size_t end = all.file + merge->count;
	     status == ARY_OK && all.file < files->count && (all.file < end || search->goes_on);
	     all.file++) {
		search->is_input = all.file < end;
		search->goes_on = search->goes_on && search->is_input;
		status = ary_history_files_scan(files, &all, visit, search, err);
	}
	return status;
}

/* Sorts the uploads that SEARCH has found, and adds the bytes of their parts. */
static void add_parts(const struct search *search)
{
	struct ary_migrated *migrated = search->migrated;
	const struct stale_part *parts = (const void *)search->parts.data;

	if (migrated->uploads.size == 0)
		return;
	qsort(migrated->uploads.data, migrated->uploads.size / sizeof(uint64_t), sizeof(uint64_t),
	      compare_uploads);
	for (size_t i = 0; i < search->parts.size / sizeof(*parts); i++)
		if (has_upload(migrated, parts[i].upload))
			migrated->bytes += parts[i].bytes;
}

/* Whether the search is worth its time: some keys are hidden, and the inputs of MERGE began before
 * the placement map last changed. Later segments have hidden values only during a copy. */
static bool may_have_any(struct ary_store *store, const struct ary_merge *merge)
{
	struct ary_placements *table = ary_placements_hold(store);
	bool is_older = merge->inputs[0]->seq_first <= ary_placements_seq(table);
	const struct ary_placement *placement;
	bool has_hidden = false;

	for (size_t i = 0; !has_hidden && (placement = ary_placements_at(table, i)) != NULL; i++)
		has_hidden = ary_placement_is_hidden(placement);
	ary_placements_release(table);
	return has_hidden && is_older;
}

enum ary_status ary_migrated_find(struct ary_migrated *migrated, struct ary_store *store,
				  const struct ary_merge *merge, struct ary_error *err)
{
	struct search search = {.store = store, .migrated = migrated};
	struct ary_history_files *files = NULL;

	if (!merge->wants_archive || !may_have_any(store, merge))
		return ARY_OK;
	enum ary_status status =
		ary_history_files_open(store, &store->compactor->pacer.stopped, &files, err);
	if (status == ARY_OK)
		status = read_segments(&search, files, merge, err);
	ary_history_files_unref(files);
	add_parts(&search);
	ary_buf_release(&search.parts);
	if (status == ARY_SHUTDOWN)
		return ary_fail(err, ARY_CANCELLED, "the compaction was cancelled");
	return status == ARY_CORRUPT || status == ARY_IO ? ARY_OK : status;
}
