/* SPDX-License-Identifier: MIT */
/* The state of the compactor, private to this folder. */
#ifndef ARY_STORE_COMPACTION_COMPACTOR_PRIVATE_H
#define ARY_STORE_COMPACTION_COMPACTOR_PRIVATE_H

#include "store/compaction/compactor.h"
#include "store/compaction/retired.h"
#include "store/core/rate_limit.h"

/* How many unreadable segments the compactor remembers. */
enum { ARY_UNREADABLE_MAX = 16 };

/* The compaction thread, and the requests that wait for it. */
struct ary_compactor {
	struct ary_thread thread;
	struct ary_pacer pacer; /* limits the I/O rate; stopping the pacer cancels the compaction */
	/* The segments that a merge could not read, by their slots in the segment table. Compaction
	 * thread only. */
	uint32_t unreadable[ARY_UNREADABLE_MAX];
	size_t unreadable_count;
	struct ary_retired retired;
	/* High 32 bits: the number of the active segment. Low 32 bits: how many full blocks that
	 * segment has, each of which needs a table in the history's key index. Commit thread
	 * only. */
	uint64_t active_block;
	/* The replicated seq after the last run that picked no segment. Commit thread only. */
	uint64_t replicated_seq;
	/* After an urgent run in vain, no write stalls before this time. Commit thread only. */
	uint64_t futile_until_ns;
	/* See ary_trigger_hasten. Only the commit thread changes these. */
	bool is_hastened;	   /* the current run */
	bool was_hastened_in_vain; /* the last run */
	_Atomic bool purges_tombstones;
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
	uint64_t started_seq; /* the last seq when the current run began */
	uint64_t started_ns;  /* when the current run began */
	uint64_t ended_ns;    /* when the last run ended */
	/* see ary_compactor_constrain */
	_Atomic uint64_t merge_bytes_max;
	_Atomic bool lacks_room;
	_Atomic uint64_t scanned_bytes;
	_Atomic uint64_t written_bytes;
	_Atomic uint64_t records_kept;
	_Atomic uint64_t records_dropped;
};

#endif
