/* SPDX-License-Identifier: MIT */
/* Halts a program in the middle of a large file:
 *
 *   LD_PRELOAD=.../stuck_write.so STUCK_WRITE_FILE=FILE PROGRAM...
 *
 * While FILE exists, a pwrite at an offset of 1 MiB or more waits. */
#include <stdint.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { OFFSET_MIN = 1 << 20, POLL_NS = 20000000 };

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
	const char *path = getenv("STUCK_WRITE_FILE");

	while (offset >= OFFSET_MIN && path != NULL && access(path, F_OK) == 0)
		nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
	/* NOLINTNEXTLINE(performance-no-int-to-ptr): an iovec has no const */
	return pwritev(fd, &(struct iovec){(void *)(uintptr_t)buf, n}, 1, offset);
}
