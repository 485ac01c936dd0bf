/* SPDX-License-Identifier: MIT */
/* Reads the values that a scan has found, even if their keys have changed since. A scan sees a
 * batch atomically, and so do these reads, however long they wait for the disk.
 *
 * Threads: any. */
#ifndef ARY_STORE_CORE_LISTED_H
#define ARY_STORE_CORE_LISTED_H

#include "index/index.h"
#include "store/store.h"

/* As ary_store_get, but reads the value that KEY had when a scan found its index entry ENTRY. If a
 * compaction has replaced that value's segment since, or its parts are gone, this reads the current
 * value instead. WOULD_BLOCK: only without MAY_BLOCK, as in ary_store_get_cached. */
ARY_MUST_CHECK enum ary_status ary_store_get_listed(struct ary_store *store, struct ary_bytes key,
						    const struct ary_entry *entry, bool may_block,
						    struct ary_value *out, struct ary_error *err);

#endif
