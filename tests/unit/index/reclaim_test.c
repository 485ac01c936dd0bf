/* SPDX-License-Identifier: MIT */
/* Promise: an index's memory is proportional to its live keys, whichever keys it had before.
 * Relocating entries, nodes and timers to reclaim memory changes no result. */
/* Tier: asan */
#include "index/arena.h"
#include "index/expiry_queue.h"
#include "lib/test.h"
#include "reclaim_support.h"

EACH(setup, teardown);

static void change_lengths(void)
{
	for (size_t length = 0; length < LENGTHS; length++) {
		fill(size_of(length));
		expect_small();
		thin_out();
		expect_small();
	}
}

TEST(memory_of_removed_keys_is_reused_for_longer_keys)
{
	change_lengths();
	check_and_expire();
}

TEST(bulk_load_reuses_the_memory_of_removed_keys)
{
	ary_index_bulk_begin(model->index, 0);
	change_lengths();
	assert_int_equal(ary_index_bulk_end(model->index), ARY_OK);
	check_and_expire();
}

TEST(reclaim_that_ran_out_of_memory_succeeds_later)
{
	fill(0);
	ary_alloc_fail_at(1, 1);
	thin_out();
	ary_alloc_fail_at(0, 0);
	check_and_expire();
	ary_index_reclaim(model->index);
	expect_small();
	model_check(model, model->index);
}

TEST(index_does_not_shrink_while_a_put_has_memory_reserved_or_a_key_is_being_expired)
{
	struct ary_expired expired;

	fill(0);
	assert_int_equal(reserve(model->index, model->keys[0].key), ARY_OK);
	uint64_t bytes = ary_index_memory_bytes(model->index);

	thin_out();
	assert_int_equal(ary_index_memory_bytes(model->index), bytes);
	ary_index_unreserve(model->index);
	bytes = ary_index_memory_bytes(model->index);
	assert_true(ary_index_take_expired(model->index, NEVER, &expired));
	ary_index_reclaim(model->index);
	assert_int_equal(ary_index_memory_bytes(model->index), bytes);
	ary_expiry_queue_put_back(ary_index_expiry_queue(model->index), expired.timer);
	ary_index_reclaim(model->index);
	expect_small();
}

TEST(hash_table_and_timers_shrink_after_mass_removal)
{
	enum { MANY = 250000, STRIDE = 100, SLACK_BYTES = 320 * 1024 };
	struct ary_expiry_queue *queue = ary_index_expiry_queue(model->index);
	struct ary_expired expired;
	struct ary_entry old;
	bool had;

	for (uint64_t i = 1; i <= MANY; i++) {
		const struct ary_entry entry = {.seq = i, .has_ttl = true, .expiry = {{i, i}}};
		const struct ary_bytes key = {(const uint8_t *)&i, sizeof(i)};

		assert_int_equal(ary_index_put(model->index, key, &entry, &had, &old), ARY_OK);
	}
	for (uint64_t i = 1; i <= MANY; i++) {
		const struct ary_bytes key = {(const uint8_t *)&i, sizeof(i)};

		if (i % STRIDE != 0)
			assert_true(ary_index_remove(model->index, key, &old));
		else
			ary_index_reclaim(model->index);
	}
	/* Whatever is not a whole chunk is the hash table, or has a fixed size. */
	assert_in_range(ary_index_memory_bytes(model->index) % ARY_ARENA_CHUNK_BYTES, 0,
			SLACK_BYTES);
	assert_in_range(ary_expiry_queue_memory_bytes(queue), 0,
			ARY_ARENA_CHUNK_BYTES + SLACK_BYTES);
	expect_small();
	for (uint64_t i = STRIDE; i <= MANY; i += STRIDE) {
		assert_true(ary_index_take_expired(model->index, NEVER, &expired));
		assert_int_equal(expired.seq, i);
		assert_true(ary_index_remove(model->index, expired.key, &old));
	}
	assert_int_equal(ary_index_count(model->index), 0);
}
