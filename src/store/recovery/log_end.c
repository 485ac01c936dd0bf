/* SPDX-License-Identifier: MIT */
#include "store/recovery/log_end.h"

#include <inttypes.h>

#include "base/diag.h"
#include "store/commit/watermark_file.h"

/* Truncates the torn tail of ENTRY's segment, rewrites in place the bytes that REPORT does not
 * confirm as durable, and syncs. Returns IO instead of UNCERTAIN, because nothing was served from
 * the segment yet, and the next open reads it again. */
static enum ary_status repair(struct ary_store *store, const struct ary_log_end *end,
			      const struct ary_segment_entry *entry,
			      const struct ary_segment_report *report, struct ary_error *err)
{
	struct ary_segment *segment = entry->segment;
	enum ary_status status = ary_segment_make_writable(segment, store->dir, err);
	if (status != ARY_OK)
		return status;
	status = ary_segment_repair(segment, report->durable_bytes, report->end, err);
	/* On btrfs, a rewrite needs space. WATERMARK may show that it is not needed. */
	if (status == ARY_NO_SPACE && end->watermark.log == ary_segment_number(segment) &&
	    end->watermark.durable_bytes >= report->end)
		status = ary_segment_repair(segment, report->end, report->end, err);
	if (status == ARY_UNCERTAIN) {
		err->status = ARY_IO;
		return ARY_IO;
	}
	if (status == ARY_OK)
		ary_watermark_file_note(store, ary_segment_number(segment), report->end,
					end->committed_seq != UINT64_MAX ? end->committed_seq
									 : report->seq_last);
	return status;
}

/* Whether the second last segment may be unsynced: the last one is empty, so a crash may have come
 * between sealing and syncing. A merged segment is always synced. */
static bool is_previous_unsynced(const struct ary_segment_table *table)
{
	return table->count > 1 && table->ordered[table->count - 1]->lines == 0 &&
	       !table->ordered[table->count - 2]->merged;
}

enum ary_status ary_log_end_repair(struct ary_store *store, const struct ary_log_end *end,
				   struct ary_error *err)
{
	const struct ary_segment_table *table = &store->segments;
	const struct ary_segment_report *report = end->last;
	enum ary_status status = ARY_OK;
	if (table->count == 0)
		return ARY_OK;
	struct ary_segment_entry *last = table->ordered[table->count - 1];
	if (!last->sealed)
		store->committer.active = last;
	store->recovered_torn_bytes = report->torn_bytes;
	if (report->torn_bytes > 0)
		ary_diag(ARY_DIAG_WARN, "torn_tail_cut",
			 "log=%s offset=%" PRIu64 " bytes=%" PRIu64 " seq_last=%" PRIu64
			 " hint=\"an incomplete last line is normal after a crash\"",
			 report->name, report->end, report->torn_bytes, report->seq_last);
	if (is_previous_unsynced(table))
		status = repair(store, end, table->ordered[table->count - 2], end->previous, err);
	return status == ARY_OK ? repair(store, end, last, report, err) : status;
}
