/* SPDX-License-Identifier: MIT */
/* The hand of CLOCK: chooses the values to evict. A read sets the reference bit of its key in the
 * index. The hand passes the values from the oldest write to the newest. It clears each bit that is
 * set, and chooses the values whose bit is clear. A value that is written during a lap belongs to
 * the next lap.
 *
 * The order of the writes is that of the log. So evictions empty a few segments instead of
 * thinning out all of them, and a compaction has little to copy.
 *
 * The index has no order by seq, which would cost memory for each key. So a lap is divided into
 * windows of seqs with equally many keys, and the hand scans the index once for each window. Within
 * a window it goes by key.
 *
 * Threads: one. It may wait for the disk. */
#ifndef ARY_STORE_CACHE_HAND_H
#define ARY_STORE_CACHE_HAND_H

#include "store/store.h"

struct ary_hand;

struct ary_victim {
	struct ary_bytes key; /* borrowed until the next call of the hand */
	uint64_t seq;
	uint64_t bytes; /* of its records in the log */
};

enum ary_hand_result {
	ARY_HAND_FOUND,
	ARY_HAND_SEARCHING, /* no victim yet; call again */
	ARY_HAND_EXHAUSTED, /* no value can be evicted now */
};

/* Returns owned. Borrows STORE. */
struct ary_hand *ary_hand_create(struct ary_store *store);
void ary_hand_destroy(struct ary_hand *hand);

/* Moves HAND on by a short step, and fills OUT if that finds a victim. These are never victims:
 * locks, the placement map, keys that this shard does not own, and large values that are being
 * read. */
enum ary_hand_result ary_hand_advance(struct ary_hand *hand, struct ary_victim *out);

#endif
