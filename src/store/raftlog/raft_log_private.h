/* SPDX-License-Identifier: MIT */
/* The state of the Raft log, for the files of this folder. */
#ifndef ARY_STORE_RAFTLOG_RAFT_LOG_PRIVATE_H
#define ARY_STORE_RAFTLOG_RAFT_LOG_PRIVATE_H

#include "store/raftlog/raft_log.h"

/* The in-memory state of a replicated store's Raft log; see raft_log.h. */
struct ary_raft_log {
	uint64_t offset;      /* in the active segment: the first record not yet applied */
	struct ary_buf terms; /* array of struct ary_term_run, in order */
	struct ary_members members;
	struct ary_members next; /* uncommitted membership that the open found at `next_seq` */
	uint64_t next_seq;
	/* unfinished uploads, to which later records may refer; held, and linked by `due_next` */
	struct ary_upload *uploads;
	struct ary_buf dropped;	 /* seqs of uploads whose Drop records are still to be written */
	size_t dropped_in_group; /* bytes of `dropped` whose records are in the current group */
	/* the last seq that the open applied; 0 once this node has been leader */
	uint64_t loaded_seq;
};

#endif
