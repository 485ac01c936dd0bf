/* SPDX-License-Identifier: MIT */
/* The thread that answers all questions about the past. They may have to read many logs, and the
 * threads that serve other requests must not wait for that. It starts with the first question.
 *
 * Threads: any may ask. */
#ifndef ARY_STORE_HISTORY_WORKER_H
#define ARY_STORE_HISTORY_WORKER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <sys/queue.h>

#include "base/status.h"
#include "store/store.h"

/* So many questions may wait at once. */
enum { ARY_HISTORY_QUERIES_MAX = 64 };

/* One question, allocated by the caller, borrowed until `answer` is called. */
struct ary_history_query {
	/* Called once. STATUS is OK on the thread of the past, which does nothing else until this
	 * returns. It should return soon when *STOPPED is true. Otherwise there will be no answer,
	 * for the reason in ERR: BUSY (too many questions wait, or there are no more threads) or
	 * SHUTDOWN. Then this may be called before ary_history_worker_submit returns. */
	void (*answer)(struct ary_history_query *query, const atomic_bool *stopped,
		       const struct ary_error *err);
	bool is_continuation; /* it continues one that was answered, so it is never too many */
	STAILQ_ENTRY(ary_history_query) link; /* private */
};

/* Makes a worker whose thread does not run yet. Returns owned. */
struct ary_history_worker *ary_history_worker_create(void);

void ary_history_worker_submit(struct ary_store *store, struct ary_history_query *query);

/* Ends the present question soon, and gives SHUTDOWN to those that wait and to all later ones. */
void ary_history_worker_stop(struct ary_store *store);

/* Takes WORKER, after ary_history_worker_stop, and waits for its end. Nobody may ask any more. */
void ary_history_worker_destroy(struct ary_history_worker *worker);

#endif
