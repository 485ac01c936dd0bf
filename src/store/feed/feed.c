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
enum { PLAIN_CHANGES_MAX = 1000 };

/* Reading goes in rounds. Each reads the changes from `seq` to `end`, and moves `seq` there.
 *
 * FOLDING: `end` is a seq that readers can see. A Set is handed out only if the index still has it.
 * If not, there is a later change of its key, which comes in a later round. Logs are held one by
 * one, so that a slow reader does not keep the files of all logs that a compaction replaces.
 *
 * PLAIN: all logs are held, and all changes handed out. A compaction that replaced a log before may
 * have left out a change because of a later one. `end` is chosen so that this later one is in the
 * round, too (see ary_feed_logs_take). So the state at `end` is exact, and MARK follows.
 *
 * A compaction drops removals only after it has raised `forgotten` to their highest seq, and before
 * its log gets into the table. So if `forgotten` is not above `settled` after logs were taken, they
 * have all removals since then. */
enum feed_round {
	ROUND_NONE,
	ROUND_FOLDING,
	ROUND_PLAIN,
	ROUND_PLAIN_DUE, /* as NONE, but the next one is plain */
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
	const struct ary_prefixes *only; /* NULL: all keys */
	uint64_t limit;
	uint64_t seq;	  /* the reader has all changes up to here that it still needs */
	uint64_t settled; /* it needs no removals up to here; at least `seq` counts */
	uint64_t arrived; /* it lacks no keys that the store has taken over up to this seq */
	enum feed_round round;
	uint64_t end;	/* of the round */
	bool is_fresh;	/* FOLDING: the reader had nothing when the round began */
	bool is_exact;	/* PLAIN: nothing was left out because of a change after `end` */
	bool has_given; /* the reader has something that a RESET would take away */
	bool with_parts;
	bool is_marked; /* nothing was handed out since a MARK at `seq` */
	struct ary_feed_logs logs;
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
	feed->arrived = after;
	feed->has_given = after > 0;
	feed->with_parts = with_parts;
	return feed;
}

void ary_feed_keep_within(struct ary_feed *feed, const struct ary_prefixes *only)
{
	feed->only = only;
}

void ary_feed_set_limit(struct ary_feed *feed, uint64_t seq)
{
	feed->limit = seq;
}

/* Lets go of the logs. The next call takes them again. What a plain round has left then belongs to
 * another round. */
static void let_go(struct ary_feed *feed)
{
	ary_feed_logs_release(&feed->logs);
	if (feed->round == ROUND_PLAIN)
		feed->round = ROUND_NONE;
}

static void end_large(struct feed_large *large)
{
	if (large->upload != NULL)
		ary_parts_unhold(large->upload);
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

void ary_feed_rest(struct ary_feed *feed)
{
	let_go(feed);
	release_large(&feed->large);
}

void ary_feed_close(struct ary_feed *feed)
{
	if (feed == NULL)
		return;
	end_large(&feed->large);
	ary_feed_rest(feed);
	free(feed);
}

/* ---- Rounds ---- */

/* Begins again from the first change. The reader must be told if it has anything. */
static void reset(struct ary_feed *feed, struct ary_feed_item *out)
{
	if (feed->has_given)
		*out = (struct ary_feed_item){.kind = ARY_FEED_RESET};
	ary_feed_logs_release(&feed->logs);
	feed->logs.has_place = false;
	feed->seq = 0;
	feed->settled = 0;
	feed->arrived = ary_feed_last_seq(feed->store);
	feed->round = ROUND_NONE;
	feed->has_given = false;
	feed->is_marked = false;
}

/* Whether a removal that the reader needs may be gone from the logs that were taken last. */
static bool is_forgotten(const struct ary_feed *feed)
{
	return atomic_load(&feed->store->forgotten) > ary_max_u64(feed->seq, feed->settled);
}

/* Begins again if the store has taken over keys that were hidden when the reader passed them. The
 * places change before the last seq does, so each change after a take-over is checked. */
static void check_arrivals(struct ary_feed *feed, struct ary_feed_item *out)
{
	uint64_t last = ary_feed_last_seq(feed->store);
	if (last <= feed->arrived)
		return;
	if (!ary_places_were_missed(feed->store, feed->prefix, feed->seq, feed->arrived, last)) {
		feed->arrived = last;
		return;
	}
	*out = (struct ary_feed_item){.kind = ARY_FEED_PAUSE};
	end_large(&feed->large);
	reset(feed, out);
}

bool ary_feed_has_all_after(struct ary_store *store, uint64_t after, struct ary_bytes prefix)
{
	uint64_t last = ary_feed_last_seq(store);
	return after == 0 || (atomic_load(&store->forgotten) <= after && last >= after &&
			      !ary_places_were_missed(store, prefix, after, after, last));
}

/* Takes the logs of a plain round. */
static enum ary_status begin_plain(struct ary_feed *feed, struct ary_feed_item *out,
				   struct ary_error *err)
{
	uint64_t coming;
	enum ary_status status = ary_feed_logs_take(feed->store, feed->seq, ARY_FEED_ALL_LOGS,
						    &feed->logs, &coming, err);
	if (status != ARY_OK)
		return status;
	feed->round = ROUND_PLAIN;
	feed->end = ary_min_u64(coming, feed->limit);
	feed->is_exact = coming <= feed->limit;
	if (is_forgotten(feed))
		reset(feed, out);
	return ARY_OK;
}

/* Puts KIND, with the seq that FEED has reached, into OUT. */
static void give_place(const struct ary_feed *feed, enum ary_feed_kind kind,
		       struct ary_feed_item *out)
{
	*out = (struct ary_feed_item){.kind = kind, .seq = feed->seq};
}

/* Begins the next round, unless there is nothing to read. */
static enum ary_status begin_round(struct ary_feed *feed, struct ary_feed_item *out,
				   struct ary_error *err)
{
	struct ary_news *news = &feed->store->news;
	/* This comes before the seq: whatever was forgotten by then, the index shows at that seq.
	 * So a reader that begins there does not miss it. */
	uint64_t forgotten = atomic_load(&feed->store->forgotten);
	uint64_t seq = atomic_load(&news->seq);
	/* ary_feed_publish is just doing both. */
	if (forgotten > seq)
		return ARY_OK;
	if (feed->seq > seq) {
		reset(feed, out);
		return ARY_OK;
	}
	if (!feed->is_marked && atomic_load(&news->coming) <= feed->seq) {
		/* No later change can be the reason why one was left out. */
		feed->is_marked = true;
		give_place(feed, ARY_FEED_MARK, out);
		return ARY_OK;
	}
	if (feed->seq >= feed->limit || (feed->is_marked && feed->seq == seq)) {
		give_place(feed, ARY_FEED_END, out);
		return ARY_OK;
	}
	feed->is_marked = false;
	if (feed->round == ROUND_PLAIN_DUE ||
	    (feed->seq > 0 && seq - feed->seq <= PLAIN_CHANGES_MAX))
		return begin_plain(feed, out, err);
	feed->round = ROUND_FOLDING;
	feed->end = ary_min_u64(seq, feed->limit);
	feed->is_fresh = feed->seq == 0;
	if (feed->is_fresh)
		feed->settled = ary_max_u64(forgotten, feed->end);
	return ARY_OK;
}

/* The round has no more lines. */
static void end_round(struct ary_feed *feed, struct ary_feed_item *out)
{
	feed->is_marked = feed->round == ROUND_PLAIN && feed->is_exact;
	feed->round = feed->is_marked ? ROUND_NONE : ROUND_PLAIN_DUE;
	feed->seq = ary_max_u64(feed->seq, feed->end);
	ary_feed_logs_release(&feed->logs);
	if (feed->is_marked)
		give_place(feed, ARY_FEED_MARK, out);
}

/* Takes the next log of a folding round. */
static enum ary_status take_log(struct ary_feed *feed, struct ary_feed_item *out,
				struct ary_error *err)
{
	uint64_t coming;
	enum ary_status status = ary_feed_logs_take(feed->store, feed->seq, ARY_FEED_FIRST_LOG,
						    &feed->logs, &coming, err);
	if (status != ARY_OK)
		return status;
	if (is_forgotten(feed))
		reset(feed, out);
	else if (feed->logs.count == 0)
		end_round(feed, out);
	return ARY_OK;
}

/* All lines of the logs that are held have been read. */
static void end_logs(struct ary_feed *feed, struct ary_feed_item *out)
{
	uint64_t seq = feed->logs.seq_end;
	if (feed->round == ROUND_PLAIN || seq >= feed->end) {
		end_round(feed, out);
		return;
	}
	feed->seq = ary_max_u64(feed->seq, seq);
	ary_feed_logs_release(&feed->logs);
}

/* ---- Lines ---- */

/* Whether RECORD, a Set, has expired on a node that follows. Only the leader writes the Expire
 * record, which never comes while this node is cut off. A guess of the time is not enough: a backup
 * would lack the value for good. */
static bool awaits_expire(struct ary_store *store, const struct ary_record *record)
{
	return record->about.expires_ms != 0 && atomic_load(&store->follows) &&
	       !ary_clock_is_guessed(store) &&
	       ary_index_expire(store->index, record->key, record->seq, ary_clock_now(store)) ==
		       ARY_END_EXPIRED;
}

/* Whether the present round hands out RECORD, unless it is a large value that is gone. */
static bool is_wanted(const struct ary_feed *feed, const struct ary_record *record)
{
	struct ary_entry entry;
	bool is_removal = record->op == ARY_OP_RM || record->op == ARY_OP_EXPIRE;
	if ((!is_removal && record->op != ARY_OP_SET) ||
	    !ary_bytes_start_with(record->key, feed->prefix) ||
	    !ary_store_key_within(feed->only, record->key))
		return false;
	if (!is_removal && ary_places_hide(feed->store, record->key))
		return false;
	if (feed->round == ROUND_PLAIN)
		return true;
	if (is_removal)
		return !feed->is_fresh;
	/* Any other reader may have an older value, which this one must replace. */
	if (feed->is_fresh && awaits_expire(feed->store, record))
		return false;
	return feed->logs.logs[feed->logs.current].is_clean ||
	       (ary_index_get(feed->store->index, record->key, &entry) && entry.seq == record->seq);
}

/* LINE, which was just read, is the Set of a large value: holds its parts. If it is not its key's
 * value any more, the parts may be gone, and the line is left out. The change that replaced it may
 * come after the round, which is not exact then. */
static enum ary_status begin_large(struct ary_feed *feed, struct ary_bytes line,
				   struct ary_error *err)
{
	struct feed_large *large = &feed->large;
	const struct ary_record *record = &feed->logs.record;
	large->set.size = 0;
	if (!ary_buf_append(&large->set, line))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read a large value");
	large->upload = ary_parts_hold(&feed->store->parts, record->seq);
	large->large = record->large;
	large->part = 0;
	if (large->upload == NULL)
		feed->is_exact = false;
	return ARY_OK;
}

/* Reads part `part` into `line`. */
static enum ary_status read_part(struct feed_large *large, bool may_block, struct ary_error *err)
{
	struct ary_location place;
	struct ary_segment *segment;
	struct ary_record *record = &large->record;
	/* All parts exist, and stay as long as the upload is held. */
	if (!ary_parts_open(large->upload, large->part, &place, &segment))
		return ary_fail(err, ARY_CORRUPT, "part %" PRIu64 " of a value is missing",
				large->part);
	enum ary_status status = ary_store_read_line(segment, &place, may_block, &large->line, err);
	if (status == ARY_OK)
		status = ary_record_decode_head(ary_buf_view(&large->line), &large->scratch, record,
						err);
	if (status == ARY_OK &&
	    (record->op != ARY_OP_PART || record->upload != large->large.upload ||
	     record->part != large->part))
		status = ary_fail(err, ARY_CORRUPT, "the line is not the part that it should be");
	if (status != ARY_OK)
		status = ary_error_wrap(err, status, "%" PRIu64 ".log, offset %" PRIu64,
					ary_segment_log(segment), place.offset);
	ary_segment_unref(segment);
	return status;
}

/* Hands out RECORD, which LINE says. */
static void give_line(struct ary_feed *feed, struct ary_bytes line, const struct ary_record *record,
		      struct ary_feed_item *out)
{
	*out = (struct ary_feed_item){
		.kind = ARY_FEED_LINE,
		.seq = record->seq,
		.line = line,
		.record = record,
	};
	feed->has_given = true;
}

/* Hands out the next line of the large value: a part, or after the last one the Set. */
static enum ary_status next_of_large(struct ary_feed *feed, struct ary_feed_item *out,
				     struct ary_error *err)
{
	struct feed_large *large = &feed->large;
	enum ary_status status;
	if (large->part < large->large.count) {
		status = large->is_fetched ? ARY_OK
					   : read_part(large, !feed->logs.is_cached_only, err);
		if (status != ARY_OK)
			return status;
		large->is_fetched = false;
		large->part++;
		give_line(feed, ary_buf_view(&large->line), &large->record, out);
		return ARY_OK;
	}
	status = ary_record_decode_head(ary_buf_view(&large->set), &large->scratch, &large->record,
					err);
	if (status != ARY_OK)
		return status;
	end_large(large);
	feed->seq = large->record.seq;
	give_line(feed, ary_buf_view(&large->set), &large->record, out);
	return ARY_OK;
}

/* Takes LINE, which was just read, and hands it out if the round does. */
static enum ary_status take_line(struct ary_feed *feed, struct ary_bytes line,
				 struct ary_feed_item *out, struct ary_error *err)
{
	const struct ary_record *record = &feed->logs.record;
	bool is_given = is_wanted(feed, record);
	if (is_given && record->large.count > 0 && feed->with_parts) {
		enum ary_status status = begin_large(feed, line, err);
		if (status != ARY_OK || feed->large.upload != NULL)
			return status;
		is_given = false;
	}
	feed->seq = record->seq;
	if (is_given)
		give_line(feed, line, record, out);
	return ARY_OK;
}

/* Reads the next line of the round. Adds what it takes to *BYTES. */
static enum ary_status read_line(struct ary_feed *feed, struct ary_feed_item *out, size_t *bytes,
				 struct ary_error *err)
{
	const struct ary_news *news = &feed->store->news;
	struct ary_bytes line;
	/* Until then, a reader who asks the store for a key may get an older value. */
	if (feed->round == ROUND_PLAIN && atomic_load(&news->seq) < feed->end) {
		if (atomic_load(&news->coming) >= feed->end) {
			*bytes = CALL_BYTES_MAX;
			return ARY_OK;
		}
		feed->end = atomic_load(&news->seq);
	}
	enum ary_status status = ary_feed_logs_next(&feed->logs, feed->seq, &line, err);
	if (status != ARY_OK)
		return status;
	*bytes += line.size;
	if (line.size == 0) {
		end_logs(feed, out);
		return ARY_OK;
	}
	if (feed->logs.record.seq <= feed->end)
		return take_line(feed, line, out, err);
	ary_feed_logs_put_back(&feed->logs);
	end_round(feed, out);
	return ARY_OK;
}

/* Does the next step. If that hands out an item, it is in OUT, and not a PAUSE. */
static enum ary_status step(struct ary_feed *feed, struct ary_feed_item *out, size_t *bytes,
			    struct ary_error *err)
{
	if (feed->large.upload != NULL)
		return next_of_large(feed, out, err);
	if (feed->round == ROUND_NONE || feed->round == ROUND_PLAIN_DUE)
		return begin_round(feed, out, err);
	if (feed->round == ROUND_FOLDING && feed->logs.count == 0)
		return take_log(feed, out, err);
	return read_line(feed, out, bytes, err);
}

/* Reading has failed with STATUS, which this returns. The next call tries again. */
static enum ary_status give_up(struct ary_feed *feed, enum ary_status status,
			       const struct ary_error *err)
{
	let_go(feed);
	feed->logs.has_place = false;
	if (status == ARY_CORRUPT)
		ary_order_tell_damage(feed->store, err);
	return status;
}

static enum ary_status next(struct ary_feed *feed, struct ary_feed_item *out, struct ary_error *err)
{
	struct ary_feed_item item = {.kind = ARY_FEED_PAUSE};
	enum ary_status status = ARY_OK;
	size_t bytes = 0;
	check_arrivals(feed, &item);
	while (status == ARY_OK && item.kind == ARY_FEED_PAUSE && bytes < CALL_BYTES_MAX)
		status = step(feed, &item, &bytes, err);
	if (status == ARY_OK) {
		check_arrivals(feed, &item);
		*out = item;
		return ARY_OK;
	}
	if (status != ARY_WOULD_BLOCK)
		return give_up(feed, status, err);
	/* Thousands of feeds may wait for a reader thread. */
	ary_feed_logs_free_buffers(&feed->logs);
	release_large(&feed->large);
	return status;
}

enum ary_status ary_feed_next(struct ary_feed *feed, struct ary_feed_item *out,
			      struct ary_error *err)
{
	feed->logs.is_cached_only = false;
	return next(feed, out, err);
}

enum ary_status ary_feed_next_cached(struct ary_feed *feed, struct ary_feed_item *out,
				     struct ary_error *err)
{
	feed->logs.is_cached_only = true;
	return next(feed, out, err);
}

enum ary_status ary_feed_fetch(struct ary_feed *feed, struct ary_error *err)
{
	struct feed_large *large = &feed->large;
	feed->logs.is_cached_only = false;
	enum ary_status status = large->upload != NULL
					 ? read_part(large, true, err)
					 : ary_feed_logs_peek(&feed->logs, feed->seq, err);
	large->is_fetched = large->upload != NULL && status == ARY_OK;
	return status == ARY_OK ? ARY_OK : give_up(feed, status, err);
}
