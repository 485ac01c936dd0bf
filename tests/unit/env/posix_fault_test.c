/* SPDX-License-Identifier: MIT */
/* Promise: short reads and writes are continued. EINTR is retried a bounded number of times. A
 * write without progress fails, and a failed write reports the bytes written. An fsync is never
 * retried. Opening an existing directory syncs its parent where possible. A read from the page
 * cache never falls back to one that could wait, with RWF_NOWAIT or without it.
 *
 * This file wraps the system calls to inject the faults. */
/* Tier: asan */
/* NOLINTNEXTLINE(clang-diagnostic-reserved-macro-identifier): the C library reads it */
#undef _FORTIFY_SOURCE /* which would give the calls other names */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "env/env.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

enum { FOR_EVER = 1 << 30 };

/* How the next calls go. */
struct plan {
	int good;	  /* calls that work before others fail */
	int failures;	  /* how many fail then */
	int os_errno;	  /* with what; 0: they transfer nothing */
	size_t bytes_max; /* that a call transfers; 0: all it is asked for */
	int calls;	  /* that were made */
};

static struct plan plan;

/* Whether this call has to fail; *RESULT is what it answers then. */
static bool fails(ssize_t *result)
{
	plan.calls++;
	if (plan.good > 0) {
		plan.good--;
		return false;
	}
	if (plan.failures == 0)
		return false;
	plan.failures--;
	errno = plan.os_errno;
	*result = plan.os_errno != 0 ? -1 : 0;
	return true;
}

static size_t cut(size_t size)
{
	return plan.bytes_max > 0 && plan.bytes_max < size ? plan.bytes_max : size;
}

ssize_t pread(int fd, void *data, size_t size, off_t offset)
{
	struct iovec part = {data, cut(size)};
	ssize_t result;

	return fails(&result) ? result : preadv(fd, &part, 1, offset);
}

ssize_t preadv2(int fd, const struct iovec *parts, int count, off_t offset, int flags)
{
	assert_int_equal(count, 1);
	assert_int_equal(flags, RWF_NOWAIT);
	return pread(fd, parts->iov_base, parts->iov_len, offset);
}

static bool is_evicted;

int mincore(void *start, size_t bytes, unsigned char *states)
{
	int result = (int)syscall(SYS_mincore, start, bytes, states);

	states[(bytes - 1) / (size_t)sysconf(_SC_PAGESIZE)] = !is_evicted;
	return result;
}

static int last_hint;

int posix_fadvise(int fd, off_t offset, off_t bytes, int hint)
{
	(void)fd;
	(void)offset;
	(void)bytes;
	last_hint = hint;
	return 0;
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset)
{
	uint8_t copy[64];
	struct iovec part = {copy, cut(size)};
	ssize_t result;

	assert_in_range(size, 1, sizeof(copy));
	memcpy(copy, data, part.iov_len);
	return fails(&result) ? result : pwritev(fd, &part, 1, offset);
}

int fdatasync(int fd)
{
	ssize_t result;

	return fails(&result) ? (int)result : (int)syscall(SYS_fdatasync, fd);
}

/* The one that was synced last. */
static struct stat synced;

int fsync(int fd)
{
	assert_int_equal(fstat(fd, &synced), 0);
	return fails(&(ssize_t){0}) ? -1 : 0;
}

/* What a tmpfs without a bound tells, a ramfs, and what FUSE answers where nobody else does. */
int fstatvfs(int fd, struct statvfs *space)
{
	(void)fd;
	*space = (struct statvfs){.f_bsize = 4096, .f_frsize = 4096, .f_namemax = 255};
	return 0;
}

static struct tmpdir tmpdir;
static struct ary_dir *dir;
static struct ary_file *file; /* holds "0123456789" */

static int setup(void **state)
{
	size_t written;

	(void)state;
	plan = (struct plan){0};
	tmpdir_create(&tmpdir);
	assert_int_equal(ary_dir_open(ary_env_posix(), tmpdir.path, false, &dir, NULL), ARY_OK);
	assert_int_equal(ary_file_open(dir, "file", ARY_OPEN_CREATE_NEW, &file, NULL), ARY_OK);
	assert_int_equal(ary_file_write_at(file, 0, "0123456789", 10, &written, NULL), ARY_OK);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	plan = (struct plan){0};
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
	ary_dir_close(dir);
	tmpdir_remove(&tmpdir);
	return 0;
}

EACH(setup, teardown);

static void expect_file(const char *text)
{
	char got[32];
	size_t size;

	plan = (struct plan){0};
	assert_int_equal(ary_file_read_at(file, 0, got, sizeof(got), &size, NULL), ARY_OK);
	assert_int_equal(size, strlen(text));
	assert_memory_equal(got, text, size);
}

TEST(short_reads_are_continued)
{
	char got[20];
	size_t size;

	for (size_t bytes = 1; bytes <= 11; bytes++) {
		plan = (struct plan){.bytes_max = bytes};
		assert_int_equal(ary_file_read_at(file, 2, got, sizeof(got), &size, NULL), ARY_OK);
		assert_int_equal(size, 8);
		assert_memory_equal(got, "23456789", 8);
	}
}

static enum ary_status read_cached(void)
{
	char got[4];
	size_t size;
	enum ary_status status = ary_file_read_cached(file, 2, got, sizeof(got), &size, NULL);

	if (status == ARY_OK) {
		assert_int_equal(size, sizeof(got));
		assert_memory_equal(got, "2345", sizeof(got));
	}
	return status;
}

TEST(page_cache_read_returns_would_block_on_a_short_or_failed_read)
{
	const struct plan misses[] = {{.failures = 1, .os_errno = EAGAIN},
				      {.failures = 1, .os_errno = EIO},
				      {.failures = 1},
				      {.bytes_max = 3}};

	for (size_t i = 0; i < sizeof(misses) / sizeof(misses[0]); i++) {
		plan = misses[i];
		assert_int_equal(read_cached(), ARY_WOULD_BLOCK);
		assert_int_equal(plan.calls, 1);
		plan = (struct plan){0};
		assert_int_equal(read_cached(), ARY_OK);
	}
}

TEST(page_cache_read_falls_back_to_mincore_if_nowait_is_unsupported)
{
	const int refusals[] = {EOPNOTSUPP, ENOSYS, EPERM, EINVAL};

	for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++) {
		assert_int_equal(ary_file_close(file, NULL), ARY_OK);
		assert_int_equal(ary_file_open(dir, "file", ARY_OPEN_READ, &file, NULL), ARY_OK);
		plan = (struct plan){.failures = 1, .os_errno = refusals[i]};
		is_evicted = true;
		assert_int_equal(read_cached(), ARY_WOULD_BLOCK);
		assert_int_equal(read_cached(), ARY_WOULD_BLOCK);
		assert_int_equal(plan.calls, 1);
		is_evicted = false;
		assert_int_equal(read_cached(), ARY_OK);
	}
}

TEST(only_long_reads_have_readahead)
{
	static char chunk[256 * 1024];
	size_t size;

	assert_int_equal(read_cached(), ARY_OK);
	assert_int_equal(last_hint, POSIX_FADV_RANDOM);
	assert_int_equal(ary_file_read_at(file, 0, chunk, sizeof(chunk), &size, NULL), ARY_OK);
	assert_int_equal(last_hint, POSIX_FADV_NORMAL);
	assert_int_equal(read_cached(), ARY_OK);
	assert_int_equal(last_hint, POSIX_FADV_RANDOM);
	assert_int_equal(ary_file_read_cached(file, 0, chunk, sizeof(chunk), &size, NULL),
			 ARY_WOULD_BLOCK);
	assert_int_equal(last_hint, POSIX_FADV_NORMAL);
}

TEST(short_writes_are_continued)
{
	size_t written;

	for (size_t bytes = 1; bytes <= 5; bytes++) {
		char text[] = "abcd";
		text[0] = (char)('0' + bytes);
		plan = (struct plan){.bytes_max = bytes};
		assert_int_equal(ary_file_write_at(file, 8, text, 4, &written, NULL), ARY_OK);
		assert_int_equal(written, 4);
		assert_int_equal(plan.calls, (4 + bytes - 1) / bytes);
		char whole[] = "01234567?bcd";
		whole[8] = text[0];
		expect_file(whole);
	}
}

TEST(interrupted_calls_are_retried)
{
	char got[10];
	size_t size;

	for (int good = 0; good < 4; good++) {
		plan = (struct plan){.bytes_max = 3,
				     .good = good,
				     .failures = 5,
				     .os_errno = EINTR};
		assert_int_equal(ary_file_read_at(file, 0, got, 10, &size, NULL), ARY_OK);
		assert_int_equal(size, 10);
		assert_memory_equal(got, "0123456789", 10);
		assert_int_equal(plan.calls, 9);
		plan = (struct plan){.bytes_max = 3,
				     .good = good,
				     .failures = 5,
				     .os_errno = EINTR};
		assert_int_equal(ary_file_write_at(file, 0, "0123456789", 10, &size, NULL), ARY_OK);
		assert_int_equal(size, 10);
		assert_int_equal(plan.calls, 9);
		expect_file("0123456789");
	}
}

TEST(endless_eintr_fails_instead_of_looping)
{
	struct ary_error error;
	char got[10];
	size_t size = 77;

	plan = (struct plan){.good = 1, .bytes_max = 4, .failures = FOR_EVER, .os_errno = EINTR};
	assert_int_equal(ary_file_read_at(file, 0, got, 10, &size, &error), ARY_IO);
	assert_int_equal(error.os_errno, EINTR);
	assert_int_equal(size, 77);
	plan = (struct plan){.good = 1, .bytes_max = 4, .failures = FOR_EVER, .os_errno = EINTR};
	assert_int_equal(ary_file_write_at(file, 0, "abcdefghij", 10, &size, &error), ARY_IO);
	assert_int_equal(error.os_errno, EINTR);
	assert_int_equal(size, 4);
	expect_file("abcd456789");
}

TEST(failed_write_reports_the_bytes_written)
{
	static const struct {
		int os_errno;
		enum ary_status status;
	} rows[] = {{EIO, ARY_IO},
		    {ENOSPC, ARY_NO_SPACE},
		    {EDQUOT, ARY_NO_SPACE},
		    {EFBIG, ARY_NO_SPACE},
		    {0, ARY_IO}};
	size_t written;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		for (int good = 0; good < 3; good++) {
			plan = (struct plan){.good = good,
					     .bytes_max = 4,
					     .failures = 1,
					     .os_errno = rows[i].os_errno};
			assert_int_equal(ary_file_write_at(file, 0, "ABCDEFGHIJ", 10, &written,
							   NULL),
					 rows[i].status);
			assert_int_equal(written, good * 4);
			assert_int_equal(plan.calls, good + 1);
		}
	}
}

TEST(eio_after_a_partial_read_is_an_error_and_not_end_of_file)
{
	char got[10];
	size_t size = 77;

	plan = (struct plan){.good = 2, .bytes_max = 3, .failures = 1, .os_errno = EIO};
	assert_int_equal(ary_file_read_at(file, 0, got, 10, &size, NULL), ARY_IO);
	assert_int_equal(size, 77);
}

TEST(failed_fsync_is_not_retried)
{
	static const int os_errnos[] = {EIO, ENOSPC, EINTR};

	for (size_t i = 0; i < sizeof(os_errnos) / sizeof(os_errnos[0]); i++) {
		plan = (struct plan){.failures = 1, .os_errno = os_errnos[i]};
		assert_int_not_equal(ary_file_sync(file, NULL), ARY_OK);
		assert_int_equal(plan.calls, 1);
	}
}

/* File systems say in several ways that they do not sync directories; of a file it is a failure. */
TEST(unsupported_directory_fsync_differs_from_an_io_error)
{
	static const int os_errnos[] = {EINVAL, EBADF, ENOSYS, EISDIR, ENOTSUP};
	char path[TMPDIR_PATH_BYTES + 4];
	struct ary_dir *inner;

	for (size_t i = 0; i < sizeof(os_errnos) / sizeof(os_errnos[0]); i++) {
		plan = (struct plan){.failures = FOR_EVER, .os_errno = os_errnos[i]};
		assert_int_equal(ary_dir_sync(dir, NULL), ARY_UNSUPPORTED);
		snprintf(path, sizeof(path), "%s/%zu", tmpdir.path, i);
		assert_int_equal(ary_dir_open(ary_env_posix(), path, true, &inner, NULL), ARY_OK);
		ary_dir_close(inner);
		plan = (struct plan){.failures = 1, .os_errno = os_errnos[i]};
		assert_int_not_equal(ary_file_sync(file, NULL), ARY_OK);
	}
	plan = (struct plan){.failures = 1, .os_errno = EIO};
	assert_int_equal(ary_dir_sync(dir, NULL), ARY_IO);
}

/* Who made it may have been killed before it was synced. */
TEST(opening_an_existing_directory_tries_to_sync_its_parent)
{
	char path[TMPDIR_PATH_BYTES + 4];
	struct ary_dir *inner;
	struct stat parent;

	assert_int_equal(stat(tmpdir.path, &parent), 0);
	snprintf(path, sizeof(path), "%s/dir", tmpdir.path);
	assert_int_equal(mkdir(path, 0700), 0);
	for (int failures = 0; failures < 2; failures++) {
		plan = (struct plan){.failures = failures, .os_errno = EIO};
		synced.st_ino = 0;
		assert_int_equal(ary_dir_open(ary_env_posix(), path, true, &inner, NULL), ARY_OK);
		ary_dir_close(inner);
		assert_int_equal(plan.calls, 1);
		assert_int_equal(synced.st_ino, parent.st_ino);
	}
}

TEST(unreported_disk_space_counts_as_unlimited)
{
	uint64_t free_bytes = 0;
	uint64_t total_bytes = 0;

	assert_int_equal(ary_dir_space(dir, &free_bytes, &total_bytes, NULL), ARY_OK);
	assert_true(free_bytes == (UINT64_C(1) << 53) - 1);
	assert_true(total_bytes == free_bytes);
}
