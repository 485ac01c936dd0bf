/* SPDX-License-Identifier: MIT */
/* Log retention in a cluster: compaction spares the segments with entries that a member lacks, so
 * that the member can catch up without a snapshot install. These are the entries after the
 * replicated seq (store/raftlog/raft_log.h).
 *
 * Segments are spared whole. Under load, some member always lacks the end of the active segment. So
 * a compaction has that segment sealed first, and merges it when all members have its last entry.
 *
 * Limits: segments are spared from the newest backwards, until their stale bytes reach a limit that
 * follows the volume and the live data. A member that lacks more needs a snapshot install. The
 * spared segments then have the writes that are made during that install. So the limit is nearly
 * all spare space for an awaited member, although that costs history.
 *
 * When writes stall, the spared segments are merged only if the others do not free enough.
 *
 * Nothing is spared with --full, or on a full disk. Nor is anything spared for a member whose
 * disk is full: after deletes and a compaction, that member copies the smaller store. A periodic
 * run (periodic.h) spares no dead value.
 *
 * Threads: the commit thread's, except for ary_catch_up_wait. */
#ifndef ARY_STORE_COMPACTION_CATCH_UP_H
#define ARY_STORE_COMPACTION_CATCH_UP_H

#include "store/core/state.h"

/* Returns how many of STORE's oldest segments may be compacted. With SPARES_NOTHING, only a segment
 * with uncommitted entries is left out. Has no side effects. */
size_t ary_catch_up_spare(const struct ary_store *store, bool spares_nothing);

/* Call this when the picker has found nothing to merge. If spared segments are worth a merge, the
 * compactor checks again as soon as all members have the oldest one. */
void ary_catch_up_defer(struct ary_store *store);

/* Call this after a run that has picked no segment. If members may have caught up during the run,
 * lets the compactor check again at once. Otherwise acts as ary_catch_up_defer. */
void ary_catch_up_note_empty_run(struct ary_store *store);

/* Prepares a requested or periodic compaction: waits briefly until the segments with the entries up
 * to SEQ are no longer spared. Has the active segment sealed if PERCENT of it is stale. Threads:
 * the compaction thread's. */
void ary_catch_up_wait(struct ary_store *store, uint64_t seq, uint64_t percent);

#endif
