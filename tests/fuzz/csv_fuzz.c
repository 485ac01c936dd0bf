/* SPDX-License-Identifier: MIT */
/* Promise: any text is a CSV table of valid changes, or is refused with a message of one line. Its
 * rows, cells and line numbers are the same however the text is split.
 *
 * The first byte chooses the options. */
/* Tier: asan */
#include <jansson.h>

#include "app/formats/csv.h"
#include "app/formats/csv_rows.h"
#include "base/charclass.h"
#include "fuzz/fuzz.h"
#include "lib/reading.h"

const char fuzz_name[] = "csv";
const unsigned long fuzz_runs = 5000;

static void describe_row(const struct ary_csv_rows *rows, struct ary_buf *out)
{
	for (size_t i = 0; i < rows->count; i++) {
		const struct ary_bytes cell = ary_csv_rows_cell(rows, i);

		ARY_CHECK(ary_buf_printf(out, "%d.%zu %zu:", (int)rows->line, i, cell.size) &&
			  ary_buf_append(out, cell));
	}
}

static void describe_rows(struct ary_bytes text, size_t chunk_bytes, bool trims,
			  struct ary_buf *out)
{
	struct ary_csv_rows rows;
	struct ary_bytes chunk = {NULL, 0};
	struct ary_error err = {.status = ARY_OK};

	ary_csv_rows_init(&rows, ',', trims, 1);
	do {
		if (chunk.size == 0)
			chunk = fuzz_take(&text, chunk_bytes);
		if (ary_csv_rows_next(&rows, &chunk, text.size == 0, &err) != ARY_OK)
			break;
		if (rows.has_row)
			describe_row(&rows, out);
	} while (rows.has_row || text.size > 0);
	ARY_CHECK(ary_buf_printf(out, "%d %s", (int)rows.line, err.text));
	ary_csv_rows_release(&rows);
}

static void check_changes(struct ary_bytes lines, bool are_json)
{
	struct ary_buf scratch = {.size = 0};

	while (lines.size > 0) {
		struct ary_bytes line = ary_bytes_cut(lines, '\n', &lines);
		struct ary_change set;
		json_error_t error;

		line.size++;
		ARY_CHECK(ary_change_decode(line, &scratch, &set, NULL) == ARY_OK);
		ARY_CHECK(ary_utf8_valid(set.key) && ary_utf8_valid(set.value));
		if (!are_json)
			continue;
		json_t *row = json_loadb((const char *)set.value.data, set.value.size,
					 JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, &error);
		ARY_CHECK(row != NULL || json_error_code(&error) == json_error_null_byte_in_key);
		json_decref(row);
	}
	ary_buf_release(&scratch);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ary_bytes text = {data, size};
	const uint8_t options = fuzz_take_byte(&text);
	struct ary_buf whole = {.size = 0};
	struct ary_buf split = {.size = 0};

	text.size = ary_utf8_span(text, ARY_STOPS_NONE);
	struct reading reading = {.text = text, .key_name = options & 1 ? "key" : NULL};
	enum ary_status status = reading_run(&reading, ary_csv_format());
	ARY_CHECK(status == ARY_OK || status == ARY_CORRUPT || status == ARY_INVALID);
	ARY_CHECK(strpbrk(reading.error.text, "\r\n") == NULL);
	check_changes(ary_buf_view(&reading.lines), options & 1);
	reading_release(&reading);

	describe_rows(text, SIZE_MAX, options & 2, &whole);
	describe_rows(text, 1, options & 2, &split);
	ARY_CHECK(ary_bytes_equal(ary_buf_view(&whole), ary_buf_view(&split)));
	ary_buf_release(&whole);
	ary_buf_release(&split);
	return 0;
}
