/* SPDX-License-Identifier: MIT */
/* Keeps the newest of the lines that it is given, in any order. A line that is in two files counts
 * once.
 *
 * Threads: one at a time. Memory: 48 bytes for each wanted line. */
#ifndef ARY_STORE_HISTORY_NEWEST_H
#define ARY_STORE_HISTORY_NEWEST_H

#include "store/history/sources.h"

struct ary_newest_line {
	uint64_t seq;
	struct ary_location location;
};

/* Set `wanted`, and zero the rest. */
struct ary_newest {
	size_t wanted;
	/* Has room for twice `wanted`. The older half is dropped when it is full. Owned. */
	struct ary_newest_line *items;
	size_t count;
	bool is_sorted;
	uint64_t floor; /* no line up to this seq is among the newest */
};

/* An ary_history_visit whose context is a struct ary_newest. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_newest_add(void *newest, const struct ary_history_line *line,
					      struct ary_error *err);

/* Sorts the lines newest first, keeps at most `wanted`, and raises `floor`. */
void ary_newest_sort(struct ary_newest *newest);

void ary_newest_release(struct ary_newest *newest);

#endif
