/* SPDX-License-Identifier: MIT */
#include "store/history/worker.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "store/core/state.h"
#include "store/history/worker_private.h"

struct ary_history_worker *ary_history_worker_create(void)
{
	struct ary_history_worker *worker = ARY_NEW(struct ary_history_worker);
	ary_mutex_init(&worker->lock);
	ary_cond_init(&worker->work);
	STAILQ_INIT(&worker->waiting);
	return worker;
}

/* Moves the queries of CALLER to the end of QUEUE, in their order. */
static void defer(struct ary_history_queue *queue, uint64_t caller)
{
	struct ary_history_queue own = STAILQ_HEAD_INITIALIZER(own);
	struct ary_history_queue others = STAILQ_HEAD_INITIALIZER(others);
	while (!STAILQ_EMPTY(queue)) {
		struct ary_history_query *query = STAILQ_FIRST(queue);
		struct ary_history_queue *part = query->caller == caller ? &own : &others;
		STAILQ_REMOVE_HEAD(queue, link);
		STAILQ_INSERT_TAIL(part, query, link);
	}
	STAILQ_CONCAT(queue, &others);
	STAILQ_CONCAT(queue, &own);
}

/* Dequeues the next query, and waits if there is none. Returns NULL if the thread must end. */
static struct ary_history_query *next_query(struct ary_history_worker *worker)
{
	ary_mutex_lock(&worker->lock);
	while (STAILQ_EMPTY(&worker->waiting) && !atomic_load(&worker->stopped))
		ary_cond_wait(&worker->work, &worker->lock);
	struct ary_history_query *query = STAILQ_FIRST(&worker->waiting);
	if (query != NULL) {
		STAILQ_REMOVE_HEAD(&worker->waiting, link);
		worker->count--;
	}
	ary_mutex_unlock(&worker->lock);
	return query;
}

/* Runs QUERY, which may be freed afterwards. */
static void run_query(struct ary_history_worker *worker, struct ary_history_query *query)
{
	static const struct ary_error none = {.status = ARY_OK};
	struct ary_history_frame frame = {.query = query, .outer = worker->running};
	const uint64_t caller = query->caller;
	worker->running = &frame;
	query->answer(query, &worker->stopped, &none);
	worker->running = frame.outer;
	ary_mutex_lock(&worker->lock);
	if (caller != 0)
		defer(&worker->waiting, caller);
	ary_mutex_unlock(&worker->lock);
}

static void run(void *context)
{
	struct ary_history_worker *worker = context;
	struct ary_history_query *query;
	ary_pressure_guard_thread(ARY_CLAIM_READ_MS);
	while ((query = next_query(worker)) != NULL)
		run_query(worker, query);
}

/* Enqueues QUERY, and starts the thread on first use. Fails with SHUTDOWN or BUSY. */
static enum ary_status add_locked(struct ary_history_worker *worker,
				  struct ary_history_query *query, struct ary_error *err)
	ARY_REQUIRES(&worker->lock)
{
	enum ary_status status = ARY_OK;
	if (atomic_load(&worker->stopped))
		return ary_fail(err, ARY_SHUTDOWN, "the server is shutting down");
	if (worker->count >= ARY_HISTORY_QUERIES_MAX && !query->is_continuation)
		return ary_fail(err, ARY_BUSY, "%d history requests are waiting already",
				ARY_HISTORY_QUERIES_MAX);
	if (!worker->has_started)
		status = ary_thread_start(&worker->thread, "past", run, worker, err);
	if (status != ARY_OK)
		return status;
	worker->has_started = true;
	STAILQ_INSERT_TAIL(&worker->waiting, query, link);
	worker->count++;
	ary_cond_signal(&worker->work);
	return ARY_OK;
}

void ary_history_worker_submit(struct ary_store *store, struct ary_history_query *query)
{
	struct ary_history_worker *worker = store->history;
	struct ary_error err;
	ary_mutex_lock(&worker->lock);
	enum ary_status status = add_locked(worker, query, &err);
	ary_mutex_unlock(&worker->lock);
	if (status != ARY_OK)
		query->answer(query, &worker->stopped, &err);
}

/* A query yields after each MiB or 1,024 lines, so this is a few tenths of a second. */
enum { LEAD_YIELDS = 256 };

/* A shorter kind of query comes first. Among streams it is least attained service: a stream yields
 * to one that has worked much less, but only two run at once. So at most four queries hold
 * memory. */
bool ary_history_may_interrupt(const struct ary_history_query *waiting,
			       const struct ary_history_query *running, bool is_inner)
{
	return waiting->length < running->length ||
	       (running->length == ARY_HISTORY_LENGTH_STREAM && !is_inner &&
		waiting->yields + LEAD_YIELDS <= running->yields);
}

/* After an interruption, a query runs for as long as that took, but at most this long. So short
 * queries that never stop coming cannot starve it. */
enum { TURN_MS_MAX = 25 };

static void note_delay(struct ary_history_query *query)
{
	if (query->on_delay != NULL)
		query->on_delay(query);
}

void ary_history_worker_yield(struct ary_store *store)
{
	struct ary_history_worker *worker = store->history;
	struct ary_history_frame *running = worker->running;
	const uint64_t now_ms = ary_monotonic_ms(store->options.env);
	struct ary_history_query *next = NULL;
	struct ary_history_query *query;
	running->query->yields++;
	ary_mutex_lock(&worker->lock);
	for (const struct ary_history_frame *frame = running->outer; frame != NULL;
	     frame = frame->outer)
		note_delay(frame->query);
	STAILQ_FOREACH(query, &worker->waiting, link) {
		note_delay(query);
		if (now_ms >= running->turn_end_ms &&
		    (next == NULL || query->length < next->length) &&
		    ary_history_may_interrupt(query, running->query, running->outer != NULL))
			next = query;
	}
	if (next != NULL) {
		STAILQ_REMOVE(&worker->waiting, next, ary_history_query, link);
		worker->count--;
	}
	ary_mutex_unlock(&worker->lock);
	if (next == NULL)
		return;
	run_query(worker, next);
	const uint64_t end_ms = ary_monotonic_ms(store->options.env);
	running->turn_end_ms = end_ms + ary_min_u64(end_ms - now_ms, TURN_MS_MAX);
}

void ary_history_worker_stop(struct ary_store *store)
{
	struct ary_history_worker *worker = store->history;
	struct ary_history_queue refused = STAILQ_HEAD_INITIALIZER(refused);
	struct ary_error err;
	ary_mutex_lock(&worker->lock);
	atomic_store(&worker->stopped, true);
	STAILQ_CONCAT(&refused, &worker->waiting);
	worker->count = 0;
	ary_cond_signal(&worker->work);
	ary_mutex_unlock(&worker->lock);
	(void)ary_fail(&err, ARY_SHUTDOWN, "the server is shutting down");
	while (!STAILQ_EMPTY(&refused)) {
		struct ary_history_query *query = STAILQ_FIRST(&refused);
		STAILQ_REMOVE_HEAD(&refused, link);
		query->answer(query, &worker->stopped, &err);
	}
}

void ary_history_worker_destroy(struct ary_history_worker *worker)
{
	ary_thread_join(&worker->thread);
	ary_mutex_release(&worker->lock);
	ary_cond_release(&worker->work);
	free(worker);
}
