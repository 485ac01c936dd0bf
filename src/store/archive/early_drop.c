/* SPDX-License-Identifier: MIT */
#include "store/archive/early_drop.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "store/archive/table_private.h"

enum { WARNING_INTERVAL_MS = 60000 };

static const struct {
	const char *name;
	const char *hint;
} reasons[] = {
	[ARY_EARLY_DROP_SIZE_LIMIT] =
		{"size_limit",
		 "raise --history-bytes-max, lower --history, or name busy prefixes in "
		 "--history-except"},
	[ARY_EARLY_DROP_FREE_SPACE] =
		{"free_space", "free some disk space, lower --history, or name busy prefixes in "
			       "--history-except"},
	[ARY_EARLY_DROP_WRITE_FAILED] = {"write_failed", "check the disk and DIR/history"},
	[ARY_EARLY_DROP_FILE_MISSING] = {"file_missing",
					 "find out who removes files in DIR/history"},
	[ARY_EARLY_DROP_DAMAGED] = {"file_damaged", "check the disk; the file will be removed"},
};

/* Whether a warning would tell nothing new. A full volume drops history with every compaction. */
static bool is_repeat(const struct ary_archive_table *table, enum ary_early_drop_reason reason,
		      uint64_t reach_seconds, uint64_t now_ms)
{
	return (reason == ARY_EARLY_DROP_SIZE_LIMIT || reason == ARY_EARLY_DROP_FREE_SPACE) &&
	       now_ms < atomic_load(&table->next_warning_ms[reason]) &&
	       reach_seconds >= atomic_load(&table->warned_reach_seconds);
}

void ary_archive_report_early_drop(struct ary_store *store, struct ary_archive_ref last,
				   enum ary_early_drop_reason reason)
{
	struct ary_archive_table *table = store->archive;
	uint64_t reach_seconds = ary_less_u64(ary_wall_ms(store->options.env), last.time_ms) / 1000;
	uint64_t now_ms = ary_monotonic_ms(store->options.env);

	atomic_fetch_add(&table->early_drops, 1);
	if (is_repeat(table, reason, reach_seconds, now_ms))
		return;
	atomic_store(&table->next_warning_ms[reason], now_ms + WARNING_INTERVAL_MS);
	atomic_store(&table->warned_reach_seconds, reach_seconds);
	ary_diag(ARY_DIAG_WARN, "history_dropped_early",
		 "reason=%s since_seq=%" PRIu64 " reaches_back_seconds=%" PRIu64
		 " hint=\"changes up to this revision can no longer be undone; %s\"",
		 reasons[reason].name, last.seq, reach_seconds, reasons[reason].hint);
}

void ary_archive_early_drop(struct ary_store *store, struct ary_archive_ref last,
			    enum ary_early_drop_reason reason)
{
	if (ary_archive_table_raise_since(store, last.seq, last.time_ms))
		ary_archive_report_early_drop(store, last, reason);
}
