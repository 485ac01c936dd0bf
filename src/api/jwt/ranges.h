/* SPDX-License-Identifier: MIT */
/* Brace expansion over the texts of a JWT. It shortens a list that is sent together with that JWT:
 * the two would not fit into the headers of one request if both spelled out 200 groups.
 *
 * Sender and receiver number the same *segments*, from 0: those of each array in the payload, in
 * the order of the arrays, and sorted within an array. An *item* of a list begins with a comma or a
 * space. `,teams/{3-5}/` stands for three items, with the segments 3, 4 and 5.
 *
 * The JWT is not verified here. A list means only what its sender could have spelled out.
 * Threads: any, each with its own struct ary_ranges. */
#ifndef ARY_API_JWT_RANGES_H
#define ARY_API_JWT_RANGES_H

#include "base/bytes.h"
#include "base/status.h"

/* The limits of an expanded list. */
enum { ARY_RANGES_ITEMS_MAX = 2048, ARY_RANGES_BYTES_MAX = 256 * 1024 };

struct ary_ranges {
	struct ary_buf text;	    /* all segments, each with a `/` after it */
	struct ary_bytes *segments; /* owned; each borrows from `text` */
	size_t count;
	uint32_t checksum; /* of `text`: tells whether two parties have the same segments */
};

/* Reads the segments of TOKEN. A token that is not a JWT has none. Release RANGES also after a
 * failure. False: out of memory. */
ARY_MUST_CHECK bool ary_ranges_init(struct ary_ranges *ranges, struct ary_bytes token);

void ary_ranges_release(struct ary_ranges *ranges);

/* Appends LIST, which has no braces, to OUT, with ranges where they apply. The items keep their
 * order only if IS_ORDERED. False: out of memory. */
ARY_MUST_CHECK bool ary_ranges_shorten(const struct ary_ranges *ranges, struct ary_bytes list,
				       bool is_ordered, struct ary_buf *out);

/* Writes LIST to the empty OUT, with its ranges expanded. Fails with INVALID for a wrong range,
 * with TOO_LARGE or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_ranges_expand(const struct ary_ranges *ranges,
						 struct ary_bytes list, struct ary_buf *out);

#endif
