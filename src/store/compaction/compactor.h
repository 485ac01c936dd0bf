/* SPDX-License-Identifier: MIT */
/* Compaction: reclaims the space of overwritten and deleted values in the background, like the
 * merge of Bitcask. The picker (picker.h) chooses segments, a merge (merge.h) copies their live
 * records into a new segment, and a run (run.h) is a series of merges.
 *
 * Invariants: a compaction never changes the store's contents, and a crash is safe at every point.
 * Only the commit thread updates the index and the segment table, in jobs that the compaction
 * submits.
 *
 * This file is the compaction thread. It does one run at a time, on request or when enough bytes
 * are stale. All requests that a run satisfies get the same report. Between runs the thread writes
 * SNAPSHOT, builds key indexes and trims the archive.
 *
 * Threads: the thread that opens or closes the store starts or stops the compactor. */
#ifndef ARY_STORE_COMPACTION_COMPACTOR_H
#define ARY_STORE_COMPACTION_COMPACTOR_H

#include "store/core/state.h"

/* How much a compaction rewrites. Each level includes the levels before it. */
enum ary_compaction_effort {
	ARY_EFFORT_NONE,
	ARY_EFFORT_AUTOMATIC,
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

/* Starts a compaction if enough bytes are stale and some segment is worth rewriting. Threads: the
 * commit thread's. */
void ary_compactor_consider(struct ary_store *store);

/* As ary_compactor_consider, however few bytes are stale. Returns whether a compaction runs now. */
bool ary_compactor_hasten(struct ary_store *store);

/* Returns the tombstone cutoff of a compaction with EFFORT: tombstones written at or after this
 * time are retained, so that watchers still get them. UINT64_MAX: none are retained. Threads:
 * any. */
uint64_t ary_compactor_retain_ms(struct ary_store *store, enum ary_compaction_effort effort);

/* For a store whose directory has a size limit. Limits the output of merging several segments to
 * MERGE_BYTES_MAX, if the store's option allows more. While LACKS_ROOM, no tombstones are retained,
 * as on a full disk. Threads: any. */
void ary_compactor_constrain(struct ary_store *store, uint64_t merge_bytes_max, bool lacks_room);

/* Wakes the compaction thread, which then checks whether a new hint file (SNAPSHOT) is due, and
 * builds the history's on-disk key indexes (store/history/key_index.h). Called when a segment was
 * sealed, or has grown by a block that can be indexed. */
void ary_compactor_wake(struct ary_store *store);

#endif
