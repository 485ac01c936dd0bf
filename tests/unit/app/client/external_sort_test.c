/* SPDX-License-Identifier: MIT */
/* Promise: an external sort gives the last value of each key, in key order, whether or not the keys
 * fit into the memory of jobs. It holds no more than that memory. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "app/client/external_sort.h"
#include "base/memory/memory.h"
#include "lib/test.h"

enum { KEYS = 3001, ROUNDS = 3, KEY_BYTES_MAX = 4000 };

struct value {
	unsigned key;
	unsigned round;
};

/* Some keys are longer than the window of a run. */
static void add(struct ary_external_sort *sort, struct value value)
{
	static char text[KEY_BYTES_MAX];
	const struct ary_bytes key = {(const uint8_t *)text, 8 + value.key};

	snprintf(text, sizeof(text), "%08u", value.key);
	assert_int_equal(ary_external_sort_add(sort, key, &value, NULL), ARY_OK);
	assert_true(sort->records.size <= KEY_BYTES_MAX ||
		    sort->records.size - KEY_BYTES_MAX <=
			    ary_memory_fit(ARY_MEMORY_EXPORT_SORT, ARY_EXTERNAL_SORT_BYTES));
}

static enum ary_status expect_next(void *context, const void *bytes)
{
	unsigned *count = context;
	struct value value;

	memcpy(&value, bytes, sizeof(value));
	assert_int_equal(value.key, *count);
	assert_int_equal(value.round, ROUNDS - 1);
	++*count;
	return ARY_OK;
}

TEST(sort_yields_the_last_value_per_key_in_order_in_memory_or_from_disk)
{
	static const uint64_t limits[] = {1 << 20, 0};
	struct ary_external_sort sort = {.value_bytes = sizeof(struct value)};

	for (size_t i = 0; i < sizeof(limits) / sizeof(limits[0]); i++) {
		unsigned count = 0;

		ary_memory_set_limit(limits[i], 0);
		for (unsigned n = 0; n < ROUNDS * KEYS; n++)
			add(&sort, (struct value){n * 1237 % KEYS, n / KEYS});
		assert_int_equal(sort.has_file, limits[i] > 0);
		assert_int_equal(ary_external_sort_visit(&sort, expect_next, &count, NULL), ARY_OK);
		assert_int_equal(count, KEYS);
		ary_external_sort_release(&sort);
	}
}

TEST(sort_without_a_memory_limit_goes_to_disk_beyond_16_mib)
{
	static const uint8_t key[1024];
	struct ary_external_sort sort = {.value_bytes = 1};
	size_t count = 0;

	ary_memory_set_limit(0, 0);
	for (; !sort.has_file && count < 20000; count++)
		assert_int_equal(ary_external_sort_add(&sort, (struct ary_bytes){key, sizeof(key)},
						       key, NULL),
				 ARY_OK);
	assert_in_range(count, 15 * 1024, 16 * 1024);
	ary_external_sort_release(&sort);
}
