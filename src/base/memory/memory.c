/* SPDX-License-Identifier: MIT */
#include "base/memory/memory.h"

#include <stdatomic.h>

#include "base/memory/activity.h"
#include "base/number.h"

/* The caps follow the clients in steps of this size. */
enum { STEP_BYTES = 256 * 1024 };

/* The pool may take seven tenths of the spare memory. Mapped files fit beside it. */
enum { MAP_DIVISOR = 4 };

static _Atomic uint64_t limit;
static _Atomic uint64_t index_bytes;
static _Atomic uint64_t client_bytes;
static _Atomic unsigned set_options;
static _Atomic uint64_t inverted_clients_ceiling;
static _Atomic uint64_t changes; /* of the five above */
/* Inverted, so that the initial 0 means no cap. */
static _Atomic uint64_t inverted_caps[ARY_MEMORY_USES];
static _Atomic uint64_t inverted_keys_ceiling;
static _Atomic uint64_t kernel_limit;

static uint64_t spare_bytes(void)
{
	return ary_budgets_spare_bytes(limit, index_bytes);
}

static uint64_t adjust_for_clients(uint64_t cap, uint64_t spare)
{
	if (ary_memory_has_option(ARY_MEMORY_OPTION_NO_PEERS))
		cap += ary_budgets_loan_bytes(limit, spare);
	return ary_min_u64(cap, ary_max_u64(~inverted_clients_ceiling,
					    ary_budgets_floor(ARY_MEMORY_CLIENTS)));
}

/* Threads may overwrite each other's caps. But each repeats its work after another change, so the
 * last one writes the right caps. */
static void set_caps(void)
{
	uint64_t seen = ++changes, before;

	do {
		uint64_t spare = spare_bytes(), clients = client_bytes;

		for (enum ary_memory_use use = 0; use < ARY_MEMORY_USES; use++) {
			uint64_t cap = ary_memory_has_option(ary_budgets_option(use))
					       ? UINT64_MAX
					       : ary_budgets_cap(use, spare, clients);

			if (use == ARY_MEMORY_CLIENTS)
				cap = adjust_for_clients(cap, spare);
			if (cap != ary_memory_cap(use))
				inverted_caps[use] = ~cap;
		}
		before = seen;
		seen = changes;
	} while (seen != before);
}

void ary_memory_set_limit(uint64_t limit_bytes, unsigned options)
{
	set_options = options;
	index_bytes = 0;
	ary_memory_change_limit(limit_bytes);
}

void ary_memory_change_limit(uint64_t limit_bytes)
{
	limit = limit_bytes;
	set_caps();
}

uint64_t ary_memory_limit(void)
{
	return atomic_load_explicit(&limit, memory_order_relaxed);
}

void ary_memory_set_kernel_limit(uint64_t limit_bytes)
{
	kernel_limit = limit_bytes;
}

uint64_t ary_memory_kernel_limit(void)
{
	return atomic_load_explicit(&kernel_limit, memory_order_relaxed);
}

bool ary_memory_set_index_bytes(uint64_t bytes)
{
	uint64_t before = spare_bytes();

	index_bytes = bytes;
	uint64_t spare = spare_bytes();

	if (spare == before)
		return false;
	set_caps();
	return !ary_budgets_is_ample(ary_min_u64(spare, before));
}

uint64_t ary_memory_index_bytes(void)
{
	return index_bytes;
}

void ary_memory_set_keys_ceiling(uint64_t bytes)
{
	inverted_keys_ceiling = ~bytes;
}

uint64_t ary_memory_keys_ceiling(void)
{
	return ~inverted_keys_ceiling;
}

void ary_memory_set_clients_ceiling(uint64_t bytes)
{
	if (atomic_exchange(&inverted_clients_ceiling, ~bytes) != ~bytes)
		set_caps();
}

void ary_memory_note_client_bytes(uint64_t bytes)
{
	uint64_t before = atomic_load_explicit(&client_bytes, memory_order_relaxed);

	if (bytes + STEP_BYTES > before && bytes < before + STEP_BYTES)
		return;
	client_bytes = bytes;
	ary_activity_note();
	set_caps();
}

bool ary_memory_is_short(void)
{
	return !ary_budgets_is_ample(spare_bytes());
}

bool ary_memory_has_option(enum ary_memory_option option)
{
	return (set_options & option) != 0;
}

uint64_t ary_memory_map_bytes(void)
{
	uint64_t left_bytes = ary_less_u64(ary_memory_keys_ceiling(), index_bytes);

	return limit == 0 ? 0 : ary_min_u64(spare_bytes(), left_bytes) / MAP_DIVISOR;
}

uint64_t ary_memory_resident_max(void)
{
	return ary_budgets_resident_bytes(limit, index_bytes);
}

uint64_t ary_memory_cap(enum ary_memory_use use)
{
	return ~atomic_load(&inverted_caps[use]);
}

uint64_t ary_memory_fit(enum ary_memory_use use, uint64_t wanted_bytes)
{
	return ary_min_u64(wanted_bytes, ary_memory_cap(use));
}
