/* SPDX-License-Identifier: MIT */
/* The compaction thread: runs one compaction at a time, on request or if enough is stale. All
 * requests that a run satisfies get the same report.
 *
 * Threads: open and close call start and stop. */
#ifndef ARY_STORE_COMPACTION_COMPACTOR_H
#define ARY_STORE_COMPACTION_COMPACTOR_H

#include "store/core/state.h"

/* How much a compaction rewrites. Each rewrites what the one before it does, and more. */
enum ary_compaction_effort {
	ARY_EFFORT_NONE,
	ARY_EFFORT_AUTOMATIC,
	ARY_EFFORT_REQUESTED,
	ARY_EFFORT_FULL,
};

/* Makes a compactor whose thread does not run yet. Returns owned. */
struct ary_compactor *ary_compactor_create(void);

/* Takes COMPACTOR, whose thread must have ended. */
void ary_compactor_destroy(struct ary_compactor *compactor);

ARY_MUST_CHECK enum ary_status ary_compactor_start(struct ary_store *store, struct ary_error *err);

/* Cancels the current merge and ends the thread. Waiting requests are answered with SHUTDOWN. Does
 * nothing if the thread is not running. */
void ary_compactor_stop(struct ary_store *store);

/* Starts a compaction if there are enough stale bytes, and logs that are worth rewriting. Threads:
 * the commit thread's. */
void ary_compactor_consider(struct ary_store *store);

/* Returns the time since which a compaction with EFFORT keeps removals for followers. UINT64_MAX:
 * it keeps none. Threads: any. */
uint64_t ary_compactor_retain_ms(struct ary_store *store, enum ary_compaction_effort effort);

/* A log was sealed, or has another block for readers of the past: lets the compaction thread
 * consider a new SNAPSHOT, and make their tables. */
void ary_compactor_wake(struct ary_store *store);

#endif
