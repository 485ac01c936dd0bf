/* SPDX-License-Identifier: MIT */
/* A resynchronizing scan: finds every intact line of a segment, wherever the segment is damaged.
 * The scan of log/scan.h stops at the first damage, because recovery must not continue past it.
 *
 * A line is intact if its checksum matches. The checksum does not cover the newline. So a line is
 * also intact if its newline was overwritten, or if the newline before it is lost. Such a line is
 * found if it begins with `{"seq":`, as all lines of this program do.
 *
 * Bytes that the disk cannot read count as zeros.
 *
 * Threads: each scan runs on one thread. Limits: 16 MiB of memory, whatever the file holds. */
#ifndef ARY_STORE_DATADIR_LENIENT_SCAN_H
#define ARY_STORE_DATADIR_LENIENT_SCAN_H

#include "log/record.h"
#include "log/segment.h"

/* Called with BYTES that belong to no intact line: one damaged line at most, or a part of one.
 * BYTES begin at OFFSET in the file, and are borrowed during the call. Returns false if out of
 * memory. */
typedef bool (*ary_lenient_scan_on_damage)(void *context, uint64_t offset, struct ary_bytes bytes);

struct ary_lenient_line {
	uint64_t offset;
	uint32_t size;	       /* the line's size, counting its newline even if the file lacks it */
	struct ary_bytes line; /* the whole line, with a newline; borrowed until the next call */
	struct ary_record record; /* decoded with its value; borrowed until the next call */
};

struct ary_lenient_scan {
	/* Set by the caller, who zeroes all other fields. */
	struct ary_segment *segment;
	ary_lenient_scan_on_damage on_damage; /* may be NULL */
	void *context;
	/* Buffer little more than one line, to save memory. */
	bool has_short_window;
	/* Private state. */
	uint64_t at;	      /* file offset; everything before it has been returned */
	uint64_t data_offset; /* file offset of `data`, the read window */
	uint8_t *data;
	size_t size;
	struct ary_buf line;	/* a copy of a line that lacks its newline */
	struct ary_buf scratch; /* holds the decoded fields of the record */
};

/* Finds the next intact line. *FOUND_OUT is false at the end of the file. The caller releases SCAN
 * in any case. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_lenient_scan_next(struct ary_lenient_scan *scan, bool *found_out,
						     struct ary_lenient_line *out,
						     struct ary_error *err);

void ary_lenient_scan_release(struct ary_lenient_scan *scan);

#endif
