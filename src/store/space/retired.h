/* SPDX-License-Identifier: MIT */
/* The segments that a merge has replaced, and that readers still use. Their files have no name, but
 * take disk space.
 *
 * - The list keeps a file open for the readers that have pinned it (log/segment.h), until writes
 *   need the space. Then those readers are cut off.
 * - Whoever drops the last reference to a large file waits until its blocks are freed
 *   (ARY_FREE_STEP_BYTES). That must be no thread that serves clients. So the list keeps its
 *   reference until it is the last one.
 *
 * Threads: the compaction thread's and the commit thread's. */
#ifndef ARY_STORE_SPACE_RETIRED_H
#define ARY_STORE_SPACE_RETIRED_H

#include "store/core/state.h"

/* Takes a reference to SEGMENT, and drops it at once if no reader needs it. */
void ary_retired_add(struct ary_store *store, struct ary_segment *segment);

/* Closes the segments that nobody uses any more. Returns whether others are left. */
bool ary_retired_close_unused(struct ary_store *store);

/* Cuts the readers off that have pinned a segment of the list, and closes it. */
void ary_retired_revoke(struct ary_store *store);

/* Returns how much ary_retired_revoke would free. Threads: any. */
uint64_t ary_retired_bytes(const struct ary_store *store);

/* Drops all references. */
void ary_retired_release(struct ary_store *store);

#endif
