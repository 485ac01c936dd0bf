/* SPDX-License-Identifier: MIT */
/* A cursor that reads the lines of the log in seq order. It pins the segments that it reads: a
 * compaction may replace a pinned segment, but its file and its lines stay readable. If the cursor
 * `is_revocable`, that ends when writes need the disk space, and reads then fail with BUSY.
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
	struct ary_segment *segment; /* holds one reference, or a pin if the cursor is revocable */
	struct ary_file *file;	     /* of `segment`; borrowed */
	uint64_t bytes;	    /* size of the segment's lines when the cursor took its reference */
	uint64_t seq_first; /* seq of the segment's first line */
	uint64_t seq_end;   /* no seq in the segment is higher; last segment: UINT64_MAX */
	bool is_clean;	    /* when the segment was pinned, all its Sets were current values */
};

/* A cursor that is all zero is valid, and pins nothing. */
struct ary_log_cursor {
	struct ary_pinned_segment *segments; /* owned */
	size_t count;
	size_t capacity;
	size_t current;	     /* index of the segment being read */
	uint64_t seq_end;    /* `seq_end` of the last pinned segment */
	bool is_reading;     /* `lines` is open */
	bool is_cached_only; /* read only from the page cache; the cursor's user sets this */
	bool is_revocable;   /* set by a user whose pace a client sets, before the first pin */
	struct ary_line_reader lines;
	char name[ARY_FILENAME_BYTES]; /* file name of the current segment */
	struct ary_buf scratch;
	struct ary_record record; /* the line read last, decoded */
	uint64_t line_offset;	  /* offset of the line read last */
	/* The position where the cursor last stopped, so that the next read can resume without a
	 * search. */
	bool has_position;
	/* the segment where reading stopped, as its slot in the segment table */
	uint32_t position_slot;
	uint64_t position_offset; /* of the first unread line */
};

enum ary_log_cursor_extent {
	/* the cursor reads one segment: the first that may have a line after the starting seq */
	ARY_CURSOR_FIRST_SEGMENT,
	ARY_CURSOR_ALL_SEGMENTS,
	ARY_CURSOR_WITH_UNCOMMITTED, /* all segments, with Raft's uncommitted entries */
};

/* Pins the segments that have the lines after SEQ: CURSOR holds references to them, so they stay
 * readable after a compaction. CURSOR must have none pinned yet. Fails with NO_MEMORY.
 *
 * *ANNOUNCED_OUT gets the announced seq (visibility.h): the last seq that is visible, or is just
 * becoming so. If EXTENT asks for all segments, these have every line of the store's state at that
 * seq. No compaction has dropped such a line because of a later write. */
ARY_MUST_CHECK enum ary_status ary_log_cursor_pin(struct ary_store *store, uint64_t seq,
						  enum ary_log_cursor_extent extent,
						  struct ary_log_cursor *cursor,
						  uint64_t *announced_out, struct ary_error *err);

/* Consecutive lines of one segment. */
struct ary_log_span {
	uint32_t slot;
	uint64_t offset;
	uint64_t end;
	uint64_t seq_end; /* of the last line */
};

/* Pins the segment of SPAN, to read only these lines. CURSOR must have none pinned yet. Its
 * position, if it has one, must be within SPAN. Pins nothing if a compaction has replaced the
 * segment. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_log_cursor_pin_span(struct ary_store *store,
						       const struct ary_log_span *span,
						       struct ary_log_cursor *cursor,
						       struct ary_error *err);

/* The bytes of STORE's log from the position of CURSOR on. SEQ is the seq read last. If a
 * compaction has replaced the position's segment, the whole segment of SEQ counts. */
uint64_t ary_log_cursor_bytes_left(struct ary_store *store, const struct ary_log_cursor *cursor,
				   uint64_t seq);

/* Reads and verifies all lines of PINNED, and passes each to VISIT with CONTEXT. CORRUPT: the
 * segment is damaged. IO, NO_MEMORY, or the error of VISIT. */
ARY_MUST_CHECK enum ary_status ary_pinned_segment_verify(const struct ary_pinned_segment *pinned,
							 ary_scan_visit visit, void *context,
							 struct ary_error *err);

/* Reads the next line with a seq above SEQ. SEQ is the seq read last, or the starting point. *OUT
 * gets the line, borrowed until the next call, and `cursor->record` gets it decoded. *OUT is empty
 * if the cursor's segments have no such line.
 *
 * Fails with CORRUPT, IO or NO_MEMORY. If the cursor has `is_cached_only`, fails with WOULD_BLOCK
 * on a page cache miss; the call can then be repeated. */
ARY_MUST_CHECK enum ary_status ary_log_cursor_next(struct ary_log_cursor *cursor, uint64_t seq,
						   struct ary_bytes *out, struct ary_error *err);

/* Reads ahead the line that the next ary_log_cursor_next with SEQ will return, so that this next
 * call needs no I/O. Fails with CORRUPT, IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_log_cursor_peek(struct ary_log_cursor *cursor, uint64_t seq,
						   struct ary_error *err);

/* Moves the saved position back, so that reading resumes at the line that was read last. */
void ary_log_cursor_put_back(struct ary_log_cursor *cursor);

/* Frees the read buffers. Keeps the pinned segments and the position. */
void ary_log_cursor_free_buffers(struct ary_log_cursor *cursor);

/* Unpins the segments, and frees all memory. CURSOR can be used again. */
void ary_log_cursor_release(struct ary_log_cursor *cursor);

#endif
