/* SPDX-License-Identifier: MIT */
/* Checks that a write fits on this node's disk (store/space/admission.h), and on the disks of a
 * quorum. The two checks count the earlier writes of the group. They fail with NO_SPACE in the
 * `error` of the write, or as ary_replicator_explain_refusal.
 *
 * Threads: the commit thread. */
#ifndef ARY_STORE_COMMIT_DISK_CHECK_H
#define ARY_STORE_COMMIT_DISK_CHECK_H

#include "store/core/state.h"

/* For WRITE, whose record has at most BYTES, and for the parts that are known to follow it. */
ARY_MUST_CHECK enum ary_status ary_disk_check_write(struct ary_store *store,
						    struct ary_write *write, uint64_t bytes);

/* For the batch FIRST, whose values have at most BYTES. Each write must have its `replaced`. */
ARY_MUST_CHECK enum ary_status ary_disk_check_batch(struct ary_store *store,
						    struct ary_write *first, uint64_t bytes);

/* For a store that may not write now. Changes ERR to NO_SPACE if that is because it leads, and its
 * last group waits for a quorum that has no room. Returns whether it has done so. */
bool ary_disk_check_blocks(struct ary_store *store, struct ary_error *err);

#endif
