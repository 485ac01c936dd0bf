/* SPDX-License-Identifier: MIT */
#include "app/formats/csv_header.h"

#include <ctype.h>

#include "base/charclass.h"
#include "base/number.h"

/* The list of columns must leave room for the rest of an error's text. */
enum { LIST_BYTES_MAX = 90 };

struct ary_bytes ary_csv_header_name(const struct ary_csv_header *header, size_t column)
{
	return ary_bytes_trim(ary_csv_rows_cell(&header->names, column));
}

size_t ary_csv_header_match(const struct ary_csv_header *header, const char *name,
			    bool ignores_case, size_t *column_out)
{
	size_t count = 0;

	for (size_t i = 0; i < header->names.count; i++) {
		const struct ary_bytes found = ary_csv_header_name(header, i);

		if (found.size > 0 && (ignores_case ? ary_bytes_are_caseless(found, name)
						    : ary_bytes_equal(found, ary_bytes_of(name)))) {
			*column_out = i;
			count++;
		}
	}
	return count;
}

static bool lacks(const struct ary_csv_header *header, const char *name)
{
	size_t column;

	return name != NULL && ary_csv_header_match(header, name, true, &column) == 0;
}

static int count_missing(const struct ary_csv_header *header)
{
	return lacks(header, header->key_name) + lacks(header, header->value_name);
}

static size_t count_names(const struct ary_csv_header *header)
{
	size_t count = 0;

	for (size_t i = 0; i < header->names.count; i++)
		count += ary_csv_header_name(header, i).size > 0;
	return count;
}

/* Whether A is more like the wanted header than B. A data row may split into more cells than its
 * header, so a later line wins by its width only over a title of one cell. */
static bool is_closer(const struct ary_csv_header *a, const struct ary_csv_header *b)
{
	if (count_missing(a) != count_missing(b))
		return count_missing(a) < count_missing(b);
	return count_names(a) > count_names(b) &&
	       (a->names.line == b->names.line || count_names(b) < 2);
}

static bool is_padded(struct ary_bytes line, char delimiter)
{
	bool has_space = false;

	for (size_t i = 0; i + 1 < line.size; i++) {
		if (line.data[i] != (uint8_t)delimiter)
			continue;
		if (line.data[i + 1] != ' ')
			return false;
		has_space = true;
	}
	return has_space;
}

/* Reads the row at OFFSET of TEXT as a header, which replaces BEST if it is closer. */
static enum ary_status try_row(struct ary_bytes text, size_t offset, char delimiter, uint64_t line,
			       struct ary_csv_header *best, struct ary_error *err)
{
	struct ary_csv_header header = *best;
	struct ary_bytes row = ary_bytes_skip(text, offset);
	struct ary_bytes rest = row;

	header.delimiter = delimiter;
	ary_csv_rows_init(&header.names, delimiter, true, line);
	enum ary_status status =
		ary_csv_rows_next(&header.names, &rest, text.size < ARY_CSV_HEADER_BYTES_MAX, err);
	if (status == ARY_OK && header.names.has_row && is_closer(&header, best)) {
		header.end = text.size - rest.size;
		header.is_padded = header.names.count > 1 &&
				   is_padded(ary_csv_rows_take_line(&row), delimiter);
		ary_csv_rows_release(&best->names);
		*best = header;
	} else {
		ary_csv_rows_release(&header.names);
	}
	/* A title need not be valid CSV. */
	return status == ARY_NO_MEMORY ? status : ARY_OK;
}

/* Consumes Excel's first line `sep=;`, and returns its delimiter. Empty: there is no such line. */
static struct ary_bytes take_sep_line(struct ary_bytes *text)
{
	struct ary_bytes rest = *text;
	struct ary_bytes line = ary_csv_rows_take_line(&rest);

	if (line.size > 2 && line.data[0] == '"' && line.data[line.size - 1] == '"')
		line = (struct ary_bytes){line.data + 1, line.size - 2};
	if (!ary_bytes_are_caseless(ary_bytes_cut(line, '=', &line), "sep") || line.size != 1 ||
	    line.data[0] == '"' || !(ispunct(line.data[0]) || line.data[0] == '\t'))
		return ary_bytes_of("");
	*text = rest;
	return line;
}

static enum ary_status refuse(const struct ary_csv_header *closest, struct ary_error *err)
{
	const bool lacks_key = lacks(closest, closest->key_name);
	const char *hint = lacks_key ? "use --key COLUMN [--value COLUMN], or add a header"
				     : "use --value COLUMN, or only --key COLUMN";
	struct ary_buf list = {.size = 0};
	bool ok = true;

	if (closest->names.count == 0)
		return ary_fail(err, ARY_INVALID,
				"found no header; begin with a line such as key,value");
	if (closest->names.count == 1 && lacks_key)
		hint = "use --key COLUMN, or name the delimiter in a first line such as sep=|";
	for (size_t i = 0; ok && i < closest->names.count; i++)
		ok = ary_buf_printf(&list, "%s\"", i > 0 ? ", " : "") &&
		     ary_buf_append(&list, ary_csv_header_name(closest, i)) &&
		     ary_buf_printf(&list, "\"");
	if (!ok) {
		ary_buf_release(&list);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the header");
	}
	struct ary_bytes shown = {list.data, (size_t)ary_min_u64(list.size, LIST_BYTES_MAX)};
	for (size_t i = 0; i < shown.size; i++)
		list.data[i] = iscntrl(list.data[i]) ? ' ' : list.data[i];
	shown.size = ary_utf8_span(shown, ARY_STOPS_NUL);
	ary_fail(err, ARY_INVALID, "no column \"%s\" among %.*s%s; %s",
		 lacks_key ? closest->key_name : closest->value_name, (int)shown.size,
		 (const char *)shown.data, shown.size < list.size ? "..." : "", hint);
	ary_buf_release(&list);
	return ARY_INVALID;
}

enum ary_status ary_csv_header_find(struct ary_bytes text, const char *key_name,
				    const char *value_name, struct ary_csv_header *out,
				    struct ary_error *err)
{
	*out = (struct ary_csv_header){
		.key_name = key_name != NULL ? key_name : "key",
		.value_name = key_name != NULL || value_name != NULL ? value_name : "value",
	};
	if (text.size == 0)
		return ary_fail(err, ARY_INVALID, "the file is empty; a table needs a header");
	text.size = (size_t)ary_min_u64(text.size, ARY_CSV_HEADER_BYTES_MAX);
	struct ary_bytes rest = text;
	const struct ary_bytes stated = take_sep_line(&rest);
	const struct ary_bytes delimiters = stated.size > 0 ? stated : ary_bytes_of(",;\t");
	const uint8_t *title = rest.data;

	for (uint64_t line = stated.size > 0 ? 2 : 1;
	     line <= ARY_CSV_HEADER_LINES_MAX && rest.size > 0; line++) {
		for (size_t i = 0; i < delimiters.size; i++) {
			enum ary_status status = try_row(text, text.size - rest.size,
							 (char)delimiters.data[i], line, out, err);
			if (status != ARY_OK)
				return status;
		}
		if (count_missing(out) == 0) {
			out->title = (struct ary_bytes){title, (size_t)(rest.data - title)};
			return ARY_OK;
		}
		(void)ary_csv_rows_take_line(&rest);
	}
	return refuse(out, err);
}
