/* SPDX-License-Identifier: MIT */
/* A rate limiter ("pacer"): throttles a background thread's reads and writes to
 * `compact_bytes_per_second`. It also carries the flag that tells the thread to stop.
 *
 * Threads: one thread uses a pacer; any thread may stop it. */
#ifndef ARY_STORE_CORE_RATE_LIMIT_H
#define ARY_STORE_CORE_RATE_LIMIT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "env/thread.h"

struct ary_store;

struct ary_pacer {
	uint64_t due_ns; /* when more I/O is allowed; used only by the thread that is throttled */
	_Atomic bool stopped;
	struct ary_mutex lock; /* held while `stopped` is set to true */
	struct ary_cond changed;
};

void ary_pacer_init(struct ary_pacer *pacer);
void ary_pacer_release(struct ary_pacer *pacer);

/* Resets PACER for new work: no bytes are counted yet, and the stop flag is cleared. */
void ary_pacer_start(struct ary_pacer *pacer);

/* Tells the throttled thread to stop its work, and ends its wait in ary_pacer_throttle. */
void ary_pacer_stop(struct ary_pacer *pacer);

/* Whether the thread was told to stop. */
static inline bool ary_pacer_is_stopped(const struct ary_pacer *pacer)
{
	return atomic_load_explicit(&pacer->stopped, memory_order_relaxed);
}

/* Call this after BYTES were read or written. Waits as long as the limit requires, or until the
 * thread is told to stop. */
void ary_pacer_throttle(struct ary_store *store, struct ary_pacer *pacer, uint64_t bytes);

#endif
