/* SPDX-License-Identifier: MIT */
/* An instant: a pair of readings of the wall clock and the monotonic clock. A value expires as soon
 * as either clock reaches its expiry. See store/core/clock.h.
 * Threads: any. */
#ifndef ARY_INDEX_INSTANT_H
#define ARY_INDEX_INSTANT_H

#include <stdbool.h>
#include <stdint.h>

enum ary_clock {
	ARY_CLOCK_STORE,  /* wall clock, but never earlier than the last record's time */
	ARY_CLOCK_STEADY, /* the monotonic clock */
	ARY_CLOCKS,
};

/* One point in time, as a reading in milliseconds of each of the clocks above. */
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
