/* SPDX-License-Identifier: MIT */
/* Promise: the store verifies in the background the segments that an open with a SNAPSHOT did not
 * read. If they are damaged, that is logged, writing ends, and the next open refuses them. */
/* Tier: tsan */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "env/thread.h"
#include "lib/sim/hold.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "log/filename.h"

EACH(store_test_setup, store_test_teardown);

enum { KEYS = 300, WAIT_TRIES = 12000, WAIT_MS = 5 };

static _Thread_local bool is_own_thread;

/* Waits until all is proved, or damage is found; whether that was. */
static bool await_damage(struct store_test *test)
{
	for (int i = 0; i < WAIT_TRIES && !store_test_stats(test).read_only; i++)
		ary_thread_sleep(WAIT_MS);
	return store_test_stats(test).read_only;
}

/* Makes a closed store with damage in a segment that its SNAPSHOT lists. */
static void make_damaged(struct store_test *test, uint64_t rotate_bytes)
{
	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	test->options.rotate_bytes = rotate_bytes;
	store_test_open(test);
	store_test_fill(test, KEYS);
	store_test_close(test);
	file_flip(test->path, "0.log", 200, 1);
}

/* The scrub finds the damage that an open without SNAPSHOT would have refused, in a sealed segment
 * as in the last one. The store becomes read-only. */
static void find_damage(struct store_test *test, uint64_t rotate_bytes)
{
	make_damaged(test, rotate_bytes);
	store_test_open(test);
	assert_true(store_test_stats(test).recovered_records < KEYS);
	assert_true(await_damage(test));
	struct ary_stats stats = store_test_stats(test);
	struct ary_error err;

	assert_non_null(strstr(stats.fault.text, "0.log: damaged at offset"));
	store_test_expect(test, "k200", "k200");
	assert_int_equal(store_test_write(test, "k", "v"), ARY_READ_ONLY);
	assert_int_equal(ary_store_ready(test->store, &err), ARY_READ_ONLY);
	assert_null(strstr(err.text, "restart"));
	assert_int_equal(ary_store_close(test->store, NULL), ARY_READ_ONLY);
	test->store = NULL;
	/* The next open reads all, and refuses it. */
	assert_false(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
	assert_int_equal(store_test_try_open(test, &err), ARY_CORRUPT);
	assert_non_null(strstr(err.text, "0.log: damaged at offset"));
}

TEST(scrub_finds_damage_in_a_segment_skipped_at_start)
{
	find_damage(*state, 10000);
}

TEST(scrub_finds_damage_in_the_last_segment)
{
	find_damage(*state, 1 << 20);
}

static void hold_other_threads(void *context, enum fault_kind kind, const char *name)
{
	if (!is_own_thread)
		hold_hook(context, kind, name);
}

/* The removal syncs the directory, which can take long on a busy or failing disk. */
TEST(writes_are_refused_as_soon_as_the_scrub_finds_damage)
{
	struct store_test *test = *state;
	struct hold hold;

	make_damaged(test, 10000);
	is_own_thread = true;
	hold_init(&hold, FAULT_DIR_UNLINK, ARY_FILENAME_SNAPSHOT);
	hold_set(&hold, true);
	fault_env_set_hook(test->faults, hold_other_threads, &hold);
	store_test_open(test);
	hold_await(&hold);
	enum ary_status status = store_test_write(test, "k", "v");

	hold_set(&hold, false);
	assert_int_equal(ary_store_close(test->store, NULL), ARY_READ_ONLY);
	test->store = NULL;
	fault_env_set_hook(test->faults, NULL, NULL);
	hold_release(&hold);
	assert_int_equal(status, ARY_READ_ONLY);
}

/* How many files this process has open that have no name any more. */
static int count_nameless(void)
{
	char path[300];
	char target[300];
	int count = 0;
	DIR *dir = opendir("/proc/self/fd");

	assert_non_null(dir);
	for (struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
		snprintf(path, sizeof(path), "/proc/self/fd/%s", entry->d_name);
		ssize_t size = readlink(path, target, sizeof(target) - 1);

		target[size > 0 ? size : 0] = '\0';
		count += strstr(target, ".log (deleted)") != NULL;
	}
	closedir(dir);
	return count;
}

/* What a compaction has replaced takes no room for having been proved. */
TEST(scrub_releases_segments_replaced_by_compaction)
{
	struct store_test *test = *state;

	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	test->options.rotate_bytes = 5000;
	store_test_open(test);
	store_test_fill(test, KEYS);
	store_test_reopen(test);
	assert_true(store_test_stats(test).recovered_records < KEYS);
	uint64_t logs = store_test_stats(test).logs;

	store_test_fill(test, KEYS);
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_true(store_test_stats(test).logs < logs);
	/* The scrub may keep a removed segment open for as long as it reads that segment. */
	for (int i = 0; i < WAIT_TRIES && count_nameless() > 0; i++)
		ary_thread_sleep(WAIT_MS);
	assert_int_equal(count_nameless(), 0);
	assert_false(store_test_stats(test).read_only);
}

/* Writes go on during the scrub, also to the segment that it reads, and the scrub may be stopped at
 * any time. */
TEST(scrub_blocks_neither_writes_nor_close)
{
	struct store_test *test = *state;

	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	test->options.rotate_bytes = 5000;
	store_test_open(test);
	store_test_fill(test, KEYS);
	test->options.rotate_bytes = 1 << 20;
	for (int i = 0; i < 20; i++) {
		/* So slow that it is at work when the store is closed, every other time. */
		test->options.compact_bytes_per_second = i % 2 == 0 ? 10000 : 0;
		store_test_reopen(test);
		assert_true(store_test_stats(test).recovered_records < KEYS);
		store_test_fill(test, 20);
	}
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_false(store_test_stats(test).read_only);
	store_test_expect_filled(test, KEYS);
}

/* Fails the scrub's read of 0.log. Any read by another thread than the test's is the scrub's. */
static void fail_proof(void *context, enum fault_kind kind, const char *name)
{
	if (!is_own_thread && kind == FAULT_FILE_READ && strcmp(name, "0.log") == 0)
		fault_env_fail(context, (struct fault){.kind = kind, .name = "0.log", .nth = 1});
}

/* Opens the store while its segment cannot be scrubbed, waits until that was tried, and closes
 * it. */
static void open_without_proof(struct store_test *test)
{
	is_own_thread = true;
	fault_env_set_hook(test->faults, fail_proof, test->faults);
	store_test_open(test);
	for (int i = 0; i < WAIT_TRIES && fault_env_fired(test->faults) == 0; i++)
		ary_thread_sleep(WAIT_MS);
	store_test_close(test);
}

/* What was not read is not called proved. */
TEST(unreadable_segment_is_logged_as_a_failed_scrub)
{
	struct store_test *test = *state;
	char path[TMPDIR_PATH_BYTES];

	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	store_test_open(test);
	store_test_fill(test, KEYS);
	store_test_close(test);
	int saved = dup(STDERR_FILENO);
	int diverted = open(tmpdir_join(&test->tmpdir, "errors", path),
			    O_CREAT | O_WRONLY | O_APPEND, 0600);

	assert_true(saved >= 0 && diverted >= 0);
	assert_int_equal(dup2(diverted, STDERR_FILENO), STDERR_FILENO);
	open_without_proof(test);
	assert_int_equal(dup2(saved, STDERR_FILENO), STDERR_FILENO);
	close(saved);
	close(diverted);
	struct ary_buf errors = file_read(test->path, "../../errors");

	assert_non_null(memmem(errors.data, errors.size, "event=proof_failed", 18));
	assert_null(memmem(errors.data, errors.size, "event=logs_proved", 17));
	ary_buf_release(&errors);
}
