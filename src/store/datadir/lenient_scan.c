/* SPDX-License-Identifier: MIT */
#include "store/datadir/lenient_scan.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"

enum { WINDOW_BYTES = 2 * ARY_RECORD_LINE_BYTES_MAX, SHORT_READ_BYTES = 256 * 1024 };

/* The smallest unit in which a disk fails to read. */
enum { BLOCK_BYTES = 4096 };

/* Every line that this program writes begins with `start_text`, and its checksum trailer begins
 * with `crc_text`. */
static const char start_text[] = "{\"seq\":";
static const char crc_text[] = ",\"crc\":\"";

enum {
	START_BYTES = sizeof(start_text) - 1,
	CRC_BYTES = sizeof(crc_text) - 1,
	/* A value's metadata may contain text that looks like a checksum trailer, so up to this
	 * many matches are tried. */
	TRAILERS_MAX = 4,
};

/* Returns the bytes in SCAN's read buffer from the file offset `scan->at` on. */
static struct ary_bytes rest_of(const struct ary_lenient_scan *scan)
{
	size_t used = (size_t)(scan->at - scan->data_offset);
	return (struct ary_bytes){scan->data + used, scan->size - used};
}

/* Reads SIZE bytes at OFFSET, which are within the file. After an I/O error it retries block by
 * block, and fills unreadable blocks with zeros. */
static enum ary_status read_bytes(struct ary_file *file, uint64_t offset, uint8_t *out, size_t size,
				  struct ary_error *err)
{
	size_t got = 0;
	enum ary_status status = ary_file_read_at(file, offset, out, size, &got, err);
	if (status == ARY_OK && got < size)
		return ary_fail(err, ARY_IO, "a segment became shorter while it was read");
	for (size_t at = 0; status == ARY_IO && at < size; at += got) {
		size_t block = BLOCK_BYTES - (size_t)((offset + at) % BLOCK_BYTES);
		block = block < size - at ? block : size - at;
		enum ary_status read =
			ary_file_read_at(file, offset + at, out + at, block, &got, err);
		if (read != ARY_OK && read != ARY_IO)
			return read;
		if (read != ARY_OK || got < block)
			memset(out + at, 0, block);
		got = block;
	}
	return status == ARY_IO ? ARY_OK : status;
}

/* Whether the window holds the whole line at `at`, or the rest of the file. Without
 * `has_short_window`, that line is taken to have the maximum length. */
static bool is_filled(const struct ary_lenient_scan *scan)
{
	struct ary_bytes rest = rest_of(scan);
	return rest.size >= ARY_RECORD_LINE_BYTES_MAX ||
	       scan->at + rest.size == ary_segment_bytes(scan->segment) ||
	       (scan->has_short_window && memchr(rest.data, '\n', rest.size) != NULL);
}

static enum ary_status fill(struct ary_lenient_scan *scan, struct ary_error *err)
{
	if (scan->data == NULL)
		scan->data = ary_try_alloc(WINDOW_BYTES);
	if (scan->data == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read a segment");
	while (!is_filled(scan)) {
		struct ary_bytes rest = rest_of(scan);
		uint64_t offset = scan->at + rest.size;
		size_t room = scan->has_short_window ? SHORT_READ_BYTES : WINDOW_BYTES - rest.size;
		size_t wanted =
			(size_t)ary_min_u64(ary_segment_bytes(scan->segment) - offset, room);
		memmove(scan->data, rest.data, rest.size);
		scan->data_offset = scan->at;
		scan->size = rest.size;
		enum ary_status status = read_bytes(ary_segment_file(scan->segment), offset,
						    scan->data + rest.size, wanted, err);
		if (status != ARY_OK)
			return status;
		scan->size += wanted;
	}
	return ARY_OK;
}

/* Decodes LINE, which ends with a newline. CORRUPT if LINE is not intact. */
static enum ary_status decode(struct ary_lenient_scan *scan, struct ary_bytes line,
			      struct ary_lenient_line *out)
{
	struct ary_record record;
	enum ary_status status = ary_record_decode(line, &scan->scratch, &record, NULL);
	if (status != ARY_OK)
		return status;
	*out = (struct ary_lenient_line){scan->at, (uint32_t)line.size, line, record};
	return ARY_OK;
}

/* Decodes a line at the start of BYTES whose final newline is missing or damaged. Fails with
 * CORRUPT if no otherwise intact line begins there. */
static enum ary_status decode_unterminated(struct ary_lenient_scan *scan, struct ary_bytes bytes,
					   struct ary_lenient_line *out)
{
	size_t from = 0;
	for (int i = 0; i < TRAILERS_MAX; i++) {
		const uint8_t *crc =
			bytes.size < from
				? NULL
				: memmem(bytes.data + from, bytes.size - from, crc_text, CRC_BYTES);
		if (crc == NULL)
			return ARY_CORRUPT;
		from = (size_t)(crc - bytes.data) + ARY_RECORD_TRAILER_BYTES - 1;
		if (from > bytes.size)
			return ARY_CORRUPT;
		scan->line.size = 0;
		if (!ary_buf_append(&scan->line, (struct ary_bytes){bytes.data, from}) ||
		    !ary_buf_append(&scan->line, ary_bytes_of("\n")))
			return ARY_NO_MEMORY;
		enum ary_status status = decode(scan, ary_buf_view(&scan->line), out);
		if (status != ARY_CORRUPT)
			return status;
	}
	return ARY_CORRUPT;
}

/* Decodes the line at the start of REST, and advances past it. CORRUPT if no intact line begins
 * there. */
static enum ary_status next_line(struct ary_lenient_scan *scan, struct ary_bytes rest,
				 struct ary_lenient_line *out)
{
	if (rest.data[0] != '{')
		return ARY_CORRUPT;
	if (rest.size > ARY_RECORD_LINE_BYTES_MAX)
		rest.size = ARY_RECORD_LINE_BYTES_MAX;
	const uint8_t *newline = memchr(rest.data, '\n', rest.size);
	enum ary_status status = ARY_CORRUPT;
	if (newline != NULL) {
		rest.size = (size_t)(newline - rest.data) + 1;
		status = decode(scan, rest, out);
		if (status == ARY_OK)
			scan->at += rest.size;
	}
	if (status != ARY_CORRUPT)
		return status;
	status = decode_unterminated(scan, rest, out);
	if (status != ARY_OK)
		return status;
	size_t size = out->size - 1;
	/* The line is intact but lacks its newline. Skip the damaged byte in the newline's place,
	 * unless it is a `{`, which begins the next line. */
	scan->at += size < rest.size && rest.data[size] != '{' ? size + 1 : size;
	return ARY_OK;
}

/* Returns how many bytes of REST come before the next position where a line may begin. REST is not
 * empty. IS_AT_EOF: the file ends after REST. */
static size_t damage_size(struct ary_bytes rest, bool is_at_eof)
{
	size_t size = 0;
	while (size < rest.size && rest.data[size] == '\n')
		size++;
	if (size > 0)
		return size;
	const uint8_t *newline = memchr(rest.data, '\n', rest.size);
	size_t end = newline == NULL ? rest.size : (size_t)(newline - rest.data) + 1;
	if (end <= START_BYTES)
		return end;
	const uint8_t *start = memmem(rest.data + 1, end - 1, start_text, START_BYTES);
	if (start != NULL)
		return (size_t)(start - rest.data);
	/* If more bytes follow REST, its last START_BYTES may be the start of an intact line. Leave
	 * them for the next call. */
	return newline != NULL || is_at_eof ? end : end - START_BYTES;
}

enum ary_status ary_lenient_scan_next(struct ary_lenient_scan *scan, bool *found_out,
				      struct ary_lenient_line *out, struct ary_error *err)
{
	uint64_t file_bytes = ary_segment_bytes(scan->segment);
	*found_out = false;
	while (scan->at < file_bytes) {
		enum ary_status status = fill(scan, err);
		if (status != ARY_OK)
			return status;
		struct ary_bytes rest = rest_of(scan);
		ARY_CHECK(rest.data != NULL && rest.size > 0);
		status = next_line(scan, rest, out);
		*found_out = status == ARY_OK;
		if (status == ARY_OK)
			return ARY_OK;
		rest.size = damage_size(rest, scan->at + rest.size == file_bytes);
		bool continues =
			status == ARY_CORRUPT &&
			(scan->on_damage == NULL || scan->on_damage(scan->context, scan->at, rest));
		if (!continues)
			return ary_fail(err, ARY_NO_MEMORY, "no memory to read a segment");
		scan->at += rest.size;
	}
	return ARY_OK;
}

void ary_lenient_scan_release(struct ary_lenient_scan *scan)
{
	free(scan->data);
	ary_buf_release(&scan->line);
	ary_buf_release(&scan->scratch);
}
