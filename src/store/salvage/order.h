/* SPDX-License-Identifier: MIT */
/* Finds misplaced lines: those that are intact, but that a misdirected write of the disk has put at
 * the wrong offset. The seqs of a log must rise. So copying one line that comes too early would
 * lose all lower ones after it.
 *
 * Longest increasing subsequence: a second scan reads up to ARY_SALVAGE_ORDER_LINES data lines
 * ahead, and chooses as many of them as can be copied in order. It looks at least half that far
 * beyond each line, so it finds a misplaced run of up to a quarter of that number.
 *
 * A whole segment may be misplaced too, or come from another store. Its lines can outnumber the
 * right ones, so three rules come before the count:
 * - A line stays if its seq continues that of the line before it.
 * - The lines of an undamaged merge stay.
 * - Lines that continue the header of another segment displace no others.
 *
 * The result is only a hint, because a failing disk may show each scan other lines.
 *
 * Threads: one for each struct. Memory: 550 KiB, and the longest line. */
#ifndef ARY_STORE_SALVAGE_ORDER_H
#define ARY_STORE_SALVAGE_ORDER_H

#include "store/datadir/inventory.h"
#include "store/datadir/lenient_scan.h"

enum { ARY_SALVAGE_ORDER_LINES = 16384 };

struct ary_salvage_order {
	/* Set by the caller, who zeroes all other fields. */
	struct ary_dir *dir;
	const struct ary_inventory *inventory;
	/* Private state. */
	uint64_t seq;			     /* of the last line that is known to be in order */
	uint64_t data_seq;		     /* of the last such line with data */
	struct ary_salvage_lookahead *ahead; /* owned; NULL until a line needs it */
};

/* Call this for each intact LINE, in log order. SEGMENT is its segment, as an index into the
 * inventory. Sets *FITS_OUT to whether LINE is in order. The seqs of the data lines that fit rise.
 * A control record fits if its seq lies between theirs, and a header always does. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_salvage_order_check(struct ary_salvage_order *order,
						       size_t segment,
						       const struct ary_lenient_line *line,
						       bool *fits_out, struct ary_error *err);

void ary_salvage_order_release(struct ary_salvage_order *order);

#endif
