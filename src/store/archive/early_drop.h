/* SPDX-License-Identifier: MIT */
/* Drops history before `history_ms` is over. Operators rely on that retention for undo, so each
 * early drop is logged as a warning and counted.
 *
 * Threads: any. */
#ifndef ARY_STORE_ARCHIVE_EARLY_DROP_H
#define ARY_STORE_ARCHIVE_EARLY_DROP_H

#include "log/record.h"

struct ary_store;

enum ary_early_drop_reason {
	ARY_EARLY_DROP_SIZE_LIMIT, /* `history_bytes_max`, or its default */
	ARY_EARLY_DROP_FREE_SPACE,
	ARY_EARLY_DROP_WRITE_FAILED,
	ARY_EARLY_DROP_FILE_MISSING,
	ARY_EARLY_DROP_DAMAGED,
};

/* Logs and counts that the history up to SEQ is gone. */
void ary_archive_report_early_drop(struct ary_store *store, uint64_t seq,
				   enum ary_early_drop_reason reason);

/* Gives up the history up to LAST, of which only the seq and the time count. Reports nothing if
 * that history is gone already. */
void ary_archive_early_drop(struct ary_store *store, struct ary_archive_ref last,
			    enum ary_early_drop_reason reason);

#endif
