/* SPDX-License-Identifier: MIT */
#include "http/suspend.h"

#include "base/check.h"

/* Asking a held request once costs about a hundredth of a suspension. So up to this many turns,
 * holding costs less than suspending. Most commits take fewer turns. */
enum { TURNS_MAX = 64 };

/* The library can have work that this module does not know of, for example while a head arrives in
 * several pieces. That work must not wait until the next reply is ready. */
enum { PATIENCE_MS = 1 };

void ary_waiting_init(struct ary_waiting *waiting, struct ary_wake *wake,
		      void (*on_orphan)(struct ary_spot *spot))
{
	*waiting = (struct ary_waiting){.wake = wake, .on_orphan = on_orphan};
	STAILQ_INIT(&waiting->answered);
	ary_mutex_init(&waiting->lock);
	ary_mutex_init(&waiting->wake_lock);
}

void ary_waiting_release(struct ary_waiting *waiting)
{
	ary_mutex_release(&waiting->wake_lock);
	ary_mutex_release(&waiting->lock);
}

/* After a suspension the library reads from the connection first. If the client has half-closed,
 * it takes that for an abort, and drops the reply. But it asks for the reply first if the
 * connection has a timeout of its own. So it gets one until then, which never expires. */
static void suspend(struct ary_spot *spot)
{
	static const unsigned WEEK_SECONDS = 7 * 24 * 3600;

	spot->state = ARY_SPOT_SUSPENDED;
	spot->has_timeout = true;
	(void)MHD_set_connection_option(spot->connection, MHD_CONNECTION_OPTION_TIMEOUT,
					WEEK_SECONDS);
	MHD_suspend_connection(spot->connection);
}

void ary_waiting_take(struct ary_waiting *waiting, struct ary_spot *spot,
		      struct MHD_Connection *connection, bool briefly)
{
	ARY_CHECK(spot->state == ARY_SPOT_FREE);
	waiting->count++;
	spot->connection = connection;
	if (briefly) {
		spot->state = ARY_SPOT_HELD;
		spot->turn = waiting->turns;
		waiting->held++;
		return;
	}
	suspend(spot);
}

static void set_free(struct ary_waiting *waiting, struct ary_spot *spot)
{
	spot->state = ARY_SPOT_FREE;
	spot->has_timeout = false;
	waiting->count--;
}

bool ary_waiting_leave(struct ary_waiting *waiting, struct ary_spot *spot)
{
	switch (spot->state) {
	case ARY_SPOT_HELD:
		if (waiting->turns - spot->turn >= TURNS_MAX) {
			waiting->held--;
			suspend(spot);
		}
		return false;
	case ARY_SPOT_ANSWERED:
		if (spot->has_timeout)
			(void)MHD_set_connection_option(spot->connection,
							MHD_CONNECTION_OPTION_TIMEOUT, 0U);
		set_free(waiting, spot);
		return true;
	default:
		ARY_CHECK(spot->state == ARY_SPOT_FREE);
		return true;
	}
}

bool ary_waiting_abandon(struct ary_waiting *waiting, struct ary_spot *spot)
{
	switch (spot->state) {
	case ARY_SPOT_HELD:
		waiting->held--;
		spot->state = ARY_SPOT_LEFT;
		return true;
	case ARY_SPOT_SUSPENDED: /* the library should not end it while it is suspended */
		spot->state = ARY_SPOT_LEFT;
		return true;
	case ARY_SPOT_LEFT:
		return true;
	default:
		/* The connection may be gone. */
		spot->has_timeout = false;
		return !ary_waiting_leave(waiting, spot);
	}
}

/* ---- Answers ---- */

void ary_waiting_wake(struct ary_waiting *waiting, struct ary_spot *spot)
{
	ary_mutex_lock(&waiting->lock);
	STAILQ_INSERT_TAIL(&waiting->answered, spot, link);
	if (!waiting->is_waiting) {
		ary_mutex_unlock(&waiting->lock);
		return;
	}
	waiting->is_waiting = false;
	ary_mutex_lock(&waiting->wake_lock);
	ary_mutex_unlock(&waiting->lock);
	ary_wake_give(waiting->wake);
	ary_mutex_unlock(&waiting->wake_lock);
}

static void resume(struct ary_waiting *waiting, struct ary_spot *spot)
{
	switch (spot->state) {
	case ARY_SPOT_HELD:
		waiting->held--;
		spot->state = ARY_SPOT_ANSWERED;
		break;
	case ARY_SPOT_LEFT:
		set_free(waiting, spot);
		waiting->on_orphan(spot);
		break;
	default:
		ARY_CHECK(spot->state == ARY_SPOT_SUSPENDED);
		spot->state = ARY_SPOT_ANSWERED;
		MHD_resume_connection(spot->connection);
		break;
	}
}

void ary_waiting_resume(struct ary_waiting *waiting)
{
	struct ary_spot *spot;

	waiting->turns++;
	waiting->must_reap = false;
	if (waiting->runs_due > 0)
		waiting->runs_due--;
	ary_mutex_lock(&waiting->lock);
	waiting->is_waiting = false;
	spot = STAILQ_FIRST(&waiting->answered);
	STAILQ_INIT(&waiting->answered);
	ary_mutex_unlock(&waiting->lock);
	while (spot != NULL) {
		struct ary_spot *next = STAILQ_NEXT(spot, link);

		resume(waiting, spot);
		spot = next;
	}
}

/* ---- The loop ---- */

void ary_waiting_go_on(struct ary_waiting *waiting)
{
	waiting->runs_due = ARY_WAITING_RUNS;
}

/* The library frees a connection that a body reader has closed only when it next looks at it. A
 * resumed connection gets no more events, and the search for timeouts stops at the oldest open
 * connection. But the library looks at each connection with a timeout of its own in every run. */
void ary_waiting_reap(struct ary_waiting *waiting, struct MHD_Connection *connection)
{
	(void)MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, 1U);
	waiting->must_reap = true;
}

uint64_t ary_waiting_wait_ms(const struct ary_waiting *waiting, uint64_t library_ms)
{
	if (library_ms == 0 && waiting->held > 0 && waiting->runs_due == 0)
		return PATIENCE_MS;
	return library_ms;
}

bool ary_waiting_may_wait(struct ary_waiting *waiting)
{
	bool may_wait;

	ary_mutex_lock(&waiting->lock);
	may_wait = STAILQ_EMPTY(&waiting->answered) && !waiting->must_reap;
	waiting->is_waiting = may_wait;
	ary_mutex_unlock(&waiting->lock);
	return may_wait;
}

void ary_waiting_settle(struct ary_waiting *waiting)
{
	ARY_CHECK(waiting->count == 0);
	ary_mutex_lock(&waiting->lock);
	ary_mutex_lock(&waiting->wake_lock);
	ary_mutex_unlock(&waiting->wake_lock);
	ary_mutex_unlock(&waiting->lock);
}
