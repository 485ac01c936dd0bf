/* SPDX-License-Identifier: MIT */
/* Our own change lines (change/change.h), for commands that look at each change before a store gets
 * it. An object may span lines. The brackets and commas of an array must be gone.
 *
 * Threads: one. Limits: ARY_CHANGE_LINE_BYTES_MAX. */
#ifndef ARY_APP_FORMATS_CHANGE_LINES_H
#define ARY_APP_FORMATS_CHANGE_LINES_H

#include "app/formats/reader.h"
#include "change/object_splitter.h"

/* Starts zeroed. */
struct ary_change_lines {
	struct ary_bytes line;	  /* the last object, on one line; empty: it is not complete yet */
	struct ary_change change; /* `line`, decoded */
	uint64_t lines_before;	  /* how many lines of the text come before that object */
	/* Private. */
	uint64_t newlines; /* in the text of `line` */
	struct ary_object_scan scan;
	struct ary_buf object;
	struct ary_buf scratch;
};

/* Consumes the front of TEXT, up to the end of the next object. An empty TEXT ends the input. The
 * results in LINES are borrowed until the next call. TOO_LARGE, or fails as ary_change_decode. */
ARY_MUST_CHECK enum ary_status ary_change_lines_next(struct ary_change_lines *lines,
						     struct ary_bytes *text, struct ary_error *err);

void ary_change_lines_release(struct ary_change_lines *lines);

/* The reader that yields only the values of such lines, without their revisions. It refuses a line
 * that deletes. */
const struct ary_format *ary_change_lines_format(void);

#endif
