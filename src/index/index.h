/* SPDX-License-Identifier: MIT */
/* src/index is the in-memory index, Bitcask's keydir: maps each key to the location of its latest
 * record in the log. A hash table serves point look-ups. It uses lock striping: it has 1024 parts
 * ("stripes"), each with its own lock. A B+-tree of the same entries serves range scans, and an
 * expiry queue orders the entries that have a TTL.
 *
 * Invariants: the index holds no values, does no I/O, and can be rebuilt from the log. Outside a
 * bulk load, hash table and tree have the same keys. A put whose memory was reserved cannot fail,
 * and neither can a removal.
 *
 * Threads: one writer at a time (the commit thread, or recovery before that starts), and any number
 * of readers at any time. A look-up holds the lock of one stripe while it copies an entry. A range
 * scan (ary_index_scan) holds the tree's lock until it ends. Removals and puts of new keys hold the
 * tree's lock, too; ary_index_put_many takes it once for all its puts.
 * Memory: a key takes its own bytes, 24 bytes of entry, a 4-byte handle and a byte of hash in the
 * table, and a 4-byte handle and 2 bytes in the tree. Free room in table and tree comes on top.
 * With a million keys, the overhead is about 42 bytes a key. A key with a TTL also takes a timer
 * (expiry_queue.h), about 22 bytes. Removals leave gaps, which ary_index_reclaim limits to about a
 * quarter of the rest. */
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
	uint32_t size;	 /* of the record's line, newline included */
	uint32_t slot;	 /* identifies the segment (ary_segment_slot) */
};

struct ary_entry {
	uint64_t seq; /* below 2^62 */
	struct ary_location location;
	bool has_ttl;
	/* Valid if `has_ttl`. If its ms[ARY_CLOCK_STORE] is 0, the value has already expired. */
	struct ary_instant expiry;
};

/* Creates an empty index, with a copy of SECRET as its hash key. Returns owned. Aborts if memory
 * runs out. */
struct ary_index *ary_index_create(const struct ary_hash_secret *secret);

/* Takes INDEX and frees it (NULL is fine). */
void ary_index_destroy(struct ary_index *index);

/* Hashes KEY, so that the caller can pass one hash to several functions. The hash is valid for this
 * index only. Threads: any. */
uint64_t ary_index_hash(const struct ary_index *index, struct ary_bytes key);

/* Reserves memory for KEY, whose hash is HASH, so that putting it cannot fail. The writer calls
 * this once for each key that a group commit sets, before the records are made durable. So a lack
 * of memory afterwards cannot lose an acknowledged write. Reservations add up: the same key twice
 * counts twice. ary_index_unreserve cancels all of them, used or not. On NO_MEMORY, this call has
 * reserved nothing. */
ARY_MUST_CHECK enum ary_status ary_index_reserve(struct ary_index *index, struct ary_bytes key,
						 uint64_t hash);
void ary_index_unreserve(struct ary_index *index);

/* Reserves one timer in the expiry queue. Call it after ary_index_reserve if the entry will have a
 * TTL. On NO_MEMORY, this call has reserved nothing. */
ARY_MUST_CHECK enum ary_status ary_index_reserve_timer(struct ary_index *index);

/* Bulk load. Between these two calls, puts and removals are cheaper: they update only the hash
 * table, and the tree is built from all keys at the end. INDEX must be new, and no other thread may
 * use it. Reservations, range scans and range counts are not allowed meanwhile.
 *
 * KEYS_EXPECTED (0: unknown) presizes the table; unused room is freed at the end. Sorting the keys
 * needs 16 more bytes a key. Near the memory limit, a slower sort needs none.
 * After NO_MEMORY, INDEX can only be destroyed. */
void ary_index_bulk_begin(struct ary_index *index, uint64_t keys_expected);
ARY_MUST_CHECK enum ary_status ary_index_bulk_end(struct ary_index *index);

/* Near the memory limit, frees the memory that only makes the bulk load faster. The writer calls
 * this after each series of changes, before ary_index_reclaim. */
void ary_index_bulk_fit(struct ary_index *index);

/* Whether KEY exists. If so, copies its entry to *OUT. */
bool ary_index_get(struct ary_index *index, struct ary_bytes key, struct ary_entry *out);

/* As ary_index_get, but takes no lock. HASH is the hash of KEY. Only the thread that changes the
 * index may call this. */
bool ary_index_get_unlocked(struct ary_index *index, struct ary_bytes key, uint64_t hash,
			    struct ary_entry *out);

/* Gets ENTRY, that of the key at POSITION. Is called without a lock. */
typedef void (*ary_index_found)(void *context, size_t position, const struct ary_entry *entry);

/* As ary_index_get for each of COUNT KEYS in order. Calls FOUND for those that exist. Faster than
 * single look-ups, because their cache misses overlap. */
void ary_index_get_many(struct ary_index *index, const struct ary_bytes *keys, size_t count,
			ary_index_found found, void *context);

/* Sets KEY's entry; copies KEY. *HAD_OUT: whether there was an entry, which is then copied to
 * *OLD_OUT. NO_MEMORY, with the index unchanged; that cannot happen after ary_index_reserve (and
 * ary_index_reserve_timer, for a TTL). */
ARY_MUST_CHECK enum ary_status ary_index_put(struct ary_index *index, struct ary_bytes key,
					     const struct ary_entry *entry, bool *had_out,
					     struct ary_entry *old_out);

/* One put of ary_index_put_many. */
struct ary_index_put {
	struct ary_bytes key;
	uint64_t hash; /* from ary_index_hash */
	struct ary_entry entry;
	/* Results: whether the key had an entry, and a copy of that entry. */
	bool had;
	struct ary_entry old;
};

/* As ary_index_put for each of COUNT PUTS in order, at most ARY_INDEX_PUTS_MAX. Faster than single
 * puts, because their cache misses overlap. On NO_MEMORY, the puts before the failed one were
 * made. */
ARY_MUST_CHECK enum ary_status ary_index_put_many(struct ary_index *index,
						  struct ary_index_put *puts, size_t count);

/* Prefetches the hash table slots for HASH into the CPU cache, to hide the cache miss of a later
 * lookup, put or remove. Changes nothing. */
void ary_index_prefetch(const struct ary_index *index, uint64_t hash);

/* As ary_index_prefetch for COUNT HASHES, and also prefetches their entries. The cache misses of
 * all keys overlap, in each of the three steps of a lookup. */
void ary_index_prefetch_many(const struct ary_index *index, const uint64_t *hashes, size_t count);

/* Removes KEY. Returns whether it existed; if so, its entry is copied to *OLD_OUT. Never fails. */
bool ary_index_remove(struct ary_index *index, struct ary_bytes key, struct ary_entry *old_out);

/* Returns the memory of removed keys and timers to the system (reclaim.c). The writer calls this
 * after each series of changes. The work is proportional to the removals since the last call.
 * Entries and timers may move, so no key may be borrowed. Does nothing while memory is reserved, or
 * while an entry of ary_index_take_expired is neither removed nor put back. Never fails. */
void ary_index_reclaim(struct ary_index *index);

/* For a memory limit: while INDEX holds more than HELD_BYTES_MAX, ary_index_reclaim also works
 * without removals, until the gaps have at most GAP_BYTES_MAX. A GAP_BYTES_MAX of 0 does
 * nothing. */
void ary_index_confine(struct ary_index *index, uint64_t held_bytes_max, uint64_t gap_bytes_max);

/* The resident memory of an index, with its expiry queue. During a bulk load, this includes the
 * tree that is still to be built. */
struct ary_index_usage {
	uint64_t held_bytes;
	/* Without the gaps, which new keys can use. If a confined index is far over its limit, so
	 * that ary_index_reclaim has not kept up, this is `held_bytes`. */
	uint64_t needed_bytes;
};

/* Only for the thread that writes the index. */
struct ary_index_usage ary_index_usage(const struct ary_index *index);

/* Compare-and-swap for compaction: moves KEY's entry to LOCATION if the entry still has SEQ.
 * Returns whether it was moved. */
bool ary_index_relocate(struct ary_index *index, struct ary_bytes key, uint64_t seq,
			const struct ary_location *location);

/* Sets the reference bit of KEY, for CLOCK eviction, to IS_REFERENCED. Returns the bit's previous
 * value; false if KEY does not exist. A put clears the bit, and a relocation keeps it.
 * Threads: any. */
bool ary_index_swap_referenced(struct ary_index *index, struct ary_bytes key, bool is_referenced);

uint64_t ary_index_count(struct ary_index *index);

/* The bytes that INDEX has allocated, resident or not, for statistics. Includes the keys, but not
 * the expiry queue. Threads: any. */
uint64_t ary_index_memory_bytes(struct ary_index *index);

/* The visitor of ary_index_scan; KEY is borrowed until it returns, or in an index with only one
 * thread until that changes it. The only index functions that the visitor
 * may call are ary_index_get and ary_index_expire. Returns false to end the scan. */
typedef bool (*ary_index_visit)(void *context, struct ary_bytes key, const struct ary_entry *entry);

/* Range scan: visits the keys of RANGE in byte order, or in reverse order. The writer cannot add or
 * remove keys until the scan ends, so VISIT must end it soon. Not allowed between
 * ary_index_bulk_begin and ary_index_bulk_end. */
void ary_index_scan(struct ary_index *index, const struct ary_key_range *range,
		    ary_index_visit visit, void *context);

/* Counts the first keys of RANGE, and adds their number to *COUNT. One call counts at most some ten
 * thousand keys, so that it never blocks the writer for long. *FROM is then the first key that was
 * not counted, for the next call; it is empty if all were counted. RANGE may borrow its `from` from
 * *FROM.
 *
 * A million keys take less than 10 ms. The sum is not a consistent snapshot, but a key that exists
 * all the time is counted exactly once. On NO_MEMORY, nothing was added, and *FROM is empty. */
ARY_MUST_CHECK enum ary_status ary_index_count_some(struct ary_index *index,
						    const struct ary_key_range *range,
						    struct ary_buf *from, uint64_t *count);

/* Counts the keys from FROM up to TO (exclusive; empty: no end), which must be after FROM. The time
 * is logarithmic, because the tree caches the sizes of its subtrees. Only the parts of the range
 * that have changed since they were last counted are read. Only for the thread that writes the
 * index. */
uint64_t ary_index_count_range(struct ary_index *index, struct ary_bytes from, struct ary_bytes to);

/* ---- Entries with a TTL ---- */

/* The state of a value that has an expiry time. */
enum ary_ttl_state {
	ARY_TTL_LIVE, /* the value has not expired yet */
	ARY_TTL_EXPIRED,
	ARY_TTL_SUPERSEDED, /* the key has been overwritten or removed */
};

/* Whether the value of KEY with SEQ has expired at NOW. If so, marks it as permanently expired, so
 * that a clock that is set back cannot revive it. Threads: any. */
enum ary_ttl_state ary_index_expire(struct ary_index *index, struct ary_bytes key, uint64_t seq,
				    struct ary_instant now);

/* Returns the expiry queue, borrowed from INDEX. Callers use it for statistics, and to requeue a
 * timer that ary_index_take_expired has dequeued. */
struct ary_expiry_queue *ary_index_expiry_queue(struct ary_index *index);

struct ary_expired {
	struct ary_bytes key; /* borrowed until the key is removed or the timer put back */
	uint64_t seq;
	uint32_t timer;
};

/* Takes the entry with the earliest expiry off the expiry queue, if it has expired at NOW. Returns
 * false if no entry has expired. The key stays in the index. Before that key is set again, the
 * caller must remove it or call ary_expiry_queue_put_back. */
bool ary_index_take_expired(struct ary_index *index, struct ary_instant now,
			    struct ary_expired *out);

/* Recomputes when the entries with a seq up to SEQ expire by the monotonic clock. NOW has a reading
 * of that clock and one of the store's clock; see ary_expiry_queue_rebase. Only for the thread that
 * writes the index. */
void ary_index_rebase(struct ary_index *index, uint64_t seq, struct ary_instant now);

#endif
