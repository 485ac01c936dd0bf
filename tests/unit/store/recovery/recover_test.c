/* SPDX-License-Identifier: MIT */
/* Promise: a store opens with every confirmed write. An unfinished end of the log is cut off whole,
 * and files left by a crash are removed. Files of others are left alone. */
/* Tier: tsan_soak */
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/lines.h"
#include "lib/test.h"

EACH(store_test_setup, store_test_teardown);

/* Opens the store; if there is one, verifying has foretold what that finds. */
static void open_as_verified(struct store_test *test)
{
	struct ary_verify_report report;
	struct ary_error err;
	enum ary_status status = store_test_verify(test, &report, &err);

	store_test_open(test);
	if (status == ARY_NOT_FOUND)
		return;
	if (status != ARY_OK)
		fail_msg("%s", err.text);
	struct ary_stats stats = store_test_stats(test);
	assert_int_equal(report.bad_segments, 0);
	assert_int_equal(stats.recovered_torn_bytes, report.torn_bytes);
	assert_int_equal(stats.recovered_records, report.lines);
}

/* Opens a store with small segments and writes until the first one is sealed. */
static void fill_first_log(struct store_test *test)
{
	test->options.rotate_bytes = 500;
	open_as_verified(test);
	store_test_write_until(test, "1.log", "a", "1");
}

TEST(open_truncates_a_torn_last_record_of_any_length)
{
	struct store_test *test = *state;

	open_as_verified(test);
	store_test_set(test, "a", "1");
	store_test_set(test, "b", "2");
	uint64_t start = file_bytes(test->path, "0.log");
	store_test_set(test, "a", "torn");
	store_test_kill(test);
	struct ary_buf whole = file_read(test->path, "0.log");
	for (uint64_t size = start; size < whole.size; size++) {
		file_write(test->path, "0.log", (struct ary_bytes){whole.data, size});
		open_as_verified(test);
		assert_int_equal(store_test_stats(test).recovered_torn_bytes, size - start);
		store_test_expect(test, "a", "1");
		store_test_expect(test, "b", "2");
		store_test_set(test, "c", "3");
		store_test_kill(test);
		uint64_t sum = store_sum(test->path);
		open_as_verified(test);
		assert_int_equal(store_test_stats(test).recovered_torn_bytes, 0);
		store_test_expect(test, "a", "1");
		store_test_expect(test, "c", "3");
		store_test_kill(test);
		assert_int_equal(store_sum(test->path), sum);
	}
	ary_buf_release(&whole);
}

TEST(open_truncates_garbage_after_the_last_record)
{
	struct store_test *test = *state;
	static const uint8_t zeros[70000];
	static const struct ary_bytes tails[] = {
		{zeros, 1},
		{zeros, 512},
		{zeros, sizeof(zeros)},
		{(const uint8_t *)"\n\n \n", 4},
		{(const uint8_t *)"{}\n\n{}\n", 7},
		{(const uint8_t *)"\xff\xfe\n", 3},
		{(const uint8_t *)"no line at all", 14},
	};

	open_as_verified(test);
	store_test_fill(test, 3);
	store_test_kill(test);
	uint64_t sum = store_sum(test->path);
	for (size_t i = 0; i < sizeof(tails) / sizeof(tails[0]); i++) {
		file_append(test->path, "0.log", tails[i]);
		open_as_verified(test);
		assert_int_equal(store_test_stats(test).recovered_torn_bytes, tails[i].size);
		store_test_expect_filled(test, 3);
		store_test_kill(test);
		assert_int_equal(store_sum(test->path), sum);
	}
}

TEST(intact_unsynced_lines_after_a_damaged_one_are_truncated_at_open)
{
	struct store_test *test = *state;
	struct ary_buf tail = {0};

	open_as_verified(test);
	store_test_set(test, "a", "1");
	uint64_t seq = store_test_seq(test, "a");
	store_test_kill(test);
	uint64_t end = file_bytes(test->path, "0.log");
	assert_true(ary_buf_printf(&tail, "a hole\n"));
	lines_set(&tail, seq + 5, (int64_t)end, "a", "never confirmed");
	lines_set(&tail, seq + 6, -1, "b", "never confirmed");
	file_append(test->path, "0.log", ary_buf_view(&tail));
	open_as_verified(test);
	assert_int_equal(store_test_stats(test).recovered_torn_bytes, tail.size);
	store_test_expect(test, "a", "1");
	store_test_expect(test, "b", NULL);
	assert_int_equal(file_bytes(test->path, "0.log"), end);
	assert_true(store_test_set(test, "c", "3") > seq + 6);
	ary_buf_release(&tail);
}

TEST(open_truncates_a_last_record_with_a_repeated_revision)
{
	struct store_test *test = *state;
	struct ary_buf tail = {0};

	open_as_verified(test);
	store_test_set(test, "a", "1");
	uint64_t seq = store_test_seq(test, "a");
	store_test_kill(test);
	lines_set(&tail, seq, -1, "a", "again");
	file_append(test->path, "0.log", ary_buf_view(&tail));
	open_as_verified(test);
	store_test_expect(test, "a", "1");
	assert_int_equal(store_test_stats(test).recovered_torn_bytes, tail.size);
	ary_buf_release(&tail);
}

TEST(empty_segment_of_an_interrupted_rotation_is_removed)
{
	struct store_test *test = *state;

	open_as_verified(test);
	store_test_fill(test, 3);
	store_test_kill(test);
	file_write(test->path, "1.log", ary_bytes_of(""));
	open_as_verified(test);
	assert_false(file_exists(test->path, "1.log"));
	store_test_expect_filled(test, 3);
	store_test_set(test, "more", "4");
	store_test_reopen(test);
	store_test_expect(test, "more", "4");
	assert_int_equal(store_count(test->path), 1);
}

/* The predecessor's group with its Seal line never was confirmed. */
TEST(open_truncates_a_torn_segment_footer_and_removes_the_empty_next_segment)
{
	struct store_test *test = *state;

	fill_first_log(test);
	store_test_kill(test);
	assert_int_equal(file_bytes(test->path, "1.log"), 0);
	file_truncate(test->path, "0.log", file_bytes(test->path, "0.log") - 5);
	open_as_verified(test);
	assert_true(store_test_stats(test).recovered_torn_bytes > 0);
	assert_false(file_exists(test->path, "1.log"));
	store_test_expect(test, "a", "1");
	store_test_set(test, "b", "2");
	store_test_reopen(test);
	store_test_expect(test, "a", "1");
	store_test_expect(test, "b", "2");
}

TEST(writes_after_recovery_go_to_an_existing_empty_last_segment)
{
	struct store_test *test = *state;

	fill_first_log(test);
	store_test_kill(test);
	assert_int_equal(file_bytes(test->path, "1.log"), 0);
	open_as_verified(test);
	store_test_expect(test, "a", "1");
	store_test_set(test, "b", "2");
	assert_true(file_bytes(test->path, "1.log") > 0);
	assert_int_equal(store_count(test->path), 2);
	store_test_reopen(test);
	store_test_expect(test, "a", "1");
	store_test_expect(test, "b", "2");
}

TEST(store_whose_last_segment_is_sealed_opens_and_accepts_writes)
{
	struct store_test *test = *state;

	fill_first_log(test);
	store_test_kill(test);
	file_remove(test->path, "1.log");
	open_as_verified(test);
	store_test_expect(test, "a", "1");
	store_test_set(test, "b", "2");
	store_test_reopen(test);
	store_test_expect(test, "b", "2");
}

TEST(open_discards_a_torn_header_of_the_last_segment)
{
	struct store_test *test = *state;

	fill_first_log(test);
	store_test_set(test, "b", "2");
	store_test_kill(test);
	struct ary_buf whole = file_read(test->path, "1.log");
	for (uint64_t size = 1; size < line_start(ary_buf_view(&whole), 1); size += 7) {
		file_write(test->path, "1.log", (struct ary_bytes){whole.data, size});
		open_as_verified(test);
		store_test_expect(test, "a", "1");
		store_test_expect(test, "b", NULL);
		store_test_set(test, "c", "3");
		store_test_reopen(test);
		store_test_expect(test, "c", "3");
		store_test_kill(test);
	}
	ary_buf_release(&whole);
}

TEST(torn_first_line_of_the_first_segment_gives_an_empty_store)
{
	struct store_test *test = *state;

	open_as_verified(test);
	store_test_set(test, "a", "1");
	store_test_kill(test);
	file_truncate(test->path, "0.log", 30);
	open_as_verified(test);
	assert_int_equal(store_test_stats(test).keys, 0);
	store_test_set(test, "b", "2");
	store_test_reopen(test);
	store_test_expect(test, "b", "2");
	assert_int_equal(store_count(test->path), 1);
}

TEST(open_removes_leftover_temporary_files)
{
	struct store_test *test = *state;

	open_as_verified(test);
	store_test_fill(test, 3);
	store_test_kill(test);
	file_write(test->path, "0.log.tmp", ary_bytes_of("left over"));
	file_write(test->path, "17.log.tmp", ary_bytes_of(""));
	open_as_verified(test);
	assert_int_equal(store_count(test->path), 1);
	store_test_expect_filled(test, 3);
}

TEST(open_and_compaction_leave_unrelated_files_in_the_log_directory)
{
	static const char *const names[] = {"7",       "07.log",    "3.log.log",
					    "1.log~",  "notes.txt", "-1.log",
					    ".hidden", "1.LOG",	    "x.log.tmp"};
	struct store_test *test = *state;
	int count = (int)(sizeof(names) / sizeof(names[0]));

	open_as_verified(test);
	store_test_fill(test, 3);
	store_test_kill(test);
	for (int i = 0; i < count; i++)
		file_write(test->path, names[i], ary_bytes_of("mine\n"));
	open_as_verified(test);
	store_test_expect_filled(test, 3);
	store_test_remove(test, "k0");
	store_test_compact(test);
	store_test_reopen(test);
	store_test_expect(test, "k0", NULL);
	for (int i = 0; i < count; i++)
		assert_int_equal(file_bytes(test->path, names[i]), 5);
}

TEST(open_removes_a_leftover_segment_that_compaction_had_replaced)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	struct ary_buf old = file_read(test->path, "0.log");
	open_as_verified(test);
	store_test_remove(test, "k0");
	store_test_compact(test);
	assert_false(file_exists(test->path, "0.log"));
	store_test_kill(test);
	file_write(test->path, "0.log", ary_buf_view(&old));
	open_as_verified(test);
	assert_false(file_exists(test->path, "0.log"));
	store_test_expect(test, "k0", NULL);
	store_test_expect(test, "k1", "k1");
	ary_buf_release(&old);
}

TEST(record_with_unknown_and_reordered_fields_survives_replay_and_compaction)
{
	struct store_test *test = *state;
	struct ary_buf tail = {0};

	open_as_verified(test);
	store_test_set(test, "a", "1");
	uint64_t seq = store_test_seq(test, "a");
	store_test_kill(test);
	lines_sealf(&tail,
		    "{\"cmd\":\"Set\",\"value\":\"\\u00e9\",\"later\":{\"x\":[1,2]},\"key\":\"b\","
		    "\"time\":5,\"seq\":%llu",
		    (unsigned long long)seq + 1);
	file_append(test->path, "0.log", ary_buf_view(&tail));
	open_as_verified(test);
	store_test_expect(test, "b", "\xc3\xa9");
	/* A compaction copies the line, and what it does not know in it. */
	store_test_set(test, "a", "2");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	store_test_reopen(test);
	store_test_expect(test, "b", "\xc3\xa9");
	store_test_close(test);
	struct ary_buf merged = file_read(test->path, "0.log");
	assert_non_null(memmem(merged.data, merged.size, tail.data, tail.size));
	ary_buf_release(&merged);
	ary_buf_release(&tail);
}

TEST(directory_is_locked_while_open)
{
	struct store_test *test = *state;
	struct ary_store *second;
	struct ary_error err;
	char pid[32];

	open_as_verified(test);
	assert_int_equal(ary_store_open(&test->options, &second, &err), ARY_LOCKED);
	snprintf(pid, sizeof(pid), "%ld", (long)getpid());
	assert_non_null(strstr(err.text, pid));
	store_test_set(test, "a", "1");
	store_test_reopen(test);
	store_test_expect(test, "a", "1");
}

TEST(open_without_create_of_a_missing_directory_returns_not_found)
{
	struct store_test *test = *state;
	struct ary_error err;

	test->options.create = false;
	assert_int_equal(store_test_try_open(test, &err), ARY_NOT_FOUND);
	assert_int_equal(access(test->path, F_OK), -1);
}

TEST(open_without_create_of_an_empty_directory_fails_and_writes_nothing)
{
	struct store_test *test = *state;
	struct ary_error err;

	assert_int_equal(mkdir(test->path, 0700), 0);
	test->options.create = false;
	assert_int_equal(store_test_try_open(test, &err), ARY_NOT_FOUND);
	assert_int_equal(rmdir(test->path), 0);
}

static void expect_jq_lines(struct ary_bytes bytes)
{
	uint64_t lines = line_count(bytes);

	assert_int_equal(line_start(bytes, lines), bytes.size);
	for (uint64_t i = 0; i < lines; i++) {
		uint64_t start = line_start(bytes, i);
		size_t size = line_start(bytes, i + 1) - start;
		json_error_t why;
		json_t *line = json_loadb((const char *)bytes.data + start, size,
					  JSON_REJECT_DUPLICATES, &why);
		if (line == NULL)
			fail_msg("line %d: %s", (int)i, why.text);
		assert_true(json_is_object(line));
		assert_true(json_integer_value(json_object_get(line, "seq")) > 0);
		assert_true(json_is_string(json_object_get(line, "cmd")));
		assert_int_equal(json_string_length(json_object_get(line, "crc")), 8);
		json_decref(line);
	}
}

TEST(every_line_of_a_closed_store_is_json)
{
	struct store_test *test = *state;

	test->options.rotate_bytes = 700;
	open_as_verified(test);
	store_test_set(test, "quote\"\\\n\t", "\x01\x7f\xe2\x80\xa8");
	store_test_set(test, "\xff\xfe", "\xc0");
	store_test_fill(test, 10);
	store_test_remove(test, "k3");
	store_test_compact(test);
	store_test_fill(test, 10);
	store_test_close(test);
	for (int i = 0; i < 100; i++) {
		char name[16];
		snprintf(name, sizeof(name), "%d.log", i);
		if (!file_exists(test->path, name))
			continue;
		struct ary_buf log = file_read(test->path, name);
		expect_jq_lines(ary_buf_view(&log));
		ary_buf_release(&log);
	}
}

/* Offset OFFSET as the text of a refusal has it. */
static const char *offset_text(uint64_t offset)
{
	static char text[48];

	snprintf(text, sizeof(text), "offset %llu", (unsigned long long)offset);
	return text;
}

TEST(log_of_a_closed_store_ends_with_a_clean_shutdown_record)
{
	struct store_test *test = *state;

	open_as_verified(test);
	store_test_fill(test, 2);
	store_test_close(test);
	struct ary_buf log = file_read(test->path, "0.log");
	uint64_t last = line_start(ary_buf_view(&log), line_count(ary_buf_view(&log)) - 1);
	assert_non_null(memmem(log.data + last, log.size - last, "\"cmd\":\"Mark\"", 12));
	assert_non_null(memmem(log.data + last, log.size - last, "\"clean\":true", 12));
	assert_non_null(memmem(log.data + last, log.size - last, offset_text(last) + 7,
			       strlen(offset_text(last) + 7)));
	ary_buf_release(&log);
	uint64_t sum = store_sum(test->path);
	open_as_verified(test);
	store_test_close(test);
	assert_int_equal(store_sum(test->path), sum);
}

/* A write may have been undone after the Mark, and the cut not be on disk. */
TEST(failed_log_fsync_fails_the_open_even_after_a_clean_close)
{
	struct store_test *test = *state;
	struct ary_error err;

	open_as_verified(test);
	store_test_fill(test, 2);
	store_test_close(test);
	fault_env_reset(test->faults);
	fault_env_fail(test->faults,
		       (struct fault){.kind = FAULT_FILE_SYNC, .name = "0.log", .nth = 1});
	assert_int_equal(store_test_try_open(test, &err), ARY_IO);
	fault_env_reset(test->faults);
	open_as_verified(test);
	store_test_expect_filled(test, 2);
	store_test_close(test);
}

static void tell(void *context, uint64_t done_bytes, uint64_t total_bytes)
{
	uint64_t *last = context;

	assert_true(done_bytes > *last);
	assert_true(done_bytes <= total_bytes);
	*last = done_bytes;
}

TEST(recovery_reports_progress)
{
	struct store_test *test = *state;
	uint64_t last = 0;
	static char value[60000];

	memset(value, 'v', sizeof(value) - 1);
	open_as_verified(test);
	for (int i = 0; i < 50; i++)
		store_test_set(test, "a", value);
	store_test_close(test);
	test->options.progress = tell;
	test->options.progress_context = &last;
	open_as_verified(test);
	/* cppcheck-suppress knownConditionTrueFalse ; tell has set it */
	assert_true(last > 1000000);
}
