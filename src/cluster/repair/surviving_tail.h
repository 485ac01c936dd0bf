/* SPDX-License-Identifier: MIT */
/* What the damaged logs of a machine in a cluster still have. The other machines have the rest, but
 * they may lack its last records, and perhaps this machine has helped to commit these. So it keeps
 * them in the file KEPT while it copies another machine's store, and adds them to the copy.
 *
 * KEPT has the lines of data that follow the copy, and all that are not known to be committed,
 * without gaps. A Seal ends it. Its seq says how far any copy must go, because an interrupted one
 * is made anew. If the disk has no room for the file, the machine copies the logs of the leader
 * only.
 *
 * When the copy is complete, a Mark says that all of it is committed. Then come the lines of KEPT
 * that the copy lacks. They are not committed: if the leader has others, it lets the machine cut
 * them off. Only Term lines say to which term the lines after them belong. So nothing is added if
 * another machine has led in the meantime, and the cluster has committed other lines in the place
 * of those in KEPT. This shows in the Terms that both have.
 *
 * In two cases the machine cannot know whether it still has all lines that it has confirmed. Then
 * it gets a new number, and the leader replaces the old member by it:
 * - There is a sign that more lines came after the last intact one: a higher seq in any other line
 *   or in WATERMARK, or a WATERMARK that confirms more bytes.
 * - A line is missing after the last one that is known to be committed.
 *
 * Threads: one at a time. The caller has locked the store. Memory: 18 MiB. */
#ifndef ARY_CLUSTER_REPAIR_SURVIVING_TAIL_H
#define ARY_CLUSTER_REPAIR_SURVIVING_TAIL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "env/env.h"

struct ary_surviving_tail {
	uint64_t first;		/* all records of data from this seq on are there; 0: none are */
	uint64_t last;		/* the last one */
	uint64_t first_segment; /* the log that has `first` */
	uint64_t committed;	/* all records up to this seq are known to be committed */
	/* With a copy of all records before `first`, this machine has all that it has confirmed. So
	 * nothing came after `last`, and no record after `committed` is missing. */
	bool is_complete;
};

/* Reads all of LOGS, the folder beside the files of ROOT. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_surviving_tail_find(struct ary_dir *root, struct ary_dir *logs,
						       struct ary_surviving_tail *out,
						       struct ary_error *err);

/* Stores in KEPT, durably, what is to be added to a copy that has all records up to seq HEAD. The
 * file has all records that are not known to be committed, and at least the last one, as another
 * machine may have that without knowing that it is committed. *FIRST_OUT is the seq of the first
 * one. If a compaction has dropped the last one, it is the seq after that, and the file only says
 * how much must be in any copy. IO: also if a record cannot be read any more. NO_SPACE,
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_surviving_tail_keep(struct ary_dir *root, struct ary_dir *logs,
						       const struct ary_surviving_tail *tail,
						       uint64_t head, uint64_t *first_out,
						       struct ary_error *err);

#endif
