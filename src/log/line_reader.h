/* SPDX-License-Identifier: MIT */
/* A buffered reader that splits a file into lines, whatever bytes it holds. More than
 * ARY_RECORD_LINE_BYTES_MAX bytes without a newline are reported as a LONG line, which ends at the
 * next newline.
 *
 * Threads: one for each reader.
 * Limits: a buffer, which grows with the longest line, up to 16 MiB. */
#ifndef ARY_LOG_LINE_READER_H
#define ARY_LOG_LINE_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"

enum ary_line_kind {
	ARY_LINE_WHOLE, /* a complete line, with its newline */
	ARY_LINE_LONG,	/* longer than ARY_RECORD_LINE_BYTES_MAX */
	ARY_LINE_CUT,	/* the file ends before a newline */
	ARY_LINE_NONE,	/* end of file */
};

struct ary_line {
	enum ary_line_kind kind;
	uint64_t offset;
	/* set only for ARY_LINE_WHOLE; borrowed until the next line is read */
	struct ary_bytes bytes;
};

/* A sliding window over the file. The bytes of `data` from `start` to `size` have not been returned
 * yet. Those from `start` to `searched` are known to have no newline. */
struct ary_line_reader {
	struct ary_file *file;
	const char *name;
	/* where reading ends, so later appends are not seen; may be raised between calls */
	uint64_t file_bytes;
	uint64_t data_offset;
	uint8_t *data;
	size_t capacity;
	size_t start;
	size_t searched;
	size_t size;
	bool is_cached_only; /* reads only from the page cache; may be changed between calls */
};

/* Starts to read FILE at OFFSET, as if it ended at END. If END is 0, reads up to the last line, and
 * ignores the newlines with which the file was preallocated. Borrows FILE and NAME (for messages)
 * until close. IO if reading fails, or the file ends before OFFSET or END. NO_MEMORY. After a
 * failure there is nothing to close. */
ARY_MUST_CHECK enum ary_status ary_line_reader_open(struct ary_line_reader *reader,
						    struct ary_file *file, const char *name,
						    uint64_t offset, uint64_t end,
						    struct ary_error *err);

/* As ary_line_reader_open, for event loops, which must not block: sets `is_cached_only`, and does
 * not ask the file system for the size of FILE. END must be neither 0 nor less than OFFSET.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_line_reader_open_cached(struct ary_line_reader *reader,
							   struct ary_file *file, const char *name,
							   uint64_t offset, uint64_t end,
							   struct ary_error *err);

/* Reads the next line. IO if reading fails, or the file has become shorter. NO_MEMORY. WOULD_BLOCK
 * on a page cache miss with `is_cached_only`. */
ARY_MUST_CHECK enum ary_status ary_line_reader_next(struct ary_line_reader *reader,
						    struct ary_line *out, struct ary_error *err);

/* Moves past the next newline, or to the end, without buffering the line. Sets *HAS_NEWLINE_OUT.
 * Fails like ary_line_reader_next. */
ARY_MUST_CHECK enum ary_status ary_line_reader_skip(struct ary_line_reader *reader,
						    bool *has_newline_out, struct ary_error *err);

/* Seeks back to the line at OFFSET, which ary_line_reader_next has returned before. */
void ary_line_reader_seek_back(struct ary_line_reader *reader, uint64_t offset);

void ary_line_reader_close(struct ary_line_reader *reader);

#endif
