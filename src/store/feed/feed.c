/* SPDX-License-Identifier: MIT */
#include "store/feed/feed.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/core/log_cursor.h"
#include "store/core/scan_prefixes.h"
#include "store/core/state.h"
#include "store/placement/placement.h"

/* A call ends after it has read so many bytes in vain. */
enum { CALL_BYTES_MAX = 512 * 1024 };

/* If there are more changes, those that later ones replaced are left out. */
enum { FULL_CHANGES_MAX = 1000 };

/* Reading goes in rounds. Each reads the changes from `seq` to `end_seq`, and moves `seq` there.
 *
 * FOLDING: `end_seq` is a seq that readers can see. A Set is handed out only if the index still has
 * it. If not, there is a later change of its key, which comes in a later round. Logs are held one
 * by one, so that a slow reader does not keep the files of all logs that a compaction replaces.
 *
 * PLAIN: all logs are held, and all changes handed out. A compaction that replaced a log before may
 * have left out a change because of a later one. `end_seq` is chosen so that this later one is in
 * the round, too (see ary_log_cursor_pin). So the state at `end_seq` is exact, and MARK follows.
 *
 * A compaction drops removals only after it has raised `purged_seq` to their highest seq, and
 * before its log gets into the table. So if `purged_seq` is not above `baseline_seq` after logs
 * were taken, they have all removals since then. */
enum feed_pass {
	PASS_NONE,
	PASS_COALESCING,
	PASS_FULL,
	PASS_FULL_DUE, /* as NONE, but the next one is plain */
};

/* A large value whose parts are being handed out, before its Set. */
struct feed_large {
	struct ary_upload *upload; /* held; NULL: there is none */
	uint64_t part;		   /* the next one */
	bool is_fetched;	   /* `line` and `record` have that part already */
	struct ary_record_large large;
	struct ary_buf set;  /* the line of the Set */
	struct ary_buf line; /* of the part handed out last */
	struct ary_buf scratch;
	struct ary_record record; /* of the line handed out last */
};

struct ary_feed {
	struct ary_store *store;
	struct ary_bytes prefix;
	const struct ary_prefixes *filter; /* NULL: all keys */
	uint64_t limit;
	uint64_t seq;	       /* the reader has all changes up to here that it still needs */
	uint64_t baseline_seq; /* it needs no removals up to here; at least `seq` counts */
	uint64_t takeover_seq; /* it lacks no keys that the store has taken over up to this seq */
	enum feed_pass pass;
	uint64_t end_seq; /* of the round */
	bool is_initial;  /* FOLDING: the reader had nothing when the round began */
	bool is_exact;	  /* PLAIN: nothing was left out because of a change after `end_seq` */
	bool has_emitted; /* the reader has something that a RESET would take away */
	bool with_parts;
	bool is_marked; /* nothing was handed out since a MARK at `seq` */
	struct ary_log_cursor cursor;
	struct feed_large large;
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

/* Lets go of the logs. The next call takes them again. What a plain round has left then belongs to
 * another round. */
static void unpin(struct ary_feed *feed)
{
	ary_log_cursor_release(&feed->cursor);
	if (feed->pass == PASS_FULL)
		feed->pass = PASS_NONE;
}

static void end_large(struct feed_large *large)
{
	if (large->upload != NULL)
		ary_parts_unref(large->upload);
	large->upload = NULL;
	large->is_fetched = false;
}

static void release_large(struct feed_large *large)
{
	large->is_fetched = false;
	ary_buf_release(&large->line);
	ary_buf_release(&large->scratch);
	if (large->upload == NULL)
		ary_buf_release(&large->set);
}

void ary_feed_suspend(struct ary_feed *feed)
{
	unpin(feed);
	release_large(&feed->large);
}

void ary_feed_close(struct ary_feed *feed)
{
	if (feed == NULL)
		return;
	end_large(&feed->large);
	ary_feed_suspend(feed);
	free(feed);
}

/* ---- Rounds ---- */

/* Begins again from the first change. The reader must be told if it has anything. */
static void reset(struct ary_feed *feed, struct ary_feed_item *out)
{
	if (feed->has_emitted)
		*out = (struct ary_feed_item){.kind = ARY_FEED_RESET};
	ary_log_cursor_release(&feed->cursor);
	feed->cursor.has_position = false;
	feed->seq = 0;
	feed->baseline_seq = 0;
	feed->takeover_seq = ary_visibility_seq(feed->store);
	feed->pass = PASS_NONE;
	feed->has_emitted = false;
	feed->is_marked = false;
}

/* Whether a removal that the reader needs may be gone from the logs that were taken last. */
static bool is_purged(const struct ary_feed *feed)
{
	return atomic_load(&feed->store->purged_seq) > ary_max_u64(feed->seq, feed->baseline_seq);
}

/* Begins again if the store has taken over keys that were hidden when the reader passed them. The
 * places change before the last seq does, so each change after a take-over is checked. */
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
	end_large(&feed->large);
	reset(feed, out);
}

bool ary_feed_has_all_after(struct ary_store *store, uint64_t after, struct ary_bytes prefix)
{
	uint64_t last = ary_visibility_seq(store);
	return after == 0 || (atomic_load(&store->purged_seq) <= after && last >= after &&
			      !ary_placements_were_missed(store, prefix, after, after, last));
}

/* Takes the logs of a plain round. */
static enum ary_status begin_full_pass(struct ary_feed *feed, struct ary_feed_item *out,
				       struct ary_error *err)
{
	uint64_t announced_seq;
	enum ary_status status = ary_log_cursor_pin(feed->store, feed->seq, ARY_CURSOR_ALL_SEGMENTS,
						    &feed->cursor, &announced_seq, err);
	if (status != ARY_OK)
		return status;
	feed->pass = PASS_FULL;
	feed->end_seq = ary_min_u64(announced_seq, feed->limit);
	feed->is_exact = announced_seq <= feed->limit;
	if (is_purged(feed))
		reset(feed, out);
	return ARY_OK;
}

/* Puts KIND, with the seq that FEED has reached, into OUT. */
static void emit_position(const struct ary_feed *feed, enum ary_feed_kind kind,
			  struct ary_feed_item *out)
{
	*out = (struct ary_feed_item){.kind = kind, .seq = feed->seq};
}

/* Begins the next round, unless there is nothing to read. */
static enum ary_status begin_pass(struct ary_feed *feed, struct ary_feed_item *out,
				  struct ary_error *err)
{
	struct ary_visibility *visibility = &feed->store->visibility;
	/* This comes before the seq: whatever was forgotten by then, the index shows at that seq.
	 * So a reader that begins there does not miss it. */
	uint64_t purged_seq = atomic_load(&feed->store->purged_seq);
	uint64_t seq = atomic_load(&visibility->seq);
	/* ary_visibility_publish is just doing both. */
	if (purged_seq > seq)
		return ARY_OK;
	if (feed->seq > seq) {
		reset(feed, out);
		return ARY_OK;
	}
	if (!feed->is_marked && atomic_load(&visibility->announced_seq) <= feed->seq) {
		/* No later change can be the reason why one was left out. */
		feed->is_marked = true;
		emit_position(feed, ARY_FEED_MARK, out);
		return ARY_OK;
	}
	if (feed->seq >= feed->limit || (feed->is_marked && feed->seq == seq)) {
		emit_position(feed, ARY_FEED_END, out);
		return ARY_OK;
	}
	feed->is_marked = false;
	if (feed->pass == PASS_FULL_DUE || (feed->seq > 0 && seq - feed->seq <= FULL_CHANGES_MAX))
		return begin_full_pass(feed, out, err);
	feed->pass = PASS_COALESCING;
	feed->end_seq = ary_min_u64(seq, feed->limit);
	feed->is_initial = feed->seq == 0;
	if (feed->is_initial)
		feed->baseline_seq = ary_max_u64(purged_seq, feed->end_seq);
	return ARY_OK;
}

/* The round has no more lines. */
static void end_pass(struct ary_feed *feed, struct ary_feed_item *out)
{
	feed->is_marked = feed->pass == PASS_FULL && feed->is_exact;
	feed->pass = feed->is_marked ? PASS_NONE : PASS_FULL_DUE;
	feed->seq = ary_max_u64(feed->seq, feed->end_seq);
	ary_log_cursor_release(&feed->cursor);
	if (feed->is_marked)
		emit_position(feed, ARY_FEED_MARK, out);
}

/* Takes the next log of a folding round. */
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
		reset(feed, out);
	else if (feed->cursor.count == 0)
		end_pass(feed, out);
	return ARY_OK;
}

/* All lines of the logs that are held have been read. */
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

/* Whether RECORD, a Set, has expired on a node that follows. Only the leader writes the Expire
 * record, which never comes while this node is cut off. A guess of the time is not enough: a backup
 * would lack the value for good. */
static bool awaits_expire(struct ary_store *store, const struct ary_record *record)
{
	return record->attributes.expires_ms != 0 && atomic_load(&store->is_follower) &&
	       !ary_clock_is_guessed(store) &&
	       ary_index_expire(store->index, record->key, record->seq, ary_clock_now(store)) ==
		       ARY_TTL_EXPIRED;
}

/* Whether the present round hands out RECORD, unless it is a large value that is gone. */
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
	/* Any other reader may have an older value, which this one must replace. */
	if (feed->is_initial && awaits_expire(feed->store, record))
		return false;
	return feed->cursor.segments[feed->cursor.current].is_clean ||
	       (ary_index_get(feed->store->index, record->key, &entry) && entry.seq == record->seq);
}

/* LINE, which was just read, is the Set of a large value: holds its parts. If it is not its key's
 * value any more, the parts may be gone, and the line is left out. The change that replaced it may
 * come after the round, which is not exact then. */
static enum ary_status begin_large(struct ary_feed *feed, struct ary_bytes line,
				   struct ary_error *err)
{
	struct feed_large *large = &feed->large;
	const struct ary_record *record = &feed->cursor.record;
	large->set.size = 0;
	if (!ary_buf_append(&large->set, line))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read a large value");
	large->upload = ary_parts_acquire(&feed->store->parts, record->seq);
	large->large = record->large;
	large->part = 0;
	if (large->upload == NULL)
		feed->is_exact = false;
	return ARY_OK;
}

/* Reads part `part` into `line`. */
static enum ary_status read_part(struct feed_large *large, bool may_block, struct ary_error *err)
{
	struct ary_location location;
	struct ary_segment *segment;
	struct ary_record *record = &large->record;
	/* All parts exist, and stay as long as the upload is held. */
	if (!ary_parts_open(large->upload, large->part, &location, &segment))
		return ary_fail(err, ARY_CORRUPT, "part %" PRIu64 " of a value is missing",
				large->part);
	enum ary_status status =
		ary_store_read_line(segment, &location, may_block, &large->line, err);
	if (status == ARY_OK)
		status = ary_record_decode_head(ary_buf_view(&large->line), &large->scratch, record,
						err);
	if (status == ARY_OK &&
	    (record->op != ARY_OP_PART || record->upload != large->large.upload ||
	     record->part != large->part))
		status = ary_fail(err, ARY_CORRUPT, "the line is not the part that it should be");
	if (status != ARY_OK)
		status = ary_error_wrap(err, status, "%" PRIu64 ".log, offset %" PRIu64,
					ary_segment_number(segment), location.offset);
	ary_segment_unref(segment);
	return status;
}

/* Hands out RECORD, which LINE says. */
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

/* Hands out the next line of the large value: a part, or after the last one the Set. */
static enum ary_status next_of_large(struct ary_feed *feed, struct ary_feed_item *out,
				     struct ary_error *err)
{
	struct feed_large *large = &feed->large;
	enum ary_status status;
	if (large->part < large->large.count) {
		status = large->is_fetched ? ARY_OK
					   : read_part(large, !feed->cursor.is_cached_only, err);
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
	end_large(large);
	feed->seq = large->record.seq;
	emit_line(feed, ary_buf_view(&large->set), &large->record, out);
	return ARY_OK;
}

/* Takes LINE, which was just read, and hands it out if the round does. */
static enum ary_status handle_line(struct ary_feed *feed, struct ary_bytes line,
				   struct ary_feed_item *out, struct ary_error *err)
{
	const struct ary_record *record = &feed->cursor.record;
	bool is_emitted = is_wanted(feed, record);
	if (is_emitted && record->large.count > 0 && feed->with_parts) {
		enum ary_status status = begin_large(feed, line, err);
		if (status != ARY_OK || feed->large.upload != NULL)
			return status;
		is_emitted = false;
	}
	feed->seq = record->seq;
	if (is_emitted)
		emit_line(feed, line, record, out);
	return ARY_OK;
}

/* Reads the next line of the round. Adds what it takes to *BYTES. */
static enum ary_status read_line(struct ary_feed *feed, struct ary_feed_item *out, size_t *bytes,
				 struct ary_error *err)
{
	const struct ary_visibility *visibility = &feed->store->visibility;
	struct ary_bytes line;
	/* Until then, a reader who asks the store for a key may get an older value. */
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

/* Does the next step. If that hands out an item, it is in OUT, and not a PAUSE. */
static enum ary_status step(struct ary_feed *feed, struct ary_feed_item *out, size_t *bytes,
			    struct ary_error *err)
{
	if (feed->large.upload != NULL)
		return next_of_large(feed, out, err);
	if (feed->pass == PASS_NONE || feed->pass == PASS_FULL_DUE)
		return begin_pass(feed, out, err);
	if (feed->pass == PASS_COALESCING && feed->cursor.count == 0)
		return pin_next_segment(feed, out, err);
	return read_line(feed, out, bytes, err);
}

/* Reading has failed with STATUS, which this returns. The next call tries again. */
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
	/* Thousands of feeds may wait for a reader thread. */
	ary_log_cursor_free_buffers(&feed->cursor);
	release_large(&feed->large);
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
	struct feed_large *large = &feed->large;
	feed->cursor.is_cached_only = false;
	enum ary_status status = large->upload != NULL
					 ? read_part(large, true, err)
					 : ary_log_cursor_peek(&feed->cursor, feed->seq, err);
	large->is_fetched = large->upload != NULL && status == ARY_OK;
	return status == ARY_OK ? ARY_OK : fail_read(feed, status, err);
}
