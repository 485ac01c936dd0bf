/* SPDX-License-Identifier: MIT */
/* Promise: files are private, regular, read and written whole, and gone only when asked. */
/* Tier: asan */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "env/env.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

EACH(tmpdir_setup, tmpdir_teardown);

static struct ary_file *open_file(struct tmpdir_open *fixture, const char *name,
				  enum ary_open_mode mode)
{
	struct ary_file *file = NULL;
	struct ary_error err;

	if (ary_file_open(fixture->dir, name, mode, &file, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return file;
}

static void create_empty(struct tmpdir_open *fixture, const char *name)
{
	struct ary_file *file = open_file(fixture, name, ARY_OPEN_CREATE_NEW);

	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

static void write_text(struct ary_file *file, uint64_t offset, const char *text)
{
	size_t written = 0;

	assert_int_equal(ary_file_write_at(file, offset, text, strlen(text), &written, NULL),
			 ARY_OK);
	assert_int_equal(written, strlen(text));
}

static void assert_size(struct ary_file *file, uint64_t expected)
{
	uint64_t size = UINT64_MAX;

	assert_int_equal(ary_file_size(file, &size, NULL), ARY_OK);
	assert_true(size == expected);
}

static void assert_refused(struct tmpdir_open *fixture, const char *name, enum ary_open_mode mode,
			   enum ary_status expected)
{
	struct ary_file *file = NULL;
	struct ary_error err = {0};

	assert_int_equal(ary_file_open(fixture->dir, name, mode, &file, &err), expected);
	assert_null(file);
	assert_int_equal(err.status, expected);
	assert_non_null(strstr(err.text, name));
}

TEST(file_is_created_empty_with_mode_0600)
{
	struct tmpdir_open *fixture = *state;
	struct ary_file *file = open_file(fixture, "new", ARY_OPEN_CREATE_NEW);
	char path[TMPDIR_PATH_BYTES];
	struct stat status;

	assert_size(file, 0);
	assert_int_equal(stat(tmpdir_join(&fixture->tmpdir, "new", path), &status), 0);
	assert_int_equal(status.st_mode & 07777, 0600);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
	assert_refused(fixture, "new", ARY_OPEN_CREATE_NEW, ARY_EXISTS);
}

TEST(opening_a_missing_file_returns_not_found)
{
	assert_refused(*state, "absent", ARY_OPEN_READ, ARY_NOT_FOUND);
	assert_refused(*state, "absent", ARY_OPEN_WRITE, ARY_NOT_FOUND);
}

TEST(written_bytes_are_read_back)
{
	struct ary_file *file = open_file(*state, "f", ARY_OPEN_CREATE_NEW);
	char data[16] = "";
	size_t size = 0;

	write_text(file, 0, "hello world");
	write_text(file, 6, "there");
	assert_int_equal(ary_file_sync(file, NULL), ARY_OK);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
	file = open_file(*state, "f", ARY_OPEN_READ);
	assert_int_equal(ary_file_read_at(file, 0, data, 11, &size, NULL), ARY_OK);
	assert_int_equal(size, 11);
	assert_string_equal(data, "hello there");
	assert_int_equal(ary_file_read_at(file, 6, data, 2, &size, NULL), ARY_OK);
	assert_int_equal(size, 2);
	assert_memory_equal(data, "th", 2);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

TEST(read_beyond_the_end_is_short)
{
	struct ary_file *file = open_file(*state, "f", ARY_OPEN_CREATE_NEW);
	char data[16];
	size_t size = 99;

	write_text(file, 0, "12345");
	assert_int_equal(ary_file_read_at(file, 3, data, sizeof(data), &size, NULL), ARY_OK);
	assert_int_equal(size, 2);
	assert_int_equal(ary_file_read_at(file, 5, data, sizeof(data), &size, NULL), ARY_OK);
	assert_int_equal(size, 0);
	size = 99;
	assert_int_equal(ary_file_read_at(file, 1 << 20, data, sizeof(data), &size, NULL), ARY_OK);
	assert_int_equal(size, 0);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

TEST(offsets_beyond_4_gib_do_not_wrap)
{
	struct ary_file *file = open_file(*state, "f", ARY_OPEN_CREATE_NEW);
	const uint64_t far = (UINT64_C(1) << 32) + 7;
	char data[4];
	size_t size;

	write_text(file, far, "far");
	write_text(file, 7, "near");
	assert_size(file, far + 3);
	assert_int_equal(ary_file_read_at(file, far, data, sizeof(data), &size, NULL), ARY_OK);
	assert_int_equal(size, 3);
	assert_memory_equal(data, "far", 3);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

TEST(read_write_and_truncate_at_an_overflowing_offset_fail)
{
	struct ary_file *file = open_file(*state, "f", ARY_OPEN_CREATE_NEW);
	char byte = 0;
	size_t size = 99;
	struct ary_error err;

	assert_int_equal(ary_file_read_at(file, UINT64_MAX - 4, &byte, 1, &size, &err), ARY_IO);
	assert_int_equal(err.os_errno, EINVAL);
	assert_int_equal(size, 99);
	assert_int_equal(ary_file_write_at(file, UINT64_MAX - 4, &byte, 1, &size, &err), ARY_IO);
	assert_int_equal(size, 0);
	assert_int_equal(ary_file_truncate(file, UINT64_MAX - 4, &err), ARY_IO);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

TEST(truncate_shrinks_a_file_or_extends_it_with_zeros)
{
	struct ary_file *file = open_file(*state, "f", ARY_OPEN_CREATE_NEW);
	char data[8];
	size_t size;

	write_text(file, 0, "1234567");
	assert_int_equal(ary_file_truncate(file, 3, NULL), ARY_OK);
	assert_size(file, 3);
	assert_int_equal(ary_file_truncate(file, 5, NULL), ARY_OK);
	assert_int_equal(ary_file_read_at(file, 0, data, sizeof(data), &size, NULL), ARY_OK);
	assert_int_equal(size, 5);
	assert_memory_equal(data, "123\0\0", 5);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

TEST(file_for_reading_cannot_be_written)
{
	struct ary_file *file;
	size_t written = 99;
	struct ary_error err = {0};

	create_empty(*state, "f");
	file = open_file(*state, "f", ARY_OPEN_READ);
	assert_int_equal(ary_file_write_at(file, 0, "x", 1, &written, &err), ARY_IO);
	assert_int_equal(written, 0);
	assert_non_null(strstr(err.text, "/f"));
	assert_int_equal(ary_file_truncate(file, 0, &err), ARY_IO);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

/* The file size limit of the process stands for a full disk: the kernel takes what fits, then
 * refuses. */
TEST(short_write_reports_the_bytes_written)
{
	struct ary_file *file = open_file(*state, "f", ARY_OPEN_CREATE_NEW);
	struct rlimit before;
	struct rlimit limit;
	char data[300];
	size_t written = 0;
	struct ary_error err = {0};
	enum ary_status status;

	memset(data, 'x', sizeof(data));
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
	signal(SIGXFSZ, SIG_IGN);
	limit = (struct rlimit){.rlim_cur = 1000, .rlim_max = before.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
	status = ary_file_write_at(file, 900, data, sizeof(data), &written, &err);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
	signal(SIGXFSZ, SIG_DFL);
	assert_int_equal(status, ARY_NO_SPACE);
	assert_int_equal(err.os_errno, EFBIG);
	assert_int_equal(written, 100);
	assert_size(file, 1000);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

TEST(only_regular_files_are_opened)
{
	struct tmpdir_open *fixture = *state;
	char path[TMPDIR_PATH_BYTES];

	create_empty(fixture, "f");
	assert_int_equal(symlink("f", tmpdir_join(&fixture->tmpdir, "link", path)), 0);
	assert_int_equal(symlink("nowhere", tmpdir_join(&fixture->tmpdir, "loose", path)), 0);
	assert_int_equal(mkfifo(tmpdir_join(&fixture->tmpdir, "pipe", path), 0600), 0);
	assert_int_equal(mkdir(tmpdir_join(&fixture->tmpdir, "folder", path), 0700), 0);
	assert_refused(fixture, "link", ARY_OPEN_READ, ARY_IO);
	assert_refused(fixture, "link", ARY_OPEN_WRITE, ARY_IO);
	assert_refused(fixture, "link", ARY_OPEN_CREATE_NEW, ARY_EXISTS);
	assert_refused(fixture, "loose", ARY_OPEN_CREATE_NEW, ARY_EXISTS);
	assert_refused(fixture, "pipe", ARY_OPEN_READ, ARY_IO);
	assert_refused(fixture, "pipe", ARY_OPEN_WRITE, ARY_IO);
	assert_refused(fixture, "folder", ARY_OPEN_READ, ARY_IO);
}

TEST(opens_leak_no_descriptor)
{
	struct tmpdir_open *fixture = *state;
	int before = dup(STDIN_FILENO);
	int after;
	char path[TMPDIR_PATH_BYTES];

	close(before);
	assert_int_equal(mkfifo(tmpdir_join(&fixture->tmpdir, "pipe", path), 0600), 0);
	assert_refused(fixture, "pipe", ARY_OPEN_READ, ARY_IO);
	assert_refused(fixture, "absent", ARY_OPEN_READ, ARY_NOT_FOUND);
	create_empty(fixture, "f");
	after = dup(STDIN_FILENO);
	close(after);
	assert_int_equal(after, before);
}

/* A process that has a lease on PATH, as file servers do, and gives it back when it is asked to.
 * Answers its id, or 0 where the file system has no leases. */
static pid_t start_lessee(const char *path)
{
	char byte = 0;
	int ends[2];
	pid_t child;

	assert_int_equal(pipe(ends), 0);
	child = fork();
	assert_true(child >= 0);
	if (child == 0) {
		int fd = open(path, O_RDONLY | O_CLOEXEC);
		sigset_t asked;
		int number;

		/* Should the test end early, the child does not outlive it for long. */
		alarm(30);
		sigemptyset(&asked);
		sigaddset(&asked, SIGIO);
		sigprocmask(SIG_BLOCK, &asked, NULL);
		if (fd < 0 || fcntl(fd, F_SETLEASE, F_RDLCK) != 0 || write(ends[1], "!", 1) != 1 ||
		    sigwait(&asked, &number) != 0)
			_exit(1);
		_exit(fcntl(fd, F_SETLEASE, F_UNLCK) != 0);
	}
	close(ends[1]);
	if (read(ends[0], &byte, 1) != 1) {
		assert_int_equal(waitpid(child, NULL, 0), child);
		child = 0;
	}
	close(ends[0]);
	return child;
}

TEST(open_waits_for_another_process_to_release_its_file_lease)
{
	struct tmpdir_open *fixture = *state;
	char path[TMPDIR_PATH_BYTES];
	pid_t lessee;
	int status;

	create_empty(fixture, "f");
	lessee = start_lessee(tmpdir_join(&fixture->tmpdir, "f", path));
	if (lessee == 0)
		test_skip_case("this file system has no leases");
	assert_int_equal(ary_file_close(open_file(fixture, "f", ARY_OPEN_READ), NULL), ARY_OK);
	assert_int_equal(ary_file_close(open_file(fixture, "f", ARY_OPEN_WRITE), NULL), ARY_OK);
	assert_int_equal(waitpid(lessee, &status, 0), lessee);
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
}

TEST(closing_null_is_allowed)
{
	assert_int_equal(ary_file_close(NULL, NULL), ARY_OK);
	ary_dir_close(NULL);
}
