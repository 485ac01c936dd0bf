/* SPDX-License-Identifier: MIT */
/* The lock of a store. It uses flock. An fcntl lock would end when any descriptor of the file is
 * closed, and would not keep the same process from opening the store twice. */
#include "env/posix_private.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/number.h"

enum { PID_LINE_BYTES = 24, LOCK_LINE_BYTES = 256 };

/* Tries to flock FD, without blocking. HOW is LOCK_EX or LOCK_SH. */
static enum ary_status take_lock(int fd, int how)
{
	unsigned tries = 0;
	int result;

	do {
		result = flock(fd, how | LOCK_NB);
	} while (result != 0 && ary_posix_retry(&tries));
	if (result == 0)
		return ARY_OK;
	return errno == EWOULDBLOCK ? ARY_LOCKED : ARY_IO;
}

/* Reads the process id from LINE of /proc/locks, if the line is about an exclusive flock of the
 * file ID: "1: FLOCK  ADVISORY  WRITE 4711 08:01:131 0 EOF". */
static bool read_lock_line(char *line, const char *id, uint64_t *out)
{
	char *end = strstr(line, id);
	const char *pid;

	if (end == NULL || strstr(line, " FLOCK ") == NULL || strstr(line, " WRITE ") == NULL)
		return false;
	*end = '\0';
	pid = strrchr(line, ' ');
	return pid != NULL && ary_parse_u64(ary_bytes_of(pid + 1), out) && *out > 0;
}

/* Looks in /proc/locks for the process that has the exclusive lock on the file or directory FD.
 * False: unknown. The kernel may list the locks of some file systems (btrfs) under another device,
 * and does not list the locks of processes in other containers. */
static bool find_holder(int fd, uint64_t *out)
{
	char line[LOCK_LINE_BYTES];
	struct stat status;
	char id[64];
	bool found = false;
	FILE *locks;

	if (fstat(fd, &status) != 0)
		return false;
	snprintf(id, sizeof(id), " %02x:%02x:%" PRIu64 " ", major(status.st_dev),
		 minor(status.st_dev), (uint64_t)status.st_ino);
	locks = fopen("/proc/locks", "re");
	if (locks == NULL)
		return false;
	while (!found && fgets(line, sizeof(line), locks) != NULL)
		found = read_lock_line(line, id, out);
	(void)fclose(locks);
	return found;
}

/* Reads the process id of the lock's holder from the lock file NAME. Returns false if the file has
 * no id, as when the holder is just writing it. */
static bool read_pid(struct posix_dir *dir, const char *name, uint64_t *out)
{
	uint8_t line[PID_LINE_BYTES];
	struct posix_file *file;
	const uint8_t *end;
	size_t size = 0;

	if (ary_posix_open(dir, name, O_RDONLY, &file, NULL) != ARY_OK)
		return false;
	if (ary_file_read_at(&file->file, 0, line, sizeof(line), &size, NULL) != ARY_OK)
		size = 0;
	(void)ary_file_close(&file->file, NULL);
	end = memchr(line, '\n', size);
	if (end == NULL)
		return false;
	return ary_parse_u64((struct ary_bytes){line, (size_t)(end - line)}, out);
}

/* Fails with LOCKED, and names the process that holds the lock on FD. FD is the lock file NAME in
 * DIR, or the folder that is locked together with it. */
static enum ary_status fail_locked(struct posix_dir *dir, const char *name, int fd,
				   struct ary_error *err)
{
	uint64_t pid;

	/* If a shared lock can be taken, the processes that hold the lock are only readers. Readers
	 * do not write their process id into the lock file, so the id there is stale. */
	if (take_lock(fd, LOCK_SH) == ARY_OK) {
		(void)flock(fd, LOCK_UN);
		return ary_fail(err, ARY_LOCKED,
				"locked by another process, which reads it (%s/%s)", dir->path,
				name);
	}
	/* Asks /proc/locks first: the lock file may have been removed or replaced since the holder
	 * wrote its id. */
	if (find_holder(fd, &pid) || read_pid(dir, name, &pid))
		return ary_fail(err, ARY_LOCKED, "locked by process %" PRIu64 " (%s/%s)", pid,
				dir->path, name);
	return ary_fail(err, ARY_LOCKED,
			"locked by another process, whose id is not known here; `fuser -v %s` "
			"lists those of this host",
			dir->path);
}

/* Writes the process id to the lock FILE. Errors are ignored: the id is only for messages, and a
 * store must open on a full disk, too. Truncates first, so that no message names an earlier
 * holder. */
static void write_pid(struct ary_file *file)
{
	char line[PID_LINE_BYTES];
	int size = snprintf(line, sizeof(line), "%ld\n", (long)getpid());
	size_t written;

	if (ary_file_truncate(file, 0, NULL) != ARY_OK ||
	    ary_file_write_at(file, 0, line, (size_t)size, &written, NULL) != ARY_OK)
		return;
}

/* Opens file NAME of DIR with the open(2) FLAGS, and locks it. HOW is LOCK_EX or LOCK_SH. *OUT gets
 * the open file, which holds the lock. */
static enum ary_status lock_file(struct posix_dir *dir, const char *name, int flags, int how,
				 struct ary_file **out, struct ary_error *err)
{
	struct posix_file *file;
	enum ary_status status = ary_posix_open(dir, name, flags, &file, err);

	if (status != ARY_OK)
		return status;
	status = take_lock(file->fd, how);
	if (status == ARY_OK) {
		*out = &file->file;
		return ARY_OK;
	}
	if (status == ARY_LOCKED)
		status = fail_locked(dir, name, file->fd, err);
	else
		status = ary_fail_errno(err, errno, "cannot lock %s", file->path);
	(void)ary_file_close(&file->file, NULL);
	return status;
}

/* Locks the directory FOLDER with flock. If the file system cannot lock directories, this returns
 * OK, and only the lock file NAME protects the store. */
static enum ary_status lock_folder(struct posix_dir *dir, const char *name,
				   struct posix_dir *folder, int how, struct ary_error *err)
{
	if (take_lock(folder->fd, how) != ARY_LOCKED)
		return ARY_OK;
	return fail_locked(dir, name, folder->fd, err);
}

enum ary_status ary_posix_dir_lock(struct ary_dir *dir, const char *name, struct ary_dir *folder,
				   struct ary_file **out, struct ary_error *err)
{
	struct posix_dir *self = (struct posix_dir *)dir;
	struct posix_dir *locked = (struct posix_dir *)folder;
	enum ary_status status = lock_folder(self, name, locked, LOCK_EX, err);

	if (status != ARY_OK)
		return status;
	status = lock_file(self, name, O_RDWR | O_CREAT, LOCK_EX, out, err);
	if (status == ARY_OK)
		write_pid(*out);
	else
		(void)flock(locked->fd, LOCK_UN);
	return status;
}

enum ary_status ary_posix_dir_lock_shared(struct ary_dir *dir, const char *name,
					  struct ary_dir *folder, struct ary_file **out,
					  struct ary_error *err)
{
	struct posix_dir *self = (struct posix_dir *)dir;
	enum ary_status status = lock_folder(self, name, (struct posix_dir *)folder, LOCK_SH, err);

	return status == ARY_OK ? lock_file(self, name, O_RDONLY, LOCK_SH, out, err) : status;
}
