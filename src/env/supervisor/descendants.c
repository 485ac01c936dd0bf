/* SPDX-License-Identifier: MIT */
#include "env/supervisor/descendants.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/number.h"

/* Process IDs that are reused while /proc is read could make the parents form a cycle. */
enum { DEPTH_MAX = 1024 };

/* The numbers that proc(5) gives to the fields of /proc/PID/stat. */
enum { FIELD_NAME = 2, FIELD_PARENT = 4, FIELD_START = 22 };

void ary_descendants_adopt(void)
{
	ARY_CHECK(prctl(PR_SET_CHILD_SUBREAPER, 1) == 0);
}

/* What /proc/PID/stat says of a process. All is 0 if the process has ended. */
struct origin {
	uint64_t parent;
	uint64_t start_ticks;
};

static struct origin origin_of(pid_t pid)
{
	char text[1024];
	struct origin origin = {.parent = 0};

	snprintf(text, sizeof(text), "/proc/%d/stat", (int)pid);
	int fd = open(text, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return origin;
	ssize_t size = read(fd, text, sizeof(text) - 1);
	close(fd);
	text[size > 0 ? size : 0] = '\0';
	/* The text is "PID (NAME) STATE PARENT ...", and NAME may have any bytes. */
	const char *end = strrchr(text, ')');
	struct ary_bytes rest = ary_bytes_of(end != NULL ? end : "");
	for (int number = FIELD_NAME; number <= FIELD_START; number++) {
		struct ary_bytes field = ary_bytes_cut(rest, ' ', &rest);

		if ((number == FIELD_PARENT && !ary_parse_u64(field, &origin.parent)) ||
		    (number == FIELD_START && !ary_parse_u64(field, &origin.start_ticks)))
			return (struct origin){.parent = 0};
	}
	return origin;
}

/* Whether PID descends from this process, which began at START_TICKS. */
static bool is_descendant(pid_t pid, uint64_t start_ticks)
{
	pid_t self = getpid();

	for (int depth = 0; pid > 1 && depth < DEPTH_MAX; depth++) {
		struct origin origin = origin_of(pid);

		/* Most processes are older, and so cost one read. The lease ends meanwhile. */
		if (origin.start_ticks < start_ticks)
			return false;
		pid = (pid_t)origin.parent;
		if (pid == self)
			return true;
	}
	return false;
}

/* Appends the process ID of each descendant to PIDS, as far as there is memory. */
static void list(struct ary_buf *pids)
{
	uint64_t start_ticks = origin_of(getpid()).start_ticks;
	DIR *folder = opendir("/proc");
	const struct dirent *entry;
	uint64_t number;

	if (folder == NULL)
		return;
	/* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
	while ((entry = readdir(folder)) != NULL) {
		pid_t pid = ary_parse_u64(ary_bytes_of(entry->d_name), &number) ? (pid_t)number : 0;

		if (is_descendant(pid, start_ticks) &&
		    !ary_buf_append(pids, (struct ary_bytes){(const uint8_t *)&pid, sizeof(pid)}))
			break;
	}
	closedir(folder);
}

/* Sends the signal NUMBER to PID. Returns false if that is not permitted. */
static bool try_signal(pid_t pid, int number)
{
	return kill(pid, number) == 0 || errno != EPERM;
}

int ary_descendants_signal(int number, int first)
{
	struct ary_buf pids = {.size = 0};
	pid_t denied = 0;
	pid_t pid;

	/* The list comes first, so that it lacks the processes that a signal handler starts.
	 * SIGKILL has no handler, and must not wait until /proc has been read. */
	if (number != SIGKILL)
		list(&pids);
	if (first > 0 && !try_signal(first, number))
		denied = first;
	if (number == SIGKILL)
		list(&pids);
	for (size_t at = 0; at < pids.size; at += sizeof(pid)) {
		memcpy(&pid, pids.data + at, sizeof(pid));
		if (pid != first && !try_signal(pid, number) && denied == 0)
			denied = pid;
	}
	ary_buf_release(&pids);
	return denied;
}
