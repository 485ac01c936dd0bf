/* SPDX-License-Identifier: MIT */
/* The surviving tail: the last intact entries of a node whose segments are damaged. The other nodes
 * have the rest of the log, but may lack these entries, and this node may have been part of the
 * quorum that committed them. So it saves them in the file KEPT during the snapshot install, and
 * then appends them to the *copy*: the segments that it gets from a peer.
 *
 * KEPT has the entries that follow the copy, and all entries that are not known to be committed,
 * without gaps. It ends with a Seal record. The Seal's seq says how far any copy must reach,
 * because an interrupted copy is made again. If the disk has no room for KEPT, the node copies only
 * from the leader.
 *
 * When the copy is complete, a Mark record says that all of it is committed. The entries of KEPT
 * that the copy lacks follow as uncommitted entries, which the leader may truncate. An entry gets
 * its term from the Term record before it. So nothing is appended if another leader has meanwhile
 * committed other entries at the seqs of KEPT. The Term records of the copy and of KEPT differ
 * then.
 *
 * In two cases the node cannot know whether it still has every entry that it has acknowledged. It
 * then takes a new id, and the leader replaces the old member by the new one:
 * - There is a sign that more lines came after the last intact one: a higher seq in any other line
 *   or in the file WATERMARK, or a WATERMARK that says that more bytes were durable.
 * - An entry is missing after the last one that is known to be committed.
 *
 * Threads: one at a time. The caller has locked the store. Memory: three times the longest line. */
#ifndef ARY_CLUSTER_REPAIR_SURVIVING_TAIL_H
#define ARY_CLUSTER_REPAIR_SURVIVING_TAIL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "env/env.h"

struct ary_surviving_tail {
	uint64_t first;		/* all entries from this seq on are intact; 0: none are */
	uint64_t last;		/* the seq of the last intact entry */
	uint64_t first_segment; /* the number of the segment that has `first` */
	uint64_t committed;	/* all entries up to this seq are known to be committed */
	/* True if the node has lost no line after `last`, and no entry after `committed`. Every
	 * entry that this node has acknowledged is then either in the surviving tail, or is before
	 * `first` and can be copied from a peer. */
	bool is_complete;
};

/* Finds the surviving tail, and describes it in OUT. Scans all segments in the directory LOGS, and
 * reads the file WATERMARK in the directory ROOT. Fails with IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_surviving_tail_find(struct ary_dir *root, struct ary_dir *logs,
						       struct ary_surviving_tail *out,
						       struct ary_error *err);

/* Durably writes the file KEPT, before this node's segments are replaced by a copy that has all
 * entries up to seq HEAD. KEPT gets these entries of TAIL:
 * - the entries after HEAD;
 * - all entries that are not known to be committed;
 * - at least the last entry, because a peer may have it without knowing that it is committed.
 * Sets *FIRST_OUT to the first seq in KEPT. If a compaction has dropped the last entry, *FIRST_OUT
 * is the seq after that entry, and KEPT only says how far any copy must reach.
 * Fails with NO_SPACE, NO_MEMORY or IO. An entry that can no longer be read causes IO. */
ARY_MUST_CHECK enum ary_status ary_surviving_tail_keep(struct ary_dir *root, struct ary_dir *logs,
						       const struct ary_surviving_tail *tail,
						       uint64_t head, uint64_t *first_out,
						       struct ary_error *err);

#endif
