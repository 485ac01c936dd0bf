/* SPDX-License-Identifier: MIT */
/* Keeps the keys from taking memory that other programs of the same host or cgroup are using.
 *
 * New keys are refused if all of this holds:
 * - The available memory has been nearly nil in each of the last ARY_NEIGHBORS_SAMPLES samples.
 * - This process holds at least a quarter of the whole, so that its keys matter.
 * - Others hold more than a trifle. Without them, the limit alone decides (budgets.h).
 *
 * An import could use up the rest between two samples. So the verdict is the size of the index at
 * which that would be so.
 *
 * Threads: one at a time for each struct ary_neighbors. */
#ifndef ARY_BASE_MEMORY_NEIGHBORS_H
#define ARY_BASE_MEMORY_NEIGHBORS_H

#include <stdbool.h>
#include <stdint.h>

enum { ARY_NEIGHBORS_SAMPLES = 3 };

struct ary_neighbors_sample {
	uint64_t whole_bytes; /* of the host or the cgroup, with swap */
	uint64_t available_bytes;
	uint64_t own_bytes; /* of this process, with `index_bytes` */
	uint64_t index_bytes;
};

/* Starts all zero. The fields are private. */
struct ary_neighbors {
	uint64_t ceilings[ARY_NEIGHBORS_SAMPLES];
	uint64_t count;
	bool is_pressed;
};

/* What counts as nearly nil of WHOLE_BYTES. Keys resume at one and a half times that. */
uint64_t ary_neighbors_low_bytes(uint64_t whole_bytes);

/* Whether this process holds less than an eighth of the whole. Neither its limit nor one sample can
 * then refuse the next keys. */
bool ary_neighbors_is_small(const struct ary_neighbors_sample *sample);

/* Adds SAMPLE. Returns the size of the index at which new keys are refused; UINT64_MAX: none. */
uint64_t ary_neighbors_judge(struct ary_neighbors *neighbors,
			     const struct ary_neighbors_sample *sample);

#endif
