/* SPDX-License-Identifier: MIT */
#include "base/memory/memory.h"

#include <stdatomic.h>

#include "base/number.h"

static _Atomic uint64_t limit;
static _Atomic uint64_t resident_max;
static _Atomic unsigned uncapped_uses;
/* Inverted, so that the initial 0 means no cap. */
static _Atomic uint64_t inverted_caps[ARY_MEMORY_USES];
static _Atomic uint64_t inverted_default_caps[ARY_MEMORY_USES];

void ary_memory_set_limit(uint64_t limit_bytes, unsigned uncapped)
{
	limit = limit_bytes;
	uncapped_uses = uncapped;
	ary_memory_set_index_bytes(0);
}

uint64_t ary_memory_limit(void)
{
	return atomic_load_explicit(&limit, memory_order_relaxed);
}

bool ary_memory_set_index_bytes(uint64_t bytes)
{
	bool has_changed = false;

	resident_max = ary_budgets_resident_bytes(limit, bytes);
	for (enum ary_memory_use use = 0; use < ARY_MEMORY_USES; use++) {
		bool is_capped = (uncapped_uses & 1U << use) == 0;
		uint64_t default_cap = ary_budgets_cap(limit, bytes, use);
		uint64_t cap = is_capped ? default_cap : UINT64_MAX;

		if (default_cap != ary_memory_default_cap(use))
			inverted_default_caps[use] = ~default_cap;
		if (cap == ary_memory_cap(use))
			continue;
		inverted_caps[use] = ~cap;
		has_changed = true;
	}
	return has_changed;
}

uint64_t ary_memory_resident_max(void)
{
	return resident_max;
}

uint64_t ary_memory_cap(enum ary_memory_use use)
{
	return ~atomic_load_explicit(&inverted_caps[use], memory_order_relaxed);
}

uint64_t ary_memory_default_cap(enum ary_memory_use use)
{
	return ~atomic_load_explicit(&inverted_default_caps[use], memory_order_relaxed);
}

uint64_t ary_memory_fit(enum ary_memory_use use, uint64_t wanted_bytes)
{
	return ary_min_u64(wanted_bytes, ary_memory_cap(use));
}
