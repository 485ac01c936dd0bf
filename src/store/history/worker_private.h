/* SPDX-License-Identifier: MIT */
/* The state of the history worker, private to this folder. */
#ifndef ARY_STORE_HISTORY_WORKER_PRIVATE_H
#define ARY_STORE_HISTORY_WORKER_PRIVATE_H

#include <stdint.h>

#include "env/thread.h"
#include "store/history/worker.h"

/* When a backup was last restored into this store. Finding that out takes a search of the seq jumps
 * (jumps.h), so the result is cached for later history queries. */
struct ary_history_restore {
	uint64_t searched; /* the search has examined all seq jumps up to this seq */
	/* the seq of the first change that the last restore wrote; 0: no restore was found */
	uint64_t seq;
	uint64_t time_ms; /* time of the change `seq` */
};

STAILQ_HEAD(ary_history_queue, ary_history_query);

/* A query that has begun, on the stack of the worker thread. */
struct ary_history_frame {
	struct ary_history_query *query;
	struct ary_history_frame *outer; /* the query that it interrupts; NULL: none */
	uint64_t turn_end_ms; /* no other query interrupts it before this monotonic time */
};

struct ary_history_worker {
	struct ary_thread thread;
	struct ary_history_frame *running; /* only for that thread */
	struct ary_mutex lock;		   /* guards the fields below, except `stopped` */
	struct ary_cond work;
	struct ary_history_queue waiting;
	size_t count;
	bool has_started;
	struct ary_history_restore restore;
	atomic_bool stopped;
};

#endif
