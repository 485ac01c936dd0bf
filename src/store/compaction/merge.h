/* SPDX-License-Identifier: MIT */
/* One merge: replaces neighbouring sealed logs, `a` to `k`, by one log, while the store is in use.
 * Often it is only one log. It writes `k.log.tmp`:
 *
 * 1. The first line: Base if `a` is the lowest log, otherwise Merge. Its `cleaned` is the seq of
 *    the last line in any log when the merge began. It is never a number that no line has yet,
 *    because after a crash later writes could get lower numbers.
 * 2. Byte for byte, every Set that is the current value of its key, every live Part, and the
 *    tombstones that may still be needed (picker.h).
 * 3. Sync the file. Sync the active log too, because a line may have been dropped on account of a
 *    later one there.
 * 4. The Seal, with the seq of the Seal of `k`. Everything before it is on disk, and it says so.
 *    So a merge can be damaged but never torn. Sync the file.
 *    Before that, the file with the lines that the merge has dropped is made durable
 *    (store/archive/writer.h).
 * 5. Rename the file to `k.log`. This is the commit. Sync the directory.
 * 6. Remove the logs `a` to `k - 1`, and sync the directory.
 *
 * A crash is safe at every point: store/datadir/inventory.h finds out which logs are in use.
 *
 * Followers would keep a removed key for ever if its tombstone went before they have read it. So a
 * merge also keeps each tombstone for `--tombstone-seconds`, unless its key has a later value.
 * Only a full compaction, and any on a full disk, does not. `forgotten` in the Seal is the highest
 * seq that any merge has forgotten in this way. A follower that has reached less must begin anew.
 *
 * Memory does not grow with the data: records are copied through one buffer. To move the index to
 * the new file, the merge reads that file again, in batches. Readers keep the old files open until
 * they have finished with them. Threads: the compaction thread's. */
#ifndef ARY_STORE_COMPACTION_MERGE_H
#define ARY_STORE_COMPACTION_MERGE_H

#include "store/core/state.h"

/* The logs to merge. */
struct ary_merge {
	struct ary_segment_entry *const *inputs; /* sealed neighbours in the table; oldest first */
	size_t count;
	bool is_lowest;	     /* there is no lower log */
	uint64_t clean_seq;  /* every lower log is clean up to this seq */
	uint64_t seq;	     /* the index has all writes up to this seq */
	uint64_t retain_ms;  /* removals since this time are kept for followers; UINT64_MAX:
				      * none are */
	uint64_t kept_bytes; /* the expected size of the new log */
	bool wants_archive;  /* dropped lines go to the folder `history`, if it has room */
};

/* Merges the logs of MERGE. Afterwards one log is in their place.
 * NO_SPACE, IO, NO_MEMORY, BUSY, CORRUPT, CANCELLED: the store's contents and files are unchanged.
 * There is one exception: the new log was committed, but reading it back failed. Then the old logs
 * and the new one stay open, the segment table is `broken`, and no further merge may run.
 * READ_ONLY, UNCERTAIN: the store is read-only, or has become so.
 * If the merge failed because a log cannot be read, *UNREADABLE_OUT is set to that log. */
ARY_MUST_CHECK enum ary_status ary_merge_run(struct ary_store *store, const struct ary_merge *merge,
					     struct ary_segment_entry **unreadable_out,
					     struct ary_error *err);

#endif
