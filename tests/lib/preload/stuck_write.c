/* SPDX-License-Identifier: MIT */
/* Halts a program in the middle of a large file:
 *
 *   LD_PRELOAD=.../stuck_write.so STUCK_WRITE_FILE=FILE PROGRAM...
 *
 * While FILE exists, a pwrite waits if its offset is at least 1 MiB plus the size of FILE. */
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { OFFSET_MIN = 1 << 20, POLL_NS = 20000000 };

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
	const char *path = getenv("STUCK_WRITE_FILE");
	struct stat file;

	while (offset >= OFFSET_MIN && path != NULL && stat(path, &file) == 0 &&
	       offset >= OFFSET_MIN + file.st_size)
		nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
	/* NOLINTNEXTLINE(performance-no-int-to-ptr): an iovec has no const */
	return pwritev(fd, &(struct iovec){(void *)(uintptr_t)buf, n}, 1, offset);
}
