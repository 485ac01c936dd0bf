/* SPDX-License-Identifier: MIT */
/* The state of the Raft log, for the files of this folder. */
#ifndef ARY_STORE_RAFTLOG_RAFT_LOG_PRIVATE_H
#define ARY_STORE_RAFTLOG_RAFT_LOG_PRIVATE_H

#include "store/commit/append.h"
#include "store/raftlog/raft_log.h"

/* The end of the log of a store that several machines share; see raft_log.h. */
struct ary_raft_log {
	uint64_t offset;      /* in the active log: records from here on are not in the index */
	struct ary_buf terms; /* of struct ary_term_run, in order */
	struct ary_members members;
	struct ary_members next; /* uncommitted, found by the open; see struct ary_replicated_log */
	uint64_t next_seq;
	struct ary_upload *uploads; /* that records to come may name; held, and linked by
				     * due_next */
	struct ary_buf dropped;	    /* seqs of uploads whose Drop records are still to be written */
	size_t dropped_in_group; /* so many bytes of it have their records in the present group */
	uint64_t loaded_seq; /* the last one that the open applied; 0: this node has led since */
};

#endif
