/* SPDX-License-Identifier: MIT */
/* Promise: a large file is freed in steps when its last use ends, and stays whole for whoever can
 * still read it. This file replaces ftruncate, to count the steps, and fstatfs, to choose the file
 * system. */
/* Tier: asan */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "env/env.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

EACH(tmpdir_setup, tmpdir_teardown);

enum { STEPS = 3, LARGE_BYTES = STEPS * ARY_FREE_STEP_BYTES + 1 };

static int steps;
static uint32_t file_system; /* 0: fstatfs fails */

int fstatfs(int fd, struct statfs *out)
{
	(void)fd;
	*out = (struct statfs){.f_type = file_system};
	errno = EIO;
	return file_system != 0 ? 0 : -1;
}

int ftruncate(int fd, off_t size)
{
	struct stat status;

	assert_int_equal(fstat(fd, &status), 0);
	assert_int_equal(status.st_size - size, ARY_FREE_STEP_BYTES);
	steps++;
	return (int)syscall(SYS_ftruncate, fd, size);
}

/* Creates a file that seems to be on ext4. Skips the test where no file can be truncated. */
static void create(struct tmpdir_open *fixture, const char *name, off_t size)
{
	char path[TMPDIR_PATH_BYTES];
	int fd = open(tmpdir_join(&fixture->tmpdir, name, path), O_WRONLY | O_CREAT, 0600);
	struct statfs system;

	assert_int_equal(pwrite(fd, "x", 1, size - 1), 1);
	assert_int_equal(statfs(path, &system), 0);
	bool has_leases = fcntl(fd, F_SETLEASE, F_WRLCK) == 0;
	assert_int_equal(close(fd), 0);
	steps = 0;
	file_system = EXT4_SUPER_MAGIC;
	if (!has_leases || system.f_type == OVERLAYFS_SUPER_MAGIC)
		skip();
}

TEST(unlink_truncates_a_large_file_incrementally)
{
	struct tmpdir_open *fixture = *state;

	create(fixture, "a", LARGE_BYTES);
	assert_int_equal(ary_dir_unlink(fixture->dir, "a", NULL), ARY_OK);
	assert_int_equal(steps, STEPS);
	create(fixture, "a", ARY_FREE_STEP_BYTES);
	assert_int_equal(ary_dir_unlink(fixture->dir, "a", NULL), ARY_OK);
	assert_int_equal(steps, 0);
}

static int count_steps_on(struct tmpdir_open *fixture, uint32_t type)
{
	create(fixture, "a", LARGE_BYTES);
	file_system = type;
	assert_int_equal(ary_dir_unlink(fixture->dir, "a", NULL), ARY_OK);
	return steps;
}

TEST(deleted_file_is_truncated_incrementally_on_local_file_systems)
{
	assert_int_equal(count_steps_on(*state, XFS_SUPER_MAGIC), STEPS);
	assert_int_equal(count_steps_on(*state, BTRFS_SUPER_MAGIC), STEPS);
	assert_int_equal(count_steps_on(*state, F2FS_SUPER_MAGIC), STEPS);
	assert_int_equal(count_steps_on(*state, TMPFS_MAGIC), STEPS);
}

TEST(deleted_file_is_not_truncated_on_network_overlay_or_unknown_file_systems)
{
	assert_int_equal(count_steps_on(*state, FUSE_SUPER_MAGIC), 0);
	assert_int_equal(count_steps_on(*state, NFS_SUPER_MAGIC), 0);
	assert_int_equal(count_steps_on(*state, V9FS_MAGIC), 0);
	assert_int_equal(count_steps_on(*state, ECRYPTFS_SUPER_MAGIC), 0);
	assert_int_equal(count_steps_on(*state, OVERLAYFS_SUPER_MAGIC), 0);
	assert_int_equal(count_steps_on(*state, 0x12345678), 0);
	assert_int_equal(count_steps_on(*state, 0), 0);
}

TEST(rename_incrementally_truncates_only_a_file_that_it_replaces)
{
	struct tmpdir_open *fixture = *state;

	create(fixture, "a", LARGE_BYTES);
	assert_int_equal(ary_dir_rename(fixture->dir, "missing", "a", NULL), ARY_NOT_FOUND);
	assert_int_equal(ary_dir_rename(fixture->dir, "a", "a", NULL), ARY_OK);
	assert_int_equal(steps, 0);
	create(fixture, "b", LARGE_BYTES);
	assert_int_equal(ary_dir_rename(fixture->dir, "b", "a", NULL), ARY_OK);
	assert_int_equal(steps, STEPS);
}

TEST(unlinked_file_is_truncated_incrementally_only_at_its_last_close)
{
	struct tmpdir_open *fixture = *state;
	struct ary_file *files[3];

	create(fixture, "a", LARGE_BYTES);
	for (int i = 0; i < 3; i++)
		assert_int_equal(ary_file_open(fixture->dir, "a", ARY_OPEN_READ, &files[i], NULL),
				 ARY_OK);
	assert_int_equal(ary_file_close(files[0], NULL), ARY_OK);
	assert_int_equal(ary_dir_unlink(fixture->dir, "a", NULL), ARY_OK);
	assert_int_equal(ary_file_close(files[1], NULL), ARY_OK);
	assert_int_equal(steps, 0);
	assert_int_equal(ary_file_close(files[2], NULL), ARY_OK);
	assert_int_equal(steps, STEPS);
}

TEST(unlink_does_not_truncate_a_file_with_another_hard_link_or_reader)
{
	struct tmpdir_open *fixture = *state;
	char from[TMPDIR_PATH_BYTES], to[TMPDIR_PATH_BYTES], last;

	create(fixture, "a", LARGE_BYTES);
	tmpdir_join(&fixture->tmpdir, "a", from);
	assert_int_equal(link(from, tmpdir_join(&fixture->tmpdir, "b", to)), 0);
	assert_int_equal(ary_dir_unlink(fixture->dir, "a", NULL), ARY_OK);
	int reader = open(to, O_RDONLY);
	assert_int_equal(ary_dir_unlink(fixture->dir, "b", NULL), ARY_OK);
	assert_int_equal(pread(reader, &last, 1, LARGE_BYTES - 1), 1);
	assert_int_equal(steps, 0);
	assert_int_equal(close(reader), 0);
}
