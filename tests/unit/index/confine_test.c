/* SPDX-License-Identifier: MIT */
/* Promise: near its limit, an index closes gaps that new keys cannot use. So the memory of deleted
 * keys serves keys of any length. */
/* Tier: asan */
#include <stdio.h>

#include "base/memory/memory.h"
#include "index/index.h"
#include "lib/test.h"

enum { MIB = 1 << 20, BYTES_MAX = 32 * MIB, SHORT = 400, LONG = 900 };

static struct ary_bytes key_of(unsigned number, int size)
{
	static char text[LONG + 1];

	snprintf(text, sizeof(text), "%-*u", size, number);
	return ary_bytes_of(text);
}

/* Adds keys of SIZE until the index needs BYTES_MAX. Returns their number. */
static unsigned fill(struct ary_index *index, int size)
{
	struct ary_entry entry = {.seq = 1}, old;
	unsigned count = 0;
	bool had;

	while (ary_index_usage(index).needed_bytes < BYTES_MAX) {
		assert_int_equal(ary_index_put(index, key_of(count++, size), &entry, &had, &old),
				 ARY_OK);
		ary_index_reclaim(index);
		assert_in_range(ary_index_usage(index).held_bytes, 0, BYTES_MAX + MIB + MIB / 16);
	}
	return count;
}

TEST(memory_of_deleted_short_keys_is_reused_for_long_keys)
{
	const struct ary_hash_secret secret = {0};
	struct ary_index *index = ary_index_create(&secret);
	struct ary_entry entry;

	ary_index_confine(index, BYTES_MAX + MIB, MIB);
	unsigned count = fill(index, SHORT);
	for (unsigned i = 0; i < count; i += 5)
		assert_true(ary_index_remove(index, key_of(i, SHORT), &entry));
	assert_true(fill(index, LONG) >= count / 5 * SHORT / LONG);
	for (unsigned i = 0; i < count; i++)
		assert_int_equal(ary_index_get(index, key_of(i, SHORT), &entry), i % 5 != 0);
	ary_index_destroy(index);
}

TEST(keys_expire_in_order_after_unused_timer_memory_is_reclaimed)
{
	enum { KEYS = 12000, KEPT = 1001 };
	const struct ary_hash_secret secret = {0};
	struct ary_index *index = ary_index_create(&secret);
	struct ary_expired expired;
	struct ary_entry old;
	bool had;

	ary_memory_set_limit(BYTES_MAX, 0);
	for (unsigned round = 0; round < 2; round++) {
		for (unsigned i = round * KEPT; i < KEYS; i++) {
			struct ary_entry entry = {.seq = i,
						  .has_ttl = true,
						  .expiry = {{i + 1, i + 1}}};

			assert_int_equal(ary_index_put(index, key_of(i, 8), &entry, &had, &old),
					 ARY_OK);
		}
		for (unsigned i = KEPT; round == 0 && i < KEYS; i++)
			assert_true(ary_index_remove(index, key_of(i, 8), &old));
		ary_index_reclaim(index);
	}
	for (unsigned i = 0; i < KEYS; i++) {
		assert_true(ary_index_take_expired(index, (struct ary_instant){{i + 1, i + 1}},
						   &expired));
		assert_int_equal(expired.seq, i);
	}
	ary_memory_set_limit(0, 0);
	ary_index_destroy(index);
}
