/* SPDX-License-Identifier: MIT */
/* Writes the file WATERMARK, which records how far the log is durable (FORMAT.md). With it,
 * recovery can detect damage that would otherwise look like a torn tail. The file never adds or
 * changes data, and may be missing.
 *
 * The file is written only after the fsync of the bytes that it confirms:
 * - At a close, after the closing Mark, and before a compaction renames its output. Then the file
 *   is synced too, and its directory if the file is new.
 * - While the store runs, within `watermark_interval_ms` (10 ms) of a group's fsync. Then the file
 *   is not synced. A write after each fsync would slow a single client.
 *
 * So after any crash, the watermark is never ahead of the log on disk. A watermark stays true:
 * - A segment's directory entry is synced before its first line. A segment is deleted only after a
 *   segment with a higher number has replaced it.
 * - A failed write or a recovery truncates only bytes that come after everything that was synced.
 * - Before Raft truncates synced entries, the watermark is lowered (ary_watermark_file_lower).
 * - The number of a segment that had a durable line is never reused.
 *
 * If the file cannot be written, that is logged, and no client write fails because of it.
 *
 * store/datadir/watermark_check.h reads the file.
 *
 * Threads: the commit thread's; also open before that thread runs, and close after it. */
#ifndef ARY_STORE_COMMIT_WATERMARK_FILE_H
#define ARY_STORE_COMMIT_WATERMARK_FILE_H

#include "log/watermark.h"
#include "store/core/state.h"

/* Sets up the writing of the file WATERMARK. MARK is the watermark that the file had when the store
 * was opened. */
void ary_watermark_file_start(struct ary_store *store, const struct ary_watermark *mark);

/* Notes that the first BYTES of segment NUMBER are now durable. SEQ is the seq of the last record
 * in these bytes. In a replicated store, it is the seq of the last committed record. This is cheap:
 * it only updates memory. */
void ary_watermark_file_note(struct ary_store *store, uint64_t number, uint64_t bytes,
			     uint64_t seq);

/* Lowers the watermark to offset BYTES of segment NUMBER, and syncs the file WATERMARK. The segment
 * must be durable up to that offset. Call this before truncating durable records after that
 * offset. */
ARY_MUST_CHECK enum ary_status ary_watermark_file_lower(struct ary_store *store, uint64_t number,
							uint64_t bytes, struct ary_error *err);

/* Whether the log is durable further than the file WATERMARK says. If so, the file is written at
 * `due_ns` or later. */
bool ary_watermark_file_pending(const struct ary_store *store);

/* Writes the file if an update is pending and due. Failures are logged and otherwise ignored. */
void ary_watermark_file_write_if_due(struct ary_store *store);

/* Writes the file WATERMARK if an update is pending, and syncs it. Called when the store closes,
 * and before a merged segment replaces its inputs: damage to the records that the merge relies on
 * must not look like a torn tail. Failures are logged and otherwise ignored. */
void ary_watermark_file_flush(struct ary_store *store);

#endif
