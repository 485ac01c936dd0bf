/* SPDX-License-Identifier: MIT */
/* Finds seq jumps in the segments and the archive. The store's seq jumps far ahead after a crash, a
 * restore or a shard migration, so that no seq is reused (store/commit/append.h).
 *
 * A compaction drops the Mark or Jump record of a jump, but the gap between the changes around it
 * stays. So jumps are found by their gaps, also in a store that an earlier version restored, and on
 * every node of a cluster. The gap shows the cause:
 * - A crash leaves a multiple of ARY_SEQ_JUMP, plus a few lines.
 * - The gap of a shard migration comes with a placement change, or while a prefix is copied.
 * - Any other gap is a restore.
 *
 * Lines that are omitted from the archive leave gaps too. So a merge searches for restores before
 * it omits lines, and records the result (store/archive/horizons.h).
 *
 * Threads: one at a time for each reader. */
#ifndef ARY_STORE_HISTORY_JUMPS_H
#define ARY_STORE_HISTORY_JUMPS_H

#include "store/history/search.h"

/* Finds the last restore of a backup after the history horizon of FILES, and sets *OUT to its first
 * change. *OUT is all zero if there is no such restore. CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_jumps_find_restore(struct ary_history_files *files,
							      struct ary_history_stamp *out,
							      struct ary_error *err);

/* Checks that the store may have had the revision SEQ: fails with INVALID if a seq jump skipped it.
 * BEFORE is the seq of the last change at or before SEQ, or 0. FORGOTTEN if omitted lines leave
 * that open. Also fails with CORRUPT, IO, NO_MEMORY or SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_jumps_check(struct ary_history_files *files,
						       uint64_t seq, uint64_t before,
						       struct ary_error *err);

#endif
