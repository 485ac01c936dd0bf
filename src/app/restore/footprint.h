/* SPDX-License-Identifier: MIT */
/* The footprint of a backup: a dry run of its lines, which estimates their size in the log of a
 * target. Records grow there: their seqs have more digits after the seq jump, and they name the
 * restore's token.
 *
 * Threads: one. Limits: the table of keys takes 32 MiB, or a sixteenth of the memory limit if that
 * is more. A key that is evicted from the table counts again, so the sizes only get too high. */
#ifndef ARY_APP_RESTORE_FOOTPRINT_H
#define ARY_APP_RESTORE_FOOTPRINT_H

#include "app/import/import_source.h"

struct ary_restore_footprint_query {
	const struct ary_import_slice *lines;
	uint64_t sets;	      /* how many of the lines are Sets */
	uint64_t failed_line; /* the first that the target has refused, from 1; 0: unknown */
	uint64_t seq;	      /* the higher of the backup's and the target's */
	size_t by_bytes;      /* of the token's name */
};

struct ary_restore_footprint {
	uint64_t appended_bytes; /* of all records, also the overwritten ones */
	/* The most live data during a restore that is repeated over its own keys. */
	uint64_t live_bytes_max;
	uint64_t applied_bytes;	    /* the live data before `failed_line` */
	uint64_t largest_bytes;	    /* of one value */
	uint64_t overwritten_bytes; /* of the largest value that a later line overwrites */
	uint64_t hint_bytes;	    /* of the hint file */
};

/* Reads all lines of QUERY. Fails with IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_restore_footprint_measure(
	const struct ary_restore_footprint_query *query, struct ary_restore_footprint *out,
	struct ary_error *err);

#endif
