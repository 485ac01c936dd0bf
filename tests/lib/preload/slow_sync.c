/* SPDX-License-Identifier: MIT */
/* A disk that takes its time to sync, for a program that knows nothing of it:
 *
 *   LD_PRELOAD=.../slow_sync.so SLOW_SYNC_MS=10 PROGRAM...
 *   LD_PRELOAD=.../slow_sync.so SLOW_SYNC_FILE=FILE PROGRAM...
 *
 * fdatasync and fsync wait for so many milliseconds, and then do what they are asked for. FILE has
 * their number, which can change at any time, also for a sync that waits already. Without a
 * variable they wait for nothing, so that programs with and without delay are otherwise the same.
 * Limits: a sync that the system is asked for in another way is not seen. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { POLL_MS = 50 };

/* A file that cannot be read says 0. */
static long read_ms(const char *path)
{
	char text[16] = "";
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return 0;
	ssize_t size = read(fd, text, sizeof(text) - 1);
	close(fd);
	return size > 0 ? strtol(text, NULL, 10) : 0;
}

/* All is read each time: that costs nothing beside a sync, and needs no start. */
static long delay_ms(void)
{
	const char *path = getenv("SLOW_SYNC_FILE");
	const char *text = getenv("SLOW_SYNC_MS");

	return path != NULL ? read_ms(path) : text != NULL ? strtol(text, NULL, 10) : 0;
}

static void wait_first(void)
{
	for (long waited_ms = 0;; waited_ms += POLL_MS) {
		long ms = delay_ms() - waited_ms;
		struct timespec left = {.tv_nsec = (ms < POLL_MS ? ms : POLL_MS) * 1000000};

		while (ms > 0 && nanosleep(&left, &left) != 0)
			continue;
		if (ms <= POLL_MS)
			return;
	}
}

int fdatasync(int fd)
{
	wait_first();
	return (int)syscall(SYS_fdatasync, fd);
}

int fsync(int fd)
{
	wait_first();
	return (int)syscall(SYS_fsync, fd);
}
