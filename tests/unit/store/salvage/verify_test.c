/* SPDX-License-Identifier: MIT */
/* Promise: verifying reads all segments, also those that a start skips, and goes on after damage.
 * It changes nothing, and never calls a store intact that a process changed in the meantime.
 * unit/store/recovery/damage_test.c checks that it agrees with a start on what is damaged. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>

#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "store/salvage/verify.h"

EACH(store_test_setup, store_test_teardown);

enum { LOGS_MAX = 64 };

/* What was told, in order. */
struct told {
	struct ary_segment_report logs[LOGS_MAX];
	size_t count;
};

static void take_log(void *context, const struct ary_segment_report *log)
{
	struct told *told = context;

	assert_true(told->count < LOGS_MAX);
	told->logs[told->count++] = *log;
}

static enum ary_status verify(struct store_test *test, struct told *told,
			      struct ary_verify_report *report, struct ary_error *err)
{
	const struct ary_verify_options options = {
		.env = test->options.env,
		.path = test->path,
		.found = take_log,
		.context = told,
	};

	told->count = 0;
	return ary_verify_store(&options, report, err);
}

/* Verifies; it must be possible, and change nothing. */
static struct ary_verify_report verify_told(struct store_test *test, struct told *told)
{
	struct ary_verify_report report;
	struct ary_error err;
	uint64_t before = store_sum(test->path);

	if (verify(test, told, &report, &err) != ARY_OK)
		fail_msg("%s", err.text);
	assert_int_equal(store_sum(test->path), before);
	return report;
}

/* Makes 0.log of a Log line, BODY with a right checksum, and a Set that confirms both. */
static void make_log_with(struct store_test *test, const char *body)
{
	struct ary_buf lines = {0};

	store_test_open(test);
	store_test_close(test);
	lines_sealf(&lines, "{\"seq\":1,\"time\":1,\"cmd\":\"Log\",\"version\":1,\"log\":0,"
			    "\"durability\":\"always\"");
	lines_sealf(&lines, "%s", body);
	lines_set(&lines, 9, (int64_t)lines.size, "after", "value");
	file_write(test->path, "0.log", ary_buf_view(&lines));
	ary_buf_release(&lines);
}

TEST(undecodable_value_is_reported_as_damage)
{
	static const char *const bodies[] = {
		"{\"seq\":2,\"time\":1,\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"\\ud800\"",
		"{\"seq\":2,\"time\":1,\"cmd\":\"Set\",\"key\":\"k\",\"value_b64\":\"====\"",
		"{\"seq\":2,\"time\":1,\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"\xff\"",
	};
	struct store_test *test = *state;
	struct told told;

	for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		make_log_with(test, bodies[i]);
		struct ary_verify_report report = verify_told(test, &told);
		assert_int_equal(report.bad_segments, 1);
		assert_int_equal(told.count, 1);
		assert_int_equal(told.logs[0].status, ARY_CORRUPT);
		assert_int_equal(told.logs[0].lines, 1);
		assert_int_equal(told.logs[0].sets, 0);
		assert_non_null(strstr(told.logs[0].error.text, "0.log: damaged at offset"));
		assert_non_null(strstr(told.logs[0].error.text, "seq 2"));
		store_erase(test->path);
	}
	make_log_with(test, "{\"seq\":2,\"time\":1,\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"\"");
	struct ary_verify_report report = verify_told(test, &told);
	assert_int_equal(report.bad_segments, 0);
	assert_int_equal(report.sets, 2);
}

TEST(record_of_a_newer_release_is_reported_as_unsupported)
{
	struct store_test *test = *state;
	struct told told;

	make_log_with(test, "{\"seq\":2,\"time\":1,\"cmd\":\"Batch\",\"ops\":[]");
	struct ary_verify_report report = verify_told(test, &told);
	assert_int_equal(report.bad_segments, 1);
	assert_int_equal(told.logs[0].status, ARY_UNSUPPORTED);
}

/* Each segment in turn cannot be read. The others are still verified, with the same counts. */
TEST(verify_continues_after_an_unreadable_segment)
{
	struct store_test *test = *state;
	struct told whole;
	struct told told;

	store_test_make_logs(test, 30);
	struct ary_verify_report all = verify_told(test, &whole);
	assert_int_equal(all.bad_segments, 0);
	assert_true(whole.count >= 3);
	for (size_t i = 0; i < whole.count; i++) {
		struct fault fault = {
			.kind = FAULT_FILE_READ,
			.name = whole.logs[i].name,
			/* The first read looks for a Base line. */
			.nth = 2,
			.forever = true,
		};
		if (whole.logs[i].bytes == 0)
			continue;
		fault_env_fail(test->faults, fault);
		struct ary_verify_report report = verify_told(test, &told);
		fault_env_reset(test->faults);
		assert_int_equal(report.bad_segments, 1);
		assert_int_equal(told.count, whole.count);
		for (size_t j = 0; j < told.count; j++) {
			assert_string_equal(told.logs[j].name, whole.logs[j].name);
			assert_int_equal(told.logs[j].status, j == i ? ARY_IO : ARY_OK);
			assert_int_equal(told.logs[j].lines, j == i ? 0 : whole.logs[j].lines);
		}
		assert_string_equal(report.first.text, told.logs[i].error.text);
	}
}

/* Nothing is created, written, cut or removed: not one such call is made. */
TEST(verifying_writes_nothing)
{
	static const enum fault_kind kinds[] = {
		FAULT_DIR_SYNC,	  FAULT_DIR_RENAME,    FAULT_DIR_UNLINK, FAULT_FILE_CREATE,
		FAULT_FILE_WRITE, FAULT_FILE_TRUNCATE, FAULT_FILE_SYNC,
	};
	struct store_test *test = *state;
	struct ary_bytes torn = ary_bytes_of("{\"torn");
	struct told told;

	store_test_open(test);
	store_test_fill(test, 5);
	store_test_kill(test);
	file_append(test->path, "0.log", torn);
	fault_env_reset(test->faults);
	struct ary_verify_report report = verify_told(test, &told);
	assert_int_equal(report.bad_segments, 0);
	assert_int_equal(report.torn_bytes, torn.size);
	assert_int_equal(told.logs[0].end + torn.size, told.logs[0].bytes);
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		assert_int_equal(fault_env_calls(test->faults, kinds[i]), 0);
}

TEST(verify_of_an_open_store_fails_as_locked)
{
	struct store_test *test = *state;
	struct ary_verify_report report;
	struct ary_error err;
	struct told told;

	store_test_open(test);
	assert_int_equal(verify(test, &told, &report, &err), ARY_LOCKED);
	assert_non_null(strstr(err.text, "process"));
	assert_int_equal(told.count, 0);
	store_test_close(test);
	assert_int_equal(verify(test, &told, &report, &err), ARY_OK);
}

/* In the middle of a verification that found no file LOCK: the store cannot be opened, because its
 * folder is locked. An earlier release does not look at that, and makes the file. */
static void open_meanwhile(void *context, enum fault_kind kind, const char *name)
{
	struct store_test *test = context;

	if (kind != FAULT_FILE_READ || strcmp(name, "0.log") != 0)
		return;
	fault_env_set_hook(test->faults, NULL, NULL);
	assert_int_equal(store_test_try_open(test, NULL), ARY_LOCKED);
	assert_false(file_exists(test->path, "../LOCK"));
	file_write(test->path, "../LOCK", ary_bytes_of("1\n"));
}

TEST(store_opened_during_verify_is_reported_as_locked)
{
	struct store_test *test = *state;
	struct ary_verify_report report;
	struct ary_error err;
	struct told told;
	char lock[TMPDIR_PATH_BYTES];

	store_test_open(test);
	store_test_fill(test, 3);
	store_test_close(test);
	assert_int_equal(remove(tmpdir_join(&test->tmpdir, "store/LOCK", lock)), 0);
	assert_int_equal(verify(test, &told, &report, &err), ARY_OK);
	fault_env_set_hook(test->faults, open_meanwhile, test);
	assert_int_equal(verify(test, &told, &report, &err), ARY_LOCKED);
	assert_int_equal(verify(test, &told, &report, &err), ARY_OK);
}

TEST(missing_store_is_not_found_and_an_empty_store_is_valid)
{
	struct store_test *test = *state;
	struct ary_verify_report report;
	struct ary_error err;
	struct told told;

	assert_int_equal(verify(test, &told, &report, &err), ARY_NOT_FOUND);
	/* A store without any segment is valid. */
	store_test_open(test);
	store_test_close(test);
	assert_int_equal(verify(test, &told, &report, &err), ARY_OK);
	assert_int_equal(report.bad_segments, 0);
	assert_int_equal(told.count, 0);
}
