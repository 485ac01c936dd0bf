/* SPDX-License-Identifier: MIT */
/* The change feed (change data capture): reads the changes of a running store from its log, in seq
 * order. Watches, backups and copies of a store are built on it.
 *
 * A consumer gets the lines of the log that change keys (Set, Part, Rm, Expire), and MARK items.
 * Each MARK is a consistent point: a consumer that has applied all lines so far has exactly the
 * keys and values that the store had at that seq. Between two MARKs a change may be skipped if a
 * later change of the same key follows. A consumer can stop at any line, and resume from the
 * highest seq that it has applied. Only the parts of a large value are out of seq order: they come
 * right before their Set.
 *
 * A consumer needs the tombstones since its seq. Compactions retain them for `tombstone_ms`. The
 * consumer gets RESET if a tombstone that it needs is purged, if its seq belongs to another store,
 * or if a power failure has rolled that seq back. It must then discard all keys with its prefix,
 * and gets all existing keys again.
 *
 * The rules, where S is the visible seq when reading begins:
 * 1. Up to S, a Set is emitted only if it is still its key's value. A consumer that begins at 0
 *    gets no tombstones, and from a Raft follower no expired values.
 * 2. Then the segments up to the current seq are pinned, so that no compaction can remove them, and
 *    all their changes are emitted. MARK follows, however fast clients write. After
 *    ary_feed_suspend, or if writes need the space of those segments, the feed chooses a later seq
 *    for that MARK.
 * 3. RESET comes as soon as a tombstone that is still needed is purged.
 * 4. Sets of keys that a migration hides (ary_placements_is_hidden) are skipped. When this shard
 *    takes such keys over, each consumer that has skipped some of them gets RESET.
 *
 * A consumer that begins at 0 gets its values through the index (read_plan.h), if that is cheaper
 * than a scan of the log. The rules are the same.
 *
 * Threads: one at a time for each feed; any number of feeds. They take no lock during I/O.
 * Memory: a feed's buffers while it reads; after ary_feed_suspend only the feed and its plan. */
#ifndef ARY_STORE_FEED_FEED_H
#define ARY_STORE_FEED_FEED_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/prefix_set.h"
#include "base/status.h"
#include "log/record.h"
#include "store/core/visibility.h"
#include "store/store.h"

struct ary_feed;

enum ary_feed_kind {
	ARY_FEED_LINE,	/* a Set, Rm or Expire; or a Part, whose Set follows the last Part */
	ARY_FEED_RESET, /* discard all keys with the feed's prefix; all existing keys follow */
	ARY_FEED_MARK,	/* the consumer now has the state of the store at `seq` */
	ARY_FEED_PAUSE, /* nothing was found in this call, and there is more to read */
	/* nothing is new since the last MARK, or the seq of ary_feed_set_limit is reached */
	ARY_FEED_END,
};

struct ary_feed_item {
	enum ary_feed_kind kind;
	/* LINE: the record's seq. MARK, END: the consumer has all changes up to this seq. RESET,
	 * PAUSE: 0. */
	uint64_t seq;
	struct ary_bytes line; /* LINE: as in the log, newline included. Borrows until the
					  * next call for the feed */
	/* For an item of kind LINE: the decoded record, without its value; borrowed like `line`. */
	const struct ary_record *record;
};

/* Opens a feed of the changes of STORE after seq AFTER, for the keys that begin with PREFIX. If
 * AFTER is 0, the feed starts at the beginning. STORE and PREFIX are borrowed until the feed is
 * closed. Without WITH_PARTS the feed emits no Part records, which hold the bytes of large values.
 * Returns the feed, which the caller owns, or NULL if memory runs out. */
ARY_MUST_CHECK struct ary_feed *ary_feed_open(struct ary_store *store, uint64_t after,
					      struct ary_bytes prefix, bool with_parts);

/* Restricts FEED to the keys that also match the prefix filter FILTER (borrowed until close). NULL:
 * all keys that begin with the feed's prefix. */
void ary_feed_set_filter(struct ary_feed *feed, const struct ary_prefixes *filter);

/* For a consumer that may read the history only of the keys in EXEMPT (borrowed until close). From
 * its first change that is older than `tombstone_ms`, FEED coalesces the other keys: it emits no
 * value that has been replaced or removed. Changes after this call are not affected. Call this
 * before the first item. */
void ary_feed_limit_history(struct ary_feed *feed, const struct ary_prefixes *exempt);

/* Lets FEED begin with RESET, if its values are far smaller than the log that a resume would scan.
 * Call this before the first item. */
void ary_feed_allow_resync(struct ary_feed *feed);

enum ary_feed_path { ARY_FEED_CHEAPER, ARY_FEED_SCAN, ARY_FEED_INDEX };

/* For tests: wherever FEED has a choice, it takes PATH, whatever that costs. */
void ary_feed_set_path(struct ary_feed *feed, enum ary_feed_path path);

/* Whether a feed of PREFIX can resume after seq AFTER without a RESET, as far as is known now.
 * Threads: any. */
bool ary_feed_has_all_after(struct ary_store *store, uint64_t after, struct ary_bytes prefix);

/* How many seqs of the log FEED is known to scan until it has caught up. 0 while it may read
 * through the index. */
uint64_t ary_feed_seqs_to_scan(const struct ary_feed *feed);

/* Takes back ITEM, which FEED has just returned, and frees its buffers. False, and nothing happens,
 * unless ITEM is a change without emitted parts. */
bool ary_feed_put_back(struct ary_feed *feed, const struct ary_feed_item *item);

/* Frees FEED (NULL is fine). */
void ary_feed_close(struct ary_feed *feed);

/* Returns the next item in OUT. A call takes about a millisecond at most, unless the disk is slow.
 * CORRUPT, IO, NO_MEMORY: the next call retries at the same position. */
ARY_MUST_CHECK enum ary_status ary_feed_next(struct ary_feed *feed, struct ary_feed_item *out,
					     struct ary_error *err);

/* As ary_feed_next, but never waits for the disk, so event loops can call it. Fails with
 * WOULD_BLOCK if the next line is not in the page cache. FEED has then freed its buffers, and the
 * caller must next call ary_feed_fetch, or close FEED. */
ARY_MUST_CHECK enum ary_status ary_feed_next_cached(struct ary_feed *feed,
						    struct ary_feed_item *out,
						    struct ary_error *err);

/* Reads the next line from the disk, and may block. Call this after ary_feed_next_cached has
 * returned WOULD_BLOCK. The line stays in the buffers of FEED until ary_feed_suspend. This call
 * does not access the key prefixes that FEED borrows, so they need not be valid during it. Fails as
 * ary_feed_next does. */
ARY_MUST_CHECK enum ary_status ary_feed_fetch(struct ary_feed *feed, struct ary_error *err);

/* Makes FEED stop at SEQ, where it returns ARY_FEED_END. The store must have reached SEQ. A SEQ of
 * UINT64_MAX means no limit.
 * END may come without a MARK before it, because the feed may have skipped a change that was
 * overwritten after SEQ. The consumer's copy is then inconsistent until it has resumed from SEQ and
 * received a MARK. */
void ary_feed_set_limit(struct ary_feed *feed, uint64_t seq);

/* Frees the buffers of FEED and unpins its segments, but keeps its position. Call this if FEED may
 * be idle for long. */
void ary_feed_suspend(struct ary_feed *feed);

/* Frees the read buffers of FEED. Its segments stay pinned, and its items stay the same. */
void ary_feed_free_buffers(struct ary_feed *feed);

#endif
