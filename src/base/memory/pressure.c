/* SPDX-License-Identifier: MIT */
#include "base/memory/pressure.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/number.h"

enum { POLL_MS = 5, UNMEASURED_BYTES_MAX = 128 * 1024, PAGE_BYTES_MIN = 4096 };

/* Clients that were told to go have gone after so long. */
enum { LIMIT_MS = 50 };

/* Further from the ceiling, the real room is not worth a trim. */
enum { NEAR_BYTES = 2 * ARY_BUDGETS_RESERVE_BYTES };

static const struct ary_pressure_system *host;
static bool (*_Atomic shrinker)(void);
static _Atomic uint64_t limit_due_ms;
static _Atomic uint64_t claimed_bytes;
static _Atomic uint64_t awaited_bytes;

static _Thread_local bool is_guarded;
static _Thread_local enum ary_claim_timeout own_timeout;
static _Thread_local uint64_t unmeasured_bytes;

void ary_pressure_set_system(const struct ary_pressure_system *system)
{
	host = system;
}

void ary_pressure_set_shrinker(bool (*shrink)(void))
{
	shrinker = shrink;
}

bool ary_pressure_applies(void)
{
	return host != NULL && ary_memory_cap(ARY_MEMORY_BODIES) != UINT64_MAX;
}

static uint64_t used_bytes(void)
{
	return host->resident_bytes() + ary_clients_kernel_bytes();
}

static bool has_room(uint64_t bytes)
{
	return used_bytes() + bytes <= ary_memory_resident_max();
}

/* Gives freed memory back, and then the caches, until BYTES fit. Returns whether they do. */
static bool make_room(uint64_t bytes)
{
	bool (*shrink)(void) = shrinker;

	host->trim();
	if (has_room(bytes))
		return true;
	if (shrink == NULL || !shrink())
		return false;
	host->trim();
	return has_room(bytes);
}

static bool are_clients_many(void)
{
	return ary_pressure_applies() &&
	       ary_clients_bytes() > ary_budgets_floor(ARY_MEMORY_CLIENTS);
}

void ary_pressure_limit_clients(uint64_t now_ms)
{
	uint64_t ceiling = UINT64_MAX;

	if (now_ms < limit_due_ms)
		return;
	limit_due_ms = now_ms + LIMIT_MS;
	if (are_clients_many() && !has_room(NEAR_BYTES)) {
		(void)make_room(NEAR_BYTES);
		ceiling =
			ary_less_u64(ary_clients_bytes() + ary_memory_resident_max(), used_bytes());
	}
	ary_memory_set_clients_ceiling(ceiling);
}

void ary_pressure_await_clients(void)
{
	for (unsigned ms = 0; ms < ARY_CLAIM_BRIEF_MS && are_clients_many() && !has_room(0);
	     ms += POLL_MS)
		host->sleep(POLL_MS);
}

/* Claims BYTES, if SPARE_BYTES then still fit. The claims are read before the resident memory, so
 * one that ends meanwhile is not missed. */
static bool try_claim(uint64_t bytes, uint64_t spare_bytes)
{
	uint64_t needed = atomic_fetch_add(&claimed_bytes, bytes) + bytes + spare_bytes;

	if (!ary_pressure_applies() || has_room(needed) || make_room(needed))
		return true;
	ary_pressure_end_claim(bytes);
	return false;
}

bool ary_pressure_claim(uint64_t bytes, enum ary_claim_timeout timeout)
{
	if (timeout == ARY_CLAIM_AT_ONCE)
		return try_claim(bytes, awaited_bytes);
	bool is_granted = try_claim(bytes, 0);

	if (is_granted)
		return true;
	awaited_bytes += bytes;
	for (unsigned ms = 0; !is_granted && ms < timeout; ms += POLL_MS) {
		host->sleep(POLL_MS);
		is_granted = try_claim(bytes, 0);
	}
	awaited_bytes -= bytes;
	return is_granted;
}

void ary_pressure_end_claim(uint64_t bytes)
{
	claimed_bytes -= bytes;
}

bool ary_pressure_admits(uint64_t bytes)
{
	unmeasured_bytes += bytes;
	if (unmeasured_bytes < UNMEASURED_BYTES_MAX)
		return true;
	/* BYTES may be a generous estimate, or in use already. So they do not count yet. */
	if (!ary_pressure_claim(0, ARY_CLAIM_AT_ONCE))
		return false;
	unmeasured_bytes = 0;
	return true;
}

void ary_pressure_guard_thread(enum ary_claim_timeout timeout)
{
	is_guarded = true;
	own_timeout = timeout;
}

void *ary_pressure_realloc(void *block, size_t size)
{
	size_t had = is_guarded && ary_pressure_applies() ? host->block_bytes(block) : size;

	if (had >= size)
		return realloc(block, size);
	if (!ary_pressure_claim(size - had, own_timeout))
		return NULL;
	void *grown = realloc(block, size);

	/* Later claims see only pages that have been touched. */
	for (size_t at = had; grown != NULL && at < size; at += PAGE_BYTES_MIN)
		((volatile uint8_t *)grown)[at] = 0;
	ary_pressure_end_claim(size - had);
	return grown;
}

void *ary_pressure_calloc(size_t size)
{
	if (!is_guarded || !ary_pressure_applies())
		return calloc(1, size);
	void *block = ary_pressure_realloc(NULL, size);

	if (block != NULL)
		memset(block, 0, size);
	return block;
}

size_t ary_pressure_next_capacity(size_t capacity)
{
	return capacity > ARY_PRESSURE_BLOCK_BYTES / 2 && ary_pressure_applies()
		       ? capacity + capacity / 16
		       : 2 * capacity;
}
