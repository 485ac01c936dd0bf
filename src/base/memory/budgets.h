/* SPDX-License-Identifier: MIT */
/* The memory folder divides the memory limit between the index and the buffers. Keys come first:
 * the buffers share what the index does not use yet, and shrink to their floors as the index grows.
 *
 * This header has the arithmetic, as pure functions. memory.h has the figures in force.
 *
 * A *cap* is the share that one kind of buffer gets now.
 *
 * Threads: any.
 * Limits: below 64 MiB, the floors and a full index together exceed the limit. */
#ifndef ARY_BASE_MEMORY_BUDGETS_H
#define ARY_BASE_MEMORY_BUDGETS_H

#include <stdint.h>

/* The uses of memory beside the index. */
enum ary_memory_use {
	ARY_MEMORY_BODIES,	/* all that requests and responses hold, undos included */
	ARY_MEMORY_QUEUE,	/* writes that wait for the disk */
	ARY_MEMORY_CONNECTIONS, /* with their buffers in the kernel */
	ARY_MEMORY_WATCHERS,
	ARY_MEMORY_HOT,	  /* cached responses, of all threads together */
	ARY_MEMORY_JWTS,  /* cached JWTs */
	ARY_MEMORY_PEERS, /* messages between the nodes of a cluster */
	ARY_MEMORY_JOBS,  /* compaction, and other work in the background */
	ARY_MEMORY_FREED, /* freed blocks that malloc keeps for reuse */
	ARY_MEMORY_USES
};

/* The size of the index at which new keys are refused. LIMIT_BYTES of 0 means no limit; this
 * function and ary_budgets_cap then return UINT64_MAX. */
uint64_t ary_budgets_keys_bytes(uint64_t limit_bytes);

/* How much further the index may grow for TTLs, locks and the placement map. */
uint64_t ary_budgets_margin_bytes(uint64_t limit_bytes);

/* The most bytes for USE beside an index of INDEX_BYTES. UINT64_MAX: memory is ample, so that only
 * the options limit USE. */
uint64_t ary_budgets_cap(uint64_t limit_bytes, uint64_t index_bytes, enum ary_memory_use use);

/* The anonymous memory of the process up to which claims are granted (pressure.h). It rises with an
 * index that has outgrown the limit, so that such a store is still served and compacted. */
uint64_t ary_budgets_resident_bytes(uint64_t limit_bytes, uint64_t index_bytes);

/* The default number of event loops for CPUS processors. */
unsigned ary_budgets_loops(uint64_t limit_bytes, unsigned cpus);

/* The number of malloc arenas for CPUS processors. */
unsigned ary_budgets_arenas(uint64_t limit_bytes, unsigned cpus);

#endif
