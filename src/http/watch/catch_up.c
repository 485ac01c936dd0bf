/* SPDX-License-Identifier: MIT */
/* Catch-up of unsynced watchers, which are behind the shared live feed: each reads the log through
 * its own feed, at its own pace. */
#include <stddef.h>

#include "api/changes/feed.h"
#include "api/changes/feed_format.h"
#include "base/diag.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "cluster/cluster.h"
#include "env/env.h"
#include "http/watch/watchers_private.h"
#include "store/core/read_pool.h"

enum {
	/* Catch-up reads and sends the log in chunks of about this size. A chunk ends only after a
	 * whole line. */
	CHUNK_BYTES = 64 * 1024,
	/* A chunk also ends after this time, so that other watchers do not wait long. */
	CHUNK_MS = 2,
	LINES_PER_CLOCK_CHECK = 16,
	/* For the same reason, gzip compresses only so much of a chunk that has a long line. */
	DEFLATE_BYTES_MAX = 2 * CHUNK_BYTES,
	/* A text buffer that has grown beyond this size is freed after use. */
	RETAINED_BYTES_MAX = 512 * 1024,
	/* At most this many watchers keep their feed's read buffers from one send to the next. */
	WARM_MAX = 32,
	/* So many more may be warm if their replies end, as a backup's does. Only a warm feed is
	 * sure to reach a Mark, and slow watches may stay warm for ever. */
	WARM_RESERVE = 4,
	/* How long a watcher pauses if the budget of bytes in flight has no room for a line, or if
	 * the watcher is ahead of the live feed. */
	PAUSE_MS = 50,
	/* An idle connection gets a heartbeat after this time: some proxies close it after 30
	 * seconds. */
	HEARTBEAT_MS = 15000,
	/* Heartbeats are batched, so that the thread wakes at most once a second for them. */
	HEARTBEAT_GROUP_MS = 1024,
};

static bool are_events(const struct ary_watcher *watcher)
{
	return watcher->topic->kind.are_events;
}

static uint64_t wall_ms(void)
{
	return ary_wall_ms(ary_env_posix());
}

void ary_watcher_close_feed(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	ary_fetch_close_feed(watcher->fetch, watcher->feed);
	watcher->fetch = NULL;
	watcher->feed = NULL;
	watchers->warm_count -= watcher->is_warm;
	watcher->is_warm = false;
}

/* ---- Heartbeats ---- */

static void expect_heartbeat(struct ary_watchers *watchers, struct ary_watcher *watcher,
			     uint64_t from_ms)
{
	uint64_t at_ms = from_ms + HEARTBEAT_MS;

	ary_timer_set(&watchers->timers, &watcher->timer,
		      (at_ms + HEARTBEAT_GROUP_MS - 1) / HEARTBEAT_GROUP_MS * HEARTBEAT_GROUP_MS);
}

enum importance {
	OPTIONAL, /* the text is dropped if the socket takes none of it */
	NEEDED,
	LAST, /* needed, and the reply ends with this text */
};

/* Sends `watchers->text` to WATCHER. IS_WRITTEN is false if the caller failed to fill that buffer;
 * WATCHER is then destroyed instead. */
static enum ary_sent send_text(struct ary_watchers *watchers, struct ary_watcher *watcher,
			       bool is_written, enum importance importance)
{
	const struct ary_watch_framing framing = {
		.kind = watcher->topic->kind,
		.is_last = importance == LAST,
		.limits = {watcher->has_had_mark ? 0 : DEFLATE_BYTES_MAX,
			   watchers->options.flight_bytes},
		.sent_sum = watcher->gzip_sum,
	};
	struct ary_watch_frame frame;
	enum ary_sent sent;

	if (!is_written || !ary_watch_frame_end(&watchers->text, &framing, &frame)) {
		ary_watcher_destroy(watchers, watcher, true);
		return ARY_SENT_GONE;
	}
	watcher->is_last = framing.is_last;
	watcher->has_had_mark = watcher->has_had_mark || !watcher->owes_mark;
	frame.is_optional = importance == OPTIONAL;
	frame.has_priority = ary_watcher_has_priority(watcher);
	sent = ary_watcher_send(watchers, watcher, &frame);
	ary_watch_frame_release(&frame);
	return sent;
}

struct ary_feed_mark ary_watchers_mark(const struct ary_watchers *watchers,
				       const struct ary_topic *topic, uint64_t seq)
{
	return ary_changes_mark(watchers->store, ary_topic_name(topic), topic->kind.grant, seq);
}

static void heartbeat(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	struct ary_buf *text = &watchers->text;
	bool is_written = ary_watch_frame_begin(text);

	if (watcher->sent_ms + HEARTBEAT_MS > watchers->now_ms) {
		expect_heartbeat(watchers, watcher, watcher->sent_ms);
		return;
	}
	struct ary_feed_mark mark = ary_watchers_mark(watchers, watcher->topic, watchers->live_seq);
	if (is_written && watcher->state == ARY_WATCHER_SYNCED && !watcher->topic->has_changed)
		is_written = ary_changes_format_mark(are_events(watcher), &mark, text);
	else if (is_written)
		is_written = ary_changes_format_heartbeat(are_events(watcher), text);
	if (send_text(watchers, watcher, is_written, OPTIONAL) == ARY_SENT_ALL)
		expect_heartbeat(watchers, watcher, watchers->now_ms);
}

/* Whether WATCHER should resume at another node. Heartbeats would keep its client here, where no
 * change arrives. */
static bool is_cut_off(const struct ary_watcher *watcher)
{
	return watcher->cluster != NULL && ary_cluster_is_cut_off(watcher->cluster);
}

/* Ends a long poll that timed out without a change, or a watch on a node that is cut off, with a
 * Mark to resume from. If changes for WATCHER are collected but not sent yet, that Mark would be
 * wrong, so this tries again shortly instead. */
static void give_up_waiting(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	if (watcher->topic->has_changed) {
		ary_timer_set(&watchers->timers, &watcher->timer, watchers->now_ms + PAUSE_MS);
		return;
	}
	watcher->seq = watchers->live_seq;
	ary_watcher_end(watchers, watcher, false);
}

void ary_watcher_on_timer(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	switch (watcher->state) {
	case ARY_WATCHER_SYNCED:
		if (watcher->until_ms > 0 || is_cut_off(watcher))
			give_up_waiting(watchers, watcher);
		else
			heartbeat(watchers, watcher);
		break;
	case ARY_WATCHER_UNSYNCED:
	case ARY_WATCHER_FETCHING:
		heartbeat(watchers, watcher);
		break;
	case ARY_WATCHER_BLOCKED:
		ary_watcher_on_blocked(watchers, watcher);
		break;
	case ARY_WATCHER_PAUSED:
		ary_watcher_resume(watchers, watcher);
		break;
	case ARY_WATCHER_CLOSING:
		ary_watcher_destroy(watchers, watcher, false);
		break;
	}
}

/* ---- Joining the live feed, and ending the reply ---- */

/* Appends a Mark line with the `seq` of WATCHER to the text that is sent next. */
static bool put_mark(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	struct ary_feed_mark mark = ary_watchers_mark(watchers, watcher->topic, watcher->seq);

	watcher->owes_mark = false;
	watcher->may_reset = false;
	return ary_changes_format_mark(are_events(watcher), &mark, &watchers->text);
}

void ary_watcher_end(struct ary_watchers *watchers, struct ary_watcher *watcher, bool omits_mark)
{
	bool is_written = ary_watch_frame_begin(&watchers->text) &&
			  (omits_mark || put_mark(watchers, watcher));

	if (send_text(watchers, watcher, is_written, LAST) == ARY_SENT_ALL)
		ary_watcher_finish(watchers, watcher);
}

static void join(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	if (watcher->is_inexact) {
		ary_live_touch(watchers, watcher->topic);
		watcher->is_inexact = false;
		watcher->owes_mark = false;
	}
	if (watcher->follows && watcher->owes_mark) {
		bool is_written = ary_watch_frame_begin(&watchers->text) &&
				  put_mark(watchers, watcher);
		enum ary_sent sent = send_text(watchers, watcher, is_written, OPTIONAL);

		if (sent == ARY_SENT_NONE)
			watcher->owes_mark = true;
		if (sent != ARY_SENT_ALL)
			return;
	}
	/* The watcher may still be due a Mark (`owes_mark`). It then gets that Mark with the next
	 * changes. */
	watcher->may_reset = false;
	watcher->has_had_mark = true;
	watcher->starved_ms = 0;
	ary_live_admit(watchers, watcher->topic);
	ary_watcher_move(watchers, watcher, ARY_WATCHER_SYNCED);
	watcher->share = (struct ary_schedule_share){0};
	if (watcher->until_ms > 0)
		ary_timer_set(&watchers->timers, &watcher->timer, watcher->until_ms);
	else
		expect_heartbeat(watchers, watcher, watchers->now_ms);
}

void ary_watcher_resume(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	if (watcher->feed == NULL && watcher->seq == watchers->live_seq && !watchers->is_draining &&
	    ary_watcher_is_live(watcher) && !ary_topic_has_moved(watchers, watcher->topic)) {
		join(watchers, watcher);
		return;
	}
	ary_watcher_move(watchers, watcher, ARY_WATCHER_UNSYNCED);
	expect_heartbeat(watchers, watcher, watcher->sent_ms);
}

/* ---- Reading ---- */

/* Why fill_chunk has stopped. */
enum fill_result {
	CHUNK_FULL, /* there is more to read */
	/* after this chunk, the client has exactly the store's state at the watcher's `seq` */
	CHUNK_MARK,
	/* The watcher has reached the seq of the shared live feed. It gets its Mark only after it
	 * has joined that feed. */
	CHUNK_LIMIT,
	/* the feed's next item is a Reset, which this watcher does not accept (`forbids_reset`) */
	CHUNK_RESET,
	CHUNK_MOVED,	/* another shard owns the keys now, so the chunk is not sent */
	CHUNK_COLD,	/* the next line is not in the page cache */
	CHUNK_DEFERRED, /* the next line must wait for memory */
	CHUNK_FAILED,
};

/* Returns the last seq that WATCHER may read from the log. A watcher that will switch to the shared
 * live feed must not get ahead of that feed (`live_seq`). If it is ahead already, its client's seq
 * is from another store, and there is no limit. */
static uint64_t limit_of(const struct ary_watchers *watchers, const struct ary_watcher *watcher)
{
	if (watchers->is_draining || !ary_watcher_is_live(watcher) ||
	    watcher->seq > watchers->live_seq)
		return UINT64_MAX;
	return watchers->live_seq;
}

/* Writes a Reset line for each watched prefix that WATCHER's client may read. A Reset tells the
 * client to discard its keys with that prefix. */
static bool put_resets(struct ary_watchers *watchers, const struct ary_watcher *watcher)
{
	const struct ary_prefixes *keys = ary_topic_keys(watcher->topic);
	struct ary_bytes prefix = ary_topic_name(watcher->topic);
	struct ary_bytes part;
	bool is_written = true;
	size_t at = 0;

	if (keys == NULL)
		return ary_changes_format_reset(are_events(watcher), prefix, wall_ms(),
						&watchers->text);
	while (is_written && ary_prefixes_next_below(keys, prefix, &at, &part))
		is_written = ary_changes_format_reset(are_events(watcher), part, wall_ms(),
						      &watchers->text);
	return is_written;
}

/* Appends the change or Reset in ITEM to `watchers->text`, the next chunk for WATCHER. Returns
 * false if out of memory. */
static bool put_item(struct ary_watchers *watchers, struct ary_watcher *watcher,
		     const struct ary_feed_item *item)
{
	bool as_event = are_events(watcher);

	watcher->has_sent_change = true;
	watcher->owes_mark = true;
	if (item->kind == ARY_FEED_RESET) {
		watcher->seq = 0;
		return put_resets(watchers, watcher);
	}
	size_t size = watchers->text.size;

	if (!ary_changes_format_line(as_event,
				     ary_topic_shows_author(watcher->topic, item->record->key),
				     item->line, item->record, &watchers->text) ||
	    !ary_watch_frame_reserve(&watchers->text, watcher->topic->kind)) {
		watchers->text.size = size;
		return false;
	}
	watcher->starved_ms = 0;
	if (item->record->op != ARY_OP_PART)
		watcher->seq = item->seq;
	return true;
}

static enum fill_result fill_chunk(struct ary_watchers *watchers, struct ary_watcher *watcher,
				   struct ary_error *err)
{
	uint64_t end_ms = ary_monotonic_ms(ary_env_posix()) + CHUNK_MS;
	uint64_t limit = limit_of(watchers, watcher);
	/* Otherwise a busy server would send chunks that are too short to be compressed. */
	bool is_compressed = watcher->topic->kind.is_gzip && !watcher->has_had_mark;
	size_t size_min = watchers->text.size + (is_compressed ? ARY_GZIP_FRAME_BYTES_MIN : 0);
	struct ary_feed_item item;

	ary_feed_set_limit(watcher->feed, limit);
	for (unsigned lines = 1; watchers->text.size < CHUNK_BYTES; lines++) {
		if (lines % LINES_PER_CLOCK_CHECK == 0 && watchers->text.size >= size_min &&
		    ary_monotonic_ms(ary_env_posix()) >= end_ms)
			break;
		enum ary_status status = ary_feed_next_cached(watcher->feed, &item, err);
		if (ary_watcher_may_retry(watchers, watcher, status))
			return CHUNK_DEFERRED;
		if (status != ARY_OK)
			return status == ARY_WOULD_BLOCK ? CHUNK_COLD : CHUNK_FAILED;
		if (item.kind == ARY_FEED_RESET && watcher->forbids_reset && !watcher->may_reset)
			return CHUNK_RESET;
		if (item.kind != ARY_FEED_LINE)
			watcher->starved_ms = 0;
		switch (item.kind) {
		case ARY_FEED_LINE:
		case ARY_FEED_RESET:
			if (put_item(watchers, watcher, &item))
				break;
			status = ary_fail(err, ARY_NO_MEMORY, "no memory for a change");
			return ary_watcher_may_retry(watchers, watcher, status) &&
					       ary_feed_put_back(watcher->feed, &item)
				       ? CHUNK_DEFERRED
				       : CHUNK_FAILED;
		case ARY_FEED_MARK:
			watcher->seq = item.seq;
			return CHUNK_MARK;
		case ARY_FEED_END:
			watcher->seq = item.seq;
			return limit == UINT64_MAX ? CHUNK_MARK : CHUNK_LIMIT;
		case ARY_FEED_PAUSE:
			return CHUNK_FULL;
		}
	}
	return CHUNK_FULL;
}

/* Bounds the memory of catch-up: only WARM_MAX feeds ("warm" ones) keep their read buffers between
 * chunks. Makes WATCHER's feed warm if there is room, and frees its buffers otherwise. While memory
 * is short, a warm feed only keeps its segments pinned, so that it skips no change. */
static void cool_down(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	if (watchers->warm_count + !watcher->is_warm > ary_read_pool_feeds_max())
		ary_feed_free_buffers(watcher->feed);
	if (watcher->is_warm)
		return;
	if (watchers->warm_count >= (watcher->follows ? WARM_MAX : WARM_MAX + WARM_RESERVE)) {
		ary_feed_suspend(watcher->feed);
		return;
	}
	watcher->is_warm = true;
	watchers->warm_count++;
}

static void read_later(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	ary_watcher_move(watchers, watcher, ARY_WATCHER_PAUSED);
	ary_timer_set(&watchers->timers, &watcher->timer, watchers->now_ms + PAUSE_MS);
}

/* Called when WATCHER has caught up by reading the log. Ends the reply, unless WATCHER goes on with
 * the live feed, which all up-to-date watchers share.
 *
 * INEXACT means that WATCHER has stopped at the seq of the live feed, not at a Mark of its own
 * feed. Its client may then still lack some changes (see `is_inexact`). */
static void finish_catch_up(struct ary_watchers *watchers, struct ary_watcher *watcher,
			    bool inexact)
{
	bool goes_on = inexact || (!watchers->is_draining && ary_watcher_is_live(watcher));
	bool is_written = true;

	if (!goes_on || (!inexact && watcher->follows && watcher->owes_mark))
		is_written = put_mark(watchers, watcher);
	watcher->is_inexact = inexact;
	if (goes_on && watcher->seq < watchers->live_seq)
		cool_down(watchers, watcher);
	else
		ary_watcher_close_feed(watchers, watcher);
	if (send_text(watchers, watcher, is_written, goes_on ? NEEDED : LAST) != ARY_SENT_ALL)
		return;
	if (!goes_on)
		ary_watcher_finish(watchers, watcher);
	else if (watcher->seq > watchers->live_seq)
		read_later(watchers, watcher);
	else
		ary_watcher_resume(watchers, watcher);
}

static void cut_off(struct ary_watchers *watchers, struct ary_watcher *watcher,
		    const struct ary_error *err)
{
	ary_diag_cut_off(ARY_DIAG_ERROR, "changes_cut_off", err);
	ary_watcher_destroy(watchers, watcher, true);
}

/* After a page cache miss: starts a cold read of WATCHER's next line, and meanwhile sends the lines
 * that are collected so far. */
static void fetch_next(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	struct ary_error err;

	watcher->fetch = ary_fetch_start(watchers, watcher, &err);
	if (watcher->fetch == NULL)
		cut_off(watchers, watcher, &err);
	else if (send_text(watchers, watcher, true, NEEDED) == ARY_SENT_ALL)
		ary_watcher_move(watchers, watcher, ARY_WATCHER_FETCHING);
}

/* Leaves `feed` NULL if memory runs out. */
static void open_feed(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	const struct ary_grant *grant = watcher->topic->kind.grant;

	watcher->feed = ary_feed_open(watchers->store, watcher->seq, ary_topic_name(watcher->topic),
				      !are_events(watcher));
	if (watcher->feed == NULL)
		return;
	ary_feed_set_filter(watcher->feed, ary_topic_keys(watcher->topic));
	/* A live watch that has fallen behind is no resume. */
	if (grant != NULL && !watcher->has_had_mark)
		ary_feed_limit_history(watcher->feed, &grant->keys[ARY_PERMISSION_WRITE]);
	/* A resync ends at the live feed's seq, which must not take the client back in time. */
	if (watcher->allows_resync && watcher->may_reset && watcher->seq < watchers->live_seq)
		ary_feed_allow_resync(watcher->feed);
}

static void read_next(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	struct ary_error err = {.status = ARY_NO_MEMORY, .text = "no memory for a reader"};
	enum fill_result result = CHUNK_FAILED;

	if (ary_grant_is_revoked(watcher->topic->kind.grant)) {
		ary_watcher_destroy(watchers, watcher, true);
		return;
	}
	if (watcher->fetch != NULL) {
		ary_watcher_move(watchers, watcher, ARY_WATCHER_FETCHING);
		return;
	}
	if (!ary_watchers_have_room(watchers))
		ary_watchers_preempt(watchers, watcher);
	if (!ary_watchers_have_room(watchers)) {
		ary_watcher_note_starved(watchers, watcher);
		read_later(watchers, watcher);
		return;
	}
	if (watcher->feed == NULL)
		open_feed(watchers, watcher);
	if (watcher->feed != NULL && ary_watch_frame_begin(&watchers->text))
		result = fill_chunk(watchers, watcher, &err);
	if (ary_topic_has_moved(watchers, watcher->topic))
		result = CHUNK_MOVED;
	switch (result) {
	case CHUNK_MOVED:
		/* Another shard owns the keys now. An endless watch simply ends, and its client
		 * reconnects. A finite reply would have to end with a Mark, which this shard can no
		 * longer give, so it is aborted. */
		if (watcher->follows)
			ary_watcher_end(watchers, watcher, true);
		else
			ary_watcher_destroy(watchers, watcher, true);
		break;
	case CHUNK_COLD:
		fetch_next(watchers, watcher);
		break;
	case CHUNK_DEFERRED:
		cool_down(watchers, watcher);
		if (send_text(watchers, watcher, true, NEEDED) == ARY_SENT_ALL)
			read_later(watchers, watcher);
		break;
	case CHUNK_FAILED:
		cut_off(watchers, watcher, &err);
		break;
	/* the client forbids a Reset: abort, and it gets the error when it reconnects */
	case CHUNK_RESET:
		ary_watcher_destroy(watchers, watcher, true);
		break;
	case CHUNK_MARK:
	case CHUNK_LIMIT:
		finish_catch_up(watchers, watcher, result == CHUNK_LIMIT);
		break;
	case CHUNK_FULL:
		cool_down(watchers, watcher);
		if (send_text(watchers, watcher, true, NEEDED) == ARY_SENT_ALL)
			ary_watcher_move(watchers, watcher, ARY_WATCHER_UNSYNCED);
		break;
	}
}

static void trim_text(struct ary_watchers *watchers)
{
	if (watchers->text.capacity > ary_memory_fit(ARY_MEMORY_FEED_CHUNK, RETAINED_BYTES_MAX))
		ary_buf_release(&watchers->text);
}

void ary_watchers_catch_up(struct ary_watchers *watchers)
{
	read_next(watchers, ary_schedule_next(&watchers->unsynced));
	trim_text(watchers);
}

/* Called when a cold read for WATCHER has ended with RESULT. Consumes the line that was read at
 * once, so that few feeds hold a line in memory. */
void ary_watcher_on_fetched(struct ary_watchers *watchers, struct ary_watcher *watcher,
			    const struct ary_error *result)
{
	bool is_waiting = watcher->state == ARY_WATCHER_FETCHING;

	watcher->fetch = NULL;
	if (result->status != ARY_OK && !ary_watcher_may_retry(watchers, watcher, result->status)) {
		cut_off(watchers, watcher, result);
		return;
	}
	if (is_waiting)
		ary_watcher_move(watchers, watcher, ARY_WATCHER_UNSYNCED);
	if (is_waiting && ary_watchers_have_room(watchers))
		read_next(watchers, watcher);
	else
		cool_down(watchers, watcher);
	trim_text(watchers);
}
