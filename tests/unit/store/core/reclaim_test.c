/* SPDX-License-Identifier: MIT */
/* Promise: a store returns the memory of deleted keys while it runs, and does not keep it after it
 * has replayed the deletions at a start. */
/* Tier: tsan */
#include <stdio.h>

#include "lib/store/fixture.h"
#include "lib/test.h"

enum { KEYS = 12000, KEY_BYTES = 1000, STRIDE = 50 };

EACH(store_test_setup, store_test_teardown);

/* Returns borrowed until the next call. */
static const char *key_of(int number)
{
	static char key[KEY_BYTES + 1];

	(void)snprintf(key, sizeof(key), "%-*d", KEY_BYTES, number);
	return key;
}

static void expect_survivors(struct store_test *test, uint64_t index_bytes_max)
{
	assert_in_range(store_test_stats(test).index_bytes, 0, index_bytes_max);
	for (int i = 0; i < KEYS; i += STRIDE)
		store_test_expect(test, key_of(i), "v");
}

TEST(memory_follows_the_keys_that_exist)
{
	struct store_test *test = *state;

	test->options.durability = ARY_DURABILITY_NEVER;
	store_test_open(test);
	for (int i = 0; i < KEYS; i++)
		store_test_set(test, key_of(i), "v");
	uint64_t full_bytes = store_test_stats(test).index_bytes;

	for (int i = 0; i < KEYS; i++) {
		if (i % STRIDE != 0)
			store_test_remove(test, key_of(i));
	}
	expect_survivors(test, full_bytes * 2 / 3);
	store_test_reopen(test);
	expect_survivors(test, full_bytes * 2 / 3);
}
