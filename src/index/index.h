/* SPDX-License-Identifier: MIT */
/* Finds the record of each key in the log: a hash table for look-ups, and a tree of the same
 * entries for order.
 *
 * Threads: one writer at a time (the commit thread, or recovery before that starts), and any number
 * of readers at any time. A look-up holds the lock of one shard while it copies an entry. A page
 * holds the tree's lock until it ends. Puts of new keys hold it too, once for all that are put
 * together, and so does a removal. Nothing here does I/O.
 * Memory: a key takes its own bytes, 24 bytes of entry, a 4-byte handle and a byte of hash in the
 * table, and a 4-byte handle and 2 bytes in the tree. Free room in table and tree comes on top.
 * With a million keys, that is about 42 bytes for each key in addition to its own. A key
 * with a TTL also takes a timer (expiry_queue.h), about 22 bytes. */
#ifndef ARY_INDEX_INDEX_H
#define ARY_INDEX_INDEX_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/status.h"
#include "index/instant.h"
#include "index/key_range.h"

struct ary_index;
struct ary_expiry_queue;

enum { ARY_INDEX_KEY_BYTES_MAX = 65535, ARY_INDEX_PUTS_MAX = 16 };

/* Where a record is in the log. */
struct ary_location {
	uint64_t offset; /* below 2^48 */
	uint32_t size;	 /* newline included */
	uint32_t slot;	 /* of the segment that holds it */
};

struct ary_entry {
	uint64_t seq; /* below 2^63 */
	struct ary_location location;
	bool has_ttl;		   /* the value has a TTL */
	struct ary_instant expiry; /* if `has_ttl`. By the store's time, 0: expired for good */
};

/* Copies SECRET. Returns owned. Aborts if memory is out (the program chooses the size). */
struct ary_index *ary_index_create(const struct ary_hash_secret *secret);

/* Takes INDEX (NULL is fine). */
void ary_index_destroy(struct ary_index *index);

/* The hash of KEY, for the functions that take it, so that it is computed only once. It is valid
 * for this index only. Threads: any. */
uint64_t ary_index_hash(const struct ary_index *index, struct ary_bytes key);

/* Makes room for KEY, whose hash is HASH, so that putting it cannot fail. The writer calls this
 * once for each key that a group of writes sets, before their records are made durable. So a lack
 * of memory afterwards cannot lose an acknowledged write. Reservations add up: the same key twice
 * counts twice. ary_index_unreserve ends all of them, used or not. NO_MEMORY: nothing more was
 * reserved. */
ARY_MUST_CHECK enum ary_status ary_index_reserve(struct ary_index *index, struct ary_bytes key,
						 uint64_t hash);
void ary_index_unreserve(struct ary_index *index);

/* Called after ary_index_reserve if the entry will have a TTL. Fails in the same way. */
ARY_MUST_CHECK enum ary_status ary_index_reserve_timer(struct ary_index *index);

/* Between these two calls, puts and removals are cheaper: they update only the table, and the tree
 * is built from all keys at the end. INDEX must be new, and no other thread may use it.
 * Reservations, pages and counts of a range are not allowed meanwhile.
 *
 * KEYS_EXPECTED (0: unknown) makes room for so many keys ahead; unused room is given back at the
 * end. All this takes 16 more bytes a key, or more time if there is no memory for them. NO_MEMORY:
 * INDEX can only be destroyed. */
void ary_index_bulk_begin(struct ary_index *index, uint64_t keys_expected);
ARY_MUST_CHECK enum ary_status ary_index_bulk_end(struct ary_index *index);

/* Whether KEY exists. If so, copies its entry to *OUT. */
bool ary_index_get(struct ary_index *index, struct ary_bytes key, struct ary_entry *out);

/* As ary_index_get, for KEY with HASH. Only for the writer, which needs no lock for this. */
bool ary_index_get_unlocked(struct ary_index *index, struct ary_bytes key, uint64_t hash,
			    struct ary_entry *out);

/* Sets KEY's entry; copies KEY. *HAD_OUT: whether there was an entry, which is then copied to
 * *OLD_OUT. NO_MEMORY: only without an ary_index_reserve for this put; the index is unchanged. */
ARY_MUST_CHECK enum ary_status ary_index_put(struct ary_index *index, struct ary_bytes key,
					     const struct ary_entry *entry, bool *had_out,
					     struct ary_entry *old_out);

/* One of several puts. */
struct ary_index_put {
	struct ary_bytes key;
	uint64_t hash; /* from ary_index_hash */
	struct ary_entry entry;
	/* Results, as *HAD_OUT and *OLD_OUT of ary_index_put. */
	bool had;
	struct ary_entry old;
};

/* As ary_index_put for each of COUNT puts in their order, at most ARY_INDEX_PUTS_MAX. This is
 * faster, because the processor waits for the memory of all puts at the same time and not for one
 * after the other. NO_MEMORY: the puts before the failed one were made. */
ARY_MUST_CHECK enum ary_status ary_index_put_many(struct ary_index *index,
						  struct ary_index_put *puts, size_t count);

/* Prefetches the memory that ary_index_get, a put or a removal of a key with HASH reads first. For
 * the writer, which then does something else for as long as a read from memory takes. Changes
 * nothing. */
void ary_index_prefetch(const struct ary_index *index, uint64_t hash);

/* Removes KEY. Returns whether it existed; if so, its entry is copied to *OLD_OUT. Never fails. */
bool ary_index_remove(struct ary_index *index, struct ary_bytes key, struct ary_entry *old_out);

/* Changes the location of KEY's entry to LOCATION if the entry still has SEQ. Returns whether it
 * had. */
bool ary_index_relocate(struct ary_index *index, struct ary_bytes key, uint64_t seq,
			const struct ary_location *location);

uint64_t ary_index_count(struct ary_index *index);

/* Bytes of memory held, keys included, timers not. */
uint64_t ary_index_memory_bytes(struct ary_index *index);

/* Called for each entry of a page; KEY is borrowed until it returns. Of the index it may call only
 * ary_index_get and ary_index_expire. Returns false to end the page. */
typedef bool (*ary_index_visit)(void *context, struct ary_bytes key, const struct ary_entry *entry);

/* Visits the keys of RANGE in byte order, or in reverse order. The writer cannot add or remove keys
 * until the page ends, so the visitor must keep it short. Not allowed between ary_index_bulk_begin
 * and ary_index_bulk_end. */
void ary_index_page(struct ary_index *index, const struct ary_key_range *range,
		    ary_index_visit visit, void *context);

/* Counts keys of RANGE without looking at each one, and adds their number to *COUNT. One call
 * counts at most some ten thousand keys, so that the writer never waits long. *FROM is then the
 * first key that was not counted, for the next call; it is empty if all were counted. RANGE may
 * borrow its `from` from *FROM.
 *
 * A million keys take less than 10 ms. The sum is not the state at one moment, but a key that
 * exists all the time is counted once. NO_MEMORY: nothing was added, and *FROM is empty. */
ARY_MUST_CHECK enum ary_status ary_index_count_some(struct ary_index *index,
						    const struct ary_key_range *range,
						    struct ary_buf *from, uint64_t *count);

/* ---- Entries with a TTL ---- */

/* The state of a value that has an expiry time. */
enum ary_ttl_state {
	ARY_TTL_LIVE, /* it has not expired yet */
	ARY_TTL_EXPIRED,
	ARY_TTL_SUPERSEDED, /* its key has another value by now, or none */
};

/* Whether the value of KEY with SEQ has expired at NOW. If so, it has expired for good
 * (ary_expiry_queue_expire). Threads: any. */
enum ary_ttl_state ary_index_expire(struct ary_index *index, struct ary_bytes key, uint64_t seq,
				    struct ary_instant now);

/* Returns the expiry queue, borrowed from INDEX: for its figures, and to put a timer back. */
struct ary_expiry_queue *ary_index_expiry_queue(struct ary_index *index);

struct ary_expired {
	struct ary_bytes key; /* borrowed until it is removed */
	uint64_t seq;
	uint32_t timer;
};

/* Takes the entry that has expired first at NOW out of the expiry queue. Before the writer puts its
 * key again, it must remove the key or put the timer back. False: none has expired. */
bool ary_index_take_expired(struct ary_index *index, struct ary_instant now,
			    struct ary_expired *out);

/* As ary_expiry_queue_rebase, for the entries up to SEQ. For the writer. */
void ary_index_rebase(struct ary_index *index, uint64_t seq, struct ary_instant now);

#endif
