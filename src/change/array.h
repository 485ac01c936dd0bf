/* SPDX-License-Identifier: MIT */
/* Reads the changes of a batch from its JSON text, one after the other:
 *
 *     [{"cmd":"Set","key":"a","value":"1","if_seq":0},{"cmd":"Check","key":"b","if_seq":17}]
 *
 * A change has the same fields as a line. Unknown ones are refused, because a mistyped `if_seq`
 * must not be ignored.
 *
 * Threads: everything here works on the caller's own memory. Only one change at a time is in the
 * memory of the JSON library. */
#ifndef ARY_CHANGE_ARRAY_H
#define ARY_CHANGE_ARRAY_H

#include "change/change.h"

/* A text that is being read. */
struct ary_change_array {
	struct ary_bytes rest;	 /* set by the caller to the whole text; borrowed */
	struct ary_buf *scratch; /* set by the caller; has room for as many bytes as the text */
	bool has_begun;		 /* private */
};

/* Reads the next change, whose views borrow from `scratch`. *END_OUT: there is none, and the text
 * ends as it must.
 * CORRUPT: this change is malformed, or there is no array; the text says how. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_change_array_next(struct ary_change_array *array,
						     struct ary_change *out, bool *end_out,
						     struct ary_error *err);

#endif
