/* SPDX-License-Identifier: MIT */
/* Waits for the signals that stop a server. A thread of its own receives them, so that a second
 * signal ends the process even if the orderly shutdown hangs. A signal within 200 ms of the first
 * one does not count as a second one, and SIGHUP never does.
 *
 * Threads: any may call ary_signals_post and ary_signals_wait_signal; only one calls the others.
 * A wait with a timeout starts its time anew if a signal or a post wakes it but does not end it. */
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
	bool received;	      /* a signal has come; `mutex` protects this and what follows */
	uint64_t received_ms; /* when the first one came */
	int unlogged;	      /* its number, until it is reported */
	bool posted;
	bool is_stopping;
};

/* Blocks SIGTERM, SIGINT, SIGUSR1 (for ary_signals_stop) and, unless it is ignored, SIGHUP in this
 * thread and in those that it starts from now on. A process without a terminal ignores SIGHUP.
 * Starts the thread that receives them. Call this before any other thread starts. BUSY: no thread
 * can be started. */
ARY_MUST_CHECK enum ary_status ary_signals_start(struct ary_signals *signals,
						 struct ary_error *err);

/* Ends ary_signals_wait or ary_signals_wait_post without a signal: the current call, or
 * else the next one. */
void ary_signals_post(struct ary_signals *signals);

/* Waits until a signal has come (true) or ary_signals_post was called (false). Reports the signal,
 * unless ary_signals_wait_signal has. */
bool ary_signals_wait(struct ary_signals *signals);

/* Waits until ary_signals_post was called, for at most TIMEOUT_MS. False: the time was up. */
bool ary_signals_wait_post(struct ary_signals *signals, uint64_t timeout_ms);

/* Waits until a signal has come, for at most TIMEOUT_MS. False: the time was up. Reports the
 * signal, unless ary_signals_wait has. */
bool ary_signals_wait_signal(struct ary_signals *signals, uint64_t timeout_ms);

/* Waits TIMEOUT_MS. */
void ary_signals_pause(struct ary_signals *signals, uint64_t timeout_ms);

/* Ends the thread. The signals stay blocked, and nobody receives them any more. */
void ary_signals_stop(struct ary_signals *signals);

#endif
