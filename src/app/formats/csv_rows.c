/* SPDX-License-Identifier: MIT */
#include "app/formats/csv_rows.h"

#include "app/formats/reader.h"
#include "base/alloc.h"
#include "base/check.h"

enum { OPTIONS = CSV_STRICT | CSV_STRICT_FINI | CSV_REPALL_NL };

static int is_space(unsigned char byte)
{
	return byte == ' ';
}

static int is_never_space(unsigned char byte)
{
	(void)byte;
	return 0;
}

void ary_csv_rows_init(struct ary_csv_rows *rows, char delimiter, bool trims, uint64_t line)
{
	*rows = (struct ary_csv_rows){.line = line, .next_line = line};
	ARY_CHECK(csv_init(&rows->parser, OPTIONS) == 0);
	csv_set_delim(&rows->parser, (unsigned char)delimiter);
	csv_set_space_func(&rows->parser, trims ? is_space : is_never_space);
	csv_set_realloc_func(&rows->parser, ary_try_realloc);
}

static void on_cell(void *data, size_t size, void *context)
{
	struct ary_csv_rows *rows = context;
	const size_t end = rows->text.size + size;

	if (++rows->count > ARY_CSV_CELLS_MAX)
		return;
	if (!ary_buf_append(&rows->text, (struct ary_bytes){data, size}) ||
	    !ary_buf_append(&rows->ends, (struct ary_bytes){(const uint8_t *)&end, sizeof(end)}))
		rows->lacks_memory = true;
}

static void on_row(int terminator, void *context)
{
	struct ary_csv_rows *rows = context;

	(void)terminator;
	rows->has_row = true;
}

static enum ary_status parse(struct ary_csv_rows *rows, struct ary_bytes text,
			     struct ary_error *err)
{
	struct csv_parser *parser = &rows->parser;

	/* By default the buffer grows by 128 bytes, which is quadratic for a long cell. */
	csv_set_blk_size(parser, csv_get_buffer_size(parser) + text.size);
	while (text.size > 0) {
		size_t size = csv_parse(parser, text.data, text.size, on_cell, on_row, rows);

		text = ary_bytes_skip(text, size);
		if (text.size == 0)
			break;
		if (csv_error(parser) != CSV_EPARSE)
			return ary_fail(err, ARY_NO_MEMORY, "no memory for a cell");
		if (parser->quoted)
			return ary_fail(err, ARY_CORRUPT,
					"text follows the closing quote of cell %zu; put the whole "
					"cell in quotes, and double each quote inside it",
					rows->count + 1);
		/* Strict mode has stopped at a quote inside an unquoted cell. */
		(void)csv_set_opts(parser, 0);
		text = ary_bytes_skip(text, csv_parse(parser, text.data, 1, NULL, NULL, NULL));
		(void)csv_set_opts(parser, OPTIONS);
	}
	return ARY_OK;
}

static size_t line_span(struct ary_bytes text)
{
	size_t size = 0;

	while (size < text.size && text.data[size] != '\n' && text.data[size] != '\r')
		size++;
	return size;
}

/* Consumes *TEXT up to and including its first CR or LF, so libcsv completes at most one row. */
static enum ary_status parse_line(struct ary_csv_rows *rows, struct ary_bytes *text,
				  struct ary_error *err)
{
	const size_t span = line_span(*text);
	const bool has_end = span < text->size;
	const struct ary_bytes line = {text->data, span + has_end};

	if (rows->row_bytes + span > ARY_READER_ENTRY_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE,
				"the row has more than %d MiB; look for a quote that is not closed",
				ARY_READER_ENTRY_BYTES_MAX >> 20);
	rows->row_bytes += line.size;
	if (has_end && !(rows->is_after_cr && line.data[0] == '\n'))
		rows->next_line++;
	rows->is_after_cr = line.data[line.size - 1] == '\r';
	*text = ary_bytes_skip(*text, line.size);
	return parse(rows, line, err);
}

enum ary_status ary_csv_rows_next(struct ary_csv_rows *rows, struct ary_bytes *text, bool is_last,
				  struct ary_error *err)
{
	if (rows->has_row) {
		rows->has_row = false;
		rows->count = rows->text.size = rows->ends.size = rows->row_bytes = 0;
		rows->line = rows->next_line;
	}
	while (text->size > 0 && !rows->has_row) {
		enum ary_status status = parse_line(rows, text, err);

		if (status != ARY_OK)
			return status;
	}
	if (is_last && !rows->has_row && csv_fini(&rows->parser, on_cell, on_row, rows) != 0)
		return ary_fail(err, ARY_CORRUPT,
				"the quote that opens cell %zu is not closed; close it, or check "
				"whether the file is cut off",
				rows->count + 1);
	if (rows->lacks_memory)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a row");
	if (rows->has_row && rows->count > ARY_CSV_CELLS_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "the row has more than %d cells",
				ARY_CSV_CELLS_MAX);
	return ARY_OK;
}

struct ary_bytes ary_csv_rows_cell(const struct ary_csv_rows *rows, size_t index)
{
	const size_t *ends = (const void *)rows->ends.data;

	ARY_CHECK(index < rows->count);
	const size_t start = index > 0 ? ends[index - 1] : 0;
	return ends[index] > start
		       ? (struct ary_bytes){rows->text.data + start, ends[index] - start}
		       : ary_bytes_of("");
}

struct ary_bytes ary_csv_rows_take_line(struct ary_bytes *text)
{
	const struct ary_bytes line = {text->data, line_span(*text)};

	*text = ary_bytes_skip(*text, line.size);
	if (ary_bytes_start_with(*text, ary_bytes_of("\r")))
		*text = ary_bytes_skip(*text, 1);
	if (ary_bytes_start_with(*text, ary_bytes_of("\n")))
		*text = ary_bytes_skip(*text, 1);
	return line;
}

void ary_csv_rows_release(struct ary_csv_rows *rows)
{
	csv_free(&rows->parser);
	ary_buf_release(&rows->text);
	ary_buf_release(&rows->ends);
	*rows = (struct ary_csv_rows){.count = 0};
}
