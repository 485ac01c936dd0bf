/* SPDX-License-Identifier: MIT */
#include "store/history/sources.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "log/scan.h"
#include "store/archive/check.h"
#include "store/core/state.h"
#include "store/core/visibility.h"
#include "store/history/key_index.h"

/* ---- The list of archive files and segments that a query reads ---- */

static void add_archive_files(struct ary_history_files *files)
{
	for (size_t i = 0; i < files->archive.count; i++) {
		const struct ary_archive_file *from = &files->archive.files[i];
		struct ary_history_source *file = &files->files[files->count++];
		ary_block_copy(file->name, from->name, sizeof(file->name));
		file->lines = (struct ary_line_file){.name = file->name, .end = from->end};
		file->seq_end = from->seq;
		file->seq_last = from->seq;
	}
}

static void add_segments(struct ary_history_files *files)
{
	for (size_t i = 0; i < files->cursor.count; i++) {
		const struct ary_pinned_segment *pinned = &files->cursor.segments[i];
		struct ary_history_source *file = &files->files[files->count];
		if (pinned->bytes == 0)
			continue;
		files->count++;
		ary_filename_segment(ary_segment_number(pinned->segment), file->name);
		file->lines = (struct ary_line_file){.file = pinned->file,
						     .name = file->name,
						     .end = pinned->bytes};
		file->slot = ary_segment_slot(pinned->segment);
		file->seq_first = pinned->seq_first;
		file->seq_end = pinned->seq_end;
		file->seq_last = pinned->seq_end;
	}
}

/* Waits until ordinary reads of STORE see all writes up to `files->last`. Otherwise the current
 * value of a key could be older than the newest version in FILES. */
static void await_last(struct ary_store *store, struct ary_history_files *files)
{
	while (ary_visibility_seq(store) < files->last &&
	       atomic_load(&store->visibility.announced_seq) >= files->last)
		ary_thread_sleep(1);
	files->last = ary_min_u64(files->last, ary_visibility_seq(store));
}

/* Takes references to the segments, and lists the archive files. */
static enum ary_status take_files(struct ary_store *store, struct ary_history_files *files,
				  struct ary_error *err)
{
	enum ary_status status = ary_log_cursor_pin(store, 0, ARY_CURSOR_ALL_SEGMENTS,
						    &files->cursor, &files->last, err);
	if (status != ARY_OK)
		return status;
	await_last(store, files);
	/* List the archive after pinning the segments. In the other order, lines that a compaction
	 * archives in between would be in neither. */
	status = ary_archive_open(store, 0, &files->archive, err);
	if (status != ARY_OK)
		return status;
	size_t count = files->archive.count + files->cursor.count;
	files->files = ary_try_alloc_zeroed((count + 1) * sizeof(*files->files));
	if (files->files == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read the history");
	add_archive_files(files);
	add_segments(files);
	return ARY_OK;
}

enum ary_status ary_history_files_open(struct ary_store *store, const atomic_bool *stopped,
				       struct ary_history_files **out, struct ary_error *err)
{
	struct ary_history_files *files = ary_try_alloc_zeroed(sizeof(*files));
	if (files == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read the history");
	files->store = store;
	atomic_init(&files->refs, 1);
	files->stopped = stopped;
	files->cursor.is_revocable = true;
	enum ary_status status = take_files(store, files, err);
	if (status == ARY_OK)
		*out = files;
	else
		ary_history_files_unref(files);
	return status;
}

struct ary_history_files *ary_history_files_ref(struct ary_history_files *files)
{
	atomic_fetch_add(&files->refs, 1);
	return files;
}

void ary_history_files_unref(struct ary_history_files *files)
{
	if (files == NULL || atomic_fetch_sub(&files->refs, 1) > 1)
		return;
	ary_archive_close(&files->archive);
	ary_log_cursor_release(&files->cursor);
	free(files->files);
	free(files);
}

/* Opens archive file NUMBER. NOT_FOUND if the file is gone, or has lost lines. */
static enum ary_status open_archive_file(struct ary_history_files *files, size_t number,
					 struct ary_error *err)
{
	struct ary_file *file;
	enum ary_status status =
		ary_archive_open_file(files->store, &files->archive, number, &file, err);
	if (status != ARY_OK)
		return status;
	status = ary_archive_check_size(files->store, &files->archive, number, file, files->stopped,
					err);
	if (status == ARY_OK)
		files->files[number].lines.file = file;
	else
		(void)ary_file_close(file, NULL);
	return status;
}

/* Call this after a read of the pinned file NUMBER has ended with STATUS. Returns true if the read
 * failed because the file is a damaged archive file. Such a file counts as empty from then on, like
 * a removed one. */
static bool drop_if_damaged(struct ary_history_files *files, size_t number, enum ary_status status)
{
	struct ary_line_file *lines = &files->files[number].lines;
	if (number >= files->archive.count || (status != ARY_CORRUPT && status != ARY_IO) ||
	    ary_archive_check(files->store, &files->archive, number, lines->file, files->stopped,
			      NULL) != ARY_NOT_FOUND)
		return false;
	lines->end = 0;
	return true;
}

enum ary_status ary_history_files_pin(struct ary_history_files *files, size_t number,
				      struct ary_error *err)
{
	struct ary_history_source *file = &files->files[number];
	enum ary_status status = ARY_OK;
	if (number < files->archive.count && file->pins == 0 && file->lines.end > 0)
		status = open_archive_file(files, number, err);
	if (status == ARY_NOT_FOUND)
		file->lines.end = 0;
	else if (status != ARY_OK)
		return status;
	file->pins++;
	return ARY_OK;
}

void ary_history_files_unpin(struct ary_history_files *files, size_t number)
{
	struct ary_history_source *file = &files->files[number];
	if (--file->pins > 0 || number >= files->archive.count)
		return;
	(void)ary_file_close(file->lines.file, NULL);
	file->lines.file = NULL;
}

/* Narrows the seqs of FILE, which is pinned, to those that its key index states. */
static void narrow(struct ary_store *store, struct ary_history_source *file)
{
	struct ary_key_index key_index;
	uint64_t first = UINT64_MAX;
	uint64_t last = 0;
	ary_key_index_open(store, &file->lines, &key_index);
	for (size_t i = 0; i < key_index.count; i++) {
		first = ary_min_u64(first, key_index.blocks[i].summary.seq_min);
		last = ary_max_u64(last, key_index.blocks[i].summary.seq_max);
	}
	if (last > 0) {
		file->seq_first = first;
		if (ary_key_index_block_end(store, &file->lines, key_index.count - 1) ==
		    file->lines.end)
			file->seq_last = last;
	}
	ary_key_index_close(&key_index);
}

bool ary_history_files_overlap(struct ary_history_files *files, size_t number, uint64_t first,
			       uint64_t last)
{
	struct ary_history_source *file = &files->files[number];
	/* If the file cannot be opened, the caller finds that out when it reads. */
	if (number < files->archive.count && !file->is_narrowed && file->seq_last >= first &&
	    ary_history_files_pin(files, number, NULL) == ARY_OK) {
		narrow(files->store, file);
		file->is_narrowed = true;
		ary_history_files_unpin(files, number);
	}
	return file->seq_first <= last && file->seq_last >= first;
}

/* ---- Lines ---- */

enum ary_status ary_history_files_seek(struct ary_history_files *files, size_t number, uint64_t seq,
				       uint64_t *out, struct ary_error *err)
{
	enum ary_status status = ary_history_files_pin(files, number, err);
	if (status != ARY_OK)
		return status;
	status = ary_line_search(&files->files[number].lines, seq, out, err);
	if (drop_if_damaged(files, number, status)) {
		*out = 0;
		status = ARY_OK;
	}
	ary_history_files_unpin(files, number);
	return status;
}

struct scan {
	struct ary_history_files *files;
	const struct ary_history_extent *extent;
	uint64_t last;
	ary_history_visit visit;
	void *context;
	struct ary_buf scratch;
	bool is_over;
};

/* `is_abandoned` is called once in ABANDON_CHECK_BYTES. A short read counts as 1 KiB. */
enum { ABANDON_CHECK_BYTES = 1024 * 1024, READ_BYTES_MIN = 1024 };

/* Unlike a search, the download of an old value goes on while the server shuts down. */
static enum ary_status count_read(struct ary_history_files *files, uint64_t bytes,
				  struct ary_error *err)
{
	if (files->is_abandoned == NULL)
		return ARY_OK;
	files->unchecked_bytes += ary_max_u64(bytes, READ_BYTES_MIN);
	if (files->unchecked_bytes < ABANDON_CHECK_BYTES)
		return ARY_OK;
	files->unchecked_bytes = 0;
	if (files->is_abandoned(files->abandoned_context))
		return ary_fail(err, ARY_BUSY, "the client has disconnected");
	return ARY_OK;
}

enum ary_status ary_history_files_note_read(struct ary_history_files *files, uint64_t bytes,
					    struct ary_error *err)
{
	if (files->stopped != NULL && atomic_load(files->stopped))
		return ary_fail(err, ARY_SHUTDOWN, "the server is shutting down");
	return count_read(files, bytes, err);
}

static bool is_change(enum ary_op op)
{
	return op == ARY_OP_SET || op == ARY_OP_RM || op == ARY_OP_EXPIRE || op == ARY_OP_PART;
}

static enum ary_status visit_line(struct scan *scan, const struct ary_line *line,
				  struct ary_error *err)
{
	const struct ary_history_extent *extent = scan->extent;
	const char *name = scan->files->files[extent->file].name;
	struct ary_record record;
	enum ary_status status = ary_history_files_note_read(scan->files, line->bytes.size, err);
	if (status != ARY_OK)
		return status;
	if (line->kind != ARY_LINE_WHOLE)
		return ary_fail(err, ARY_CORRUPT, "%s: damaged at offset %" PRIu64, name,
				line->offset);
	status = ary_record_decode_head(line->bytes, &scan->scratch, &record, err);
	if (status != ARY_OK)
		return ary_error_wrap(err, status, "%s: damaged at offset %" PRIu64, name,
				      line->offset);
	scan->is_over = record.seq > scan->last;
	if (scan->is_over || record.seq < extent->first || !is_change(record.op))
		return ARY_OK;
	const struct ary_history_line found = {
		.record = &record,
		.location = {.offset = line->offset,
			     .size = (uint32_t)line->bytes.size,
			     .slot = (uint32_t)extent->file},
	};
	return scan->visit(scan->context, &found, err);
}

/* The size of a read in a short scan. */
enum { SHORT_BYTES = 8 * 1024 };

static enum ary_status scan_pinned(struct ary_history_files *files,
				   const struct ary_history_extent *extent, ary_history_visit visit,
				   void *context, struct ary_error *err)
{
	const struct ary_line_file *file = &files->files[extent->file].lines;
	struct scan scan = {.files = files,
			    .extent = extent,
			    .visit = visit,
			    .context = context,
			    .last = ary_min_u64(extent->last, files->last)};
	struct ary_line line = {.kind = ARY_LINE_WHOLE};
	struct ary_line_reader lines;
	uint64_t from = extent->from > 0 ? extent->from - 1 : 0;
	if (from >= file->end)
		return ARY_OK;
	/* The reader's buffer gets the size of a short range, and grows for longer lines. */
	uint64_t end = extent->is_short ? ary_min_u64(from + SHORT_BYTES, file->end) : file->end;
	enum ary_status status =
		ary_line_reader_open(&lines, file->file, file->name, from, end, err);
	if (status != ARY_OK)
		return status;
	lines.file_bytes = file->end;
	/* The offset `extent->from` may be inside a line. Skip to the next line start. */
	if (extent->from > 0)
		status = ary_line_reader_next(&lines, &line, err);
	while (status == ARY_OK && !scan.is_over) {
		status = ary_line_reader_next(&lines, &line, err);
		if (status != ARY_OK || line.kind == ARY_LINE_NONE || line.offset >= extent->to)
			break;
		status = visit_line(&scan, &line, err);
	}
	ary_line_reader_close(&lines);
	ary_buf_release(&scan.scratch);
	return status;
}

enum ary_status ary_history_files_scan(struct ary_history_files *files,
				       const struct ary_history_extent *extent,
				       ary_history_visit visit, void *context,
				       struct ary_error *err)
{
	enum ary_status status = ary_history_files_pin(files, extent->file, err);
	if (status != ARY_OK)
		return status;
	status = scan_pinned(files, extent, visit, context, err);
	if (drop_if_damaged(files, extent->file, status))
		status = ARY_OK;
	ary_history_files_unpin(files, extent->file);
	return status;
}

enum ary_status ary_history_files_scan_seqs(struct ary_history_files *files, uint64_t first,
					    uint64_t last, ary_history_visit visit, void *context,
					    struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	for (size_t i = files->count; status == ARY_OK && i > 0; i--) {
		const struct ary_history_source *file = &files->files[i - 1];
		struct ary_history_extent extent = {.file = i - 1,
						    .to = UINT64_MAX,
						    .first = first,
						    .last = last};
		if (!ary_history_files_overlap(files, i - 1, first, last))
			continue;
		if (file->seq_first < first)
			status = ary_history_files_seek(files, i - 1, first - 1, &extent.from, err);
		if (status == ARY_OK)
			status = ary_history_files_scan(files, &extent, visit, context, err);
	}
	return status;
}

/* The size of the first read for a line of unknown size. */
enum { FIRST_BYTES = 1024 };

static enum ary_status read_line(const struct ary_history_source *file,
				 const struct ary_location *location, struct ary_buf *out,
				 struct ary_error *err)
{
	size_t size = location->size > 0 ? location->size : FIRST_BYTES;
	for (out->size = 0;; size = ary_pressure_next_capacity(size)) {
		size_t got = 0;
		if (!ary_buf_reserve(out, size - out->size))
			return ary_fail(err, ARY_NO_MEMORY, "no memory to read a line of %zu bytes",
					size);
		uint8_t *end = out->data + out->size;
		enum ary_status status = ary_file_read_at(file->lines.file,
							  location->offset + out->size, end,
							  size - out->size, &got, err);
		if (status != ARY_OK)
			return status;
		const uint8_t *newline = memchr(end, '\n', got);
		if (newline != NULL) {
			out->size = (size_t)(newline - out->data) + 1;
			return ARY_OK;
		}
		out->size += got;
		if (out->size < size || size > ARY_RECORD_LINE_BYTES_MAX)
			return ary_fail(err, ARY_CORRUPT, "the line lacks its newline");
	}
}

typedef enum ary_status (*line_decoder)(struct ary_bytes line, struct ary_buf *scratch,
					struct ary_record *out, struct ary_error *err);

static enum ary_status read_record(struct ary_history_files *files,
				   const struct ary_location *location, line_decoder decode,
				   struct ary_buf *line, struct ary_buf *scratch,
				   struct ary_record *out, struct ary_error *err)
{
	const struct ary_history_source *file = &files->files[location->slot];
	enum ary_status status = ary_history_files_pin(files, location->slot, err);
	if (status != ARY_OK)
		return status;
	if (file->lines.end > 0)
		status = read_line(file, location, line, err);
	if (file->lines.end > 0 && status == ARY_OK)
		status = decode(ary_buf_view(line), scratch, out, err);
	if (file->lines.end == 0 || drop_if_damaged(files, location->slot, status))
		status = ary_fail(err, ARY_FORGOTTEN, "this history was dropped meanwhile");
	ary_history_files_unpin(files, location->slot);
	if (status != ARY_OK)
		return ary_error_wrap(err, status, "%s, offset %" PRIu64, file->name,
				      location->offset);
	return count_read(files, line->size, err);
}

enum ary_status ary_history_files_read(struct ary_history_files *files,
				       const struct ary_location *location, struct ary_buf *line,
				       struct ary_buf *scratch, struct ary_record *out,
				       struct ary_error *err)
{
	return read_record(files, location, ary_record_decode, line, scratch, out, err);
}

enum ary_status ary_history_files_read_head(struct ary_history_files *files,
					    const struct ary_location *location,
					    struct ary_buf *line, struct ary_buf *scratch,
					    struct ary_record *out, struct ary_error *err)
{
	return read_record(files, location, ary_record_decode_head, line, scratch, out, err);
}
