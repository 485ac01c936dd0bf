/* SPDX-License-Identifier: MIT */
#include "store/history/sources.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "log/scan.h"
#include "store/archive/check.h"
#include "store/core/state.h"
#include "store/core/visibility.h"

/* ---- Holding files ---- */

static void add_history(struct ary_past_files *files)
{
	for (size_t i = 0; i < files->history.count; i++) {
		const struct ary_history_file *from = &files->history.files[i];
		struct ary_past_source *file = &files->files[files->count++];
		ary_block_copy(file->name, from->name, sizeof(file->name));
		file->lines = (struct ary_line_file){.name = file->name, .end = from->end};
		file->seq_end = from->seq;
	}
}

static void add_logs(struct ary_past_files *files)
{
	for (size_t i = 0; i < files->logs.count; i++) {
		const struct ary_feed_log *log = &files->logs.logs[i];
		struct ary_past_source *file = &files->files[files->count];
		if (log->bytes == 0)
			continue;
		files->count++;
		ary_name_log(ary_segment_log(log->segment), file->name);
		file->lines = (struct ary_line_file){.file = ary_segment_file(log->segment),
						     .name = file->name,
						     .end = log->bytes};
		file->seq_first = log->seq_first;
		file->seq_end = log->seq_end;
	}
}

/* Waits until readers of STORE can see everything up to `last`. Otherwise the present value of a
 * key could be older than what the files say. */
static void await_last(struct ary_store *store, struct ary_past_files *files)
{
	while (ary_feed_last_seq(store) < files->last &&
	       atomic_load(&store->news.coming) >= files->last)
		ary_thread_pause(1);
	files->last = ary_min_u64(files->last, ary_feed_last_seq(store));
}

/* Takes references to the logs and to the history. */
static enum ary_status take_files(struct ary_store *store, struct ary_past_files *files,
				  struct ary_error *err)
{
	enum ary_status status =
		ary_feed_logs_take(store, 0, ARY_FEED_ALL_LOGS, &files->logs, &files->last, err);
	if (status != ARY_OK)
		return status;
	await_last(store, files);
	/* After the logs, because lines move from them to the history. */
	status = ary_history_open(store, 0, &files->history, err);
	if (status != ARY_OK)
		return status;
	size_t count = files->history.count + files->logs.count;
	files->files = ary_try_alloc_zeroed((count + 1) * sizeof(*files->files));
	if (files->files == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read the past");
	add_history(files);
	add_logs(files);
	return ARY_OK;
}

enum ary_status ary_past_files_open(struct ary_store *store, const atomic_bool *stopped,
				    struct ary_past_files **out, struct ary_error *err)
{
	struct ary_past_files *files = ary_try_alloc_zeroed(sizeof(*files));
	if (files == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read the past");
	files->store = store;
	atomic_init(&files->users, 1);
	files->stopped = stopped;
	enum ary_status status = take_files(store, files, err);
	if (status == ARY_OK)
		*out = files;
	else
		ary_past_files_unref(files);
	return status;
}

struct ary_past_files *ary_past_files_ref(struct ary_past_files *files)
{
	atomic_fetch_add(&files->users, 1);
	return files;
}

void ary_past_files_unref(struct ary_past_files *files)
{
	if (files == NULL || atomic_fetch_sub(&files->users, 1) > 1)
		return;
	ary_history_close(&files->history);
	ary_feed_logs_release(&files->logs);
	free(files->files);
	free(files);
}

/* Opens history file NUMBER. NOT_FOUND: it is gone, or has lost lines. */
static enum ary_status open_history(struct ary_past_files *files, size_t number,
				    struct ary_error *err)
{
	struct ary_file *file;
	enum ary_status status =
		ary_history_open_file(files->store, &files->history, number, &file, err);
	if (status != ARY_OK)
		return status;
	status = ary_history_check_size(files->store, &files->history, number, file, files->stopped,
					err);
	if (status == ARY_OK)
		files->files[number].lines.file = file;
	else
		(void)ary_file_close(file, NULL);
	return status;
}

/* Reading file NUMBER, which was entered, has ended with STATUS. Returns whether that is because it
 * is a damaged history file. From then on it is empty, like one that was removed. */
static bool drop_if_damaged(struct ary_past_files *files, size_t number, enum ary_status status)
{
	struct ary_line_file *lines = &files->files[number].lines;
	if (number >= files->history.count || (status != ARY_CORRUPT && status != ARY_IO) ||
	    ary_history_check(files->store, &files->history, number, lines->file, files->stopped,
			      NULL) != ARY_NOT_FOUND)
		return false;
	lines->end = 0;
	return true;
}

enum ary_status ary_past_files_enter(struct ary_past_files *files, size_t number,
				     struct ary_error *err)
{
	struct ary_past_source *file = &files->files[number];
	enum ary_status status = ARY_OK;
	if (number < files->history.count && file->entered == 0 && file->lines.end > 0)
		status = open_history(files, number, err);
	if (status == ARY_NOT_FOUND)
		file->lines.end = 0;
	else if (status != ARY_OK)
		return status;
	file->entered++;
	return ARY_OK;
}

void ary_past_files_leave(struct ary_past_files *files, size_t number)
{
	struct ary_past_source *file = &files->files[number];
	if (--file->entered > 0 || number >= files->history.count)
		return;
	(void)ary_file_close(file->lines.file, NULL);
	file->lines.file = NULL;
}

/* ---- Lines ---- */

enum ary_status ary_past_files_seek(struct ary_past_files *files, size_t number, uint64_t seq,
				    uint64_t *out, struct ary_error *err)
{
	enum ary_status status = ary_past_files_enter(files, number, err);
	if (status != ARY_OK)
		return status;
	status = ary_line_search(&files->files[number].lines, seq, out, err);
	if (drop_if_damaged(files, number, status)) {
		*out = 0;
		status = ARY_OK;
	}
	ary_past_files_leave(files, number);
	return status;
}

struct scan {
	struct ary_past_files *files;
	const struct ary_past_extent *extent;
	uint64_t last;
	ary_past_visit visit;
	void *context;
	struct ary_buf scratch;
	bool is_over;
};

/* A scan asks after so many lines whether its answer is still wanted. */
enum { ASK_LINES = 1024 };

static bool is_change(enum ary_op op)
{
	return op == ARY_OP_SET || op == ARY_OP_RM || op == ARY_OP_EXPIRE || op == ARY_OP_PART;
}

static enum ary_status take_line(struct scan *scan, const struct ary_line *line,
				 struct ary_error *err)
{
	const struct ary_past_extent *extent = scan->extent;
	const char *name = scan->files->files[extent->file].name;
	struct ary_record record;
	if (scan->files->stopped != NULL && atomic_load(scan->files->stopped))
		return ary_fail(err, ARY_SHUTDOWN, "the server is shutting down");
	if (scan->files->is_abandoned != NULL && ++scan->files->lines_read % ASK_LINES == 0 &&
	    scan->files->is_abandoned(scan->files->abandoned_context))
		return ary_fail(err, ARY_BUSY, "the client has left");
	if (line->kind != ARY_LINE_WHOLE)
		return ary_fail(err, ARY_CORRUPT, "%s: damaged at offset %" PRIu64, name,
				line->offset);
	enum ary_status status = ary_record_decode_head(line->bytes, &scan->scratch, &record, err);
	if (status != ARY_OK)
		return ary_error_wrap(err, status, "%s: damaged at offset %" PRIu64, name,
				      line->offset);
	scan->is_over = record.seq > scan->last;
	if (scan->is_over || record.seq < extent->first || !is_change(record.op))
		return ARY_OK;
	const struct ary_past_line found = {
		.record = &record,
		.place = {.offset = line->offset,
			  .size = (uint32_t)line->bytes.size,
			  .slot = (uint32_t)extent->file},
	};
	return scan->visit(scan->context, &found, err);
}

static enum ary_status scan_entered(struct ary_past_files *files,
				    const struct ary_past_extent *extent, ary_past_visit visit,
				    void *context, struct ary_error *err)
{
	const struct ary_line_file *file = &files->files[extent->file].lines;
	struct scan scan = {.files = files,
			    .extent = extent,
			    .visit = visit,
			    .context = context,
			    .last = ary_min_u64(extent->last, files->last)};
	struct ary_line line = {.kind = ARY_LINE_WHOLE};
	struct ary_lines lines;
	uint64_t from = extent->from > 0 ? extent->from - 1 : 0;
	if (from >= file->end)
		return ARY_OK;
	enum ary_status status =
		ary_lines_open(&lines, file->file, file->name, from, file->end, err);
	if (status != ARY_OK)
		return status;
	/* The rest of the line before. */
	if (extent->from > 0)
		status = ary_lines_next(&lines, &line, err);
	while (status == ARY_OK && !scan.is_over) {
		status = ary_lines_next(&lines, &line, err);
		if (status != ARY_OK || line.kind == ARY_LINE_NONE || line.offset >= extent->to)
			break;
		status = take_line(&scan, &line, err);
	}
	ary_lines_close(&lines);
	ary_buf_release(&scan.scratch);
	return status;
}

enum ary_status ary_past_files_scan(struct ary_past_files *files,
				    const struct ary_past_extent *extent, ary_past_visit visit,
				    void *context, struct ary_error *err)
{
	enum ary_status status = ary_past_files_enter(files, extent->file, err);
	if (status != ARY_OK)
		return status;
	status = scan_entered(files, extent, visit, context, err);
	if (drop_if_damaged(files, extent->file, status))
		status = ARY_OK;
	ary_past_files_leave(files, extent->file);
	return status;
}

enum ary_status ary_past_files_scan_seqs(struct ary_past_files *files, uint64_t first,
					 uint64_t last, ary_past_visit visit, void *context,
					 struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	for (size_t i = files->count; status == ARY_OK && i > 0; i--) {
		const struct ary_past_source *file = &files->files[i - 1];
		struct ary_past_extent extent = {.file = i - 1,
						 .to = UINT64_MAX,
						 .first = first,
						 .last = last};
		if (file->seq_first > last || file->seq_end < first)
			continue;
		if (file->seq_first < first)
			status = ary_past_files_seek(files, i - 1, first - 1, &extent.from, err);
		if (status == ARY_OK)
			status = ary_past_files_scan(files, &extent, visit, context, err);
	}
	return status;
}

/* If the size of a line is not known, so much is read first. */
enum { FIRST_BYTES = 1024 };

static enum ary_status read_line(const struct ary_past_source *file,
				 const struct ary_location *place, struct ary_buf *out,
				 struct ary_error *err)
{
	size_t size = place->size > 0 ? place->size : FIRST_BYTES;
	for (;; size *= 2) {
		size_t got = 0;
		out->size = 0;
		if (!ary_buf_reserve(out, size))
			return ary_fail(err, ARY_NO_MEMORY, "no memory to read a line of %zu bytes",
					size);
		enum ary_status status = ary_file_read_at(file->lines.file, place->offset,
							  out->data, size, &got, err);
		if (status != ARY_OK)
			return status;
		const uint8_t *newline = memchr(out->data, '\n', got);
		if (newline != NULL) {
			out->size = (size_t)(newline - out->data) + 1;
			return ARY_OK;
		}
		if (got < size || size > ARY_RECORD_LINE_BYTES_MAX)
			return ary_fail(err, ARY_CORRUPT, "the line has no end");
	}
}

enum ary_status ary_past_files_read(struct ary_past_files *files, const struct ary_location *place,
				    struct ary_buf *line, struct ary_buf *scratch,
				    struct ary_record *out, struct ary_error *err)
{
	const struct ary_past_source *file = &files->files[place->slot];
	enum ary_status status = ary_past_files_enter(files, place->slot, err);
	if (status != ARY_OK)
		return status;
	if (file->lines.end > 0)
		status = read_line(file, place, line, err);
	if (file->lines.end > 0 && status == ARY_OK)
		status = ary_record_decode(ary_buf_view(line), scratch, out, err);
	if (file->lines.end == 0 || drop_if_damaged(files, place->slot, status))
		status = ary_fail(err, ARY_FORGOTTEN, "the file is damaged, or was removed");
	ary_past_files_leave(files, place->slot);
	if (status != ARY_OK)
		return ary_error_wrap(err, status, "%s, offset %" PRIu64, file->name,
				      place->offset);
	return ARY_OK;
}
