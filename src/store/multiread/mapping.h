/* SPDX-License-Identifier: MIT */
/* Decides whether lists and multi-gets may copy records from memory maps of the segments.
 *
 * That saves a system call for each key. But a mapped page counts as resident, and its eviction can
 * block an event loop. So the whole log must fit into memory with room to spare.
 *
 * Threads: any, unless a function says otherwise. */
#ifndef ARY_STORE_MULTIREAD_MAPPING_H
#define ARY_STORE_MULTIREAD_MAPPING_H

#include "store/store.h"

/* Whether the log of STORE is within the option `map_bytes_max` and ary_memory_map_bytes. */
bool ary_mapping_is_allowed(const struct ary_store *store);

/* Whether pages may be mapped, although mapping is no longer allowed. */
bool ary_mapping_needs_trim(const struct ary_store *store);

/* Unmaps the pages of all segments, if that is needed. Threads: the compaction thread. */
void ary_mapping_trim(struct ary_store *store);

#endif
