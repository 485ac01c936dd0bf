/* SPDX-License-Identifier: MIT */
#include "store/history/prefix_log.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/core/state.h"
#include "store/history/history_private.h"
#include "store/history/jumps.h"
#include "store/history/newest.h"
#include "store/placement/placement.h"

/* The amounts of reading, as parts of a key index's block. In bytes: a page reads about 32 MiB, a
 * step with a table 1 MiB, and the first step without one 256 KiB. Each further step without a
 * table reads four times as much, up to a block. */
enum { PAGE_BLOCKS = 2, STEP_DIVISOR = 16, WINDOW_DIVISOR = 64, WINDOW_GROWTH = 4 };

/* A line that is read alone counts as at least this part of a block: 1 KiB. */
enum { LINE_DIVISOR = 16 * 1024 };

enum ary_status ary_prefix_log_resolve(struct ary_history *history,
				       const struct ary_point_in_time *since,
				       const struct ary_point_in_time *until,
				       struct ary_prefix_log_range *out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	*out = (struct ary_prefix_log_range){.last_seq = UINT64_MAX, .last_ms = UINT64_MAX};
	/* An empty log would hide the mistake, such as a Unix time or another shard's revision. */
	if (since != NULL && since->is_seq && since->number > history->files->last)
		return ary_fail(err, ARY_INVALID, "since is after the latest revision, %" PRIu64,
				history->files->last);
	if (since != NULL && !since->is_seq)
		out->after_ms = since->number;
	if (until != NULL && !until->is_seq)
		out->last_ms = until->number;
	if (since != NULL && since->is_seq)
		status = ary_history_revision(history, since, &out->after_seq, err);
	if (status == ARY_OK && until != NULL && until->is_seq)
		status = ary_history_revision(history, until, &out->last_seq, err);
	return status;
}

/* ---- Finding the newest changes ---- */

/* How far one file has been read. */
struct position {
	uint64_t seq;	 /* no unread line has a higher seq; 0: none is left */
	uint64_t end;	 /* all unread lines begin before this offset */
	uint64_t window; /* the size of the last step without a table; 0: there was none */
};

struct walk {
	struct ary_history_files *files;
	const struct ary_prefix_log_page *page;
	struct ary_placements *placements;
	uint64_t block_bytes;
	uint64_t last; /* the highest seq of the page's range that the files have */
	struct position *positions;
	struct position *position; /* of the current step */
	uint64_t read_bytes;
	struct ary_newest newest;
	struct ary_lookup lookup;
};

static bool is_listed(const struct walk *walk, const struct ary_record *record)
{
	const struct ary_prefix_log_page *page = walk->page;
	return record->op != ARY_OP_PART && ary_history_keys_contain(&page->keys, record->key) &&
	       record->time_ms > page->range.after_ms && record->time_ms <= page->range.last_ms &&
	       (page->by.size == 0 || ary_bytes_equal(record->by, page->by)) &&
	       !ary_archive_is_placeholder(record) &&
	       !ary_history_is_foreign(walk->files->store, walk->placements, record->key) &&
	       record->seq > ary_placements_history_since(walk->placements, record->key, true);
}

static enum ary_status visit_line(void *context, const struct ary_history_line *line,
				  struct ary_error *err)
{
	struct walk *walk = context;
	walk->position->seq = ary_min_u64(walk->position->seq, line->record->seq - 1);
	return is_listed(walk, line->record) ? ary_newest_add(&walk->newest, line, err) : ARY_OK;
}

/* Marks block NUMBER, which has a table, as read. */
static void pass_block(struct walk *walk, size_t number)
{
	const struct ary_key_index_summary *block = ary_lookup_summary(&walk->lookup, number);
	walk->position->end = number * walk->block_bytes;
	walk->position->seq = ary_min_u64(walk->position->seq, block->seq_min - 1);
}

/* Reads the newest unread lines of block NUMBER that its table names. */
static enum ary_status step_table(struct walk *walk, size_t number, struct ary_error *err)
{
	struct ary_lookup *lookup = &walk->lookup;
	const bool is_ordered = ary_lookup_summary(lookup, number)->is_ordered != 0;
	enum ary_status status = ary_lookup_find(lookup, number, &walk->page->keys, err);
	walk->read_bytes += lookup->candidates.count * ARY_KEY_TABLE_ENTRY_BYTES;
	if (status == ARY_OK)
		status = ary_lookup_cut(lookup, walk->position->seq, err);
	const uint64_t bytes_max = walk->read_bytes + walk->block_bytes / STEP_DIVISOR;
	for (size_t i = lookup->candidates.count; status == ARY_OK && i > 0; i--) {
		status = ary_lookup_read(lookup, i - 1, err);
		if (status == ARY_OK)
			status = visit_line(walk, &lookup->line, err);
		if (status != ARY_OK)
			return status;
		if (is_ordered && lookup->record.time_ms <= walk->page->range.after_ms)
			break;
		walk->read_bytes +=
			ary_max_u64(lookup->text.size, walk->block_bytes / LINE_DIVISOR);
		if (walk->read_bytes >= bytes_max || walk->position->seq <= walk->newest.floor)
			return ARY_OK;
	}
	if (status == ARY_OK)
		pass_block(walk, number);
	return status;
}

/* Scans the newest unread lines of the file that have no table. */
static enum ary_status step_scan(struct walk *walk, struct ary_error *err)
{
	struct position *position = walk->position;
	const size_t file = walk->lookup.file;
	const uint64_t start = walk->lookup.key_index.count * walk->block_bytes;
	struct ary_history_extent lines = {.file = file,
					   .to = position->end,
					   .last = position->seq};
	uint64_t end = position->end;
	enum ary_status status = ARY_OK;
	if (position->window == 0 &&
	    position->seq < ary_min_u64(walk->files->files[file].seq_last, walk->files->last))
		status = ary_history_files_seek(walk->files, file, position->seq, &end, err);
	position->window = position->window == 0 ? walk->block_bytes / WINDOW_DIVISOR + 1
						 : ary_min_u64(position->window * WINDOW_GROWTH,
							       walk->block_bytes);
	lines.from = ary_max_u64(start, ary_less_u64(end, position->window));
	lines.is_short = end <= start;
	walk->read_bytes += ary_less_u64(end, lines.from);
	position->end = ary_min_u64(position->end, lines.from);
	return status == ARY_OK ? ary_history_files_scan(walk->files, &lines, visit_line, walk, err)
				: status;
}

/* Reads a piece of the open file, or finds that its unread lines are older than was known. */
static enum ary_status step_file(struct walk *walk, struct ary_error *err)
{
	const struct ary_prefix_log_range *range = &walk->page->range;
	struct position *position = walk->position;
	const uint64_t seq = position->seq;
	position->end = ary_min_u64(position->end, walk->files->files[walk->lookup.file].lines.end);
	while (position->end > 0) {
		size_t number = (size_t)((position->end - 1) / walk->block_bytes);
		const struct ary_key_index_summary *block =
			ary_lookup_summary(&walk->lookup, number);
		if (block == NULL)
			return step_scan(walk, err);
		if (block->seq_min > seq || block->time_min > range->last_ms ||
		    block->time_max <= range->after_ms) {
			pass_block(walk, number);
			continue;
		}
		position->seq = ary_min_u64(position->seq, block->seq_max);
		if (position->seq < seq)
			return ARY_OK;
		enum ary_status status = step_table(walk, number, err);
		return ary_lookup_has_dropped(&walk->lookup, status) ? ARY_OK : status;
	}
	return ARY_OK;
}

static enum ary_status step(struct walk *walk, size_t file, struct ary_error *err)
{
	enum ary_status status = ary_lookup_open(walk->files, file, &walk->lookup, err);
	if (status != ARY_OK)
		return status;
	walk->position = &walk->positions[file];
	status = step_file(walk, err);
	ary_lookup_close(&walk->lookup);
	/* FORGOTTEN means a damaged archive file. The history horizon has risen past it. */
	if (walk->position->end == 0 || status == ARY_FORGOTTEN)
		walk->position->seq = 0;
	ary_newest_sort(&walk->newest);
	return status == ARY_FORGOTTEN ? ARY_OK : status;
}

/* Fills `newest`. Sets *UNREAD_OUT to a seq above which no line is unread. */
static enum ary_status find_newest(struct walk *walk, uint64_t *unread_out, struct ary_error *err)
{
	const struct ary_history_files *files = walk->files;
	struct position *positions = ary_try_alloc_zeroed((files->count + 1) * sizeof(*positions));
	enum ary_status status = ARY_OK;
	if (positions == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read the history");
	walk->positions = positions;
	for (size_t i = 0; i < files->count; i++) {
		if (files->files[i].seq_first <= walk->last)
			positions[i].seq = ary_min_u64(files->files[i].seq_last, walk->last);
		positions[i].end = files->files[i].lines.end;
	}
	while (status == ARY_OK) {
		size_t next = files->count;
		for (size_t i = 0; i < files->count; i++)
			next = positions[i].seq > positions[next].seq ? i : next;
		*unread_out = positions[next].seq;
		/* Even a page that has read too much must let the next one begin further on. */
		if (*unread_out <= walk->newest.floor ||
		    (walk->read_bytes >= PAGE_BLOCKS * walk->block_bytes &&
		     *unread_out < walk->last))
			break;
		status = step(walk, next, err);
	}
	free(positions);
	return status;
}

/* Gives PAGE the changes in `newest` whose seq is above UNREAD, and advances its range. */
static enum ary_status add_changes(const struct walk *walk, struct ary_prefix_log_page *page,
				   uint64_t unread, struct ary_error *err)
{
	const struct ary_newest *newest = &walk->newest;
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	enum ary_status status = ARY_OK;
	bool is_full = false;
	size_t i = 0;
	for (; status == ARY_OK && !is_full && i < newest->count && i < page->limit &&
	       newest->items[i].seq > unread;
	     i++) {
		struct ary_record record;
		status = ary_history_files_read(walk->files, &newest->items[i].location, &line,
						&scratch, &record, err);
		if (status == ARY_OK && !page->add_change(page->context, &record, &is_full))
			status = ary_fail(err, ARY_NO_MEMORY, "no memory for a change");
		/* The archive file is gone, so the page has a gap. */
		if (status == ARY_FORGOTTEN)
			status = ARY_OK;
	}
	page->range.last_seq = ary_max_u64(unread, i < newest->count ? newest->items[i].seq : 0);
	page->has_more = page->range.last_seq > page->range.after_seq;
	ary_buf_release(&line);
	ary_buf_release(&scratch);
	return status;
}

/* ---- Gaps ---- */

/* Tells PAGE of a gap that ends at END, unless the page's range begins after it. */
static bool add_gap(const struct ary_prefix_log_page *page, enum ary_log_gap_reason reason,
		    struct ary_horizon end)
{
	const struct ary_log_gap gap = {reason, end};
	return end.seq <= page->range.after_seq || end.time_ms < page->range.after_ms ||
	       page->add_gap(page->context, &gap);
}

/* Finds when a migration last brought some of the keys to this shard. Its seq is 0 if none did. */
static enum ary_status find_move(const struct walk *walk, struct ary_horizon *out,
				 struct ary_error *err)
{
	struct ary_history_stamp change = {.seq = 0};
	struct ary_bytes prefix;
	enum ary_status status = ARY_OK;
	*out = (struct ary_horizon){.seq = 0};
	for (size_t at = 0; ary_history_keys_next(&walk->page->keys, &at, &prefix);)
		out->seq = ary_max_u64(out->seq, ary_placements_history_since(walk->placements,
									      prefix, false));
	if (out->seq > 0)
		status = ary_history_search_seq(walk->files,
						ary_min_u64(out->seq, walk->files->last), &change,
						err);
	out->time_ms = change.time_ms;
	return status;
}

static enum ary_status add_gaps(struct ary_history *history, const struct walk *walk,
				struct ary_error *err)
{
	const struct ary_prefix_log_page *page = walk->page;
	const struct ary_history_keys *keys = &page->keys;
	const struct ary_archive *archive = &walk->files->archive;
	struct ary_history_stamp first = {.seq = 0};
	struct ary_horizon each;
	enum ary_status status = find_move(walk, &each, err);
	if (status == ARY_OK)
		status = ary_history_jumps_find_restore(walk->files, &first, err);
	if (status != ARY_OK)
		return status;
	const struct ary_horizon kept = {.seq = archive->since, .time_ms = archive->since_ms};
	const struct ary_horizon restored = {.seq = first.seq, .time_ms = first.time_ms};
	ary_history_raise_since(history, each);
	ary_history_raise_since(history, restored);
	(void)ary_history_begin_at_prefix(history, keys->prefix);
	bool fits = add_gap(page, ARY_LOG_GAP_RETENTION, kept) &&
		    add_gap(page, ARY_LOG_GAP_RESTORED, restored) &&
		    (each.seq <= kept.seq || add_gap(page, ARY_LOG_GAP_MOVED, each));
	for (size_t i = 0; fits && ary_horizons_next(&archive->horizons, &i, &each);)
		fits = !ary_history_keys_overlap(keys, each.prefix) ||
		       add_gap(page, ARY_LOG_GAP_EXCEPTED, each);
	if (fits && !ary_placements_are_local_within(walk->placements, keys->prefix, keys->only))
		fits = page->add_gap(page->context,
				     &(struct ary_log_gap){.reason = ARY_LOG_GAP_ELSEWHERE});
	if (fits && ary_history_keys_are_filtered(keys))
		fits = page->add_gap(page->context,
				     &(struct ary_log_gap){.reason = ARY_LOG_GAP_PERMISSION});
	return fits ? ARY_OK : ary_fail(err, ARY_NO_MEMORY, "no memory for a page");
}

enum ary_status ary_prefix_log_read(struct ary_history *history, struct ary_prefix_log_page *page,
				    struct ary_error *err)
{
	/* The placement map is read after the files, for the reason in ary_history_changes_open. */
	struct walk walk = {
		.files = history->files,
		.page = page,
		.placements = ary_placements_hold(history->store),
		.block_bytes = history->store->options.key_index_block_bytes,
		.last = ary_min_u64(page->range.last_seq, history->files->last),
		.newest = {.wanted = page->limit + 1, .floor = page->range.after_seq},
	};
	uint64_t unread = 0;
	enum ary_status status = find_newest(&walk, &unread, err);
	if (status == ARY_OK)
		status = add_changes(&walk, page, unread, err);
	/* Last, because the reading may find that a file is gone. */
	if (status == ARY_OK)
		status = add_gaps(history, &walk, err);
	ary_newest_release(&walk.newest);
	ary_placements_release(walk.placements);
	return status;
}
