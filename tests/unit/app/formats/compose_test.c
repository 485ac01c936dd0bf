/* SPDX-License-Identifier: MIT */
/* Promise: a .env file gives Docker Compose's variables, or an error with the line and the cause,
 * and without a value. References cannot exhaust time or memory. The format env names the variables
 * that Compose reads differently. `script/soak compose` compares with the real Compose. */
/* Tier: asan */
#include "app/formats/compose.h"

#include "app/formats/env.h"
#include "app/formats/interpolation.h"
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
	struct reading reading = {.text = text, .chunk_bytes = 3};

	assert_true(ary_buf_append_nul(lines));
	assert_int_equal(reading_run(&reading, ary_compose_format()), ARY_OK);
	assert_string_equal((char *)reading.lines.data, (char *)lines->data);
	reading_release(&reading);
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
/* SPELLING gives VALUE, where S is set and E is empty. */
#define EXPANDS(spelling, value) READS(("S=s\nE=\nA=" spelling), "S", "s", "E", "", "A", value)

static void expect_refused(const char *text, uint64_t line, const char *cause)
{
	struct reading reading = {.text = ary_bytes_of(text)};

	assert_int_equal(reading_run(&reading, ary_compose_format()), ARY_CORRUPT);
	assert_int_equal(reading.line, line);
	assert_non_null(strstr(reading.error.text, cause));
	assert_null(strstr(reading.error.text, "secret"));
	reading_release(&reading);
}

static void expect_omitted(const struct ary_format *format, const char *text, const char *omitted)
{
	struct reading reading = {.text = ary_bytes_of(text), .chunk_bytes = 1};

	assert_int_equal(reading_run(&reading, format), ARY_OK);
	assert_string_equal((char *)reading.omitted.data, omitted);
	reading_release(&reading);
}

static void repeat(struct ary_buf *text, const char *part, size_t count)
{
	for (size_t i = 0; i < count; i++)
		assert_true(ary_buf_append(text, ary_bytes_of(part)));
}

static enum ary_status read_status(const struct ary_buf *text)
{
	struct reading reading = {.text = ary_buf_view(text), .chunk_bytes = 65536};
	enum ary_status status = reading_run(&reading, ary_compose_format());

	reading_release(&reading);
	return status;
}

TEST(lines_have_comments_export_and_white_space)
{
	READS("");
	READS("# A='\n\u3000\r\n export\ta.b-c[0] :\u00a0d \u3000\r\nexport=1", "a.b-c[0]", "d",
	      "export", "1");
	READS("A=b#c\t#d #e\nB= # f\nC='g'#h\nD=`i`", "A", "b#c\t#d", "B", "# f", "C", "g", "D",
	      "`i`");
	READS("A=\"b\r\nc\"\r\n", "A", "b\r\nc");
}

TEST(escapes_depend_on_the_quotes)
{
	EXPANDS("\"\\\"\\\\n\\a\\b\\f\\n\\r\\t\\v\\$S\\'\\x\"", "\"\\n\a\b\f\n\r\t\v$S\\'\\x");
	EXPANDS("\"\\0101\\0351\\0400\\012\"", "A\u00e9\\400\\12");
	EXPANDS("'\\'\\\"\\n\\$S\\\\'", "'\\\"\\n\\$S\\\\");
	EXPANDS("\\n\\$S\\", "\\n\\s\\");
}

TEST(references_take_the_latest_earlier_value)
{
	EXPANDS("$S/${S}x$E $$S $1 $(a) $", "s/sx $S $1 $(a) $");
	READS("A='$B'\nA=$A$A\nB=$A", "A", "$B", "A", "$B$B", "B", "$B$B");
}

TEST(a_colon_makes_an_empty_value_count_as_unset)
{
	EXPANDS("${S-d},${E-d},${U-d},${S:-d},${E:-d},${U:-d}", "s,,d,s,d,d");
	EXPANDS("${S+d},${E+d},${U+d},${S:+d},${E:+d},${U:+d}", "d,d,,d,,");
	EXPANDS("${S?},${E?},${S:?}", "s,,s");
}

TEST(operands_nest_and_are_expanded_only_if_used)
{
	EXPANDS("${U:-${E:-<$S>}}", "<s>");
	EXPANDS("${S:-$U}${U:+${U:?}}${S?$U}", "ss");
	EXPANDS("${U:-{\"a\":{\"b\":1}}} ${U:-a}}", "{\"a\":{\"b\":1}} a}");
	EXPANDS("${U:-{}}", "{}");
	EXPANDS("${S:-{}}x}y", "sy");
}

TEST(errors_have_the_line_and_no_value)
{
	expect_refused("A='\n'\nB=secret${C}\nC=1", 3, "in B: ${C} is not set");
	expect_refused("A=${PATH}", 1, "environment is not read");
	expect_refused("A=my$secret", 1, "in A: the name after a $");
	expect_refused("A=\nB=${A:?secret}", 2, "${A} is required");
	expect_refused("A=${secret", 1, "no valid reference");
	expect_refused("A=${}", 1, "no valid reference");
	expect_refused("A=${1}", 1, "no valid reference");
	expect_refused("A=${secret:}", 1, "no valid reference");
	expect_refused("A=${B:=secret}", 1, "no valid reference");
	expect_refused("A=\"${B:-secret\\n}\"", 1, "no valid reference");
	expect_refused("\nA='secret\\'\n", 2, "not closed");
	expect_refused("A='it'secret", 1, "follows the closing quote");
	expect_refused("my secret=1", 1, "not NAME=VALUE");
	expect_refused("=secret", 1, "not NAME=VALUE");
	expect_refused("export ", 1, "not NAME=VALUE");
}

TEST(a_name_alone_is_omitted_unless_it_has_a_value)
{
	expect_omitted(ary_compose_format(), "A=1\nA\nB \r\n",
		       "variables without a value: line 3\n");
}

TEST(env_names_only_the_variables_that_compose_reads_differently)
{
	expect_omitted(ary_env_format(), "A=1 # c\r\nB='$2b$x'\r\nC=\"a\\nb\"\r\nD=5$\r\nE=", "");
	expect_omitted(ary_env_format(), "A='a\nb'", "");
	expect_omitted(ary_env_format(), "A='a\r\nb'", "dialect: A\n");
	expect_omitted(ary_env_format(), "A=$B\nB=\"\\\"\"\nC=`c`\nD= # d\nE='\\'\nF=${A:-}",
		       "dialect: A\ndialect: B\ndialect: C\ndialect: D\ndialect: E\ndialect: F\n");
}

TEST(nesting_ends_at_its_limit)
{
	const size_t depths[] = {ARY_INTERPOLATION_DEPTH_MAX, ARY_INTERPOLATION_DEPTH_MAX + 1,
				 100000};

	for (size_t i = 0; i < sizeof(depths) / sizeof(*depths); i++) {
		struct ary_buf text = {.size = 0};

		repeat(&text, "A=", 1);
		repeat(&text, "${U:-", depths[i]);
		repeat(&text, "}", depths[i]);
		assert_int_equal(read_status(&text), i == 0 ? ARY_OK : ARY_TOO_LARGE);
		ary_buf_release(&text);
	}
}

TEST(a_doubling_chain_ends_at_the_limit)
{
	struct ary_buf text = {.size = 0};

	repeat(&text, "A=x\n", 1);
	repeat(&text, "A=$A$A\n", 100);
	assert_int_equal(read_status(&text), ARY_TOO_LARGE);
	ary_buf_release(&text);
}

TEST(all_values_share_the_limit)
{
	struct ary_buf text = {.size = 0};

	repeat(&text, "A=", 1);
	repeat(&text, "x", 1024);
	repeat(&text, "\nB=$A", ARY_READER_ENTRY_BYTES_MAX / 1024 - 1);
	assert_int_equal(read_status(&text), ARY_OK);
	repeat(&text, "\nC=x", 1);
	assert_int_equal(read_status(&text), ARY_TOO_LARGE);
	ary_buf_release(&text);
}

TEST(a_file_ends_at_its_limit)
{
	struct ary_buf text = {.size = 0};

	assert_true(ary_buf_reserve(&text, ARY_READER_ENTRY_BYTES_MAX + 1));
	memset(text.data, '#', ARY_READER_ENTRY_BYTES_MAX + 1);
	text.size = ARY_READER_ENTRY_BYTES_MAX;
	assert_int_equal(read_status(&text), ARY_OK);
	text.size++;
	assert_int_equal(read_status(&text), ARY_TOO_LARGE);
	ary_buf_release(&text);
}

/* Appends a random part of a value in double quotes to SPELLING, and its meaning to VALUE. */
/* NOLINTNEXTLINE(misc-no-recursion): DEPTH limits it */
static void draw_part(struct sim_random *random, unsigned depth, struct ary_buf *spelling,
		      struct ary_buf *value)
{
	static const char *const atoms[][2] = {
		{"a", "a"},   {" #", " #"},	   {"'", "'"},	   {"\\\"", "\""},
		{"$$", "$"},  {"\\\\", "\\"},	   {"\\$", "$"},   {"\\t", "\t"},
		{"${E}", ""}, {"$S/", "$E\\n/"},   {"{a}", "{a}"}, {"\u00e9", "\u00e9"},
		{":-", ":-"}, {"${S:?}", "$E\\n"}, {"\\0101", "A"}};
	/* The start of a reference, and its value; NULL: that of the operand. */
	static const char *const starts[][2] = {{"${U-", NULL},	 {"${E:-", NULL},   {"${E+", NULL},
						{"${S:+", NULL}, {"${E-", ""},	    {"${U+", ""},
						{"${E:+", ""},	 {"${S:-", "$E\\n"}};
	const bool nests = depth < 4 && sim_draw(random, 3) == 0;
	const char *const *part = nests ? starts[sim_draw(random, sizeof(starts) / sizeof(*starts))]
					: atoms[sim_draw(random, sizeof(atoms) / sizeof(*atoms))];
	const size_t before = value->size;

	repeat(spelling, part[0], 1);
	for (uint64_t left = nests ? sim_draw(random, 4) : 0; left > 0; left--)
		draw_part(random, depth + 1, spelling, value);
	repeat(spelling, "}", nests);
	if (part[1] != NULL) {
		value->size = before;
		repeat(value, part[1], 1);
	}
}

TEST(random_spellings_give_the_values_that_they_were_made_from)
{
	struct ary_buf text = {.size = 0}, lines = {.size = 0}, value = {.size = 0};
	struct sim_random random = {1};

	repeat(&text, "E=\nS='$E\\n'\n", 1);
	add_set(&lines, "E", ary_bytes_of(""));
	add_set(&lines, "S", ary_bytes_of("$E\\n"));
	for (unsigned i = 0; i < 3000; i++) {
		value.size = 0;
		repeat(&text, "A=\"", 1);
		for (uint64_t left = sim_draw(&random, 6); left > 0; left--)
			draw_part(&random, 0, &text, &value);
		repeat(&text, "\"\n", 1);
		add_set(&lines, "A", ary_buf_view(&value));
	}
	expect_lines(ary_buf_view(&text), &lines);
	ary_buf_release(&text);
	ary_buf_release(&value);
}
