/* SPDX-License-Identifier: MIT */
/* The state of the history worker, private to this folder. */
#ifndef ARY_STORE_HISTORY_WORKER_PRIVATE_H
#define ARY_STORE_HISTORY_WORKER_PRIVATE_H

#include <stdint.h>

#include "env/thread.h"
#include "store/history/worker.h"

/* Caches the search for the last restore of a backup (jumps.h), so that the next history reader
 * need not repeat it. */
struct ary_history_restore {
	uint64_t searched; /* the seq jumps up to here were examined */
	uint64_t seq;	   /* first change of the last restore found; 0: none */
	uint64_t time_ms;  /* time of the change `seq` */
};

STAILQ_HEAD(ary_history_queue, ary_history_query);

struct ary_history_worker {
	struct ary_thread thread;
	struct ary_mutex lock; /* guards the fields below, except `stopped` */
	struct ary_cond work;
	struct ary_history_queue waiting;
	size_t count;
	bool has_started;
	struct ary_history_restore restore;
	atomic_bool stopped;
};

#endif
