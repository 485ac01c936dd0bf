/* SPDX-License-Identifier: MIT */
#include "base/memory/neighbors.h"

#include "base/number.h"

#define MIB (UINT64_C(1) << 20)

/* The rest must hold a group commit, a compaction, and the code that runs. */
uint64_t ary_neighbors_low_bytes(uint64_t whole_bytes)
{
	return ary_min_u64(ary_min_u64(whole_bytes / 6, 16 * MIB + whole_bytes / 64), 256 * MIB);
}

bool ary_neighbors_is_small(const struct ary_neighbors_sample *sample)
{
	return sample->own_bytes < sample->whole_bytes / 8;
}

static uint64_t ceiling_of(const struct ary_neighbors_sample *sample, bool is_pressed)
{
	uint64_t whole = sample->whole_bytes, low = ary_neighbors_low_bytes(whole);
	uint64_t others = ary_less_u64(whole, sample->available_bytes + sample->own_bytes);

	/* That much is the kernel's memory for this process. */
	if (others <= 4 * MIB + whole / 64)
		return UINT64_MAX;
	return ary_max_u64(ary_less_u64(sample->index_bytes + sample->available_bytes,
					is_pressed ? low + low / 2 : low),
			   ary_less_u64(sample->index_bytes + whole / 4, sample->own_bytes));
}

uint64_t ary_neighbors_judge(struct ary_neighbors *neighbors,
			     const struct ary_neighbors_sample *sample)
{
	uint64_t ceiling = 0;

	neighbors->ceilings[neighbors->count++ % ARY_NEIGHBORS_SAMPLES] =
		ceiling_of(sample, neighbors->is_pressed);
	for (unsigned i = 0; i < ARY_NEIGHBORS_SAMPLES; i++)
		ceiling = ary_max_u64(ceiling, neighbors->ceilings[i]);
	/* The size of the index is known only in steps. */
	neighbors->is_pressed = ceiling < sample->index_bytes + MIB;
	return ceiling;
}
