/* SPDX-License-Identifier: MIT */
/* Finds out where the JSON objects in a text end. There may be a newline behind each, or none, and
 * an object may have several lines. This does not check that they are valid.
 *
 * Threads: any. Limits: none. The text may come cut anywhere, and the time is linear in its
 * length. */
#ifndef ARY_CHANGE_OBJECT_SPLITTER_H
#define ARY_CHANGE_OBJECT_SPLITTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/* All zero at the start of each object. */
struct ary_object_scan {
	bool has_ended;	   /* out */
	bool has_object;   /* out: the last bracket was closed */
	uint64_t newlines; /* out: how many newlines are within the object */
	/* Private. */
	uint64_t depth; /* how many brackets are open */
	bool is_in_string;
	bool is_escaped; /* the last byte in the string was a backslash */
	uint8_t last;	 /* the last byte outside strings that was no space */
};

/* Returns how many bytes at the front of TEXT belong to the object. The scan pauses behind its last
 * bracket, and it ends with the newline after that, or if another object begins. It also ends if a
 * line cannot belong to it, for example because a quote is missing in the line before. Blank lines,
 * and lines that begin otherwise, count as objects. */
size_t ary_object_scan(struct ary_object_scan *scan, struct ary_bytes text);

#endif
