/* SPDX-License-Identifier: MIT */
/* Promise: a store works on a file system that does not sync directories, on one that updates its
 * free space late, and for readers without write permission. A segment that is only read is never
 * opened for writing, because some file systems would then copy it. */
/* Tier: tsan */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "env/thread.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"

EACH(store_test_setup, store_test_teardown);

enum { KEYS = 60 };

static void fail_for_ever(struct store_test *test, enum fault_kind kind, unsigned long nth,
			  int os_errno)
{
	fault_env_fail(
		test->faults,
		(struct fault){.kind = kind, .nth = nth, .forever = true, .os_errno = os_errno});
}

TEST(store_works_without_directory_fsync_support)
{
	struct store_test *test = *state;

	store_test_make_logs(test, KEYS);
	fail_for_ever(test, FAULT_DIR_SYNC, 1, ENOTSUP);
	store_test_open(test);
	store_test_expect_filled(test, KEYS);
	store_test_fill(test, KEYS);
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	store_test_close(test);
	assert_true(fault_env_fired(test->faults) > 3);
	store_test_open(test);
	store_test_expect_filled(test, KEYS);
}

/* No call that changes a file was made since the reset, and no file has changed. */
static void expect_untouched(struct store_test *test, uint64_t sum)
{
	static const enum fault_kind kinds[] = {
		FAULT_DIR_RENAME,
		FAULT_FILE_CREATE,
		FAULT_FILE_WRITE,
		FAULT_FILE_TRUNCATE,
	};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		assert_int_equal(fault_env_calls(test->faults, kinds[i]), 0);
	assert_true(store_sum(test->path) == sum);
}

/* Opens the store, which is as a crash left it, where KIND fails from the NTH call on. */
static void read_where_denied(struct store_test *test, enum fault_kind kind, unsigned long nth,
			      int os_errno)
{
	struct ary_error err;
	uint64_t sum = store_sum(test->path);

	fault_env_reset(test->faults);
	fail_for_ever(test, kind, nth, os_errno);
	test->options.no_expiry_writes = false;
	assert_int_equal(store_test_try_open(test, &err), ARY_IO);
	fault_env_reset(test->faults);
	fail_for_ever(test, kind, nth, os_errno);
	test->options.no_expiry_writes = true;
	store_test_open(test);
	store_test_expect_filled(test, KEYS);
	assert_int_equal(store_test_write(test, "k", "v"), ARY_READ_ONLY);
	assert_true(store_test_stats(test).read_only);
	store_test_close(test);
	expect_untouched(test, sum);
}

TEST(read_only_open_needs_no_write_permission)
{
	static const int denials[] = {EROFS, EACCES, EPERM};
	struct store_test *test = *state;

	store_test_make_logs(test, KEYS);
	file_append(test->path, "9999.log.tmp", ary_bytes_of("left over"));
	for (size_t i = 0; i < sizeof(denials) / sizeof(denials[0]); i++) {
		read_where_denied(test, FAULT_DIR_LOCK, 1, denials[i]);
		read_where_denied(test, FAULT_DIR_UNLINK, 1, denials[i]);
	}
	/* A copy may have come without the file. */
	file_remove(test->path, "../LOCK");
	read_where_denied(test, FAULT_DIR_LOCK, 1, EROFS);
	assert_false(file_exists(test->path, "../LOCK"));
}

TEST(read_only_open_deletes_no_hint_file)
{
	struct store_test *test = *state;

	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	store_test_open(test);
	store_test_fill(test, KEYS);
	store_test_close(test);
	assert_true(file_exists(test->path, "SNAPSHOT"));
	file_write(test->path, "SNAPSHOT.tmp", ary_bytes_of("left over"));
	read_where_denied(test, FAULT_DIR_LOCK, 1, EROFS);
	assert_int_equal(fault_env_calls(test->faults, FAULT_DIR_UNLINK), 0);
	assert_true(file_exists(test->path, "SNAPSHOT"));
	assert_true(file_exists(test->path, "SNAPSHOT.tmp"));
}

TEST(read_only_open_is_locked_out_by_a_writer)
{
	struct store_test *test = *state;
	struct ary_store *second = NULL;
	struct ary_error err;

	store_test_open(test);
	struct ary_store_options options = test->options;
	options.no_expiry_writes = true;
	fail_for_ever(test, FAULT_DIR_LOCK, 1, EROFS);
	assert_int_equal(ary_store_open(&options, &second, &err), ARY_LOCKED);
	assert_non_null(strstr(err.text, "locked by process"));
}

/* A lease for reading ends when somebody opens the file for writing. */
TEST(sealed_segments_are_opened_read_only)
{
	struct store_test *test = *state;
	char path[TMPDIR_PATH_BYTES + 16];

	store_test_make_logs(test, KEYS);
	snprintf(path, sizeof(path), "%s/logs/0.log", test->path);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	assert_true(fd >= 0);
	(void)signal(SIGIO, SIG_IGN);
	if (fcntl(fd, F_SETLEASE, F_RDLCK) != 0) {
		close(fd);
		test_skip_case("this file system has no leases");
	}
	store_test_open(test);
	store_test_expect_filled(test, KEYS);
	store_test_set(test, "k", "v");
	store_test_close(test);
	assert_int_equal(fcntl(fd, F_GETLEASE), F_RDLCK);
	close(fd);
}

TEST(sets_stop_before_the_disk_reserve_even_if_free_space_is_reported_late)
{
	static char value[100001];
	struct store_test *test = *state;
	int stored = 0;

	memset(value, 'v', sizeof(value) - 1);
	test->options.disk_reserve_bytes = 1 << 20;
	test->options.batch_bytes_max = 1 << 20;
	fault_env_set_space(test->faults, 10 << 20, UINT64_C(1) << 30);
	store_test_open(test);
	store_test_set(test, "gone", "soon");
	/* From now on the file system says the same whatever is written, until it has to count. */
	fault_env_set_exact_space(test->faults, 1 << 20);
	while (stored < 100 && store_test_write(test, "k", value) == ARY_OK) {
		stored++;
		ary_thread_sleep(60);
	}
	assert_in_range(stored, 30, 70);
	assert_int_equal(ary_store_ready(test->store, NULL), ARY_NO_SPACE);
	assert_int_equal(store_test_write(test, "gone", NULL), ARY_OK);
}

/* The last exact count was taken when the disk was nearly full. */
TEST(writes_resume_after_space_is_freed)
{
	static char value[400001];
	struct store_test *test = *state;

	memset(value, 'v', sizeof(value) - 1);
	test->options.disk_reserve_bytes = 10 << 20;
	test->options.batch_bytes_max = 1 << 16;
	fault_env_set_space(test->faults, (10 << 20) + 200000, UINT64_C(1) << 30);
	store_test_open(test);
	store_test_set(test, "k", "v");
	assert_int_equal(store_test_write(test, "k", value), ARY_NO_SPACE);
	fault_env_set_space(test->faults, 18 << 20, UINT64_C(1) << 30);
	fault_env_pass_time(test->faults, 1000000000);
	assert_int_equal(store_test_write(test, "k", value), ARY_OK);
}
