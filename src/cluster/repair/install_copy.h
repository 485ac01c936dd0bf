/* SPDX-License-Identifier: MIT */
/* Snapshot install, the part on disk: replaces a node's segments by a copy of another node's. This
 * folder also saves the entries that such a copy may lack (surviving_tail.h, kept_file.h), and
 * recovers from a lost quorum (force_new_cluster.h).
 *
 * Invariants:
 * - The install is crash-safe. The next start finds either the old segments, or a flag in the file
 *   NODE that a copy must be made. A partial copy is never opened.
 * - A node that keeps its id never loses a committed entry that it has acknowledged: the entry is
 *   in the copy, or is saved in the file KEPT before the old segments are removed.
 *
 * Threads: one at a time. The caller has locked the store. */
#ifndef ARY_CLUSTER_REPAIR_INSTALL_COPY_H
#define ARY_CLUSTER_REPAIR_INSTALL_COPY_H

#include "cluster/repair/surviving_tail.h"
#include "store/datadir/node_file.h"

/* Removes the old segments, to make way for a copy of a peer's store. That copy has at least all
 * entries up to seq HEAD. SOURCE_ID is the peer's id if the peer can resume a copy, or else 0. With
 * such a peer, the segments of an interrupted copy stay (copy_stream.h).
 *
 * First saves the entries of the surviving TAIL in the file KEPT. This is skipped if TAIL is empty
 * (`first` is 0), or if an earlier copy was interrupted. Then notes the copy in the file NODE.
 * *NODE and *TAIL are updated at that point, even if removing the segments fails. Fails with IO,
 * NO_SPACE or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_install_copy_begin(struct ary_dir *root, struct ary_dir *logs,
						      uint64_t head, uint64_t source_id,
						      struct ary_node *node,
						      struct ary_surviving_tail *tail,
						      struct ary_error *err);

/* Call this when the copied segments are in LOGS, and are all synced. Appends the entries from the
 * file KEPT that the copy lacks. Then records in the file NODE, and in *NODE, that this node
 * belongs to CLUSTER and has a complete store. *NODE is unchanged if this fails. After CONFLICT,
 * CORRUPT, IO, NO_SPACE or NO_MEMORY, the copy must be made again. */
ARY_MUST_CHECK enum ary_status ary_install_copy_finish(struct ary_dir *root, struct ary_dir *logs,
						       uint64_t cluster, struct ary_node *node,
						       struct ary_error *err);

#endif
