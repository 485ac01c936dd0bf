/* SPDX-License-Identifier: MIT */
/* Decides when an automatic compaction starts: when enough bytes are stale, or when writes lack
 * space that merges can free (store/space/admission.h).
 *
 * Threads: the commit thread's. */
#ifndef ARY_STORE_COMPACTION_TRIGGER_H
#define ARY_STORE_COMPACTION_TRIGGER_H

#include "store/compaction/run.h"

/* Wakes the compaction thread for a run, or for its other work, if that is due. */
void ary_trigger_consider(struct ary_store *store);

/* Begins a run however few bytes are stale, because history would yield otherwise. Any segment that
 * is worth a merge is enough. Returns whether a compaction runs now. */
bool ary_trigger_hasten(struct ary_store *store);

/* Returns how many bytes automatic compaction would free if a write stalled now, and merges could
 * use FREE_BYTES. Threads: any. */
uint64_t ary_trigger_count_reclaimable(struct ary_store *store, uint64_t free_bytes);

/* Call this at the end of each run. */
void ary_trigger_note_outcome(struct ary_store *store,
			      const struct ary_compaction_outcome *outcome);

#endif
