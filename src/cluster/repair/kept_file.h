/* SPDX-License-Identifier: MIT */
/* Reads, restores and removes the file KEPT, which holds a node's last entries during a snapshot
 * install. cluster/repair/surviving_tail.h writes the file, and says why it is needed.
 *
 * Threads: one at a time. The caller has locked the store. */
#ifndef ARY_CLUSTER_REPAIR_KEPT_FILE_H
#define ARY_CLUSTER_REPAIR_KEPT_FILE_H

#include "cluster/repair/surviving_tail.h"

/* Sets `first` and `last` of OUT to the seqs of the first and last entry in the file KEPT. If the
 * file has no entry, `first` is `last` + 1. If there is no file, both are 0. Fails with CORRUPT if
 * the file is damaged, or with IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_kept_file_find(struct ary_dir *root,
						  struct ary_surviving_tail *out,
						  struct ary_error *err);

/* Durably marks the copied segments in LOGS as committed. Then appends the entries of KEPT that
 * they lack, as uncommitted entries, which the leader may still truncate. Appends nothing if the
 * copy shows that another leader has replaced those entries.
 * CONFLICT if there is a gap between the copy and KEPT. CORRUPT, IO, NO_SPACE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_kept_file_restore(struct ary_dir *root, struct ary_dir *logs,
						     struct ary_error *err);

/* Removes KEPT, if there is one, durably. */
ARY_MUST_CHECK enum ary_status ary_kept_file_remove(struct ary_dir *root, struct ary_error *err);

#endif
