/* SPDX-License-Identifier: MIT */
/* The state of the Raft log, for the files of this folder. */
#ifndef ARY_STORE_RAFTLOG_RAFT_LOG_PRIVATE_H
#define ARY_STORE_RAFTLOG_RAFT_LOG_PRIVATE_H

#include "store/raftlog/raft_log.h"

/* The in-memory state of a replicated store's Raft log; see raft_log.h. */
struct ary_raft_log {
	/* offset in the active segment of the first record that is not yet applied */
	uint64_t offset;
	struct ary_buf terms; /* array of struct ary_term_run, in order */
	/* The first seq of the segments that have every entry; 0: not known. It is valid while the
	 * segment table's `generation` equals `whole_generation`. */
	uint64_t whole_seq;
	uint64_t whole_generation;
	uint64_t replicated_seq;
	uint64_t awaited_seq;
	uint64_t compact_seq; /* see ary_raft_log_compact_at; 0: no compaction waits */
	struct ary_members members;
	/* the uncommitted Members record with `next_seq`, found when the store was opened */
	struct ary_members next;
	uint64_t next_seq;
	/* The unfinished uploads, to which later records may refer. The list is linked by
	 * `due_next`, and holds a reference to each upload. */
	struct ary_upload *uploads;
	/* the seqs of abandoned uploads whose Drop records are still to be written */
	struct ary_buf dropped;
	/* how many bytes of `dropped` have their Drop records in the current group */
	size_t dropped_in_group;
	/* The last seq that was applied when the store was opened. When this node first becomes the
	 * leader, it recomputes the monotonic expiry times of the values up to this seq, and sets
	 * this to 0. */
	uint64_t loaded_seq;
};

#endif
