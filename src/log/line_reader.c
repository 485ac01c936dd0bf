/* SPDX-License-Identifier: MIT */
#include "log/line_reader.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "log/record.h"

/* The size of one read. Small enough that the bytes are still in the processor's cache when their
 * lines are decoded. */
enum { CHUNK_BYTES = 256 * 1024 };

/* The size of one read in the backward search for the last line. Small, because that line is
 * usually at the very end of the file. */
enum { END_BYTES = 4096 };

/* The reads that skip a line double until they reach this size. */
enum { SKIP_BYTES = 64 * 1024 };

/* Reads SIZE bytes at file OFFSET to position AT of READER's buffer. The bytes must be within the
 * file. */
static enum ary_status read_into_window(struct ary_line_reader *reader, uint64_t offset, size_t at,
					size_t size, struct ary_error *err)
{
	uint8_t *data = reader->data + at;
	size_t got = 0;

	enum ary_status status =
		reader->is_cached_only
			? ary_file_read_cached(reader->file, offset, data, size, &got, err)
			: ary_file_read_at(reader->file, offset, data, size, &got, err);
	if (status == ARY_OK && got < size)
		return ary_fail(err, ARY_IO, "%s: became shorter while it was read", reader->name);
	return status;
}

/* Sets `file_bytes` to the end of the last line. Of the newlines at the end of the file, only the
 * first belongs to that line; the rest were preallocated. */
static enum ary_status find_end_of_lines(struct ary_line_reader *reader, struct ary_error *err)
{
	uint64_t end = reader->file_bytes;
	size_t length = 0; /* the size of the block read last, without its trailing newlines */

	while (end > reader->data_offset && length == 0) {
		uint64_t left = end - reader->data_offset;

		length = left < END_BYTES ? (size_t)left : END_BYTES;
		end -= length;
		enum ary_status status = read_into_window(reader, end, 0, length, err);
		if (status != ARY_OK)
			return status;
		while (length > 0 && reader->data[length - 1] == '\n')
			length--;
	}
	end += length;
	if (length > 0 && end < reader->file_bytes)
		end++;
	reader->file_bytes = end;
	return ARY_OK;
}

enum ary_status ary_line_reader_open_cached(struct ary_line_reader *reader, struct ary_file *file,
					    const char *name, uint64_t offset, uint64_t end,
					    struct ary_error *err)
{
	/* A short range, such as a few new records, gets a buffer of just its size. */
	size_t capacity = end > offset && end - offset < CHUNK_BYTES ? (size_t)(end - offset)
								     : CHUNK_BYTES;
	uint8_t *data = ary_try_alloc(capacity);
	if (data == NULL) {
		ary_fail(err, ARY_NO_MEMORY, "%s: no memory to read it", name);
		return ARY_NO_MEMORY;
	}
	*reader = (struct ary_line_reader){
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

enum ary_status ary_line_reader_open(struct ary_line_reader *reader, struct ary_file *file,
				     const char *name, uint64_t offset, uint64_t end,
				     struct ary_error *err)
{
	uint64_t file_bytes;

	enum ary_status status = ary_file_size(file, &file_bytes, err);
	uint64_t bytes = offset > end ? offset : end;

	if (status == ARY_OK && file_bytes < bytes)
		status = ary_fail(err, ARY_IO, "%s: ends before offset %" PRIu64, name, bytes);
	if (status == ARY_OK)
		status = ary_line_reader_open_cached(reader, file, name, offset, end, err);
	if (status != ARY_OK)
		return status;
	reader->is_cached_only = false;
	if (end > 0)
		return ARY_OK;
	reader->file_bytes = file_bytes;
	status = find_end_of_lines(reader, err);
	if (status != ARY_OK)
		ary_line_reader_close(reader);
	return status;
}

void ary_line_reader_close(struct ary_line_reader *reader)
{
	free(reader->data);
}

/* The capacity for the next read. Lines that are too long (ARY_LINE_LONG) are discarded, so it
 * stays within twice the longest valid line. Where memory is short, it shrinks after a long
 * line. */
static size_t wanted_capacity(const struct ary_line_reader *reader)
{
	size_t capacity = reader->capacity;

	if (capacity - reader->size < ary_min_u64(reader->size, CHUNK_BYTES / 2))
		return ary_pressure_next_capacity(capacity);
	if (capacity > ARY_PRESSURE_BLOCK_BYTES && reader->size <= CHUNK_BYTES &&
	    ary_pressure_applies())
		return 2 * (size_t)CHUNK_BYTES;
	return capacity;
}

/* Moves the unread bytes to the front of the read buffer, and resizes the buffer. */
static enum ary_status make_room(struct ary_line_reader *reader, struct ary_error *err)
{
	size_t rest = reader->size - reader->start;

	memmove(reader->data, reader->data + reader->start, rest);
	reader->data_offset += reader->start;
	reader->searched -= reader->start;
	reader->start = 0;
	reader->size = rest;
	size_t capacity = wanted_capacity(reader);
	if (capacity == reader->capacity)
		return ARY_OK;
	uint8_t *data = ary_try_realloc(reader->data, capacity);
	if (data == NULL)
		return ary_fail(err, ARY_NO_MEMORY,
				"%s: no memory to read a line at offset %" PRIu64, reader->name,
				reader->data_offset);
	reader->data = data;
	reader->capacity = capacity;
	return ARY_OK;
}

/* Reads more of the file into the window. */
static enum ary_status fill(struct ary_line_reader *reader, struct ary_error *err)
{
	enum ary_status status = make_room(reader, err);
	if (status != ARY_OK)
		return status;
	uint64_t offset = reader->data_offset + reader->size;
	uint64_t left = reader->file_bytes - offset;
	/* The rest of a buffer that has grown stays untouched, and so takes no memory. */
	size_t room = (size_t)ary_min_u64(reader->capacity - reader->size, CHUNK_BYTES);
	size_t size = left < room ? (size_t)left : room;
	status = read_into_window(reader, offset, reader->size, size, err);
	if (status == ARY_OK)
		reader->size += size;
	return status;
}

/* Moves `searched` past the next newline in the window. False: there is none. */
static inline bool find_newline(struct ary_line_reader *reader)
{
	const uint8_t *newline =
		memchr(reader->data + reader->searched, '\n', reader->size - reader->searched);
	reader->searched = newline != NULL ? (size_t)(newline - reader->data) + 1 : reader->size;
	return newline != NULL;
}

enum ary_status ary_line_reader_next(struct ary_line_reader *reader, struct ary_line *out,
				     struct ary_error *err)
{
	uint64_t offset = reader->data_offset + reader->start;
	bool is_long = false;

	for (;;) {
		bool has_newline = find_newline(reader);
		size_t size = reader->searched - reader->start;
		is_long = is_long || size > ARY_RECORD_LINE_BYTES_MAX;
		if (has_newline || reader->data_offset + reader->size == reader->file_bytes) {
			enum ary_line_kind rest = size > 0 ? ARY_LINE_CUT : ARY_LINE_NONE;
			enum ary_line_kind kind = has_newline ? ARY_LINE_WHOLE : rest;
			*out = (struct ary_line){
				.kind = is_long ? ARY_LINE_LONG : kind,
				.offset = offset,
				.bytes = {reader->data + reader->start, size},
			};
			reader->start = reader->searched;
			return ARY_OK;
		}
		/* Discard the bytes of an overlong line. */
		if (is_long)
			reader->start = reader->searched;
		enum ary_status status = fill(reader, err);
		if (status != ARY_OK)
			return status;
	}
}

/* Doubles the buffer if there is memory, and drops its bytes, which realloc would copy. */
static void replace_buffer(struct ary_line_reader *reader)
{
	uint8_t *data = ary_try_alloc(2 * reader->capacity);
	if (data == NULL)
		return;
	free(reader->data);
	reader->data = data;
	reader->capacity *= 2;
}

enum ary_status ary_line_reader_skip(struct ary_line_reader *reader, bool *has_newline_out,
				     struct ary_error *err)
{
	for (;;) {
		*has_newline_out = find_newline(reader);
		reader->start = reader->searched;
		if (*has_newline_out || reader->data_offset + reader->size == reader->file_bytes)
			return ARY_OK;
		if (reader->size > 0 && reader->capacity < SKIP_BYTES)
			replace_buffer(reader);
		enum ary_status status = fill(reader, err);
		if (status != ARY_OK)
			return status;
	}
}

void ary_line_reader_seek_back(struct ary_line_reader *reader, uint64_t offset)
{
	/* If OFFSET is no longer in the buffer, read from there again. That is rare: callers seek
	 * back over one line or one atomic batch, and most batches fit. */
	if (offset < reader->data_offset) {
		reader->data_offset = offset;
		reader->size = 0;
	}
	reader->start = (size_t)(offset - reader->data_offset);
	reader->searched = reader->start;
}
