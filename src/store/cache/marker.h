/* SPDX-License-Identifier: MIT */
/* The file CACHE, which marks a store as a cache. Without it, a store that has keys or history
 * does not open as a cache: a wrong option must not evict somebody's data. A damaged file marks
 * nothing.
 *
 * Threads: the thread that opens the store. */
#ifndef ARY_STORE_CACHE_MARKER_H
#define ARY_STORE_CACHE_MARKER_H

#include "store/store.h"

/* Creates or removes CACHE durably, as the options of STORE say. Call this after recovery, and
 * before the first write. INVALID: the store has data and is not a cache; no file was changed. Also
 * fails with the errors of the disk. */
ARY_MUST_CHECK enum ary_status ary_marker_update(struct ary_store *store, struct ary_error *err);

/* Whether STORE is marked as a cache, whatever its options are. False also if CACHE cannot be
 * read. */
bool ary_marker_is_set(struct ary_store *store);

#endif
