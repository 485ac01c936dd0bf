/* SPDX-License-Identifier: MIT */
/* The logs that a feed holds, and their lines in the order of their seqs. While a log is held, a
 * compaction may replace it, but its file and its lines stay.
 *
 * Threads: those of the feed; see store/feed/feed.h. */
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
	struct ary_segment *segment; /* one reference */
	uint64_t bytes;		     /* of its lines when it was taken */
	uint64_t seq_first;	     /* of its first line */
	uint64_t seq_end; /* no line of it has a higher seq. UINT64_MAX: it is the last log */
	bool is_clean;	  /* every Set in it was its key's value when it was taken */
};

/* All zero holds nothing. */
struct ary_log_cursor {
	struct ary_pinned_segment *segments; /* owned */
	size_t count;
	size_t capacity;
	size_t current;	     /* the log that is being read */
	uint64_t seq_end;    /* that of the last of them */
	bool is_reading;     /* `lines` is open */
	bool is_cached_only; /* set by the owner: as in struct ary_line_reader */
	struct ary_line_reader lines;
	char name[ARY_FILENAME_BYTES]; /* of that log */
	struct ary_buf scratch;
	struct ary_record record; /* of the line that was read last */
	uint64_t line_offset;	  /* of that line */
	/* Where the last reading ended, so that the next one need not search. */
	bool has_position;
	uint32_t position_slot;	  /* of the log */
	uint64_t position_offset; /* of the first line that was not read */
};

enum ary_log_cursor_extent {
	ARY_CURSOR_FIRST_SEGMENT, /* only the first log that may have a line after the seq */
	ARY_CURSOR_ALL_SEGMENTS,
	/* all logs, and records that are not committed (store/raftlog/raft_log.h) */
	ARY_CURSOR_WITH_UNCOMMITTED,
};

/* Takes logs that have the lines after SEQ. LOGS must hold none. *ANNOUNCED_OUT is a seq up to
 * which these logs, if they are all, have every line that is still needed: no later line was the
 * reason for a compaction to leave one out. Readers may see that seq only a moment later.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_log_cursor_pin(struct ary_store *store, uint64_t seq,
						  enum ary_log_cursor_extent extent,
						  struct ary_log_cursor *cursor,
						  uint64_t *announced_out, struct ary_error *err);

/* Reads all lines of PINNED, which VISIT gets with CONTEXT. CORRUPT: it is damaged. IO, NO_MEMORY,
 * or what VISIT returned. */
ARY_MUST_CHECK enum ary_status ary_pinned_segment_verify(const struct ary_pinned_segment *pinned,
							 ary_scan_visit visit, void *context,
							 struct ary_error *err);

/* Reads the next line with a seq above SEQ, the one that was read last or at which reading begins.
 * Its contents are in `record`. *OUT borrows until the next call. An empty one: there is no such
 * line in the logs that are held. CORRUPT, IO, NO_MEMORY.
 * WOULD_BLOCK: only with `is_cached_only`. The call can be repeated. */
ARY_MUST_CHECK enum ary_status ary_log_cursor_next(struct ary_log_cursor *cursor, uint64_t seq,
						   struct ary_bytes *out, struct ary_error *err);

/* Reads what the next ary_log_cursor_next with SEQ returns, which then needs no I/O. CORRUPT, IO,
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_log_cursor_peek(struct ary_log_cursor *cursor, uint64_t seq,
						   struct ary_error *err);

/* Makes the line that was read last the first one of the next reading. */
void ary_log_cursor_put_back(struct ary_log_cursor *cursor);

/* Frees the memory for reading. Keeps the logs, and the place in them. */
void ary_log_cursor_free_buffers(struct ary_log_cursor *cursor);

/* Lets go of the logs, and frees all memory. LOGS can be used again. */
void ary_log_cursor_release(struct ary_log_cursor *cursor);

#endif
