/* SPDX-License-Identifier: MIT */
/* The file WATERMARK: states how far the log was durable (docs/FORMAT.md). With it, an open can
 * refuse damage that would otherwise look like a torn tail. It never adds or changes data, and may
 * be missing.
 *
 * The file is written only after the sync of the bytes that it confirms:
 * - at a close, after the closing Mark, and before the rename of a compaction, after the sync of
 *   the active log. Then the file is synced too, and its name if it is new.
 * - while the store runs, within 10 ms of a group's sync. Then it is not synced.
 *
 * So whatever a crash leaves of the file and the log, the file never states more than the log has
 * on disk. What it states stays true:
 * - The name of a log is synced before its first line, and a log goes away only after a higher one
 *   has replaced it.
 * - What a refused write or a recovery cuts off comes after everything that was synced.
 * - The number of a log that had a durable line is not used again.
 *
 * If the file cannot be written, that is reported, and no write fails because of it.
 *
 * store/datadir/watermark_check.h reads the file.
 *
 * Threads: the commit thread's; also open before that thread runs, and close after it. */
#ifndef ARY_STORE_COMMIT_WATERMARK_FILE_H
#define ARY_STORE_COMMIT_WATERMARK_FILE_H

#include "log/watermark.h"
#include "store/core/state.h"

/* Notes that the file states MARK. */
void ary_watermark_file_start(struct ary_store *store, const struct ary_watermark *mark);

/* Notes that the first BYTES of NUMBER are now durable; the last record in them has SEQ. If several
 * machines share the store, SEQ is that of the last record that is committed. Cheap. */
void ary_watermark_file_note(struct ary_store *store, uint64_t number, uint64_t bytes,
			     uint64_t seq);

/* Makes the file state no more than the first BYTES of NUMBER, which are durable, also after a
 * power failure. Records after them are about to be cut off, although they were durable. */
ARY_MUST_CHECK enum ary_status ary_watermark_file_lower(struct ary_store *store, uint64_t number,
							uint64_t bytes, struct ary_error *err);

/* Whether there is something to write, at `due_ns` or later. */
bool ary_watermark_file_pending(const struct ary_store *store);

/* Writes the file if that is pending and due. Failures are logged and otherwise ignored. */
void ary_watermark_file_write_if_due(struct ary_store *store);

/* Writes the file if that is pending, and makes it durable. This is done at a close, and before a
 * merged log replaces others, because the merge depends on what the file states. Failures are
 * logged and otherwise ignored. */
void ary_watermark_file_flush(struct ary_store *store);

#endif
