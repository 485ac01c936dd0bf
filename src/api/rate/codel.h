/* SPDX-License-Identifier: MIT */
/* CoDel (controlled delay): tells a standing queue from a burst by how long its items have waited.
 *
 * An item is late if it has waited for ARY_CODEL_LATE_MS. The time that the queue spends on late
 * items fills a leaky bucket, which other time drains at a quarter of that rate. The level of the
 * bucket decides what is dropped. So a burst of up to 2.5 seconds of work is served whole.
 *
 * Dropping keeps the wait near ARY_CODEL_TARGET_MS, and so hides whether it is still needed. It
 * therefore ends after ARY_CODEL_DROPPING_MS. Soon afterwards, one late item starts it again.
 *
 * A second in which no item leaves the queue is taken for a pause of the process, and waits count
 * from its end.
 *
 * Threads: one at a time. */
#ifndef ARY_API_RATE_CODEL_H
#define ARY_API_RATE_CODEL_H

#include <stdint.h>

enum { ARY_CODEL_TARGET_MS = 250, ARY_CODEL_LATE_MS = 1000, ARY_CODEL_DROPPING_MS = 8000 };

enum ary_codel_verdict {
	ARY_CODEL_SERVE,
	ARY_CODEL_DROP_ABANDONED, /* drop the item if its client has left */
	ARY_CODEL_DROP,
};

/* The state of one queue. Starts all zero. Times are monotonic. */
struct ary_codel {
	uint64_t dequeued_ms; /* when the last item left the queue */
	uint64_t resumed_ms;  /* when the last pause ended */
	uint64_t drained_ms;  /* when the bucket will be empty */
	uint64_t drops_until_ms;
	uint64_t abandoned_ms; /* when an abandoned item was last dropped; 0: never */
	uint64_t cost_ms;      /* about how long it takes to serve an item */
};

/* Judges the item that leaves the queue at NOW_MS, after WAITED_MS. */
enum ary_codel_verdict ary_codel_judge(struct ary_codel *codel, uint64_t now_ms,
				       uint64_t waited_ms);

/* Reports that the last item was dropped for DROP_ABANDONED. The item fills the bucket as if it
 * had been served, and for a while every wait above the target is late. Otherwise the wait would
 * stay just at the clients' timeout, and few of them would be served in time. */
void ary_codel_note_abandoned(struct ary_codel *codel);

#endif
