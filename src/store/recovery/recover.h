/* SPDX-License-Identifier: MIT */
/* store/recovery is crash recovery by log replay. It finds the segments in use, loads their records
 * into the index, truncates a torn write at the end of the log, and refuses damaged data. SNAPSHOT,
 * a hint file as in Bitcask, lets it skip sealed segments (snapshot.h), which the scrub verifies
 * later (scrub.h). See FORMAT.md, "Torn tail or damage".
 *
 * Invariants:
 * - Recovery changes no segment before it has verified all records that SNAPSHOT does not list.
 * - Everything that recovery has read is durable before the first read is served.
 *
 * For the second invariant, recovery syncs the directory, because a killed process may have left
 * the name of a segment unsynced. It also rewrites in place all bytes that are not known to be
 * synced, and syncs them. A sync alone is not enough: after a failed fsync the kernel may treat
 * pages as clean that it never wrote. And a truncation just before a crash may not be on disk yet.
 *
 * Threads: the one that opens the store, before any other thread runs. */
#ifndef ARY_STORE_RECOVERY_RECOVER_H
#define ARY_STORE_RECOVERY_RECOVER_H

#include "store/core/state.h"

/* Fills the segment table and the index of STORE from its directory, and makes the directory ready
 * for writing.
 * CORRUPT if data is damaged: the text names file, offset and seqs. The segments are unchanged.
 * UNSUPPORTED if a later version wrote the log. IO, NO_SPACE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_recover(struct ary_store *store, struct ary_error *err);

#endif
