/* SPDX-License-Identifier: MIT */
/* The live feed: one reader of the log that fans out changes to all synced watchers, and wakes the
 * requests that wait for a key to change (long polls).
 *
 * The live feed reads the new changes up to the next Mark (a consistent point, store/feed/feed.h),
 * and collects their text by topic. Then it sends each text to all members of its topic.
 *
 * If the thread was idle, the store wakes it for the next change. After that the thread polls, so
 * that commits need not wake it each time. The interval adapts: the more changes were found, the
 * longer it is. So a single write is delivered at once, and polling costs little during thousands
 * of writes a second. */
#include <stddef.h>

#include "api/changes/feed_format.h"
#include "base/diag.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "env/env.h"
#include "http/watch/watchers_private.h"
#include "store/core/scan_prefixes.h"
#include "store/placement/placement.h"

enum {
	POLL_MS_MIN = 2,
	POLL_MS_MAX = 20,
	/* Pause before a retry, after a failure to read the log. */
	RETRY_MS = 1000,
	MEMORY_RETRY_MS = 50,
	/* If reads of the shared live feed fail for this long, each watcher goes back to reading
	 * the log by itself. The watchers that need the unreadable line are then disconnected, so
	 * their clients notice. */
	STUCK_MS_MAX = 3000,
	/* The most bytes of changes that one topic (the watchers of the same keys) collects between
	 * two Marks. Beyond this, its watchers leave the live feed, and read the log themselves. */
	TEXT_BYTES_MAX = 256 * 1024,
	/* Limit on the unsent change text of all topics together. The limit per topic is not
	 * enough, because a change is copied once for each watched prefix of its key. */
	TEXTS_BYTES_MAX = 4 * 1024 * 1024,
};

bool ary_watcher_is_live(const struct ary_watcher *watcher)
{
	return watcher->follows || (watcher->until_ms > 0 && !watcher->has_sent_change);
}

void ary_live_ref(struct ary_watchers *watchers)
{
	if (watchers->live_refs++ > 0)
		return;
	watchers->live_seq = ary_visibility_seq(watchers->store);
	watchers->poll_ms = 0;
	watchers->is_awaiting = false;
}

static void close_live(struct ary_watchers *watchers)
{
	ary_fetch_close_feed(watchers->live_fetch, watchers->live);
	watchers->live_fetch = NULL;
	watchers->live = NULL;
	watchers->text_bytes = 0;
}

void ary_live_unref(struct ary_watchers *watchers)
{
	if (--watchers->live_refs > 0)
		return;
	close_live(watchers);
	while (watchers->changed != NULL) {
		struct ary_topic *topic = watchers->changed;

		watchers->changed = topic->next_changed;
		topic->has_changed = false;
		topic->has_line = false;
		ary_buf_release(&topic->text);
		ary_topics_unref(&watchers->topics, topic);
	}
}

/* A watched prefix counts as moved as soon as another shard owns all of it. A single watched key
 * counts as moved later, when this shard's old copy is about to be deleted. The reason is that a
 * long poll for a moved key is proxied to the other shard, which may not have taken the key over
 * before that point. */
bool ary_topic_has_moved(const struct ary_watchers *watchers, const struct ary_topic *topic)
{
	struct ary_placements *placements = ary_placements_hold(watchers->store);
	struct ary_bytes name = ary_topic_name(topic);
	const struct ary_placement *placement = ary_placements_find(placements, name);
	bool has_moved = placement->state != ARY_PLACEMENT_HERE && name.size > 0 &&
			 (topic->kind.is_key ? placement->copied == 0
					     : ary_placements_have_one_owner(placements, name));

	ary_placements_release(placements);
	return has_moved && !watchers->options.is_inner;
}

/* ---- Requests that wait for a key ---- */

void ary_key_wait_end(struct ary_watchers *watchers, struct ary_key_wait *wait)
{
	ary_timer_clear(&watchers->key_timers, &wait->timer);
	if (wait->has_events)
		ary_poller_remove(&watchers->poller, wait->fd);
	if (wait->topic != NULL) {
		LIST_REMOVE(wait, link);
		ary_topics_unref(&watchers->topics, wait->topic);
		ary_live_unref(watchers);
	}
	wait->call->wake(wait->call);
}

void ary_key_wait_abandon(struct ary_watchers *watchers, struct ary_key_wait *wait)
{
	wait->call->long_poll.until_ms = ARY_LONG_POLL_ABANDONED;
	ary_key_wait_end(watchers, wait);
}

/* Starts WAIT, a long poll for a key. Takes a reference to the shared change feed before looking
 * the key up, so that the feed reports every change that the look-up misses. */
void ary_key_wait_begin(struct ary_watchers *watchers, struct ary_key_wait *wait)
{
	const struct ary_long_poll *condition = &wait->call->long_poll;
	/* The empty key never changes. */
	struct ary_bytes key = condition->is_pause ? ary_bytes_of("") : wait->call->key;

	if (!watchers->is_draining)
		wait->topic = ary_topics_acquire(&watchers->topics,
						 (struct ary_topic_kind){.is_key = true}, key);
	if (wait->topic == NULL) {
		ary_key_wait_abandon(watchers, wait);
		return;
	}
	ary_live_ref(watchers);
	LIST_INSERT_HEAD(&wait->topic->waits, wait, link);
	wait->has_events = ary_poller_add(&watchers->poller, wait->fd, wait);
	ary_timer_set(&watchers->key_timers, &wait->timer, condition->until_ms);
	if (ary_store_seq_of(condition->store, key) != condition->seq ||
	    ary_topic_has_moved(watchers, wait->topic))
		ary_key_wait_end(watchers, wait);
}

/* ---- Collecting changes for the watchers ---- */

static void drop_text(struct ary_topic *topic)
{
	topic->is_too_long = true;
	ary_buf_release(&topic->text);
}

void ary_live_touch(struct ary_watchers *watchers, struct ary_topic *topic)
{
	if (topic->has_changed)
		return;
	ary_topic_ref(topic);
	topic->has_changed = true;
	topic->is_too_long = false;
	topic->next_changed = watchers->changed;
	watchers->changed = topic;
	if (!topic->kind.is_key && !ary_watch_frame_begin(&topic->text))
		drop_text(topic);
}

/* Called before a caught-up watcher joins TOPIC. The shared live feed may be waiting for the disk
 * between two Marks. The change text that it has collected for TOPIC is then of no use to the new
 * watcher, for two reasons:
 * - Nothing was collected while the topic had no watchers.
 * - The new watcher may have skipped a change that a later one overwrites, and the next Mark may
 *   come before that later change.
 * So this function drops the text, and the watchers of TOPIC read those changes from the log. */
void ary_live_admit(struct ary_watchers *watchers, struct ary_topic *topic)
{
	if (watchers->live_fetch == NULL)
		return;
	ary_live_touch(watchers, topic);
	drop_text(topic);
}

static uint64_t texts_bytes_max(void)
{
	return ary_memory_fit(ARY_MEMORY_FEED_TEXTS, TEXTS_BYTES_MAX);
}

struct found {
	struct ary_watchers *watchers;
	const struct ary_feed_item *item;
};

/* Appends the change in CONTEXT to the text that TOPIC's watchers will be sent. For a large value
 * in the JSON lines format, drops that text instead, so that the watchers read the log themselves.
 * They need the value's parts, which the live feed leaves out. */
static void add_change(void *context, struct ary_topic *topic)
{
	const struct found *found = context;
	struct ary_watchers *watchers = found->watchers;
	const struct ary_feed_item *item = found->item;
	const struct ary_prefixes *keys = ary_topic_keys(topic);
	size_t before;

	if (TAILQ_EMPTY(&topic->members) && LIST_EMPTY(&topic->waits))
		return;
	if (!ary_store_key_in_prefixes(keys, item->record->key))
		return;
	ary_live_touch(watchers, topic);
	topic->has_line = true;
	if (topic->kind.is_key || topic->is_too_long)
		return;
	before = topic->text.size;
	if ((item->record->large.count > 0 && !topic->kind.are_events) || before > TEXT_BYTES_MAX ||
	    watchers->text_bytes + item->line.size > texts_bytes_max() ||
	    !ary_changes_format_line(topic->kind.are_events,
				     ary_topic_shows_author(topic, item->record->key), item->line,
				     item->record, &topic->text))
		drop_text(topic);
	else
		watchers->text_bytes += topic->text.size - before;
}

/* ---- Fan-out ---- */

/* Whether the frame that the watchers of TOPIC share ends their replies. With gzip, each watcher
 * needs a trailer of its own. */
static bool shares_last_frame(const struct ary_watchers *watchers, const struct ary_topic *topic)
{
	return watchers->is_draining && !topic->kind.is_gzip;
}

/* Sends the text FRAME to WATCHER, which follows the live feed and has all changes up to seq
 * FROM. */
static void deliver(struct ary_watchers *watchers, struct ary_watcher *watcher,
		    struct ary_watch_frame *frame, uint64_t from)
{
	watcher->is_last = shares_last_frame(watchers, watcher->topic);
	switch (ary_watcher_send(watchers, watcher, frame)) {
	case ARY_SENT_ALL:
		watcher->has_sent_change = true;
		if (watcher->is_last)
			ary_watcher_finish(watchers, watcher);
		else if (watcher->until_ms > 0 || watchers->is_draining)
			ary_watcher_end(watchers, watcher, true);
		break;
	case ARY_SENT_LATER:
		watcher->has_sent_change = true;
		break;
	case ARY_SENT_NONE:
		watcher->is_last = false;
		watcher->owes_mark = true;
		watcher->seq = from;
		break;
	case ARY_SENT_GONE:
		break;
	}
}

void ary_live_unsync(struct ary_watchers *watchers, struct ary_topic *topic, uint64_t from)
{
	while (!TAILQ_EMPTY(&topic->members)) {
		struct ary_watcher *watcher = TAILQ_FIRST(&topic->members);

		ary_watcher_move(watchers, watcher, ARY_WATCHER_UNSYNCED);
		watcher->seq = from;
	}
}

static bool finish_text(struct ary_watchers *watchers, struct ary_topic *topic,
			struct ary_watch_frame *out)
{
	struct ary_feed_mark mark = ary_watchers_mark(watchers, topic, watchers->live_seq);
	const struct ary_watch_framing framing = {.kind = topic->kind,
						  .is_last = shares_last_frame(watchers, topic)};

	return !topic->is_too_long &&
	       ary_changes_format_mark(topic->kind.are_events, &mark, &topic->text) &&
	       ary_watch_frame_end(&topic->text, &framing, out);
}

/* Ends the replies to the watchers of TOPIC, because its keys have moved to another shard. These
 * watchers have all changes up to seq FROM. When they reconnect, the new owner answers. */
static void end_replies(struct ary_watchers *watchers, struct ary_topic *topic, uint64_t from)
{
	while (!TAILQ_EMPTY(&topic->members)) {
		struct ary_watcher *watcher = TAILQ_FIRST(&topic->members);

		ary_watcher_move(watchers, watcher, ARY_WATCHER_UNSYNCED);
		watcher->seq = from;
		ary_watcher_end(watchers, watcher, watcher->follows);
	}
}

static void deliver_topic(struct ary_watchers *watchers, struct ary_topic *topic, uint64_t from)
{
	struct ary_watch_frame frame = {0};
	struct ary_watcher *next;

	while (!LIST_EMPTY(&topic->waits))
		ary_key_wait_end(watchers, LIST_FIRST(&topic->waits));
	if (TAILQ_EMPTY(&topic->members))
		return;
	if (ary_topic_has_moved(watchers, topic)) {
		end_replies(watchers, topic, from);
		return;
	}
	if (ary_grant_is_revoked(topic->kind.grant) || !finish_text(watchers, topic, &frame)) {
		ary_live_unsync(watchers, topic, from);
		return;
	}
	frame.is_optional = true;
	frame.is_fanned_out = TAILQ_NEXT(TAILQ_FIRST(&topic->members), link) != NULL;
	for (struct ary_watcher *watcher = TAILQ_FIRST(&topic->members); watcher != NULL;
	     watcher = next) {
		next = TAILQ_NEXT(watcher, link);
		/* A long poll waits for a change, and a Mark alone is not a change. */
		if (watcher->until_ms > 0 && !topic->has_line && !watchers->is_draining)
			continue;
		deliver(watchers, watcher, &frame, from);
	}
	ary_watch_frame_release(&frame);
}

/* Sends each topic's watchers the changes that were collected since the previous Mark. Called when
 * the shared change feed reaches a Mark, at seq TO. */
static void publish(struct ary_watchers *watchers, uint64_t to)
{
	uint64_t from = watchers->live_seq;
	struct ary_topic *topic = watchers->changed;

	watchers->live_seq = to;
	watchers->stuck_ms = 0;
	watchers->text_bytes = 0;
	watchers->changed = NULL;
	while (topic != NULL) {
		struct ary_topic *next = topic->next_changed;

		topic->has_changed = false;
		deliver_topic(watchers, topic, from);
		topic->has_line = false;
		ary_buf_release(&topic->text);
		ary_topics_unref(&watchers->topics, topic);
		topic = next;
	}
}

/* ---- Reading ---- */

static void unsync_topic(void *context, struct ary_topic *topic)
{
	ary_live_touch(context, topic);
	drop_text(topic);
}

/* Called for each TOPIC (a watched key or prefix) when the placement map has changed. Schedules a
 * Mark line for the topic's clients. The Mark tells them whether another shard owns some of their
 * keys. */
static void touch_for_placement(void *context, struct ary_topic *topic)
{
	if (!topic->kind.is_key || ary_topic_has_moved(context, topic))
		ary_live_touch(context, topic);
}

/* The live feed cannot continue from `live_seq`. Unsyncs all watchers, so that each catches up by
 * itself, and restarts the live feed at the store's last seq. */
static void restart(struct ary_watchers *watchers)
{
	close_live(watchers);
	ary_topics_each(&watchers->topics, unsync_topic, watchers);
	publish(watchers, ary_visibility_seq(watchers->store));
}

/* Handles a read error of the live feed: drops the changes that the topics have collected since the
 * last Mark, and retries from that Mark later. These topics stay in the list `changed`, so at the
 * next Mark their watchers go back to reading the log themselves. Restarts the live feed if it has
 * failed for too long. */
static void retry_later(struct ary_watchers *watchers, const struct ary_error *err)
{
	bool awaits_memory = ary_watch_awaits_memory(err->status);

	if (!awaits_memory || watchers->stuck_ms == 0)
		ary_diag_failure(ARY_DIAG_WARN, "changes_delayed", err);
	if (watchers->stuck_ms == 0)
		watchers->stuck_ms = watchers->now_ms;
	if (watchers->now_ms - watchers->stuck_ms >= STUCK_MS_MAX) {
		restart(watchers);
		return;
	}
	close_live(watchers);
	watchers->poll_ms = watchers->now_ms + (awaits_memory ? MEMORY_RETRY_MS : RETRY_MS);
	for (struct ary_topic *topic = watchers->changed; topic != NULL;
	     topic = topic->next_changed)
		drop_text(topic);
}

/* Handles the next item of the live feed. False: there is nothing more to handle now. */
static bool handle_item(struct ary_watchers *watchers)
{
	uint64_t last_seq = ary_visibility_seq(watchers->store);
	struct ary_error err = {.status = ARY_NO_MEMORY, .text = "no memory for a reader"};
	struct ary_feed_item item;
	struct found found = {watchers, &item};

	if (watchers->live == NULL)
		watchers->live = ary_feed_open(watchers->store, watchers->live_seq,
					       (struct ary_bytes){NULL, 0}, false);
	enum ary_status status = watchers->live != NULL
					 ? ary_feed_next_cached(watchers->live, &item, &err)
					 : ARY_NO_MEMORY;
	if (status == ARY_WOULD_BLOCK)
		watchers->live_fetch = ary_fetch_start(watchers, NULL, &err);
	if (status != ARY_OK) {
		if (watchers->live_fetch == NULL)
			retry_later(watchers, &err);
		return false;
	}
	switch (item.kind) {
	case ARY_FEED_LINE:
		watchers->found++;
		ary_topics_visit(&watchers->topics, item.record->key, add_change, &found);
		if (ary_bytes_equal(item.record->key, ary_bytes_of(ARY_PLACEMENT_KEY)))
			ary_topics_each(&watchers->topics, touch_for_placement, watchers);
		return true;
	case ARY_FEED_PAUSE:
		return true;
	case ARY_FEED_MARK:
		publish(watchers, item.seq);
		return false;
	case ARY_FEED_RESET:
		restart(watchers);
		return false;
	case ARY_FEED_END: /* no key has changed since the last Mark */
		publish(watchers, last_seq);
		return false;
	}
	return false;
}

/* Handles the items of the live feed (the log reader that all caught-up watchers share). Stops at
 * the next Mark, or when a read misses the page cache. */
static void handle_items(struct ary_watchers *watchers)
{
	watchers->poll_ms = 0;
	while (handle_item(watchers))
		continue;
	if (watchers->poll_ms == 0)
		watchers->poll_ms = watchers->now_ms +
				    ary_min_u64(POLL_MS_MIN + watchers->found, POLL_MS_MAX);
}

void ary_live_on_fetched(struct ary_watchers *watchers, const struct ary_error *result)
{
	watchers->live_fetch = NULL;
	if (result->status == ARY_OK)
		handle_items(watchers);
	else
		retry_later(watchers, result);
}

void ary_live_poll(struct ary_watchers *watchers, bool is_urgent)
{
	if (watchers->live_refs == 0 || watchers->live_fetch != NULL)
		return;
	if (atomic_exchange(&watchers->is_notified, false)) {
		watchers->is_awaiting = false;
		watchers->poll_ms = 0;
	}
	if (!is_urgent && (watchers->is_awaiting || watchers->now_ms < watchers->poll_ms))
		return;
	if (ary_visibility_seq(watchers->store) == watchers->live_seq && !watchers->is_awaiting) {
		if (watchers->live != NULL)
			ary_feed_suspend(watchers->live);
		watchers->is_awaiting = ary_visibility_await(watchers->store, watchers->live_seq);
	}
	if (ary_visibility_seq(watchers->store) == watchers->live_seq)
		return;
	watchers->is_awaiting = false;
	watchers->found = 0;
	handle_items(watchers);
}

int64_t ary_live_wait_ms(const struct ary_watchers *watchers)
{
	if (watchers->live_refs == 0 || watchers->is_awaiting || watchers->live_fetch != NULL)
		return -1;
	return watchers->poll_ms > watchers->now_ms
		       ? (int64_t)(watchers->poll_ms - watchers->now_ms)
		       : 0;
}

static void touch_topic(void *context, struct ary_topic *topic)
{
	ary_live_touch(context, topic);
}

void ary_live_drain(struct ary_watchers *watchers)
{
	if (watchers->live_refs == 0)
		return;
	/* If the live feed is waiting for a cold read, the changes that it has collected for the
	 * watchers are incomplete. Each watcher must then read the rest from the log by itself. */
	if (watchers->live_fetch != NULL) {
		close_live(watchers);
		ary_topics_each(&watchers->topics, unsync_topic, watchers);
	} else {
		ary_topics_each(&watchers->topics, touch_topic, watchers);
	}
	publish(watchers, watchers->live_seq);
}
