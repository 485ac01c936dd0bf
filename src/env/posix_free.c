/* SPDX-License-Identifier: MIT */
/* Frees large removed files in steps, by truncating them before the last close. Freeing a GiB at
 * once stalls the fsyncs of other files for hundreds of milliseconds, above all on a file system
 * that discards freed blocks. Between two steps, those fsyncs get their turn.
 *
 * Only a file that nobody can read any more is truncated: it has no name, and no other descriptor.
 * So hard links, and programs such as grep or tar that are reading it, keep all of it.
 *
 * Best effort: whatever fails here, the close frees the rest. */
#include "env/posix_private.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

/* The `f_type` of overlayfs. */
static const uint32_t OVERLAY_TYPE = 0x794c7630;

static bool is_large(const struct stat *status)
{
	return S_ISREG(status->st_mode) && status->st_size > ARY_FREE_STEP_BYTES;
}

/* Linux grants a write lease only on the sole open descriptor of a file. An open through /proc
 * could break the lease meanwhile, so its signal is one that is ignored by default. */
static bool is_sole_descriptor(int fd)
{
	return fcntl(fd, F_SETSIG, SIGURG) == 0 && fcntl(fd, F_SETLEASE, F_WRLCK) == 0 &&
	       fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
}

/* An overlay file system would copy a file of a lower layer that is opened for writing. */
static bool may_be_copied(int fd)
{
	struct statfs system;

	return fstatfs(fd, &system) != 0 || (uint32_t)system.f_type == OVERLAY_TYPE;
}

void ary_posix_free_in_steps(int fd)
{
	char path[sizeof("/proc/self/fd/-2147483648")];
	struct stat status;

	if (fstat(fd, &status) != 0 || status.st_nlink > 0 || !is_large(&status) ||
	    may_be_copied(fd) || !is_sole_descriptor(fd))
		return;
	/* FD may be read-only. */
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	int writable = open(path, O_WRONLY | O_CLOEXEC);
	if (writable < 0)
		return;
	off_t size = status.st_size - ARY_FREE_STEP_BYTES;
	while (size > 0 && ftruncate(writable, size) == 0)
		size -= ARY_FREE_STEP_BYTES;
	(void)close(writable);
}

int ary_posix_removal_begin(int at, const char *name)
{
	struct stat status;

	if (fstatat(at, name, &status, AT_SYMLINK_NOFOLLOW) != 0 || !is_large(&status))
		return -1;
	return openat(at, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NOCTTY | O_NONBLOCK);
}

void ary_posix_removal_end(int fd)
{
	if (fd < 0)
		return;
	ary_posix_free_in_steps(fd);
	(void)close(fd);
}
