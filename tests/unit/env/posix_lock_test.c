/* SPDX-License-Identifier: MIT */
/* Promise: one process at a time holds the lock. Others learn the holder's pid, and the holder's
 * exit frees the lock. */
/* Tier: asan */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "env/env.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

EACH(tmpdir_setup, tmpdir_teardown);

static struct ary_file *take_lock(struct tmpdir_open *fixture)
{
	struct ary_file *lock = NULL;
	struct ary_error err;

	if (ary_dir_lock(fixture->dir, "LOCK", fixture->dir, &lock, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return lock;
}

enum { HOLDER_BYTES = 64 };

/* What a refusal says of this process where the file LOCK does not name it. */
static const char *tell_holder(char out[HOLDER_BYTES])
{
	if (access("/proc/locks", R_OK) == 0)
		snprintf(out, HOLDER_BYTES, "locked by process %ld ", (long)getpid());
	else
		snprintf(out, HOLDER_BYTES, "`fuser -v ");
	return out;
}

static void assert_locked_by(struct tmpdir_open *fixture, pid_t pid)
{
	struct ary_file *lock = NULL;
	struct ary_error err = {0};
	char expected[64];

	assert_int_equal(ary_dir_lock(fixture->dir, "LOCK", fixture->dir, &lock, &err), ARY_LOCKED);
	assert_null(lock);
	assert_int_equal(err.status, ARY_LOCKED);
	snprintf(expected, sizeof(expected), "process %ld ", (long)pid);
	assert_non_null(strstr(err.text, expected));
}

/* A child process that holds the lock until it is killed. */
static pid_t start_holder(struct tmpdir_open *fixture)
{
	struct ary_file *lock;
	int ends[2];
	char byte = 0;
	pid_t child;

	assert_int_equal(pipe(ends), 0);
	child = fork();
	assert_true(child >= 0);
	if (child == 0) {
		/* Should the test end early, the child does not outlive it for long. */
		alarm(30);
		if (ary_dir_lock(fixture->dir, "LOCK", fixture->dir, &lock, NULL) != ARY_OK ||
		    write(ends[1], "!", 1) != 1)
			_exit(1);
		for (;;)
			pause();
	}
	close(ends[1]);
	assert_int_equal(read(ends[0], &byte, 1), 1);
	close(ends[0]);
	return child;
}

static void kill_holder(pid_t child)
{
	int status;

	assert_int_equal(kill(child, SIGKILL), 0);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFSIGNALED(status));
}

TEST(lock_file_holds_the_process_id)
{
	struct tmpdir_open *fixture = *state;
	struct ary_file *lock = take_lock(fixture);
	char path[TMPDIR_PATH_BYTES];
	char text[64] = "";
	char expected[64];
	struct stat status;
	FILE *file;

	tmpdir_join(&fixture->tmpdir, "LOCK", path);
	assert_int_equal(stat(path, &status), 0);
	assert_int_equal(status.st_mode & 07777, 0600);
	file = fopen(path, "r");
	assert_non_null(file);
	assert_non_null(fgets(text, sizeof(text), file));
	fclose(file);
	snprintf(expected, sizeof(expected), "%ld\n", (long)getpid());
	assert_string_equal(text, expected);
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
}

TEST(second_lock_attempt_in_the_same_process_is_refused)
{
	struct ary_file *lock = take_lock(*state);

	/* Twice: that the first refused one closed its descriptor must not free the lock. */
	assert_locked_by(*state, getpid());
	assert_locked_by(*state, getpid());
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
	lock = take_lock(*state);
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
}

TEST(lock_held_by_another_process_is_refused_with_its_pid)
{
	pid_t child = start_holder(*state);

	assert_locked_by(*state, child);
	assert_locked_by(*state, child);
	kill_holder(child);
}

TEST(lock_is_free_after_its_holder_was_killed)
{
	struct ary_file *lock;
	pid_t child = start_holder(*state);

	assert_locked_by(*state, child);
	kill_holder(child);
	lock = take_lock(*state);
	assert_locked_by(*state, getpid());
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
}

TEST(locking_replaces_longer_old_file_contents)
{
	struct tmpdir_open *fixture = *state;
	char path[TMPDIR_PATH_BYTES];
	struct ary_file *lock;
	FILE *file = fopen(tmpdir_join(&fixture->tmpdir, "LOCK", path), "w");

	assert_non_null(file);
	assert_true(fputs("99999999999999999999\nmore\n", file) >= 0);
	assert_int_equal(fclose(file), 0);
	lock = take_lock(fixture);
	assert_locked_by(fixture, getpid());
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
}

/* The system knows the process, where it lists its locks. */
TEST(holder_is_reported_even_if_the_lock_file_has_no_pid)
{
	static const char *const contents[] = {"", "12", "abc\n", "-1\n", "\n"};
	struct tmpdir_open *fixture = *state;
	struct ary_file *lock = take_lock(fixture);
	char path[TMPDIR_PATH_BYTES];
	char holder[HOLDER_BYTES];

	tmpdir_join(&fixture->tmpdir, "LOCK", path);
	tell_holder(holder);
	for (size_t i = 0; i < sizeof(contents) / sizeof(contents[0]); i++) {
		struct ary_file *second = NULL;
		struct ary_error err = {0};
		FILE *file = fopen(path, "w");

		assert_non_null(file);
		assert_true(fputs(contents[i], file) >= 0);
		assert_int_equal(fclose(file), 0);
		assert_int_equal(ary_dir_lock(fixture->dir, "LOCK", fixture->dir, &second, &err),
				 ARY_LOCKED);
		assert_non_null(strstr(err.text, holder));
	}
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
}

TEST(locking_fails_if_the_lock_file_is_a_symbolic_link)
{
	struct tmpdir_open *fixture = *state;
	char path[TMPDIR_PATH_BYTES];
	struct ary_file *lock = NULL;
	struct stat status;

	assert_int_equal(symlink("target", tmpdir_join(&fixture->tmpdir, "LOCK", path)), 0);
	assert_int_equal(ary_dir_lock(fixture->dir, "LOCK", fixture->dir, &lock, NULL), ARY_IO);
	assert_null(lock);
	assert_int_not_equal(stat(tmpdir_join(&fixture->tmpdir, "target", path), &status), 0);
}

static struct ary_file *share_lock(struct tmpdir_open *fixture)
{
	struct ary_file *lock = NULL;
	struct ary_error err;

	if (ary_dir_lock_shared(fixture->dir, "LOCK", fixture->dir, &lock, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return lock;
}

TEST(shared_lock_never_creates_the_lock_file)
{
	struct tmpdir_open *fixture = *state;
	char path[TMPDIR_PATH_BYTES];
	struct ary_file *lock = NULL;
	struct stat status;

	assert_int_equal(ary_dir_lock_shared(fixture->dir, "LOCK", fixture->dir, &lock, NULL),
			 ARY_NOT_FOUND);
	assert_null(lock);
	assert_int_not_equal(stat(tmpdir_join(&fixture->tmpdir, "LOCK", path), &status), 0);
}

TEST(shared_and_exclusive_locks_exclude_each_other)
{
	struct tmpdir_open *fixture = *state;
	struct ary_file *lock = take_lock(fixture);
	struct ary_file *second = NULL;
	struct ary_error err = {0};
	char expected[64];

	assert_int_equal(ary_dir_lock_shared(fixture->dir, "LOCK", fixture->dir, &second, &err),
			 ARY_LOCKED);
	snprintf(expected, sizeof(expected), "process %ld ", (long)getpid());
	assert_non_null(strstr(err.text, expected));
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);

	lock = share_lock(fixture);
	second = share_lock(fixture);
	assert_int_equal(ary_file_close(second, NULL), ARY_OK);
	second = NULL;
	/* The id in the file is that of an earlier holder: it must not be named. */
	assert_int_equal(ary_dir_lock(fixture->dir, "LOCK", fixture->dir, &second, &err),
			 ARY_LOCKED);
	assert_null(second);
	assert_null(strstr(err.text, expected));
	assert_non_null(strstr(err.text, "another process"));
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
	lock = take_lock(fixture);
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
}

/* Opens the directory once more, as another process would. */
static struct ary_dir *open_again(const struct tmpdir_open *fixture)
{
	struct ary_dir *dir = NULL;

	assert_int_equal(ary_dir_open(ary_env_posix(), fixture->tmpdir.path, false, &dir, NULL),
			 ARY_OK);
	return dir;
}

TEST(lock_still_holds_after_its_file_is_deleted)
{
	struct tmpdir_open *fixture = *state;
	struct ary_dir *other = open_again(fixture);
	struct ary_file *lock = take_lock(fixture);
	struct ary_file *second = NULL;
	struct ary_error err = {0};
	char path[TMPDIR_PATH_BYTES];
	char holder[HOLDER_BYTES];

	tell_holder(holder);
	assert_int_equal(unlink(tmpdir_join(&fixture->tmpdir, "LOCK", path)), 0);
	assert_int_equal(ary_dir_lock(other, "LOCK", other, &second, &err), ARY_LOCKED);
	assert_non_null(strstr(err.text, holder));
	assert_int_equal(ary_dir_lock_shared(other, "LOCK", other, &second, &err), ARY_LOCKED);
	assert_non_null(strstr(err.text, holder));
	assert_null(second);
	/* Who was refused has left no file with its own id. */
	assert_int_equal(access(path, F_OK), -1);
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
	ary_dir_close(fixture->dir);
	fixture->dir = other;
	lock = take_lock(fixture);
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
}

TEST(reader_excludes_writers_even_without_a_lock_file)
{
	struct tmpdir_open *fixture = *state;
	struct ary_dir *other = open_again(fixture);
	struct ary_file *lock = NULL;
	struct ary_error err = {0};

	assert_int_equal(ary_dir_lock_shared(other, "LOCK", other, &lock, NULL), ARY_NOT_FOUND);
	assert_int_equal(ary_dir_lock(fixture->dir, "LOCK", fixture->dir, &lock, &err), ARY_LOCKED);
	assert_non_null(strstr(err.text, "which reads it"));
	ary_dir_close(other);
	lock = take_lock(fixture);
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
}

/* As a program does that knows of the file only. */
TEST(failed_lock_attempt_releases_the_directory_lock)
{
	struct tmpdir_open *fixture = *state;
	struct ary_dir *other = open_again(fixture);
	struct ary_file *lock = NULL;
	char path[TMPDIR_PATH_BYTES];
	int fd = open(tmpdir_join(&fixture->tmpdir, "LOCK", path), O_RDWR | O_CREAT | O_CLOEXEC,
		      0600);

	assert_true(fd >= 0);
	assert_int_equal(flock(fd, LOCK_EX | LOCK_NB), 0);
	assert_int_equal(ary_dir_lock(fixture->dir, "LOCK", fixture->dir, &lock, NULL), ARY_LOCKED);
	assert_int_equal(close(fd), 0);
	assert_int_equal(ary_dir_lock(other, "LOCK", other, &lock, NULL), ARY_OK);
	assert_int_equal(ary_file_close(lock, NULL), ARY_OK);
	ary_dir_close(other);
}
