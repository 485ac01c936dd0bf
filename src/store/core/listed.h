/* SPDX-License-Identifier: MIT */
/* Reads the values that a key scan has found, as they were at the scan, even if the keys have
 * changed since. So these reads see all writes of a batch or none, as the scan does, however long
 * they wait for the disk.
 *
 * Threads: any. */
#ifndef ARY_STORE_CORE_LISTED_H
#define ARY_STORE_CORE_LISTED_H

#include "index/index.h"
#include "store/store.h"

/* As ary_store_get, but reads the value that ENTRY points to. ENTRY is the index entry of KEY that
 * a scan has found. If a compaction has replaced that value's segment since, or its parts are gone,
 * this reads the current value instead. Without MAY_BLOCK, fails with WOULD_BLOCK if the record is
 * not in the page cache. */
ARY_MUST_CHECK enum ary_status ary_store_get_listed(struct ary_store *store, struct ary_bytes key,
						    const struct ary_entry *entry, bool may_block,
						    struct ary_value *out, struct ary_error *err);

#endif
