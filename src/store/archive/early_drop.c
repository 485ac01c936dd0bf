/* SPDX-License-Identifier: MIT */
#include "store/archive/early_drop.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "store/archive/table_private.h"

#define WARNING_INTERVAL_NS UINT64_C(60000000000)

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

void ary_archive_report_early_drop(struct ary_store *store, struct ary_archive_ref last,
				   enum ary_early_drop_reason reason)
{
	uint64_t reach_ms = ary_less_u64(ary_wall_ms(store->options.env), last.time_ms);
	uint64_t now_ns = ary_monotonic_ns(store->options.env);
	_Atomic uint64_t *next_ns = &store->archive->next_warning_ns[reason];

	atomic_fetch_add(&store->archive->early_drops, 1);
	if (now_ns < atomic_load(next_ns))
		return;
	atomic_store(next_ns, now_ns + WARNING_INTERVAL_NS);
	ary_diag(ARY_DIAG_WARN, "history_dropped_early",
		 "reason=%s since_seq=%" PRIu64 " reaches_back_seconds=%" PRIu64
		 " hint=\"changes up to this revision can no longer be undone; %s\"",
		 reasons[reason].name, last.seq, reach_ms / 1000, reasons[reason].hint);
}

void ary_archive_early_drop(struct ary_store *store, struct ary_archive_ref last,
			    enum ary_early_drop_reason reason)
{
	if (ary_archive_table_raise_since(store, last.seq, last.time_ms))
		ary_archive_report_early_drop(store, last, reason);
}
