/* SPDX-License-Identifier: MIT */
#include "env/posix_private.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/alloc.h"

/* The space that is reported if the file system reports none: the largest number that every JSON
 * reader can hold. */
static const uint64_t UNKNOWN_BYTES = (UINT64_C(1) << 53) - 1;

static struct posix_dir *dir_of(struct ary_dir *dir)
{
	return (struct posix_dir *)dir;
}

/* Returns a copy of PATH without trailing slashes, which the caller owns. With a trailing slash,
 * the kernel would follow a symbolic link despite O_NOFOLLOW. */
static char *trim_path(const char *path)
{
	char *trimmed = ary_strdup(path);
	size_t size = strlen(trimmed);

	while (size > 1 && trimmed[size - 1] == '/')
		trimmed[--size] = '\0';
	return trimmed;
}

/* Returns the parent directory of PATH, as an owned string. PATH must not end with a slash. */
static char *parent_of(const char *path)
{
	const char *slash = strrchr(path, '/');
	char *parent;

	if (slash == NULL)
		return ary_strdup(".");
	if (slash == path)
		return ary_strdup("/");
	parent = ary_strdup(path);
	parent[slash - path] = '\0';
	return parent;
}

int ary_posix_open_directory(int at, const char *path, int more_flags)
{
	unsigned tries = 0;
	int fd;

	do {
		fd = openat(at, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | more_flags);
	} while (fd < 0 && ary_posix_retry(&tries));
	return fd;
}

/* Syncs the directory PATH, which is open as FD. File systems that cannot sync directories report
 * that with different errors. One is EBADF, from those that sync only descriptors which are open
 * for writing; a directory never is. */
static enum ary_status sync_open(int fd, const char *path, struct ary_error *err)
{
	int os_errno;

	if (fsync(fd) == 0)
		return ARY_OK;
	os_errno = errno;
	if (os_errno == EINVAL || os_errno == EBADF || os_errno == ENOSYS || os_errno == EISDIR)
		os_errno = ENOTSUP;
	return ary_fail_errno(err, os_errno, "cannot sync directory %s", path);
}

enum ary_status ary_posix_sync_directory(int at, const char *name, const char *path,
					 struct ary_error *err)
{
	enum ary_status status;
	int fd = ary_posix_open_directory(at, name, 0);

	if (fd < 0)
		return ary_fail_errno(err, errno, "cannot open directory %s", path);
	status = sync_open(fd, path, err);
	(void)close(fd);
	return status == ARY_UNSUPPORTED ? ARY_OK : status;
}

/* Creates the directory NAME in AT, unless the name exists already, and makes it durable. PATH is
 * its whole path. */
static enum ary_status create_directory(const struct posix_dir *at, const char *name,
					const char *path, struct ary_error *err)
{
	enum ary_status status;
	char *parent;
	int result = ary_posix_create(at, name, O_DIRECTORY);

	if (result != 0 && errno != EEXIST)
		return ary_fail_errno(err, errno, "cannot create directory %s", path);
	parent = parent_of(path);
	status = ary_posix_sync_directory(at->fd, at->fd == AT_FDCWD ? parent : ".", parent,
					  result == 0 ? err : NULL);
	free(parent);
	/* If the directory already existed, ignore a failed sync of its parent: most likely the
	 * directory is old, and the parent belongs to another user. The sync was still worth
	 * trying, because the creator may have crashed before its own fsync. */
	if (result != 0)
		return ARY_OK;
	/* If the sync failed, remove the new directory. Otherwise the next start would rely on a
	 * directory that may not be durable. */
	if (status != ARY_OK)
		(void)unlinkat(at->fd, name, AT_REMOVEDIR);
	return status;
}

static enum ary_status open_failed(int at, const char *name, const char *path,
				   struct ary_error *err)
{
	const int os_errno = errno;
	struct stat status;

	if ((os_errno == ENOTDIR || os_errno == ELOOP) &&
	    fstatat(at, name, &status, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(status.st_mode))
		return ary_fail(err, ARY_IO, "%s is a symbolic link, which is not followed", path);
	return ary_fail_errno(err, os_errno, "cannot open directory %s", path);
}

/* Opens the directory NAME in AT, with FLAGS of ary_dir_open_child. Takes PATH, its whole path. */
static enum ary_status open_in(const struct posix_dir *at, const char *name, char *path,
			       unsigned flags, struct ary_dir **out, struct ary_error *err)
{
	struct posix_dir dir = {.dir = at->dir, .fd = -1, .path = path};
	enum ary_status status = flags & ARY_DIR_CREATE ? create_directory(at, name, path, err)
							: ARY_OK;

	if (status == ARY_OK) {
		dir.fd = flags & ARY_DIR_FOLLOW
				 ? ary_posix_follow(at, name)
				 : ary_posix_open_directory(at->fd, name, O_NOFOLLOW);
		status = dir.fd >= 0 ? ary_posix_owner_find(&dir, err)
				     : open_failed(at->fd, name, path, err);
	}
	if (status != ARY_OK) {
		if (dir.fd >= 0)
			(void)close(dir.fd);
		free(path);
		return status;
	}
	struct posix_dir *opened = ARY_NEW(struct posix_dir);
	*opened = dir;
	*out = &opened->dir;
	return ARY_OK;
}

/* Opens PATH, with FLAGS of ary_dir_open_child. */
static enum ary_status open_path(struct ary_env *env, const char *path, unsigned flags,
				 struct ary_dir **out, struct ary_error *err)
{
	const struct posix_dir current = {.dir.env = env, .fd = AT_FDCWD};
	char *trimmed = trim_path(path);

	return open_in(&current, trimmed, trimmed, flags, out, err);
}

enum ary_status ary_posix_dir_open(struct ary_env *env, const char *path, bool create,
				   struct ary_dir **out, struct ary_error *err)
{
	return open_path(env, path, create ? ARY_DIR_CREATE : 0, out, err);
}

enum ary_status ary_posix_dir_open_child(struct ary_env *env, const char *path, const char *name,
					 unsigned flags, struct ary_dir **out,
					 struct ary_error *err)
{
	struct ary_dir *parent = NULL;
	enum ary_status status = open_path(env, path, flags & ARY_DIR_FOLLOW, &parent, err);

	if (parent == NULL)
		return status;
	status = open_in(dir_of(parent), name, ary_posix_join(path, name), flags, out, err);
	ary_posix_dir_close(parent);
	return status;
}

enum ary_status ary_dir_open_shared(const char *path, struct ary_dir **out, struct ary_error *err)
{
	enum ary_status status = open_path(ary_env_posix(), path, ARY_DIR_FOLLOW, out, err);

	if (status == ARY_OK)
		dir_of(*out)->owner.gets_new_files = false;
	return status;
}

void ary_posix_dir_close(struct ary_dir *dir)
{
	struct posix_dir *self = dir_of(dir);

	(void)close(self->fd);
	free(self->path);
	free(self);
}

/* Calls VISIT for each name in the directory STREAM. Returns 0, or the errno of a failed read. */
static int visit_names(DIR *stream, ary_name_visit visit, void *context)
{
	unsigned tries = 0;

	for (;;) {
		struct dirent *entry;

		errno = 0;
		entry = readdir(stream); /* NOLINT(concurrency-mt-unsafe): not shared */
		if (entry == NULL && ary_posix_retry(&tries))
			continue;
		if (entry == NULL)
			return errno;
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		if (!visit(context, entry->d_name))
			return 0;
	}
}

enum ary_status ary_posix_dir_list(struct ary_dir *dir, ary_name_visit visit, void *context,
				   struct ary_error *err)
{
	struct posix_dir *self = dir_of(dir);
	unsigned tries = 0;
	int os_errno;
	DIR *stream;
	/* Opens the directory again, because a duplicated descriptor would share its position with
	 * other listings. */
	int fd = ary_posix_open_directory(self->fd, ".", 0);

	if (fd < 0)
		return ary_fail_errno(err, errno, "cannot open directory %s", self->path);
	do {
		stream = fdopendir(fd);
	} while (stream == NULL && ary_posix_retry(&tries));
	if (stream == NULL) {
		os_errno = errno;
		(void)close(fd);
		return ary_fail_errno(err, os_errno, "cannot list %s", self->path);
	}
	os_errno = visit_names(stream, visit, context);
	(void)closedir(stream);
	if (os_errno != 0)
		return ary_fail_errno(err, os_errno, "cannot list %s", self->path);
	return ARY_OK;
}

enum ary_status ary_posix_dir_sync(struct ary_dir *dir, struct ary_error *err)
{
	return sync_open(dir_of(dir)->fd, dir_of(dir)->path, err);
}

enum ary_status ary_posix_dir_rename(struct ary_dir *dir, const char *from, const char *to,
				     struct ary_error *err)
{
	struct posix_dir *self = dir_of(dir);
	int replaced = ary_posix_removal_begin(self->fd, to);
	enum ary_status status = ARY_OK;
	unsigned tries = 0;
	int result;

	do {
		result = renameat(self->fd, from, self->fd, to);
	} while (result != 0 && ary_posix_retry(&tries));
	if (result != 0)
		status = ary_fail_errno(err, errno, "cannot rename %s/%s to %s", self->path, from,
					to);
	ary_posix_removal_end(replaced);
	return status;
}

enum ary_status ary_posix_dir_exchange(struct ary_dir *dir, const char *a, const char *b,
				       struct ary_error *err)
{
	struct posix_dir *self = dir_of(dir);
	unsigned tries = 0;
	int result;

	do {
		result = renameat2(self->fd, a, self->fd, b, RENAME_EXCHANGE);
	} while (result != 0 && ary_posix_retry(&tries));
	if (result == 0)
		return ARY_OK;
	/* EPERM: a sandbox does not know the call. */
	bool is_unknown = errno == EINVAL || errno == ENOSYS || errno == EPERM;
	return ary_fail_errno(err, is_unknown ? ENOTSUP : errno, "cannot exchange %s/%s and %s",
			      self->path, a, b);
}

enum ary_status ary_posix_dir_unlink(struct ary_dir *dir, const char *name, struct ary_error *err)
{
	struct posix_dir *self = dir_of(dir);
	int removed = ary_posix_removal_begin(self->fd, name);
	enum ary_status status = ARY_OK;
	unsigned tries = 0;
	int result;

	do {
		result = unlinkat(self->fd, name, 0);
	} while (result != 0 && ary_posix_retry(&tries));
	if (result != 0)
		status = ary_fail_errno(err, errno, "cannot remove %s/%s", self->path, name);
	ary_posix_removal_end(removed);
	return status;
}

enum ary_status ary_posix_dir_space(struct ary_dir *dir, bool exact, uint64_t *free_bytes_out,
				    uint64_t *total_bytes_out, struct ary_error *err)
{
	struct posix_dir *self = dir_of(dir);
	struct statvfs space;
	unsigned tries = 0;
	int result;

	/* btrfs counts written bytes only after a sync. A failure of syncfs is ignored,
	 * because the next fsync of a file will report it. */
	if (exact && ary_posix_file_system(self->fd) == ARY_POSIX_BTRFS)
		(void)syncfs(self->fd);
	do {
		result = fstatvfs(self->fd, &space);
	} while (result != 0 && ary_posix_retry(&tries));
	if (result != 0)
		return ary_fail_errno(err, errno, "cannot get the free space of %s", self->path);
	/* A file system that reports no size is assumed to have room. If it is in fact full, a
	 * write will fail. */
	bool is_known = space.f_blocks > 0;
	*free_bytes_out = is_known ? (uint64_t)space.f_bavail * space.f_frsize : UNKNOWN_BYTES;
	*total_bytes_out = is_known ? (uint64_t)space.f_blocks * space.f_frsize : UNKNOWN_BYTES;
	return ARY_OK;
}
