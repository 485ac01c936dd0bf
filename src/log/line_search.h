/* SPDX-License-Identifier: MIT */
/* Finds a line in a log by its seq, with a few reads. Seqs rise within a file.
 *
 * Threads: any. */
#ifndef ARY_LOG_LINE_SEARCH_H
#define ARY_LOG_LINE_SEARCH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "env/env.h"
#include "log/line_reader.h"

/* A file whose lines end at `end`. All is borrowed. */
struct ary_line_file {
	struct ary_file *file;
	const char *name; /* for messages */
	uint64_t end;
	bool is_cached_only; /* as in struct ary_line_reader */
};

/* As ary_line_reader_open, for the lines of FILE from OFFSET on. */
ARY_MUST_CHECK enum ary_status ary_line_file_open(const struct ary_line_file *file, uint64_t offset,
						  struct ary_line_reader *out,
						  struct ary_error *err);

/* Finds the beginning of a line in FILE, shortly before the first line with a seq above SEQ, which
 * there may not be. Damaged lines are passed over; whoever reads on from there finds them.
 * IO, NO_MEMORY. WOULD_BLOCK: only with `is_cached_only`. */
ARY_MUST_CHECK enum ary_status ary_line_search(const struct ary_line_file *file, uint64_t seq,
					       uint64_t *out, struct ary_error *err);

#endif
