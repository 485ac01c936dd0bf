/* SPDX-License-Identifier: MIT */
#include "store/feed/pass.h"

#include "base/number.h"
#include "store/core/state.h"
#include "store/placement/placement.h"

/* A consumer that is more than this many seqs behind gets only the latest value of each key
 * (PASS_COALESCING), instead of every change (PASS_FULL). */
enum { FULL_CHANGES_MAX = 1000 };

enum {
	/* Finding a key in the index and reading its line alone costs as much as a scan of this
	 * many more bytes. */
	KEY_COST_BYTES = 4096,
	VISIT_COST_BYTES = 256, /* the index's share of that */
	/* A resync sends values that the consumer has, perhaps over a slow link. So it must save a
	 * scan of this many times their size, and of at least this many bytes. */
	RESYNC_RATIO = 100,
	RESYNC_SAVED_BYTES_MIN = 256 * 1024,
};

void ary_pass_unpin(struct ary_feed *feed)
{
	ary_log_cursor_release(&feed->cursor);
	ary_part_pins_stop(&feed->pins);
	if (feed->pass == PASS_FULL)
		feed->pass = PASS_NONE;
}

/* Forgets where FEED would read next. */
static void drop_position(struct ary_feed *feed)
{
	ary_read_plan_release(&feed->plan);
	feed->span.seq_end = 0;
	feed->cursor.has_position = false;
}

/* Restarts FEED from the store's first change. Emits a Reset into OUT if the feed's client already
 * has data, which it must drop. */
static void reset(struct ary_feed *feed, struct ary_feed_item *out)
{
	if (feed->has_emitted)
		*out = (struct ary_feed_item){.kind = ARY_FEED_RESET};
	ary_pass_unpin(feed);
	drop_position(feed);
	feed->seq = 0;
	feed->baseline_seq = 0;
	feed->takeover_seq = ary_visibility_seq(feed->store);
	feed->pass = PASS_NONE;
	feed->has_emitted = false;
	feed->may_resync = false;
	feed->is_marked = false;
}

/* Whether compaction may have purged a tombstone that FEED's client still needs from the segments
 * that FEED has just pinned. */
static bool is_purged(const struct ary_feed *feed)
{
	return atomic_load(&feed->store->purged_seq) > ary_max_u64(feed->seq, feed->baseline_seq);
}

/* Handles is_purged. A consumer without data needs no tombstone, and no key up to `seq` is for it.
 * So its feed keeps its position, or frequent purges could keep it from reaching its first key. */
static void handle_purge(struct ary_feed *feed, struct ary_feed_item *out)
{
	if (feed->has_emitted) {
		reset(feed, out);
		return;
	}
	ary_pass_unpin(feed);
	drop_position(feed);
	feed->pass = PASS_INITIAL_DUE;
}

void ary_pass_check_takeovers(struct ary_feed *feed, struct ary_feed_item *out)
{
	uint64_t last = ary_visibility_seq(feed->store);
	if (last <= feed->takeover_seq)
		return;
	if (!ary_placements_were_missed(feed->store, feed->prefix, feed->seq, feed->takeover_seq,
					last)) {
		feed->takeover_seq = last;
		return;
	}
	*out = (struct ary_feed_item){.kind = ARY_FEED_PAUSE};
	ary_feed_large_end(&feed->large);
	reset(feed, out);
}

bool ary_feed_has_all_after(struct ary_store *store, uint64_t after, struct ary_bytes prefix)
{
	uint64_t last = ary_visibility_seq(store);
	return after == 0 || (atomic_load(&store->purged_seq) <= after && last >= after &&
			      !ary_placements_were_missed(store, prefix, after, after, last));
}

uint64_t ary_feed_seqs_to_scan(const struct ary_feed *feed)
{
	bool has_chosen = feed->pass == PASS_COALESCING || feed->pass == PASS_FULL;
	if (!has_chosen || feed->may_resync || feed->plan.state != ARY_READ_PLAN_NONE)
		return 0;
	return ary_less_u64(feed->end_seq, feed->seq);
}

/* Begins a full pass: a reading of the log that emits every change, not only the latest of each
 * key. Holds references to all segments that the pass needs, so that no compaction can remove
 * them. */
static enum ary_status begin_full_pass(struct ary_feed *feed, struct ary_feed_item *out,
				       struct ary_error *err)
{
	uint64_t announced_seq;
	/* Start first: a value that is replaced earlier is then replaced up to `announced_seq`. */
	if (feed->with_parts)
		ary_part_pins_start(&feed->pins, &feed->store->parts, feed->seq);
	enum ary_status status = ary_log_cursor_pin(feed->store, feed->seq, ARY_CURSOR_ALL_SEGMENTS,
						    &feed->cursor, &announced_seq, err);
	if (status != ARY_OK)
		return status;
	feed->pass = PASS_FULL;
	feed->end_seq = ary_min_u64(announced_seq, feed->limit);
	feed->is_exact = announced_seq <= feed->limit;
	ary_part_pins_narrow(&feed->pins, feed->seq, feed->end_seq);
	if (is_purged(feed))
		handle_purge(feed, out);
	return ARY_OK;
}

/* The cost of a plan for FEED, if the totals of the store tell it. Otherwise 0. */
static uint64_t known_cost_bytes(const struct ary_feed *feed)
{
	struct ary_store *store = feed->store;
	if (feed->prefix.size > 0 ||
	    (feed->filter != NULL && !ary_prefixes_contain(feed->filter, feed->prefix)))
		return 0;
	return ary_index_count(store->index) * KEY_COST_BYTES +
	       atomic_load(&store->segments.live_bytes);
}

/* Begins a plan for the rest of an initial pass. Without a plan, the pass scans the log. */
static void begin_plan(struct ary_feed *feed)
{
	uint64_t scan_bytes = feed->path == ARY_FEED_INDEX
				      ? UINT64_MAX
				      : atomic_load(&feed->store->segments.bytes);
	const struct ary_read_plan_query query = {
		.prefix = feed->prefix,
		.filter = feed->filter,
		.after_seq = feed->seq,
		.end_seq = feed->end_seq,
		.key_cost_bytes = KEY_COST_BYTES,
		.cost_bytes_max = ary_less_u64(scan_bytes, feed->planned_bytes),
	};
	drop_position(feed);
	if (feed->path != ARY_FEED_SCAN && known_cost_bytes(feed) < query.cost_bytes_max)
		ary_read_plan_begin(&feed->plan, &query);
}

/* Fills OUT with an item of KIND, such as a MARK, that carries the seq which FEED has reached. */
static void emit_position(const struct ary_feed *feed, enum ary_feed_kind kind,
			  struct ary_feed_item *out)
{
	*out = (struct ary_feed_item){.kind = kind, .seq = feed->seq};
}

enum ary_status ary_pass_begin(struct ary_feed *feed, struct ary_feed_item *out,
			       struct ary_error *err)
{
	struct ary_visibility *visibility = &feed->store->visibility;
	/* Read the purged seq before the visible seq. Then the index at that visible seq already
	 * lacks the keys of all purged tombstones, so a consumer that begins there needs none of
	 * them. */
	uint64_t purged_seq = atomic_load(&feed->store->purged_seq);
	uint64_t seq = atomic_load(&visibility->seq);
	/* This means that ary_visibility_publish is in progress: it raises the purged seq before
	 * the visible seq. Begin no pass yet. */
	if (purged_seq > seq)
		return ARY_OK;
	if (feed->seq > seq) {
		reset(feed, out);
		return ARY_OK;
	}
	if (!feed->is_marked && atomic_load(&visibility->announced_seq) <= feed->seq) {
		/* The store has no change after the feed's seq, so no change was skipped as
		 * overwritten. The consumer's state is exact. */
		feed->is_marked = true;
		feed->may_resync = false;
		emit_position(feed, ARY_FEED_MARK, out);
		return ARY_OK;
	}
	if (feed->seq >= feed->limit || (feed->is_marked && feed->seq == seq)) {
		emit_position(feed, ARY_FEED_END, out);
		return ARY_OK;
	}
	feed->is_marked = false;
	feed->is_initial = feed->seq == 0 || feed->pass == PASS_INITIAL_DUE;
	if (feed->pass == PASS_FULL_DUE ||
	    (!feed->is_initial && seq - feed->seq <= FULL_CHANGES_MAX))
		return begin_full_pass(feed, out, err);
	feed->pass = PASS_COALESCING;
	feed->end_seq = ary_min_u64(seq, feed->limit);
	if (feed->is_initial) {
		feed->baseline_seq = ary_max_u64(purged_seq, feed->end_seq);
		begin_plan(feed);
	}
	return ARY_OK;
}

void ary_pass_end(struct ary_feed *feed, struct ary_feed_item *out)
{
	feed->is_marked = feed->pass == PASS_FULL && feed->is_exact;
	feed->pass = feed->is_marked ? PASS_NONE : PASS_FULL_DUE;
	feed->seq = ary_max_u64(feed->seq, feed->end_seq);
	ary_pass_unpin(feed);
	if (feed->plan.state != ARY_READ_PLAN_NONE)
		drop_position(feed);
	if (feed->is_marked)
		emit_position(feed, ARY_FEED_MARK, out);
}

static enum ary_status pin_next_span(struct ary_feed *feed, struct ary_feed_item *out,
				     struct ary_error *err)
{
	if (feed->seq >= feed->span.seq_end) {
		feed->cursor.has_position = false;
		if (!ary_read_plan_take(&feed->plan, &feed->span)) {
			ary_pass_end(feed, out);
			return ARY_OK;
		}
	}
	enum ary_status status =
		ary_log_cursor_pin_span(feed->store, &feed->span, &feed->cursor, err);
	if (status != ARY_OK)
		return status;
	if (is_purged(feed))
		handle_purge(feed, out);
	else if (feed->cursor.count == 0)
		begin_plan(feed); /* the index knows where a compaction has moved the values */
	return ARY_OK;
}

enum ary_status ary_pass_pin_next(struct ary_feed *feed, struct ary_feed_item *out,
				  struct ary_error *err)
{
	uint64_t announced_seq;
	if (feed->plan.state == ARY_READ_PLAN_READY)
		return pin_next_span(feed, out, err);
	enum ary_status status = ary_log_cursor_pin(feed->store, feed->seq,
						    ARY_CURSOR_FIRST_SEGMENT, &feed->cursor,
						    &announced_seq, err);
	if (status != ARY_OK)
		return status;
	if (is_purged(feed))
		handle_purge(feed, out);
	else if (feed->cursor.count == 0)
		ary_pass_end(feed, out);
	return ARY_OK;
}

void ary_pass_finish_segments(struct ary_feed *feed, struct ary_feed_item *out)
{
	uint64_t seq = feed->cursor.seq_end;
	if (feed->pass == PASS_FULL || seq >= feed->end_seq) {
		ary_pass_end(feed, out);
		return;
	}
	feed->seq = ary_max_u64(feed->seq, seq);
	ary_log_cursor_release(&feed->cursor);
}

size_t ary_pass_build_plan(struct ary_feed *feed, struct ary_feed_item *out)
{
	size_t keys = ary_read_plan_build(&feed->plan, feed->store->index);
	if (feed->plan.state == ARY_READ_PLAN_READY && feed->is_initial)
		feed->planned_bytes += feed->plan.cost_bytes;
	else if (feed->plan.state == ARY_READ_PLAN_READY)
		reset(feed, out);
	return (1 + keys) * VISIT_COST_BYTES;
}

enum ary_status ary_pass_weigh_resync(struct ary_feed *feed, struct ary_error *err)
{
	enum ary_status status = ary_log_cursor_peek(&feed->cursor, feed->seq, err);
	if (status != ARY_OK)
		return status;
	uint64_t bytes = feed->path == ARY_FEED_INDEX
				 ? UINT64_MAX
				 : ary_log_cursor_bytes_left(feed->store, &feed->cursor, feed->seq);
	/* A trial, which is never read. If it gets READY, the resync is cheap and fits the
	 * budget. */
	const struct ary_read_plan_query query = {
		.prefix = feed->prefix,
		.filter = feed->filter,
		.end_seq = UINT64_MAX,
		.cost_bytes_max = bytes / RESYNC_RATIO,
	};
	feed->may_resync = false;
	if (feed->path != ARY_FEED_SCAN && bytes >= RESYNC_SAVED_BYTES_MIN)
		ary_read_plan_begin(&feed->plan, &query);
	return ARY_OK;
}
