/* SPDX-License-Identifier: MIT */
/* A latency histogram with fixed buckets, for Prometheus.
 *
 * Threads: one writer. Any thread may read at the same time; it may then see a duration in one
 * counter and not yet in another. */
#ifndef ARY_BASE_HISTOGRAM_H
#define ARY_BASE_HISTOGRAM_H

#include <stdatomic.h>
#include <stdint.h>

enum { ARY_HISTOGRAM_BOUNDS = 18 };

/* The inclusive upper bound of a bucket. The last bucket has none. */
struct ary_histogram_bound {
	uint64_t ns;
	const char *seconds; /* the same bound in seconds, as text */
};

extern const struct ary_histogram_bound ary_histogram_bounds[ARY_HISTOGRAM_BOUNDS];

/* A histogram of durations. A zeroed struct is an empty histogram. */
struct ary_histogram {
	_Atomic uint64_t counts[ARY_HISTOGRAM_BOUNDS + 1]; /* per bucket, not cumulative */
	_Atomic uint64_t sum_ns;
};

/* Adds AMOUNT to NUMBER, a counter that only the calling thread writes. That needs no atomic
 * read-modify-write, so it costs no more than an ordinary addition. */
static inline void ary_count_own(_Atomic uint64_t *number, uint64_t amount)
{
	atomic_store_explicit(number, atomic_load_explicit(number, memory_order_relaxed) + amount,
			      memory_order_relaxed);
}

void ary_histogram_add(struct ary_histogram *histogram, uint64_t duration_ns);

#endif
