/* SPDX-License-Identifier: MIT */
/* A value is read in two steps: first its escapes, then its references. */
#include "app/formats/compose.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/formats/env.h"
#include "app/formats/interpolation.h"
#include "base/number.h"

enum { SHOWN_NAME_BYTES = 60 };

#define NAME_SIGNS ".-[]"

struct compose_state {
	struct ary_buf text;   /* the whole file, and one more newline */
	struct ary_bytes rest; /* of `text`, not parsed yet */
	bool is_loaded;
	uint64_t parsed_lines;
	struct ary_scope scope;
};

/* A variable, a comment or an empty line. */
struct entry {
	struct ary_bytes name; /* empty: no variable */
	bool has_value;
	uint8_t quote;		   /* 0: none */
	struct ary_bytes spelling; /* of the value, without quotes */
};

/* Compose skips only the white space of Latin-1 around `=`, and all of Unicode's elsewhere. */
enum spaces { LATIN_1, UNICODE };

static bool starts_with(struct ary_bytes text, const char *start)
{
	return ary_bytes_start_with(text, ary_bytes_of(start));
}

/* Returns the size of the white space character that TEXT begins with, or 0. A newline is none. */
static size_t space_size(struct ary_bytes text, enum spaces spaces)
{
	static const char *const wide[] = {"\u1680", "\u2000", "\u2001", "\u2002", "\u2003",
					   "\u2004", "\u2005", "\u2006", "\u2007", "\u2008",
					   "\u2009", "\u200a", "\u2028", "\u2029", "\u202f",
					   "\u205f", "\u3000"};

	if (text.size == 0)
		return 0;
	if (text.data[0] < 0xc2)
		return memchr(" \t\v\f\r", text.data[0], 5) != NULL;
	if (starts_with(text, "\xc2\x85") || starts_with(text, "\u00a0"))
		return 2;
	for (size_t i = 0; spaces == UNICODE && i < sizeof(wide) / sizeof(*wide); i++)
		if (starts_with(text, wide[i]))
			return 3;
	return 0;
}

static struct ary_bytes skip_space(struct ary_bytes text, enum spaces spaces)
{
	for (size_t size; (size = space_size(text, spaces)) > 0;)
		text = ary_bytes_skip(text, size);
	return text;
}

/* Consumes the first line of TEXT if it has only white space and a comment. */
static bool cut_empty_line(struct ary_bytes *text)
{
	const struct ary_bytes rest = skip_space(*text, UNICODE);

	if (!starts_with(rest, "\n") && !starts_with(rest, "#"))
		return false;
	(void)ary_bytes_cut(rest, '\n', text);
	return true;
}

/* Consumes a name, any `export` before it, and the white space around it. */
static struct ary_bytes cut_name(struct ary_bytes *text)
{
	struct ary_bytes rest = skip_space(*text, UNICODE);
	const size_t keyword = strlen("export");

	if (starts_with(rest, "export") && memchr(" \t\f\r", rest.data[keyword], 4) != NULL)
		rest = skip_space(ary_bytes_skip(rest, keyword), LATIN_1);
	const struct ary_bytes name = {rest.data, ary_env_word_span(rest, NAME_SIGNS)};
	*text = skip_space(ary_bytes_skip(rest, name.size), LATIN_1);
	return name;
}

/* Consumes a line, and returns it without its comment and its last white space. */
static struct ary_bytes cut_bare(struct ary_bytes *text)
{
	struct ary_bytes line = ary_bytes_cut(*text, '\n', text);
	const uint8_t *comment = memmem(line.data, line.size, " #", 2);
	struct ary_bytes value = {line.data, 0};

	if (comment != NULL)
		line.size = (size_t)(comment - line.data);
	while ((line = skip_space(line, UNICODE)).size > 0) {
		line = ary_bytes_skip(line, 1);
		value.size = (size_t)(line.data - value.data);
	}
	return value;
}

/* Consumes a quoted value, and the rest of its last line. */
static enum ary_status cut_quoted(struct ary_bytes *text, struct entry *entry,
				  struct ary_error *err)
{
	size_t at = 1;

	entry->quote = text->data[0];
	while (at < text->size && text->data[at] != entry->quote)
		at += text->data[at] == '\\' ? 2 : 1;
	if (at >= text->size)
		return ary_fail(err, ARY_CORRUPT,
				"the quote %c is not closed; a backslash before a quote escapes it",
				entry->quote);
	entry->spelling = (struct ary_bytes){text->data + 1, at - 1};
	*text = ary_bytes_skip(*text, at + 1);
	if (!cut_empty_line(text))
		return ary_fail(err, ARY_CORRUPT,
				"text follows the closing quote %c; write \\%c for a quote inside "
				"the value",
				entry->quote, entry->quote);
	return ARY_OK;
}

/* Consumes the first entry of TEXT, which ends with a newline. */
static enum ary_status cut_entry(struct ary_bytes *text, struct entry *entry, struct ary_error *err)
{
	*entry = (struct entry){.has_value = false};
	if (cut_empty_line(text))
		return ARY_OK;
	entry->name = cut_name(text);
	entry->has_value = starts_with(*text, "=") || starts_with(*text, ":");
	if (entry->name.size == 0 || (!entry->has_value && !starts_with(*text, "\n")))
		return ary_fail(err, ARY_CORRUPT,
				"the line is not NAME=VALUE, with only ASCII letters, digits and "
				"_.-[] in NAME; put a value of several lines in quotes");
	*text = ary_bytes_skip(*text, 1);
	if (!entry->has_value)
		return ARY_OK;
	*text = skip_space(*text, LATIN_1);
	if (starts_with(*text, "'") || starts_with(*text, "\""))
		return cut_quoted(text, entry, err);
	entry->spelling = cut_bare(text);
	return ARY_OK;
}

/* TEXT follows a \0. Three octal digits are a character of Latin-1. Without them, Compose drops
 * only the 0. Appends to OUT, and returns how many bytes of TEXT are used. */
static size_t unescape_octal(struct ary_bytes text, struct ary_buf *out)
{
	unsigned code = 0;
	size_t size = 0;

	while (size < 3 && size < text.size && text.data[size] >= '0' && text.data[size] <= '7')
		code = 8 * code + (unsigned)(text.data[size++] - '0');
	if (size < 3 || code > 0xff) {
		out->data[out->size++] = '\\';
		return 0;
	}
	if (code >= 0x80) {
		out->data[out->size++] = (uint8_t)(0xc0 | code >> 6);
		code = 0x80 | (code & 0x3f);
	}
	out->data[out->size++] = (uint8_t)code;
	return size;
}

/* Appends the value of ENTRY to OUT without its escapes. OUT has room for the spelling. */
static void unescape(const struct entry *entry, struct ary_buf *out)
{
	static const char letters[] = "abfnrtv\\", meanings[] = "\a\b\f\n\r\t\v\\";
	const struct ary_bytes text = entry->spelling;
	const bool is_double = entry->quote == '"';

	for (size_t at = 0; at < text.size; at++) {
		if (text.data[at] != '\\') {
			out->data[out->size++] = text.data[at];
			continue;
		}
		const uint8_t next = text.data[++at];
		const char *letter = memchr(letters, next, sizeof(letters) - 1);

		if (next == entry->quote) {
			out->data[out->size++] = next;
		} else if (is_double && letter != NULL) {
			out->data[out->size++] = (uint8_t)meanings[letter - letters];
		} else if (is_double && next == '0') {
			at += unescape_octal(ary_bytes_skip(text, at + 1), out);
		} else {
			out->data[out->size++] = is_double && next == '$' ? '$' : '\\';
			out->data[out->size++] = next;
		}
	}
}

/* Appends the value of ENTRY to the `values` of SCOPE. */
static enum ary_status evaluate(struct ary_scope *scope, const struct entry *entry,
				struct ary_error *err)
{
	struct ary_buf unescaped = {.size = 0};
	struct ary_bytes text = entry->spelling;

	if (entry->quote != 0 && text.size > 0 && memchr(text.data, '\\', text.size) != NULL) {
		if (!ary_buf_reserve(&unescaped, text.size))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for a value");
		unescape(entry, &unescaped);
		text = ary_buf_view(&unescaped);
	}
	enum ary_status status = entry->quote == '\'' ? ary_scope_append(scope, text, err)
						      : ary_scope_expand(scope, text, err);
	ary_buf_release(&unescaped);
	return status;
}

bool ary_compose_read_alone(struct ary_bytes text, struct ary_bytes name, struct ary_buf *out)
{
	struct ary_scope scope = {.names = NULL};
	struct entry entry;
	const bool is_read = cut_entry(&text, &entry, NULL) == ARY_OK && text.size == 0 &&
			     entry.has_value && ary_bytes_equal(entry.name, name) &&
			     evaluate(&scope, &entry, NULL) == ARY_OK;

	if (is_read)
		*out = scope.values;
	else
		ary_scope_release(&scope);
	return is_read;
}

static enum ary_status yield_variable(struct ary_reader *reader, const struct entry *entry,
				      struct ary_error *err)
{
	struct ary_scope *scope = &((struct compose_state *)reader->state)->scope;
	const size_t start = scope->values.size;
	enum ary_status status = evaluate(scope, entry, err);

	if (status != ARY_OK)
		return ary_error_wrap(err, status, "in %.*s",
				      (int)ary_min_u64(entry->name.size, SHOWN_NAME_BYTES),
				      (const char *)entry->name.data);

	const struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = entry->name,
		.value = ary_bytes_skip(ary_buf_view(&scope->values), start),
		.attributes = {.type = ary_bytes_of(ARY_READER_TEXT_TYPE)},
	};
	status = reader->yield(reader->context, &set, err);
	return status == ARY_OK ? ary_scope_define(scope, set.key, set.value.size, err) : status;
}

/* Reports the line, and not NAME, which may be a line of a secret that lacks its quotes. */
static void skip_name(const struct ary_reader *reader, struct ary_bytes name)
{
	char line[sizeof("line ") + ARY_U64_DIGITS_MAX];

	(void)snprintf(line, sizeof(line), "line %" PRIu64, reader->line);
	reader->omit(reader->context, "variables without a value", ary_bytes_of(line));
	if (reader->skip != NULL)
		reader->skip(reader->context, name);
}

static enum ary_status load_chunk(struct ary_reader *reader, struct ary_error *err)
{
	struct compose_state *state = reader->state;
	struct ary_bytes chunk;
	enum ary_status status = reader->read(reader->context, &chunk, err);

	if (status != ARY_OK)
		return status;
	if (state->text.size + chunk.size > ARY_READER_ENTRY_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "the file has more than %d MiB",
				ARY_READER_ENTRY_BYTES_MAX >> 20);
	state->is_loaded = chunk.size == 0;
	if (!ary_buf_append(&state->text, state->is_loaded ? ary_bytes_of("\n") : chunk))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the file");
	state->rest = ary_buf_view(&state->text);
	return ARY_OK;
}

static enum ary_status step(struct ary_reader *reader, struct ary_error *err)
{
	struct compose_state *state = reader->state;
	const struct ary_bytes start = state->rest;
	struct entry entry;

	if (!state->is_loaded)
		return load_chunk(reader, err);
	reader->line = state->parsed_lines + 1;
	enum ary_status status = cut_entry(&state->rest, &entry, err);
	if (status != ARY_OK)
		return status;
	for (size_t i = 0; i < start.size - state->rest.size; i++)
		state->parsed_lines += start.data[i] == '\n';
	reader->is_done = state->rest.size == 0;
	if (entry.has_value)
		return yield_variable(reader, &entry, err);
	if (entry.name.size > 0 && !ary_scope_has(&state->scope, entry.name))
		skip_name(reader, entry.name);
	return ARY_OK;
}

static void release(void *context)
{
	struct compose_state *state = context;

	ary_buf_release(&state->text);
	ary_scope_release(&state->scope);
}

static bool is_variable(struct ary_bytes name)
{
	return name.size > 0 && ary_env_word_span(name, NAME_SIGNS) == name.size;
}

const struct ary_format *ary_compose_format(void)
{
	static const struct ary_format format = {
		.name = "compose",
		.state_bytes = sizeof(struct compose_state),
		.allows_repeats = true,
		.is_variable = is_variable,
		.step = step,
		.release = release,
	};

	return &format;
}
