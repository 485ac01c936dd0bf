/* SPDX-License-Identifier: MIT */
/* The state of a feed, and its passes, which decide what part of the log is read next. feed.c reads
 * and emits the lines. Private to this folder. */
#ifndef ARY_STORE_FEED_PASS_H
#define ARY_STORE_FEED_PASS_H

#include "store/core/log_cursor.h"
#include "store/feed/feed.h"
#include "store/feed/feed_large.h"
#include "store/feed/part_pins.h"
#include "store/feed/read_plan.h"

/* A feed reads in passes. Each pass reads the changes from `seq` to `end_seq`, and advances `seq`.
 *
 * COALESCING: `end_seq` is a visible seq. A Set is emitted only if the index still has it.
 * Otherwise its key has a later change, which comes in a later pass. Segments are pinned one at a
 * time, so that a slow consumer does not keep alive the files of all segments that a compaction
 * replaces. An initial pass needs no tombstones, so it may read only the spans of a plan instead.
 *
 * FULL: all segments are pinned, and all changes emitted. An earlier compaction may have dropped a
 * change because of a later one. `end_seq` is chosen so that the pass includes this later change
 * (see ary_log_cursor_pin). So the state at `end_seq` is exact, and MARK follows. Large values that
 * are replaced during the pass are pinned too, or fast writers could prevent each MARK. The
 * `guard` can make a FULL pass coalesce some keys. Another FULL pass then leads to the MARK.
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

/* See ary_feed_limit_history. All zero: no limit. */
struct ary_feed_guard {
	const struct ary_prefixes *exempt;
	uint64_t end_seq; /* the resume ends here, and later changes are live ones */
	uint64_t old_ms;  /* a change up to this time is old */
	bool has_met_old;
};

struct ary_feed {
	struct ary_store *store;
	struct ary_bytes prefix;
	const struct ary_prefixes *filter; /* NULL: all keys */
	struct ary_feed_guard guard;
	uint64_t limit;
	uint64_t seq; /* the consumer has all changes that it needs up to this seq */
	/* The consumer's initial full copy has no key that was removed up to this seq. So it needs
	 * only the tombstones that are after both this seq and `seq`. */
	uint64_t baseline_seq;
	/* up to this seq, the feed has checked whether this shard took over keys that the feed had
	 * skipped (ary_pass_check_takeovers) */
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
	bool is_marked;	 /* nothing was emitted since a MARK at `seq` */
	bool may_resync; /* a resync is allowed, and has not been weighed yet */
	enum ary_feed_path path;
	struct ary_read_plan plan; /* of an initial pass, or the trial of a resync */
	struct ary_log_span span;  /* the lines that were last taken from `plan` */
	/* The cost of all plans so far. If compactions keep spoiling them, the feed scans. */
	uint64_t planned_bytes;
	struct ary_log_cursor cursor;
	struct ary_part_pins pins; /* started only in a PASS_FULL */
	struct ary_feed_large large;
};

/* Unpins the segments of FEED; the next read pins them again. PASS_FULL (every change is sent)
 * needs its segments pinned throughout, so it ends here. The next pass sends the remaining
 * changes. */
void ary_pass_unpin(struct ary_feed *feed);

/* While keys migrate to this shard, feeds skip them. Restarts FEED if this shard has since become
 * the owner of keys that FEED skipped. The placement table changes before the visible seq does, so
 * the new ownership is noticed before any later change is emitted. */
void ary_pass_check_takeovers(struct ary_feed *feed, struct ary_feed_item *out);

/* Begins the next pass of FEED, unless there is nothing to read. A pass reads the changes from the
 * feed's seq up to an end seq that is fixed now (enum feed_pass). */
ARY_MUST_CHECK enum ary_status ary_pass_begin(struct ary_feed *feed, struct ary_feed_item *out,
					      struct ary_error *err);

/* Ends the current pass, which is one read of the log up to `end_seq`. Emits MARK if the pass has
 * delivered every change: it was a PASS_FULL, and skipped nothing (`is_exact`). */
void ary_pass_end(struct ary_feed *feed, struct ary_feed_item *out);

/* Takes a reference to the next segment or span to read, while FEED is far behind and emits only
 * the latest value of each key (PASS_COALESCING). */
ARY_MUST_CHECK enum ary_status ary_pass_pin_next(struct ary_feed *feed, struct ary_feed_item *out,
						 struct ary_error *err);

/* Called when all lines of the segments that the cursor holds are read. Ends the current pass (the
 * reading of the log up to `end_seq`) if it is complete. Otherwise releases these segments, so that
 * the pass continues with the next one. */
void ary_pass_finish_segments(struct ary_feed *feed, struct ary_feed_item *out);

/* Continues the plan of FEED, which is BUILDING. Returns the work, in bytes of a scan. */
size_t ary_pass_build_plan(struct ary_feed *feed, struct ary_feed_item *out);

/* Begins to weigh a resync against the scan, for a feed with `may_resync` that has pinned its first
 * segment. Fails as ary_log_cursor_next does. */
ARY_MUST_CHECK enum ary_status ary_pass_weigh_resync(struct ary_feed *feed, struct ary_error *err);

#endif
