/* SPDX-License-Identifier: MIT */
/* Promise: damage to confirmed data is refused. The store does not open, the message names file,
 * offset and sequence numbers, and no byte is changed. So is data of a later version. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "log/record.h"

EACH(store_test_setup, store_test_teardown);

static void expect_corrupt(struct store_test *test, const char *a, const char *b)
{
	const char *words[3] = {a, b, NULL};

	store_test_expect_refusal(test, ARY_CORRUPT, words);
}

/* Offset OFFSET as the text of a refusal has it. */
static const char *offset_text(uint64_t offset)
{
	static char text[48];

	snprintf(text, sizeof(text), "offset %llu", (unsigned long long)offset);
	return text;
}

/* Every line but the last group of the log is confirmed by a later one. */
TEST(bit_flip_in_a_record_known_to_be_synced_fails_the_open)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_fill(test, 4);
	store_test_kill(test);
	struct ary_buf whole = file_read(test->path, "0.log");
	uint64_t lines = line_count(ary_buf_view(&whole));
	assert_int_equal(lines, 5);
	for (uint64_t i = 0; i + 1 < lines; i++) {
		uint64_t start = line_start(ary_buf_view(&whole), i);
		uint64_t end = line_start(ary_buf_view(&whole), i + 1);
		/* The first group is the Log line and the first Set: it starts at 0. */
		const uint64_t offsets[] = {start, (start + end) / 2, end - 1};
		for (int which = 0; which < 3; which++) {
			file_flip(test->path, "0.log", offsets[which], 0x01);
			expect_corrupt(test, "0.log", offset_text(start));
			file_flip(test->path, "0.log", offsets[which], 0x01);
		}
	}
	store_test_open(test);
	store_test_expect_filled(test, 4);
	ary_buf_release(&whole);
}

TEST(damage_error_names_the_surrounding_revisions)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_fill(test, 4);
	store_test_kill(test);
	struct ary_buf whole = file_read(test->path, "0.log");
	file_flip(test->path, "0.log", line_start(ary_buf_view(&whole), 2) + 20, 0x10);
	/* Log 1, Sets 2, [3], 4, 5. */
	expect_corrupt(test, "seq 2", "seq 4");
	ary_buf_release(&whole);
}

TEST(bit_flip_in_the_last_write_before_a_clean_close_fails_the_open)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_fill(test, 4);
	store_test_close(test);
	struct ary_buf whole = file_read(test->path, "0.log");
	/* The last Set, which only the closing Mark confirms. */
	uint64_t start = line_start(ary_buf_view(&whole), 4);
	file_flip(test->path, "0.log", start + 10, 0x01);
	expect_corrupt(test, "0.log", offset_text(start));
	ary_buf_release(&whole);
}

TEST(bit_flip_in_a_sealed_segment_fails_the_open)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	struct ary_buf whole = file_read(test->path, "1.log");
	uint64_t lines = line_count(ary_buf_view(&whole));
	for (uint64_t i = 0; i < lines; i++) {
		uint64_t start = line_start(ary_buf_view(&whole), i);
		file_flip(test->path, "1.log", start + 9, 0x01);
		expect_corrupt(test, "1.log", offset_text(start));
		file_flip(test->path, "1.log", start + 9, 0x01);
	}
	store_test_open(test);
	store_test_expect_filled(test, 60);
	ary_buf_release(&whole);
}

TEST(sealed_segment_truncated_at_a_line_boundary_fails_the_open)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	struct ary_buf whole = file_read(test->path, "1.log");
	for (uint64_t i = line_count(ary_buf_view(&whole)) - 1; i > 0; i--) {
		file_truncate(test->path, "1.log", line_start(ary_buf_view(&whole), i));
		expect_corrupt(test, "1.log", "Seal");
	}
	file_truncate(test->path, "1.log", 0);
	expect_corrupt(test, "1.log", NULL);
	ary_buf_release(&whole);
}

TEST(line_missing_from_a_sealed_segment_fails_the_open)
{
	struct store_test *test = *state;
	struct ary_buf less = {0};

	store_test_make_logs(test, 60);
	struct ary_buf whole = file_read(test->path, "1.log");
	uint64_t from = line_start(ary_buf_view(&whole), 3);
	uint64_t to = line_start(ary_buf_view(&whole), 4);
	assert_true(ary_buf_append(&less, (struct ary_bytes){whole.data, from}));
	assert_true(ary_buf_append(&less, (struct ary_bytes){whole.data + to, whole.size - to}));
	file_write(test->path, "1.log", ary_buf_view(&less));
	expect_corrupt(test, "1.log", "lines are missing before");
	ary_buf_release(&less);
	ary_buf_release(&whole);
}

TEST(bytes_appended_to_a_sealed_segment_fail_the_open)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	uint64_t end = file_bytes(test->path, "1.log");
	file_append(test->path, "1.log", ary_bytes_of("x"));
	expect_corrupt(test, "1.log", offset_text(end));
}

TEST(missing_middle_segment_fails_the_open)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	file_remove(test->path, "1.log");
	expect_corrupt(test, "1.log", "missing");
}

TEST(missing_first_segment_fails_the_open)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	file_remove(test->path, "0.log");
	expect_corrupt(test, "0.log", "missing");
}

TEST(segment_under_the_wrong_file_name_fails_the_open)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	struct ary_buf other = file_read(test->path, "2.log");
	file_write(test->path, "1.log", ary_buf_view(&other));
	expect_corrupt(test, "1.log", "offset 0");
	ary_buf_release(&other);
}

TEST(duplicated_segment_fails_the_open)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	struct ary_buf other = file_read(test->path, "1.log");
	file_write(test->path, "2.log", ary_buf_view(&other));
	expect_corrupt(test, "2.log", "offset 0");
	ary_buf_release(&other);
}

static void expect_unsupported(struct store_test *test, struct ary_buf *contents)
{
	static const char *words[3] = {"0.log", NULL, NULL};

	mkdir(test->path, 0700);
	char logs[TMPDIR_PATH_BYTES + 8];
	snprintf(logs, sizeof(logs), "%s/logs", test->path);
	mkdir(logs, 0700);
	file_write(test->path, "0.log", ary_buf_view(contents));
	store_test_expect_refusal(test, ARY_UNSUPPORTED, words);
	contents->size = 0;
}

TEST(newer_format_version_or_unknown_command_fails_the_open_as_unsupported)
{
	static const char *log = "{\"seq\":1,\"time\":1,\"cmd\":\"Log\",\"version\":%d,\"log\":0,"
				 "\"durability\":\"always\"";
	struct store_test *test = *state;
	struct ary_buf lines = {0};

	lines_sealf(&lines, log, ARY_FORMAT_VERSION_MAX + 1);
	expect_unsupported(test, &lines);
	lines_sealf(&lines, log, 1);
	lines_sealf(&lines, "{\"seq\":2,\"time\":1,\"cmd\":\"Batch\",\"ops\":[]");
	expect_unsupported(test, &lines);
	lines_sealf(&lines, "{\"seq\":1,\"time\":1,\"cmd\":\"Zeroth\"");
	expect_unsupported(test, &lines);
	ary_buf_release(&lines);
}

/* A merge was synced before it counted: nothing of it can be torn. */
static void make_base(struct store_test *test)
{
	store_test_open(test);
	store_test_set(test, "a", "old");
	store_test_set(test, "a", "1");
	store_test_set(test, "b", "2");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	store_test_kill(test);
	assert_int_equal(file_bytes(test->path, "1.log"), 0);
}

TEST(damaged_compacted_segment_before_an_empty_one_fails_the_open)
{
	struct store_test *test = *state;

	make_base(test);
	struct ary_buf whole = file_read(test->path, "0.log");
	uint64_t lines = line_count(ary_buf_view(&whole));
	for (uint64_t i = 0; i < lines; i++) {
		uint64_t start = line_start(ary_buf_view(&whole), i);
		file_flip(test->path, "0.log", start + 9, 0x01);
		expect_corrupt(test, "0.log", offset_text(start));
		file_flip(test->path, "0.log", start + 9, 0x01);
	}
	store_test_open(test);
	store_test_expect(test, "a", "1");
	store_test_expect(test, "b", "2");
	ary_buf_release(&whole);
}

TEST(truncated_compacted_segment_before_an_empty_one_fails_the_open)
{
	struct store_test *test = *state;

	make_base(test);
	struct ary_buf whole = file_read(test->path, "0.log");
	for (uint64_t i = line_count(ary_buf_view(&whole)) - 1; i > 0; i--) {
		file_truncate(test->path, "0.log", line_start(ary_buf_view(&whole), i));
		expect_corrupt(test, "0.log", NULL);
		file_truncate(test->path, "0.log", line_start(ary_buf_view(&whole), i) + 3);
		file_write(test->path, "0.log",
			   (struct ary_bytes){whole.data, line_start(ary_buf_view(&whole), i) + 3});
		expect_corrupt(test, "0.log", NULL);
	}
	ary_buf_release(&whole);
}
