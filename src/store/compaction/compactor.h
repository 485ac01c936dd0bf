/* SPDX-License-Identifier: MIT */
/* Compaction: reclaims the space of overwritten and deleted values in the background, like the
 * merge of Bitcask. The picker (picker.h) chooses segments, a merge (merge.h) copies their live
 * records into a new segment, and a run (run.h) is a series of merges.
 *
 * Invariants: a compaction never changes the store's contents, and a crash is safe at every point.
 * Only the commit thread updates the index and the segment table, in jobs that the compaction
 * submits.
 *
 * This file is the compaction thread. It does one run at a time: on request, when enough bytes are
 * stale, or periodically (periodic.h). All requests that a run satisfies get the same report.
 * Between runs the thread writes SNAPSHOT, builds key indexes and trims the archive.
 *
 * Threads: the thread that opens or closes the store starts or stops the compactor. */
#ifndef ARY_STORE_COMPACTION_COMPACTOR_H
#define ARY_STORE_COMPACTION_COMPACTOR_H

#include "store/space/space.h"

/* How much a compaction rewrites. A request joins a run with at least its effort. */
enum ary_compaction_effort {
	ARY_EFFORT_NONE,
	ARY_EFFORT_AUTOMATIC,
	ARY_EFFORT_HASTENED, /* begins early, so that history need not yield */
	ARY_EFFORT_PURGING,  /* also needs the space of retained tombstones for that */
	ARY_EFFORT_PERIODIC, /* also takes every segment with a dead value (periodic.h) */
	ARY_EFFORT_REQUESTED,
	ARY_EFFORT_FULL,
};

/* Creates a compactor whose thread does not run yet. Returns owned. */
struct ary_compactor *ary_compactor_create(void);

/* Frees COMPACTOR. Its thread must have ended. */
void ary_compactor_destroy(struct ary_compactor *compactor);

ARY_MUST_CHECK enum ary_status ary_compactor_start(struct ary_store *store, struct ary_error *err);

/* Cancels the current merge and ends the compaction thread. Waiting requests are answered with
 * SHUTDOWN. Does nothing if the thread is not running. */
void ary_compactor_stop(struct ary_store *store);

/* Begins or schedules a run with at least EFFORT, and returns its number. Threads: any. */
uint64_t ary_compactor_request(struct ary_store *store, enum ary_compaction_effort effort);
bool ary_compactor_is_running(struct ary_store *store);

/* Returns the tombstone cutoff of a compaction with EFFORT: tombstones written at or after this
 * time are retained, so that watchers still get them. UINT64_MAX: none are retained. Threads:
 * any. */
uint64_t ary_compactor_retain_ms(struct ary_store *store, enum ary_compaction_effort effort);

/* For a store whose directory has a size limit. Limits the output of merging several segments to
 * MERGE_BYTES_MAX. Tombstones also yield by LEVEL, that of the directory. Threads: any. */
void ary_compactor_constrain(struct ary_store *store, uint64_t merge_bytes_max,
			     enum ary_space_level level);

/* Wakes the compaction thread, which then checks whether a new hint file (SNAPSHOT) is due, and
 * builds the history's on-disk key indexes (store/history/key_index.h). Called when a segment was
 * sealed, or has grown by a block that can be indexed. */
void ary_compactor_wake(struct ary_store *store);

#endif
