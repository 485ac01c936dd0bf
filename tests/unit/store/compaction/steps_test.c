/* SPDX-License-Identifier: MIT */
/* Promise: a compaction writes its large files back to disk in steps, and no reader has to free a
 * large segment that a merge has replaced. */
/* Tier: tsan */
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "env/latch.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "log/filename.h"
#include "store/core/log_cursor.h"

EACH(store_test_setup, store_test_teardown);

/* The merged segment and the archive file each get at least STEPS steps. */
enum { STEPS = 3, VALUES = 4 * STEPS, VALUE_BYTES = ARY_WRITE_BACK_BYTES / 4 };

static const char merged_name[] = "0.log.tmp";

static const char *value_of(char letter)
{
	static char value[VALUE_BYTES + 1];

	memset(value, letter, VALUE_BYTES);
	return value;
}

static void open_and_overwrite(struct store_test *test)
{
	store_test_open(test);
	for (int i = 0; i < 2 * VALUES; i++)
		store_test_set(test, (char[]){(char)('a' + i / 2), '\0'}, value_of("xy"[i % 2]));
}

static void expect_values(struct store_test *test)
{
	for (int i = 0; i < VALUES; i++)
		store_test_expect(test, (char[]){(char)('a' + i), '\0'}, value_of('y'));
}

static void count_steps(void *context, enum fault_kind kind, const char *name)
{
	atomic_int *steps = context;

	if (kind == FAULT_FILE_WRITE_BACK)
		steps[strcmp(name, merged_name) == 0]++;
}

TEST(compaction_flushes_its_segment_and_archive_file_incrementally)
{
	struct store_test *test = *state;
	static atomic_int steps[2];

	open_and_overwrite(test);
	fault_env_set_hook(test->faults, count_steps, steps);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_in_range(steps[false], STEPS, 2 * STEPS);
	assert_in_range(steps[true], STEPS, 2 * STEPS);
}

/* The kernel reports the error only once, so the sync at the end would succeed. */
TEST(failed_writeback_ends_the_merge_and_changes_nothing)
{
	struct store_test *test = *state;

	open_and_overwrite(test);
	fault_env_fail(test->faults, (struct fault){.kind = FAULT_FILE_WRITE_BACK,
						    .name = merged_name,
						    .nth = 2});
	assert_int_equal(store_test_compact(test).status, ARY_IO);
	assert_false(store_test_stats(test).read_only);
	expect_values(test);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	store_test_reopen(test);
	expect_values(test);
}

TEST(failed_archive_writeback_loses_history_but_no_value)
{
	struct store_test *test = *state;

	open_and_overwrite(test);
	fault_env_fail(test->faults, (struct fault){.kind = FAULT_FILE_WRITE_BACK,
						    .name = ARY_FILENAME_ARCHIVE_TEMPORARY,
						    .nth = 1});
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_int_equal(fault_env_fired(test->faults), 1);
	assert_int_equal(store_test_stats(test).history_bytes, 0);
	expect_values(test);
}

struct closing {
	struct ary_latch latch;
	pthread_t thread;
};

static void note_close(void *context, enum fault_kind kind, const char *name)
{
	struct closing *closing = context;

	if (kind != FAULT_FILE_CLOSE || strcmp(name, "0.log") != 0)
		return;
	closing->thread = pthread_self();
	ary_latch_open(&closing->latch);
}

TEST(compacted_segment_is_closed_by_another_thread_than_its_last_reader)
{
	struct store_test *test = *state;
	struct ary_log_cursor cursor = {0};
	static struct closing closing;
	uint64_t seq;

	open_and_overwrite(test);
	assert_int_equal(ary_log_cursor_pin(test->store, 0, ARY_CURSOR_ALL_SEGMENTS, &cursor, &seq,
					    NULL),
			 ARY_OK);
	ary_latch_init(&closing.latch);
	fault_env_set_hook(test->faults, note_close, &closing);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	ary_log_cursor_release(&cursor);
	ary_latch_wait_and_release(&closing.latch);
	fault_env_set_hook(test->faults, NULL, NULL);
	assert_false(pthread_equal(closing.thread, pthread_self()));
}
