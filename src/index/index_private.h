/* SPDX-License-Identifier: MIT */
/* The struct behind index.h, for the files that implement it.
 * Threads: as index.h. */
#ifndef ARY_INDEX_INDEX_PRIVATE_H
#define ARY_INDEX_INDEX_PRIVATE_H

#include <stdatomic.h>

#include "base/hash.h"
#include "env/thread.h"
#include "index/arena.h"
#include "index/btree.h"
#include "index/expiry_queue.h"
#include "index/index.h"
#include "index/radix_sort.h"

enum {
	/* The writer rehashes one stripe at a time, and writes wait meanwhile. With so many, a
	 * stripe has ten thousand of ten million keys. */
	ARY_INDEX_STRIPES = 1024,
	/* The size of a hash table slot: an entry's handle, and one byte of its hash (the tag). */
	ARY_STRIPE_SLOT_BYTES = sizeof(uint32_t) + sizeof(uint8_t),
};

/* Lock striping: a part of the hash table with its own lock, so that readers rarely wait for the
 * writer. The writer changes a stripe only under the write lock, but may read it without a lock.
 * Other threads hold the read lock while they search and while they use the entry. */
struct ary_stripe {
	struct ary_rwlock lock;
	/* One allocation: `capacity` handles, then as many tags. A tag is 8 bits of the key's
	 * hash, never 0; tag 0 is an empty slot. */
	uint32_t *handles;
	uint8_t *tags;
	uint32_t capacity;
	uint32_t count;
	uint32_t reserved;		  /* slots reserved in addition to `count` */
	struct ary_stripe *next_reserved; /* the link of the index's `reserved_stripes` */
};

/* The keys of a bulk load, collected so that they can be sorted. Each key is collected when it is
 * put into the index, because reading all keys again later would take as long as sorting them. If
 * the struct is all zero, keys are not being collected. */
struct ary_bulk_keys {
	struct ary_sort_item *items;
	size_t count;
	size_t capacity;
	bool whole; /* keys are being collected, and `items` has all of them */
};

struct ary_index {
	struct ary_hash_secret secret;
	struct ary_arena arena; /* the entries, and the nodes of the tree */
	struct ary_stripe stripes[ARY_INDEX_STRIPES];
	_Atomic uint64_t stripe_bytes; /* the size of the slot arrays of all stripes */
	struct ary_rwlock tree_lock;
	struct ary_tree tree;
	struct ary_expiry_queue expiry_queue; /* of the entries with a TTL */
	_Atomic uint64_t count;
	/* Used only by the writer. */
	struct ary_stripe *reserved_stripes; /* the list of those with reserved slots */
	uint32_t shrink_next; /* the stripe at which ary_index_shrink_stripes continues */
	uint64_t reserved_keys;
	uint64_t reserved_units; /* arena units for the entries of the reserved keys */
	uint64_t unused_keys; /* how many of `reserved_keys` have not been put into the index yet */
	uint64_t reserved_timers;
	uint64_t
		removed_units; /* of the entries that were removed since ary_index_reclaim worked */
	uint64_t held_bytes_max;    /* see ary_index_confine; 0: no limit */
	struct ary_buf reclaim_key; /* where the evacuation continues its walk through the tree */
	bool bulk; /* a bulk load runs: the tree is empty until ary_index_bulk_end */
	struct ary_bulk_keys gather; /* in use while `bulk` is set */
};

/* The highest bits of a key's HASH choose its stripe. */
static inline size_t ary_index_stripe_number(uint64_t hash)
{
	return hash / (UINT64_MAX / ARY_INDEX_STRIPES + 1);
}

static inline struct ary_stripe *ary_index_stripe_of(struct ary_index *index, uint64_t hash)
{
	return &index->stripes[ary_index_stripe_number(hash)];
}

/* The home slot of HASH, where probing starts: its low 32 bits, scaled to CAPACITY. CAPACITY need
 * not be a power of two, so a stripe can grow by half. */
static inline uint32_t ary_stripe_home(uint64_t hash, uint32_t capacity)
{
	return (uint32_t)(((hash & UINT32_MAX) * capacity) >> 32);
}

static inline uint8_t ary_stripe_tag(uint64_t hash)
{
	uint8_t tag = (uint8_t)(hash >> 40);

	return tag != 0 ? tag : 1;
}

static inline uint32_t ary_stripe_after(uint32_t slot, uint32_t capacity)
{
	return slot + 1 < capacity ? slot + 1 : 0;
}

static inline uint64_t ary_index_hash_of(const struct ary_index *index, uint32_t handle)
{
	return ary_hash(&index->secret, ary_blob_key(&index->arena, handle));
}

static inline void ary_stripe_fill(struct ary_stripe *stripe, uint32_t handle, uint64_t hash)
{
	uint32_t slot = ary_stripe_home(hash, stripe->capacity);

	while (stripe->tags[slot] != 0)
		slot = ary_stripe_after(slot, stripe->capacity);
	stripe->tags[slot] = ary_stripe_tag(hash);
	stripe->handles[slot] = handle;
}

/* Returns the slot of the hash table that has HANDLE, whose key has HASH. */
uint32_t *ary_index_find_handle(struct ary_index *index, uint32_t handle, uint64_t hash);

/* Copies the index entry with HANDLE to OUT. The caller must be the index's writer thread, or hold
 * the lock of the entry's hash table stripe. */
static inline void ary_index_copy(const struct ary_index *index, uint32_t handle,
				  struct ary_entry *out)
{
	ary_blob_read(ary_blob_at(&index->arena, handle), out);
	if (!out->has_ttl)
		return;
	struct ary_expiry_timer timer =
		ary_expiry_queue_read(&index->expiry_queue, out->location.size);

	out->location.size = timer.record_size;
	out->expiry = timer.expiry;
}

/* Copies the index entry with HANDLE, whose key is KEY, to OUT. Takes the read lock of the key's
 * hash table stripe for the copy. */
void ary_index_read(struct ary_index *index, uint32_t handle, struct ary_bytes key,
		    struct ary_entry *out);

/* Makes room in STRIPE for one more key, in addition to the existing and reserved ones. Readers go
 * on meanwhile. False: out of memory, nothing changed. */
ARY_MUST_CHECK bool ary_index_ensure_slot(struct ary_index *index, struct ary_stripe *stripe);

/* Whether INDEX would be full (base/memory/budgets.h) with 16 more bytes a key, as the sort of a
 * bulk load takes. From then on, it saves memory instead of time. */
bool ary_index_is_near_limit(const struct ary_index *index);

/* Presizes the empty stripes for KEYS keys in total. Best effort: stops if memory runs out. */
void ary_index_expect_keys(struct ary_index *index, uint64_t keys);

/* Shrinks each stripe that has more than SLOTS_PER_KEY slots for each key. Stops once it has
 * rehashed KEYS_MAX keys, and the next call continues there. Best effort: also stops if there is no
 * memory for the rehash. Nothing may be reserved. */
void ary_index_shrink_stripes(struct ary_index *index, uint32_t slots_per_key, uint64_t keys_max);

/* During a bulk load, adds the new entry HANDLE, whose key is KEY, to the keys that will be sorted
 * to build the tree. If memory runs out, drops all collected keys and stops collecting. */
void ary_bulk_keys_add(struct ary_bulk_keys *gather, uint32_t handle, struct ary_bytes key);

/* Frees the collected keys, and stops collecting. Called when a key is removed during a bulk load,
 * and at its end. */
void ary_bulk_keys_drop(struct ary_bulk_keys *gather);

#endif
