/* SPDX-License-Identifier: MIT */
/* Writes the lines that a feed has and no log: its Mark and its Reset. change/change.h reads them.
 * Pure functions.
 *
 * Threads: any. */
#ifndef ARY_CHANGE_FEED_LINE_H
#define ARY_CHANGE_FEED_LINE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"

/* The reader has the state of the store at `seq`. */
struct ary_feed_mark {
	uint64_t seq; /* 0: the store is empty; a log has no such Mark */
	uint64_t time_ms;
	uint64_t store;	       /* see ary_store_id; 0: the Mark does not say it */
	bool is_partial;       /* without the keys that the reader may not read */
	bool has_elsewhere;    /* without the keys that live in other stores */
	bool has_old_order;    /* `elsewhere` comes last, as in backups of earlier versions */
	struct ary_bytes next; /* of a page of an undo: what gets the next one, without characters
				* that need an escape. Empty: there is none */
};

/* Appends the line of MARK to OUT, newline included. False: out of memory, and OUT is unchanged. */
ARY_MUST_CHECK bool ary_feed_line_mark(const struct ary_feed_mark *mark, struct ary_buf *out);

/* As ary_feed_line_mark, for a Reset. PREFIX may be any bytes, also none. */
ARY_MUST_CHECK bool ary_feed_line_reset(struct ary_bytes prefix, uint64_t time_ms,
					struct ary_buf *out);

#endif
