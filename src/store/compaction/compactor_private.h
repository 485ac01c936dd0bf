/* SPDX-License-Identifier: MIT */
/* The state of the compactor, for the files of this folder. */
#ifndef ARY_STORE_COMPACTION_COMPACTOR_PRIVATE_H
#define ARY_STORE_COMPACTION_COMPACTOR_PRIVATE_H

#include "store/compaction/compactor.h"
#include "store/core/rate_limit.h"

/* How many unreadable logs are remembered. */
enum { ARY_UNREADABLE_MAX = 16 };

/* The compaction thread, and the requests that wait for it. */
struct ary_compactor {
	struct ary_thread thread;
	struct ary_pacer pacer;			 /* stopped: the current run is cancelled */
	uint32_t unreadable[ARY_UNREADABLE_MAX]; /* the thread's own: slots of logs that a merge
						  * could not read */
	size_t unreadable_count;
	uint64_t active_block; /* the commit thread's own: the number of the active log, and how
				    * many blocks it has for readers of the past */
	struct ary_mutex lock; /* guards all that follows, except the atomic counters */
	struct ary_cond work;  /* signalled when a run begins, and to end the thread */
	struct ary_compaction_request *waiting; /* for the current run, or for the next one */
	struct ary_compaction_request *cancelled_waiting; /* were waiting when the current run was
						 * cancelled */
	size_t waiting_count;				  /* of both lists */
	enum ary_compaction_effort effort;	/* of the current run, if the report is RUNNING */
	enum ary_compaction_effort next_effort; /* of the run that follows it, or NONE */
	bool cancelled;				/* the current run was cancelled by a request */
	_Atomic bool stopping; /* the writer of SNAPSHOT reads it without the lock */
	struct ary_compaction_report report;
	/* a ring, by run number; NULL: none, or no memory */
	struct ary_compaction_report *old_reports;
	uint64_t started_seq; /* of the last record when the current run began */
	uint64_t started_ns;  /* when the current run began */
	uint64_t retry_ns;    /* after a failure, no compaction starts by itself
						 * before this */
	_Atomic uint64_t scanned_bytes;
	_Atomic uint64_t written_bytes;
	_Atomic uint64_t records_kept;
	_Atomic uint64_t records_dropped;
};

#endif
