/* SPDX-License-Identifier: MIT */
/* Names and counts, on standard error, what an import does not carry over.
 *
 * Threads: one. Limits: 100 names of each kind, unless `names_all` is set. */
#ifndef ARY_APP_IMPORT_OMISSIONS_H
#define ARY_APP_IMPORT_OMISSIONS_H

#include "base/bytes.h"
#include "index/index.h"

/* Starts zeroed. */
struct ary_omissions {
	bool names_all;
	/* Private. */
	struct ary_index *counts; /* by kind, in `seq` */
	struct ary_index *named;  /* the kinds and names that were printed */
};

/* Prints NAME with its kind WHAT, such as "unknown fields", unless it was printed before. */
void ary_omissions_add(struct ary_omissions *omissions, const char *what, struct ary_bytes name);

/* Prints the count of each kind. */
void ary_omissions_print(const struct ary_omissions *omissions);

void ary_omissions_release(struct ary_omissions *omissions);

#endif
