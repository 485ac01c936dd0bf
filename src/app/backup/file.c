/* SPDX-License-Identifier: MIT */
#include "app/backup/file.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/options/console.h"
#include "base/number.h"
#include "log/line_reader.h"
#include "log/record.h"

/* A cheap test that is true for each line of the placement map, and for few others. */
static bool may_be_map(struct ary_bytes line)
{
	static const char key[] = "\"key\":\"" ARY_PLACEMENT_KEY "\"";
	size_t size = (size_t)ary_min_u64(line.size, ARY_BACKUP_MARK_BYTES_MAX);

	return memmem(line.data, size, key, strlen(key)) != NULL;
}

enum ary_status ary_backup_line_read(struct ary_bytes line, struct ary_change *out,
				     struct ary_error *err)
{
	struct ary_change change = {.op = ARY_CHANGE_NONE};
	struct ary_buf scratch = {.size = 0};
	enum ary_status status = ARY_OK;

	/* An empty line is a heartbeat of the feed, which curl has saved. */
	if (line.size > 1 && !ary_record_intact(line))
		return ary_fail(err, ARY_CORRUPT, "the line's checksum is wrong or missing");
	if (ary_feed_line_is(line, "Mark") || ary_feed_line_is(line, "Reset"))
		status = ary_change_decode(line, &scratch, &change, err);
	ary_buf_release(&scratch);
	if (status != ARY_OK)
		return status;
	if (change.partial || (change.op == ARY_CHANGE_RESET && change.key.size > 0))
		return ary_fail(err, ARY_DENIED, "the token may not read all keys");
	change.key = (struct ary_bytes){NULL, 0};
	*out = change;
	return ARY_OK;
}

enum ary_status ary_backup_line_read_map(struct ary_bytes line, struct ary_buf *map,
					 struct ary_error *err)
{
	struct ary_buf scratch = {.size = 0};
	struct ary_change change;

	if (!may_be_map(line))
		return ARY_NOT_FOUND;
	enum ary_status status = ary_change_decode(line, &scratch, &change, err);
	if (status == ARY_OK &&
	    (change.op != ARY_CHANGE_SET || !ary_placement_is_map(change.key, change.value)))
		status = ARY_NOT_FOUND;
	if (status == ARY_OK) {
		map->size = 0;
		if (!ary_buf_append(map, change.value))
			status = ary_fail(err, ARY_NO_MEMORY, "no memory for the placement map");
	}
	ary_buf_release(&scratch);
	return status;
}

struct ary_backup_state ary_backup_state_of(const struct ary_change *mark, uint64_t end)
{
	return (struct ary_backup_state){
		.seq = mark->seq,
		.time_ms = mark->time_ms,
		.store = mark->store,
		.timeline = mark->timeline,
		.series = mark->position.series,
		.is_of_shard = mark->elsewhere,
		.has_offset = mark->position.offset != 0,
		.end = end,
	};
}

_Static_assert((int)ARY_BACKUP_MARK_BYTES_MAX <= (int)ARY_GZIP_FILE_BACK_BYTES,
	       "read_tail decompresses a file only once");

/* The last line of a file, which is a Mark. */
struct tail {
	uint8_t bytes[ARY_BACKUP_MARK_BYTES_MAX];
	uint64_t file_size;
	struct ary_bytes line; /* within `bytes` */
	struct ary_change mark;
};

/* Reads the end of HANDLE into OUT, which is zeroed. Sets `file_size` even if there is no Mark. */
static enum ary_status read_tail(struct ary_file *handle, struct tail *out, struct ary_error *err)
{
	enum ary_status status = ary_file_size(handle, &out->file_size, err);
	size_t wanted = (size_t)ary_min_u64(out->file_size, sizeof(out->bytes));
	size_t got = 0;

	if (status == ARY_OK)
		status = ary_file_read_at(handle, out->file_size - wanted, out->bytes, wanted, &got,
					  err);
	if (status != ARY_OK)
		return status;
	const uint8_t *newline = got > 0 ? memrchr(out->bytes, '\n', got - 1) : NULL;
	out->line = (struct ary_bytes){out->bytes, got};
	if (newline != NULL)
		out->line = ary_bytes_skip(out->line, (size_t)(newline - out->bytes) + 1);
	status = ary_backup_line_read(out->line, &out->mark, err);
	if (status == ARY_OK && out->mark.op != ARY_CHANGE_MARK)
		return ary_fail(err, ARY_CORRUPT, "the file ends without a Mark");
	return status;
}

enum ary_status ary_backup_file_add_position(struct ary_file *incoming,
					     struct ary_feed_position start,
					     struct ary_backup_state *out, struct ary_error *err)
{
	struct tail tail = {.file_size = 0};
	struct ary_buf line = {.size = 0};
	size_t written;
	enum ary_status status = read_tail(incoming, &tail, err);

	if (status != ARY_OK)
		return status;
	uint64_t offset = tail.file_size - tail.line.size;
	tail.mark.position = start;
	tail.mark.position.offset += offset;
	status = ary_feed_line_add_position(tail.line, tail.mark.position, &line)
			 ? ary_file_write_at(incoming, offset, line.data, line.size, &written, err)
			 : ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	if (status == ARY_OK)
		*out = ary_backup_state_of(&tail.mark, offset + line.size);
	ary_buf_release(&line);
	return status;
}

enum ary_status ary_backup_file_flush(struct ary_file *file, uint64_t *offset,
				      struct ary_buf *pending, struct ary_error *err)
{
	enum ary_status status = ary_file_write_bulk(file, *offset, ary_buf_view(pending), err);

	*offset += pending->size;
	pending->size = 0;
	return status;
}

void ary_backup_file_load(struct ary_dir *dir, struct ary_backup_file *file)
{
	struct tail tail = {.file_size = 0};
	struct ary_file *handle;

	if (file->is_loaded)
		return;
	file->is_loaded = true;
	if (ary_gzip_file_open(dir, file->name, 0, &handle, NULL) != ARY_OK)
		return;
	file->is_compressed = file->is_compressed || ary_gzip_file_is_compressed(handle);
	if (read_tail(handle, &tail, NULL) == ARY_OK)
		file->last = ary_backup_state_of(&tail.mark, tail.file_size);
	file->size = tail.file_size;
	(void)ary_file_close(handle, NULL);
	if (file->store == 0)
		file->store = file->last.store;
}

struct ary_backup_file ary_backup_file_gzip_of(const struct ary_backup_file *file)
{
	struct ary_backup_file gzip = *file;
	size_t length = strlen(gzip.name);

	snprintf(gzip.name + length, sizeof(gzip.name) - length, ARY_GZIP_SUFFIX);
	gzip.is_compressed = true;
	gzip.is_loaded = false;
	gzip.size = 0;
	gzip.last = (struct ary_backup_state){.end = 0};
	return gzip;
}

bool ary_backup_file_has_gzip(struct ary_dir *dir, const struct ary_backup_file *file)
{
	const struct ary_backup_file gzip = ary_backup_file_gzip_of(file);
	struct ary_file *handle = NULL;
	enum ary_status status = ary_file_open(dir, gzip.name, ARY_OPEN_READ, &handle, NULL);

	(void)ary_file_close(handle, NULL);
	return status != ARY_NOT_FOUND;
}

const char *ary_backup_file_diagnose(struct ary_dir *dir, const struct ary_backup_file *file)
{
	static const char *const compressed[] = {"\x1f\x8b", "\x28\xb5\x2f\xfd", "\xfd\x37zXZ",
						 "BZh"};
	struct ary_file *handle;
	uint8_t head[16];
	size_t got = 0;

	if (ary_gzip_file_open(dir, file->name, file->size, &handle, NULL) != ARY_OK)
		return NULL;
	enum ary_status status = ary_file_read_at(handle, 0, head, sizeof(head), &got, NULL);
	(void)ary_file_close(handle, NULL);
	if (status != ARY_OK)
		return NULL;
	const struct ary_bytes start = {head, got};
	for (size_t i = 0; i < sizeof(compressed) / sizeof(*compressed); i++)
		if (ary_bytes_start_with(start, ary_bytes_of(compressed[i])))
			return "is compressed; decompress it first";
	/* Each line of a backup begins with its revision. */
	return ary_bytes_start_with(start, ary_bytes_of("{\"cmd\":"))
		       ? "is an export, not a backup; use 'aryavarth import'"
		       : NULL;
}

/* The position of a scan in its file. */
struct cursor {
	const struct ary_backup_file *file;
	const struct ary_backup_scan *scan;
	uint64_t lines;
	struct ary_backup_state state; /* of the last Mark; `begin` is that of the last Reset */
};

static enum ary_status verify_line(struct cursor *cursor, const struct ary_line *line,
				   struct ary_error *err)
{
	const struct ary_backup_file *file = cursor->file;
	struct ary_change change = {0};

	if (line->kind != ARY_LINE_WHOLE)
		return ary_fail(err, ARY_CORRUPT, "the line is cut off");
	enum ary_status status = ary_backup_line_read(line->bytes, &change, err);
	if (status != ARY_OK)
		return status;
	if (cursor->scan->map != NULL)
		status = ary_backup_line_read_map(line->bytes, cursor->scan->map, err);
	if (status != ARY_OK && status != ARY_NOT_FOUND)
		return status;
	uint64_t end = line->offset + line->bytes.size;
	cursor->lines++;
	if (change.op == ARY_CHANGE_RESET) {
		cursor->state.begin = end;
		cursor->state.lines_before = cursor->lines;
	}
	if (change.op != ARY_CHANGE_MARK)
		return end < file->size
			       ? ARY_OK
			       : ary_fail(err, ARY_CORRUPT,
					  "the file ends without a Mark, so it is cut off");
	if (file->number > 0 && change.store != file->store)
		return ary_fail(err, ARY_CORRUPT, "the Mark is from another store");
	struct ary_backup_state state = ary_backup_state_of(&change, end);
	if (state.has_offset && change.position.offset != line->offset)
		return ary_fail(err, ARY_CORRUPT,
				"this Mark was saved at byte %" PRIu64 ", so lines before it %s",
				change.position.offset,
				change.position.offset > line->offset ? "are missing"
								      : "were added");
	state.begin = cursor->state.begin;
	state.lines_before = cursor->state.lines_before;
	cursor->state = state;
	if (cursor->scan->found != NULL)
		cursor->scan->found(cursor->scan->context, &state);
	return ARY_OK;
}

static enum ary_status verify_lines(struct cursor *cursor, struct ary_line_reader *reader,
				    struct ary_error *err)
{
	const struct ary_backup_scan *scan = cursor->scan;
	uint64_t to = ary_min_u64(scan->to, cursor->file->size);

	for (;;) {
		struct ary_line line;
		enum ary_status status = ary_line_reader_next(reader, &line, err);

		if (status != ARY_OK || line.kind == ARY_LINE_NONE || line.offset >= to)
			return status;
		if (line.offset < scan->from)
			continue;
		status = verify_line(cursor, &line, err);
		if (status != ARY_OK)
			return ary_error_wrap(err, status, "%s, byte %" PRIu64, cursor->file->name,
					      line.offset);
		ary_console_progress("verifying", line.offset - scan->from, to - scan->from);
	}
}

/* Fails, and says why FILE has no `last` although it has no bad line. HANDLE is the open FILE. */
static enum ary_status explain_end(struct ary_file *handle, const struct ary_backup_file *file,
				   struct ary_error *err)
{
	uint8_t byte;
	size_t got;
	enum ary_status status = ary_file_read_at(handle, file->size, &byte, 1, &got, err);

	if (status != ARY_OK)
		return status;
	return file->size + got == 0
		       ? ary_fail(err, ARY_CORRUPT, "%s is empty", file->name)
		       : ary_fail(err, ARY_IO, "%s could not be read to its end", file->name);
}

enum ary_status ary_backup_file_verify(struct ary_dir *dir, const struct ary_backup_file *file,
				       const struct ary_backup_scan *scan, struct ary_error *err)
{
	struct cursor cursor = {.file = file, .scan = scan};
	struct ary_line_reader reader;
	struct ary_file *handle;
	enum ary_status status = ary_gzip_file_open(dir, file->name, file->size, &handle, err);

	if (status != ARY_OK)
		return status;
	if (file->size == 0) {
		status = explain_end(handle, file, err);
		goto close_file;
	}
	if (scan->from >= file->size)
		goto close_file;
	/* One byte earlier, so that the first line that is read never starts within the range. */
	status = ary_line_reader_open(&reader, handle, file->name, scan->from - (scan->from > 0),
				      file->size, err);
	if (status != ARY_OK)
		goto close_file;
	status = verify_lines(&cursor, &reader, err);
	/* A compressed file can be damaged just after an intact Mark. */
	if (status == ARY_OK && file->is_compressed && file->last.end == 0 && scan->to > file->size)
		status = explain_end(handle, file, err);
	ary_line_reader_close(&reader);
	ary_console_clear_progress();
close_file:
	(void)ary_file_close(handle, NULL);
	return status;
}

enum ary_status ary_backup_file_verify_all(struct ary_dir *dir, const struct ary_backup_file *file,
					   struct ary_error *err)
{
	const struct ary_backup_scan all = {.to = UINT64_MAX};

	return ary_backup_file_verify(dir, file, &all, err);
}

enum ary_status ary_backup_file_read_map(struct ary_dir *dir, const struct ary_backup_file *file,
					 const struct ary_backup_state *state,
					 struct ary_placement_map *out, struct ary_error *err)
{
	struct ary_buf text = {.size = 0};
	const struct ary_backup_scan scan = {.from = state->begin, .to = state->end, .map = &text};
	enum ary_status status = ary_backup_file_verify(dir, file, &scan, err);

	*out = (struct ary_placement_map){.count = 0};
	if (status == ARY_OK && text.size > 0)
		status = ary_placement_map_read(ary_buf_view(&text), out, err);
	ary_buf_release(&text);
	return status;
}
