/* SPDX-License-Identifier: MIT */
#include "log/line_reader.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "log/record.h"

/* So much is read at once. It is still in the processor's cache when its lines are decoded. */
enum { CHUNK_BYTES = 256 * 1024 };

/* So much of the end of the file is read at once. Mostly nothing follows the last line. */
enum { END_BYTES = 4096 };

/* Reads SIZE bytes at OFFSET, which are within the file, to position AT of the window. */
static enum ary_status read_on(struct ary_lines *lines, uint64_t offset, size_t at, size_t size,
			       struct ary_error *err)
{
	uint8_t *data = lines->data + at;
	size_t got = 0;

	enum ary_status status =
		lines->is_cached_only
			? ary_file_read_cached(lines->file, offset, data, size, &got, err)
			: ary_file_read_at(lines->file, offset, data, size, &got, err);
	if (status == ARY_OK && got < size)
		return ary_fail(err, ARY_IO, "%s: became shorter while it was read", lines->name);
	return status;
}

/* Sets the end after the last line. Its newline is the first of those at the end of the file. The
 * others were preallocated. */
static enum ary_status find_end_of_lines(struct ary_lines *lines, struct ary_error *err)
{
	uint64_t end = lines->file_bytes;
	size_t kept = 0; /* size of the last block without its newlines at the end */

	while (end > lines->data_offset && kept == 0) {
		uint64_t left = end - lines->data_offset;

		kept = left < END_BYTES ? (size_t)left : END_BYTES;
		end -= kept;
		enum ary_status status = read_on(lines, end, 0, kept, err);
		if (status != ARY_OK)
			return status;
		while (kept > 0 && lines->data[kept - 1] == '\n')
			kept--;
	}
	end += kept;
	if (kept > 0 && end < lines->file_bytes)
		end++;
	lines->file_bytes = end;
	return ARY_OK;
}

enum ary_status ary_lines_open_cached(struct ary_lines *lines, struct ary_file *file,
				      const char *name, uint64_t offset, uint64_t end,
				      struct ary_error *err)
{
	/* A reader of a few new lines needs no more room than they take. */
	size_t capacity = end > offset && end - offset < CHUNK_BYTES ? (size_t)(end - offset)
								     : CHUNK_BYTES;
	uint8_t *data = ary_try_alloc(capacity);
	if (data == NULL) {
		ary_fail(err, ARY_NO_MEMORY, "%s: no memory to read it", name);
		return ARY_NO_MEMORY;
	}
	*lines = (struct ary_lines){
		.file = file,
		.name = name,
		.file_bytes = end,
		.data_offset = offset,
		.data = data,
		.capacity = capacity,
		.is_cached_only = true,
	};
	return ARY_OK;
}

enum ary_status ary_lines_open(struct ary_lines *lines, struct ary_file *file, const char *name,
			       uint64_t offset, uint64_t end, struct ary_error *err)
{
	uint64_t file_bytes;

	enum ary_status status = ary_file_size(file, &file_bytes, err);
	uint64_t bytes = offset > end ? offset : end;

	if (status == ARY_OK && file_bytes < bytes)
		status = ary_fail(err, ARY_IO, "%s: ends before offset %" PRIu64, name, bytes);
	if (status == ARY_OK)
		status = ary_lines_open_cached(lines, file, name, offset, end, err);
	if (status != ARY_OK)
		return status;
	lines->is_cached_only = false;
	if (end > 0)
		return ARY_OK;
	lines->file_bytes = file_bytes;
	status = find_end_of_lines(lines, err);
	if (status != ARY_OK)
		ary_lines_close(lines);
	return status;
}

void ary_lines_close(struct ary_lines *lines)
{
	free(lines->data);
}

/* Moves the rest of the window to its front, and doubles the window if the rest fills more than
 * half of it. Long lines are not kept, so it never has more than twice the bytes of the longest. */
static enum ary_status make_room(struct ary_lines *lines, struct ary_error *err)
{
	size_t rest = lines->size - lines->start;

	memmove(lines->data, lines->data + lines->start, rest);
	lines->data_offset += lines->start;
	lines->searched -= lines->start;
	lines->start = 0;
	lines->size = rest;
	if (rest <= lines->capacity / 2)
		return ARY_OK;
	uint8_t *data = ary_try_realloc(lines->data, lines->capacity * 2);
	if (data == NULL)
		return ary_fail(err, ARY_NO_MEMORY,
				"%s: no memory to read a line at offset %" PRIu64, lines->name,
				lines->data_offset);
	lines->data = data;
	lines->capacity *= 2;
	return ARY_OK;
}

/* Reads more of the file into the window. */
static enum ary_status fill(struct ary_lines *lines, struct ary_error *err)
{
	enum ary_status status = make_room(lines, err);
	if (status != ARY_OK)
		return status;
	uint64_t offset = lines->data_offset + lines->size;
	uint64_t left = lines->file_bytes - offset;
	size_t room = lines->capacity - lines->size;
	size_t size = left < room ? (size_t)left : room;
	status = read_on(lines, offset, lines->size, size, err);
	if (status == ARY_OK)
		lines->size += size;
	return status;
}

enum ary_status ary_lines_next(struct ary_lines *lines, struct ary_line *out, struct ary_error *err)
{
	uint64_t offset = lines->data_offset + lines->start;
	bool is_long = false;

	for (;;) {
		const uint8_t *newline =
			memchr(lines->data + lines->searched, '\n', lines->size - lines->searched);
		lines->searched = newline != NULL ? (size_t)(newline - lines->data) + 1
						  : lines->size;
		size_t size = lines->searched - lines->start;
		is_long = is_long || size > ARY_RECORD_LINE_BYTES_MAX;
		if (newline != NULL || lines->data_offset + lines->size == lines->file_bytes) {
			enum ary_line_kind rest = size > 0 ? ARY_LINE_CUT : ARY_LINE_NONE;
			enum ary_line_kind kind = newline != NULL ? ARY_LINE_WHOLE : rest;
			*out = (struct ary_line){
				.kind = is_long ? ARY_LINE_LONG : kind,
				.offset = offset,
				.bytes = {lines->data + lines->start, size},
			};
			lines->start = lines->searched;
			return ARY_OK;
		}
		/* The bytes of a long line are not kept. */
		if (is_long)
			lines->start = lines->searched;
		enum ary_status status = fill(lines, err);
		if (status != ARY_OK)
			return status;
	}
}

void ary_lines_go_back(struct ary_lines *lines, uint64_t offset)
{
	/* What the window has lost is read again. It holds most batches whole. */
	if (offset < lines->data_offset) {
		lines->data_offset = offset;
		lines->size = 0;
	}
	lines->start = (size_t)(offset - lines->data_offset);
	lines->searched = lines->start;
}
