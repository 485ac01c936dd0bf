/* SPDX-License-Identifier: MIT */
/* The state of the history worker, for the files of this folder. */
#ifndef ARY_STORE_HISTORY_WORKER_PRIVATE_H
#define ARY_STORE_HISTORY_WORKER_PRIVATE_H

#include <stdint.h>

#include "env/thread.h"
#include "store/history/worker.h"

/* What readers have found out about restores (jumps.h), so that the next one need not. */
struct ary_history_restore {
	uint64_t searched; /* the jumps up to this seq were looked at */
	uint64_t seq;	   /* the first change of the last restore among them; 0: there is none */
	uint64_t time_ms;  /* of that change */
};

STAILQ_HEAD(ary_history_queue, ary_history_query);

struct ary_history_worker {
	struct ary_thread thread;
	struct ary_mutex lock; /* guards what follows, except `stopped` */
	struct ary_cond work;
	struct ary_history_queue waiting;
	size_t count;
	bool has_started;
	struct ary_history_restore restore;
	atomic_bool stopped;
};

#endif
