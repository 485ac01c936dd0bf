/* SPDX-License-Identifier: MIT */
/* Early drops: history that is dropped before its retention time `history_ms` is over. Operators
 * rely on that retention for undo, so early drops are counted, and logged as warnings.
 *
 * Threads: any. */
#ifndef ARY_STORE_ARCHIVE_EARLY_DROP_H
#define ARY_STORE_ARCHIVE_EARLY_DROP_H

#include "log/record.h"

struct ary_store;

enum ary_early_drop_reason {
	ARY_EARLY_DROP_SIZE_LIMIT, /* the archive exceeds `history_bytes_max`, or its default */
	ARY_EARLY_DROP_FREE_SPACE,
	ARY_EARLY_DROP_WRITE_FAILED,
	ARY_EARLY_DROP_FILE_MISSING,
	ARY_EARLY_DROP_DAMAGED,
	ARY_EARLY_DROP_REASONS,
};

/* Logs a warning that the history up to LAST was dropped before its retention time was over, and
 * counts the drop. A drop for lack of room is logged again only after a minute, or if history has
 * become shorter than the last warning says. */
void ary_archive_report_early_drop(struct ary_store *store, struct ary_archive_ref last,
				   enum ary_early_drop_reason reason);

/* Call this when the history up to the seq of LAST is dropped before its retention time is over.
 * Raises the history horizon to that seq, and reports the drop. Uses only the seq and the time of
 * LAST. Reports nothing if the horizon is already that high. */
void ary_archive_early_drop(struct ary_store *store, struct ary_archive_ref last,
			    enum ary_early_drop_reason reason);

#endif
