/* SPDX-License-Identifier: MIT */
/* The log of a prefix: every kept change of its keys, newest first, in pages.
 *
 * The seqs of the files overlap, so this is a k-way merge. Each file is read backwards, in short
 * steps. The next step is for the file that may have the newest unread change. A page ends when it
 * is full, or after a fixed amount of reading. So it may be short or empty, and not be the last.
 *
 * Left out are the keys that another shard owns, and the copies that a migration has written.
 *
 * Threads: as history.h. Memory: that of lookup.h and newest.h, and 24 bytes for each file. */
#ifndef ARY_STORE_HISTORY_PREFIX_LOG_H
#define ARY_STORE_HISTORY_PREFIX_LOG_H

#include "store/history/history.h"
#include "store/history/lookup.h"

/* The changes whose seq is in (`after_seq`, `last_seq`], and whose time is in (`after_ms`,
 * `last_ms`]. A change is judged by its own time, so a clock that was set back hides none. */
struct ary_prefix_log_range {
	uint64_t after_seq;
	uint64_t last_seq;
	uint64_t after_ms;
	uint64_t last_ms;
};

/* Sets *OUT to the changes after SINCE, up to UNTIL. Both may be NULL. INVALID if the store has
 * not reached the revision SINCE. Also fails as ary_history_search_seq. */
ARY_MUST_CHECK enum ary_status ary_prefix_log_resolve(struct ary_history *history,
						      const struct ary_point_in_time *since,
						      const struct ary_point_in_time *until,
						      struct ary_prefix_log_range *out,
						      struct ary_error *err);

/* Why a log may lack changes of its range. */
enum ary_log_gap_reason {
	ARY_LOG_GAP_RETENTION,
	ARY_LOG_GAP_EXCEPTED,
	ARY_LOG_GAP_RESTORED,
	ARY_LOG_GAP_MOVED,
	ARY_LOG_GAP_ELSEWHERE,
	ARY_LOG_GAP_PERMISSION,
	ARY_LOG_GAP_REASONS,
};

struct ary_log_gap {
	enum ary_log_gap_reason reason;
	/* The changes after `seq` and `time_ms` are known. A `seq` of 0: the gap has no end. Only
	 * EXCEPTED has a `prefix`. */
	struct ary_horizon end;
};

struct ary_prefix_log_page {
	struct ary_history_keys keys;
	struct ary_bytes by; /* only the changes of this writer; empty: all */
	size_t limit;
	/* Afterwards, this is the range of the next page. */
	struct ary_prefix_log_range range;
	/* Gets each change, and sets *IS_FULL_OUT if the page should end after it. RECORD is as for
	 * ary_history_version_visit. These two return false if out of memory. */
	bool (*add_change)(void *context, const struct ary_record *record, bool *is_full_out);
	bool (*add_gap)(void *context, const struct ary_log_gap *gap);
	void *context;
	bool has_more; /* result */
};

/* Reads PAGE. Afterwards, ary_history_since says where the history of its keys begins. Fails with
 * CORRUPT, IO, NO_MEMORY or SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_prefix_log_read(struct ary_history *history,
						   struct ary_prefix_log_page *page,
						   struct ary_error *err);

#endif
