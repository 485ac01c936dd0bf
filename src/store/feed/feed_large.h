/* SPDX-License-Identifier: MIT */
/* A large value whose parts a feed is emitting, before its Set.
 *
 * Threads: that of the feed. */
#ifndef ARY_STORE_FEED_FEED_LARGE_H
#define ARY_STORE_FEED_FEED_LARGE_H

#include "base/bytes.h"
#include "log/record.h"
#include "store/feed/part_pins.h"

struct ary_feed_large {
	struct ary_upload *upload;	 /* of a current value; holds a reference, or is NULL */
	struct ary_pinned_value *pinned; /* of a replaced value; owned, or NULL */
	uint64_t part;			 /* number of the next part */
	bool is_fetched;		 /* `line` and `record` already have the next part */
	struct ary_record_large large;
	struct ary_buf set;  /* the line of the Set */
	struct ary_buf line; /* the log line of the part that the feed emitted last */
	struct ary_buf scratch;
	struct ary_record record; /* the line emitted last, decoded */
};

bool ary_feed_large_has_value(const struct ary_feed_large *large);

/* Releases the value, and keeps the buffers. */
void ary_feed_large_end(struct ary_feed_large *large);

/* Frees the buffers that can be read again, and keeps the value. */
void ary_feed_large_free_buffers(struct ary_feed_large *large);

/* Reads the next part into `line` and `record`. CORRUPT, IO, NO_MEMORY, WOULD_BLOCK. */
ARY_MUST_CHECK enum ary_status ary_feed_large_read_part(struct ary_feed_large *large,
							bool may_block, struct ary_error *err);

#endif
