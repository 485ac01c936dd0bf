/* SPDX-License-Identifier: MIT */
#include "store/compaction/omitted.h"

#include <stdlib.h>

#include "base/number.h"
#include "store/compaction/compactor_private.h"
#include "store/datadir/except_list.h"
#include "store/history/jumps.h"
#include "store/history/search.h"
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

struct upload {
	uint64_t id;
	uint32_t except_bit; /* 0: the value is migrated */
};

static int compare_uploads(const void *a, const void *b)
{
	const struct upload *left = a;
	const struct upload *right = b;

	return left->id < right->id ? -1 : left->id > right->id;
}

/* Whether the stale Parts of upload ID are omitted. If so, sets *EXCEPT_BIT_OUT. */
static bool find_upload(const struct ary_omitted *omitted, struct ary_store *store, uint64_t id,
			uint32_t *except_bit_out)
{
	const struct upload wanted = {.id = id};
	const struct upload *found = NULL;

	if (omitted->uploads.size > 0)
		found = bsearch(&wanted, omitted->uploads.data,
				omitted->uploads.size / sizeof(wanted), sizeof(wanted),
				compare_uploads);
	if (found == NULL)
		return ary_parts_is_omitted(&store->parts, id, except_bit_out);
	*except_bit_out = found->except_bit;
	return true;
}

/* Whether the archive gets nothing at all for RECORD. If so, notes in WRITER what is missing. */
static bool omit(struct ary_omitted *omitted, struct ary_archive_writer *writer,
		 const struct ary_record *record)
{
	uint32_t bit = ary_except_list_match(writer->store->options.history_except, record->key);

	if (record->op == ARY_OP_PART ? !find_upload(omitted, writer->store, record->upload, &bit)
				      : bit == 0)
		return false;
	if (record->batch > record->seq)
		omitted->summary.batch_seq = record->seq;
	writer->omitted.except_bits |= bit;
	writer->omitted.summary = omitted->summary;
	return true;
}

/* Encodes the placeholder for SET into `omitted->line`. */
static enum ary_status encode_placeholder(struct ary_omitted *omitted, const struct ary_record *set,
					  struct ary_error *err)
{
	const struct ary_record placeholder = ary_archive_placeholder(set);

	omitted->line.size = 0;
	return ary_record_encode(&placeholder, &omitted->line, err);
}

enum ary_status ary_omitted_archive(struct ary_omitted *omitted, struct ary_archive_writer *writer,
				    const struct ary_scan_line *line, struct ary_error *err)
{
	const struct ary_record *record = line->record;

	if (writer->is_wanted && omit(omitted, writer, record))
		return ARY_OK;
	if (!is_migrated_set(writer->store, record))
		return ary_archive_writer_add(writer, line, err);
	enum ary_status status = encode_placeholder(omitted, record, err);
	const struct ary_scan_line placeholder = {.line = ary_buf_view(&omitted->line),
						  .record = record};

	return status == ARY_OK ? ary_archive_writer_add(writer, &placeholder, err) : status;
}

void ary_omitted_release(struct ary_omitted *omitted)
{
	ary_buf_release(&omitted->uploads);
	ary_buf_release(&omitted->line);
}

/* ---- The search before a merge ---- */

struct stale_part {
	uint64_t upload;
	uint64_t bytes;
};

struct search {
	struct ary_store *store;
	const struct ary_merge *merge;
	struct ary_omitted *omitted;
	uint64_t archived_bytes; /* of the lines that the archive will get */
	/* no line with a lower seq is omitted; UINT64_MAX: none is */
	uint64_t first_seq;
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

/* Counts the bytes that the archive gets for LINE, a change of a key that is not excepted. */
static enum ary_status count_change(struct search *search, const struct ary_history_line *line,
				    bool is_migrated, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	uint64_t purged_seq = 0;

	if (is_migrated) {
		status = encode_placeholder(search->omitted, line->record, err);
		search->archived_bytes += search->omitted->line.size;
	} else if (!ary_merge_keeps(search->store, search->merge, line->record, &purged_seq)) {
		search->archived_bytes += line->location.size;
	}
	return status;
}

static enum ary_status visit(void *context, const struct ary_history_line *line,
			     struct ary_error *err)
{
	struct search *search = context;
	struct ary_store *store = search->store;
	const struct ary_record *record = line->record;
	enum ary_status status = ARY_OK;

	ary_pacer_throttle(store, &store->compactor->pacer, line->location.size);
	if (record->op == ARY_OP_PART)
		return visit_part(search, line, err);
	uint32_t bit = ary_except_list_match(store->options.history_except, record->key);
	const struct upload upload = {record->large.upload, bit};
	bool is_migrated = is_migrated_set(store, record);

	if (record->large.count > 0 && (bit != 0 || is_migrated))
		status = note(&search->omitted->uploads, &upload, sizeof(upload), err);
	if (status != ARY_OK || !search->is_input || bit != 0)
		return status;
	return count_change(search, line, is_migrated, err);
}

/* Reads the inputs of the merge among FILES, and the segments after them while `goes_on` is set.
 * NOT_FOUND if the inputs end before `first_seq`. */
static enum ary_status read_segments(struct search *search, struct ary_history_files *files,
				     struct ary_error *err)
{
	const struct ary_merge *merge = search->merge;
	struct ary_history_extent all = {.file = files->archive.count,
					 .to = UINT64_MAX,
					 .last = UINT64_MAX};
	enum ary_status status = ARY_OK;

	while (all.file < files->count && files->files[all.file].slot != merge->inputs[0]->slot)
		all.file++;
	size_t end = all.file + merge->count;
	if (end > files->count || files->files[end - 1].seq_end < search->first_seq)
		return ARY_NOT_FOUND;
	for (; status == ARY_OK && all.file < files->count && (all.file < end || search->goes_on);
	     all.file++) {
		search->is_input = all.file < end;
		search->goes_on = search->goes_on && search->is_input;
		status = ary_history_files_scan(files, &all, visit, search, err);
	}
	return status;
}

/* Returns how many bytes of the inputs go neither to the new segment nor to the archive. */
static uint64_t count_omitted(const struct search *search)
{
	const struct stale_part *parts = (const void *)search->parts.data;
	uint64_t written = search->merge->kept_bytes + search->archived_bytes;
	uint64_t bytes = 0;
	uint32_t bit;

	for (size_t i = 0; i < search->parts.size / sizeof(*parts); i++)
		if (!find_upload(search->omitted, search->store, parts[i].upload, &bit))
			written += parts[i].bytes;
	for (size_t i = 0; i < search->merge->count; i++)
		bytes += atomic_load(&search->merge->inputs[i]->bytes);
	return bytes - ary_min_u64(bytes, written);
}

/* Searches FILES for the last restore, while they still have the lines that will be omitted. */
static enum ary_status summarize(struct ary_history_files *files, struct ary_horizons_summary *out,
				 struct ary_error *err)
{
	struct ary_history_stamp restored;
	struct ary_history_stamp last;
	enum ary_status status = ary_history_jumps_find_restore(files, &restored, err);

	if (status == ARY_OK)
		status = ary_history_search_seq(files, files->last, &last, err);
	if (status == ARY_OK)
		*out = (struct ary_horizons_summary){.searched_seq = last.seq,
						     .restored_seq = restored.seq,
						     .restored_ms = restored.time_ms};
	return status;
}

/* Whether the inputs of MERGE may have migrated values: some keys are hidden, and they began before
 * the placement map last changed. Later segments have hidden values only during a copy. */
static bool may_have_migrated(struct ary_store *store, const struct ary_merge *merge)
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

/* Returns the lowest seq that a Part of an abandoned upload may have in the inputs of MERGE, or
 * UINT64_MAX. */
static uint64_t find_abandoned(struct ary_store *store, const struct ary_merge *merge)
{
	uint64_t dropped_seq = UINT64_MAX;

	for (size_t i = 0; i < merge->count; i++) {
		const struct ary_segment_entry *input = merge->inputs[i];

		dropped_seq =
			ary_min_u64(dropped_seq, ary_max_u64(input->seq_first, input->cleaned));
	}
	return ary_parts_first_omitted(&store->parts, dropped_seq);
}

enum ary_status ary_omitted_find(struct ary_omitted *omitted, struct ary_store *store,
				 const struct ary_merge *merge, struct ary_error *err)
{
	struct search search = {.store = store, .merge = merge, .omitted = omitted};
	struct ary_history_files *files = NULL;
	bool has_excepted = ary_except_list_text(store->options.history_except).size > 0;

	if (!merge->wants_archive)
		return ARY_OK;
	if (!has_excepted && !may_have_migrated(store, merge))
		search.first_seq = find_abandoned(store, merge);
	if (search.first_seq == UINT64_MAX)
		return ARY_OK;
	enum ary_status status =
		ary_history_files_open(store, &store->compactor->pacer.stopped, &files, err);
	if (status == ARY_OK)
		status = read_segments(&search, files, err);
	if (omitted->uploads.size > 0)
		qsort(omitted->uploads.data, omitted->uploads.size / sizeof(struct upload),
		      sizeof(struct upload), compare_uploads);
	if (status == ARY_OK)
		omitted->bytes = count_omitted(&search);
	if (status == ARY_OK && has_excepted)
		status = summarize(files, &omitted->summary, err);
	ary_history_files_unref(files);
	ary_buf_release(&search.parts);
	if (status == ARY_SHUTDOWN)
		return ary_fail(err, ARY_CANCELLED, "the compaction was cancelled");
	return status == ARY_NO_MEMORY || status == ARY_BUSY ? status : ARY_OK;
}
