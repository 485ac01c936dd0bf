/* SPDX-License-Identifier: MIT */
/* The parser works on a window of whole lines. If an entry may go on beyond the window, the window
 * doubles and the entry is parsed again, so the work stays linear. */
#include "app/formats/env.h"

#include "app/formats/compose.h"
#include "base/charclass.h"

struct env_state {
	struct ary_buf text;	 /* each CRLF and CR has become LF */
	struct ary_bytes window; /* the whole lines of `text` that are not parsed yet */
	size_t tail_bytes;	 /* of `text`, after `window` */
	uint64_t parsed_lines;
	bool is_after_cr;
	uint8_t first_line_end; /* LF or CR; 0: none yet */
	bool is_at_end;		/* `window` has all the rest of the input */
};

/* A variable, a comment or an empty line. */
struct entry {
	struct ary_bytes name; /* empty: no variable */
	struct ary_bytes value;
	bool has_escapes;
	const uint8_t *end; /* the entry's last newline; NULL: the window is too short to tell */
};

/* Returns the size of the white space character that TEXT begins with, or 0. These characters are
 * JavaScript's, without those that end a line. */
static size_t space_size(struct ary_bytes text)
{
	static const char *const wide[] = {"\u00a0", "\u1680", "\u2000", "\u2001", "\u2002",
					   "\u2003", "\u2004", "\u2005", "\u2006", "\u2007",
					   "\u2008", "\u2009", "\u200a", "\u202f", "\u205f",
					   "\u3000", "\ufeff"};

	if (text.size == 0)
		return 0;
	if (text.data[0] < 0xc2)
		return ary_byte_is_blank(text.data[0]) || text.data[0] == '\v' ||
		       text.data[0] == '\f';
	for (size_t i = 0; i < sizeof(wide) / sizeof(*wide); i++)
		if (ary_bytes_start_with(text, ary_bytes_of(wide[i])))
			return strlen(wide[i]);
	return 0;
}

static struct ary_bytes skip_space(struct ary_bytes text)
{
	for (size_t size = space_size(text); size > 0; size = space_size(text))
		text = ary_bytes_skip(text, size);
	return text;
}

static bool starts_with(struct ary_bytes text, const char *start)
{
	return ary_bytes_start_with(text, ary_bytes_of(start));
}

/* Whether the rest of the line that TEXT is in has only white space and a comment. */
static bool is_line_over(struct ary_bytes text)
{
	text = skip_space(text);
	return starts_with(text, "\n") || starts_with(text, "#");
}

size_t ary_env_word_span(struct ary_bytes text, const char *others)
{
	for (size_t i = 0; i < text.size; i++) {
		uint8_t byte = text.data[i];
		bool is_letter = (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z';

		if (!is_letter && !ary_byte_is_digit(byte) && byte != '_' &&
		    (byte == 0 || strchr(others, byte) == NULL))
			return i;
	}
	return text.size;
}

static struct ary_bytes leading_name(struct ary_bytes text)
{
	return (struct ary_bytes){text.data, ary_env_word_span(text, ".-")};
}

/* Returns the name that LINE begins with, after any `export`. *REST_OUT follows the name. */
static struct ary_bytes cut_name(struct ary_bytes line, struct ary_bytes *rest_out)
{
	line = skip_space(line);
	struct ary_bytes name = leading_name(line);
	struct ary_bytes next = skip_space(ary_bytes_skip(line, name.size));

	if (ary_bytes_equal(name, ary_bytes_of("export")) && leading_name(next).size > 0) {
		line = next;
		name = leading_name(next);
	}
	*rest_out = ary_bytes_skip(line, name.size);
	return name;
}

/* Ends ENTRY with the first line of TEXT, which is outside of quotes. */
static enum ary_status end_entry(struct ary_bytes text, struct entry *entry, struct ary_error *err)
{
	struct ary_bytes line = ary_bytes_cut(text, '\n', &text);

	/* dotenv takes these as the end of a line in some places only. */
	if (memmem(line.data, line.size, "\u2028", 3) != NULL ||
	    memmem(line.data, line.size, "\u2029", 3) != NULL)
		return ary_fail(err, ARY_CORRUPT,
				"a Unicode line separator (U+2028 or U+2029) is outside of quotes; "
				"remove it");
	entry->end = line.data + line.size;
	return ARY_OK;
}

/* TEXT follows the `=`. */
static enum ary_status parse_bare(struct ary_bytes text, struct entry *entry, struct ary_error *err)
{
	struct ary_bytes rest = skip_space(text);
	const uint8_t *value_end = text.data;

	entry->value.data = rest.data;
	while (rest.data[0] != '\n' && rest.data[0] != '#') {
		value_end = rest.data + 1;
		entry->value.size = (size_t)(value_end - entry->value.data);
		rest = skip_space(ary_bytes_skip(rest, 1));
	}
	if (rest.data[0] == '#' && rest.data == value_end)
		return ary_fail(err, ARY_CORRUPT,
				"dotenv would cut this value at its #; put the value in quotes, or "
				"a space before the comment");
	return end_entry(text, entry, err);
}

/* TEXT begins with the opening quote. The search ends at the first quote without a backslash before
 * it. The closing quote is the last one so far that ends its line, so "C:\dir\" is a value. */
static enum ary_status parse_quoted(struct ary_bytes text, bool is_at_end, struct entry *entry,
				    struct ary_error *err)
{
	uint8_t quote = text.data[0];
	size_t closing = 0;
	size_t at;

	for (at = 1; at < text.size; at++) {
		if (text.data[at] != quote)
			continue;
		if (is_line_over(ary_bytes_skip(text, at + 1)))
			closing = at;
		if (text.data[at - 1] != '\\')
			break;
	}
	if (at == text.size && !is_at_end)
		return ARY_OK;
	if (closing == 0 && memchr(text.data, '\n', at) != NULL)
		return ary_fail(err, ARY_CORRUPT,
				"the quote %c is not closed at the end of a line; close it, or put "
				"the value in another kind of quotes",
				quote);
	if (closing == 0)
		return ary_fail(err, ARY_CORRUPT,
				"text follows the closing quote %c; put the value in a kind of "
				"quotes that it does not contain",
				quote);
	entry->value = (struct ary_bytes){text.data + 1, closing - 1};
	entry->has_escapes = quote == '"';
	return end_entry(ary_bytes_skip(text, closing), entry, err);
}

static enum ary_status refuse_line(struct ary_bytes text, struct ary_error *err)
{
	struct ary_bytes line = ary_bytes_cut(text, '\n', &text);

	if (memchr(line.data, '=', line.size) != NULL)
		return ary_fail(
			err, ARY_CORRUPT,
			"the text before = is not a valid name; use only ASCII letters, digits, "
			"'_', '.' and '-'");
	return ary_fail(err, ARY_CORRUPT,
			"the line is not NAME=VALUE; begin a comment with #, and put a value of "
			"several lines in quotes");
}

/* Parses the first entry of the window, which is not empty, into ENTRY, which is all zero. */
static enum ary_status parse_entry(const struct env_state *state, struct entry *entry,
				   struct ary_error *err)
{
	struct ary_bytes rest;

	if (is_line_over(state->window))
		return end_entry(state->window, entry, err);
	entry->name = cut_name(state->window, &rest);
	bool has_colon = starts_with(rest, ":") && space_size(ary_bytes_skip(rest, 1)) > 0;
	rest = skip_space(rest);
	if (entry->name.size == 0 || !(has_colon || starts_with(rest, "=")))
		return refuse_line(state->window, err);
	rest = ary_bytes_skip(rest, 1);
	struct ary_bytes value = skip_space(rest);
	if (starts_with(value, "'") || starts_with(value, "\"") || starts_with(value, "`"))
		return parse_quoted(value, state->is_at_end, entry, err);
	return parse_bare(rest, entry, err);
}

/* Replaces \n and \r in the SIZE bytes at TEXT, and returns the new size. */
static size_t unescape(uint8_t *text, size_t size)
{
	size_t kept = 0;

	for (size_t at = 0; at < size; at++) {
		uint8_t byte = text[at];

		if (byte == '\\' && at + 1 < size && (text[at + 1] == 'n' || text[at + 1] == 'r'))
			byte = text[++at] == 'n' ? '\n' : '\r';
		text[kept++] = byte;
	}
	return kept;
}

static enum ary_status read_chunk(struct ary_reader *reader, struct ary_error *err)
{
	struct env_state *state = reader->state;
	struct ary_bytes chunk;
	enum ary_status status = reader->read(reader->context, &chunk, err);

	if (status != ARY_OK)
		return status;
	state->is_at_end = chunk.size == 0;
	if (state->is_at_end)
		chunk = ary_bytes_of("\n");
	if (!ary_buf_reserve(&state->text, chunk.size))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a variable");
	for (size_t i = 0; i < chunk.size; i++) {
		uint8_t byte = chunk.data[i];

		if (state->first_line_end == 0 && (byte == '\n' || byte == '\r'))
			state->first_line_end = byte;
		if (byte != '\n' || !state->is_after_cr)
			state->text.data[state->text.size++] = byte == '\r' ? '\n' : byte;
		state->is_after_cr = byte == '\r';
	}
	return ARY_OK;
}

static enum ary_status grow_window(struct ary_reader *reader, struct ary_error *err)
{
	struct env_state *state = reader->state;
	struct ary_buf *text = &state->text;
	size_t kept = state->window.size + state->tail_bytes;

	if (kept > ARY_READER_ENTRY_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE,
				"the variable has more than %d MiB; is a closing quote missing?",
				ARY_READER_ENTRY_BYTES_MAX >> 20);
	if (kept > 0)
		memmove(text->data, state->window.data, kept);
	text->size = kept;
	do {
		enum ary_status status = read_chunk(reader, err);

		if (status != ARY_OK)
			return status;
	} while (!state->is_at_end && text->size <= 2 * kept &&
		 text->size <= ARY_READER_ENTRY_BYTES_MAX);
	state->window = ary_buf_view(text);
	while (state->window.size > 0 && text->data[state->window.size - 1] != '\n')
		state->window.size--;
	state->tail_bytes = text->size - state->window.size;
	return ARY_OK;
}

/* Yields the variable of ENTRY, whose whole lines are TEXT. */
static enum ary_status yield_variable(struct ary_reader *reader, const struct entry *entry,
				      struct ary_bytes text, struct ary_error *err)
{
	struct env_state *state = reader->state;
	struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = entry->name,
		.value = entry->value,
		.attributes = {.type = ary_bytes_of(ARY_READER_TEXT_TYPE)},
	};
	struct ary_buf in_compose = {.size = 0};
	/* Compose keeps the CR of each CRLF inside quotes, which TEXT has lost. */
	const bool has_lost_cr = state->first_line_end == '\r' &&
				 memchr(set.value.data, '\n', set.value.size) != NULL;
	const bool is_comparable = !has_lost_cr &&
				   ary_compose_read_alone(text, set.key, &in_compose);

	if (entry->has_escapes)
		set.value.size = unescape(state->text.data + (set.value.data - state->text.data),
					  set.value.size);
	if (!is_comparable || !ary_bytes_equal(set.value, ary_buf_view(&in_compose)))
		reader->note_dialect(reader->context, set.key);
	ary_buf_release(&in_compose);
	return reader->yield(reader->context, &set, err);
}

/* Takes ENTRY out of the window, and yields its variable. */
static enum ary_status take_entry(struct ary_reader *reader, const struct entry *entry,
				  struct ary_error *err)
{
	struct env_state *state = reader->state;
	const struct ary_bytes text = {state->window.data,
				       (size_t)(entry->end - state->window.data) + 1};

	for (size_t i = 0; i < text.size; i++)
		state->parsed_lines += text.data[i] == '\n';
	state->window = ary_bytes_skip(state->window, text.size);
	return entry->name.size > 0 ? yield_variable(reader, entry, text, err) : ARY_OK;
}

static enum ary_status step(struct ary_reader *reader, struct ary_error *err)
{
	const struct env_state *state = reader->state;
	struct entry entry = {.end = NULL};

	reader->line = state->parsed_lines + 1;
	if (state->window.size == 0) {
		reader->is_done = state->is_at_end;
		return reader->is_done ? ARY_OK : grow_window(reader, err);
	}
	enum ary_status status = parse_entry(state, &entry, err);
	if (status != ARY_OK)
		return status;
	return entry.end != NULL ? take_entry(reader, &entry, err) : grow_window(reader, err);
}

static void release(void *state)
{
	ary_buf_release(&((struct env_state *)state)->text);
}

static bool is_variable(struct ary_bytes name)
{
	return name.size > 0 && leading_name(name).size == name.size;
}

const struct ary_format *ary_env_format(void)
{
	static const struct ary_format format = {
		.name = "env",
		.state_bytes = sizeof(struct env_state),
		.allows_repeats = true,
		.is_variable = is_variable,
		.step = step,
		.release = release,
	};

	return &format;
}

bool ary_env_detect(struct ary_bytes start)
{
	bool is_comment = false;

	for (start = skip_space(start); start.size > 0;
	     start = skip_space(ary_bytes_skip(start, 1))) {
		uint8_t byte = start.data[0];

		if (byte == '#' || byte == '\n' || byte == '\r') {
			is_comment = byte == '#';
		} else if (!is_comment) {
			struct ary_bytes name = cut_name(start, &start);

			/* Excel's `sep=;` begins a CSV file. */
			return name.size > 0 && starts_with(skip_space(start), "=") &&
			       !ary_bytes_are_caseless(name, "sep");
		}
	}
	return false;
}
