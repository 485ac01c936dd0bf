/* SPDX-License-Identifier: MIT */
/* Decides when an automatic compaction starts: when enough bytes are stale, or when writes lack
 * space that merges can free (store/space/room.h).
 *
 * Threads: the commit thread's. */
#ifndef ARY_STORE_COMPACTION_TRIGGER_H
#define ARY_STORE_COMPACTION_TRIGGER_H

#include "store/compaction/run.h"

bool ary_trigger_is_running(struct ary_store *store);

/* Whether a run should begin now. */
bool ary_trigger_is_due(struct ary_store *store);

/* Whether a run must begin now, because history would yield otherwise. Any segment that is worth a
 * merge is enough. Without one, a store with excepted keys gives up its tombstones. */
bool ary_trigger_hasten(struct ary_store *store);

/* Returns how many bytes automatic compaction would free if a write stalled now. */
uint64_t ary_trigger_count_reclaimable(struct ary_store *store);

/* Call this at the end of each run. */
void ary_trigger_note_outcome(struct ary_store *store,
			      const struct ary_compaction_outcome *outcome);

#endif
