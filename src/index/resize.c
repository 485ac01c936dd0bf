/* SPDX-License-Identifier: MIT */
/* Grows and shrinks the hash table, one stripe at a time. Only for the writer thread. */
#include <stdlib.h>

#include "base/alloc.h"
#include "index/index_private.h"

enum {
	CAPACITY_MIN = 11,
	/* Extra free slots in each stripe, however many keys it has. */
	SPARE_SLOTS = 4,
	PREFETCH_SLOTS = 16,
};

static void rehash(const struct ary_index *index, const struct ary_stripe *from,
		   struct ary_stripe *to)
{
	for (uint32_t slot = 0; slot < from->capacity; slot++) {
		uint32_t ahead = slot + PREFETCH_SLOTS;

		if (ahead < from->capacity && from->tags[ahead] != 0)
			__builtin_prefetch(ary_blob_at(&index->arena, from->handles[ahead]));
		if (from->tags[slot] != 0)
			ary_stripe_fill(to, from->handles[slot],
					ary_index_hash_of(index, from->handles[slot]));
	}
}

/* Rehashes STRIPE into CAPACITY slots, which must be more than it has keys. False: out of memory,
 * nothing changed. Only the writer changes a stripe. So it can rehash into the new slots while
 * readers still use the old ones, and takes the lock only to swap them. */
static bool resize(struct ary_index *index, struct ary_stripe *stripe, uint32_t capacity)
{
	struct ary_stripe other = {.capacity = capacity};

	other.handles = ary_try_alloc_zeroed((size_t)capacity * ARY_STRIPE_SLOT_BYTES);
	if (other.handles == NULL)
		return false;
	other.tags = (uint8_t *)(other.handles + capacity);
	rehash(index, stripe, &other);

	uint32_t *old = stripe->handles;
	uint64_t old_bytes = (uint64_t)stripe->capacity * ARY_STRIPE_SLOT_BYTES;

	ary_rwlock_write(&stripe->lock);
	stripe->handles = other.handles;
	stripe->tags = other.tags;
	stripe->capacity = capacity;
	ary_rwlock_unlock(&stripe->lock);
	/* If the stripe shrinks, the difference wraps around, and the unsigned sum is still
	 * right. */
	atomic_fetch_add_explicit(&index->stripe_bytes,
				  (uint64_t)capacity * ARY_STRIPE_SLOT_BYTES - old_bytes,
				  memory_order_relaxed);
	free(old);
	return true;
}

bool ary_index_ensure_slot(struct ary_index *index, struct ary_stripe *stripe)
{
	uint64_t wanted = (uint64_t)stripe->count + stripe->reserved + 1;
	uint64_t capacity = stripe->capacity;

	if (wanted * 5 <= capacity * 4)
		return true;
	/* All stripes grow at about the same time. Near the limit, there is no room for a half. */
	capacity += capacity / (ary_index_is_near_limit(index) ? 8 : 2);
	if (capacity < CAPACITY_MIN)
		capacity = CAPACITY_MIN;
	if (capacity * 4 < wanted * 5)
		capacity = wanted * 5 / 4 + 1;
	return capacity <= UINT32_MAX && resize(index, stripe, (uint32_t)capacity);
}

void ary_index_expect_keys(struct ary_index *index, uint64_t keys)
{
	uint64_t each = keys / ARY_INDEX_STRIPES;
	/* Add a sixteenth, because some stripes get more keys than others. These stripes would
	 * otherwise need a rehash shortly before the bulk load ends. */
	uint64_t capacity = (each + each / 16) * 5 / 4 + SPARE_SLOTS;

	/* A small index leaves most stripes without slots. */
	if (capacity < CAPACITY_MIN || capacity > UINT32_MAX)
		return;
	for (unsigned i = 0; i < ARY_INDEX_STRIPES; i++) {
		if (!resize(index, &index->stripes[i], (uint32_t)capacity))
			return;
	}
}

void ary_index_shrink_stripes(struct ary_index *index, uint32_t slots_per_key, uint64_t keys_max)
{
	/* Near the limit, a stripe gets hardly more than the 125 slots that 100 keys need. */
	uint64_t percent = ary_index_is_near_limit(index) ? 127 : 150;
	uint64_t keys = 0;

	for (unsigned i = 0; i < ARY_INDEX_STRIPES && keys < keys_max; i++) {
		struct ary_stripe *stripe =
			&index->stripes[index->shrink_next++ % ARY_INDEX_STRIPES];
		uint32_t needed = (uint32_t)(stripe->count * percent / 100) + SPARE_SLOTS;

		if (needed < CAPACITY_MIN)
			needed = CAPACITY_MIN;
		if (stripe->capacity / slots_per_key <= stripe->count || needed >= stripe->capacity)
			continue;
		if (!resize(index, stripe, needed))
			return;
		keys += stripe->count;
	}
}
