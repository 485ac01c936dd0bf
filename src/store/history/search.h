/* SPDX-License-Identifier: MIT */
/* Searches the segments and the archive: for the lines of given keys, and for a change by its time
 * or seq.
 *
 * Threads: one at a time. */
#ifndef ARY_STORE_HISTORY_SEARCH_H
#define ARY_STORE_HISTORY_SEARCH_H

#include "index/index.h"
#include "store/history/sources.h"

/* Visits the Set, Rm and Expire lines of KEYS, up to seq LAST. For each key it visits at least the
 * newest WANTED lines. With WANTED 1 the caller asks only for the state at LAST, so a key that had
 * no value then may get no visit. Lines come in any order, and may come twice. CORRUPT, IO,
 * NO_MEMORY, SHUTDOWN, or the error of VISIT, which must not be CORRUPT or IO. */
ARY_MUST_CHECK enum ary_status ary_history_search(struct ary_history_files *files,
						  struct ary_index *keys, uint64_t last,
						  size_t wanted, ary_history_visit visit,
						  void *context, struct ary_error *err);

/* Seq, time and batch of a change, without key and value. All zero: no change was found. */
struct ary_history_stamp {
	uint64_t seq;
	uint64_t time_ms;
	uint64_t batch;
};

/* Finds the last change that is not later than TIME_MS. The clock may have been set back, so
 * earlier changes may have a later time. CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_search_time(struct ary_history_files *files,
						       uint64_t time_ms,
						       struct ary_history_stamp *out,
						       struct ary_error *err);

/* A search for changes that are out of time order, because the clock was set back after them. */
struct ary_history_disorder {
	/* Input: find changes with a seq up to `last`, and a time after `after_ms` and up to
	 * `until_ms`. */
	uint64_t last;
	uint64_t after_ms;
	uint64_t until_ms;
	/* The result; 0: no such change was found. */
	uint64_t first;	    /* the lowest seq of the out-of-order changes */
	uint64_t latest_ms; /* upper bound for the times of the out-of-order changes */
};

/* Finds the out-of-order changes that DISORDER describes, and fills in its result. CORRUPT, IO,
 * NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_search_disorder(struct ary_history_files *files,
							   struct ary_history_disorder *disorder,
							   struct ary_error *err);

/* Finds the last change whose seq is at most SEQ. CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_search_seq(struct ary_history_files *files, uint64_t seq,
						      struct ary_history_stamp *out,
						      struct ary_error *err);

/* Finds the first change whose seq is above SEQ. CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_search_after(struct ary_history_files *files,
							uint64_t seq, struct ary_history_stamp *out,
							struct ary_error *err);

#endif
