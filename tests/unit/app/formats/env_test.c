/* SPDX-License-Identifier: MIT */
/* Promise: a .env file gives dotenv's variables however it is split, or an error with the line and
 * the cause, and without the file's text. What the writer writes is read back. */
/* Tier: asan */
#include "app/formats/env.h"

#include "lib/reading.h"
#include "lib/sim/crash.h"
#include "lib/test.h"

static void add_set(struct ary_buf *lines, const char *name, struct ary_bytes value)
{
	const struct ary_change set = {.op = ARY_CHANGE_SET,
				       .key = ary_bytes_of(name),
				       .value = value,
				       .attributes = {.type = ary_bytes_of(ARY_READER_TEXT_TYPE)}};

	assert_true(ary_change_encode(&set, lines));
}

/* Takes LINES. */
static void expect_lines(struct ary_bytes text, struct ary_buf *lines)
{
	assert_true(ary_buf_append_nul(lines));
	for (size_t chunk_bytes = 0; chunk_bytes < 4; chunk_bytes++) {
		struct reading reading = {.text = text, .chunk_bytes = chunk_bytes};

		assert_int_equal(reading_run(&reading, ary_env_format()), ARY_OK);
		assert_string_equal((char *)reading.lines.data, (char *)lines->data);
		reading_release(&reading);
	}
	ary_buf_release(lines);
}

/* WORDS has a text, then the name and value of each of its variables, then NULL. */
static void expect_variables(const char *const *words)
{
	struct ary_buf lines = {.size = 0};

	for (size_t i = 1; words[i] != NULL; i += 2)
		add_set(&lines, words[i], ary_bytes_of(words[i + 1]));
	expect_lines(ary_bytes_of(words[0]), &lines);
}

#define READS(...) expect_variables((const char *const[]){__VA_ARGS__, NULL})

static void expect_refused(const char *text, uint64_t line, const char *cause)
{
	struct reading reading = {.text = ary_bytes_of(text), .chunk_bytes = 1};

	assert_int_equal(reading_run(&reading, ary_env_format()), ARY_CORRUPT);
	assert_int_equal(reading.line, line);
	assert_non_null(strstr(reading.error.text, cause));
	assert_null(strstr(reading.error.text, "secret"));
	reading_release(&reading);
}

TEST(comments_and_blank_lines_yield_no_keys)
{
	READS("");
	READS("\n \t\r\n# A='\n #");
}

TEST(bare_values_are_trimmed_and_not_expanded)
{
	READS(" A = b  c\t# d\nB=\nC= # d", "A", "b  c", "B", "", "C", "");
	READS("A=$B ${C} $(d) \\n={\"e\"}", "A", "$B ${C} $(d) \\n={\"e\"}");
	READS("\ufeffA\u00a0=\u3000\u00e0\u00a0", "A", "\u00e0");
	READS("1a.b-c: d", "1a.b-c", "d");
}

TEST(export_keyword_is_skipped_only_before_a_variable_name)
{
	READS("export\tA=1\nexport =2\nexportA=3", "A", "1", "export", "2", "exportA", "3");
}

TEST(quoted_values_keep_spaces_hashes_and_newlines)
{
	READS("A=' #\nB=1 ' # 'c'\nC=`'\"`#\nD=\"\"", "A", " #\nB=1 ", "C", "'\"", "D", "");
}

TEST(backslash_escapes_are_decoded_only_in_double_quotes)
{
	READS("A=\"\\n\\r\\t\\\"\\\\n\"\nB='\\n'", "A", "\n\r\\t\\\"\\\n", "B", "\\n");
}

TEST(backslash_before_a_quote_escapes_it_only_if_a_later_quote_can_end_the_value)
{
	READS("A='C:\\'\nB='D:\\'", "A", "C:\\", "B", "D:\\");
	READS("A='b\\'\nc'", "A", "b\\'\nc");
}

TEST(crlf_and_cr_are_newlines)
{
	READS("A='b\r\nc\rd'\r\nB=1\rB=2\r", "A", "b\nc\nd", "B", "1", "B", "2");
}

TEST(syntax_that_dotenv_drops_or_guesses_is_refused_with_its_line)
{
	expect_refused("A='\r\n'\r\nB=\"\\n\"\n\nsecret", 5, "not NAME=VALUE");
	expect_refused("A:\n  B: secret", 1, "not NAME=VALUE");
	expect_refused("A=\n'secret'", 2, "not NAME=VALUE");
	expect_refused("set A=secret", 1, "not a valid name");
	expect_refused("=secret", 1, "not a valid name");
	expect_refused("A=secret#1", 1, "at its #");
	expect_refused("A=#secret", 1, "at its #");
	expect_refused("A='secret", 1, "not closed");
	expect_refused("\nA='secret\nB='c'", 2, "not closed");
	expect_refused("A='secret' B='c'", 1, "follows the closing quote");
	expect_refused("#\u2028A=secret", 1, "U+2028");
}

TEST(line_over_the_entry_size_limit_is_refused)
{
	struct ary_buf text = {.size = 0};
	size_t size = ARY_READER_ENTRY_BYTES_MAX + 1;

	assert_true(ary_buf_reserve(&text, size));
	struct reading reading = {.text = {memset(text.data, 'a', size), size}};
	assert_int_equal(reading_run(&reading, ary_env_format()), ARY_TOO_LARGE);
	reading_release(&reading);
	ary_buf_release(&text);
}

TEST(dotenv_format_is_detected_only_if_the_text_begins_with_an_assignment)
{
	const char *others[] = {
		"", "# A=1", "sep=;\nkey;value", "key,value\nA=1", "{\"A=\":1}", "A: b", "A", "="};

	assert_true(ary_env_detect(ary_bytes_of("A=")));
	assert_true(ary_env_detect(ary_bytes_of("# a, b\r\r export A = 'cut")));
	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
		assert_false(ary_env_detect(ary_bytes_of(others[i])));
}

TEST(entries_that_sh_would_read_differently_are_not_written)
{
	const char *values[] = {"it's $x", "'`", "'\"", "'\\", "'\\n", "'\\\\a", "'\\\n", "\r"};
	struct ary_buf text = {.size = 0};

	for (size_t i = 0; i < sizeof(values) / sizeof(*values); i++)
		assert_int_equal(ary_env_write(ary_bytes_of("A"), ary_bytes_of(values[i]), &text,
					       NULL),
				 ARY_INVALID);
	assert_int_equal(ary_env_write(ary_bytes_of("OPTIND"), ary_bytes_of("A"), &text, NULL),
			 ARY_INVALID);
	assert_int_equal(text.size, 0);
}

TEST(random_values_round_trip_through_the_dotenv_writer_and_parser)
{
	const char *chunks[] = {"a", "n", " ", "\n", "#", "=", "'", "\"", "`", "\\", "$", "\u2028"};
	struct ary_buf text = {.size = 0}, lines = {.size = 0}, value = {.size = 0};
	struct sim_random random = {1};

	for (unsigned i = 0; i < 3000; i++) {
		value.size = 0;
		for (uint64_t left = sim_draw(&random, 7); left > 0; left--)
			assert_true(ary_buf_printf(
				&value, "%s",
				chunks[sim_draw(&random, sizeof(chunks) / sizeof(*chunks))]));
		if (ary_env_write(ary_bytes_of("A"), ary_buf_view(&value), &text, NULL) == ARY_OK)
			add_set(&lines, "A", ary_buf_view(&value));
		else
			assert_true(value.size > 0 && memchr(value.data, '\'', value.size) != NULL);
	}
	expect_lines(ary_buf_view(&text), &lines);
	ary_buf_release(&text);
	ary_buf_release(&value);
}
