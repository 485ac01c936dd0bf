/* SPDX-License-Identifier: MIT */
/* A point in time by both clocks that decide an expiry (store/core/clock.h).
 * Threads: any. */
#ifndef ARY_INDEX_INSTANT_H
#define ARY_INDEX_INSTANT_H

#include <stdbool.h>
#include <stdint.h>

enum ary_clock {
	ARY_CLOCK_STORE,  /* the store's time */
	ARY_CLOCK_STEADY, /* the monotonic clock */
	ARY_CLOCKS,
};

/* A moment, in milliseconds by each clock. */
struct ary_moment {
	uint64_t ms[ARY_CLOCKS];
};

/* Whether MOMENT has come at NOW, by either clock. */
static inline bool ary_moment_has_come(struct ary_moment moment, struct ary_moment now)
{
	return moment.ms[ARY_CLOCK_STORE] <= now.ms[ARY_CLOCK_STORE] ||
	       moment.ms[ARY_CLOCK_STEADY] <= now.ms[ARY_CLOCK_STEADY];
}

#endif
