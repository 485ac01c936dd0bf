/* SPDX-License-Identifier: MIT */
/* A set of prefixes. A byte string is within the set if it begins with one of them.
 *
 * The prefixes are in byte order, and none begins with another one, so the longer one of two such
 * prefixes is left out.
 * Threads: any may read a set that nobody changes. */
#ifndef ARY_BASE_PREFIX_SET_H
#define ARY_BASE_PREFIX_SET_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"

struct ary_prefix {
	struct ary_buf text;
	struct ary_buf range_end; /* see ary_bytes_prefix_end */
};

/* All zero is the empty set. */
struct ary_prefixes {
	struct ary_prefix *items; /* owned */
	size_t count;
	size_t capacity;
};

/* Adds a copy of PREFIX. An empty one stands for all byte strings. False: out of memory, and the
 * set is as it was. */
ARY_MUST_CHECK bool ary_prefixes_add(struct ary_prefixes *set, struct ary_bytes prefix);

/* Frees the prefixes; SET is then empty and can be used again. */
void ary_prefixes_release(struct ary_prefixes *set);

/* Whether BYTES are within SET. If so, everything that begins with BYTES is, too. */
bool ary_prefixes_contain(const struct ary_prefixes *set, struct ary_bytes bytes);

/* Whether anything that begins with PREFIX is within SET. */
bool ary_prefixes_overlap(const struct ary_prefixes *set, struct ary_bytes prefix);

/* Finds the next part of SET that begins with PREFIX, as a prefix of its own. *AT is 0 before the
 * first call. Returns false after the last part. *OUT borrows from SET or PREFIX. */
bool ary_prefixes_next_below(const struct ary_prefixes *set, struct ary_bytes prefix, size_t *at,
			     struct ary_bytes *out);

bool ary_prefixes_equal(const struct ary_prefixes *a, const struct ary_prefixes *b);

#endif
