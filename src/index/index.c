/* SPDX-License-Identifier: MIT */
/* Look-ups, puts and removals: the striped hash table, kept in step with the B+-tree.
 *
 * Lock order: the tree's lock, then that of one stripe, then the expiry queue's. A key is added to
 * or removed from tree and stripe while the tree's lock is held. The entry and timer of a removed
 * key are freed afterwards, when no reader can see them. An overwrite changes the entry in place
 * under its stripe's lock alone, so a range scan takes that lock for each entry that it copies.
 *
 * The table uses open addressing with linear probing. It does not store the hashes, because 8 bytes
 * a slot would be more than a tenth of the index. They are recomputed from the keys if a stripe
 * grows or a key is removed. One byte of each hash is stored as a tag. At a load factor of 0.8, a
 * search for a missing key probes 13 slots; without tags, each probe would be a cache miss. */
#include "index/index.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "index/index_private.h"

struct ary_index *ary_index_create(const struct ary_hash_secret *secret)
{
	struct ary_index *index = ARY_NEW(struct ary_index);

	index->secret = *secret;
	ary_arena_init(&index->arena);
	for (unsigned i = 0; i < ARY_INDEX_STRIPES; i++)
		ary_rwlock_init(&index->stripes[i].lock);
	ary_rwlock_init(&index->tree_lock);
	ary_tree_init(&index->tree, &index->arena);
	ary_expiry_queue_init(&index->expiry_queue);
	return index;
}

void ary_index_destroy(struct ary_index *index)
{
	if (index == NULL)
		return;
	ary_expiry_queue_release(&index->expiry_queue);
	ary_rwlock_release(&index->tree_lock);
	ary_bulk_keys_drop(&index->gather);
	ary_buf_release(&index->reclaim_key);
	for (unsigned i = 0; i < ARY_INDEX_STRIPES; i++) {
		ary_rwlock_release(&index->stripes[i].lock);
		free(index->stripes[i].handles);
	}
	ary_arena_release(&index->arena);
	free(index);
}

uint64_t ary_index_hash(const struct ary_index *index, struct ary_bytes key)
{
	ARY_CHECK(key.size <= ARY_INDEX_KEY_BYTES_MAX);
	return ary_hash(&index->secret, key);
}

/* The slot of KEY; the stripe's capacity if KEY does not exist. */
static uint32_t find_slot(const struct ary_index *index, struct ary_bytes key, uint64_t hash)
{
	const struct ary_stripe *stripe = &index->stripes[ary_index_stripe_number(hash)];
	uint8_t tag = ary_stripe_tag(hash);

	if (stripe->capacity == 0)
		return 0;
	__builtin_prefetch(&stripe->handles[ary_stripe_home(hash, stripe->capacity)]);
	for (uint32_t slot = ary_stripe_home(hash, stripe->capacity); stripe->tags[slot] != 0;
	     slot = ary_stripe_after(slot, stripe->capacity)) {
		if (stripe->tags[slot] == tag &&
		    ary_bytes_equal(ary_blob_key(&index->arena, stripe->handles[slot]), key))
			return slot;
	}
	return stripe->capacity;
}

/* The handle of KEY's entry; 0 if KEY does not exist. */
static uint32_t find(const struct ary_index *index, struct ary_bytes key, uint64_t hash)
{
	const struct ary_stripe *stripe = &index->stripes[ary_index_stripe_number(hash)];
	uint32_t slot = find_slot(index, key, hash);

	return slot < stripe->capacity ? stripe->handles[slot] : 0;
}

uint32_t *ary_index_find_handle(struct ary_index *index, uint32_t handle, uint64_t hash)
{
	struct ary_stripe *stripe = ary_index_stripe_of(index, hash);
	uint32_t slot = ary_stripe_home(hash, stripe->capacity);

	while (stripe->handles[slot] != handle)
		slot = ary_stripe_after(slot, stripe->capacity);
	return &stripe->handles[slot];
}

void ary_index_prefetch(const struct ary_index *index, uint64_t hash)
{
	const struct ary_stripe *stripe = &index->stripes[ary_index_stripe_number(hash)];

	__asm__ volatile(""); /* gcc drops calls of functions that only prefetch */
	if (stripe->capacity == 0)
		return;
	__builtin_prefetch(&stripe->tags[ary_stripe_home(hash, stripe->capacity)]);
	__builtin_prefetch(&stripe->handles[ary_stripe_home(hash, stripe->capacity)]);
}

/* Prefetches the entry that HASH most likely belongs to. Call it after ary_index_prefetch, once the
 * slots have had time to reach the cache. */
static void prefetch_entry(const struct ary_index *index, uint64_t hash)
{
	const struct ary_stripe *stripe = &index->stripes[ary_index_stripe_number(hash)];
	uint8_t tag = ary_stripe_tag(hash);

	__asm__ volatile(""); /* gcc drops calls of functions that only prefetch */
	if (stripe->capacity == 0)
		return;
	for (uint32_t slot = ary_stripe_home(hash, stripe->capacity); stripe->tags[slot] != 0;
	     slot = ary_stripe_after(slot, stripe->capacity)) {
		if (stripe->tags[slot] != tag)
			continue;
		const uint8_t *blob =
			(const void *)ary_blob_at(&index->arena, stripe->handles[slot]);

		__builtin_prefetch(blob);
		__builtin_prefetch(blob + 48); /* a short key ends in this cache line */
		return;
	}
}

void ary_index_prefetch_many(const struct ary_index *index, const uint64_t *hashes, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const struct ary_stripe *stripe =
			&index->stripes[ary_index_stripe_number(hashes[i])];

		/* A stripe may span two cache lines. */
		__builtin_prefetch(&stripe->lock);
		__builtin_prefetch(&stripe->reserved);
	}
	for (size_t i = 0; i < count; i++)
		ary_index_prefetch(index, hashes[i]);
	for (size_t i = 0; i < count; i++)
		prefetch_entry(index, hashes[i]);
}

bool ary_index_get_unlocked(struct ary_index *index, struct ary_bytes key, uint64_t hash,
			    struct ary_entry *out)
{
	uint32_t handle = find(index, key, hash);

	if (handle != 0)
		ary_index_copy(index, handle, out);
	return handle != 0;
}

static bool get_hashed(struct ary_index *index, struct ary_bytes key, uint64_t hash,
		       struct ary_entry *out)
{
	struct ary_stripe *stripe = ary_index_stripe_of(index, hash);

	ary_rwlock_read(&stripe->lock);
	bool found = ary_index_get_unlocked(index, key, hash, out);

	ary_rwlock_unlock(&stripe->lock);
	return found;
}

bool ary_index_get(struct ary_index *index, struct ary_bytes key, struct ary_entry *out)
{
	/* An overlong key is not a bug: it can come from a damaged record or from a user. */
	return key.size <= ARY_INDEX_KEY_BYTES_MAX &&
	       get_hashed(index, key, ary_index_hash(index, key), out);
}

/* Calls PREFETCH for each of COUNT HASHES. The lock keeps the writer from resizing the stripe. */
static void prefetch_each(struct ary_index *index, const uint64_t *hashes, size_t count,
			  void (*prefetch)(const struct ary_index *index, uint64_t hash))
{
	for (size_t i = 0; i < count; i++) {
		struct ary_stripe *stripe = ary_index_stripe_of(index, hashes[i]);

		ary_rwlock_read(&stripe->lock);
		prefetch(index, hashes[i]);
		ary_rwlock_unlock(&stripe->lock);
	}
}

void ary_index_get_many(struct ary_index *index, const struct ary_bytes *keys, size_t count,
			ary_index_found found, void *context)
{
	enum { STEP_KEYS = 32 };
	uint64_t hashes[STEP_KEYS];
	struct ary_entry entry;

	for (size_t first = 0; first < count; first += STEP_KEYS) {
		size_t step = (size_t)ary_min_u64(count - first, STEP_KEYS);

		for (size_t i = 0; i < step; i++) {
			hashes[i] = ary_hash(&index->secret, keys[first + i]);
			__builtin_prefetch(&ary_index_stripe_of(index, hashes[i])->lock, 1);
			__builtin_prefetch(&ary_index_stripe_of(index, hashes[i])->capacity);
		}
		prefetch_each(index, hashes, step, ary_index_prefetch);
		prefetch_each(index, hashes, step, prefetch_entry);
		for (size_t i = 0; i < step; i++)
			if (get_hashed(index, keys[first + i], hashes[i], &entry))
				found(context, first + i, &entry);
	}
}

void ary_index_read(struct ary_index *index, uint32_t handle, struct ary_bytes key,
		    struct ary_entry *out)
{
	struct ary_stripe *stripe = ary_index_stripe_of(index, ary_hash(&index->secret, key));

	ary_rwlock_read(&stripe->lock);
	ary_index_copy(index, handle, out);
	ary_rwlock_unlock(&stripe->lock);
}

/* Makes room for KEY in the hash table and the arena, in addition to all earlier reservations. */
static bool ensure(struct ary_index *index, struct ary_bytes key, uint64_t hash)
{
	uint64_t units = index->reserved_units +
			 ary_arena_block_units(&index->arena, ary_blob_bytes(key.size));

	if (!index->bulk)
		units += ary_tree_insert_units(&index->tree, index->reserved_keys + 1);
	return ary_index_ensure_slot(index, ary_index_stripe_of(index, hash)) &&
	       ary_arena_ensure(&index->arena, units);
}

enum ary_status ary_index_reserve(struct ary_index *index, struct ary_bytes key, uint64_t hash)
{
	struct ary_stripe *stripe = ary_index_stripe_of(index, hash);

	ARY_CHECK(!index->bulk);
	if (!ensure(index, key, hash))
		return ARY_NO_MEMORY;
	if (stripe->reserved++ == 0) {
		stripe->next_reserved = index->reserved_stripes;
		index->reserved_stripes = stripe;
	}
	index->reserved_units += ary_arena_block_units(&index->arena, ary_blob_bytes(key.size));
	index->reserved_keys++;
	index->unused_keys++;
	return ARY_OK;
}

enum ary_status ary_index_reserve_timer(struct ary_index *index)
{
	if (!ary_expiry_queue_ensure(&index->expiry_queue, index->reserved_timers + 1))
		return ARY_NO_MEMORY;
	index->reserved_timers++;
	return ARY_OK;
}

void ary_index_unreserve(struct ary_index *index)
{
	if (index->reserved_keys == 0)
		return;
	index->reserved_keys = 0;
	index->reserved_units = 0;
	index->unused_keys = 0;
	index->reserved_timers = 0;
	for (struct ary_stripe *stripe = index->reserved_stripes; stripe != NULL;
	     stripe = stripe->next_reserved)
		stripe->reserved = 0;
	index->reserved_stripes = NULL;
	ary_arena_trim(&index->arena);
}

static void count_by(struct ary_index *index, uint64_t difference)
{
	atomic_fetch_add_explicit(&index->count, difference, memory_order_relaxed);
}

static void insert_into_stripe(struct ary_stripe *stripe, uint32_t handle, uint64_t hash)
{
	/* One slot must stay empty, or a search would never end. */
	ARY_CHECK(stripe->count + 1 < stripe->capacity);
	ary_stripe_fill(stripe, handle, hash);
	stripe->count++;
}

/* If ENTRY has a TTL, adds an expiry timer for it. HANDLE identifies the memory in the arena where
 * ENTRY was just stored. */
static void add_timer(struct ary_index *index, uint32_t handle, const struct ary_entry *entry)
{
	if (!entry->has_ttl)
		return;
	const struct ary_expiry_timer timer = {entry->expiry, entry->location.size};

	ary_blob_at(&index->arena, handle)->size =
		ary_expiry_queue_add(&index->expiry_queue, handle, &timer);
}

/* Inserts the key of PUT, which does not exist yet. The caller holds the tree's lock, except in a
 * bulk load. HINT points into an array of B+-tree insertion hints: to the hint for this key, which
 * LEFT more hints follow for later puts. Memory has been reserved, so nothing here can fail. */
static void insert(struct ary_index *index, const struct ary_index_put *put,
		   struct ary_tree_hint *hint, size_t left)
{
	uint32_t handle = ary_blob_create(&index->arena, put->key, &put->entry);
	struct ary_stripe *stripe = ary_index_stripe_of(index, put->hash);

	count_by(index, 1);
	add_timer(index, handle, &put->entry);
	if (index->bulk) {
		ary_bulk_keys_add(&index->gather, handle, put->key);
		/* No other thread uses the index yet, so a lock would only cost time. */
		insert_into_stripe(stripe, handle, put->hash);
		return;
	}
	ary_tree_insert_next(&index->tree, hint, left, handle);
	ary_rwlock_write(&stripe->lock);
	insert_into_stripe(stripe, handle, put->hash);
	ary_rwlock_unlock(&stripe->lock);
}

/* Writes ENTRY to BLOB, an entry that has a TTL. In such an entry, `size` holds the number of its
 * expiry timer. Leaves that number unchanged, and returns it. */
static uint32_t write_around_timer(struct ary_blob *blob, const struct ary_entry *entry)
{
	uint32_t number = blob->size;

	ary_blob_write(blob, entry);
	blob->size = number;
	return number;
}

/* Overwrites the index entry at HANDLE with `put->entry`. `put->old` must be a copy of the entry
 * that is overwritten. */
static void overwrite(struct ary_index *index, uint32_t handle, const struct ary_index_put *put)
{
	struct ary_stripe *stripe = ary_index_stripe_of(index, put->hash);
	struct ary_blob *blob = ary_blob_at(&index->arena, handle);

	ary_rwlock_write(&stripe->lock);
	if (put->old.has_ttl && put->entry.has_ttl) {
		const struct ary_expiry_timer timer = {put->entry.expiry, put->entry.location.size};

		ary_expiry_queue_set(&index->expiry_queue, write_around_timer(blob, &put->entry),
				     &timer);
	} else {
		if (put->old.has_ttl)
			ary_expiry_queue_remove(&index->expiry_queue, blob->size);
		ary_blob_write(blob, &put->entry);
		add_timer(index, handle, &put->entry);
	}
	ary_rwlock_unlock(&stripe->lock);
}

/* Inserts or overwrites the key of PUT. HINT[0] says where the key belongs in the B+-tree. HINT[1]
 * to HINT[LEFT] are the hints for later puts, which this insertion may invalidate. */
static enum ary_status put_one(struct ary_index *index, struct ary_index_put *put,
			       struct ary_tree_hint *hint, size_t left)
{
	uint32_t handle = find(index, put->key, put->hash);
	bool reserved = index->unused_keys > 0;

	if (handle == 0 && !reserved && !ensure(index, put->key, put->hash))
		return ARY_NO_MEMORY;
	if (put->entry.has_ttl && !ary_expiry_queue_ensure(&index->expiry_queue, 1))
		return ARY_NO_MEMORY;
	if (reserved)
		index->unused_keys--;
	put->had = handle != 0;
	if (put->had) {
		ary_index_copy(index, handle, &put->old);
		overwrite(index, handle, put);
	} else {
		insert(index, put, hint, left);
	}
	return ARY_OK;
}

/* For each key of PUTS that is not in the index yet, finds where it belongs in the B+-tree, and
 * stores that hint in HINTS_OUT. Returns whether any key is new. */
static bool find_hints(const struct ary_index *index, const struct ary_index_put *puts,
		       size_t count, struct ary_tree_hint *hints_out)
{
	struct ary_bytes keys[ARY_INDEX_PUTS_MAX] = {{0}};
	struct ary_tree_hint hint[ARY_INDEX_PUTS_MAX];
	size_t numbers[ARY_INDEX_PUTS_MAX];
	size_t new_count = 0;

	for (size_t i = 0; i < count; i++) {
		if (find(index, puts[i].key, puts[i].hash) != 0)
			continue;
		numbers[new_count] = i;
		keys[new_count++] = puts[i].key;
	}
	ary_tree_find_leaves(&index->tree, keys, new_count, hint);
	for (size_t i = 0; i < new_count; i++)
		hints_out[numbers[i]] = hint[i];
	return new_count > 0;
}

_Static_assert((int)ARY_INDEX_PUTS_MAX <= (int)ARY_TREE_BATCH_MAX,
	       "the tree finds the places of all puts at once");

enum ary_status ary_index_put_many(struct ary_index *index, struct ary_index_put *puts,
				   size_t count)
{
	struct ary_tree_hint hint[ARY_INDEX_PUTS_MAX] = {{0}};
	enum ary_status status = ARY_OK;

	ARY_CHECK(count <= ARY_INDEX_PUTS_MAX);
	for (size_t i = 0; i < count; i++)
		ary_index_prefetch(index, puts[i].hash);
	for (size_t i = 0; i < count; i++)
		prefetch_entry(index, puts[i].hash);
	bool grows = !index->bulk && find_hints(index, puts, count, hint);

	if (grows)
		ary_rwlock_write(&index->tree_lock);
	for (size_t i = 0; status == ARY_OK && i < count; i++)
		status = put_one(index, &puts[i], &hint[i], count - i - 1);
	if (grows)
		ary_rwlock_unlock(&index->tree_lock);
	return status;
}

enum ary_status ary_index_put(struct ary_index *index, struct ary_bytes key,
			      const struct ary_entry *entry, bool *had_out,
			      struct ary_entry *old_out)
{
	struct ary_index_put put = {
		.key = key,
		.hash = ary_index_hash(index, key),
		.entry = *entry,
	};
	enum ary_status status = ary_index_put_many(index, &put, 1);

	if (status != ARY_OK)
		return status;
	*had_out = put.had;
	if (put.had)
		*old_out = put.old;
	return ARY_OK;
}

/* Backward-shift deletion: empties the slot HOLE. Later keys of the probe sequence move into the
 * hole, unless that would put them before their home slot. So the table has no tombstones, and
 * removals do not make searches longer. */
static void remove_from_stripe(const struct ary_index *index, struct ary_stripe *stripe,
			       uint32_t hole)
{
	ARY_CHECK(hole < stripe->capacity);
	for (uint32_t slot = ary_stripe_after(hole, stripe->capacity); stripe->tags[slot] != 0;
	     slot = ary_stripe_after(slot, stripe->capacity)) {
		uint32_t home = ary_stripe_home(ary_index_hash_of(index, stripe->handles[slot]),
						stripe->capacity);
		bool stays = hole < slot ? hole < home && home <= slot
					 : hole < home || home <= slot;

		if (stays)
			continue;
		stripe->tags[hole] = stripe->tags[slot];
		stripe->handles[hole] = stripe->handles[slot];
		hole = slot;
	}
	stripe->tags[hole] = 0;
	stripe->count--;
}

bool ary_index_remove(struct ary_index *index, struct ary_bytes key, struct ary_entry *old_out)
{
	uint64_t hash = ary_index_hash(index, key);
	struct ary_stripe *stripe = ary_index_stripe_of(index, hash);
	uint32_t slot = find_slot(index, key, hash);

	if (slot == stripe->capacity)
		return false;
	uint32_t handle = stripe->handles[slot];

	ary_index_copy(index, handle, old_out);
	ary_rwlock_write(&index->tree_lock);
	ary_rwlock_write(&stripe->lock);
	remove_from_stripe(index, stripe, slot);
	ary_rwlock_unlock(&stripe->lock);
	if (index->bulk)
		ary_bulk_keys_drop(&index->gather);
	else
		ary_tree_remove(&index->tree, handle);
	ary_rwlock_unlock(&index->tree_lock);
	if (old_out->has_ttl)
		ary_expiry_queue_remove(&index->expiry_queue,
					ary_blob_at(&index->arena, handle)->size);
	ary_blob_destroy(&index->arena, handle);
	index->removed_units += ary_blob_bytes(key.size) / ARY_ARENA_UNIT_BYTES;
	count_by(index, UINT64_MAX);
	return true;
}

bool ary_index_relocate(struct ary_index *index, struct ary_bytes key, uint64_t seq,
			const struct ary_location *location)
{
	struct ary_entry entry;
	uint64_t hash = ary_index_hash(index, key);
	uint32_t handle = find(index, key, hash);

	if (handle == 0)
		return false;
	struct ary_stripe *stripe = ary_index_stripe_of(index, hash);
	struct ary_blob *blob = ary_blob_at(&index->arena, handle);

	ary_blob_read(blob, &entry);
	if (entry.seq != seq)
		return false;
	entry.location = *location;
	ary_rwlock_write(&stripe->lock);
	bool is_referenced = ary_blob_has_flag(blob, ARY_BLOB_REFERENCED);

	if (entry.has_ttl)
		ary_expiry_queue_set_size(&index->expiry_queue, write_around_timer(blob, &entry),
					  location->size);
	else
		ary_blob_write(blob, &entry);
	if (is_referenced)
		atomic_fetch_or(&blob->seq_and_flags, ARY_BLOB_REFERENCED);
	ary_rwlock_unlock(&stripe->lock);
	return true;
}

bool ary_index_swap_referenced(struct ary_index *index, struct ary_bytes key, bool is_referenced)
{
	uint64_t hash = ary_index_hash(index, key);
	struct ary_stripe *stripe = ary_index_stripe_of(index, hash);

	ary_rwlock_read(&stripe->lock);
	uint32_t handle = find(index, key, hash);
	struct ary_blob *blob = handle != 0 ? ary_blob_at(&index->arena, handle) : NULL;
	bool was_referenced = blob != NULL && ary_blob_has_flag(blob, ARY_BLOB_REFERENCED);

	/* The bit of a hot key is set already, so its readers write nothing to the entry. */
	if (blob != NULL && is_referenced && !was_referenced)
		atomic_fetch_or(&blob->seq_and_flags, ARY_BLOB_REFERENCED);
	else if (was_referenced && !is_referenced)
		atomic_fetch_and(&blob->seq_and_flags, ~(uint64_t)ARY_BLOB_REFERENCED);
	ary_rwlock_unlock(&stripe->lock);
	return was_referenced;
}

enum ary_ttl_state ary_index_expire(struct ary_index *index, struct ary_bytes key, uint64_t seq,
				    struct ary_instant now)
{
	uint64_t hash = ary_index_hash(index, key);
	struct ary_stripe *stripe = ary_index_stripe_of(index, hash);
	enum ary_ttl_state state = ARY_TTL_SUPERSEDED;

	ary_rwlock_read(&stripe->lock);
	uint32_t handle = find(index, key, hash);
	const struct ary_blob *blob = handle != 0 ? ary_blob_at(&index->arena, handle) : NULL;

	if (blob != NULL && ary_blob_seq(blob) == seq)
		state = ary_blob_has_timer(blob) && ary_expiry_queue_expire(&index->expiry_queue,
									    blob->size, now)
				? ARY_TTL_EXPIRED
				: ARY_TTL_LIVE;
	ary_rwlock_unlock(&stripe->lock);
	return state;
}

uint64_t ary_index_count(struct ary_index *index)
{
	return atomic_load_explicit(&index->count, memory_order_relaxed);
}

uint64_t ary_index_memory_bytes(struct ary_index *index)
{
	return sizeof(*index) + ary_arena_memory_bytes(&index->arena) +
	       atomic_load_explicit(&index->stripe_bytes, memory_order_relaxed);
}
