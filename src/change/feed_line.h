/* SPDX-License-Identifier: MIT */
/* Encodes the two control lines that a change feed makes itself, and does not copy from the log. A
 * Reset begins a snapshot of the keys with a prefix. A Mark says that the client has caught up.
 * change/change.h parses both. Pure functions.
 *
 * Threads: any. */
#ifndef ARY_CHANGE_FEED_LINE_H
#define ARY_CHANGE_FEED_LINE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"

/* What the command backup adds to a Mark that it saves. 0: omitted from the line. */
struct ary_feed_position {
	uint64_t series; /* the random ID of the folder's series of backups */
	uint64_t offset; /* of the Mark in its file, so that a missing line shows */
};

/* The Mark of a feed: says that the client now has the state of the store at `seq`. */
struct ary_feed_mark {
	uint64_t seq; /* 0: the store is empty; a Mark in the log never has seq 0 */
	uint64_t time_ms;
	uint64_t timeline;  /* the ID of the timeline that has `seq`; 0: omitted */
	uint64_t store;	    /* the store's id; 0: omitted from the line */
	bool is_partial;    /* the feed omits keys, for lack of permission or of history */
	bool has_elsewhere; /* the feed omits keys that other shards own */
	bool has_old_order; /* put the field `elsewhere` after `cmd`, as earlier versions did */
	/* in a paged undo: the cursor of the next page, written without JSON escaping. Empty: there
	 * is no next page */
	struct ary_bytes next;
	struct ary_feed_position position;
};

/* Appends the line of MARK to OUT, newline included. False: out of memory, and OUT is unchanged. */
ARY_MUST_CHECK bool ary_feed_line_mark(const struct ary_feed_mark *mark, struct ary_buf *out);

/* Appends LINE to OUT, with POSITION and a new checksum. LINE is an intact Mark of a feed. Keeps
 * all its fields, also those of a later version. False: out of memory, and OUT is unchanged. */
ARY_MUST_CHECK bool ary_feed_line_add_position(struct ary_bytes line,
					       struct ary_feed_position position,
					       struct ary_buf *out);

/* Appends a Reset line for PREFIX to OUT, newline included. PREFIX may be any bytes, or empty.
 * False: out of memory, and OUT is unchanged. */
ARY_MUST_CHECK bool ary_feed_line_reset(struct ary_bytes prefix, uint64_t time_ms,
					struct ary_buf *out);

/* Whether LINE, of a feed, has the command NAME, such as "Mark". Reads only up to that member, so
 * it is cheap for a long line. A member `cmd` of the metadata does not count. */
bool ary_feed_line_is(struct ary_bytes line, const char *name);

#endif
