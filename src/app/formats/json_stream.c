/* SPDX-License-Identifier: MIT */
#include "app/formats/json_stream.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/charclass.h"
#include "change/json_outline.h"
#include "log/json_string.h"

static bool is_ok(const struct ary_json_stream *stream)
{
	return stream->error.status == ARY_OK;
}

bool ary_json_stream_refuse(struct ary_json_stream *stream, const char *format, ...)
{
	char text[ARY_ERROR_TEXT_BYTES];
	va_list arguments;

	if (!is_ok(stream))
		return false;
	va_start(arguments, format);
	(void)vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	ary_fail(&stream->error, ARY_CORRUPT, "%s", text);
	return false;
}

bool ary_json_stream_lack_memory(struct ary_json_stream *stream)
{
	if (is_ok(stream))
		ary_fail(&stream->error, ARY_NO_MEMORY, "no memory for an entry");
	return false;
}

/* Returns the next byte without consuming it, or ARY_JSON_STREAM_END. */
static int front(struct ary_json_stream *stream)
{
	if (stream->rest.size == 0 && !stream->has_ended && is_ok(stream)) {
		const struct ary_reader *reader = stream->reader;

		stream->error.status = reader->read(reader->context, &stream->rest, &stream->error);
		stream->has_ended = stream->rest.size == 0;
		stream->read_bytes += stream->rest.size;
	}
	return stream->rest.size > 0 && is_ok(stream) ? stream->rest.data[0] : ARY_JSON_STREAM_END;
}

/* The column of the next byte, in bytes from 1. */
static uint64_t column(const struct ary_json_stream *stream)
{
	return stream->read_bytes - stream->rest.size - stream->line_offset + 1;
}

/* Consumes the next byte if it is BYTE. */
static bool take(struct ary_json_stream *stream, int byte)
{
	if (byte == ARY_JSON_STREAM_END || front(stream) != byte)
		return false;
	stream->rest = ary_bytes_skip(stream->rest, 1);
	if (byte == '\n') {
		stream->newlines++;
		stream->line_offset = stream->read_bytes - stream->rest.size;
	}
	return true;
}

/* Refuses the text from the last TAKEN_BYTES on, which are in the current line. */
static bool refuse_syntax(struct ary_json_stream *stream, size_t taken_bytes, const char *cause)
{
	if (!is_ok(stream))
		return false;
	stream->reader->line = stream->newlines + 1;
	if (stream->has_ended && (stream->depth > 0 || taken_bytes == 0))
		return ary_json_stream_refuse(
			stream,
			"the JSON ends too early; the file is truncated, or lacks a bracket");
	return ary_json_stream_refuse(stream, "not JSON at column %" PRIu64 ": %s",
				      column(stream) - taken_bytes, cause);
}

/* Skips a comment after its first slash. */
static void skip_comment(struct ary_json_stream *stream)
{
	const uint64_t line = stream->newlines + 1;

	if (take(stream, '/')) {
		while (front(stream) != '\n' && front(stream) != '\r' &&
		       take(stream, front(stream)))
			continue;
		return;
	}
	if (!take(stream, '*')) {
		refuse_syntax(stream, 1, "a slash outside double quotes");
		return;
	}
	for (int byte = front(stream); take(stream, byte); byte = front(stream)) {
		if (byte == '*' && take(stream, '/'))
			return;
	}
	if (is_ok(stream))
		stream->reader->line = line;
	ary_json_stream_refuse(stream, "a comment lacks its closing */");
}

int ary_json_stream_peek(struct ary_json_stream *stream)
{
	for (;;) {
		int byte = front(stream);

		if (byte != ' ' && byte != '\n' && byte != '\t' && byte != '\r' && byte != '/')
			return byte;
		if (take(stream, byte) && byte == '/')
			skip_comment(stream);
	}
}

static bool take_token(struct ary_json_stream *stream, int byte)
{
	return ary_json_stream_peek(stream) == byte && take(stream, byte);
}

bool ary_json_stream_take(struct ary_json_stream *stream, const char *word)
{
	while (*word != '\0' && take(stream, *word))
		word++;
	return *word == '\0';
}

static bool put(struct ary_json_stream *stream, struct ary_buf *out, struct ary_bytes bytes)
{
	if (is_ok(stream) && bytes.size > ARY_READER_ENTRY_BYTES_MAX - out->size)
		ary_fail(&stream->error, ARY_TOO_LARGE,
			 "an entry has more than %d MiB; if it wraps an array of records, "
			 "extract the array with jq .NAME, and import that with --key FIELD",
			 ARY_READER_ENTRY_BYTES_MAX >> 20);
	return is_ok(stream) && (ary_buf_append(out, bytes) || ary_json_stream_lack_memory(stream));
}

static bool put_token(struct ary_json_stream *stream, uint8_t byte)
{
	return put(stream, &stream->value, (struct ary_bytes){&byte, 1});
}

/* Moves SIZE bytes of the chunk to OUT. They have no newline. */
static bool copy(struct ary_json_stream *stream, struct ary_buf *out, size_t size)
{
	const struct ary_bytes bytes = {stream->rest.data, size};

	stream->rest = ary_bytes_skip(stream->rest, size);
	return put(stream, out, bytes);
}

/* Validates the scalar that OUT has from START on. */
static bool check_scalar(struct ary_json_stream *stream, const struct ary_buf *out, size_t start,
			 const char *cause)
{
	struct ary_json_outline outline;

	if (out->size == start)
		return refuse_syntax(stream, 0, cause);
	const struct ary_bytes text = ary_bytes_skip(ary_buf_view(out), start);
	enum ary_status status = ary_json_outline_init(&outline, text, 0, "a value", NULL);
	if (status == ARY_NO_MEMORY)
		return ary_json_stream_lack_memory(stream);
	if (status != ARY_OK)
		return refuse_syntax(stream, text.size, cause);
	ary_json_outline_release(&outline);
	return is_ok(stream);
}

static bool copy_string(struct ary_json_stream *stream, struct ary_buf *out)
{
	const size_t start = out->size;
	bool has_escape = false;

	copy(stream, out, 1);
	for (int byte = front(stream); byte != '"'; byte = front(stream)) {
		if (byte < ' ')
			return refuse_syntax(
				stream, 0,
				"a string lacks its closing quote, or has a control character; "
				"write a newline as \\n, and a tab as \\t");
		has_escape = has_escape || byte == '\\';
		if (byte != '\\')
			copy(stream, out,
			     ary_json_string_plain_span(stream->rest.data, stream->rest.size));
		else if (copy(stream, out, 1) && front(stream) >= ' ')
			copy(stream, out, 1);
	}
	return copy(stream, out, 1) &&
	       (!has_escape ||
		check_scalar(stream, out, start,
			     "the string has an invalid escape; write a backslash as \\\\"));
}

static bool copy_scalar(struct ary_json_stream *stream)
{
	const size_t start = stream->value.size;
	int byte = front(stream);

	if (byte == '"')
		return copy_string(stream, &stream->value);
	/* The characters of an HTTP token include all those of numbers and literals. */
	for (; byte > 0 && ary_byte_is((uint8_t)byte, ARY_BYTE_TOKEN); byte = front(stream))
		copy(stream, &stream->value, 1);
	return check_scalar(stream, &stream->value, start,
			    "expected a value, such as text in double quotes, a number or null");
}

static bool is_in_object(const struct ary_json_stream *stream)
{
	return stream->depth > 0 && stream->closings[stream->depth - 1] == '}';
}

/* Copies a member's name to OUT, and consumes the colon. */
static bool copy_name(struct ary_json_stream *stream, struct ary_buf *out)
{
	if (front(stream) != '"')
		return refuse_syntax(stream, 0, "expected a name in double quotes");
	return copy_string(stream, out) &&
	       (take_token(stream, ':') || refuse_syntax(stream, 0, "expected ':'"));
}

/* Consumes what precedes the next item. False: it was the closing bracket, or an error. */
static bool find_item(struct ary_json_stream *stream)
{
	const bool lacks_comma = stream->needs_comma && !take_token(stream, ',');

	stream->needs_comma = true;
	if (take_token(stream, stream->closings[stream->depth - 1])) {
		stream->depth--;
		return false;
	}
	if (lacks_comma || front(stream) == ARY_JSON_STREAM_END)
		return refuse_syntax(stream, 0,
				     is_in_object(stream) ? "expected ',' or '}'"
							  : "expected ',' or ']'");
	return true;
}

static bool find_root(struct ary_json_stream *stream)
{
	const int first = ary_json_stream_peek(stream);

	if (first == '`')
		return refuse_syntax(stream, 0, "a code fence of Markdown; remove its lines");
	if (first != ARY_JSON_STREAM_END) {
		stream->roots++;
		return true;
	}
	if (stream->roots == 0)
		ary_json_stream_refuse(stream,
				       "the input is empty; check the command that made it");
	stream->reader->is_done = is_ok(stream);
	return false;
}

bool ary_json_stream_next(struct ary_json_stream *stream)
{
	if (!(stream->depth == 0 ? find_root(stream) : find_item(stream)))
		return false;
	stream->reader->line = stream->newlines + 1;
	stream->name.size = 0;
	return !is_in_object(stream) || copy_name(stream, &stream->name);
}

bool ary_json_stream_enter(struct ary_json_stream *stream, char bracket)
{
	if (!take_token(stream, bracket))
		return false;
	if (stream->depth == ARY_JSON_STREAM_DEPTH_MAX)
		return ary_json_stream_refuse(stream, "the JSON is nested deeper than %d levels",
					      ARY_JSON_STREAM_DEPTH_MAX);
	stream->closings[stream->depth++] = bracket == '{' ? '}' : ']';
	stream->needs_comma = false;
	return true;
}

/* Copies a scalar, or an opening bracket. */
static bool copy_start(struct ary_json_stream *stream)
{
	const int byte = ary_json_stream_peek(stream);

	if (byte != '{' && byte != '[')
		return copy_scalar(stream);
	return ary_json_stream_enter(stream, (char)byte) && put_token(stream, (uint8_t)byte);
}

/* Copies the next item up to the start of its value, or the closing bracket. */
static bool copy_next(struct ary_json_stream *stream)
{
	const uint8_t closing = stream->closings[stream->depth - 1];
	const bool needs_comma = stream->needs_comma;

	if (!find_item(stream))
		return put_token(stream, closing);
	if (needs_comma && !put_token(stream, ','))
		return false;
	if (closing == '}' && !(copy_name(stream, &stream->value) && put_token(stream, ':')))
		return false;
	return copy_start(stream);
}

bool ary_json_stream_load(struct ary_json_stream *stream)
{
	const unsigned depth = stream->depth;

	stream->value.size = 0;
	bool is_valid = copy_start(stream);
	while (is_valid && stream->depth > depth)
		is_valid = copy_next(stream);
	return is_valid;
}

void ary_json_stream_release(struct ary_json_stream *stream)
{
	ary_buf_release(&stream->name);
	ary_buf_release(&stream->value);
}
