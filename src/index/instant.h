/* SPDX-License-Identifier: MIT */
/* An instant: a reading of both clocks that decide an expiry (store/core/clock.h).
 * Threads: any. */
#ifndef ARY_INDEX_INSTANT_H
#define ARY_INDEX_INSTANT_H

#include <stdbool.h>
#include <stdint.h>

enum ary_clock {
	ARY_CLOCK_STORE,  /* the store's time: wall clock, but never before the last record */
	ARY_CLOCK_STEADY, /* the monotonic clock */
	ARY_CLOCKS,
};

/* A point in time, in milliseconds by each clock. */
struct ary_instant {
	uint64_t ms[ARY_CLOCKS];
};

/* Whether NOW has reached INSTANT, by either clock. */
static inline bool ary_instant_is_reached(struct ary_instant instant, struct ary_instant now)
{
	return instant.ms[ARY_CLOCK_STORE] <= now.ms[ARY_CLOCK_STORE] ||
	       instant.ms[ARY_CLOCK_STEADY] <= now.ms[ARY_CLOCK_STEADY];
}

#endif
