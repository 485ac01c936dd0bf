/* SPDX-License-Identifier: MIT */
/* Waits for the signals that stop a server. A dedicated sigwait thread receives them, so that a
 * second signal ends the process even if the graceful shutdown hangs. A signal within 200 ms of the
 * first does not count as a second signal, and SIGHUP never does.
 *
 * Threads: any may call ary_signals_post and ary_signals_wait_signal; only one calls the others. */
#ifndef ARY_APP_SERVE_SIGNALS_H
#define ARY_APP_SERVE_SIGNALS_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "env/thread.h"

struct ary_signals {
	struct ary_thread thread;
	sigset_t set;
	struct ary_mutex mutex;
	struct ary_cond cond;
	bool received; /* a stop signal has come; `mutex` guards this field and those below */
	uint64_t received_ms; /* when the first signal came */
	int unlogged;	      /* the first signal's number; 0 once it is logged */
	bool posted;
	bool is_stopping;
};

/* Starts the thread that receives signals, and blocks those signals in this thread and in all
 * threads that it starts later. They are SIGTERM, SIGINT, SIGUSR1 (for ary_signals_stop), and
 * SIGHUP unless that is ignored. A process without a terminal ignores SIGHUP.
 *
 * Call this before any other thread starts. Fails with BUSY if no thread can be started. */
ARY_MUST_CHECK enum ary_status ary_signals_start(struct ary_signals *signals,
						 struct ary_error *err);

/* Wakes the thread in ary_signals_wait or ary_signals_wait_post, although no signal came. If no
 * thread waits now, the next such call returns at once. */
void ary_signals_post(struct ary_signals *signals);

/* Waits for a signal (returns true) or for ary_signals_post (returns false). Logs the signal,
 * unless it was logged before. */
bool ary_signals_wait(struct ary_signals *signals);

/* Waits at most TIMEOUT_MS for ary_signals_post. Returns false on timeout. */
bool ary_signals_wait_post(struct ary_signals *signals, uint64_t timeout_ms);

/* Waits at most TIMEOUT_MS for a signal that stops the server. Returns false on timeout. Writes a
 * log message about the signal, but only once. */
bool ary_signals_wait_signal(struct ary_signals *signals, uint64_t timeout_ms);

/* Sleeps for TIMEOUT_MS, even if a stop signal or ary_signals_post comes. A second stop signal
 * still ends the process. */
void ary_signals_pause(struct ary_signals *signals, uint64_t timeout_ms);

/* Stops the signal thread. The signals stay blocked, so they have no effect afterwards. */
void ary_signals_stop(struct ary_signals *signals);

#endif
