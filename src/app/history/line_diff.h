/* SPDX-License-Identifier: MIT */
/* Myers' O(ND) line diff of two texts, in the unified format of `git diff`. Pure function.
 *
 * Limits: a text is shorter than 2 GiB. Memory is 5 bytes a line and at most 8 MiB, besides the
 * output. If more than ARY_LINE_DIFF_EDITS_MAX lines differ, or the search exceeds its budget of
 * work, all lines from the first difference to the last count as replaced. */
#ifndef ARY_APP_HISTORY_LINE_DIFF_H
#define ARY_APP_HISTORY_LINE_DIFF_H

#include "base/bytes.h"

enum { ARY_LINE_DIFF_EDITS_MAX = 2000 };

/* Appends the hunks that turn OLD into NEW to OUT, with three lines of context. Appends nothing if
 * the texts are equal. Each line of the output ends with a newline. If neither text has a newline,
 * the output is only "-OLD" and "+NEW". False: out of memory. */
ARY_MUST_CHECK bool ary_line_diff_append(struct ary_bytes old, struct ary_bytes new,
					 struct ary_buf *out);

#endif
