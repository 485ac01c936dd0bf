/* SPDX-License-Identifier: MIT */
/* The recovery scan: reads the records of one segment in order, and tells a torn tail from damage
 * in the middle.
 *
 * A line is "intact" if its checksum is right and it can be decoded. Its field `durable`, if
 * present, says how many bytes of the file were fsynced before the line was written.
 *
 * The rule (FORMAT.md, "Torn tail or damage"): let `bad` be the first line that is not intact,
 * or whose seq does not rise. If any intact line after it states a `durable` greater than the
 * offset of `bad`, bytes that were confirmed as durable are damaged: CORRUPT. Otherwise the file
 * has a torn tail, and nothing from `bad` on was ever acknowledged as durable.
 *
 * A batch is atomic. A line with `batch` B must be followed by lines that are intact, have rising
 * seqs and the same `batch`, up to the one with seq B. If one of them is missing, the first line of
 * the batch is `bad`. In a merged segment `batch` means nothing, because compaction drops lines.
 *
 * Lines without data (Mark, Seal and first lines) may repeat the previous seq, see FORMAT.md.
 *
 * More than ARY_RECORD_LINE_BYTES_MAX bytes without a newline are never an intact line. From `bad`
 * on, the scan also finds an intact line whose preceding newline was destroyed, if it begins with
 * `{"seq":`.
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

/* Called once for each intact line before the first bad one. Any status but OK ends the scan with
 * that status; the visitor must then fill ERR, which is never NULL. */
typedef enum ary_status (*ary_scan_visit)(void *context, const struct ary_scan_line *line,
					  struct ary_error *err);

/* What a scan found, apart from the lines themselves. */
struct ary_scan_report {
	uint64_t lines; /* intact lines visited */
	uint64_t end;	/* the offset after the last visited line; if none, the start offset */
	/* the offset at which the scanned bytes end: the size of the file without its preallocated
	 * newlines, or the `end` that the caller has set in struct ary_scan_start */
	uint64_t bytes;
	/* how many bytes are known to be fsynced: the highest `durable` of any intact line, or the
	 * start offset if that is higher; at most `end` */
	uint64_t durable_bytes;
	/* the seq of the last line visited. If there is none: `seq` of ary_scan_start, or 0 if the
	 * scan began at offset 0 */
	uint64_t seq_last;
	uint64_t seq_seen; /* the highest seq of any intact line, even in a torn tail */
	bool torn;	   /* end < bytes: what follows `end` is a torn tail */
};

/* Scans FILE from START on. NAME is for messages.
 * CORRUPT if the file is damaged; ERR names the file, the offset and the seqs around it. If a read,
 * an allocation or the visitor fails, returns that status. *OUT says how far the scan came, unless
 * it could not begin (IO, NO_MEMORY): then *OUT is untouched. */
ARY_MUST_CHECK enum ary_status ary_scan(struct ary_file *file, const char *name,
					struct ary_scan_start start, ary_scan_visit visit,
					void *context, struct ary_scan_report *out,
					struct ary_error *err);

#endif
