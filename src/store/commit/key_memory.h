/* SPDX-License-Identifier: MIT */
/* Keeps the memory of the keys within the memory limit (base/memory/budgets.h). That memory is the
 * index, its timers, and the locations of the parts of large values.
 *
 * Only the writes that this node decides are refused at the bound: its own, or that of its quorum.
 * A follower goes beyond its bound, until the kernel would soon kill it. Replay is never refused.
 *
 * A cache evicts at the limit, and refuses nothing there. But it evicts nothing for other programs
 * (base/memory/neighbors.h), and refuses new keys then.
 *
 * Threads: the commit thread. While it does not run: the thread that opens the store. */
#ifndef ARY_STORE_COMMIT_KEY_MEMORY_H
#define ARY_STORE_COMMIT_KEY_MEMORY_H

#include "store/commit/append.h"

/* Gives the index of STORE its share of the limit. */
void ary_key_memory_init(struct ary_store *store);

/* The memory of keys at which new ones are refused, or a cache evicts; 0: no limit. While other
 * programs press, it is less than the limit allows. Threads: any. */
uint64_t ary_key_memory_max(struct ary_store *store);

/* Call this after the index has changed. Defragments and measures it, lets the caps of the buffers
 * follow, and logs if memory becomes short or free again. */
void ary_key_memory_update(struct ary_store *store);

/* Checks that the write or batch FIRST fits beside the earlier writes of APPEND, and counts it
 * there. Each write must have its `replaced`. Fails with MEMORY_FULL in the `error` of FIRST, whose
 * text begins with the text of that status; or as ary_replicator_explain_refusal. */
ARY_MUST_CHECK enum ary_status ary_key_memory_take(struct ary_store *store,
						   struct ary_append *append,
						   struct ary_write *first);

/* Whether a follower has memory for LINES, the leader's entries, beside the UNAPPLIED_BYTES of its
 * log. It always has for entries that add no memory. */
bool ary_key_memory_admit_entries(struct ary_store *store, struct ary_bytes lines,
				  uint64_t unapplied_bytes);

/* Fills in the memory of ROOM. Sets its `stop` while refused entries still do not fit. */
void ary_key_memory_measure_room(struct ary_store *store, struct ary_room *room);

#endif
