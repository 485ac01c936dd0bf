/* SPDX-License-Identifier: MIT */
#include "change/object_splitter.h"

#include "log/json_string.h"

enum { BOM_FIRST = 0xef /* first byte of a UTF-8 byte order mark */ };

/* Scans TEXT inside a JSON string, through the next quote, backslash or control character. Returns
 * the number of bytes consumed. */
static size_t scan_string(struct ary_object_scan *scan, struct ary_bytes text)
{
	size_t size = scan->is_escaped && text.data[0] != '\n';

	scan->is_escaped = false;
	size += ary_json_string_plain_span(text.data + size, text.size - size);
	if (size == text.size)
		return size;
	scan->is_escaped = text.data[size] == '\\';
	scan->is_in_string = text.data[size] != '"';
	/* A JSON string cannot contain a newline, so a newline ends the scan. */
	scan->has_ended = text.data[size] == '\n';
	return size + 1;
}

/* Whether a `{` at the scan's position belongs to the current JSON object. If not, it begins the
 * next object. */
static bool may_begin(const struct ary_object_scan *scan)
{
	if (scan->depth == 0)
		return !scan->has_object;
	return scan->last == ':' || scan->last == '[' || (scan->last == ',' && scan->depth > 1);
}

/* Scans BYTE, which is not inside a JSON string. Returns false if the scan has ended; BYTE is then
 * not consumed. */
static bool take_byte(struct ary_object_scan *scan, uint8_t byte)
{
	switch (byte) {
	case '\n':
		scan->has_ended = scan->depth == 0;
		scan->newlines += scan->depth > 0;
		return true;
	case ' ':
	case '\t':
	case '\r':
		return true;
	case BOM_FIRST:
		scan->has_ended = scan->depth == 0 && scan->has_object;
		break;
	case '{':
		scan->has_ended = !may_begin(scan);
		scan->depth += !scan->has_ended;
		break;
	case '[':
		scan->depth += scan->depth > 0;
		break;
	case '}':
	case ']':
		scan->has_object = scan->has_object || scan->depth == 1;
		scan->depth -= scan->depth > 0;
		break;
	default:
		scan->is_in_string = byte == '"';
	}
	scan->last = byte;
	return !scan->has_ended;
}

size_t ary_object_scan(struct ary_object_scan *scan, struct ary_bytes text)
{
	const bool had_object = scan->has_object;
	size_t size = 0;

	while (size < text.size && !scan->has_ended && scan->has_object == had_object) {
		const struct ary_bytes rest = ary_bytes_skip(text, size);

		if (scan->is_in_string)
			size += scan_string(scan, rest);
		else
			size += take_byte(scan, rest.data[0]);
	}
	return size;
}
