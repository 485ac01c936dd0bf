/* SPDX-License-Identifier: MIT */
/* Byte strings: a borrowed view, and a growing buffer that owns its bytes. */
#ifndef ARY_BASE_BYTES_H
#define ARY_BASE_BYTES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/attr.h"

/* Borrows SIZE bytes at DATA; DATA may be NULL when SIZE is 0. */
struct ary_bytes {
	const uint8_t *data;
	size_t size;
};

/* As struct ary_bytes, but the borrower may write the bytes. */
struct ary_span {
	uint8_t *data;
	size_t size;
};

/* A view of a C string without its terminator. */
static inline struct ary_bytes ary_bytes_of(const char *text)
{
	return (struct ary_bytes){.data = (const uint8_t *)text, .size = strlen(text)};
}

static inline bool ary_bytes_equal(struct ary_bytes a, struct ary_bytes b)
{
	return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

/* Compares byte by byte; a prefix comes before a longer string. Returns a negative number, 0 or a
 * positive number. */
int ary_bytes_compare(struct ary_bytes a, struct ary_bytes b);

/* Whether BYTES equal TEXT, ignoring the case of ASCII letters. */
bool ary_bytes_are_caseless(struct ary_bytes bytes, const char *text);

/* Returns BYTES without their first SIZE bytes. SIZE must be at most BYTES.size. The result borrows
 * from BYTES. */
static inline struct ary_bytes ary_bytes_skip(struct ary_bytes bytes, size_t size)
{
	return (struct ary_bytes){.data = bytes.data + size, .size = bytes.size - size};
}

/* Returns BYTES without the blanks (spaces and tabs) at both ends. The result
 * borrows from BYTES. */
struct ary_bytes ary_bytes_trim(struct ary_bytes bytes);

/* Returns BYTES without leading JSON white space (space, tab, newline, carriage return). The result
 * borrows from BYTES. */
struct ary_bytes ary_bytes_skip_space(struct ary_bytes bytes);

/* Returns BYTES without the byte order mark (U+FEFF) that some editors write before the first line.
 * The result borrows from BYTES. */
struct ary_bytes ary_bytes_skip_bom(struct ary_bytes bytes);

/* Whether BYTES begin as UTF-16 text does: with its byte order mark, or with an ASCII character. */
bool ary_bytes_are_utf16(struct ary_bytes bytes);

#define ARY_UTF16_HINT "convert it first with iconv -f UTF-16 -t UTF-8"

/* Returns the part of BYTES before the first SEPARATOR, or all of BYTES if there is none. *REST_OUT
 * is the part after the SEPARATOR, or empty. Both borrow from BYTES. */
struct ary_bytes ary_bytes_cut(struct ary_bytes bytes, char separator, struct ary_bytes *rest_out);

/* Whether all bytes are printable ASCII, 0x20 to 0x7e. */
bool ary_bytes_printable(struct ary_bytes bytes);

bool ary_bytes_start_with(struct ary_bytes bytes, struct ary_bytes prefix);

enum { ARY_EDIT_BYTES_MAX = 32 };

/* Damerau-Levenshtein distance: how many insertions, deletions, substitutions and swaps of adjacent
 * bytes turn A into B. Both have at most ARY_EDIT_BYTES_MAX bytes. */
size_t ary_bytes_edit_distance(struct ary_bytes a, struct ary_bytes b);

/* A growing buffer. Owns `capacity` bytes at `data`, of which `size` are in use. All zero is a
 * valid empty buffer. The capacity at least doubles when it grows, so appending n bytes costs
 * O(n). */
struct ary_buf {
	uint8_t *data;
	size_t size;
	size_t capacity;
};

/* Makes room for MORE additional bytes. False: out of memory, the buffer is as it was. */
ARY_MUST_CHECK bool ary_buf_reserve(struct ary_buf *buf, size_t more);

/* Copies BYTES to the end. False: out of memory, the buffer is as it was. */
ARY_MUST_CHECK bool ary_buf_append(struct ary_buf *buf, struct ary_bytes bytes);

/* Appends a NUL byte, which counts in `size`. False: out of memory, the buffer is as it was. */
ARY_MUST_CHECK static inline bool ary_buf_append_nul(struct ary_buf *buf)
{
	return ary_buf_append(buf, (struct ary_bytes){.data = (const uint8_t *)"", .size = 1});
}

/* Appends text made from FORMAT, without a terminator. False: out of memory, or the text cannot be
 * formatted; the buffer is as it was. */
ARY_MUST_CHECK bool ary_buf_printf(struct ary_buf *buf, const char *format, ...) ARY_PRINTF(2, 3);

/* The exclusive end of a prefix scan: sets OUT to the smallest byte string that is greater than all
 * strings that begin with PREFIX. OUT is empty if there is no such string. False: out of memory. */
ARY_MUST_CHECK bool ary_bytes_prefix_end(struct ary_bytes prefix, struct ary_buf *out);

/* Returns a view of the bytes in BUF, borrowed until BUF changes. */
struct ary_bytes ary_buf_view(const struct ary_buf *buf);

/* Returns the memory of BUF as an owned buffer of size 0. BUF has no memory afterwards. */
static inline struct ary_buf ary_buf_take(struct ary_buf *buf)
{
	struct ary_buf taken = {.data = buf->data, .capacity = buf->capacity};

	*buf = (struct ary_buf){0};
	return taken;
}

/* Frees the bytes; BUF is then empty and can be used again. Most buffers of a request are empty, so
 * this is inline and skips free() for them. */
static inline void ary_buf_release(struct ary_buf *buf)
{
	if (buf->data != NULL)
		free(buf->data);
	*buf = (struct ary_buf){0};
}

#endif
