/* SPDX-License-Identifier: MIT */
#include "app/formats/csv.h"

#include <stdio.h>

#include "app/formats/csv_header.h"
#include "base/alloc.h"
#include "base/charclass.h"
#include "log/json_string.h"

struct table {
	struct ary_buf head;   /* the start of the input, in which the header is searched */
	struct ary_bytes text; /* read, but not yet parsed */
	bool is_last;	       /* the input ends with `text` */
	struct ary_csv_header header;
	size_t width; /* the columns up to the last named one; 0: no header yet */
	size_t key_column;
	size_t value_column;
	struct ary_csv_rows rows;
	uint64_t adjacent_line; /* of the next row, unless empty rows come first */
	struct ary_buf json;
};

static bool is_blank_from(const struct ary_csv_rows *rows, size_t column)
{
	while (column < rows->count && ary_bytes_trim(ary_csv_rows_cell(rows, column)).size == 0)
		column++;
	return column >= rows->count;
}

/* ---- The header ---- */

static enum ary_status refuse_repeated(struct ary_bytes name, struct ary_error *err)
{
	return ary_fail(err, ARY_INVALID, "several columns are called \"%.*s\"; rename all but one",
			(int)ary_utf8_span(name, ARY_STOPS_JSON), (const char *)name.data);
}

/* IS_GIVEN: the user has typed NAME, so its case decides between columns such as `id` and `ID`. */
static enum ary_status choose_column(const struct ary_csv_header *header, const char *name,
				     bool is_given, size_t *out, struct ary_error *err)
{
	if (ary_csv_header_match(header, name, true, out) == 1 ||
	    (is_given && ary_csv_header_match(header, name, false, out) == 1))
		return ARY_OK;
	return refuse_repeated(ary_bytes_of(name), err);
}

static int compare_names(const void *a, const void *b)
{
	return ary_bytes_compare(*(const struct ary_bytes *)a, *(const struct ary_bytes *)b);
}

static enum ary_status check_names_differ(const struct table *table, struct ary_error *err)
{
	struct ary_bytes *names = ary_try_alloc(table->width * sizeof(*names));
	enum ary_status status = ARY_OK;

	if (names == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the header");
	for (size_t i = 0; i < table->width; i++)
		names[i] = ary_csv_header_name(&table->header, i);
	qsort(names, table->width, sizeof(*names), compare_names);
	for (size_t i = 1; status == ARY_OK && i < table->width; i++) {
		if (names[i].size > 0 && ary_bytes_equal(names[i - 1], names[i]))
			status = refuse_repeated(names[i], err);
	}
	free(names);
	return status;
}

/* A full row directly above the header suggests that the real header has other names, and that a
 * data row has matched by chance. All rows above that one would be lost. */
static enum ary_status check_title(const struct table *table, struct ary_error *err)
{
	struct ary_bytes line = {NULL, 0};
	struct ary_csv_rows above;

	for (struct ary_bytes rest = table->header.title; rest.size > 0;)
		line = ary_csv_rows_take_line(&rest);
	if (ary_bytes_start_with(line, ary_bytes_of("#")))
		return ARY_OK;
	ary_csv_rows_init(&above, table->header.delimiter, true, 1);
	enum ary_status status = ary_csv_rows_next(&above, &line, true, err);
	const bool is_full = status == ARY_OK && above.count == table->header.names.count &&
			     !is_blank_from(&above, table->width > 1 ? 1 : 0);
	ary_csv_rows_release(&above);
	if (is_full)
		return ary_fail(
			err, ARY_INVALID,
			"this row has the wanted names, but the table seems to begin above "
			"it; put an empty line before it, or use --key with a column of the "
			"real header");
	return status == ARY_NO_MEMORY ? status : ARY_OK;
}

/* Empty rows and PowerShell's `#TYPE` line hold no data, and are not reported. */
static void report_title(const struct ary_reader *reader, const struct ary_csv_header *header)
{
	for (struct ary_bytes rest = header->title; rest.size > 0;) {
		struct ary_bytes line = ary_bytes_trim(ary_csv_rows_take_line(&rest));

		while (line.size > 0 && line.data[line.size - 1] == (uint8_t)header->delimiter)
			line.size--;
		if (line.size > 0 && !ary_bytes_start_with(line, ary_bytes_of("#TYPE ")))
			reader->omit(reader->context, "lines above the header", line);
	}
}

static void report_columns(const struct ary_reader *reader, const struct table *table)
{
	for (size_t i = 0; i < table->width; i++) {
		const struct ary_bytes name = ary_csv_header_name(&table->header, i);

		if (name.size == 0) {
			char label[32];

			(void)snprintf(label, sizeof(label), "column %zu", i + 1);
			reader->omit(reader->context, "columns without a name",
				     ary_bytes_of(label));
		} else if (table->header.value_name != NULL && i != table->key_column &&
			   i != table->value_column) {
			reader->omit(reader->context, "other columns", name);
		}
	}
}

static enum ary_status choose_columns(const struct ary_reader *reader, struct table *table,
				      struct ary_error *err)
{
	const struct ary_csv_header *header = &table->header;

	table->width = header->names.count;
	while (ary_csv_header_name(header, table->width - 1).size == 0)
		table->width--;
	enum ary_status status = choose_column(header, header->key_name, reader->key_name != NULL,
					       &table->key_column, err);
	if (status != ARY_OK)
		return status;
	if (header->value_name == NULL)
		return check_names_differ(table, err);
	return choose_column(header, header->value_name, reader->value_name != NULL,
			     &table->value_column, err);
}

static enum ary_status read_header(struct ary_reader *reader, struct table *table,
				   struct ary_error *err)
{
	struct ary_csv_header *header = &table->header;

	if (!ary_buf_append(&table->head, table->text))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the header");
	table->text.size = 0;
	if (table->head.size < ARY_CSV_HEADER_BYTES_MAX && !table->is_last)
		return ARY_OK;
	enum ary_status status = ary_csv_header_find(ary_buf_view(&table->head), reader->key_name,
						     reader->value_name, header, err);
	reader->line = header->names.line;
	if (status == ARY_OK)
		status = choose_columns(reader, table, err);
	if (status == ARY_OK)
		status = check_title(table, err);
	if (status != ARY_OK)
		return status;
	report_title(reader, header);
	report_columns(reader, table);
	table->text = ary_bytes_skip(ary_buf_view(&table->head), header->end);
	ary_csv_rows_init(&table->rows, header->delimiter, header->is_padded,
			  header->names.next_line);
	table->rows.is_after_cr = header->names.is_after_cr;
	table->adjacent_line = header->names.next_line;
	return ARY_OK;
}

/* ---- The rows ---- */

static bool has_cell(const struct ary_csv_rows *rows, size_t column, const char *name)
{
	return ary_bytes_are_caseless(ary_bytes_trim(ary_csv_rows_cell(rows, column)), name);
}

/* Whether the row repeats the header, or begins another table after an empty row. */
static bool is_header(const struct table *table)
{
	const struct ary_csv_header *header = &table->header;
	const struct ary_csv_rows *rows = &table->rows;

	if (!has_cell(rows, table->key_column, header->key_name))
		return false;
	if (rows->line > table->adjacent_line)
		return true;
	if (header->value_name != NULL)
		return has_cell(rows, table->value_column, header->value_name);
	for (size_t i = 0; i < table->width; i++) {
		if (!ary_bytes_equal(ary_bytes_trim(ary_csv_rows_cell(rows, i)),
				     ary_csv_header_name(header, i)))
			return false;
	}
	return true;
}

static enum ary_status check_row(const struct table *table, struct ary_error *err)
{
	const struct ary_csv_rows *rows = &table->rows;
	const struct ary_bytes first = ary_csv_rows_cell(rows, 0);

	if (ary_bytes_skip_bom(first).size < first.size)
		return ary_fail(
			err, ARY_CORRUPT,
			"a byte order mark begins a second file; import each file by itself");
	if (rows->count < table->width)
		return ary_fail(
			err, ARY_CORRUPT,
			"the row has only %zu of the header's %zu cells; complete or remove it",
			rows->count, table->width);
	if (rows->count > table->header.names.count || !is_blank_from(rows, table->width))
		return ary_fail(err, ARY_CORRUPT,
				"the row has %zu cells, but the header names %zu; quote each cell "
				"that contains the delimiter, or name the column",
				rows->count, table->width);
	if (is_header(table))
		return ary_fail(err, ARY_CORRUPT,
				"the row looks like a second header; keep only one, or rename the "
				"columns if the row is data");
	if (ary_csv_rows_cell(rows, table->key_column).size == 0)
		return ary_fail(err, ARY_CORRUPT,
				"the key in column \"%s\" is empty; fill it in, or remove the row",
				table->header.key_name);
	return ARY_OK;
}

static bool encode_row(struct table *table)
{
	struct ary_buf *json = &table->json;

	json->size = 0;
	for (size_t i = 0; i < table->width; i++) {
		const struct ary_bytes name = ary_csv_header_name(&table->header, i);

		if (name.size == 0)
			continue;
		if (!ary_buf_append(json, ary_bytes_of(json->size == 0 ? "{" : ",")) ||
		    !ary_json_string_append(json, name) ||
		    !ary_buf_append(json, ary_bytes_of(":")) ||
		    !ary_json_string_append(json, ary_csv_rows_cell(&table->rows, i)))
			return false;
	}
	return ary_buf_append(json, ary_bytes_of("}"));
}

static enum ary_status yield_row(const struct ary_reader *reader, struct table *table,
				 struct ary_error *err)
{
	struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = ary_csv_rows_cell(&table->rows, table->key_column),
	};

	if (table->header.value_name != NULL) {
		set.value = ary_csv_rows_cell(&table->rows, table->value_column);
		set.attributes.type = ary_bytes_of(ARY_READER_TEXT_TYPE);
	} else if (encode_row(table)) {
		set.value = ary_buf_view(&table->json);
		set.attributes.type = ary_bytes_of(ARY_READER_JSON_TYPE);
	} else {
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a row");
	}
	return reader->yield(reader->context, &set, err);
}

static enum ary_status read_row(struct ary_reader *reader, struct table *table,
				struct ary_error *err)
{
	enum ary_status status = ary_csv_rows_next(&table->rows, &table->text, table->is_last, err);

	reader->line = table->rows.line;
	if (status != ARY_OK)
		return status;
	reader->is_done = table->is_last && !table->rows.has_row;
	if (!table->rows.has_row || is_blank_from(&table->rows, 0))
		return ARY_OK;
	status = check_row(table, err);
	table->adjacent_line = table->rows.next_line;
	return status == ARY_OK ? yield_row(reader, table, err) : status;
}

static enum ary_status step(struct ary_reader *reader, struct ary_error *err)
{
	struct table *table = reader->state;

	if (table->text.size == 0 && !table->is_last) {
		enum ary_status status = reader->read(reader->context, &table->text, err);

		if (status != ARY_OK)
			return status;
		table->is_last = table->text.size == 0;
	}
	return table->width == 0 ? read_header(reader, table, err) : read_row(reader, table, err);
}

static void release(void *state)
{
	struct table *table = state;

	ary_buf_release(&table->head);
	ary_csv_rows_release(&table->header.names);
	ary_csv_rows_release(&table->rows);
	ary_buf_release(&table->json);
}

const struct ary_format *ary_csv_format(void)
{
	static const struct ary_format format = {
		.name = "csv",
		.state_bytes = sizeof(struct table),
		.step = step,
		.release = release,
	};

	return &format;
}

bool ary_csv_is_table(struct ary_bytes head, const char *key_name, const char *value_name)
{
	const struct ary_bytes text = ary_bytes_skip_space(head);
	struct ary_csv_header header;

	/* A line of a JSON array of strings is valid CSV, too. */
	if (text.size == 0 || text.data[0] == '{' || text.data[0] == '[')
		return false;
	bool found = ary_csv_header_find(head, key_name, value_name, &header, NULL) == ARY_OK;
	ary_csv_rows_release(&header.names);
	return found;
}
