/* SPDX-License-Identifier: MIT */
/* Promise: a table gives the same keys in each dialect, however its text is split. What could be
 * misread is refused with its line, and what is left out is named. */
/* Tier: asan */
#include "app/formats/csv.h"

#include "app/formats/csv_header.h"
#include "base/alloc.h"
#include "lib/reading.h"
#include "lib/sim/crash.h"
#include "lib/test.h"

#define SET(key, value, type) \
	"{\"cmd\":\"Set\",\"key\":\"" key "\",\"type\":\"" type "\",\"value\":\"" value "\"}\n"
#define TEXT(key, value) SET(key, value, ARY_READER_TEXT_TYPE)
#define CLEAN TEXT("a", "1,5") TEXT("b", "")

struct example {
	const char *text;
	const char *key;
	const char *value;
	const char *lines; /* NULL: not compared */
	const char *omitted;
	const char *error; /* a part of its text */
	uint64_t line;
};

static void check_in_chunks(const struct example *example, size_t chunk_bytes)
{
	struct reading reading = {.text = ary_bytes_of(example->text),
				  .chunk_bytes = chunk_bytes,
				  .key_name = example->key,
				  .value_name = example->value};
	const bool ok = reading_run(&reading, ary_csv_format()) == ARY_OK;

	if (example->error == NULL ? !ok : strstr(reading.error.text, example->error) == NULL)
		fail_msg("%.80s: the error is '%s'", example->text, reading.error.text);
	if (ok)
		assert_string_equal((char *)reading.omitted.data,
				    example->omitted != NULL ? example->omitted : "");
	else
		assert_int_equal(reading.line, example->line);
	if (example->lines != NULL)
		assert_string_equal((char *)reading.lines.data, example->lines);
	reading_release(&reading);
}

#define READS(...) check_in_chunks(&(struct example){.text = __VA_ARGS__}, 4096)

/* Returns BEFORE, COUNT times FILL, and AFTER, borrowed from BUF. */
static const char *repeat(struct ary_buf *buf, const char *before, char fill, size_t count,
			  const char *after)
{
	buf->size = 0;
	assert_true(ary_buf_printf(buf, "%s", before) && ary_buf_reserve(buf, count + 16));
	memset(buf->data + buf->size, fill, count);
	buf->size += count;
	assert_true(ary_buf_printf(buf, "%s%c", after, '\0'));
	return (const char *)buf->data;
}

TEST(all_delimiter_quote_and_newline_dialects_parse_to_the_same_pairs)
{
	static const char *const texts[] = {
		"key,value\na,\"1,5\"\nb,\n",
		"KEY ;Value \r\na;1,5\r\nb;",
		"value\tkey\r1,5\ta\r\tb\r",
		"sep=|\r\nkey|value\na|1,5\nb|\n",
		"\"SEP=;\"\nkey;value\na;1,5\nb;\n",
		"#TYPE System.Object\n\"key\",\"value\"\n\"a\",\"1,5\"\n\"b\",\"\"",
		"\n;\nkey;value\n\na;1,5\n  \n;\nb;\n;;;\n",
		"key;value;;\na;1,5;;\nb;\n",
		"key, \"value\"\na, \"1,5\"\nb, \n",
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		READS(texts[i], .lines = CLEAN);
		assert_true(ary_csv_is_table(ary_bytes_of(texts[i]), NULL, NULL));
	}
	READS("key,value", .lines = "");
}

TEST(cells_keep_spaces_line_ends_and_inner_quotes)
{
	READS("key,value\n a ,\t1 \n", .lines = TEXT(" a ", "\\t1 "));
	READS("key, value\na, \" 1 \"\n", .lines = TEXT("a", " 1 "));
	READS("key,value\na,\"1\r\n\"\"\"\n", .lines = TEXT("a", "1\\r\\n\\\""));
	READS("key\tvalue\n5\"\t[\"\"]\n", .lines = TEXT("5\\\"", "[\\\"\\\"]"));
	READS("key,value\n#a,1\nkey,2\n", .lines = TEXT("#a", "1") TEXT("key", "2"));
}

TEST(key_and_value_options_select_columns_by_name)
{
	READS("Id,n\na,1\n", .key = "id", .value = "N", .lines = TEXT("a", "1"));
	READS("key,n\na,1\n", .value = "n", .lines = TEXT("a", "1"));
	READS("ID,id\na,1\n", .key = "ID", .value = "id", .lines = TEXT("a", "1"));
}

TEST(key_option_without_value_option_stores_the_whole_row_as_json)
{
	READS("id;\"a\nb\"\n007;true\n", .key = "id",
	      .lines = SET("007", "{\\\"id\\\":\\\"007\\\",\\\"a\\\\nb\\\":\\\"true\\\"}",
			   ARY_READER_JSON_TYPE));
	READS(",id\n0,a\n", .key = "id", .omitted = "columns without a name: column 1\n",
	      .lines = SET("a", "{\\\"id\\\":\\\"a\\\"}", ARY_READER_JSON_TYPE));
	READS("word,count\nword,1\n", .key = "word");
}

TEST(skipped_title_lines_and_extra_columns_are_reported_once)
{
	READS("\"Our\" keys;;\nkey;note;value\na;x;1,5\nb;y;\n", .lines = CLEAN,
	      .omitted = "lines above the header: \"Our\" keys\nother columns: note\n");
	READS("by,Ann\n\nkey,value\n", .omitted = "lines above the header: by,Ann\n");
}

TEST(missing_column_is_refused_with_the_columns_found)
{
	READS("Title\nid;name\n1,5;a,b,c\n", .line = 2,
	      .error = "no column \"key\" among \"id\", \"name\"; use --key");
	READS("a,b,c\nkey,text\n", .line = 2, .error = "\"key\", \"text\"; use --value");
	READS("key|value\n", .line = 1, .error = "sep=|");
	READS("a,\n", .key = "", .line = 1, .error = "no column");
	READS("", .error = "is empty");
	READS("\n\n", .error = "no header");
}

TEST(ambiguous_header_is_refused)
{
	READS("key,Key,value\n", .line = 1, .error = "several columns are called \"key\"");
	READS("key,value,value\n", .line = 1, .error = "called \"value\"");
	READS("n,id,n\n", .key = "id", .line = 1, .error = "called \"n\"");
	READS("id,field\n1,age\n2,name\n3,x\n", .key = "name", .line = 3, .error = "begin above");
	READS("Name,Report\n\nname,age\n", .key = "name", .line = 3, .error = "second header");
}

TEST(malformed_row_is_refused_with_its_line_number)
{
	READS("key,value\r\na,\"\r\n\n\"\rb\r\n", .line = 5, .error = "only 1 of the header's 2");
	READS("sep=,\nkey,value\na,1,5\n", .line = 3, .error = "has 3 cells");
	READS("key,value\na,1,\n", .line = 2, .error = "has 3 cells");
	READS("key,value,\na,1,5\n", .line = 2, .error = "has 3 cells");
	READS("key,value\n,1\n", .line = 2, .error = "is empty");
	READS("key,value\na,\"1\nb,2\n", .line = 2, .error = "cell 2 is not closed");
	READS("key,value\na,\"1\nb,\"2\"\n", .line = 2, .error = "follows the closing quote");
	READS("key,value\na,1\nKey,Value\n", .line = 3, .error = "second header");
	READS("id,n\na,1\nid,n\n", .key = "id", .line = 3, .error = "second header");
	READS("key,value\n\xef\xbb\xbfkey,value\n", .line = 2, .error = "second file");
}

TEST(text_without_a_key_column_is_not_detected_as_csv)
{
	assert_false(ary_csv_is_table(ary_bytes_of(""), NULL, NULL));
	assert_false(ary_csv_is_table(ary_bytes_of("key=value\n"), NULL, NULL));
	assert_false(ary_csv_is_table(ary_bytes_of("[\n\"key\",\"value\"\n]"), NULL, NULL));
	assert_false(ary_csv_is_table(ary_bytes_of("id,n\n"), NULL, NULL));
	assert_true(ary_csv_is_table(ary_bytes_of("id,n\n"), "id", NULL));
}

TEST(header_row_is_found_only_within_the_line_and_byte_limits)
{
	const size_t spaces = ARY_CSV_HEADER_BYTES_MAX - strlen("key,value\n");
	struct ary_buf buf = {.size = 0};

	READS(repeat(&buf, "", '\n', ARY_CSV_HEADER_LINES_MAX - 1, "key,value\n"));
	READS(repeat(&buf, "", '\n', ARY_CSV_HEADER_LINES_MAX, "key,value\n"),
	      .error = "no header");
	READS(repeat(&buf, "", ' ', spaces, "key,value\na,1"), .lines = TEXT("a", "1"));
	READS(repeat(&buf, "", ' ', spaces + 1, "key,value\n"), .error = "no header");
	READS(repeat(&buf, "a,", 'b', 500, "\n"), .line = 1, .error = "b...; use --key");
	ary_buf_release(&buf);
}

TEST(row_at_its_limits_is_read_and_beyond_them_is_refused)
{
	const size_t size = ARY_READER_ENTRY_BYTES_MAX - strlen("a,1");
	struct ary_buf buf = {.size = 0};

	READS(repeat(&buf, "key,value\n", ',', ARY_CSV_CELLS_MAX - 1, "\n"));
	READS(repeat(&buf, "key,value\n", ',', ARY_CSV_CELLS_MAX, "\n"), .line = 2,
	      .error = "more than 16384 cells");
	READS(repeat(&buf, "key, value\na,", ' ', size, "1\r\n"), .lines = TEXT("a", "1"));
	READS(repeat(&buf, "key, value\na,", ' ', size + 1, "1"), .line = 2,
	      .error = "more than 36 MiB");
	ary_buf_release(&buf);
}

TEST(long_cell_takes_few_allocations)
{
	struct ary_buf buf = {.size = 0};
	const unsigned long long before = ary_alloc_count();

	check_in_chunks(
		&(struct example){.text = repeat(&buf, "key,value\na,\"", '\n', 200000, "\"")}, 0);
	assert_in_range(ary_alloc_count() - before, 1, 100);
	ary_buf_release(&buf);
}

TEST(csv_parser_reports_out_of_memory_or_gives_the_correct_result)
{
	bool has_failed = true;

	for (unsigned long n = 1; has_failed; n++) {
		struct reading reading = {.text = ary_bytes_of("T\n\nid\na\n"), .key_name = "id"};

		ary_alloc_fail_at(n / 2 + 1, (int)(n % 2));
		enum ary_status status = reading_run(&reading, ary_csv_format());
		has_failed = ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		if (status == ARY_OK)
			assert_string_equal((char *)reading.lines.data,
					    SET("a", "{\\\"id\\\":\\\"a\\\"}",
						ARY_READER_JSON_TYPE));
		else
			assert_int_equal(status, ARY_NO_MEMORY);
		reading_release(&reading);
	}
}

/* Appends random text to CELL, and then CELL to TABLE as RFC 4180 has it. */
static void write_cell(struct sim_random *random, char delimiter, struct ary_buf *cell,
		       struct ary_buf *table)
{
	static const char *const atoms[] = {"a",  "0",	" ",  "\t", ",",       ";",
					    "\"", "\r", "\n", "\\", "\xc3\xa9"};
	bool is_quoted = sim_draw(random, 4) == 0;

	for (uint64_t n = sim_draw(random, 8); n > 0; n--) {
		const char *atom = atoms[sim_draw(random, sizeof(atoms) / sizeof(atoms[0]))];

		is_quoted |= atom[0] == delimiter || strchr("\"\r\n", atom[0]) != NULL;
		assert_true(ary_buf_append(cell, ary_bytes_of(atom)));
	}
	const struct ary_bytes quote = ary_bytes_of(is_quoted ? "\"" : "");
	assert_true(ary_buf_append(table, quote));
	for (size_t i = 0; i < cell->size; i++)
		assert_true((cell->data[i] != '"' || ary_buf_append(table, quote)) &&
			    ary_buf_append(table, (struct ary_bytes){cell->data + i, 1}));
	assert_true(ary_buf_append(table, quote));
}

TEST(random_tables_read_back_as_written)
{
	static const char *const ends[] = {"\n", "\r\n", "\r"};

	for (size_t seed = 0; seed < 9; seed++) {
		struct sim_random random = {seed + 1};
		const char delimiter = ",;\t"[seed % 3];
		struct ary_buf table = {.size = 0};
		struct ary_buf lines = {.size = 0};
		struct ary_buf key = {.size = 0};
		struct ary_buf value = {.size = 0};

		assert_true(ary_buf_printf(&table, "key%cvalue", delimiter));
		/* The parser sees the chunks only beyond the text that is searched for a header. */
		while (table.size < ARY_CSV_HEADER_BYTES_MAX + 10000) {
			key.size = value.size = 0;
			assert_true(ary_buf_printf(&key, "%zu/", table.size) &&
				    ary_buf_printf(&table, "%s", ends[seed / 3]));
			write_cell(&random, delimiter, &key, &table);
			assert_true(ary_buf_printf(&table, "%c", delimiter));
			write_cell(&random, delimiter, &value, &table);
			const struct ary_change set = {
				.key = ary_buf_view(&key),
				.value = ary_buf_view(&value),
				.attributes.type = ary_bytes_of(ARY_READER_TEXT_TYPE),
			};
			assert_true(ary_change_encode(&set, &lines));
		}
		assert_true(ary_buf_append_nul(&table) && ary_buf_append_nul(&lines));
		check_in_chunks(&(struct example){.text = (char *)table.data,
						  .lines = (char *)lines.data},
				seed);
		ary_buf_release(&table);
		ary_buf_release(&lines);
		ary_buf_release(&key);
		ary_buf_release(&value);
	}
}
