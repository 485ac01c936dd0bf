/* SPDX-License-Identifier: MIT */
#include "store/core/log_cursor.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "log/line_search.h"
#include "store/core/state.h"

/* ---- Taking references to the segments to read ---- */

/* Returns the index of the segment in which a read after SEQ begins: the last one whose first seq
 * is at most SEQ + 1. A segment without lines, which can only be the last one, has no first seq
 * yet. */
static size_t find_locked(const struct ary_segment_table *table, uint64_t seq)
{
	for (size_t i = table->count; i > 0; i--) {
		uint64_t first = atomic_load(&table->ordered[i - 1]->seq_first);
		if (first != 0 && first <= seq + 1)
			return i - 1;
	}
	return 0;
}

/* Makes CURSOR hold the segment of PINNED. */
static void hold(const struct ary_log_cursor *cursor, struct ary_pinned_segment *pinned)
{
	struct ary_segment *segment = pinned->segment;
	pinned->file = cursor->is_revocable ? ary_segment_pinned_file(ary_segment_pin(segment))
					    : ary_segment_file(ary_segment_ref(segment));
}

static void release(const struct ary_log_cursor *cursor, size_t i)
{
	if (cursor->is_revocable)
		ary_segment_unpin(cursor->segments[i].segment);
	else
		ary_segment_unref(cursor->segments[i].segment);
}

/* Describes segment I in OUT. The segment is clean if it has no dead
 * bytes, that is, no superseded Sets or parts. Its byte counters show this safely: a Set counts as
 * live before it enters the index, and as dead before the write that replaces it becomes visible.
 * While a merge relocates records, the counters are unreliable, so no segment counts as clean. */
static void describe_locked(const struct ary_segment_table *table, size_t i,
			    enum ary_log_cursor_extent extent, struct ary_pinned_segment *out)
{
	const struct ary_segment_entry *entry = table->ordered[i];
	bool is_last = i + 1 == table->count;
	uint64_t next = is_last ? 0 : atomic_load(&table->ordered[i + 1]->seq_first);
	*out = (struct ary_pinned_segment){
		.segment = entry->segment,
		.bytes = extent == ARY_CURSOR_WITH_UNCOMMITTED ? ary_segment_bytes(entry->segment)
							       : atomic_load(&entry->bytes),
		.seq_first = atomic_load(&entry->seq_first),
		.seq_end = next == 0 ? UINT64_MAX : next - 1,
		.is_clean = table->staged == NULL && ary_segment_entry_dead_bytes(entry) == 0,
	};
}

enum ary_status ary_pinned_segment_verify(const struct ary_pinned_segment *pinned,
					  ary_scan_visit visit, void *context,
					  struct ary_error *err)
{
	char name[ARY_FILENAME_BYTES];
	struct ary_scan_report report;
	const struct ary_scan_start all = {.seq = pinned->seq_first - 1, .end = pinned->bytes};
	if (pinned->bytes == 0)
		return ARY_OK;
	ary_filename_segment(ary_segment_number(pinned->segment), name);
	enum ary_status status = ary_scan(pinned->file, name, all, visit, context, &report, err);
	return status == ARY_OK && report.torn
		       ? ary_fail(err, ARY_CORRUPT, "%s: damaged at offset %" PRIu64, name,
				  report.end)
		       : status;
}

static enum ary_status reserve(struct ary_log_cursor *cursor, size_t count, struct ary_error *err)
{
	struct ary_pinned_segment *bigger =
		ary_try_realloc(cursor->segments, count * sizeof(*bigger));
	if (bigger == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read the log");
	cursor->segments = bigger;
	cursor->capacity = count;
	return ARY_OK;
}

enum ary_status ary_log_cursor_pin(struct ary_store *store, uint64_t seq,
				   enum ary_log_cursor_extent extent, struct ary_log_cursor *cursor,
				   uint64_t *announced_out, struct ary_error *err)
{
	struct ary_segment_table *table = &store->segments;
	for (;;) {
		ary_rwlock_read(&table->lock);
		/* `announced_seq` is an upper bound of the seqs in the index. Read it first, and
		 * under the lock, for two guarantees:
		 * - The segments and sizes that are read below cover all lines up to this seq.
		 * - No merged segment in the table has dropped a line because of a write after this
		 *   seq. */
		*announced_out = atomic_load(&store->visibility.announced_seq);
		size_t first = find_locked(table, seq);
		size_t count = table->count - first;
		if (extent == ARY_CURSOR_FIRST_SEGMENT && count > 1)
			count = 1;
		for (size_t i = 0; count <= cursor->capacity && i < count; i++) {
			describe_locked(table, first + i, extent, &cursor->segments[i]);
			hold(cursor, &cursor->segments[i]);
		}
		ary_rwlock_unlock(&table->lock);
		if (count <= cursor->capacity) {
			cursor->count = count;
			cursor->current = 0;
			cursor->seq_end = count == 0 ? UINT64_MAX
						     : cursor->segments[count - 1].seq_end;
			return ARY_OK;
		}
		if (reserve(cursor, count, err) != ARY_OK)
			return ARY_NO_MEMORY;
	}
}

enum ary_status ary_log_cursor_pin_span(struct ary_store *store, const struct ary_log_span *span,
					struct ary_log_cursor *cursor, struct ary_error *err)
{
	if (reserve(cursor, 1, err) != ARY_OK)
		return ARY_NO_MEMORY;
	cursor->segments[0] = (struct ary_pinned_segment){
		.segment = ary_segment_table_ref(&store->segments, span->slot),
		.bytes = span->end,
		.seq_end = span->seq_end,
	};
	cursor->count = cursor->segments[0].segment != NULL;
	if (cursor->count > 0)
		hold(cursor, &cursor->segments[0]);
	ary_segment_unref(cursor->segments[0].segment);
	cursor->current = 0;
	cursor->seq_end = span->seq_end;
	if (!cursor->has_position)
		cursor->position_offset = span->offset;
	cursor->position_slot = span->slot;
	cursor->has_position = true;
	return ARY_OK;
}

uint64_t ary_log_cursor_bytes_left(struct ary_store *store, const struct ary_log_cursor *cursor,
				   uint64_t seq)
{
	struct ary_segment_table *table = &store->segments;
	uint64_t bytes = 0;
	ary_rwlock_read(&table->lock);
	for (size_t i = find_locked(table, seq); i < table->count; i++) {
		const struct ary_segment_entry *entry = table->ordered[i];
		bytes += atomic_load(&entry->bytes);
		if (cursor->has_position && entry->slot == cursor->position_slot)
			bytes = ary_less_u64(atomic_load(&entry->bytes), cursor->position_offset);
	}
	ary_rwlock_unlock(&table->lock);
	return bytes;
}

/* ---- Reading lines ---- */

static enum ary_status open_segment(struct ary_log_cursor *cursor, uint64_t seq,
				    struct ary_error *err)
{
	const struct ary_pinned_segment *pinned = &cursor->segments[cursor->current];
	uint32_t slot = ary_segment_slot(pinned->segment);
	enum ary_status status = ARY_OK;
	ary_filename_segment(ary_segment_number(pinned->segment), cursor->name);
	const struct ary_line_file file = {pinned->file, cursor->name, pinned->bytes,
					   cursor->is_cached_only};
	if (!cursor->has_position || cursor->position_slot != slot) {
		cursor->has_position = false;
		cursor->position_offset = 0;
		if (pinned->seq_first <= seq)
			status = ary_line_search(&file, seq, &cursor->position_offset, err);
	}
	if (status != ARY_OK)
		return status;
	cursor->has_position = true;
	cursor->position_slot = slot;
	status = ary_line_file_open(&file, cursor->position_offset, &cursor->lines, err);
	cursor->is_reading = status == ARY_OK;
	return status;
}

static void close_segment(struct ary_log_cursor *cursor)
{
	if (cursor->is_reading)
		ary_line_reader_close(&cursor->lines);
	cursor->is_reading = false;
}

/* Decodes LINE into `record`. */
static enum ary_status decode(struct ary_log_cursor *cursor, const struct ary_line *line,
			      struct ary_error *err)
{
	enum ary_status status = ARY_CORRUPT;
	if (line->kind == ARY_LINE_WHOLE)
		status =
			ary_record_decode_head(line->bytes, &cursor->scratch, &cursor->record, err);
	else
		ary_fail(err, status, "the line lacks its newline");
	if (status == ARY_OK)
		return ARY_OK;
	return ary_error_wrap(err, status, "%s: damaged at offset %" PRIu64, cursor->name,
			      line->offset);
}

enum ary_status ary_log_cursor_next(struct ary_log_cursor *cursor, uint64_t seq,
				    struct ary_bytes *out, struct ary_error *err)
{
	while (cursor->current < cursor->count) {
		struct ary_line line;
		enum ary_status status = ARY_OK;
		/* Skip a segment that has no lines yet: there is no end offset to read up to. */
		if (!cursor->is_reading && cursor->segments[cursor->current].bytes > 0)
			status = open_segment(cursor, seq, err);
		line.kind = ARY_LINE_NONE;
		cursor->lines.is_cached_only = cursor->is_cached_only;
		if (status == ARY_OK && cursor->is_reading)
			status = ary_line_reader_next(&cursor->lines, &line, err);
		if (status == ARY_OK && line.kind == ARY_LINE_NONE) {
			close_segment(cursor);
			release(cursor, cursor->current++);
			continue;
		}
		if (status == ARY_OK)
			status = decode(cursor, &line, err);
		if (status != ARY_OK)
			return status;
		cursor->line_offset = line.offset;
		cursor->position_offset = line.offset + line.bytes.size;
		if (cursor->record.seq <= seq)
			continue;
		*out = line.bytes;
		return ARY_OK;
	}
	*out = (struct ary_bytes){.size = 0};
	return ARY_OK;
}

enum ary_status ary_log_cursor_peek(struct ary_log_cursor *cursor, uint64_t seq,
				    struct ary_error *err)
{
	struct ary_bytes line = {.size = 0};
	enum ary_status status = ary_log_cursor_next(cursor, seq, &line, err);
	if (status == ARY_OK && line.size > 0) {
		ary_line_reader_seek_back(&cursor->lines, cursor->line_offset);
		ary_log_cursor_put_back(cursor);
	}
	return status;
}

void ary_log_cursor_put_back(struct ary_log_cursor *cursor)
{
	cursor->position_offset = cursor->line_offset;
}

void ary_log_cursor_free_buffers(struct ary_log_cursor *cursor)
{
	close_segment(cursor);
	ary_buf_release(&cursor->scratch);
}

void ary_log_cursor_release(struct ary_log_cursor *cursor)
{
	ary_log_cursor_free_buffers(cursor);
	for (size_t i = cursor->current; i < cursor->count; i++)
		release(cursor, i);
	free(cursor->segments);
	cursor->segments = NULL;
	cursor->count = 0;
	cursor->capacity = 0;
	cursor->current = 0;
}
