/* SPDX-License-Identifier: MIT */
/* Reads the changes of a store in the order of their seqs, while the store is in use. Feeds,
 * backups and followers stand on it.
 *
 * What a reader gets are the lines of the log that change keys (Set, Part, Rm, Expire). At each
 * MARK, a reader who has applied all lines so far has exactly the keys and values that the store
 * had at the seq of that MARK. Between two MARKs some changes may be left out, because a later one
 * of the same key follows. A reader can stop at any line, and go on later from the highest seq that
 * it has applied. The parts of a large value come right before their Set, so their seqs may be
 * lower than that.
 *
 * A reader needs the removals since its seq. Compactions keep them for `tombstone_ms`. If one that
 * this reader needs is gone, or if its seq belongs to another store or was taken back by a power
 * failure, it gets RESET: it must forget all keys below its prefix, and then gets all that exist.
 *
 * The rules, where S is the last seq when the reading begins:
 * 1. Up to S, a Set is handed out only if it is still its key's value. A reader that begins at 0
 *    gets no removals, and from a node that follows no value that has expired.
 * 2. Then the logs up to the present last seq are held, so that no compaction can remove them, and
 *    all their changes are handed out. MARK follows.
 * 3. RESET comes as soon as a removal that is still needed is gone.
 * 4. Sets of hidden keys (ary_placements_is_hidden) are left out. When the store takes such keys
 *    over, RESET comes for each reader that has passed some of them.
 *
 * Threads: one at a time for each feed; any number of feeds. They take no lock during I/O.
 * Memory: while a feed reads, its buffers; after ary_feed_suspend only the feed itself. */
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
	ARY_FEED_LINE,	/* a Set, an Rm or an Expire; or a Part, whose Set is the next line that is
			 * no Part */
	ARY_FEED_RESET, /* the reader must forget all keys below its prefix; all lines follow */
	ARY_FEED_MARK,	/* the reader now has the state of the store at `seq` */
	ARY_FEED_PAUSE, /* nothing was found in this call, and there is more to read */
	ARY_FEED_END,	/* there is nothing new since the last MARK, or the limit is reached */
};

struct ary_feed_item {
	enum ary_feed_kind kind;
	uint64_t seq;			 /* LINE: its own. MARK, END: the reader has all changes up
					  * to here. RESET, PAUSE: 0 */
	struct ary_bytes line;		 /* LINE: as in the log, newline included. Borrows until the
					  * next call for the feed */
	const struct ary_record *record; /* LINE: what it says, without its value; borrowed as
					  * `line` */
};

/* Begins to read the changes of STORE (borrowed until close) after seq AFTER, of the keys that
 * begin with PREFIX (borrowed until close). AFTER 0: from the beginning. Without WITH_PARTS, the
 * feed hands out no Parts, for readers that do not need the bytes of large values. Returns owned.
 * NULL: no memory. */
ARY_MUST_CHECK struct ary_feed *ary_feed_open(struct ary_store *store, uint64_t after,
					      struct ary_bytes prefix, bool with_parts);

/* Makes FEED give only changes of keys that are within FILTER (borrowed until close). NULL: of all
 * that begin with its prefix. */
void ary_feed_set_filter(struct ary_feed *feed, const struct ary_prefixes *filter);

/* Whether the changes of PREFIX after seq AFTER can be had without a RESET, as far as is known now.
 * Threads: any. */
bool ary_feed_has_all_after(struct ary_store *store, uint64_t after, struct ary_bytes prefix);

/* Takes FEED (NULL is fine). */
void ary_feed_close(struct ary_feed *feed);

/* Hands out the next item. A call takes about a millisecond at most, unless the disk is slow.
 * CORRUPT, IO, NO_MEMORY: the next call tries again at the same place. */
ARY_MUST_CHECK enum ary_status ary_feed_next(struct ary_feed *feed, struct ary_feed_item *out,
					     struct ary_error *err);

/* As ary_feed_next, for event loops. WOULD_BLOCK: the next line is not in the page cache. FEED has
 * freed its buffers then, and ary_feed_fetch must be the next call, unless FEED is closed. */
ARY_MUST_CHECK enum ary_status ary_feed_next_cached(struct ary_feed *feed,
						    struct ary_feed_item *out,
						    struct ary_error *err);

/* Reads the line that ary_feed_next_cached has missed into the buffers of FEED, where it stays
 * until ary_feed_suspend. Does not use the prefixes that FEED borrows. Fails as ary_feed_next
 * does. */
ARY_MUST_CHECK enum ary_status ary_feed_fetch(struct ary_feed *feed, struct ary_error *err);

/* Lets FEED read no further than SEQ, which the store has reached. Then END comes once the feed is
 * there. There may be no MARK before it: a change that a later one after SEQ replaced may have been
 * left out. The reader has the state again at the next MARK of any feed that it follows from SEQ
 * on. UINT64_MAX: no limit. */
void ary_feed_set_limit(struct ary_feed *feed, uint64_t seq);

/* Frees what FEED holds except its place. Call this if the next call may be long in coming. */
void ary_feed_suspend(struct ary_feed *feed);

#endif
