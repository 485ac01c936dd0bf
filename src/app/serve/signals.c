/* SPDX-License-Identifier: MIT */
#include "app/serve/signals.h"

#include <stdlib.h>
#include <string.h>

#include "app/command.h"
#include "base/check.h"
#include "base/diag.h"
#include "env/input.h"

/* Sent only to the signal thread, to end it. */
#define SIGNAL_QUIT_THREAD SIGUSR1

/* A second signal within this time of the first counts as a duplicate. Tools like `timeout` signal
 * both a process and its process group. */
enum { DUPLICATE_MS = 200 };

static void fill_set(sigset_t *set)
{
	struct sigaction hangup;

	/* Without a terminal, SIGHUP comes from tools like logrotate, and must not stop the
	 * server. */
	if (!ary_has_terminal())
		signal(SIGHUP, SIG_IGN);
	sigemptyset(set);
	sigaddset(set, SIGTERM);
	sigaddset(set, SIGINT);
	sigaddset(set, SIGNAL_QUIT_THREAD);
	/* Leave SIGHUP alone if it is ignored, as under nohup: the server must then outlive its
	 * terminal. */
	if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN)
		sigaddset(set, SIGHUP);
}

/* Whether the signal NUMBER, which came after an earlier stop signal, forces an immediate exit.
 * SIGHUP never does, because it often comes twice: from a closing terminal, and later from its
 * shell. */
static bool forces_exit_locked(const struct ary_signals *signals, int number, uint64_t now_ms)
	ARY_REQUIRES(&signals->mutex)
{
	return number != SIGHUP && now_ms - signals->received_ms >= DUPLICATE_MS;
}

/* Records signal NUMBER. Returns whether the signal thread goes on. Must not log: if no process
 * reads standard error, the write could block forever, and the second signal would never be
 * handled. */
static bool handle_signal(struct ary_signals *signals, int number)
{
	uint64_t now_ms = ary_command_now_ms();
	bool is_stopping, first, forces_exit;

	ary_mutex_lock(&signals->mutex);
	is_stopping = signals->is_stopping;
	first = number != SIGNAL_QUIT_THREAD && !signals->received;
	forces_exit = number != SIGNAL_QUIT_THREAD && !first &&
		      forces_exit_locked(signals, number, now_ms);
	if (first) {
		signals->received = true;
		signals->received_ms = now_ms;
		signals->unlogged = number;
		ary_cond_broadcast(&signals->cond);
	}
	ary_mutex_unlock(&signals->mutex);
	if (forces_exit)
		_Exit(ARY_EXIT_MISS);
	return !is_stopping;
}

static void receive_signals(void *context)
{
	struct ary_signals *signals = context;
	int number = 0;

	do
		ARY_CHECK(sigwait(&signals->set, &number) == 0);
	while (handle_signal(signals, number));
}

enum ary_status ary_signals_start(struct ary_signals *signals, struct ary_error *err)
{
	fill_set(&signals->set);
	ARY_CHECK(pthread_sigmask(SIG_BLOCK, &signals->set, NULL) == 0);
	/* A shell starts background processes with SIGINT ignored. sigwait is only sure to get
	 * signals that are not ignored. */
	signal(SIGINT, SIG_DFL);
	signal(SIGTERM, SIG_DFL);
	ary_mutex_init(&signals->mutex);
	ary_cond_init(&signals->cond);
	signals->received = false;
	signals->unlogged = 0;
	signals->posted = false;
	signals->is_stopping = false;
	return ary_thread_start(&signals->thread, "signals", receive_signals, signals, err);
}

/* Logs the received signal, only once. */
static void log_signal(struct ary_signals *signals)
{
	int number;

	ary_mutex_lock(&signals->mutex);
	number = signals->unlogged;
	signals->unlogged = 0;
	ary_mutex_unlock(&signals->mutex);
	if (number != 0)
		ary_diag(ARY_DIAG_INFO, "stopping",
			 "signal=SIG%s hint=\"requests under way are answered; a second signal "
			 "ends them\"",
			 sigabbrev_np(number));
}

void ary_signals_post(struct ary_signals *signals)
{
	ary_mutex_lock(&signals->mutex);
	signals->posted = true;
	ary_cond_broadcast(&signals->cond);
	ary_mutex_unlock(&signals->mutex);
}

bool ary_signals_wait(struct ary_signals *signals)
{
	bool received;

	ary_mutex_lock(&signals->mutex);
	while (!signals->received && !signals->posted)
		ary_cond_wait(&signals->cond, &signals->mutex);
	received = signals->received;
	if (!received)
		signals->posted = false;
	ary_mutex_unlock(&signals->mutex);
	if (received)
		log_signal(signals);
	return received;
}

/* Waits until *FLAG is set or TIMEOUT_MS have passed. If FLAG is NULL, waits for the whole timeout.
 * An early wake-up does not restart the timeout. */
static void wait_locked(struct ary_signals *signals, const bool *flag, uint64_t timeout_ms)
	ARY_REQUIRES(&signals->mutex)
{
	uint64_t now_ms = ary_command_now_ms();
	uint64_t end_ms = now_ms + timeout_ms;

	while (now_ms < end_ms && (flag == NULL || !*flag)) {
		(void)ary_cond_wait_ms(&signals->cond, &signals->mutex, end_ms - now_ms);
		now_ms = ary_command_now_ms();
	}
}

bool ary_signals_wait_post(struct ary_signals *signals, uint64_t timeout_ms)
{
	bool posted;

	ary_mutex_lock(&signals->mutex);
	wait_locked(signals, &signals->posted, timeout_ms);
	posted = signals->posted;
	signals->posted = false;
	ary_mutex_unlock(&signals->mutex);
	return posted;
}

bool ary_signals_wait_signal(struct ary_signals *signals, uint64_t timeout_ms)
{
	bool received;

	ary_mutex_lock(&signals->mutex);
	wait_locked(signals, &signals->received, timeout_ms);
	received = signals->received;
	ary_mutex_unlock(&signals->mutex);
	if (received)
		log_signal(signals);
	return received;
}

void ary_signals_pause(struct ary_signals *signals, uint64_t timeout_ms)
{
	ary_mutex_lock(&signals->mutex);
	wait_locked(signals, NULL, timeout_ms);
	ary_mutex_unlock(&signals->mutex);
}

void ary_signals_stop(struct ary_signals *signals)
{
	ary_mutex_lock(&signals->mutex);
	signals->is_stopping = true;
	ary_mutex_unlock(&signals->mutex);
	ARY_CHECK(pthread_kill(signals->thread.thread, SIGNAL_QUIT_THREAD) == 0);
	ary_thread_join(&signals->thread);
	ary_cond_release(&signals->cond);
	ary_mutex_release(&signals->mutex);
}
