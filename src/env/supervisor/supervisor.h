/* SPDX-License-Identifier: MIT */
/* A watchdog process that runs a command under a lease. The supervisor is a child of this process,
 * and the parent of the command. It terminates the command when the lease's deadline passes, or
 * when this process dies. So that also happens if this process hangs, is stopped, or gets SIGKILL.
 * If the supervisor itself is killed, the command gets SIGKILL.
 *
 * To terminate means: SIGTERM for the command and all of its descendants, and SIGKILL for those
 * that are left before the lease expires. The descendants of a command that was interrupted by a
 * signal are terminated too. Those of a command that has ended by itself may be daemons, and stay.
 *
 * The command inherits the open files, the process group and the terminal of this process. It gets
 * the signals that are sent to this process, each once (env/supervisor/signal_relay.h).
 *
 * Threads: one. Limits: one supervisor in a process, opened before any thread starts. */
#ifndef ARY_ENV_SUPERVISOR_SUPERVISOR_H
#define ARY_ENV_SUPERVISOR_SUPERVISOR_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum { ARY_SUPERVISOR_VARIABLE_BYTES = 64 };

struct ary_supervisor_options {
	const char *const *words;   /* the command and its arguments, and then NULL */
	struct ary_bytes variables; /* for its environment: each `NAME=value` and a NUL */
	/* from SIGTERM to SIGKILL for the descendants of an interrupted command, at most */
	uint64_t grace_ms;
};

/* When the command is terminated. If this process dies, SIGTERM comes at once. */
struct ary_supervisor_deadline {
	uint64_t term_ms; /* the time of SIGTERM; 0: now */
	uint64_t kill_ms; /* the time of SIGKILL */
};

enum ary_supervisor_end {
	ARY_SUPERVISOR_EXITED,	    /* the command has ended within its lease */
	ARY_SUPERVISOR_EXPIRED,	    /* the lease has ended first, maybe before the command began */
	ARY_SUPERVISOR_NOT_STARTED, /* the command could not be started */
	ARY_SUPERVISOR_KILLED,	    /* the supervisor has died */
};

struct ary_supervisor_result {
	enum ary_supervisor_end end;
	int code;     /* EXITED, NOT_STARTED: as in a shell, so 126, 127 or 128 plus a signal */
	int os_errno; /* NOT_STARTED: the reason */
	/* EXPIRED, KILLED: a process of the command that may not be signalled; 0: none */
	int denied_pid;
};

/* The clock of deadlines. It is monotonic, and also counts while the host is suspended. */
uint64_t ary_supervisor_now_ms(void);

/* Starts the supervisor, but not yet the command, and begins to catch the signals. Copies OPTIONS.
 * Close only after OK. Fails like ary_fail_errno. */
ARY_MUST_CHECK enum ary_status ary_supervisor_open(const struct ary_supervisor_options *options,
						   struct ary_error *err);

/* Starts the command, with a lease until DEADLINE, and with one more VARIABLE. */
void ary_supervisor_start(struct ary_supervisor_deadline deadline,
			  const char variable[ARY_SUPERVISOR_VARIABLE_BYTES]);

/* Moves the end of the lease to DEADLINE. A lease that has ended stays ended. */
void ary_supervisor_set_deadline(struct ary_supervisor_deadline deadline);

/* Returns the last signal that came before the command's start or after its result, and forgets
 * that signal. 0: none. */
int ary_supervisor_take_signal(void);

/* Waits at most TIMEOUT_MS for a result, or for a signal to take. Returns whether there is
 * one of them. */
bool ary_supervisor_wait(uint64_t timeout_ms);

/* Waits until the command has ended, and the descendants that were terminated too. A result with a
 * `denied_pid` comes at once, and ary_supervisor_close then waits for the command. */
struct ary_supervisor_result ary_supervisor_result(void);

/* Waits until the supervisor has ended. The signals have no effect afterwards. */
void ary_supervisor_close(void);

/* The exit status of a shell whose exec has failed with OS_ERRNO: 127 or 126. */
int ary_supervisor_exec_status(int os_errno);

#endif
