/* SPDX-License-Identifier: MIT */
/* Promise: the line reader ignores newlines after the last line, but returns an empty line between
 * other lines. A skipped line is not buffered. */
/* Tier: asan */
#include <string.h>

#include "lib/sim/env.h"
#include "lib/test.h"
#include "log/line_reader.h"

enum { FILE_BYTES_MAX = 300000 };

struct fixture {
	struct sim_env sim;
	struct ary_dir *dir;
	struct ary_file *file;
};

static struct fixture fixture;

static int setup(void **state)
{
	(void)state;
	sim_env_init_durable(&fixture.sim);
	assert_int_equal(ary_dir_open(&fixture.sim.env, "logs", true, &fixture.dir, NULL), ARY_OK);
	assert_int_equal(ary_file_open(fixture.dir, "0.log", ARY_OPEN_CREATE_NEW, &fixture.file,
				       NULL),
			 ARY_OK);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	assert_int_equal(ary_file_close(fixture.file, NULL), ARY_OK);
	ary_dir_close(fixture.dir);
	sim_env_release(&fixture.sim);
	return 0;
}

EACH(setup, teardown);

/* Makes the file TEXT and NEWLINES newlines. */
static void make_file(const char *text, size_t newlines)
{
	static uint8_t bytes[FILE_BYTES_MAX];
	size_t size = strlen(text);
	size_t written;

	assert_true(size + newlines <= sizeof(bytes));
	memcpy(bytes, text, size);
	memset(bytes + size, '\n', newlines);
	assert_int_equal(ary_file_truncate(fixture.file, 0, NULL), ARY_OK);
	if (size + newlines > 0)
		assert_int_equal(ary_file_write_at(fixture.file, 0, bytes, size + newlines,
						   &written, NULL),
				 ARY_OK);
}

/* That from OFFSET on (to END, if it is not 0) there are COUNT lines, and LAST_KIND behind them. */
static void expect_lines(uint64_t offset, uint64_t end, unsigned count,
			 enum ary_line_kind last_kind)
{
	struct ary_line_reader lines;
	struct ary_line line;

	assert_int_equal(ary_line_reader_open(&lines, fixture.file, "0.log", offset, end, NULL),
			 ARY_OK);
	for (unsigned i = 0; i <= count; i++) {
		assert_int_equal(ary_line_reader_next(&lines, &line, NULL), ARY_OK);
		assert_int_equal(line.kind, i < count ? ARY_LINE_WHOLE : last_kind);
	}
	ary_line_reader_close(&lines);
}

TEST(trailing_newlines_yield_no_lines)
{
	static const size_t counts[] = {0, 1, 4093, 4094, 4095, 4096, 8190, 8191, 8192, 19000};

	for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
		make_file("first\nsecond\n", counts[i]);
		expect_lines(0, 0, 2, ARY_LINE_NONE);
		expect_lines(6, 0, 1, ARY_LINE_NONE);
		expect_lines(13, 0, 0, ARY_LINE_NONE);
		make_file("", counts[i]);
		expect_lines(0, 0, 0, ARY_LINE_NONE);
	}
}

/* One of them ends a line that was cut off. */
TEST(trailing_newline_completes_a_truncated_line)
{
	make_file("first\nsec", 0);
	expect_lines(0, 0, 1, ARY_LINE_CUT);
	make_file("first\nsec", 1);
	expect_lines(0, 0, 2, ARY_LINE_NONE);
	make_file("first\nsec", 5000);
	expect_lines(0, 0, 2, ARY_LINE_NONE);
}

TEST(empty_line_between_lines_counts_as_a_line)
{
	make_file("\n\nfirst\n\nsecond", 3);
	expect_lines(0, 0, 5, ARY_LINE_NONE);
	/* So is any that is asked for. */
	expect_lines(0, 17, 6, ARY_LINE_NONE);
}

TEST(a_long_line_is_skipped_without_buffering)
{
	enum { LONG_BYTES = FILE_BYTES_MAX - 100 };
	static char text[FILE_BYTES_MAX];
	struct ary_line_reader lines;
	struct ary_line line;
	bool has_newline;

	memset(text, 'v', LONG_BYTES);
	memcpy(text + LONG_BYTES, "\nnext\ncut", sizeof("\nnext\ncut"));
	make_file(text, 0);
	assert_int_equal(ary_line_reader_open(&lines, fixture.file, "0.log", 0, 4096, NULL),
			 ARY_OK);
	lines.file_bytes = strlen(text);
	assert_int_equal(ary_line_reader_skip(&lines, &has_newline, NULL), ARY_OK);
	assert_true(has_newline);
	assert_true(lines.capacity < LONG_BYTES / 4);
	assert_int_equal(ary_line_reader_next(&lines, &line, NULL), ARY_OK);
	assert_int_equal(line.offset, LONG_BYTES + 1);
	assert_true(ary_bytes_equal(line.bytes, ary_bytes_of("next\n")));
	assert_int_equal(ary_line_reader_skip(&lines, &has_newline, NULL), ARY_OK);
	assert_false(has_newline);
	ary_line_reader_close(&lines);
}
