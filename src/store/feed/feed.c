/* SPDX-License-Identifier: MIT */
#include "store/feed/feed.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "change/restoring.h"
#include "store/core/log_cursor.h"
#include "store/core/scan_prefixes.h"
#include "store/core/state.h"
#include "store/feed/feed_large.h"
#include "store/feed/part_pins.h"
#include "store/placement/placement.h"

/* A call returns PAUSE after it has read this many bytes without finding an item. */
enum { CALL_BYTES_MAX = 512 * 1024 };

/* A consumer that is more than this many seqs behind gets only the latest value of each key
 * (PASS_COALESCING), instead of every change (PASS_FULL). */
enum { FULL_CHANGES_MAX = 1000 };

/* A feed reads in passes. Each pass reads the changes from `seq` to `end_seq`, and advances `seq`.
 *
 * COALESCING: `end_seq` is a visible seq. A Set is emitted only if the index still has it.
 * Otherwise its key has a later change, which comes in a later pass. Segments are pinned one at a
 * time, so that a slow consumer does not keep alive the files of all segments that a compaction
 * replaces.
 *
 * FULL: all segments are pinned, and all changes emitted. An earlier compaction may have dropped a
 * change because of a later one. `end_seq` is chosen so that the pass includes this later change
 * (see ary_log_cursor_pin). So the state at `end_seq` is exact, and MARK follows. Large values that
 * are replaced during the pass are pinned too, or fast writers could prevent each MARK.
 *
 * A compaction that drops tombstones raises `purged_seq` to their highest seq before its output
 * enters the segment table. So a feed first pins segments, and then checks `purged_seq`. If that is
 * not above the feed's `seq` or `baseline_seq`, the segments have all tombstones that it needs. */
enum feed_pass {
	PASS_NONE,
	PASS_COALESCING,
	PASS_FULL,
	/* as PASS_NONE, but the next read of the log must emit every change (PASS_FULL) */
	PASS_FULL_DUE,
	/* as PASS_NONE, but the consumer has no data, so the next pass is an initial one */
	PASS_INITIAL_DUE,
};

struct ary_feed {
	struct ary_store *store;
	struct ary_bytes prefix;
	const struct ary_prefixes *filter; /* NULL: all keys */
	uint64_t limit;
	uint64_t seq; /* the consumer has all changes that it needs up to this seq */
	/* The consumer's initial full copy has no key that was removed up to this seq. So it needs
	 * only the tombstones that are after both this seq and `seq`. */
	uint64_t baseline_seq;
	/* up to this seq, the feed has checked whether this shard took over keys that the feed had
	 * skipped (check_takeovers) */
	uint64_t takeover_seq;
	enum feed_pass pass;
	uint64_t end_seq; /* the feed reads the log in passes; the current one ends at this seq */
	/* In PASS_COALESCING: the consumer had no data when that pass over the log began. */
	bool is_initial;
	/* In a PASS_FULL: the consumer will have exactly the store's state at `end_seq`. False if a
	 * change may have been skipped because a change after `end_seq` overwrote it. */
	bool is_exact;
	bool has_emitted; /* the consumer has data that a RESET would discard */
	bool with_parts;
	bool is_marked; /* nothing was emitted since a MARK at `seq` */
	struct ary_log_cursor cursor;
	struct ary_part_pins pins; /* started only in a PASS_FULL */
	struct ary_feed_large large;
};

struct ary_feed *ary_feed_open(struct ary_store *store, uint64_t after, struct ary_bytes prefix,
			       bool with_parts)
{
	struct ary_feed *feed = ary_try_alloc_zeroed(sizeof(*feed));
	if (feed == NULL)
		return NULL;
	feed->store = store;
	feed->prefix = prefix;
	feed->limit = UINT64_MAX;
	feed->seq = after;
	feed->takeover_seq = after;
	feed->has_emitted = after > 0;
	feed->with_parts = with_parts;
	return feed;
}

void ary_feed_set_filter(struct ary_feed *feed, const struct ary_prefixes *filter)
{
	feed->filter = filter;
}

void ary_feed_set_limit(struct ary_feed *feed, uint64_t seq)
{
	feed->limit = seq;
}

/* Unpins the segments of FEED; the next read pins them again. PASS_FULL (every change is sent)
 * needs its segments pinned throughout, so it ends here. The next pass sends the remaining
 * changes. */
static void unpin(struct ary_feed *feed)
{
	ary_log_cursor_release(&feed->cursor);
	ary_part_pins_stop(&feed->pins);
	if (feed->pass == PASS_FULL)
		feed->pass = PASS_NONE;
}

void ary_feed_suspend(struct ary_feed *feed)
{
	unpin(feed);
	ary_feed_large_free_buffers(&feed->large);
}

void ary_feed_free_buffers(struct ary_feed *feed)
{
	ary_log_cursor_free_buffers(&feed->cursor);
	ary_feed_large_free_buffers(&feed->large);
}

bool ary_feed_put_back(struct ary_feed *feed, const struct ary_feed_item *item)
{
	if (item->kind != ARY_FEED_LINE || item->record != &feed->cursor.record)
		return false;
	feed->seq = item->seq - 1;
	ary_log_cursor_put_back(&feed->cursor);
	ary_feed_free_buffers(feed);
	return true;
}

void ary_feed_close(struct ary_feed *feed)
{
	if (feed == NULL)
		return;
	ary_feed_large_end(&feed->large);
	ary_feed_suspend(feed);
	free(feed);
}

/* ---- Passes over the log; see enum feed_pass ---- */

/* Restarts FEED from the store's first change. Emits a Reset into OUT if the feed's client already
 * has data, which it must drop. */
static void reset(struct ary_feed *feed, struct ary_feed_item *out)
{
	if (feed->has_emitted)
		*out = (struct ary_feed_item){.kind = ARY_FEED_RESET};
	unpin(feed);
	feed->cursor.has_position = false;
	feed->seq = 0;
	feed->baseline_seq = 0;
	feed->takeover_seq = ary_visibility_seq(feed->store);
	feed->pass = PASS_NONE;
	feed->has_emitted = false;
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
	unpin(feed);
	feed->cursor.has_position = false;
	feed->pass = PASS_INITIAL_DUE;
}

/* While keys migrate to this shard, feeds skip them. Restarts FEED if this shard has since become
 * the owner of keys that FEED skipped. The placement table changes before the visible seq does, so
 * the new ownership is noticed before any later change is emitted. */
static void check_takeovers(struct ary_feed *feed, struct ary_feed_item *out)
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

/* Fills OUT with an item of KIND, such as a MARK, that carries the seq which FEED has reached. */
static void emit_position(const struct ary_feed *feed, enum ary_feed_kind kind,
			  struct ary_feed_item *out)
{
	*out = (struct ary_feed_item){.kind = kind, .seq = feed->seq};
}

/* Begins the next pass of FEED, unless there is nothing to read. A pass reads the changes from the
 * feed's seq up to an end seq that is fixed now (enum feed_pass). */
static enum ary_status begin_pass(struct ary_feed *feed, struct ary_feed_item *out,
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
	if (feed->is_initial)
		feed->baseline_seq = ary_max_u64(purged_seq, feed->end_seq);
	return ARY_OK;
}

/* Ends the current pass, which is one read of the log up to `end_seq`. Emits MARK if the pass has
 * delivered every change: it was a PASS_FULL, and skipped nothing (`is_exact`). */
static void end_pass(struct ary_feed *feed, struct ary_feed_item *out)
{
	feed->is_marked = feed->pass == PASS_FULL && feed->is_exact;
	feed->pass = feed->is_marked ? PASS_NONE : PASS_FULL_DUE;
	feed->seq = ary_max_u64(feed->seq, feed->end_seq);
	unpin(feed);
	if (feed->is_marked)
		emit_position(feed, ARY_FEED_MARK, out);
}

/* Takes a reference to the next segment to read, while FEED is far behind and emits only the latest
 * value of each key (PASS_COALESCING). */
static enum ary_status pin_next_segment(struct ary_feed *feed, struct ary_feed_item *out,
					struct ary_error *err)
{
	uint64_t announced_seq;
	enum ary_status status = ary_log_cursor_pin(feed->store, feed->seq,
						    ARY_CURSOR_FIRST_SEGMENT, &feed->cursor,
						    &announced_seq, err);
	if (status != ARY_OK)
		return status;
	if (is_purged(feed))
		handle_purge(feed, out);
	else if (feed->cursor.count == 0)
		end_pass(feed, out);
	return ARY_OK;
}

/* Called when all lines of the segments that the cursor holds are read. Ends the current pass (the
 * reading of the log up to `end_seq`) if it is complete. Otherwise releases these segments, so that
 * the pass continues with the next one. */
static void finish_segments(struct ary_feed *feed, struct ary_feed_item *out)
{
	uint64_t seq = feed->cursor.seq_end;
	if (feed->pass == PASS_FULL || seq >= feed->end_seq) {
		end_pass(feed, out);
		return;
	}
	feed->seq = ary_max_u64(feed->seq, seq);
	ary_log_cursor_release(&feed->cursor);
}

/* ---- Lines ---- */

/* Whether the value of RECORD, a Set, has expired, but this node is a Raft follower and must wait
 * for the Expire record. Only the leader writes that record, so it never arrives while this node is
 * partitioned. Returns false while the store's time is only a guess (ary_clock_is_guessed): after a
 * wrong guess, a backup would lack the value for good. */
static bool awaits_expire(struct ary_store *store, const struct ary_record *record)
{
	return record->attributes.expires_ms != 0 && atomic_load(&store->is_follower) &&
	       !ary_clock_is_guessed(store) &&
	       ary_index_expire(store->index, record->key, record->seq, ary_clock_now(store)) ==
		       ARY_TTL_EXPIRED;
}

/* Whether FEED should emit RECORD to its consumer. Even after true, begin_large skips a large value
 * whose parts are gone. */
static bool is_wanted(const struct ary_feed *feed, const struct ary_record *record)
{
	struct ary_entry entry;
	bool is_removal = record->op == ARY_OP_RM || record->op == ARY_OP_EXPIRE;
	if ((!is_removal && record->op != ARY_OP_SET) ||
	    !ary_bytes_start_with(record->key, feed->prefix) ||
	    !ary_store_key_in_prefixes(feed->filter, record->key))
		return false;
	if (!is_removal && ary_placements_is_hidden(feed->store, record->key))
		return false;
	if (feed->pass == PASS_FULL)
		return true;
	if (is_removal)
		return !feed->is_initial;
	/* The Set of an expired value may be skipped only for a consumer that had no data. Any
	 * other consumer may have an older value of the key, which this Set must replace. */
	if (feed->is_initial && awaits_expire(feed->store, record))
		return false;
	return feed->cursor.segments[feed->cursor.current].is_clean ||
	       (ary_index_get(feed->store->index, record->key, &entry) && entry.seq == record->seq);
}

/* Begins to emit a large value: takes a reference to its parts. LINE is its Set, which was just
 * read.
 *
 * If a later change has replaced the Set, the parts may be gone, and LINE is skipped. The
 * consumer's state at `end_seq` stays exact only if `pins` shows that this change is older than the
 * pass. */
static enum ary_status begin_large(struct ary_feed *feed, struct ary_bytes line,
				   struct ary_error *err)
{
	struct ary_feed_large *large = &feed->large;
	const struct ary_record *record = &feed->cursor.record;
	large->set.size = 0;
	if (!ary_buf_append(&large->set, line))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read a large value");
	large->upload = ary_parts_acquire(&feed->store->parts, record->seq);
	large->large = record->large;
	large->part = 0;
	if (large->upload == NULL && !ary_part_pins_take(&feed->pins, record->seq, &large->pinned))
		feed->is_exact = false;
	ary_part_pins_narrow(&feed->pins, record->seq, feed->end_seq);
	return ARY_OK;
}

/* Emits LINE, whose decoded form is RECORD. */
static void emit_line(struct ary_feed *feed, struct ary_bytes line, const struct ary_record *record,
		      struct ary_feed_item *out)
{
	*out = (struct ary_feed_item){
		.kind = ARY_FEED_LINE,
		.seq = record->seq,
		.line = line,
		.record = record,
	};
	feed->has_emitted = true;
}

/* Emits the next line of the large value: a part, or the Set after the last part. */
static enum ary_status next_of_large(struct ary_feed *feed, struct ary_feed_item *out,
				     struct ary_error *err)
{
	struct ary_feed_large *large = &feed->large;
	enum ary_status status;
	if (large->part < large->large.count) {
		status = large->is_fetched
				 ? ARY_OK
				 : ary_feed_large_read_part(large, !feed->cursor.is_cached_only,
							    err);
		if (status != ARY_OK)
			return status;
		large->is_fetched = false;
		large->part++;
		emit_line(feed, ary_buf_view(&large->line), &large->record, out);
		return ARY_OK;
	}
	status = ary_record_decode_head(ary_buf_view(&large->set), &large->scratch, &large->record,
					err);
	if (status != ARY_OK)
		return status;
	ary_feed_large_end(large);
	feed->seq = large->record.seq;
	emit_line(feed, ary_buf_view(&large->set), &large->record, out);
	return ARY_OK;
}

/* Advances FEED past LINE, which was just read. Emits LINE into OUT if is_wanted accepts its
 * record. If FEED sends parts, the parts of a large value are emitted before its Set. */
static enum ary_status handle_line(struct ary_feed *feed, struct ary_bytes line,
				   struct ary_feed_item *out, struct ary_error *err)
{
	const struct ary_record *record = &feed->cursor.record;
	bool is_flag = ary_restoring_is_key(record->key) &&
		       (record->op == ARY_OP_RM || ary_restoring_line_names_backup(line));
	bool is_emitted = !is_flag && is_wanted(feed, record);
	if (is_emitted && record->large.count > 0 && feed->with_parts) {
		enum ary_status status = begin_large(feed, line, err);
		if (status != ARY_OK || ary_feed_large_has_value(&feed->large))
			return status;
		is_emitted = false;
	}
	feed->seq = record->seq;
	if (is_emitted)
		emit_line(feed, line, record, out);
	return ARY_OK;
}

/* Reads the next line of the log for FEED, and adds its size to *BYTES. */
static enum ary_status read_line(struct ary_feed *feed, struct ary_feed_item *out, size_t *bytes,
				 struct ary_error *err)
{
	const struct ary_visibility *visibility = &feed->store->visibility;
	struct ary_bytes line;
	/* Wait until `end_seq` is visible. Before that, a consumer that reads a changed key from
	 * the store may get an older value. */
	if (feed->pass == PASS_FULL && atomic_load(&visibility->seq) < feed->end_seq) {
		if (atomic_load(&visibility->announced_seq) >= feed->end_seq) {
			*bytes = CALL_BYTES_MAX;
			return ARY_OK;
		}
		feed->end_seq = atomic_load(&visibility->seq);
	}
	enum ary_status status = ary_log_cursor_next(&feed->cursor, feed->seq, &line, err);
	if (status != ARY_OK)
		return status;
	*bytes += line.size;
	if (line.size == 0) {
		finish_segments(feed, out);
		return ARY_OK;
	}
	if (feed->cursor.record.seq <= feed->end_seq)
		return handle_line(feed, line, out, err);
	ary_log_cursor_put_back(&feed->cursor);
	end_pass(feed, out);
	return ARY_OK;
}

/* Does one step of reading FEED, and adds the size of any log line that it has read to *BYTES. OUT
 * is changed only if the step emits an item. */
static enum ary_status step(struct ary_feed *feed, struct ary_feed_item *out, size_t *bytes,
			    struct ary_error *err)
{
	if (ary_feed_large_has_value(&feed->large))
		return next_of_large(feed, out, err);
	if (feed->pass == PASS_NONE || feed->pass == PASS_FULL_DUE ||
	    feed->pass == PASS_INITIAL_DUE)
		return begin_pass(feed, out, err);
	if (feed->pass == PASS_COALESCING && feed->cursor.count == 0)
		return pin_next_segment(feed, out, err);
	return read_line(feed, out, bytes, err);
}

/* Cleans up after a failed read, so that the next call retries. Returns STATUS. */
static enum ary_status fail_read(struct ary_feed *feed, enum ary_status status,
				 const struct ary_error *err)
{
	unpin(feed);
	feed->cursor.has_position = false;
	if (status == ARY_CORRUPT)
		ary_replicator_report_damage(feed->store, err);
	return status;
}

static enum ary_status next(struct ary_feed *feed, struct ary_feed_item *out, struct ary_error *err)
{
	struct ary_feed_item item = {.kind = ARY_FEED_PAUSE};
	enum ary_status status = ARY_OK;
	size_t bytes = 0;
	check_takeovers(feed, &item);
	while (status == ARY_OK && item.kind == ARY_FEED_PAUSE && bytes < CALL_BYTES_MAX)
		status = step(feed, &item, &bytes, err);
	if (status == ARY_OK) {
		check_takeovers(feed, &item);
		*out = item;
		return ARY_OK;
	}
	if (status != ARY_WOULD_BLOCK)
		return fail_read(feed, status, err);
	/* Free the buffers, because thousands of feeds may be waiting for a reader thread. */
	ary_feed_free_buffers(feed);
	return status;
}

enum ary_status ary_feed_next(struct ary_feed *feed, struct ary_feed_item *out,
			      struct ary_error *err)
{
	feed->cursor.is_cached_only = false;
	return next(feed, out, err);
}

enum ary_status ary_feed_next_cached(struct ary_feed *feed, struct ary_feed_item *out,
				     struct ary_error *err)
{
	feed->cursor.is_cached_only = true;
	return next(feed, out, err);
}

enum ary_status ary_feed_fetch(struct ary_feed *feed, struct ary_error *err)
{
	struct ary_feed_large *large = &feed->large;
	feed->cursor.is_cached_only = false;
	enum ary_status status = ary_feed_large_has_value(large)
					 ? ary_feed_large_read_part(large, true, err)
					 : ary_log_cursor_peek(&feed->cursor, feed->seq, err);
	large->is_fetched = ary_feed_large_has_value(large) && status == ARY_OK;
	return status == ARY_OK ? ARY_OK : fail_read(feed, status, err);
}
