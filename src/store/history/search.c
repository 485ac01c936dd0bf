/* SPDX-License-Identifier: MIT */
#include "store/history/search.h"

#include "base/number.h"
#include "store/core/state.h"
#include "store/history/lookup.h"

/* A scan visitor that copies the seq and time of the first change to CONTEXT. It then returns
 * NOT_FOUND, only to stop the scan. */
static enum ary_status visit_first(void *context, const struct ary_history_line *line,
				   struct ary_error *err)
{
	struct ary_history_stamp *first = context;
	const struct ary_record *record = line->record;
	*first = (struct ary_history_stamp){record->seq, record->time_ms, record->batch};
	return ary_fail(err, ARY_NOT_FOUND, "later lines");
}

/* After so many probes, 16 KiB are left of a block of 16 MiB. */
enum { TIME_PROBES = 10 };

/* Binary search in LINES, whose times never decrease. Returns LINES from shortly before the last
 * change up to TIME_MS. A failed probe skips nothing, so the caller's scan meets the error if it
 * needs that line. */
static struct ary_history_extent skip_to_time(struct ary_history_files *files,
					      struct ary_history_extent lines, uint64_t time_ms)
{
	struct ary_history_extent probe = {
		.file = lines.file,
		.to = ary_min_u64(lines.to, files->files[lines.file].lines.end),
		.last = UINT64_MAX,
		.is_short = true,
	};
	lines.is_short = true;
	for (int i = 0; i < TIME_PROBES && lines.from < probe.to; i++) {
		struct ary_history_stamp found = {.seq = 0};
		struct ary_error ignored;
		probe.from = lines.from + (probe.to - lines.from) / 2;
		enum ary_status status =
			ary_history_files_scan(files, &probe, visit_first, &found, &ignored);
		if (status == ARY_NOT_FOUND && found.seq > 0 && found.time_ms <= time_ms)
			lines.from = probe.from;
		else
			probe.to = probe.from;
	}
	return lines;
}

struct latest {
	uint64_t time_max;
	bool is_ordered; /* the times in the current block never decrease */
	struct ary_history_stamp change;
};

/* Scan callback: keeps the last change whose time is at most `time_max`. Returns NOT_FOUND to end
 * the scan early, once all remaining lines must have later times. */
static enum ary_status visit_latest(void *context, const struct ary_history_line *line,
				    struct ary_error *err)
{
	struct latest *latest = context;
	const struct ary_record *record = line->record;
	if (record->time_ms > latest->time_max)
		return latest->is_ordered ? ary_fail(err, ARY_NOT_FOUND, "later lines") : ARY_OK;
	if (record->seq > latest->change.seq)
		latest->change =
			(struct ary_history_stamp){record->seq, record->time_ms, record->batch};
	return ARY_OK;
}

/* Searches file NUMBER, from its last block backwards, for the last change whose time is at most
 * `latest->time_max`. Stores that change in LATEST if it is newer than the one there. */
static enum ary_status search_latest(struct ary_history_files *files, size_t number,
				     struct latest *latest, struct ary_error *err)
{
	uint64_t before = latest->change.seq;
	struct ary_lookup lookup;
	enum ary_status status = ary_lookup_open(files, number, &lookup, err);
	if (status != ARY_OK)
		return status;
	for (size_t i = ary_lookup_block_count(&lookup);
	     status == ARY_OK && i > 0 && latest->change.seq == before; i--) {
		const struct ary_key_index_summary *block = ary_lookup_summary(&lookup, i - 1);
		struct ary_history_extent lines = ary_lookup_extent(&lookup, i - 1);
		uint64_t start = 0;
		if (block != NULL &&
		    (block->time_min > latest->time_max || block->seq_max <= before))
			continue;
		lines.first = before + 1;
		if (before > 0 && (block == NULL || block->seq_min <= before))
			status = ary_history_files_seek(files, number, before, &start, err);
		if (status != ARY_OK || start >= lines.to)
			break;
		lines.from = ary_max_u64(lines.from, start);
		latest->is_ordered = block != NULL && block->is_ordered != 0;
		if (latest->is_ordered)
			lines = skip_to_time(files, lines, latest->time_max);
		status = ary_history_files_scan(files, &lines, visit_latest, latest, err);
		if (status == ARY_NOT_FOUND)
			status = ARY_OK;
	}
	ary_lookup_close(&lookup);
	return status;
}

/* Searches the files from the newest to the oldest. In each file, reads only the lines whose seq is
 * higher than that of the best match so far. */
enum ary_status ary_history_search_time(struct ary_history_files *files, uint64_t time_ms,
					struct ary_history_stamp *out, struct ary_error *err)
{
	struct latest latest = {.time_max = time_ms};
	enum ary_status status = ARY_OK;
	for (size_t i = files->count; status == ARY_OK && i > 0; i--) {
		if (files->files[i - 1].seq_end > latest.change.seq)
			status = search_latest(files, i - 1, &latest, err);
	}
	*out = latest.change;
	return status;
}

/* The state of the scan of one file for changes that are out of time order, because the clock was
 * set back. */
struct disorder_scan {
	struct ary_history_disorder *disorder;
	/* time of the current block's last line; 0 if the times in that block may decrease */
	uint64_t block_ms;
	bool is_over; /* the rest of the file is after the last seq to search, `disorder->last` */
};

/* Adds LINE to the result if it is out of time order. Ends the scan with NOT_FOUND if no later line
 * of the block can change the result. */
static enum ary_status visit_disorder(void *context, const struct ary_history_line *line,
				      struct ary_error *err)
{
	struct disorder_scan *scan = context;
	struct ary_history_disorder *disorder = scan->disorder;
	const struct ary_record *record = line->record;
	scan->is_over = record->seq > disorder->last;
	if (scan->is_over)
		return ary_fail(err, ARY_NOT_FOUND, "later lines");
	if (record->time_ms <= disorder->after_ms || record->time_ms > disorder->until_ms)
		return ARY_OK;
	if (disorder->first == 0 || record->seq < disorder->first)
		disorder->first = record->seq;
	uint64_t time_ms =
		ary_min_u64(ary_max_u64(record->time_ms, scan->block_ms), disorder->until_ms);
	disorder->latest_ms = ary_max_u64(disorder->latest_ms, time_ms);
	return scan->block_ms > 0 ? ary_fail(err, ARY_NOT_FOUND, "later lines") : ARY_OK;
}

/* Searches LINES, one block of a file, for changes that are out of time order. BLOCK is the key
 * index's summary of that block, or NULL if the block is not indexed. */
static enum ary_status search_block_disorder(struct ary_history_files *files,
					     const struct ary_history_extent *lines,
					     const struct ary_key_index_summary *block,
					     struct disorder_scan *scan, struct ary_error *err)
{
	struct ary_history_extent rest = *lines;
	const struct ary_history_disorder *disorder = scan->disorder;
	scan->block_ms = 0;
	if (block != NULL &&
	    (block->time_min > disorder->until_ms || block->time_max <= disorder->after_ms ||
	     block->seq_min > disorder->last))
		return ARY_OK;
	if (block != NULL && block->is_ordered != 0) {
		scan->block_ms = block->time_max;
		rest.is_short = true;
		/* In a later block, the scan ends at the first line. */
		if (block->time_min <= disorder->after_ms)
			rest = skip_to_time(files, rest, disorder->after_ms);
	}
	enum ary_status status = ary_history_files_scan(files, &rest, visit_disorder, scan, err);
	return status == ARY_NOT_FOUND ? ARY_OK : status;
}

static enum ary_status search_file_disorder(struct ary_history_files *files, size_t number,
					    struct disorder_scan *scan, struct ary_error *err)
{
	struct ary_lookup lookup;
	enum ary_status status = ary_lookup_open(files, number, &lookup, err);
	if (status != ARY_OK)
		return status;
	scan->is_over = false;
	for (size_t i = 0;
	     status == ARY_OK && !scan->is_over && i < ary_lookup_block_count(&lookup); i++) {
		const struct ary_history_extent lines = ary_lookup_extent(&lookup, i);
		status = search_block_disorder(files, &lines, ary_lookup_summary(&lookup, i), scan,
					       err);
	}
	ary_lookup_close(&lookup);
	return status;
}

enum ary_status ary_history_search_disorder(struct ary_history_files *files,
					    struct ary_history_disorder *disorder,
					    struct ary_error *err)
{
	struct disorder_scan scan = {.disorder = disorder};
	enum ary_status status = ARY_OK;
	for (size_t i = 0; status == ARY_OK && i < files->count; i++) {
		if (files->files[i].seq_first <= disorder->last)
			status = search_file_disorder(files, i, &scan, err);
	}
	return status;
}

/* Finds the last change up to SEQ in file NUMBER. */
static enum ary_status search_near(struct ary_history_files *files, size_t number, uint64_t seq,
				   struct ary_history_stamp *out, struct ary_error *err)
{
	struct latest latest = {.time_max = UINT64_MAX};
	struct ary_history_extent near = {.file = number,
					  .to = UINT64_MAX,
					  .last = seq,
					  .is_short = true};
	enum ary_status status = ary_history_files_seek(files, number, seq, &near.from, err);
	/* There may be only control lines from the seek offset on. Then scan backwards, in growing
	 * steps, until a change is found. */
	for (uint64_t back = 4096; status == ARY_OK && latest.change.seq == 0 && near.to > 0;
	     back *= 2) {
		status = ary_history_files_scan(files, &near, visit_latest, &latest, err);
		near.to = near.from;
		near.from -= ary_min_u64(near.from, back);
	}
	*out = latest.change;
	return status;
}

enum ary_status ary_history_search_seq(struct ary_history_files *files, uint64_t seq,
				       struct ary_history_stamp *out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	*out = (struct ary_history_stamp){.seq = 0};
	for (size_t i = files->count; status == ARY_OK && i > 0 && out->seq < seq; i--) {
		struct ary_history_stamp found;
		if (!ary_history_files_overlap(files, i - 1, out->seq + 1, seq))
			continue;
		status = search_near(files, i - 1, seq, &found, err);
		if (found.seq > out->seq)
			*out = found;
	}
	return status;
}

enum ary_status ary_history_search_after(struct ary_history_files *files, uint64_t seq,
					 struct ary_history_stamp *out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	*out = (struct ary_history_stamp){.seq = 0};
	for (size_t i = 0; status == ARY_OK && i < files->count; i++) {
		struct ary_history_extent rest = {.file = i,
						  .to = UINT64_MAX,
						  .first = seq + 1,
						  .last = out->seq > 0 ? out->seq : UINT64_MAX,
						  .is_short = true};
		if (!ary_history_files_overlap(files, i, rest.first, rest.last))
			continue;
		status = ary_history_files_seek(files, i, seq, &rest.from, err);
		if (status == ARY_OK)
			status = ary_history_files_scan(files, &rest, visit_first, out, err);
		if (status == ARY_NOT_FOUND)
			status = ARY_OK;
	}
	return status;
}
