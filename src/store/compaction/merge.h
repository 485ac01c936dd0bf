/* SPDX-License-Identifier: MIT */
/* One merge: replaces the adjacent sealed segments `a` to `k` by one segment, while the store is in
 * use. Often the input is a single segment. The merge writes `k.log.tmp`:
 *
 * 1. Write the first record: Base if `a` is the lowest segment, otherwise Merge. Its field
 *    `cleaned` is the seq of the last line in any segment when the merge began. It is never a seq
 *    that no line has yet, because after a crash later writes could get lower seqs.
 * 2. Copy, byte for byte, every Set that is the current value of its key, every live Part, and the
 *    tombstones that may still be needed (picker.h).
 * 3. Sync the file. Sync the active segment too, because a line may have been dropped on account
 *    of a later line there.
 * 4. Make the archive file with the dropped lines durable (store/archive/writer.h). Then write the
 *    Seal, with the seq of the Seal of `k`, and sync the file. The Seal states that everything
 *    before it is on disk. So a merged segment can be damaged, but never has a torn tail.
 * 5. Rename the file to `k.log`. This is the commit point. Sync the directory.
 * 6. Remove the segments `a` to `k - 1`, and sync the directory.
 *
 * A crash is safe at every point: store/datadir/inventory.h finds out which segments are in use.
 *
 * A watcher would keep a deleted key for ever if the tombstone were purged before the watcher has
 * read it. So a merge also retains each tombstone for `--tombstone-seconds`, unless its key has a
 * later value. A full compaction, or one on a full disk, retains none. The Seal states the purged
 * seq (on disk: "forgotten"), the highest seq of a tombstone that any merge has purged. A watcher
 * below that seq must start over.
 *
 * Memory does not grow with the data: records are copied through one buffer. To point the index to
 * the new file, the merge reads that file again, in batches. Readers keep the old files open
 * (store/space/retired.h). Threads: the compaction thread's. */
#ifndef ARY_STORE_COMPACTION_MERGE_H
#define ARY_STORE_COMPACTION_MERGE_H

#include "store/core/state.h"

/* The inputs and parameters of one merge. */
struct ary_merge {
	struct ary_segment_entry *const *inputs; /* adjacent sealed segments; oldest first */
	size_t count;
	bool is_lowest; /* no segment is older than the inputs */
	/* No older segment has a value that was overwritten or deleted up to this seq. */
	uint64_t clean_seq;
	uint64_t seq; /* the index has all writes up to this seq */
	/* The merge keeps the tombstones written at this time or later, for change feeds.
	 * UINT64_MAX: it keeps none for them. */
	uint64_t retain_ms;
	uint64_t kept_bytes;	 /* the expected size of the new segment */
	uint64_t stale_bytes;	 /* the rest of the inputs */
	bool wants_archive;	 /* archive the dropped lines, if there is room */
	uint64_t created_ms_max; /* the archive file is backdated to this time (periodic.h) */
	bool is_urgent;		 /* the merges of this run can free the space that writes lack */
};

/* Replaces the input segments of MERGE by one new segment.
 * NO_SPACE, IO, NO_MEMORY, BUSY, CORRUPT, CANCELLED: the store's contents and files are unchanged.
 * There is one exception: the new segment was committed, but the index could not be pointed to it.
 * Then all these segments stay open, the segment table is `broken`, and no further merge may run.
 * WOULD_BLOCK: the merge is postponed (claim.h), and nothing has changed.
 * READ_ONLY, UNCERTAIN: the store is read-only, or has become so.
 * If the merge failed because a segment cannot be read, *UNREADABLE_OUT is set to that segment. */
ARY_MUST_CHECK enum ary_status ary_merge_run(struct ary_store *store, const struct ary_merge *merge,
					     struct ary_segment_entry **unreadable_out,
					     struct ary_error *err);

/* Whether MERGE must copy RECORD to its new segment. If RECORD is a dropped tombstone that a change
 * feed may need, sets *PURGED_SEQ to its seq. */
bool ary_merge_keeps(struct ary_store *store, const struct ary_merge *merge,
		     const struct ary_record *record, uint64_t *purged_seq);

#endif
