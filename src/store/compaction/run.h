/* SPDX-License-Identifier: MIT */
/* One compaction run: picks the segments that are worth a merge (picker.h), and merges them, group
 * by group (merge.h).
 *
 * Threads: the compaction thread's, except where a function says otherwise. */
#ifndef ARY_STORE_COMPACTION_RUN_H
#define ARY_STORE_COMPACTION_RUN_H

#include "store/compaction/compactor.h"

/* Whether a run with EFFORT would find a segment that is worth a merge. Does not access the
 * disk. Threads: the commit thread's. */
bool ary_compaction_run_is_worthwhile(struct ary_store *store, enum ary_compaction_effort effort);

/* Returns how many bytes merges that may use FREE_BYTES could drop from the log, for writes that
 * stall. 0 if the gain is not worth a stall. Threads: any. */
uint64_t ary_compaction_run_count_gain(struct ary_store *store, uint64_t free_bytes);

struct ary_compaction_outcome {
	enum ary_space_level level; /* for which the run was to free space; AMPLE: it was not */
	bool has_tried;		    /* a merge was picked, and not postponed */
	bool has_shrunk;	    /* a merge has made the log smaller */
	size_t postponed_segments;  /* see claim.h */
};

/* Runs a compaction that rewrites as much as EFFORT says. Seals the active segment first if it is
 * picked. Picking no segment is OK too. Fills OUT, which must be all zero, also after a failure.
 * NO_SPACE, IO, CORRUPT: some segments did not fit on the disk, or could not be read or written.
 * The other segments are merged, now or by the next compaction, unless the segment table is
 * `broken`.
 * NO_MEMORY, BUSY, CANCELLED: finished merges stay, and the store's contents are unchanged.
 * READ_ONLY, UNCERTAIN: the store is read-only, or has become so. */
ARY_MUST_CHECK enum ary_status ary_compaction_run(struct ary_store *store,
						  enum ary_compaction_effort effort,
						  struct ary_compaction_outcome *out,
						  struct ary_error *err);

#endif
