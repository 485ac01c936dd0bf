/* SPDX-License-Identifier: MIT */
/* A range of keys in byte order, between two bounds. */
#ifndef ARY_INDEX_KEY_RANGE_H
#define ARY_INDEX_KEY_RANGE_H

#include <stdbool.h>

#include "base/bytes.h"

/* The keys >= `from` (> `from` if `after`) and < `to`. An empty `from` or `to` is unbounded. With
 * `reverse`, the keys are visited in descending order. Borrows `from` and `to`. */
struct ary_key_range {
	struct ary_bytes from;
	bool after;
	struct ary_bytes to;
	bool reverse;
};

#endif
