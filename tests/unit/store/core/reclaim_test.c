/* SPDX-License-Identifier: MIT */
/* Promise: a store returns the memory of deleted keys while it runs, and does not keep it after it
 * has replayed the deletions at a start. */
/* Tier: tsan_soak */
#include <stdio.h>

#include "lib/cluster/node.h"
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

static void remove_most(struct store_test *test)
{
	for (int i = 0; i < KEYS; i++) {
		if (i % STRIDE != 0)
			store_test_remove(test, key_of(i));
	}
}

static void expect_survivors(struct store_test *test, uint64_t index_bytes_max)
{
	assert_in_range(store_test_stats(test).index_bytes, 0, index_bytes_max);
	for (int i = 0; i < KEYS; i += STRIDE)
		store_test_expect(test, key_of(i), "v");
}

TEST(index_memory_shrinks_after_deletes)
{
	struct store_test *test = *state;

	test->options.durability = ARY_DURABILITY_NEVER;
	store_test_open(test);
	for (int i = 0; i < KEYS; i++)
		store_test_set(test, key_of(i), "v");
	uint64_t full_bytes = store_test_stats(test).index_bytes;

	remove_most(test);
	expect_survivors(test, full_bytes * 2 / 3);
	store_test_reopen(test);
	expect_survivors(test, full_bytes * 2 / 3);
}

TEST(index_memory_shrinks_after_deletes_on_a_follower)
{
	static struct node leader;
	static struct node follower;

	node_begin(&leader);
	node_begin(&follower);
	node_open(&leader);
	store_test_close(&leader.test);
	node_copy(&leader, &follower);
	node_open(&leader);
	node_open(&follower);
	node_become_leader(&leader, 2);
	for (int i = 0; i < KEYS; i++)
		store_test_set(&leader.test, key_of(i), "v");
	node_deliver(&leader, &follower);
	node_commit(&follower, UINT64_MAX);
	uint64_t full_bytes = store_test_stats(&follower.test).index_bytes;

	remove_most(&leader.test);
	node_deliver(&leader, &follower);
	node_commit(&follower, UINT64_MAX);
	expect_survivors(&follower.test, full_bytes * 2 / 3);
	node_end(&leader);
	node_end(&follower);
}
