/* SPDX-License-Identifier: MIT */
/* The POSIX implementation of env: files, clocks, random bytes, and the table of all operations. */
#include "env/posix_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"

enum { TRIES_MAX = 100 };

/* A read of at least this size counts as sequential. Scans of a segment, and reads of the parts of
 * large values, are that long. */
enum { SEQUENTIAL_BYTES_MIN = 128 * 1024 };

_Static_assert(sizeof(off_t) == sizeof(uint64_t), "files grow past 2 GiB");

bool ary_posix_retry(unsigned *tries)
{
	return errno == EINTR && ++*tries < TRIES_MAX;
}

static struct posix_file *file_of(struct ary_file *file)
{
	return (struct posix_file *)file;
}

char *ary_posix_join(const char *path, const char *name)
{
	size_t size = strlen(path) + strlen(name) + sizeof("/");
	char *joined = ary_alloc(size);

	snprintf(joined, size, "%s/%s", path, name);
	return joined;
}

int ary_posix_stat(int fd, struct stat *out)
{
	unsigned tries = 0;
	int result;

	do {
		result = fstat(fd, out);
	} while (result != 0 && ary_posix_retry(&tries));
	return result;
}

uint32_t ary_posix_file_system(int fd)
{
	struct statfs system;

	return fstatfs(fd, &system) == 0 ? (uint32_t)system.f_type : 0;
}

static enum ary_status check_opened(int fd, const struct posix_dir *dir, const char *name,
				    int flags, struct ary_error *err)
{
	struct stat status;

	if (ary_posix_stat(fd, &status) != 0)
		return ary_fail_errno(err, errno, "cannot stat %s/%s", dir->path, name);
	if (!S_ISREG(status.st_mode))
		return ary_fail(err, ARY_IO, "%s/%s is not a regular file", dir->path, name);
	/* A file that was just created is no link, whoever owns it. */
	return (flags & O_EXCL) ? ARY_OK : ary_posix_owner_check(dir, name, flags, &status, err);
}

static int try_open(int at, const char *name, int flags)
{
	unsigned tries = 0;
	int fd;

	do {
		fd = openat(at, name, flags, 0600);
	} while (fd < 0 && ary_posix_retry(&tries));
	return fd;
}

/* Opens NAME in the directory AT. The first try has O_NONBLOCK, so that it does not wait for the
 * other end of a pipe. That try fails for a regular file on which another process, such as a file
 * server, holds a conflicting lease. A second try without the flag then waits until the lease is
 * given back, or the system ends it (/proc/sys/fs/lease-break-time). */
static int open_at(int at, const char *name, int flags)
{
	struct stat status;
	int fd = try_open(at, name, flags | O_NONBLOCK);

	if (fd >= 0 || errno != EWOULDBLOCK)
		return fd;
	if (fstatat(at, name, &status, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(status.st_mode)) {
		errno = EWOULDBLOCK;
		return -1;
	}
	return try_open(at, name, flags);
}

/* As open_at, but leaves the creation of a file to ary_posix_create. */
static int open_or_create(const struct posix_dir *dir, const char *name, int flags)
{
	if (!(flags & O_CREAT) || !dir->owner.gets_new_files)
		return open_at(dir->fd, name, flags);
	int fd = ary_posix_create(dir, name, flags);
	if (fd >= 0 || errno != EEXIST || (flags & O_EXCL))
		return fd;
	return open_at(dir->fd, name, flags & ~O_CREAT);
}

enum ary_status ary_posix_open(struct posix_dir *dir, const char *name, int flags,
			       struct posix_file **out, struct ary_error *err)
{
	struct posix_file *file;
	enum ary_status status;
	int fd = open_or_create(dir, name, flags | O_CLOEXEC | O_NOFOLLOW | O_NOCTTY);

	if (fd < 0 && errno == ELOOP)
		return ary_fail(err, ARY_IO, "%s/%s is a symbolic link, which is not followed",
				dir->path, name);
	if (fd < 0)
		return ary_fail_errno(err, errno, "cannot open %s/%s", dir->path, name);
	status = check_opened(fd, dir, name, flags, err);
	if (status != ARY_OK) {
		(void)close(fd);
		/* Removes the file just created: a retry with O_EXCL would fail otherwise. */
		if (flags & O_EXCL)
			(void)unlinkat(dir->fd, name, 0);
		return status;
	}
	file = ARY_NEW(struct posix_file);
	file->file.env = dir->dir.env;
	file->fd = fd;
	file->path = ary_posix_join(dir->path, name);
	*out = file;
	return ARY_OK;
}

static int open_flags(enum ary_open_mode mode)
{
	switch (mode) {
	case ARY_OPEN_READ:
		return O_RDONLY;
	case ARY_OPEN_WRITE:
		return O_RDWR;
	default:
		ARY_CHECK(mode == ARY_OPEN_CREATE_NEW);
		return O_RDWR | O_CREAT | O_EXCL;
	}
}

static enum ary_status file_open(struct ary_dir *dir, const char *name, enum ary_open_mode mode,
				 struct ary_file **out, struct ary_error *err)
{
	struct posix_file *file = NULL;
	enum ary_status status;

	status = ary_posix_open((struct posix_dir *)dir, name, open_flags(mode), &file, err);
	if (status == ARY_OK)
		*out = &file->file;
	return status;
}

static enum ary_status file_close(struct ary_file *file, struct ary_error *err)
{
	struct posix_file *self = file_of(file);
	enum ary_status status = ARY_OK;

	ary_posix_map_release(atomic_load(&self->map));
	ary_posix_free_in_steps(self->fd);
	/* close() is not retried after EINTR: the descriptor is closed even then. A retry could
	 * close a descriptor that another thread has just opened. */
	if (close(self->fd) != 0 && errno != EINTR)
		status = ary_fail_errno(err, errno, "cannot close %s", self->path);
	free(self->path);
	free(self);
	return status;
}

static enum ary_status file_size(struct ary_file *file, uint64_t *out, struct ary_error *err)
{
	struct posix_file *self = file_of(file);
	struct stat status;

	if (ary_posix_stat(self->fd, &status) != 0)
		return ary_fail_errno(err, errno, "cannot stat %s", self->path);
	*out = (uint64_t)status.st_size;
	return ARY_OK;
}

/* Turns readahead off (IS_RANDOM) or on. In a file that is partly cached, Linux mistakes many
 * random reads for sequential ones, and reads far more than they need. Random and sequential
 * readers share the descriptor, so each sets the mode before it reads. In a race, one read merely
 * runs in the slower mode. */
static void advise(struct posix_file *self, bool is_random)
{
	if (atomic_load_explicit(&self->is_random, memory_order_relaxed) == is_random)
		return;
	atomic_store(&self->is_random, is_random);
	(void)posix_fadvise(self->fd, 0, 0, is_random ? POSIX_FADV_RANDOM : POSIX_FADV_NORMAL);
}

static enum ary_status file_read_at(struct ary_file *file, uint64_t offset, void *data, size_t size,
				    size_t *read_out, struct ary_error *err)
{
	struct posix_file *self = file_of(file);
	unsigned tries = 0;
	size_t done = 0;

	if (size >= SEQUENTIAL_BYTES_MIN)
		advise(self, false);
	while (done < size) {
		ssize_t got =
			pread(self->fd, (char *)data + done, size - done, (off_t)(offset + done));

		if (got == 0)
			break;
		if (got > 0)
			done += (size_t)got;
		else if (!ary_posix_retry(&tries))
			return ary_fail_errno(err, errno, "cannot read %s at byte %llu", self->path,
					      (unsigned long long)offset + done);
	}
	*read_out = done;
	return ARY_OK;
}

/* Whether a call has failed because the file system (FUSE, NFS), the kernel or a seccomp filter
 * does not allow it, or one of its flags. */
static bool is_unsupported(void)
{
	return errno == EOPNOTSUPP || errno == ENOSYS || errno == EPERM || errno == EINVAL;
}

/* Reads only from the page cache. Without RWF_NOWAIT, asks mincore first. The read can then block
 * only if a page is evicted between mincore and the read. */
static enum ary_status file_read_cached(struct ary_file *file, uint64_t offset, void *data,
					size_t size, size_t *read_out, struct ary_error *err)
{
	struct posix_file *self = file_of(file);

	advise(self, size < SEQUENTIAL_BYTES_MIN);
	if (!atomic_load_explicit(&self->lacks_nowait, memory_order_relaxed)) {
		const struct iovec part = {data, size};
		ssize_t got = preadv2(self->fd, &part, 1, (off_t)offset, RWF_NOWAIT);

		if (got == (ssize_t)size) {
			*read_out = size;
			return ARY_OK;
		}
		if (got >= 0 || !is_unsupported())
			return ary_fail(err, ARY_WOULD_BLOCK, "not in the page cache");
		atomic_store(&self->lacks_nowait, true);
	}
	if (!ary_posix_map_is_resident(self, offset, size))
		return ary_fail(err, ARY_WOULD_BLOCK, "not in the page cache");
	return file_read_at(file, offset, data, size, read_out, err);
}

/* Only a hint, so a failure is ignored. To posix_fadvise, a SIZE of 0 means the whole rest. */
static void file_prefetch(struct ary_file *file, uint64_t offset, uint64_t size)
{
	if (size > 0)
		(void)posix_fadvise(file_of(file)->fd, (off_t)offset, (off_t)size,
				    POSIX_FADV_WILLNEED);
}

static const uint8_t *file_find_mapped(struct ary_file *file, uint64_t offset, size_t size)
{
	return ary_posix_map_find(file_of(file), offset, size);
}

static void file_unmap_pages(struct ary_file *file)
{
	ary_posix_map_drop_pages(atomic_load(&file_of(file)->map));
}

static enum ary_status file_write_at(struct ary_file *file, uint64_t offset, const void *data,
				     size_t size, size_t *written_out, struct ary_error *err)
{
	struct posix_file *self = file_of(file);
	enum ary_status status = ARY_OK;
	unsigned tries = 0;
	size_t done = 0;

	while (done < size && status == ARY_OK) {
		ssize_t put = pwrite(self->fd, (const char *)data + done, size - done,
				     (off_t)(offset + done));

		if (put > 0)
			done += (size_t)put;
		else if (put == 0 || !ary_posix_retry(&tries)) /* retrying 0 could loop forever */
			status = ary_fail_errno(err, put == 0 ? EIO : errno,
						"cannot write %s at byte %llu", self->path,
						(unsigned long long)offset + done);
	}
	*written_out = done;
	return status;
}

static enum ary_status file_truncate(struct ary_file *file, uint64_t size, struct ary_error *err)
{
	struct posix_file *self = file_of(file);
	unsigned tries = 0;
	int result;

	do {
		result = ftruncate(self->fd, (off_t)size);
	} while (result != 0 && ary_posix_retry(&tries));
	if (result != 0)
		return ary_fail_errno(err, errno, "cannot set the size of %s", self->path);
	return ARY_OK;
}

static enum ary_status file_allocate(struct ary_file *file, uint64_t size, struct ary_error *err)
{
	struct posix_file *self = file_of(file);
	unsigned tries = 0;
	int result;

	if (ary_posix_file_system(self->fd) == ARY_POSIX_TMPFS)
		return ary_fail(err, ARY_UNSUPPORTED, "%s is in memory", self->path);
	do {
		result = fallocate(self->fd, 0, 0, (off_t)size);
	} while (result != 0 && ary_posix_retry(&tries));
	if (result == 0)
		return ARY_OK;
	return ary_fail_errno(err, is_unsupported() ? ENOTSUP : errno, "cannot allocate %s",
			      self->path);
}

/* Only XFS keeps such blocks. A truncation to the present size frees them. */
static void file_trim(struct ary_file *file)
{
	uint64_t size = 0;

	if (ary_posix_file_system(file_of(file)->fd) == ARY_POSIX_XFS &&
	    file_size(file, &size, NULL) == ARY_OK)
		(void)file_truncate(file, size, NULL);
}

static enum ary_status file_sync(struct ary_file *file, struct ary_error *err)
{
	struct posix_file *self = file_of(file);

	if (fdatasync(self->fd) != 0)
		return ary_fail_errno(err, errno, "cannot sync %s", self->path);
	return ARY_OK;
}

/* A sandbox may lack the call. The file is then written at its sync. */
static enum ary_status file_write_back(struct ary_file *file, struct ary_error *err)
{
	const unsigned flags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE;
	struct posix_file *self = file_of(file);

	if (sync_file_range(self->fd, 0, 0, flags) == 0 || is_unsupported())
		return ARY_OK;
	return ary_fail_errno(err, errno, "cannot write %s to the disk", self->path);
}

static struct timespec now(clockid_t clock)
{
	struct timespec time;

	ARY_CHECK(clock_gettime(clock, &time) == 0);
	return time;
}

static uint64_t wall_ms(struct ary_env *env)
{
	struct timespec time = now(CLOCK_REALTIME);

	(void)env;
	return (uint64_t)time.tv_sec * 1000 + (uint64_t)time.tv_nsec / 1000000;
}

static uint64_t monotonic_ns(struct ary_env *env)
{
	struct timespec time = now(CLOCK_MONOTONIC);

	(void)env;
	return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

static enum ary_status fill_random(struct ary_env *env, void *data, size_t size,
				   struct ary_error *err)
{
	size_t done = 0;
	unsigned tries = 0;

	(void)env;
	while (done < size) {
		ssize_t got = getrandom((char *)data + done, size - done, 0);

		if (got >= 0)
			done += (size_t)got;
		else if (!ary_posix_retry(&tries))
			return ary_fail_errno(err, errno, "cannot get random bytes");
	}
	return ARY_OK;
}

struct ary_env *ary_env_posix(void)
{
	static const struct ary_env_ops ops = {
		.dir_open = ary_posix_dir_open,
		.dir_open_child = ary_posix_dir_open_child,
		.dir_close = ary_posix_dir_close,
		.dir_list = ary_posix_dir_list,
		.dir_sync = ary_posix_dir_sync,
		.dir_rename = ary_posix_dir_rename,
		.dir_exchange = ary_posix_dir_exchange,
		.dir_unlink = ary_posix_dir_unlink,
		.dir_lock = ary_posix_dir_lock,
		.dir_lock_shared = ary_posix_dir_lock_shared,
		.dir_space = ary_posix_dir_space,
		.file_open = file_open,
		.file_close = file_close,
		.file_size = file_size,
		.file_read_at = file_read_at,
		.file_read_cached = file_read_cached,
		.file_write_at = file_write_at,
		.file_truncate = file_truncate,
		.file_sync = file_sync,
		.file_write_back = file_write_back,
		.file_prefetch = file_prefetch,
		.file_find_mapped = file_find_mapped,
		.file_unmap_pages = file_unmap_pages,
		.file_allocate = file_allocate,
		.file_trim = file_trim,
		.wall_ms = wall_ms,
		.monotonic_ns = monotonic_ns,
		.random = fill_random,
	};
	static struct ary_env env = {.ops = &ops};

	return &env;
}
