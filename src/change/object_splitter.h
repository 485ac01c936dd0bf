/* SPDX-License-Identifier: MIT */
/* Splits a stream of text into JSON objects, without validating them. An object may span several
 * lines, and need not be followed by a newline.
 *
 * Threads: any. Limits: none. The text may arrive in chunks that are split anywhere, and the time
 * is linear in its length. */
#ifndef ARY_CHANGE_OBJECT_SPLITTER_H
#define ARY_CHANGE_OBJECT_SPLITTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/* The state of the splitter. All zero at the start of each object. */
struct ary_object_scan {
	bool has_ended;	   /* out: the scan of this object is finished */
	bool has_object;   /* out: the outermost bracket was closed */
	uint64_t newlines; /* out: the number of newlines inside the object */
	/* Private. */
	uint64_t depth; /* how many brackets are open */
	bool is_in_string;
	bool is_escaped; /* the last byte in the string was a backslash */
	uint8_t last;	 /* the last byte outside strings, white space aside */
};

/* Returns how many bytes at the front of TEXT belong to the current object. Returns early after the
 * object's closing bracket, with `has_object` set; call again for the rest. Sets `has_ended`:
 * - at the newline after the object, or where another object begins;
 * - if a line cannot belong to the object, for example because the previous line lacks a quote.
 * A blank line, or a line that does not begin with a brace, counts as an object of its own. */
size_t ary_object_scan(struct ary_object_scan *scan, struct ary_bytes text);

#endif
