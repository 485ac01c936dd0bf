/* SPDX-License-Identifier: MIT */
/* Binary search for a record in a segment by its seq, with a few reads. Seqs rise within a file.
 *
 * Threads: any. */
#ifndef ARY_LOG_LINE_SEARCH_H
#define ARY_LOG_LINE_SEARCH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "env/env.h"
#include "log/line_reader.h"

/* A file to search, whose lines end at offset `end`. `file` and `name` are borrowed. */
struct ary_line_file {
	struct ary_file *file;
	const char *name; /* for messages */
	uint64_t end;
	bool is_cached_only; /* read only from the page cache */
};

/* As ary_line_reader_open, for the lines of FILE from OFFSET on. */
ARY_MUST_CHECK enum ary_status ary_line_file_open(const struct ary_line_file *file, uint64_t offset,
						  struct ary_line_reader *out,
						  struct ary_error *err);

/* Finds where to start reading FILE to get the records after SEQ. Sets *OUT to the offset of a line
 * shortly before the first record with a greater seq. FILE need not have such a record. The search
 * skips damaged lines; the caller finds them when it reads on. Fails with IO or NO_MEMORY. If FILE
 * has `is_cached_only`, a page cache miss fails with WOULD_BLOCK. */
ARY_MUST_CHECK enum ary_status ary_line_search(const struct ary_line_file *file, uint64_t seq,
					       uint64_t *out, struct ary_error *err);

#endif
