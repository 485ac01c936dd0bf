/* SPDX-License-Identifier: MIT */
/* The state of the compactor, private to this folder. */
#ifndef ARY_STORE_COMPACTION_COMPACTOR_PRIVATE_H
#define ARY_STORE_COMPACTION_COMPACTOR_PRIVATE_H

#include "store/compaction/compactor.h"
#include "store/core/rate_limit.h"

/* The compaction thread, and the requests that wait for it. */
struct ary_compactor {
	struct ary_thread thread;
	struct ary_pacer pacer; /* limits the I/O rate; stopping the pacer cancels the compaction */
	bool has_unreadable;	/* a merge could not read a segment. Compaction thread only. */
	/* High 32 bits: the number of the active segment. Low 32 bits: how many full blocks that
	 * segment has, each of which needs a table in the history's key index. Commit thread
	 * only. */
	uint64_t active_block;
	/* The replicated seq after the last run that picked no segment. Commit thread only. */
	uint64_t replicated_seq;
	/* The level for which the last run was to free space, if that was in vain; else AMPLE. */
	_Atomic enum ary_space_level futile_level;
	struct { /* see periodic.h */
		_Atomic uint64_t since_ms;
		_Atomic uint64_t tried_ms;
		uint64_t warned_ms; /* compaction thread only */
		_Atomic bool is_started;
	} periodic;
	struct ary_mutex lock; /* guards all fields below, except the atomic counters */
	struct ary_cond work;  /* signalled when a run begins, and to end the thread */
	struct ary_compaction_request *waiting; /* requests for the current or the next run */
	/* requests that were waiting when the current run was cancelled */
	struct ary_compaction_request *cancelled_waiting;
	size_t waiting_count; /* requests in `waiting` and `cancelled_waiting` together */
	enum ary_compaction_effort effort;	/* of the current run, if the report is RUNNING */
	enum ary_compaction_effort next_effort; /* of the run that is scheduled next, or NONE */
	bool cancelled;				/* the current run was cancelled by a request */
	_Atomic bool stopping; /* atomic, since the SNAPSHOT writer reads it without the lock */
	struct ary_compaction_report report;
	/* Reports of earlier runs: a ring buffer, indexed by run number. NULL: no earlier run, or
	 * no memory. */
	struct ary_compaction_report *old_reports;
	uint64_t started_seq;	       /* the last seq when the current run began */
	uint64_t started_ns;	       /* when the current run began */
	uint64_t ended_ns;	       /* when the last run ended */
	uint64_t ended_capacity_bytes; /* the capacity of the disk then */
	/* see ary_compactor_constrain */
	_Atomic uint64_t merge_bytes_max;
	_Atomic enum ary_space_level directory_level;
	_Atomic uint64_t scanned_bytes;
	_Atomic uint64_t written_bytes;
	_Atomic uint64_t records_kept;
	_Atomic uint64_t records_dropped;
};

#endif
