/* SPDX-License-Identifier: MIT */
/* A recursive descent parser. Each `read_` function advances over one element of the grammar, or
 * fills the reader's error and returns false. */
#include "change/json_outline.h"

#include <stdbool.h>
#include <string.h>

#include "base/charclass.h"
#include "base/check.h"
#include "base/number.h"

enum { UNIT_ESCAPE_BYTES = 6 }; /* \uXXXX */

struct reader {
	struct ary_json_outline *outline;
	struct ary_bytes text;
	uint32_t at;
	uint32_t node_count;
	unsigned depth;
	unsigned depth_max;
	unsigned open_arrays;
	const char *subject;
	enum ary_status status;
	struct ary_error *err;
};

static bool refuse(struct reader *reader, const char *cause)
{
	reader->status = ary_fail(reader->err, ARY_INVALID, "%s is not JSON: %s at offset %u%s",
				  reader->subject, cause, (unsigned)reader->at,
				  reader->at == reader->text.size ? ", where the text ends" : "");
	return false;
}

/* Returns the next byte, or 0 at the end. No rule of the grammar accepts a 0. */
static uint8_t peek(const struct reader *reader)
{
	return reader->at < reader->text.size ? reader->text.data[reader->at] : 0;
}

static bool take(struct reader *reader, char byte)
{
	if (peek(reader) != (uint8_t)byte)
		return false;
	reader->at++;
	return true;
}

static struct ary_bytes rest(const struct reader *reader)
{
	return ary_bytes_skip(reader->text, reader->at);
}

static void skip_space(struct reader *reader)
{
	if (peek(reader) <= ' ')
		reader->at =
			(uint32_t)(reader->text.size - ary_bytes_skip_space(rest(reader)).size);
}

/* Returns the UTF-16 code unit of the \u escape at the front of TEXT, or -1 if there is none. */
static int32_t escaped_unit(struct ary_bytes text)
{
	int32_t unit = 0;

	if (text.size < UNIT_ESCAPE_BYTES || text.data[0] != '\\' || text.data[1] != 'u')
		return -1;
	for (int i = 2; i < UNIT_ESCAPE_BYTES; i++) {
		int digit = ary_byte_hex_value(text.data[i]);
		if (digit < 0)
			return -1;
		unit = unit << 4 | digit;
	}
	return unit;
}

/* Returns the code unit of the escape at the front of *TEXT, and removes the escape. Returns -1 if
 * the escape is invalid. *TEXT begins with a backslash. */
static int32_t take_escape(struct ary_bytes *text)
{
	static const char letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
	int32_t unit = escaped_unit(*text);

	if (unit >= 0) {
		*text = ary_bytes_skip(*text, UNIT_ESCAPE_BYTES);
		return unit;
	}
	const char *letter = text->size > 1 ? memchr(letters, text->data[1], strlen(letters))
					    : NULL;
	if (letter == NULL)
		return -1;
	*text = ary_bytes_skip(*text, 2);
	return meanings[letter - letters];
}

/* Reads the rest of a string after its opening quote. */
static bool read_string(struct reader *reader)
{
	for (;;) {
		if (peek(reader) != '\\')
			reader->at += (uint32_t)ary_utf8_span(rest(reader), ARY_STOPS_JSON);
		if (take(reader, '"'))
			return true;
		struct ary_bytes text = rest(reader);
		if (text.size == 0)
			return refuse(reader, "expected a closing quote");
		if (text.data[0] < ' ')
			return refuse(reader, "an unescaped control character");
		if (text.data[0] != '\\')
			return refuse(reader, "invalid UTF-8");
		if (take_escape(&text) < 0)
			return refuse(reader, "an invalid escape");
		reader->at = (uint32_t)(reader->text.size - text.size);
	}
}

static bool read_digits(struct reader *reader)
{
	if (!ary_byte_is_digit(peek(reader)))
		return refuse(reader, "expected a digit");
	while (ary_byte_is_digit(peek(reader)))
		reader->at++;
	return true;
}

static bool read_number(struct reader *reader)
{
	(void)take(reader, '-');
	if (!take(reader, '0') && !read_digits(reader))
		return false;
	if (take(reader, '.') && !read_digits(reader))
		return false;
	if (!take(reader, 'e') && !take(reader, 'E'))
		return true;
	if (!take(reader, '+'))
		(void)take(reader, '-');
	return read_digits(reader);
}

static bool read_literal(struct reader *reader)
{
	uint8_t first = peek(reader);
	struct ary_bytes word = ary_bytes_of(first == 't'   ? "true"
					     : first == 'f' ? "false"
							    : "null");

	if (!ary_bytes_start_with(rest(reader), word))
		return refuse(reader, "expected a value");
	reader->at += (uint32_t)word.size;
	return true;
}

/* NOLINTBEGIN(misc-no-recursion): read_container limits the depth */
static bool read_value(struct reader *reader);

/* Reads a value, and records it as NODE, which has the name. */
static bool read_node(struct reader *reader, struct ary_json_node node)
{
	struct ary_buf *nodes = &reader->outline->nodes;

	if (reader->open_arrays > 0)
		return read_value(reader);
	ARY_CHECK(nodes->capacity - nodes->size >= sizeof(node));
	nodes->size += sizeof(node);
	uint32_t index = reader->node_count++;
	node.value_at = reader->at;
	if (!read_value(reader))
		return false;
	node.value_end = reader->at;
	node.next = reader->node_count;
	*ary_json_outline_node(reader->outline, index) = node;
	return true;
}

static bool read_member(struct reader *reader)
{
	struct ary_json_node node = {.name_at = reader->at};

	if (!take(reader, '"'))
		return refuse(reader, "expected a name in double quotes");
	if (!read_string(reader))
		return false;
	node.name_end = reader->at;
	skip_space(reader);
	if (!take(reader, ':'))
		return refuse(reader, "expected ':'");
	skip_space(reader);
	return read_node(reader, node);
}

/* Reads the rest of an object or array after its opening bracket. */
static bool read_items(struct reader *reader, bool is_array)
{
	char closing = is_array ? ']' : '}';

	skip_space(reader);
	if (take(reader, closing))
		return true;
	do {
		skip_space(reader);
		if (!(is_array ? read_value(reader) : read_member(reader)))
			return false;
		skip_space(reader);
	} while (take(reader, ','));
	return take(reader, closing) ||
	       refuse(reader, is_array ? "expected ',' or ']'" : "expected ',' or '}'");
}

static bool read_container(struct reader *reader, bool is_array)
{
	if (reader->depth == reader->depth_max) {
		reader->status = ary_fail(reader->err, ARY_INVALID,
					  "%s is nested deeper than %u levels at offset %u",
					  reader->subject, reader->depth_max, (unsigned)reader->at);
		return false;
	}
	reader->at++;
	reader->depth++;
	reader->open_arrays += is_array;
	bool is_valid = read_items(reader, is_array);
	reader->open_arrays -= is_array;
	reader->depth--;
	return is_valid;
}

static bool read_value(struct reader *reader)
{
	uint8_t first = peek(reader);

	if (take(reader, '"'))
		return read_string(reader);
	if (first == '{' || first == '[')
		return read_container(reader, first == '[');
	if (first == '-' || ary_byte_is_digit(first))
		return read_number(reader);
	return read_literal(reader);
}
/* NOLINTEND(misc-no-recursion) */

static bool read_text(struct reader *reader)
{
	reader->at = (uint32_t)(reader->text.size - ary_bytes_skip_bom(reader->text).size);
	skip_space(reader);
	if (!read_node(reader, (struct ary_json_node){0}))
		return false;
	skip_space(reader);
	return reader->at == reader->text.size || refuse(reader, "expected the end of the text");
}

/* The colon of a member follows a quote or white space. Up to that colon, a member has at least the
 * four bytes of `{"":`. */
size_t ary_json_outline_nodes_max(struct ary_bytes text)
{
	size_t colons = 0;

	for (size_t at = 1; at < text.size; at++) {
		const uint8_t *colon = memchr(text.data + at, ':', text.size - at);

		if (colon == NULL)
			break;
		at = (size_t)(colon - text.data);
		colons += colon[-1] == '"' || colon[-1] <= ' ';
	}
	return 1 + (size_t)ary_min_u64(colons, text.size / 4);
}

/* Without OUTLINE, TEXT is read as if it were inside an array, which records no nodes. */
static enum ary_status parse(struct ary_json_outline *outline, struct ary_bytes text,
			     unsigned depth_max, const char *subject, struct ary_error *err)
{
	struct ary_json_outline made = {.text = text};
	struct reader reader = {.outline = &made,
				.text = text,
				.depth_max = depth_max,
				.open_arrays = outline == NULL,
				.subject = subject,
				.err = err};

	if (text.size == 0)
		return ary_fail(err, ARY_INVALID, "%s is not JSON: it is empty", subject);
	if ((uint64_t)text.size >> 32 != 0)
		return ary_fail(err, ARY_INVALID, "%s has 4 GiB or more", subject);
	if (ary_bytes_are_utf16(text))
		return ary_fail(err, ARY_INVALID,
				"%s is not JSON in UTF-8, but UTF-16; " ARY_UTF16_HINT, subject);
	if (outline == NULL)
		return read_text(&reader) ? ARY_OK : reader.status;
	size_t count = ary_json_outline_nodes_max(text);
	if (count > SIZE_MAX / sizeof(struct ary_json_node) ||
	    !ary_buf_reserve(&made.nodes, count * sizeof(struct ary_json_node)))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to parse %s", subject);
	if (!read_text(&reader)) {
		ary_json_outline_release(&made);
		return reader.status;
	}
	*outline = made;
	return ARY_OK;
}

enum ary_status ary_json_outline_init(struct ary_json_outline *outline, struct ary_bytes text,
				      unsigned depth_max, const char *subject,
				      struct ary_error *err)
{
	return parse(outline, text, depth_max, subject, err);
}

enum ary_status ary_json_outline_check(struct ary_bytes text, unsigned depth_max,
				       const char *subject, struct ary_error *err)
{
	return parse(NULL, text, depth_max, subject, err);
}

void ary_json_outline_release(struct ary_json_outline *outline)
{
	ary_buf_release(&outline->nodes);
}

/* As take_escape for a valid escape, but joins a surrogate pair. */
static int32_t take_escaped_code_point(struct ary_bytes *text)
{
	int32_t high = take_escape(text);
	int32_t low = high >= 0xd800 && high <= 0xdbff ? escaped_unit(*text) : -1;

	if (low < 0xdc00 || low > 0xdfff)
		return high;
	*text = ary_bytes_skip(*text, UNIT_ESCAPE_BYTES);
	return 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
}

/* Returns the first code point of *TEXT, a part of a valid name, and removes it. */
static int32_t take_code_point(struct ary_bytes *text)
{
	uint8_t first = text->data[0];

	if (first == '\\')
		return take_escaped_code_point(text);
	size_t size = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
	int32_t code = size == 1 ? first : first & (0x7f >> size);

	for (size_t i = 1; i < size; i++)
		code = code << 6 | (text->data[i] & 0x3f);
	*text = ary_bytes_skip(*text, size);
	return code;
}

struct ary_bytes ary_json_outline_name_text(const struct ary_json_outline *outline, uint32_t index)
{
	const struct ary_json_node *node = ary_json_outline_node(outline, index);

	return (struct ary_bytes){outline->text.data + node->name_at + 1,
				  node->name_end - node->name_at - 2};
}

struct ary_json_name ary_json_outline_name(const struct ary_json_outline *outline, uint32_t index)
{
	struct ary_bytes text = ary_json_outline_name_text(outline, index);
	struct ary_json_name name = {text, 0x811c9dc5};

	while (text.size > 0)
		name.hash = (name.hash ^ (uint32_t)take_code_point(&text)) * 0x01000193;
	return name;
}

int ary_json_name_compare(const struct ary_json_name *a, const struct ary_json_name *b)
{
	struct ary_bytes left = a->text, right = b->text;

	if (a->hash != b->hash)
		return a->hash < b->hash ? -1 : 1;
	while (left.size > 0 && right.size > 0) {
		int32_t difference = take_code_point(&left) - take_code_point(&right);
		if (difference != 0)
			return difference;
	}
	return (left.size > 0) - (right.size > 0);
}
