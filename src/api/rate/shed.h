/* SPDX-License-Identifier: MIT */
/* Load shedding: while a queue stands (api/rate/codel.h), reads of keys that have waited in it get
 * 503 `overloaded`. Nothing else is shed: no write, probe, report or change feed.
 *
 * An event loop serves all its ready connections in each iteration. So a read has waited at least
 * since the first read of its iteration. The wait in the listen backlog is added for all reads,
 * also on keep-alive connections, because only short iterations let new connections in.
 *
 * A read is also late if the backlog is full. Long counts take turns, and a late one ends if its
 * client has closed. A TLS handshake is skipped only if its client has closed, because it may be
 * for a probe or a write. */
#ifndef ARY_API_RATE_SHED_H
#define ARY_API_RATE_SHED_H

#include <stdint.h>

#include "api/message/route.h"
#include "api/rate/codel.h"

/* The state that all threads share. */
struct ary_shed;

/* Returns owned. */
struct ary_shed *ary_shed_create(void);
void ary_shed_destroy(struct ary_shed *shed);

/* How many reads were shed so far. */
uint64_t ary_shed_count(const struct ary_shed *shed);

/* Counts and logs a read that got 503 `overloaded` for lack of RESOURCE. */
void ary_shed_note(struct ary_api *api, const char *resource);

/* The queue of one event loop. Starts all zero. Threads: the loop's. */
struct ary_shed_queue {
	struct ary_codel codel;
	uint64_t backlog_ms;
	uint64_t reads;	   /* in this iteration */
	uint64_t first_ns; /* when the first timed read began; 0: none has */
	uint64_t debt;	 /* so many reads may be shed although they are first in their iteration */
	bool has_served; /* a timed read of this iteration was not shed */
};

/* Begins an iteration of QUEUE's event loop. BACKLOG_MS is the wait in the listen backlog. */
static inline void ary_shed_begin_iteration(struct ary_shed_queue *queue, uint64_t backlog_ms)
{
	queue->backlog_ms = backlog_ms;
	queue->reads = 0;
}

/* Ends an iteration. Only needed if `first_ns` of QUEUE is not 0. */
void ary_shed_end_iteration(struct ary_api *api, struct ary_shed_queue *queue);

/* Whether CALL may be shed. The functions below are only for such calls. */
static inline bool ary_shed_applies(const struct ary_call *call)
{
	return ary_call_is_read(call) && call->route->sheds_reads && call->queue != NULL;
}

/* Call this on the event loop, before it works for CALL. Returns GO_ON or RESPOND. */
enum ary_step ary_shed_check(struct ary_api *api, struct ary_call *call);

/* Call this on a reader thread, before the cold read of CALL. Returns GO_ON or RESPOND. */
enum ary_step ary_shed_check_cold(struct ary_api *api, struct ary_call *call);

/* A read that shares its event loop with others in time slices, such as a long count. */
struct ary_shed_slices {
	uint64_t yielded_ms; /* when the last slice ended; the caller sets this */
	uint64_t waited_ms;  /* between all slices so far */
};

/* As ary_shed_check, before each slice but the first. Also sheds CALL if its slices have waited for
 * long together, and its client has left. */
enum ary_step ary_shed_check_slice(struct ary_api *api, struct ary_call *call,
				   struct ary_shed_slices *slices);

#endif
