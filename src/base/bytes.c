/* SPDX-License-Identifier: MIT */
#include "base/bytes.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/charclass.h"
#include "base/check.h"
#include "base/simd/portable.h"
#include "base/memory/pressure.h"
#include "base/number.h"

enum { FIRST_CAPACITY_BYTES = 64 };

int ary_bytes_compare(struct ary_bytes a, struct ary_bytes b)
{
	size_t common = a.size < b.size ? a.size : b.size;
	int order = common == 0 ? 0 : memcmp(a.data, b.data, common);

	if (order != 0)
		return order;
	return (a.size > b.size) - (a.size < b.size);
}

bool ary_bytes_are_caseless(struct ary_bytes bytes, const char *text)
{
	return bytes.size == strlen(text) &&
	       (bytes.size == 0 || strncasecmp((const char *)bytes.data, text, bytes.size) == 0);
}

struct ary_bytes ary_bytes_trim(struct ary_bytes bytes)
{
	while (bytes.size > 0 && ary_byte_is_blank(bytes.data[0]))
		bytes = ary_bytes_skip(bytes, 1);
	while (bytes.size > 0 && ary_byte_is_blank(bytes.data[bytes.size - 1]))
		bytes.size--;
	return bytes;
}

struct ary_bytes ary_bytes_skip_space(struct ary_bytes bytes)
{
	while (bytes.size > 0 && (bytes.data[0] == ' ' || bytes.data[0] == '\t' ||
				  bytes.data[0] == '\r' || bytes.data[0] == '\n'))
		bytes = ary_bytes_skip(bytes, 1);
	return bytes;
}

struct ary_bytes ary_bytes_skip_bom(struct ary_bytes bytes)
{
	const struct ary_bytes bom = {(const uint8_t *)"\xef\xbb\xbf", 3};

	return ary_bytes_start_with(bytes, bom) ? ary_bytes_skip(bytes, bom.size) : bytes;
}

bool ary_bytes_are_utf16(struct ary_bytes bytes)
{
	if (bytes.size < 2)
		return false;
	unsigned first = bytes.data[0], second = bytes.data[1];
	if (first == 0 || second == 0)
		return first + second > 0 && first + second < 0x80;
	return (first == 0xff && second == 0xfe) || (first == 0xfe && second == 0xff);
}

struct ary_bytes ary_bytes_cut(struct ary_bytes bytes, char separator, struct ary_bytes *rest_out)
{
	const uint8_t *at;
	size_t size, rest;

	if (bytes.size == 0) {
		*rest_out = bytes;
		return bytes;
	}
	at = memchr(bytes.data, separator, bytes.size);
	size = at != NULL ? (size_t)(at - bytes.data) : bytes.size;
	rest = at != NULL ? size + 1 : size;
	*rest_out = ary_bytes_skip(bytes, rest);
	return (struct ary_bytes){bytes.data, size};
}

static bool is_printable_chunk(const uint8_t *data)
{
	const ary_chunk chunk = ary_chunk_load(data);

	return !ary_chunk_any((ary_chunk)((chunk < 0x20) | (chunk > 0x7e)));
}

bool ary_bytes_printable(struct ary_bytes bytes)
{
	if (bytes.size >= ARY_CHUNK_BYTES) {
		/* The last chunk may overlap the one before it. */
		const size_t last = bytes.size - ARY_CHUNK_BYTES;

		for (size_t i = 0; i < last; i += ARY_CHUNK_BYTES) {
			if (!is_printable_chunk(bytes.data + i))
				return false;
		}
		return is_printable_chunk(bytes.data + last);
	}
	for (size_t i = 0; i < bytes.size; i++) {
		if (bytes.data[i] < 0x20 || bytes.data[i] > 0x7e)
			return false;
	}
	return true;
}

bool ary_bytes_start_with(struct ary_bytes bytes, struct ary_bytes prefix)
{
	if (bytes.size < prefix.size)
		return false;
	bytes.size = prefix.size;
	return ary_bytes_equal(bytes, prefix);
}

static bool is_swapped(struct ary_bytes a, struct ary_bytes b, size_t i, size_t j)
{
	return i > 1 && j > 1 && a.data[i - 1] == b.data[j - 2] && a.data[i - 2] == b.data[j - 1];
}

size_t ary_bytes_edit_distance(struct ary_bytes a, struct ary_bytes b)
{
	size_t steps[ARY_EDIT_BYTES_MAX + 1][ARY_EDIT_BYTES_MAX + 1];

	ARY_CHECK(a.size <= ARY_EDIT_BYTES_MAX && b.size <= ARY_EDIT_BYTES_MAX);
	for (size_t i = 0; i <= a.size; i++) {
		for (size_t j = 0; j <= b.size; j++) {
			if (i == 0 || j == 0) {
				steps[i][j] = i + j;
				continue;
			}
			steps[i][j] = steps[i - 1][j - 1] + (a.data[i - 1] != b.data[j - 1]);
			steps[i][j] = ary_min_u64(steps[i][j], steps[i - 1][j] + 1);
			steps[i][j] = ary_min_u64(steps[i][j], steps[i][j - 1] + 1);
			if (is_swapped(a, b, i, j))
				steps[i][j] = ary_min_u64(steps[i][j], steps[i - 2][j - 2] + 1);
		}
	}
	return steps[a.size][b.size];
}

bool ary_buf_reserve(struct ary_buf *buf, size_t more)
{
	size_t capacity = buf->capacity;
	size_t needed;
	uint8_t *data;

	if (more <= capacity - buf->size)
		return true;
	/* No object is larger than PTRDIFF_MAX, so doubling the capacity cannot overflow. */
	if (more > PTRDIFF_MAX - buf->size)
		return false;
	needed = buf->size + more;
	capacity = ary_pressure_next_capacity(capacity);
	if (capacity < FIRST_CAPACITY_BYTES)
		capacity = FIRST_CAPACITY_BYTES;
	if (capacity < needed)
		capacity = needed;
	data = ary_try_realloc(buf->data, capacity);
	if (data == NULL)
		return false;
	buf->data = data;
	buf->capacity = capacity;
	return true;
}

bool ary_buf_append(struct ary_buf *buf, struct ary_bytes bytes)
{
	if (bytes.size == 0)
		return true;
	if (!ary_buf_reserve(buf, bytes.size))
		return false;
	memcpy(buf->data + buf->size, bytes.data, bytes.size);
	buf->size += bytes.size;
	return true;
}

/* Returns the length of the formatted text; negative: it cannot be formatted. */
ARY_PRINTF(1, 0)
static int measure(const char *format, va_list values)
{
	va_list copy;
	int size;

	va_copy(copy, values);
	size = vsnprintf(NULL, 0, format, copy);
	va_end(copy);
	return size;
}

bool ary_buf_printf(struct ary_buf *buf, const char *format, ...)
{
	va_list values;
	bool done = false;
	int size;

	va_start(values, format);
	size = measure(format, values);
	/* One byte more, because vsnprintf always writes its terminator. */
	if (size >= 0 && ary_buf_reserve(buf, (size_t)size + 1)) {
		vsnprintf((char *)buf->data + buf->size, (size_t)size + 1, format, values);
		buf->size += (size_t)size;
		done = true;
	}
	va_end(values);
	return done;
}

bool ary_bytes_prefix_end(struct ary_bytes prefix, struct ary_buf *out)
{
	while (prefix.size > 0 && prefix.data[prefix.size - 1] == 0xff)
		prefix.size--;
	out->size = 0;
	if (prefix.size == 0)
		return true;
	if (!ary_buf_append(out, prefix))
		return false;
	out->data[out->size - 1]++;
	return true;
}

struct ary_bytes ary_buf_view(const struct ary_buf *buf)
{
	return (struct ary_bytes){.data = buf->data, .size = buf->size};
}
