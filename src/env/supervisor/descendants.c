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

void ary_descendants_adopt(void)
{
	ARY_CHECK(prctl(PR_SET_CHILD_SUBREAPER, 1) == 0);
}

/* Returns the parent of process PID; 0: it has none, or has ended. */
static pid_t parent_of(pid_t pid)
{
	char text[256];
	struct ary_bytes rest;
	uint64_t parent = 0;

	snprintf(text, sizeof(text), "/proc/%d/stat", (int)pid);
	int fd = open(text, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return 0;
	ssize_t size = read(fd, text, sizeof(text) - 1);
	close(fd);
	text[size > 0 ? size : 0] = '\0';
	/* The text is "PID (NAME) STATE PARENT ...", and NAME may have any bytes. */
	const char *end = strrchr(text, ')');
	if (end == NULL || strlen(end) < 4 ||
	    !ary_parse_u64(ary_cut_digits(ary_bytes_of(end + 4), &rest), &parent))
		return 0;
	return (pid_t)parent;
}

static bool is_descendant(pid_t pid)
{
	pid_t self = getpid();

	for (int depth = 0; pid > 1 && depth < DEPTH_MAX; depth++) {
		pid = parent_of(pid);
		if (pid == self)
			return true;
	}
	return false;
}

/* Appends the process ID of each descendant to PIDS, as far as there is memory. */
static void list(struct ary_buf *pids)
{
	DIR *folder = opendir("/proc");
	const struct dirent *entry;
	uint64_t number;

	if (folder == NULL)
		return;
	/* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
	while ((entry = readdir(folder)) != NULL) {
		pid_t pid = ary_parse_u64(ary_bytes_of(entry->d_name), &number) ? (pid_t)number : 0;

		if (is_descendant(pid) &&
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
