/* SPDX-License-Identifier: MIT */
/* Promise: root creates files for the owner of a directory, and follows no link that this owner
 * could misuse. Where root cannot act as the owner, it creates its own files.
 *
 * This file wraps open(2), to choose the value of fs.protected_hardlinks. */
/* Tier: asan */
/* NOLINTNEXTLINE(clang-diagnostic-reserved-macro-identifier): the C library reads it */
#undef _FORTIFY_SOURCE /* which would give the calls other names */
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "env/posix_private.h"
#include "env/subtree.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

enum { USER = 4711, GROUP_ID = 4712, NOT_RESTRICTED = 77 };

static struct tmpdir tmpdir;

int open(const char *path, int flags, ...)
{
	if (strcmp(path, "/proc/sys/fs/protected_hardlinks") == 0)
		path = "protected_hardlinks";
	return openat(AT_FDCWD, path, flags, 0600);
}

static void put(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	assert_int_equal(close(fd), 0);
}

/* The current directory is root's. It holds root's file `secret` and the user's directory `d`. */
static int setup(void **state)
{
	(void)state;
	tmpdir_create(&tmpdir);
	if (chdir(tmpdir.path) != 0 || mkdir("d", 0700) != 0)
		return -1;
	if (geteuid() != 0 || chown("d", USER, GROUP_ID) != 0) {
		tmpdir_remove(&tmpdir);
		test_skip("needs root and a second user");
	}
	put("secret", "secret");
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	int result = chdir("/");
	tmpdir_remove(&tmpdir);
	return result;
}

EACH(setup, teardown);

static enum ary_status try_file(const char *name, enum ary_open_mode mode)
{
	struct ary_dir *dir = NULL;
	struct ary_file *file = NULL;
	enum ary_status status = ary_dir_open(ary_env_posix(), "d", false, &dir, NULL);

	if (status == ARY_OK)
		status = ary_file_open(dir, name, mode, &file, NULL);
	(void)ary_file_close(file, NULL);
	ary_dir_close(dir);
	return status;
}

static enum ary_status try_child(const char *path, const char *name, unsigned flags)
{
	struct ary_dir *dir = NULL;
	enum ary_status status = ary_dir_open_child(ary_env_posix(), path, name, flags, &dir, NULL);

	ary_dir_close(dir);
	return status;
}

static bool creates_file_and_folder(void)
{
	return try_file("file", ARY_OPEN_CREATE_NEW) == ARY_OK &&
	       try_file("file", ARY_OPEN_WRITE) == ARY_OK &&
	       try_child("d", "folder", ARY_DIR_CREATE) == ARY_OK;
}

/* Also removes the file and the folder. */
static void assert_created_for(uid_t uid)
{
	struct stat file, folder;

	assert_int_equal(stat("d/file", &file), 0);
	assert_int_equal(stat("d/folder", &folder), 0);
	assert_int_equal(file.st_uid, uid);
	assert_int_equal(folder.st_uid, uid);
	assert_int_equal(file.st_gid, uid == USER ? GROUP_ID : getegid());
	assert_true(unlink("d/file") == 0 && rmdir("d/folder") == 0);
}

/* Creates the file and the folder in a child process, after RESTRICT_PROCESS(ARGUMENT). */
static void create_restricted(bool (*restrict_process)(unsigned), unsigned argument)
{
	int status;
	pid_t child = fork();

	if (child == 0 && !restrict_process(argument))
		_exit(NOT_RESTRICTED);
	if (child == 0)
		_exit(creates_file_and_folder() ? 0 : 1);
	assert_int_equal(waitpid(child, &status, 0), child);
	if (WIFEXITED(status) && WEXITSTATUS(status) == NOT_RESTRICTED)
		test_skip_case("this system cannot restrict a process, as under an emulator");
	assert_int_equal(status, 0);
}

static bool drop_capability(unsigned capability)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct sets[2];

	if (syscall(SYS_capget, &header, sets) != 0)
		return false;
	sets[0].effective &= ~(1U << capability);
	sets[0].permitted &= ~(1U << capability);
	return syscall(SYS_capset, &header, sets) == 0;
}

static bool filter_setfsuid(unsigned action)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_setfsuid, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, action),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	const struct sock_fprog program = {sizeof(code) / sizeof(code[0]), code};

	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
	       prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

/* Comes first: under a filter, a child would inherit the result of this process's own probe. */
TEST(root_creates_its_own_files_if_seccomp_forbids_setfsuid)
{
	create_restricted(filter_setfsuid, SECCOMP_RET_KILL_PROCESS);
	assert_created_for(0);
	create_restricted(filter_setfsuid, SECCOMP_RET_ERRNO | EPERM);
	assert_created_for(0);
	create_restricted(filter_setfsuid, SECCOMP_RET_ALLOW);
	assert_created_for(USER);
}

TEST(root_creates_its_own_files_if_it_lacks_a_capability)
{
	const unsigned capabilities[] = {CAP_SETUID, CAP_DAC_OVERRIDE, CAP_FOWNER};

	assert_true(chown("d", USER, getegid()) == 0 && chmod("d", 0770) == 0);
	for (size_t i = 0; i < sizeof(capabilities) / sizeof(capabilities[0]); i++) {
		create_restricted(drop_capability, capabilities[i]);
		assert_created_for(0);
	}
}

TEST(root_creates_its_own_files_if_everybody_or_not_even_the_owner_may_write)
{
	assert_true(chmod("d", 01777) == 0 && creates_file_and_folder());
	assert_created_for(0);
	assert_true(chmod("d", 0500) == 0 && creates_file_and_folder());
	assert_created_for(0);
}

TEST(creating_for_the_owner_leaves_the_thread_as_it_was)
{
	int death_signal = 0;

	assert_int_equal(prctl(PR_SET_PDEATHSIG, SIGTERM), 0);
	assert_true(creates_file_and_folder());
	assert_int_equal(try_file("file", ARY_OPEN_CREATE_NEW), ARY_EXISTS);
	assert_created_for(USER);
	assert_int_equal(setfsuid((uid_t)-1), 0);
	assert_int_equal(setfsgid((gid_t)-1), getegid());
	assert_int_equal(prctl(PR_GET_DUMPABLE), 1);
	assert_int_equal(prctl(PR_GET_PDEATHSIG, &death_signal), 0);
	assert_int_equal(death_signal, SIGTERM);
}

TEST(file_in_a_shared_directory_stays_roots)
{
	struct ary_dir *dir;
	struct ary_file *file;
	struct stat status;

	assert_int_equal(ary_dir_open_shared("d", &dir, NULL), ARY_OK);
	assert_int_equal(ary_file_open(dir, "file", ARY_OPEN_CREATE_NEW, &file, NULL), ARY_OK);
	assert_true(stat("d/file", &status) == 0 && status.st_uid == 0);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
	ary_dir_close(dir);
}

TEST(hard_link_to_roots_file_is_never_written_and_read_only_if_the_owner_cannot_have_made_it)
{
	assert_int_equal(link("secret", "d/link"), 0);
	put("protected_hardlinks", "1\n");
	assert_int_equal(try_file("link", ARY_OPEN_WRITE), ARY_IO);
	assert_int_equal(try_file("link", ARY_OPEN_READ), ARY_OK);
	put("protected_hardlinks", "0\n");
	assert_int_equal(try_file("link", ARY_OPEN_READ), ARY_IO);
	assert_int_equal(chmod("secret", 0644), 0);
	assert_int_equal(try_file("link", ARY_OPEN_READ), ARY_OK);
	assert_int_equal(chown("secret", USER, GROUP_ID), 0);
	assert_int_equal(try_file("link", ARY_OPEN_WRITE), ARY_OK);
}

TEST(hard_link_in_an_imported_subfolder_is_refused)
{
	struct ary_subtree *tree;
	struct ary_file *file;

	put("protected_hardlinks", "0\n");
	assert_int_equal(link("secret", "d/link"), 0);
	assert_int_equal(ary_subtree_open(".", &tree, NULL), ARY_OK);
	assert_int_equal(ary_subtree_open_file(tree, "d/link", &file, NULL), ARY_IO);
	ary_subtree_close(tree);
}

TEST(hard_link_that_is_removed_or_replaced_just_after_the_open_is_refused)
{
	struct ary_dir *dir;
	struct stat opened;

	assert_int_equal(ary_dir_open(ary_env_posix(), "d", false, &dir, NULL), ARY_OK);
	const struct posix_dir *self = (struct posix_dir *)dir;
	assert_int_equal(stat("secret", &opened), 0);
	assert_int_equal(ary_posix_owner_check(self, "link", O_RDWR, &opened, NULL), ARY_IO);
	put("d/link", "other");
	assert_int_equal(ary_posix_owner_check(self, "link", O_RDWR, &opened, NULL), ARY_IO);
	assert_int_equal(rename("secret", "d/link"), 0);
	assert_int_equal(ary_posix_owner_check(self, "link", O_RDWR, &opened, NULL), ARY_OK);
	ary_dir_close(dir);
}

TEST(link_to_a_folder_is_followed_only_if_root_made_it_or_the_owner_owns_the_folder)
{
	assert_true(mkdir("target", 0700) == 0 && symlink("../target", "d/link") == 0);
	assert_int_equal(try_child("d", "link", 0), ARY_IO);
	assert_int_equal(try_child("d", "link", ARY_DIR_FOLLOW), ARY_OK);
	assert_int_equal(lchown("d/link", USER, GROUP_ID), 0);
	assert_int_equal(try_child("d", "link", ARY_DIR_FOLLOW), ARY_IO);
	assert_int_equal(chown("target", USER, GROUP_ID), 0);
	assert_int_equal(try_child("d", "link", ARY_DIR_FOLLOW), ARY_OK);
}

TEST(roots_own_subfolder_opens_where_links_are_followed)
{
	assert_int_equal(mkdir("d/roots", 0700), 0);
	assert_int_equal(try_child("d", "roots", ARY_DIR_FOLLOW), ARY_OK);
}

TEST(subfolder_is_not_created_through_a_parent_that_was_swapped_for_a_link)
{
	assert_int_equal(symlink(".", "d/store"), 0);
	assert_int_equal(try_child("d/store", "logs", ARY_DIR_CREATE), ARY_IO);
	assert_int_equal(access("d/logs", F_OK), -1);
}
