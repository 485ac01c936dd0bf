/* SPDX-License-Identifier: MIT */
#include "base/memory/budgets.h"

#include "base/number.h"

#define KIB UINT64_C(1024)
#define MIB (1024 * KIB)

/* The least limit that has room for the floors beside a full index. */
static const uint64_t SMALL_BYTES = 64 * MIB;
/* The floors, and the program with its stacks and its tables in the kernel. */
static const uint64_t FIXED_BYTES = 28 * MIB;
/* The kernel's memory for the process, and the code that runs. */
static const uint64_t SYSTEM_BYTES = 3 * MIB;
/* The lines of the largest transaction. */
static const uint64_t COMMIT_BYTES = 5 * MIB + 512 * KIB;
/* The program's own heap, and one largest request. */
static const uint64_t WORK_BYTES = 21 * MIB;

enum {
	/* Keys also leave this fraction of the limit: for the margin, for larger buffers in a large
	 * store, for page tables, and for the defragmentation of the index. */
	RESERVE_DIVISOR = 20,
	MARGIN_DIVISOR = 64,
	BUFFERS_DIVISOR = 128,
	/* For page tables and sockets. */
	KERNEL_DIVISOR = 256,
	/* With this much spare memory, nothing is capped. */
	AMPLE_MIB = 768,
	LOOPS_MAX = 8,
};

/* `share_mib` is what a use gets of AMPLE_MIB, beyond its floor. */
static const struct {
	uint64_t floor_bytes;
	uint64_t share_mib;
} USES[ARY_MEMORY_USES] = {
	/* clang-format off */
	[ARY_MEMORY_BODIES] =      {8 * MIB,   256},
	[ARY_MEMORY_QUEUE] =       {2 * MIB,   64},
	[ARY_MEMORY_CONNECTIONS] = {6 * MIB,   128},
	[ARY_MEMORY_WATCHERS] =    {1 * MIB,   64},
	[ARY_MEMORY_HOT] =         {256 * KIB, 16},
	[ARY_MEMORY_JWTS] =        {512 * KIB, 32},
	[ARY_MEMORY_PEERS] =       {2 * MIB,   80},
	[ARY_MEMORY_JOBS] =        {3 * MIB,   48},
	[ARY_MEMORY_FREED] =       {128 * KIB, 32},
	/* clang-format on */
};

uint64_t ary_budgets_keys_bytes(uint64_t limit_bytes)
{
	if (limit_bytes == 0)
		return UINT64_MAX;
	return ary_max_u64(ary_less_u64(limit_bytes, FIXED_BYTES + limit_bytes / RESERVE_DIVISOR),
			   limit_bytes / 2);
}

uint64_t ary_budgets_margin_bytes(uint64_t limit_bytes)
{
	return limit_bytes / MARGIN_DIVISOR;
}

uint64_t ary_budgets_cap(uint64_t limit_bytes, uint64_t index_bytes, enum ary_memory_use use)
{
	uint64_t shared_bytes = ary_budgets_keys_bytes(limit_bytes) +
				ary_less_u64(limit_bytes, SMALL_BYTES) / BUFFERS_DIVISOR;
	/* In whole MiB, so that the caps do not change with each key. */
	uint64_t spare_mib = ary_less_u64(shared_bytes, index_bytes) / MIB;

	if (spare_mib >= AMPLE_MIB)
		return UINT64_MAX;
	return USES[use].floor_bytes + spare_mib * MIB * USES[use].share_mib / AMPLE_MIB;
}

uint64_t ary_budgets_resident_bytes(uint64_t limit_bytes, uint64_t index_bytes)
{
	return ary_max_u64(ary_less_u64(limit_bytes,
					SYSTEM_BYTES + COMMIT_BYTES + limit_bytes / KERNEL_DIVISOR),
			   index_bytes + WORK_BYTES);
}

/* Returns WANTED, but at least 1, and at most one for each SMALL_BYTES of the limit. */
static unsigned fit_count(uint64_t limit_bytes, uint64_t wanted)
{
	uint64_t most = limit_bytes > 0 ? limit_bytes / SMALL_BYTES : wanted;

	return (unsigned)ary_max_u64(ary_min_u64(wanted, most), 1);
}

/* Leaves one processor to the commit thread, compaction, the kernel's network code, and clients on
 * the same host. Each loop has buffers of its own. */
unsigned ary_budgets_loops(uint64_t limit_bytes, unsigned cpus)
{
	return fit_count(limit_bytes, ary_min_u64(cpus - 1, LOOPS_MAX));
}

/* One arena for each event loop, and three for other threads. Each arena retains freed memory, and
 * by default most reader threads would get their own. */
unsigned ary_budgets_arenas(uint64_t limit_bytes, unsigned cpus)
{
	return fit_count(limit_bytes, ary_min_u64(cpus - 1, LOOPS_MAX) + 3);
}
