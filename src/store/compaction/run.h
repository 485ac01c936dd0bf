/* SPDX-License-Identifier: MIT */
/* One compaction run: picks the segments that are worth a merge (picker.h), and merges them, group
 * by group (merge.h).
 *
 * Threads: the compaction thread's, except where a function says otherwise. */
#ifndef ARY_STORE_COMPACTION_RUN_H
#define ARY_STORE_COMPACTION_RUN_H

#include "store/compaction/compactor.h"

/* Whether an automatic compaction would find a segment that is worth a merge. Does not access the
 * disk. Threads: the commit thread's. */
bool ary_compaction_run_is_worthwhile(struct ary_store *store);

/* Runs a compaction that rewrites as much as EFFORT says. Seals the active segment first if it is
 * picked. Sets *SELECTED_OUT to true if any segment is picked; picking none is OK too.
 * NO_SPACE, IO, CORRUPT: some segments did not fit on the disk, or could not be read or written.
 * The other segments are merged, now or by the next compaction, unless the segment table is
 * `broken`.
 * NO_MEMORY, BUSY, CANCELLED: finished merges stay, and the store's contents are unchanged.
 * READ_ONLY, UNCERTAIN: the store is read-only, or has become so. */
ARY_MUST_CHECK enum ary_status ary_compaction_run(struct ary_store *store,
						  enum ary_compaction_effort effort,
						  bool *selected_out, struct ary_error *err);

#endif
