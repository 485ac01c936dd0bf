/* SPDX-License-Identifier: MIT */
/* Promise: no change of the index rehashes more than a small part of its keys. */
/* Tier: asan */
#include "index/index_private.h"
#include "index_support.h"
#include "lib/test.h"

enum { KEYS = 200000, GROUP = 100, REHASHED_MAX = KEYS / 100 };

static uint32_t capacities[ARY_INDEX_STRIPES];

/* Returns the keys of the stripes that were resized since the last call. */
static uint64_t count_rehashed(const struct ary_index *index)
{
	uint64_t keys = 0;

	for (unsigned i = 0; i < ARY_INDEX_STRIPES; i++) {
		keys += capacities[i] != index->stripes[i].capacity ? index->stripes[i].count : 0;
		capacities[i] = index->stripes[i].capacity;
	}
	return keys;
}

static struct ary_bytes key_of(const uint64_t *number)
{
	return (struct ary_bytes){(const uint8_t *)number, sizeof(*number)};
}

TEST(hash_table_stripe_does_not_shrink_below_its_minimum_size)
{
	const struct ary_hash_secret secret = fixed_secret();
	struct ary_index *index = ary_index_create(&secret);
	struct ary_entry entry = {.seq = 1}, old;
	const uint64_t number = 1;
	bool had;

	assert_int_equal(ary_index_put(index, key_of(&number), &entry, &had, &old), ARY_OK);
	uint64_t bytes = index->stripe_bytes;

	assert_true(ary_index_remove(index, key_of(&number), &old));
	ary_index_shrink_stripes(index, 1, UINT64_MAX);
	assert_int_equal(index->stripe_bytes, bytes);
	ary_index_destroy(index);
}

TEST(hash_table_grows_and_shrinks_with_bounded_rehashing_per_step)
{
	const struct ary_hash_secret secret = fixed_secret();
	struct ary_index *index = ary_index_create(&secret);
	struct ary_entry entry = {.seq = 1}, old;
	bool had;

	for (uint64_t i = 1; i <= KEYS; i++) {
		assert_int_equal(ary_index_put(index, key_of(&i), &entry, &had, &old), ARY_OK);
		if (i % GROUP == 0)
			assert_in_range(count_rehashed(index), 0, REHASHED_MAX);
	}
	uint64_t bytes = index->stripe_bytes;

	/* The first reclaim after this finds that every stripe is too large. */
	for (uint64_t i = 1; i <= KEYS * 2 / 3; i++)
		assert_true(ary_index_remove(index, key_of(&i), &old));
	index->removed_units = 0;
	for (uint64_t i = KEYS * 2 / 3 + 1; i <= KEYS * 3 / 4; i++) {
		assert_true(ary_index_remove(index, key_of(&i), &old));
		ary_index_reclaim(index);
		if (i % GROUP == 0)
			assert_in_range(count_rehashed(index), 0, REHASHED_MAX);
	}
	assert_in_range(index->stripe_bytes, 0, bytes / 2);
	ary_index_destroy(index);
}
