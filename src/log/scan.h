/* SPDX-License-Identifier: MIT */
/* Reads the lines of one file in order, and tells a torn end from damage in the middle.
 *
 * The rule (docs/FORMAT.md, "Torn tail or damage"): let `bad` be the first line that is not intact,
 * or whose seq does not rise. If any intact line after it states a `durable` greater than the
 * offset of `bad`, bytes that were confirmed as durable are damaged: CORRUPT. Otherwise the file
 * was cut off while it was written, and nothing from `bad` on was ever acknowledged as durable.
 *
 * The lines of a batch are good only together. A line with `batch` B must be followed by lines that
 * are intact, have rising seqs and the same `batch`, up to the one with seq B. If one of them is
 * missing, the first line of the batch is `bad`. In a merge the field means nothing, because a
 * merge leaves out lines.
 *
 * Lines without data (Mark, Seal and first lines) may repeat the seq before them, see
 * docs/FORMAT.md, "Several machines".
 *
 * Bytes without a newline for more than ARY_RECORD_LINE_BYTES_MAX are not an intact line, whatever
 * they are. From `bad` on, the scan also finds an intact line that has lost the newline before it,
 * if it begins in the way in which this program begins lines.
 *
 * Threads: each scan runs on one thread.
 * Limits: two buffers, which grow with the longest line, up to 16 MiB each. */
#ifndef ARY_LOG_SCAN_H
#define ARY_LOG_SCAN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"
#include "log/record.h"

/* One intact line. All views borrow until the visitor returns. */
struct ary_scan_line {
	uint64_t offset;
	struct ary_bytes line;		 /* newline included */
	const struct ary_record *record; /* without its value */
};

/* The part of a file to scan. A line begins at `offset`, and the seq of every line from there on
 * must be above `seq`. The bytes before `offset` are known to be durable, and do not end within a
 * batch. All zero: the whole file. */
struct ary_scan_start {
	uint64_t offset;
	uint64_t seq;
	uint64_t end; /* scan as if the file ended here; 0: to the end of its last line */
};

/* Called once for each intact line before `bad`. If it returns anything but OK, the scan ends with
 * that status. The visitor then fills ERR, which is never NULL. */
typedef enum ary_status (*ary_scan_visit)(void *context, const struct ary_scan_line *line,
					  struct ary_error *err);

/* What a scan found, apart from the lines themselves. */
struct ary_scan_report {
	uint64_t lines;		/* intact lines visited */
	uint64_t end;		/* the offset after the last of them; if none, the start's */
	uint64_t bytes;		/* the size of the file without preallocated newlines, or the
				 * start's `end` */
	uint64_t durable_bytes; /* the highest `durable` that any intact line states, or the
				 * start's offset if that is higher; at most `end` */
	uint64_t seq_last;	/* of the last line visited; if there is none, the start's, or 0 if
				 * the scan began at offset 0 */
	uint64_t seq_seen;	/* the highest seq of any intact line, those after `bad` included */
	bool torn;		/* end < bytes: what follows `end` is a torn tail */
};

/* Scans FILE from START on. NAME is for messages.
 * CORRUPT: the file is damaged. The text names the file, the offset and the seqs around it. If
 * reading, memory or the visitor fails, it returns that status. *OUT says how far the scan came,
 * unless it could not begin (IO, NO_MEMORY): then *OUT is untouched. */
ARY_MUST_CHECK enum ary_status ary_scan(struct ary_file *file, const char *name,
					struct ary_scan_start start, ary_scan_visit visit,
					void *context, struct ary_scan_report *out,
					struct ary_error *err);

#endif
