/* SPDX-License-Identifier: MIT */
#include "base/histogram.h"

/* The buckets cover a GET of some microseconds as well as a disk that needs a second. */
const struct ary_histogram_bound ary_histogram_bounds[ARY_HISTOGRAM_BOUNDS] = {
	{25000, "0.000025"}, {50000, "0.00005"},  {100000, "0.0001"},  {250000, "0.00025"},
	{500000, "0.0005"},  {1000000, "0.001"},  {2500000, "0.0025"}, {5000000, "0.005"},
	{10000000, "0.01"},  {25000000, "0.025"}, {50000000, "0.05"},  {100000000, "0.1"},
	{250000000, "0.25"}, {500000000, "0.5"},  {1000000000, "1"},   {2500000000, "2.5"},
	{5000000000, "5"},   {10000000000, "10"},
};

void ary_histogram_add(struct ary_histogram *histogram, uint64_t duration_ns)
{
	unsigned i = 0;

	while (i < ARY_HISTOGRAM_BOUNDS && duration_ns > ary_histogram_bounds[i].ns)
		i++;
	ary_count_own(&histogram->counts[i], 1);
	ary_count_own(&histogram->sum_ns, duration_ns);
}
