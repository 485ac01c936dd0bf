/* SPDX-License-Identifier: MIT */
/* Promise: the count of a range is exact after any puts and removals, although the tree caches the
 * sizes of its subtrees. */
/* Tier: asan */
#include <stdlib.h>

#include "index/index.h"
#include "index_support.h"
#include "lib/test.h"

/* Enough keys for three levels of inner nodes. */
enum { UNIVERSE = 40000, KEY_BYTES = 3, STEPS = 6000, RUN = 48 };

struct model {
	uint8_t keys[UNIVERSE][KEY_BYTES]; /* sorted */
	bool present[UNIVERSE];
	struct random random;
	struct ary_index *index;
};

static struct ary_bytes key_of(const struct model *model, size_t number)
{
	return (struct ary_bytes){model->keys[number % UNIVERSE], KEY_BYTES};
}

/* Puts ARY_INDEX_PUTS_MAX keys from number FIRST on: at once, or one by one. */
static void put(struct model *model, size_t first)
{
	struct ary_index_put puts[ARY_INDEX_PUTS_MAX];
	bool is_at_once = random_below(&model->random, 2) == 0;

	for (size_t i = 0; i < ARY_INDEX_PUTS_MAX; i++) {
		struct ary_index_put *one = &puts[i];

		*one = (struct ary_index_put){.key = key_of(model, first + i), .entry.seq = 1};
		one->hash = ary_index_hash(model->index, one->key);
		model->present[(first + i) % UNIVERSE] = true;
		if (!is_at_once)
			assert_int_equal(ary_index_put(model->index, one->key, &one->entry,
						       &one->had, &one->old),
					 ARY_OK);
	}
	if (is_at_once)
		assert_int_equal(ary_index_put_many(model->index, puts, ARY_INDEX_PUTS_MAX),
				 ARY_OK);
}

static void drop(struct model *model, size_t first)
{
	struct ary_entry old;

	for (size_t i = first; i < first + RUN; i++) {
		(void)ary_index_remove(model->index, key_of(model, i), &old);
		model->present[i % UNIVERSE] = false;
	}
}

/* Counts the keys from number FIRST up to number END. The outermost bounds are left open. */
static void expect_count(struct model *model, size_t first, size_t end)
{
	const struct ary_bytes open = {NULL, 0};
	size_t expected = 0;

	for (size_t i = first; i < end; i++)
		expected += model->present[i];
	assert_int_equal(ary_index_count_range(model->index,
					       first > 0 ? key_of(model, first) : open,
					       end < UNIVERSE ? key_of(model, end) : open),
			 expected);
}

TEST(range_counts_stay_exact_while_the_tree_grows_and_shrinks)
{
	struct ary_hash_secret secret = fixed_secret();
	struct model *model = calloc(1, sizeof(*model));

	assert_non_null(model);
	model->random.state = 1;
	model->index = ary_index_create(&secret);
	for (size_t i = 0; i < UNIVERSE; i++)
		memcpy(model->keys[i], (uint8_t[]){'k', (uint8_t)(i >> 8), (uint8_t)i}, KEY_BYTES);
	expect_count(model, 0, UNIVERSE);
	for (unsigned step = 0; step < 2 * STEPS; step++) {
		size_t at = random_below(&model->random, UNIVERSE);
		size_t length = 1 + random_below(&model->random, step % 16 == 0 ? UNIVERSE : 1000);

		if (random_below(&model->random, 20) < (step < STEPS ? 19 : 1))
			put(model, at);
		else
			drop(model, at);
		assert_int_equal(ary_index_count_range(model->index, ary_bytes_of(""),
						       ary_bytes_of("")),
				 ary_index_count(model->index));
		at = random_below(&model->random, UNIVERSE);
		expect_count(model, at, at + length < UNIVERSE ? at + length : UNIVERSE);
	}
	ary_index_destroy(model->index);
	free(model);
}
