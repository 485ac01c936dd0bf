/* SPDX-License-Identifier: MIT */
/* Searches the segments and the archive for a change, by its time or seq.
 *
 * Threads: one at a time. */
#ifndef ARY_STORE_HISTORY_SEARCH_H
#define ARY_STORE_HISTORY_SEARCH_H

#include "store/history/sources.h"

/* Seq, time and batch of a change, without key and value. All zero: no change was found. */
struct ary_history_stamp {
	uint64_t seq;
	uint64_t time_ms;
	uint64_t batch;
};

/* Finds the change with the highest seq among those with a time up to TIME_MS. If the clock was set
 * back, changes with a lower seq may still have a time after TIME_MS. Fails with CORRUPT, IO,
 * NO_MEMORY or SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_search_time(struct ary_history_files *files,
						       uint64_t time_ms,
						       struct ary_history_stamp *out,
						       struct ary_error *err);

/* A search for changes that are out of time order, because the clock was set back after them. */
struct ary_history_disorder {
	/* The input. The search covers the changes whose seq is at most `last`, and whose time is
	 * in the interval (`after_ms`, `until_ms`]. */
	uint64_t last;
	uint64_t after_ms;
	uint64_t until_ms;
	/* The results. They are 0 if no out-of-order change was found. */
	uint64_t first;	    /* the lowest seq of the out-of-order changes */
	uint64_t latest_ms; /* upper bound for the times of the out-of-order changes */
};

/* Finds changes that are out of time order because the clock was set back, within the bounds in
 * DISORDER. Sets `first` and `latest_ms` of DISORDER. May fail with CORRUPT, IO, NO_MEMORY or
 * SHUTDOWN. */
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
