/* SPDX-License-Identifier: MIT */
/* The repair of the log's end, after recovery has replayed it.
 *
 * Threads: the one that opens the store. */
#ifndef ARY_STORE_RECOVERY_LOG_END_H
#define ARY_STORE_RECOVERY_LOG_END_H

#include "store/core/state.h"
#include "store/datadir/log_reader.h"

/* What the replay has found. Borrows the reports. */
struct ary_log_end {
	const struct ary_segment_report *last;
	const struct ary_segment_report *previous;
	struct ary_watermark watermark;
	uint64_t committed_seq; /* if uncommitted Raft entries follow it; otherwise UINT64_MAX */
};

/* Truncates a torn tail and syncs the end of the log, before anything is served from it. The sync
 * is needed even if the log ends with a clean close. A later process may have truncated a failed
 * write, and died before syncing the truncation. That write could then come back. */
ARY_MUST_CHECK enum ary_status ary_log_end_repair(struct ary_store *store,
						  const struct ary_log_end *end,
						  struct ary_error *err);

#endif
