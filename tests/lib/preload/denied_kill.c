/* SPDX-License-Identifier: MIT */
/* Processes that may not be signalled, as those of sudo, for a test without root:
 *
 *   LD_PRELOAD=.../denied_kill.so PROGRAM...
 *
 * kill fails with EPERM for each process PID that has a file denied.PID in the current folder. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

int kill(pid_t pid, int number)
{
	char path[32];

	snprintf(path, sizeof(path), "denied.%d", (int)pid);
	if (access(path, F_OK) != 0)
		return (int)syscall(SYS_kill, pid, number);
	errno = EPERM;
	return -1;
}
