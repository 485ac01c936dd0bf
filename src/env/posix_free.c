/* SPDX-License-Identifier: MIT */
/* Frees large removed files in steps, by truncating them before the last close. Freeing a GiB at
 * once stalls the fsyncs of other files for hundreds of milliseconds, above all on a file system
 * that discards freed blocks. Between two steps, those fsyncs get their turn.
 *
 * Only a file that nobody can read any more is truncated: it has no name, and no other descriptor.
 * So hard links, and programs such as grep or tar that are reading it, keep all of it. Only a local
 * file system knows all readers, so any other frees the file at once.
 *
 * Best effort: whatever fails here, the close frees the rest. */
#include "env/posix_private.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* The `f_type` of each file system on which a lease knows all readers of a file. A lease on NFS or
 * FUSE knows only the readers of that mount. overlayfs does not say what it lies on, and would copy
 * a file of a lower layer that is opened for writing. */
static const uint32_t LOCAL_TYPES[] = {
	0x0000ef53,				      /* ext2, ext3, ext4 */
	ARY_POSIX_XFS,	 ARY_POSIX_BTRFS, 0x2fc12fc1, /* ZFS */
	0xf2f52010,				      /* F2FS */
	0xca451a4e,				      /* bcachefs */
	ARY_POSIX_TMPFS,
};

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

static bool is_on_local_file_system(int fd)
{
	uint32_t type = ary_posix_file_system(fd);

	for (size_t i = 0; i < sizeof(LOCAL_TYPES) / sizeof(LOCAL_TYPES[0]); i++) {
		if (type == LOCAL_TYPES[i])
			return true;
	}
	return false;
}

void ary_posix_free_in_steps(int fd)
{
	char path[sizeof("/proc/self/fd/-2147483648")];
	struct stat status;

	if (fstat(fd, &status) != 0 || status.st_nlink > 0 || !is_large(&status) ||
	    !is_on_local_file_system(fd) || !is_sole_descriptor(fd))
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
