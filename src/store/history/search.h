/* SPDX-License-Identifier: MIT */
/* Finds the lines of some keys in the files of the past, and moments by their time.
 *
 * Threads: one at a time. */
#ifndef ARY_STORE_HISTORY_SEARCH_H
#define ARY_STORE_HISTORY_SEARCH_H

#include "index/index.h"
#include "store/history/sources.h"

/* Visits Set, Rm and Expire lines of the keys in KEYS whose seq is at most LAST: of each key at
 * least the newest WANTED ones. If WANTED is 1, only the state at LAST counts: a key without a
 * value may get no line. They come in any order, and a line may come twice. CORRUPT, IO,
 * NO_MEMORY, SHUTDOWN, or what VISIT returned, which must not be CORRUPT or IO. */
ARY_MUST_CHECK enum ary_status ary_history_search(struct ary_history_files *files,
						  struct ary_index *keys, uint64_t last,
						  size_t wanted, ary_history_visit visit,
						  void *context, struct ary_error *err);

/* A change, without what it does. All zero: there is none. */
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

/* Changes that have a later time than one that came after them. */
struct ary_history_disorder {
	/* Wanted are those up to this seq, with a time in this range. */
	uint64_t last;
	uint64_t after_ms;
	uint64_t until_ms;
	/* The result; 0: there is none. */
	uint64_t first;	    /* the lowest seq */
	uint64_t latest_ms; /* none has a later time */
};

/* Fills in the result of DISORDER. CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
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
