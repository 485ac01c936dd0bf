/* SPDX-License-Identifier: MIT */
#include "store/archive/early_drop.h"

#include <inttypes.h>

#include "base/diag.h"
#include "store/archive/table_private.h"

static const struct {
	const char *name;
	const char *advice;
} reasons[] = {
	[ARY_EARLY_SIZE_LIMIT] = {"size_limit", "raise --history-bytes-max, or lower --history"},
	[ARY_EARLY_FREE_SPACE] = {"free_space", "free some disk space, or lower --history"},
	[ARY_EARLY_WRITE_FAILED] = {"write_failed", "check the disk and DIR/history"},
	[ARY_EARLY_FILE_MISSING] = {"file_missing", "find out who removes files in DIR/history"},
	[ARY_EARLY_DAMAGED] = {"file_damaged", "check the disk; the file will be removed"},
};

void ary_history_early_report(struct ary_store *store, uint64_t seq, enum ary_early_reason reason)
{
	atomic_fetch_add(&store->history->early_drops, 1);
	ary_diag(ARY_DIAG_WARN, "history_dropped_early",
		 "reason=%s since_seq=%" PRIu64
		 " hint=\"changes up to this revision can no longer be undone; %s\"",
		 reasons[reason].name, seq, reasons[reason].advice);
}

void ary_history_early_drop(struct ary_store *store, struct ary_history_ref last,
			    enum ary_early_reason reason)
{
	if (ary_history_table_lose(store, last.seq, last.time_ms))
		ary_history_early_report(store, last.seq, reason);
}
