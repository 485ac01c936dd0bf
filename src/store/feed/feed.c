/* SPDX-License-Identifier: MIT */
#include "store/feed/feed.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "change/restoring.h"
#include "store/core/log_cursor.h"
#include "store/core/scan_prefixes.h"
#include "store/core/state.h"
#include "store/feed/pass.h"
#include "store/placement/placement.h"

/* A call returns PAUSE after it has read this many bytes without finding an item. */
enum { CALL_BYTES_MAX = 512 * 1024 };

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
	feed->cursor.is_revocable = true;
	return feed;
}

void ary_feed_set_filter(struct ary_feed *feed, const struct ary_prefixes *filter)
{
	feed->filter = filter;
}

void ary_feed_limit_history(struct ary_feed *feed, const struct ary_prefixes *exempt)
{
	struct ary_store *store = feed->store;
	feed->guard = (struct ary_feed_guard){
		.exempt = exempt,
		.end_seq = ary_visibility_seq(store),
		.old_ms = ary_less_u64(ary_clock_now_ms(store), store->options.tombstone_ms),
	};
}

void ary_feed_allow_resync(struct ary_feed *feed)
{
	feed->may_resync = feed->seq > 0;
}

void ary_feed_set_path(struct ary_feed *feed, enum ary_feed_path path)
{
	feed->path = path;
}

void ary_feed_set_limit(struct ary_feed *feed, uint64_t seq)
{
	feed->limit = seq;
}

void ary_feed_suspend(struct ary_feed *feed)
{
	ary_pass_unpin(feed);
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
	ary_read_plan_release(&feed->plan);
	free(feed);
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

/* Whether GUARD hides RECORD, a change for the consumer, if its value is no longer current. Each
 * record's time counts, not only the first one's, because a clock may have been set back. */
static bool is_guarded(struct ary_feed_guard *guard, const struct ary_record *record)
{
	if (record->seq > guard->end_seq || ary_store_key_in_prefixes(guard->exempt, record->key))
		return false;
	guard->has_met_old = guard->has_met_old || record->time_ms <= guard->old_ms;
	return guard->has_met_old;
}

/* Whether RECORD, the Set that FEED has just read, has its key's current value. */
static bool is_current(const struct ary_feed *feed, const struct ary_record *record)
{
	struct ary_entry entry;
	return feed->cursor.segments[feed->cursor.current].is_clean ||
	       (ary_index_get(feed->store->index, record->key, &entry) && entry.seq == record->seq);
}

/* As is_wanted, in a PASS_FULL. */
static bool is_wanted_in_full(struct ary_feed *feed, const struct ary_record *record)
{
	if (!is_guarded(&feed->guard, record) || record->op != ARY_OP_SET ||
	    is_current(feed, record))
		return true;
	/* The change that has replaced the value may be after `end_seq`. */
	feed->is_exact = false;
	return false;
}

/* Whether FEED should emit RECORD to its consumer. Even after true, begin_large skips a large value
 * whose parts are gone. */
static bool is_wanted(struct ary_feed *feed, const struct ary_record *record)
{
	bool is_removal = record->op == ARY_OP_RM || record->op == ARY_OP_EXPIRE;
	if ((!is_removal && record->op != ARY_OP_SET) ||
	    !ary_bytes_start_with(record->key, feed->prefix) ||
	    !ary_store_key_in_prefixes(feed->filter, record->key))
		return false;
	if (!is_removal && ary_placements_is_hidden(feed->store, record->key))
		return false;
	if (feed->pass == PASS_FULL)
		return is_wanted_in_full(feed, record);
	if (is_removal)
		return !feed->is_initial;
	/* The Set of an expired value may be skipped only for a consumer that had no data. Any
	 * other consumer may have an older value of the key, which this Set must replace. */
	if (feed->is_initial && awaits_expire(feed->store, record))
		return false;
	return is_current(feed, record);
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
		ary_pass_finish_segments(feed, out);
		return ARY_OK;
	}
	if (feed->cursor.record.seq <= feed->end_seq)
		return handle_line(feed, line, out, err);
	ary_log_cursor_put_back(&feed->cursor);
	ary_pass_end(feed, out);
	return ARY_OK;
}

/* Does one step of reading FEED, and adds its work, in bytes of a scan, to *BYTES. OUT
 * is changed only if the step emits an item. */
static enum ary_status step(struct ary_feed *feed, struct ary_feed_item *out, size_t *bytes,
			    struct ary_error *err)
{
	if (ary_feed_large_has_value(&feed->large))
		return next_of_large(feed, out, err);
	if (feed->plan.state == ARY_READ_PLAN_BUILDING) {
		*bytes += ary_pass_build_plan(feed, out);
		return ARY_OK;
	}
	if (feed->pass == PASS_NONE || feed->pass == PASS_FULL_DUE ||
	    feed->pass == PASS_INITIAL_DUE)
		return ary_pass_begin(feed, out, err);
	if (feed->pass == PASS_COALESCING && feed->cursor.count == 0)
		return ary_pass_pin_next(feed, out, err);
	if (feed->may_resync)
		return ary_pass_weigh_resync(feed, err);
	return read_line(feed, out, bytes, err);
}

/* Cleans up after a failed read, so that the next call retries. Returns STATUS, but OK if the pins
 * were revoked: FEED then goes on in the merged segments. */
static enum ary_status fail_read(struct ary_feed *feed, enum ary_status status,
				 const struct ary_error *err)
{
	ary_pass_unpin(feed);
	feed->cursor.has_position = false;
	if (status == ARY_CORRUPT)
		ary_replicator_report_damage(feed->store, err);
	return status == ARY_BUSY ? ARY_OK : status;
}

static enum ary_status next(struct ary_feed *feed, struct ary_feed_item *out, struct ary_error *err)
{
	struct ary_feed_item item = {.kind = ARY_FEED_PAUSE};
	enum ary_status status = ARY_OK;
	size_t bytes = 0;
	ary_pass_check_takeovers(feed, &item);
	while (status == ARY_OK && item.kind == ARY_FEED_PAUSE && bytes < CALL_BYTES_MAX)
		status = step(feed, &item, &bytes, err);
	if (status == ARY_OK) {
		ary_pass_check_takeovers(feed, &item);
		*out = item;
		return ARY_OK;
	}
	if (status == ARY_BUSY)
		*out = (struct ary_feed_item){.kind = ARY_FEED_PAUSE};
	if (status != ARY_WOULD_BLOCK)
		return fail_read(feed, status, err);
	feed->plan.is_cold = true;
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
	ary_read_plan_prefetch(&feed->plan, &feed->store->segments);
	enum ary_status status = ary_feed_large_has_value(large)
					 ? ary_feed_large_read_part(large, true, err)
					 : ary_log_cursor_peek(&feed->cursor, feed->seq, err);
	large->is_fetched = ary_feed_large_has_value(large) && status == ARY_OK;
	return status == ARY_OK ? ARY_OK : fail_read(feed, status, err);
}
