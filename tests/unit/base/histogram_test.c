/* SPDX-License-Identifier: MIT */
/* Promise: each duration counts in the bucket that Prometheus expects it in, and the text of each
 * bound is its number. */
/* Tier: asan */
#include <stdlib.h>

#include "base/histogram.h"
#include "lib/test.h"

TEST(bucket_includes_its_upper_bound)
{
	for (size_t i = 0; i < ARY_HISTOGRAM_BOUNDS; i++) {
		struct ary_histogram histogram = {0};
		uint64_t bound_ns = ary_histogram_bounds[i].ns;

		ary_histogram_add(&histogram, bound_ns);
		assert_int_equal(atomic_load(&histogram.counts[i]), 1);
		ary_histogram_add(&histogram, bound_ns + 1);
		assert_int_equal(atomic_load(&histogram.counts[i]), 1);
		assert_int_equal(atomic_load(&histogram.counts[i + 1]), 1);
		assert_int_equal(atomic_load(&histogram.sum_ns), 2 * bound_ns + 1);
	}
}

TEST(bucket_bounds_increase_and_match_their_labels_in_seconds)
{
	for (size_t i = 0; i < ARY_HISTOGRAM_BOUNDS; i++) {
		const struct ary_histogram_bound *bound = &ary_histogram_bounds[i];

		assert_true(i == 0 || bound->ns > ary_histogram_bounds[i - 1].ns);
		assert_int_equal((uint64_t)(strtod(bound->seconds, NULL) * 1e9 + 0.5), bound->ns);
	}
}
