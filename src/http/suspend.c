/* SPDX-License-Identifier: MIT */
#include "http/suspend.h"

#include "base/check.h"
#include "base/number.h"
#include "net/socket.h"

/* A waiting request is polled in at most this many iterations of the loop, and then suspended. One
 * poll costs about a hundredth of a suspension, so polling is cheaper up to this limit. Most
 * commits take fewer iterations. */
enum { TURNS_MAX = 64 };

/* The longest sleep of the event loop while a request is held, that is, polled for its reply
 * instead of suspended. libmicrohttpd can have work that this module does not know of, for example
 * while a request head arrives in several packets. That work must not wait until the next reply is
 * ready. */
enum { HELD_POLL_MS = 1 };

/* A response touches all memory of its connection, which is freed only some turns later. */
enum { PACED_PER_TURN = 16 };

/* The time between two checks for clients that have left. */
enum { CHECK_MS = 250 };

/* A wait is overdue from this check on. Steps get longer, so that a slow commit aborts nothing. */
enum { BRIEF_CHECKS = 2, STEP_CHECKS = 8 };

void ary_waiters_init(struct ary_waiters *waiters, struct ary_wake *wake,
		      void (*on_orphan)(struct ary_waiter *waiter))
{
	*waiters = (struct ary_waiters){.wake = wake, .on_orphan = on_orphan};
	STAILQ_INIT(&waiters->ready);
	STAILQ_INIT(&waiters->paced);
	ary_mutex_init(&waiters->lock);
	ary_mutex_init(&waiters->wake_lock);
}

void ary_waiters_release(struct ary_waiters *waiters)
{
	ary_mutex_release(&waiters->wake_lock);
	ary_mutex_release(&waiters->lock);
}

/* Workaround: after a resume, libmicrohttpd first reads from the connection, takes a half-close for
 * an abort, and drops the reply. But if the connection has its own timeout, libmicrohttpd asks for
 * the reply first. So until the reply is ready, the connection gets a timeout that never
 * expires. */
static void suspend(struct ary_waiters *waiters, struct ary_waiter *waiter)
{
	static const unsigned WEEK_SECONDS = 7 * 24 * 3600;

	waiter->state = ARY_WAITER_SUSPENDED;
	waiter->has_timeout = true;
	(void)MHD_set_connection_option(waiter->connection, MHD_CONNECTION_OPTION_TIMEOUT,
					WEEK_SECONDS);
	MHD_suspend_connection(waiter->connection);
	waiter->checks = 0;
	if (waiter->kind != ARY_WAIT_PINNED)
		LIST_INSERT_HEAD(&waiters->overdue, waiter, overdue_link);
}

static void end_suspension(struct ary_waiter *waiter, enum ary_waiter_state state)
{
	waiter->state = state;
	if (waiter->kind != ARY_WAIT_PINNED)
		LIST_REMOVE(waiter, overdue_link);
}

void ary_waiters_add(struct ary_waiters *waiters, struct ary_waiter *waiter,
		     struct MHD_Connection *connection, bool briefly)
{
	ARY_CHECK(waiter->state == ARY_WAITER_FREE);
	waiters->count++;
	waiter->connection = connection;
	if (briefly) {
		waiter->state = ARY_WAITER_HELD;
		waiter->turn = waiters->turns;
		waiters->held++;
		return;
	}
	suspend(waiters, waiter);
}

static void set_free(struct ary_waiters *waiters, struct ary_waiter *waiter)
{
	waiter->state = ARY_WAITER_FREE;
	waiter->has_timeout = false;
	waiter->kind = ARY_WAIT_PINNED;
	waiter->is_dropped = false;
	waiter->is_paced = false;
	waiters->count--;
}

bool ary_waiters_poll(struct ary_waiters *waiters, struct ary_waiter *waiter)
{
	switch (waiter->state) {
	case ARY_WAITER_HELD:
		if (waiters->turns - waiter->turn >= TURNS_MAX) {
			waiters->held--;
			suspend(waiters, waiter);
		}
		return false;
	case ARY_WAITER_READY:
		if (waiter->has_timeout)
			(void)MHD_set_connection_option(waiter->connection,
							MHD_CONNECTION_OPTION_TIMEOUT, 0U);
		set_free(waiters, waiter);
		return true;
	default:
		ARY_CHECK(waiter->state == ARY_WAITER_FREE);
		return true;
	}
}

bool ary_waiters_abandon(struct ary_waiters *waiters, struct ary_waiter *waiter)
{
	switch (waiter->state) {
	case ARY_WAITER_HELD:
		waiters->held--;
		waiter->state = ARY_WAITER_ORPHANED;
		return true;
	case ARY_WAITER_SUSPENDED: /* not expected: a suspended connection does not end */
		end_suspension(waiter, ARY_WAITER_ORPHANED);
		return true;
	case ARY_WAITER_ORPHANED:
		return true;
	default:
		/* Otherwise ary_waiters_poll would reset the timeout of the connection, which may
		 * be closed already. */
		waiter->has_timeout = false;
		return !ary_waiters_poll(waiters, waiter);
	}
}

/* ---- Ready replies ---- */

void ary_waiters_wake(struct ary_waiters *waiters, struct ary_waiter *waiter)
{
	ary_mutex_lock(&waiters->lock);
	STAILQ_INSERT_TAIL(&waiters->ready, waiter, link);
	if (!waiters->is_waiting) {
		ary_mutex_unlock(&waiters->lock);
		return;
	}
	waiters->is_waiting = false;
	ary_mutex_lock(&waiters->wake_lock);
	ary_mutex_unlock(&waiters->lock);
	ary_wake_signal(waiters->wake);
	ary_mutex_unlock(&waiters->wake_lock);
}

static void resume(struct ary_waiters *waiters, struct ary_waiter *waiter)
{
	switch (waiter->state) {
	case ARY_WAITER_HELD:
		waiters->held--;
		waiter->state = ARY_WAITER_READY;
		break;
	case ARY_WAITER_ORPHANED:
		set_free(waiters, waiter);
		waiters->on_orphan(waiter);
		break;
	default:
		ARY_CHECK(waiter->state == ARY_WAITER_SUSPENDED);
		end_suspension(waiter, ARY_WAITER_READY);
		MHD_resume_connection(waiter->connection);
		break;
	}
}

void ary_waiters_resume(struct ary_waiters *waiters)
{
	struct ary_waiter *waiter;

	waiters->turns++;
	waiters->must_reap = false;
	if (waiters->runs_due > 0)
		waiters->runs_due--;
	ary_mutex_lock(&waiters->lock);
	waiters->is_waiting = false;
	waiter = STAILQ_FIRST(&waiters->ready);
	STAILQ_INIT(&waiters->ready);
	ary_mutex_unlock(&waiters->lock);
	while (waiter != NULL) {
		struct ary_waiter *next = STAILQ_NEXT(waiter, link);

		if (waiter->is_paced)
			STAILQ_INSERT_TAIL(&waiters->paced, waiter, link);
		else
			resume(waiters, waiter);
		waiter = next;
	}
	for (int i = 0; i < PACED_PER_TURN && !STAILQ_EMPTY(&waiters->paced); i++) {
		waiter = STAILQ_FIRST(&waiters->paced);
		STAILQ_REMOVE_HEAD(&waiters->paced, link);
		resume(waiters, waiter);
	}
}

/* ---- Clients that have left ---- */

int64_t ary_waiters_check_ms(const struct ary_waiters *waiters, uint64_t now_ms)
{
	return LIST_EMPTY(&waiters->overdue) ? -1
					     : (int64_t)ary_less_u64(waiters->check_due_ms, now_ms);
}

static bool has_left(const struct ary_waiter *waiter)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(waiter->connection, MHD_CONNECTION_INFO_CONNECTION_FD);

	return info != NULL && ary_net_has_peer_closed(info->connect_fd);
}

static bool must_drop(const struct ary_waiter *waiter, bool needs_slots, bool is_hung)
{
	if (waiter->checks <
	    (is_hung || waiter->kind == ARY_WAIT_BRIEF ? BRIEF_CHECKS : STEP_CHECKS))
		return false;
	if (is_hung && waiter->kind == ARY_WAIT_CHUNK)
		return true;
	return (needs_slots || is_hung) && has_left(waiter);
}

static void drop(struct ary_waiters *waiters, struct ary_waiter *waiter)
{
	end_suspension(waiter, ARY_WAITER_HELD);
	waiter->is_dropped = true;
	waiter->turn = waiters->turns;
	waiters->held++;
	MHD_resume_connection(waiter->connection);
	ary_waiters_note_work(waiters);
}

void ary_waiters_drop_gone(struct ary_waiters *waiters, bool needs_slots, bool is_hung,
			   uint64_t now_ms)
{
	struct ary_waiter *next = LIST_FIRST(&waiters->overdue);
	/* The watchdog gets one interval to refuse the queued writes with a proper response. */
	bool is_still_hung = is_hung && waiters->was_hung;

	waiters->was_hung = is_hung;
	waiters->check_due_ms = now_ms + CHECK_MS;
	while (next != NULL) {
		struct ary_waiter *waiter = next;

		next = LIST_NEXT(waiter, overdue_link);
		waiter->checks++;
		if (must_drop(waiter, needs_slots, is_still_hung))
			drop(waiters, waiter);
	}
}

/* ---- The loop ---- */

void ary_waiters_note_work(struct ary_waiters *waiters)
{
	waiters->runs_due = ARY_WAITERS_RUNS;
}

/* Workaround: if a body callback closes a connection, libmicrohttpd frees the connection only on
 * its next visit. That visit may never come: a resumed connection gets no more events, and the
 * timeout scan stops at the oldest open connection. But every MHD_run visits each connection that
 * has its own timeout, so this function sets one. */
void ary_waiters_reap(struct ary_waiters *waiters, struct MHD_Connection *connection)
{
	(void)MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, 1U);
	waiters->must_reap = true;
}

uint64_t ary_waiters_wait_ms(const struct ary_waiters *waiters, uint64_t library_ms)
{
	if (library_ms == 0 && waiters->held > 0 && waiters->runs_due == 0)
		return HELD_POLL_MS;
	return library_ms;
}

bool ary_waiters_may_wait(struct ary_waiters *waiters)
{
	bool may_wait;

	ary_mutex_lock(&waiters->lock);
	may_wait = STAILQ_EMPTY(&waiters->ready) && STAILQ_EMPTY(&waiters->paced) &&
		   !waiters->must_reap;
	waiters->is_waiting = may_wait;
	ary_mutex_unlock(&waiters->lock);
	return may_wait;
}

void ary_waiters_quiesce(struct ary_waiters *waiters)
{
	ARY_CHECK(waiters->count == 0);
	ary_mutex_lock(&waiters->lock);
	ary_mutex_lock(&waiters->wake_lock);
	ary_mutex_unlock(&waiters->wake_lock);
	ary_mutex_unlock(&waiters->lock);
}
