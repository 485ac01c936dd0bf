/* SPDX-License-Identifier: MIT */
/* Parses the JSON array of an atomic batch, one change at a time:
 *
 *     [{"cmd":"Set","key":"a","value":"1","if_seq":0},{"cmd":"Check","key":"b","if_seq":17}]
 *
 * Each element has the same fields as a line of an import (change.h). Unknown fields are refused,
 * because a mistyped `if_seq` must not be ignored.
 *
 * Threads: all functions here work on the caller's own memory. Limits: an element that takes the
 * slow path (plain_line.h) is also in jansson's memory, while it is parsed. */
#ifndef ARY_CHANGE_ARRAY_H
#define ARY_CHANGE_ARRAY_H

#include "change/change.h"

/* An iterator over the JSON text of a batch. */
struct ary_change_array {
	struct ary_bytes rest;	 /* set by the caller to the whole text; borrowed */
	struct ary_buf *scratch; /* set by the caller; at least as large as the text */
	/* Optional: called before the slow path. The fast path may have written to the unused part
	 * of SCRATCH, and jansson will need as much memory twice. */
	void (*discard_unused)(struct ary_buf *scratch);
	bool has_begun; /* private */
};

/* Parses the next change, whose views borrow from `scratch`. Sets *END_OUT if there are no more
 * changes and the array ends properly.
 * CORRUPT if this change is malformed or the text is not an array; ERR says how. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_change_array_next(struct ary_change_array *array,
						     struct ary_change *out, bool *end_out,
						     struct ary_error *err);

#endif
