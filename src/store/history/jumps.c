/* SPDX-License-Identifier: MIT */
#include "store/history/jumps.h"

#include <inttypes.h>

#include "base/number.h"
#include "store/commit/append.h"
#include "store/core/state.h"
#include "store/history/history_private.h"
#include "store/history/worker_private.h"
#include "store/placement/placement.h"

/* The most control records that may lie between the last change and a seq jump. Closing, opening
 * and compacting the store each write one or two. A history query may name their seqs, because
 * change feeds send these seqs to clients. */
enum { TRAILING_LINES_MAX = 16 };

/* Each crash makes the seq jump by ARY_SEQ_JUMP. Returns whether such jumps alone explain that two
 * consecutive changes are DISTANCE seqs apart. */
static bool is_crash_gap(uint64_t distance)
{
	return distance >= ARY_SEQ_JUMP && distance % ARY_SEQ_JUMP < ARY_SEQ_JUMP_SLACK;
}

enum ary_status ary_history_jumps_check(struct ary_history_files *files, uint64_t seq,
					uint64_t before, struct ary_error *err)
{
	struct ary_history_stamp next;
	if (seq <= files->archive.since)
		return ARY_OK;
	before = ary_max_u64(before, files->archive.since);
	if (files->last - before < ARY_SEQ_JUMP_MIN || is_crash_gap(seq - before) ||
	    (before > 0 && seq - before <= TRAILING_LINES_MAX))
		return ARY_OK;
	enum ary_status status = ary_history_search_after(files, seq, &next, err);
	uint64_t after = next.seq > 0 ? next.seq : files->last;
	if (status != ARY_OK || after - before < ARY_SEQ_JUMP_MIN ||
	    after - seq < ARY_SEQ_JUMP_SLACK)
		return status;
	/* Omitted lines may have filled some of the gap, or all of it. */
	if (before < ary_horizons_latest(&files->archive.horizons).seq)
		return before > 0 && seq - before < ARY_SEQ_JUMP_SLACK
			       ? ARY_OK
			       : ary_fail(err, ARY_FORGOTTEN,
					  "it is no longer known whether this store had a revision "
					  "%" PRIu64 "; ask for a time instead",
					  seq);
	return ary_fail(err, ARY_INVALID,
			"this store has no revision %" PRIu64 ": its revisions jumped from %" PRIu64
			" to %" PRIu64 "; write a time like 2h or 2026-12-15T14:30Z",
			seq, before, after);
}

/* Sets *OUT to whether a shard migration caused the seq jump before the change with SEQ. */
static enum ary_status is_migration_gap(struct ary_history_files *files, uint64_t seq, bool *out,
					struct ary_error *err)
{
	const struct ary_history_point at = {.seq = seq};
	struct ary_placement_map list = {.count = 0};
	struct ary_value value;
	*out = false;
	if (!ary_placements_exist(files->store))
		return ARY_OK;
	enum ary_status status =
		ary_history_read(files, ary_bytes_of(ARY_PLACEMENT_KEY), &at, &value, err);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND || status == ARY_FORGOTTEN ? ARY_OK : status;
	status = ary_placement_map_read(value.value, &list, err);
	for (size_t i = 0; status == ARY_OK && i < list.count; i++)
		*out = *out || list.all[i].state == ARY_PLACEMENT_COPYING ||
		       (value.seq == seq && list.all[i].state != ARY_PLACEMENT_UNKNOWN);
	ary_placement_map_free(&list);
	ary_value_release(&value);
	/* A value that does not parse as a placement map (CORRUPT) is not an error. In a restored
	 * store, the key ARY_PLACEMENT_KEY may hold other data. */
	return status == ARY_CORRUPT ? ARY_OK : status;
}

/* One step of the search for the last restore of a backup. Advances `known->searched` past the next
 * seq jump, or else by about ARY_SEQ_JUMP_MIN seqs. If a restore caused that jump, stores its seq
 * and time in KNOWN. Returns NOT_FOUND if there are no later changes to search. */
static enum ary_status step(struct ary_history_files *files, struct ary_history_restore *known,
			    struct ary_error *err)
{
	struct ary_history_stamp last;
	struct ary_history_stamp next = {.seq = 0};
	uint64_t end = known->searched + ARY_SEQ_JUMP_MIN - 1;
	enum ary_status status = ary_history_search_seq(files, end, &last, err);
	if (status == ARY_OK)
		status = ary_history_search_after(files, end, &next, err);
	if (status != ARY_OK || next.seq == 0)
		return status == ARY_OK ? ARY_NOT_FOUND : status;
	uint64_t gap = next.seq - ary_max_u64(last.seq, known->searched);
	bool is_explained = gap < ARY_SEQ_JUMP_MIN || is_crash_gap(gap);
	if (!is_explained)
		status = is_migration_gap(files, next.seq, &is_explained, err);
	if (status != ARY_OK)
		return status;
	if (!is_explained)
		*known = (struct ary_history_restore){.seq = next.seq, .time_ms = next.time_ms};
	known->searched = next.seq;
	return ARY_OK;
}

enum ary_status ary_history_jumps_find_restore(struct ary_history_files *files,
					       struct ary_history_stamp *out, struct ary_error *err)
{
	const struct ary_horizons_summary *summary = &files->archive.horizons.summary;
	struct ary_history_worker *worker = files->store->history;
	enum ary_status status = ARY_OK;
	ary_mutex_lock(&worker->lock);
	struct ary_history_restore known = worker->restore;
	ary_mutex_unlock(&worker->lock);
	if (summary->searched_seq > known.searched)
		known = (struct ary_history_restore){.searched = summary->searched_seq,
						     .seq = summary->restored_seq,
						     .time_ms = summary->restored_ms};
	known.searched = ary_max_u64(known.searched, files->archive.since);
	while (status == ARY_OK && known.searched + ARY_SEQ_JUMP_MIN <= files->last)
		status = step(files, &known, err);
	if (status != ARY_OK && status != ARY_NOT_FOUND)
		return status;
	ary_mutex_lock(&worker->lock);
	if (known.searched > worker->restore.searched)
		worker->restore = known;
	ary_mutex_unlock(&worker->lock);
	*out = (struct ary_history_stamp){.seq = 0};
	if (known.seq > files->archive.since)
		*out = (struct ary_history_stamp){.seq = known.seq, .time_ms = known.time_ms};
	return ARY_OK;
}
