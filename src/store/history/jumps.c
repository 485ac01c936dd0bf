/* SPDX-License-Identifier: MIT */
#include "store/history/jumps.h"

#include <inttypes.h>

#include "base/number.h"
#include "store/commit/append.h"
#include "store/core/state.h"
#include "store/history/history_private.h"
#include "store/history/worker_private.h"
#include "store/placement/placement.h"

/* Lines without data have revisions, too, and clients get them in Marks. So many of them may follow
 * the last change before a jump: a close, an open and a compaction each write one or two. */
enum { TRAILING_LINES_MAX = 16 };

/* Whether crashes alone explain that the revisions have risen by DISTANCE without a change. */
static bool is_of_crashes(uint64_t distance)
{
	return distance >= ARY_SEQ_JUMP && distance % ARY_SEQ_JUMP < ARY_SEQ_JUMP_SLACK;
}

enum ary_status ary_past_jumps_check(struct ary_past_files *files, uint64_t seq, uint64_t before,
				     struct ary_error *err)
{
	struct ary_past_change next;
	if (seq <= files->history.since)
		return ARY_OK;
	before = ary_max_u64(before, files->history.since);
	if (files->last - before < ARY_SEQ_JUMP_MIN || is_of_crashes(seq - before) ||
	    (before > 0 && seq - before <= TRAILING_LINES_MAX))
		return ARY_OK;
	enum ary_status status = ary_past_search_after(files, seq, &next, err);
	uint64_t after = next.seq > 0 ? next.seq : files->last;
	if (status != ARY_OK || after - before < ARY_SEQ_JUMP_MIN ||
	    after - seq < ARY_SEQ_JUMP_SLACK)
		return status;
	return ary_fail(err, ARY_INVALID,
			"this store has no revision %" PRIu64 ": its revisions jumped from %" PRIu64
			" to %" PRIu64 "; write a time like 2h or 2026-12-15T14:30Z",
			seq, before, after);
}

/* Finds out whether the jump before the change SEQ belongs to a move. */
static enum ary_status is_of_move(struct ary_past_files *files, uint64_t seq, bool *out,
				  struct ary_error *err)
{
	const struct ary_past_moment at = {.seq = seq};
	struct ary_place_list list = {.count = 0};
	struct ary_value value;
	*out = false;
	if (!ary_places_exist(files->store))
		return ARY_OK;
	enum ary_status status =
		ary_past_read(files, ary_bytes_of(ARY_PLACES_KEY), &at, &value, err);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND || status == ARY_FORGOTTEN ? ARY_OK : status;
	status = ary_place_list_read(value.value, &list, err);
	for (size_t i = 0; status == ARY_OK && i < list.count; i++)
		*out = *out || list.all[i].state == ARY_PLACE_COPYING ||
		       (value.seq == seq && list.all[i].state != ARY_PLACE_UNKNOWN);
	ary_place_list_free(&list);
	ary_value_release(&value);
	/* After a restore, the value lists no places. */
	return status == ARY_CORRUPT ? ARY_OK : status;
}

/* Moves KNOWN on, over the next jump or by ARY_SEQ_JUMP_MIN. NOT_FOUND: no change follows. */
static enum ary_status step(struct ary_past_files *files, struct ary_past_restore *known,
			    struct ary_error *err)
{
	struct ary_past_change last;
	struct ary_past_change next = {.seq = 0};
	uint64_t end = known->searched + ARY_SEQ_JUMP_MIN - 1;
	enum ary_status status = ary_past_search_seq(files, end, &last, err);
	if (status == ARY_OK)
		status = ary_past_search_after(files, end, &next, err);
	if (status != ARY_OK || next.seq == 0)
		return status == ARY_OK ? ARY_NOT_FOUND : status;
	uint64_t gap = next.seq - ary_max_u64(last.seq, known->searched);
	bool is_explained = gap < ARY_SEQ_JUMP_MIN || is_of_crashes(gap);
	if (!is_explained)
		status = is_of_move(files, next.seq, &is_explained, err);
	if (status != ARY_OK)
		return status;
	if (!is_explained)
		*known = (struct ary_past_restore){.seq = next.seq, .time_ms = next.time_ms};
	known->searched = next.seq;
	return ARY_OK;
}

enum ary_status ary_past_jumps_find_restore(struct ary_past_files *files,
					    struct ary_past_change *out, struct ary_error *err)
{
	struct ary_past_thread *shared = files->store->past;
	enum ary_status status = ARY_OK;
	ary_mutex_lock(&shared->lock);
	struct ary_past_restore known = shared->restore;
	ary_mutex_unlock(&shared->lock);
	known.searched = ary_max_u64(known.searched, files->history.since);
	while (status == ARY_OK && known.searched + ARY_SEQ_JUMP_MIN <= files->last)
		status = step(files, &known, err);
	if (status != ARY_OK && status != ARY_NOT_FOUND)
		return status;
	ary_mutex_lock(&shared->lock);
	if (known.searched > shared->restore.searched)
		shared->restore = known;
	ary_mutex_unlock(&shared->lock);
	*out = (struct ary_past_change){.seq = 0};
	if (known.seq > files->history.since)
		*out = (struct ary_past_change){.seq = known.seq, .time_ms = known.time_ms};
	return ARY_OK;
}
