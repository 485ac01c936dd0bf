/* SPDX-License-Identifier: MIT */
/* Finds every intact line of a log that may be damaged in any places. log/scan.h ends at the first
 * damage, because an open must not go on after it; this goes on.
 *
 * A line is intact if its checksum is right. Its newline is not part of the checksum, so a line
 * counts as intact also if another byte is in the place of its newline, or if it has lost the one
 * before it. Such a line is found if it begins in the way in which this program begins lines.
 *
 * What the disk cannot read counts as zeros.
 *
 * Threads: each scan runs on one thread. Limits: 16 MiB of memory, whatever the file holds. */
#ifndef ARY_STORE_DATADIR_LENIENT_SCAN_H
#define ARY_STORE_DATADIR_LENIENT_SCAN_H

#include "log/record.h"
#include "log/segment.h"

/* Called with bytes that are no intact line: at most one line of them, or a part of one. They begin
 * at OFFSET, and borrow until it returns. False: no memory. */
typedef bool (*ary_lenient_scan_on_damage)(void *context, uint64_t offset, struct ary_bytes bytes);

struct ary_lenient_line {
	uint64_t offset;
	uint32_t size;		  /* newline included, even if the file has none there */
	struct ary_bytes line;	  /* all of it, with a newline; borrows until the next call */
	struct ary_record record; /* with its value; borrows until the next call */
};

struct ary_lenient_scan {
	/* Set by the caller; all else is zero. */
	struct ary_segment *segment;
	ary_lenient_scan_on_damage on_damage; /* may be NULL */
	void *context;
	/* The state. */
	uint64_t at;	      /* of the file: everything before it has been returned */
	uint64_t end;	      /* the scan ends here; 0: at the end of the file */
	uint64_t data_offset; /* of `data` in the file */
	uint8_t *data;
	size_t size;
	struct ary_buf line;	/* a copy of a line that lacks its newline */
	struct ary_buf scratch; /* of the record */
};

/* Finds the next intact line. *FOUND_OUT is false at the end of the file. Call release afterwards
 * in any case. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_lenient_scan_next(struct ary_lenient_scan *scan, bool *found_out,
						     struct ary_lenient_line *out,
						     struct ary_error *err);

/* Begins OUT, a scan of the bytes after the last line of SCAN that are in memory: nearly as many as
 * the longest line may have, or more. SCAN must not go on before OUT is released. */
void ary_lenient_scan_ahead(const struct ary_lenient_scan *scan, struct ary_lenient_scan *out);

void ary_lenient_scan_release(struct ary_lenient_scan *scan);

#endif
