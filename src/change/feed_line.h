/* SPDX-License-Identifier: MIT */
/* Encodes the two control lines of a change feed, which do not come from the log: its Mark and its
 * Reset. change/change.h parses them. Pure functions.
 *
 * Threads: any. */
#ifndef ARY_CHANGE_FEED_LINE_H
#define ARY_CHANGE_FEED_LINE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"

/* The Mark of a feed: says that the client now has the state of the store at `seq`. */
struct ary_feed_mark {
	uint64_t seq; /* 0: the store is empty; a Mark in the log never has seq 0 */
	uint64_t time_ms;
	uint64_t store;	    /* see ary_store_id; 0: omitted from the line */
	bool is_partial;    /* the feed omits keys that the client may not read */
	bool has_elsewhere; /* the feed omits keys that other shards own */
	bool has_old_order; /* writes `elsewhere` last, as in backups of earlier versions */
	/* paged undo: the cursor of the next page, which must need no JSON escapes. Empty: there is
	 * no next page */
	struct ary_bytes next;
};

/* Appends the line of MARK to OUT, newline included. False: out of memory, and OUT is unchanged. */
ARY_MUST_CHECK bool ary_feed_line_mark(const struct ary_feed_mark *mark, struct ary_buf *out);

/* As ary_feed_line_mark, for a Reset. PREFIX may be any bytes, or empty. */
ARY_MUST_CHECK bool ary_feed_line_reset(struct ary_bytes prefix, uint64_t time_ms,
					struct ary_buf *out);

#endif
