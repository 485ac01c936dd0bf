/* SPDX-License-Identifier: MIT */
/* Root in a foreign directory: one that another user owns.
 *
 * Root creates files and subfolders with the owner's file-system identity (setfsuid, which is per
 * thread). So they are the owner's from the first moment, also if the process is killed. All other
 * calls run as root, because the directory may hold files that only root can open.
 *
 * The owner can change any name at any time, so root must not become a confused deputy. Each call
 * takes the directory's descriptor and one name, creation is exclusive, and nothing is chowned.
 * That leaves hard links, and the symbolic links that a caller allows. Both are checked here. */
#include "env/posix_private.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* The ID that only asks setfsuid and setfsgid for the current one. */
static const uid_t NO_ID = (uid_t)-1;

/* Linux sets O_NOATIME only for a process that may act as the file's owner. Root may not if it
 * lacks CAP_FOWNER, or if its user namespace does not map the owner. */
static bool may_act_as_owner(int fd)
{
	return fcntl(fd, F_SETFL, O_NOATIME) == 0;
}

enum ary_status ary_posix_owner_find(struct posix_dir *dir, struct ary_error *err)
{
	struct stat status;

	if (geteuid() != 0)
		return ARY_OK;
	if (ary_posix_stat(dir->fd, &status) != 0)
		return ary_fail_errno(err, errno, "cannot stat %s", dir->path);
	dir->owner = (struct posix_owner){
		.is_foreign = status.st_uid != 0,
		/* If everybody may write to a directory, its owner need not be its user. */
		.gets_new_files = status.st_uid != 0 && !(status.st_mode & S_IWOTH) &&
				  may_act_as_owner(dir->fd),
		.uid = status.st_uid,
		.gid = status.st_gid,
	};
	return ARY_OK;
}

/* ---- Creating as the owner ---- */

/* A seccomp filter may kill the caller of setfsuid, as systemd's `~@privileged` does. So under a
 * filter, a child process tries the calls first. */
static bool survives_switch(void)
{
	static atomic_bool has_survived, was_killed;
	unsigned tries = 0;
	pid_t ended;
	int status;

	if (has_survived || was_killed || prctl(PR_GET_SECCOMP) == 0)
		return !was_killed;
	pid_t child = fork();
	if (child < 0)
		return false;
	if (child == 0) {
		(void)prctl(PR_SET_DUMPABLE, 0);
		(void)setfsgid(NO_ID);
		(void)setfsuid(NO_ID);
		_exit(0);
	}
	do {
		ended = waitpid(child, &status, 0);
	} while (ended < 0 && ary_posix_retry(&tries));
	if (ended != child)
		return false;
	atomic_store(WIFEXITED(status) ? &has_survived : &was_killed, true);
	return WIFEXITED(status);
}

/* Sets this thread's file-system identity, and returns whether it has UID then. Keeps errno. Also
 * keeps two settings that Linux resets: core dumps, and the signal for the parent's death. */
static bool switch_to(uid_t uid, gid_t gid)
{
	static atomic_bool is_dumpable; /* static: another thread may be between the calls below */
	const int os_errno = errno;
	int death_signal = 0;

	if (prctl(PR_GET_DUMPABLE) == 1)
		is_dumpable = true;
	(void)prctl(PR_GET_PDEATHSIG, &death_signal);
	(void)setfsgid(gid);
	(void)setfsuid(uid);
	const bool has_switched = (uid_t)setfsuid(NO_ID) == uid;
	if (is_dumpable)
		(void)prctl(PR_SET_DUMPABLE, 1);
	if (death_signal != 0)
		(void)prctl(PR_SET_PDEATHSIG, death_signal);
	errno = os_errno;
	return has_switched;
}

/* As ary_posix_create, with the identity that the thread has. */
static int create(int at, const char *name, int flags)
{
	unsigned tries = 0;
	int result;

	do {
		result = flags == O_DIRECTORY ? mkdirat(at, name, 0700)
					      : openat(at, name, flags | O_CREAT | O_EXCL, 0600);
	} while (result < 0 && ary_posix_retry(&tries));
	return result;
}

/* As ary_posix_create. Fails with EACCES if the owner cannot create NAME, or if root could not use
 * the owner's file: without CAP_DAC_OVERRIDE, or on NFS with root_squash. */
static int create_as_owner(const struct posix_dir *dir, const char *name, int flags)
{
	const struct posix_owner *owner = &dir->owner;
	int result = -1;

	errno = EACCES;
	if (switch_to(owner->uid, owner->gid))
		result = create(dir->fd, name, flags);
	(void)switch_to(0, getegid());
	if (result < 0 || faccessat(dir->fd, name, R_OK | W_OK, 0) == 0 || errno != EACCES)
		return result;
	if (flags != O_DIRECTORY)
		(void)close(result);
	(void)switch_to(owner->uid, owner->gid);
	(void)unlinkat(dir->fd, name, flags == O_DIRECTORY ? AT_REMOVEDIR : 0);
	(void)switch_to(0, getegid());
	errno = EACCES;
	return -1;
}

int ary_posix_create(const struct posix_dir *dir, const char *name, int flags)
{
	if (dir->owner.gets_new_files && survives_switch()) {
		int result = create_as_owner(dir, name, flags);

		if (result >= 0 || (errno != EACCES && errno != EPERM))
			return result;
	}
	return create(dir->fd, name, flags);
}

/* ---- Links ---- */

/* Whether Linux lets users make hard links only to files that they may read and write. */
static bool are_hard_links_protected(void)
{
	char value = '0';
	int fd = open("/proc/sys/fs/protected_hardlinks", O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return false;
	const bool is_protected = read(fd, &value, 1) == 1 && value == '1';
	(void)close(fd);
	return is_protected;
}

nlink_t ary_posix_count_names(int at, const char *name, const struct stat *file)
{
	struct stat named;

	if (fstatat(at, name, &named, AT_SYMLINK_NOFOLLOW) != 0)
		return 0;
	return ary_posix_is_same_file(&named, file) ? named.st_nlink : 0;
}

/* Whether NAME in DIR is the only name of the open FILE. Looks NAME up again, because the owner may
 * have removed a hard link just after root opened it. */
static bool is_only_name(const struct posix_dir *dir, const char *name, const struct stat *file)
{
	if (file->st_nlink != 1)
		return file->st_nlink == 0;
	return ary_posix_count_names(dir->fd, name, file) == 1;
}

enum ary_status ary_posix_owner_check(const struct posix_dir *dir, const char *name, int flags,
				      const struct stat *file, struct ary_error *err)
{
	if (!dir->owner.is_foreign || file->st_uid == dir->owner.uid ||
	    is_only_name(dir, name, file))
		return ARY_OK;
	/* Snapshots, as of rsync --link-dest, consist of hard links, and must stay readable. */
	if ((flags & O_ACCMODE) == O_RDONLY &&
	    ((file->st_mode & S_IROTH) || are_hard_links_protected()))
		return ARY_OK;
	return ary_fail(err, ARY_IO,
			"%s/%s is a hard link to a file that the directory's owner does not own; "
			"remove it, or replace it with a copy",
			dir->path, name);
}

/* Reads the symbolic link NAME of DIR into TARGET, if root has made that link. */
static bool read_link_of_root(const struct posix_dir *dir, const char *name, char target[PATH_MAX])
{
	struct stat status;
	ssize_t size = -1;
	int fd = openat(dir->fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return false;
	if (ary_posix_stat(fd, &status) == 0 && status.st_uid == 0 &&
	    is_only_name(dir, name, &status))
		size = readlinkat(fd, "", target, PATH_MAX - 1);
	(void)close(fd);
	if (size > 0)
		target[size] = '\0';
	return size > 0;
}

int ary_posix_follow(const struct posix_dir *dir, const char *name)
{
	char target[PATH_MAX];
	struct stat status;

	if (!dir->owner.is_foreign)
		return ary_posix_open_directory(dir->fd, name, 0);
	int fd = ary_posix_open_directory(dir->fd, name, O_NOFOLLOW);
	if (fd >= 0)
		return fd;
	if (read_link_of_root(dir, name, target))
		return ary_posix_open_directory(dir->fd, target, 0);
	fd = ary_posix_open_directory(dir->fd, name, 0);
	if (fd < 0 || (ary_posix_stat(fd, &status) == 0 && status.st_uid == dir->owner.uid))
		return fd;
	(void)close(fd);
	errno = ELOOP;
	return -1;
}
