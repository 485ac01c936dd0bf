/* SPDX-License-Identifier: MIT */
#include "app/client/local_feed.h"

#include "api/changes/feed_format.h"
#include "store/feed/feed.h"
#include "store/feed/store_id.h"
#include "store/placement/placement.h"
#include "store/timeline/timeline.h"

/* Appends the line of ITEM to OUT, as a server sends it for PREFIX. */
static bool write_item(struct ary_store *store, struct ary_bytes prefix,
		       const struct ary_feed_item *item, struct ary_buf *out)
{
	uint64_t time_ms = ary_wall_ms(ary_env_posix());
	struct ary_feed_mark mark = {.seq = item->seq,
				     .time_ms = time_ms,
				     .store = ary_store_id(store, NULL)};
	struct ary_placements *placements;

	switch (item->kind) {
	case ARY_FEED_LINE:
		return ary_changes_format_line(false, true, item->line, item->record, out);
	case ARY_FEED_RESET:
		return ary_changes_format_reset(false, prefix, time_ms, out);
	case ARY_FEED_MARK:
		mark.timeline = ary_timeline_of(store, item->seq);
		placements = ary_placements_hold(store);
		mark.has_elsewhere = !ary_placements_are_local(placements, prefix);
		ary_placements_release(placements);
		return ary_changes_format_mark(false, &mark, out);
	default:
		return true;
	}
}

enum ary_status ary_local_feed_get(struct ary_store *store, const struct ary_change_query *query,
				   ary_change_visit visit, void *context, struct ary_error *err)
{
	uint64_t after = query->after == ARY_CHANGE_NOW ? ary_visibility_seq(store) : query->after;
	struct ary_feed_item item = {.kind = ARY_FEED_PAUSE};
	struct ary_buf line = {.size = 0};
	const struct ary_resume_point point = {after, query->store_id, query->timeline,
					       query->prefix};
	enum ary_status status = ary_store_check_resume(store, &point, err);

	if (status != ARY_OK)
		return status;
	struct ary_feed *feed = ary_feed_open(store, after, query->prefix, true);
	if (feed == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "out of memory");
	while (status == ARY_OK && item.kind != ARY_FEED_END) {
		status = ary_feed_next(feed, &item, err);
		line.size = 0;
		if (status == ARY_OK && !write_item(store, query->prefix, &item, &line))
			status = ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
		if (status == ARY_OK && line.size > 0 && !visit(context, ary_buf_view(&line)))
			status = ARY_CANCELLED;
	}
	ary_buf_release(&line);
	ary_feed_close(feed);
	return status;
}
