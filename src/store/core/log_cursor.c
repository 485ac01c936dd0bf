/* SPDX-License-Identifier: MIT */
#include "store/core/log_cursor.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "log/line_search.h"
#include "store/core/state.h"

/* ---- Holding logs ---- */

/* Returns the place of the last log that begins at SEQ + 1 or before. All earlier logs end before
 * that. A log without lines has no seq yet, and is the last one. */
static size_t find_locked(const struct ary_logs *logs, uint64_t seq)
{
	for (size_t i = logs->count; i > 0; i--) {
		uint64_t first = atomic_load(&logs->ordered[i - 1]->seq_first);
		if (first != 0 && first <= seq + 1)
			return i - 1;
	}
	return 0;
}

/* Holds log I. It is clean if its counters say so: they count a Set as live before the index has
 * it, and as dead before readers can see the seq that replaced it. But while a merge moves records,
 * they do not tell. */
static void hold_locked(const struct ary_logs *logs, size_t i, enum ary_feed_extent extent,
			struct ary_feed_log *out)
{
	const struct ary_log *log = logs->ordered[i];
	bool is_last = i + 1 == logs->count;
	uint64_t next = is_last ? 0 : atomic_load(&logs->ordered[i + 1]->seq_first);
	*out = (struct ary_feed_log){
		.segment = ary_segment_ref(log->segment),
		.bytes = extent == ARY_FEED_WITH_TAIL ? ary_segment_bytes(log->segment)
						      : atomic_load(&log->bytes),
		.seq_first = atomic_load(&log->seq_first),
		.seq_end = next == 0 ? UINT64_MAX : next - 1,
		.is_clean = logs->announced == NULL && ary_log_dead_bytes(log) == 0,
	};
}

enum ary_status ary_feed_log_verify(const struct ary_feed_log *log, ary_scan_visit visit,
				    void *context, struct ary_error *err)
{
	char name[ARY_NAME_BYTES];
	struct ary_scan_report report;
	const struct ary_scan_start all = {.seq = log->seq_first - 1, .end = log->bytes};
	if (log->bytes == 0)
		return ARY_OK;
	ary_name_log(ary_segment_log(log->segment), name);
	enum ary_status status =
		ary_scan(ary_segment_file(log->segment), name, all, visit, context, &report, err);
	return status == ARY_OK && report.torn
		       ? ary_fail(err, ARY_CORRUPT, "%s: damaged at offset %" PRIu64, name,
				  report.end)
		       : status;
}

enum ary_status ary_feed_logs_take(struct ary_store *store, uint64_t seq,
				   enum ary_feed_extent extent, struct ary_feed_logs *logs,
				   uint64_t *coming_out, struct ary_error *err)
{
	struct ary_logs *table = &store->logs;
	for (;;) {
		ary_rwlock_read(&table->lock);
		/* Under the lock and before all else, because two things must hold: the lines up to
		 * this seq are in the logs and bytes that are looked at from here on, and the
		 * compactions that put their logs into the table left lines out only because of
		 * writes up to this seq. */
		*coming_out = atomic_load(&store->news.coming);
		size_t first = find_locked(table, seq);
		size_t count = table->count - first;
		if (extent == ARY_FEED_FIRST_LOG && count > 1)
			count = 1;
		for (size_t i = 0; count <= logs->capacity && i < count; i++)
			hold_locked(table, first + i, extent, &logs->logs[i]);
		ary_rwlock_unlock(&table->lock);
		if (count <= logs->capacity) {
			logs->count = count;
			logs->current = 0;
			logs->seq_end = count == 0 ? UINT64_MAX : logs->logs[count - 1].seq_end;
			return ARY_OK;
		}
		struct ary_feed_log *bigger = ary_try_realloc(logs->logs, count * sizeof(*bigger));
		if (bigger == NULL)
			return ary_fail(err, ARY_NO_MEMORY, "no memory to read the logs");
		logs->logs = bigger;
		logs->capacity = count;
	}
}

/* ---- Reading lines ---- */

static enum ary_status begin_log(struct ary_feed_logs *logs, uint64_t seq, struct ary_error *err)
{
	const struct ary_feed_log *log = &logs->logs[logs->current];
	uint32_t slot = ary_segment_slot(log->segment);
	enum ary_status status = ARY_OK;
	ary_name_log(ary_segment_log(log->segment), logs->name);
	const struct ary_line_file file = {ary_segment_file(log->segment), logs->name, log->bytes,
					   logs->is_cached_only};
	if (!logs->has_place || logs->place_slot != slot) {
		logs->has_place = false;
		logs->place_offset = 0;
		if (log->seq_first <= seq)
			status = ary_line_search(&file, seq, &logs->place_offset, err);
	}
	if (status != ARY_OK)
		return status;
	logs->has_place = true;
	logs->place_slot = slot;
	status = ary_line_file_open(&file, logs->place_offset, &logs->lines, err);
	logs->is_reading = status == ARY_OK;
	return status;
}

static void end_log(struct ary_feed_logs *logs)
{
	if (logs->is_reading)
		ary_lines_close(&logs->lines);
	logs->is_reading = false;
}

/* Decodes LINE into `record`. */
static enum ary_status decode(struct ary_feed_logs *logs, const struct ary_line *line,
			      struct ary_error *err)
{
	enum ary_status status = ARY_CORRUPT;
	if (line->kind == ARY_LINE_WHOLE)
		status = ary_record_decode_head(line->bytes, &logs->scratch, &logs->record, err);
	else
		ary_fail(err, status, "the line has no end");
	if (status == ARY_OK)
		return ARY_OK;
	return ary_error_wrap(err, status, "%s: damaged at offset %" PRIu64, logs->name,
			      line->offset);
}

enum ary_status ary_feed_logs_next(struct ary_feed_logs *logs, uint64_t seq, struct ary_bytes *out,
				   struct ary_error *err)
{
	while (logs->current < logs->count) {
		struct ary_line line;
		enum ary_status status = ARY_OK;
		/* A log that has no lines yet has no end to read to either. */
		if (!logs->is_reading && logs->logs[logs->current].bytes > 0)
			status = begin_log(logs, seq, err);
		line.kind = ARY_LINE_NONE;
		logs->lines.is_cached_only = logs->is_cached_only;
		if (status == ARY_OK && logs->is_reading)
			status = ary_lines_next(&logs->lines, &line, err);
		if (status == ARY_OK && line.kind == ARY_LINE_NONE) {
			end_log(logs);
			ary_segment_unref(logs->logs[logs->current++].segment);
			continue;
		}
		if (status == ARY_OK)
			status = decode(logs, &line, err);
		if (status != ARY_OK)
			return status;
		logs->line_offset = line.offset;
		logs->place_offset = line.offset + line.bytes.size;
		if (logs->record.seq <= seq)
			continue;
		*out = line.bytes;
		return ARY_OK;
	}
	*out = (struct ary_bytes){.size = 0};
	return ARY_OK;
}

enum ary_status ary_feed_logs_peek(struct ary_feed_logs *logs, uint64_t seq, struct ary_error *err)
{
	struct ary_bytes line = {.size = 0};
	enum ary_status status = ary_feed_logs_next(logs, seq, &line, err);
	if (status == ARY_OK && line.size > 0) {
		ary_lines_go_back(&logs->lines, logs->line_offset);
		ary_feed_logs_put_back(logs);
	}
	return status;
}

void ary_feed_logs_put_back(struct ary_feed_logs *logs)
{
	logs->place_offset = logs->line_offset;
}

void ary_feed_logs_free_buffers(struct ary_feed_logs *logs)
{
	end_log(logs);
	ary_buf_release(&logs->scratch);
}

void ary_feed_logs_release(struct ary_feed_logs *logs)
{
	ary_feed_logs_free_buffers(logs);
	for (size_t i = logs->current; i < logs->count; i++)
		ary_segment_unref(logs->logs[i].segment);
	free(logs->logs);
	logs->logs = NULL;
	logs->count = 0;
	logs->capacity = 0;
	logs->current = 0;
}
