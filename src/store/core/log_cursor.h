/* SPDX-License-Identifier: MIT */
/* A cursor that reads the lines of the log in seq order. It pins the segments that it reads: a
 * compaction may replace a pinned segment, but its file and its lines stay readable.
 *
 * Threads: one at a time for each cursor, as for a change feed (store/feed/feed.h). */
#ifndef ARY_STORE_CORE_LOG_CURSOR_H
#define ARY_STORE_CORE_LOG_CURSOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "log/filename.h"
#include "log/line_reader.h"
#include "log/record.h"
#include "log/scan.h"

struct ary_segment;
struct ary_store;

struct ary_pinned_segment {
	struct ary_segment *segment; /* holds one reference */
	uint64_t bytes;		     /* size of its lines when it was pinned */
	uint64_t seq_first;	     /* of its first line */
	uint64_t seq_end;	     /* upper bound of its seqs; UINT64_MAX for the last segment */
	bool is_clean; /* every Set in it was its key's current value when it was pinned */
};

/* A cursor that is all zero is valid, and pins nothing. */
struct ary_log_cursor {
	struct ary_pinned_segment *segments; /* owned */
	size_t count;
	size_t capacity;
	size_t current;	     /* index of the segment being read */
	uint64_t seq_end;    /* `seq_end` of the last pinned segment */
	bool is_reading;     /* `lines` is open */
	bool is_cached_only; /* set by the owner: read only from the page cache */
	struct ary_line_reader lines;
	char name[ARY_FILENAME_BYTES]; /* file name of the current segment */
	struct ary_buf scratch;
	struct ary_record record; /* the line read last, decoded */
	uint64_t line_offset;	  /* offset of the line read last */
	/* Where reading last stopped, so that it can resume without a search. */
	bool has_position;
	uint32_t position_slot;	  /* slot of the segment */
	uint64_t position_offset; /* of the first unread line */
};

enum ary_log_cursor_extent {
	/* only the first segment that may have a line after the starting seq */
	ARY_CURSOR_FIRST_SEGMENT,
	ARY_CURSOR_ALL_SEGMENTS,
	ARY_CURSOR_WITH_UNCOMMITTED, /* all segments, with Raft's uncommitted entries */
};

/* Pins the segments that have the lines after SEQ. CURSOR must have none pinned. Fails with
 * NO_MEMORY.
 *
 * *ANNOUNCED_OUT gets the announced seq (visibility.h), which readers may see only a moment later.
 * If EXTENT pins all segments, they have every line that the store's state at that seq needs: no
 * compaction has dropped a line because of a later write. */
ARY_MUST_CHECK enum ary_status ary_log_cursor_pin(struct ary_store *store, uint64_t seq,
						  enum ary_log_cursor_extent extent,
						  struct ary_log_cursor *cursor,
						  uint64_t *announced_out, struct ary_error *err);

/* Reads and verifies all lines of PINNED, and passes each to VISIT with CONTEXT. CORRUPT: the
 * segment is damaged. IO, NO_MEMORY, or the error of VISIT. */
ARY_MUST_CHECK enum ary_status ary_pinned_segment_verify(const struct ary_pinned_segment *pinned,
							 ary_scan_visit visit, void *context,
							 struct ary_error *err);

/* Reads the next line with a seq above SEQ. SEQ is the seq read last, or the starting point.
 * `record` gets the decoded line. *OUT borrows until the next call; it is empty if the pinned
 * segments have no such line. CORRUPT, IO, NO_MEMORY.
 * WOULD_BLOCK: only with `is_cached_only`. The call can be repeated. */
ARY_MUST_CHECK enum ary_status ary_log_cursor_next(struct ary_log_cursor *cursor, uint64_t seq,
						   struct ary_bytes *out, struct ary_error *err);

/* Prefetches the line that the next ary_log_cursor_next with SEQ will return, so that it then needs
 * no I/O. CORRUPT, IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_log_cursor_peek(struct ary_log_cursor *cursor, uint64_t seq,
						   struct ary_error *err);

/* Moves the saved position back, so that reading resumes at the line that was read last. */
void ary_log_cursor_put_back(struct ary_log_cursor *cursor);

/* Frees the read buffers. Keeps the pinned segments and the position. */
void ary_log_cursor_free_buffers(struct ary_log_cursor *cursor);

/* Unpins the segments, and frees all memory. CURSOR can be used again. */
void ary_log_cursor_release(struct ary_log_cursor *cursor);

#endif
