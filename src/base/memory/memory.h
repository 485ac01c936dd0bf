/* SPDX-License-Identifier: MIT */
/* The memory limit of this process, and the caps that follow from it now (budgets.h). They are
 * global, as the heap is. Until a limit is set, nothing is capped.
 *
 * A cap changes with the size of the index. So read it each time that you take memory.
 *
 * Threads: any. */
#ifndef ARY_BASE_MEMORY_MEMORY_H
#define ARY_BASE_MEMORY_MEMORY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/memory/budgets.h"

/* Sets the limit (0: none), and the caps for an empty index. UNCAPPED has the bit 1 << USE for each
 * use whose option the user has set. */
void ary_memory_set_limit(uint64_t limit_bytes, unsigned uncapped);

/* 0: no limit. */
uint64_t ary_memory_limit(void);

/* Sets the caps for an index of BYTES. Returns whether a cap has changed. */
bool ary_memory_set_index_bytes(uint64_t bytes);

/* ary_budgets_resident_bytes, for the limit and the index. */
uint64_t ary_memory_resident_max(void);

/* The most bytes for USE. UINT64_MAX: no cap. */
uint64_t ary_memory_cap(enum ary_memory_use use);

/* As ary_memory_cap, even if the user has set the option of USE. For buffers that the option does
 * not size. */
uint64_t ary_memory_default_cap(enum ary_memory_use use);

/* Returns WANTED_BYTES, or the cap of USE if that is less. */
uint64_t ary_memory_fit(enum ary_memory_use use, uint64_t wanted_bytes);

#endif
