/* SPDX-License-Identifier: MIT */
/* A clock that somebody has set wrong, for a program that knows nothing of it:
 *
 *   LD_PRELOAD=.../wrong_clock.so WRONG_CLOCK_FILE=FILE PROGRAM...
 *
 * FILE says by how many seconds the wall clock is ahead. It is read at each look, so it can change
 * at any time. The monotonic clock stays right. With WRONG_CLOCK_IS_SLOW, each look at that one
 * takes 2 ms, as on a busy host. Limits: only clock_gettime and time are seen.
 *
 * libfaketime cannot take its place. It slows the program down, and a killed program leaves files
 * in /dev/shm that make the clock of the next process with that pid late by some milliseconds. */
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* A file that cannot be read says 0. */
static time_t read_seconds(const char *path)
{
	char text[24] = "";
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return 0;
	ssize_t size = read(fd, text, sizeof(text) - 1);
	close(fd);
	return size > 0 ? (time_t)strtoll(text, NULL, 10) : 0;
}

static int read_clock(clockid_t clock, struct timespec *out)
{
	bool is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
	const char *path = is_wall ? getenv("WRONG_CLOCK_FILE") : NULL;

	if (!is_wall && getenv("WRONG_CLOCK_IS_SLOW") != NULL)
		syscall(SYS_clock_nanosleep, CLOCK_MONOTONIC, 0,
			&(struct timespec){.tv_nsec = 2000000}, NULL);
	int result = (int)syscall(SYS_clock_gettime, clock, out);

	if (result == 0 && path != NULL)
		out->tv_sec += read_seconds(path);
	return result;
}

int clock_gettime(clockid_t clock, struct timespec *out)
{
	return read_clock(clock, out);
}

/* libmicrohttpd takes the Date header from it. */
time_t time(time_t *out)
{
	struct timespec now;

	if (read_clock(CLOCK_REALTIME_COARSE, &now) != 0)
		return -1;
	if (out != NULL)
		*out = now.tv_sec;
	return now.tv_sec;
}
