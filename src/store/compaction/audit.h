/* SPDX-License-Identifier: MIT */
/* Compares the segment table with the index, for ARY_DCHECK. Compaction trusts the table's byte
 * counters: if a segment wrongly seems clean, a merge drops tombstones, and deleted values return.
 *
 * Threads: the commit thread's; also close, after that thread has ended.
 * Limits: visits every key, and allocates nothing. */
#ifndef ARY_STORE_COMPACTION_AUDIT_H
#define ARY_STORE_COMPACTION_AUDIT_H

#include "store/core/state.h"

/* Whether the segments are in order, only the active one is unsealed, no segment's counters exceed
 * its size, and the table's cached sum agrees with the counters. */
bool ary_audit_segments(struct ary_store *store);

/* Whether each key and each part is in a segment of the table, and `live_bytes` of each segment is
 * the size of these records. */
bool ary_audit_live_bytes(struct ary_store *store);

#endif
