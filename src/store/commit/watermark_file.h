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
 * Threads: open and verify call read and the checks. The commit thread calls the others, and so do
 * open before that thread runs and close after it. */
#ifndef ARY_STORE_COMMIT_WATERMARK_FILE_H
#define ARY_STORE_COMMIT_WATERMARK_FILE_H

#include "log/watermark.h"
#include "store/core/state.h"

/* Reads the file in ROOT. *OUT is all zero if there is none, or if it is not intact.
 * IO, NO_MEMORY: the file could not be read, so what it states is unknown. */
ARY_MUST_CHECK enum ary_status ary_watermark_file_read(struct ary_dir *root,
						       struct ary_watermark *out,
						       struct ary_error *err);

/* Checks MARK against HIGHEST, the number of the last log; NULL: there is no log. CORRUPT: MARK
 * names a higher log, which is missing. The text begins with the name of that log. */
ARY_MUST_CHECK enum ary_status ary_watermark_file_check_log(const struct ary_watermark *mark,
							    const uint64_t *highest,
							    struct ary_error *err);

/* Checks MARK against log LOG, which does not end in a Seal record. The log ends at END, and its
 * last record has SEQ_LAST. CORRUPT: MARK says that LOG had more than END bytes. If MARK is about
 * another log, the result is OK. */
ARY_MUST_CHECK enum ary_status ary_watermark_file_check_end(const struct ary_watermark *mark,
							    uint64_t log, uint64_t end,
							    uint64_t seq_last,
							    struct ary_error *err);

/* Notes that the file states MARK. */
void ary_watermark_file_start(struct ary_store *store, const struct ary_watermark *mark);

/* Notes that the first BYTES of LOG are now durable; the last record in them has SEQ. If several
 * machines share the store, SEQ is that of the last record that is committed. Cheap. */
void ary_watermark_file_note(struct ary_store *store, uint64_t log, uint64_t bytes, uint64_t seq);

/* Makes the file state no more than the first BYTES of LOG, which are durable, also after a power
 * failure. Records after them are about to be cut off, although they were durable. */
ARY_MUST_CHECK enum ary_status ary_watermark_file_lower(struct ary_store *store, uint64_t log,
							uint64_t bytes, struct ary_error *err);

/* Whether there is something to write, at `due_ns` or later. */
bool ary_watermark_file_pending(const struct ary_store *store);

/* Writes the file if that is pending and due. Failures are logged and otherwise ignored. */
void ary_watermark_file_write_if_due(struct ary_store *store);

/* Writes the file if that is pending, and makes it durable. This is done at a close, and before a
 * merged log replaces others, because the merge depends on what the file states. Failures are
 * logged and otherwise ignored. */
void ary_watermark_file_settle(struct ary_store *store);

#endif
