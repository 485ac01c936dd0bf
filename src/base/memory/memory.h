/* SPDX-License-Identifier: MIT */
/* The memory limit of this process, and the caps that follow from it now (budgets.h). They are
 * global, as the heap is. Until a limit is set, nothing is capped.
 *
 * A cap changes with the limit, the index and the clients. So read it each time that you take
 * memory.
 *
 * Threads: any. */
#ifndef ARY_BASE_MEMORY_MEMORY_H
#define ARY_BASE_MEMORY_MEMORY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/memory/budgets.h"

/* Sets the limit (0: none), and the caps for an empty index. OPTIONS has the bits of the options
 * that the user has set (enum ary_memory_option). */
void ary_memory_set_limit(uint64_t limit_bytes, unsigned options);

/* Sets another limit beside the same index. */
void ary_memory_change_limit(uint64_t limit_bytes);

/* 0: no limit. */
uint64_t ary_memory_limit(void);

/* The limit at which the kernel kills this process. An option may set the other limit lower.
 * 0, the default: none. */
void ary_memory_set_kernel_limit(uint64_t limit_bytes);
uint64_t ary_memory_kernel_limit(void);

/* Sets the caps for an index of BYTES. Returns whether the spare memory has changed, and is or was
 * short. */
bool ary_memory_set_index_bytes(uint64_t bytes);
uint64_t ary_memory_index_bytes(void);

/* The size of the index beyond which its keys would take the memory of other programs
 * (neighbors.h). UINT64_MAX, the default: none. */
void ary_memory_set_keys_ceiling(uint64_t bytes);
uint64_t ary_memory_keys_ceiling(void);

/* For pressure.c: lowers the cap of the clients to BYTES, but not below its floor. UINT64_MAX, the
 * default, lowers nothing. */
void ary_memory_set_clients_ceiling(uint64_t bytes);

/* For clients.c: sets the caps for clients that hold BYTES, if that is a step from the last call
 * that did so. */
void ary_memory_note_client_bytes(uint64_t bytes);

/* Whether the spare memory is less than ample. */
bool ary_memory_is_short(void);

/* Whether the user has set OPTION. */
bool ary_memory_has_option(enum ary_memory_option option);

/* The size of files that fit into the page cache with room to spare: a quarter of the spare memory,
 * or of what other programs leave. 0 without a limit, as the memory is then unknown. */
uint64_t ary_memory_map_bytes(void);

/* ary_budgets_resident_bytes, for the limit and the index. */
uint64_t ary_memory_resident_max(void);

/* The most bytes for USE. UINT64_MAX: no cap. */
uint64_t ary_memory_cap(enum ary_memory_use use);

/* Returns WANTED_BYTES, or the cap of USE if that is less. */
uint64_t ary_memory_fit(enum ary_memory_use use, uint64_t wanted_bytes);

#endif
