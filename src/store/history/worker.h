/* SPDX-License-Identifier: MIT */
/* The history worker: one thread with a queue that runs all history queries. A query may have to
 * read many segments, and the threads that serve other requests must not wait for that. The thread
 * starts with the first query.
 *
 * Round robin: after a query, the other queries of its `caller` go to the end of the queue. So one
 * caller's queries delay those of another by one query, however many there are.
 *
 * Long queries yield to short ones: now and then the running query lets a waiting one run inside
 * it, on the same stack. ary_history_may_interrupt says which.
 *
 * Threads: any thread may submit. */
#ifndef ARY_STORE_HISTORY_WORKER_H
#define ARY_STORE_HISTORY_WORKER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <sys/queue.h>

#include "base/status.h"
#include "store/store.h"

/* How many queries may wait in the queue. */
enum { ARY_HISTORY_QUERIES_MAX = 64 };

/* How long a query may take, shortest first. */
enum ary_history_length {
	ARY_HISTORY_LENGTH_KEY,	   /* for one key */
	ARY_HISTORY_LENGTH_PAGE,   /* a page of a prefix's log, whose work is bounded */
	ARY_HISTORY_LENGTH_STREAM, /* a chunk of an undo, export or diff */
};

/* One history query, allocated by the caller, borrowed until `answer` is called. */
struct ary_history_query {
	/* Called once, in one of two ways:
	 * - ERR is OK: run the query. This is on the worker thread.
	 *   Return soon once *STOPPED is true.
	 * - ERR is BUSY (the queue is full, or no thread can be started) or SHUTDOWN: the query was
	 *   refused. A refusal may come before ary_history_worker_submit returns. */
	void (*answer)(struct ary_history_query *query, const atomic_bool *stopped,
		       const struct ary_error *err);
	/* Optional. Called now and then while this query waits for another one, on the worker
	 * thread. The queue is locked, so this must not submit a query. */
	void (*on_delay)(struct ary_history_query *query);
	uint64_t caller;      /* identifies who asks; 0: the query keeps its place in the queue */
	bool is_continuation; /* continues an earlier query, so the queue limit does not apply */
	enum ary_history_length length;
	uint64_t yields; /* private: its work so far, with the queries that it continues */
	STAILQ_ENTRY(ary_history_query) link; /* private */
};

/* Creates a worker whose thread does not run yet. Returns owned. */
struct ary_history_worker *ary_history_worker_create(void);

void ary_history_worker_submit(struct ary_store *store, struct ary_history_query *query);

/* Whether WAITING may run inside RUNNING, which itself runs inside another query if IS_INNER. */
bool ary_history_may_interrupt(const struct ary_history_query *waiting,
			       const struct ary_history_query *running, bool is_inner);

/* The running query calls this now and then, while it holds no lock. Calls `on_delay` of the
 * queries that wait, and may run one of them. */
void ary_history_worker_yield(struct ary_store *store);

/* Asks the running query to stop, and refuses all queued and later queries with SHUTDOWN. */
void ary_history_worker_stop(struct ary_store *store);

/* Takes WORKER, and joins its thread. Call ary_history_worker_stop first. No query may be submitted
 * afterwards. */
void ary_history_worker_destroy(struct ary_history_worker *worker);

#endif
