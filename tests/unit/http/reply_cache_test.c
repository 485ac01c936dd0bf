/* SPDX-License-Identifier: MIT */
/* Promise: a cached value is found only by its own seq. The cache stays within its size, also with
 * values that slow clients hold. A scan evicts no hot value. No claim is refused while a cache
 * has values. */
/* Tier: asan tsan */
#include "http/reply_cache.h"

#include <malloc.h>
#include <stdatomic.h>
#include <string.h>

#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "env/thread.h"
#include "lib/test.h"

enum { SIZE = 256 * 1024, DOCUMENT_BYTES = 16000, HEAD_BYTES = 1000, HOT_READS = 20 };

static struct ary_reply_cache *replies;
static uint64_t empty_bytes;
static _Atomic unsigned freed_heads;

static int setup(void **state)
{
	(void)state;
	replies = ary_reply_cache_create();
	ary_reply_cache_fit(replies, SIZE, 0);
	empty_bytes = ary_reply_cache_bytes(replies);
	freed_heads = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_pressure_set_system(NULL);
	ary_memory_set_limit(0, 0);
	ary_reply_cache_destroy(replies);
	return 0;
}

EACH(setup, teardown);

static void expect_intact(const struct ary_value *value, uint64_t seq, size_t size)
{
	assert_int_equal(value->seq, seq);
	assert_int_equal(value->value.size, size);
	assert_int_equal(value->value.data[0], (uint8_t)seq);
	assert_int_equal(value->value.data[size - 1], (uint8_t)seq);
}

/* Does what a GET does for the value with SEQ, which has SIZE bytes. Returns whether it hit. */
static bool get(uint64_t seq, size_t size)
{
	static uint8_t bytes[SIZE];
	struct ary_reply_cache_lookup lookup = {0};
	const struct ary_value *cached = ary_reply_cache_find(replies, seq, &lookup);
	const struct ary_value value = {.value = {bytes, size}, .size = size, .seq = seq};

	if (cached != NULL)
		expect_intact(cached, seq, size);
	bytes[0] = bytes[size - 1] = (uint8_t)seq;
	ary_reply_cache_offer(replies, &lookup, &value);
	ary_reply_cache_unref(&lookup);
	/* cppcheck-suppress knownConditionTrueFalse ; it thinks that expect_intact never returns */
	return cached != NULL;
}

/* Reads COUNT values from FIRST on. Returns the hits. */
static unsigned get_all(uint64_t first, unsigned count, size_t size)
{
	unsigned hits = 0;

	for (uint64_t seq = first; seq < first + count; seq++)
		hits += get(seq, size);
	return hits;
}

static void heat(uint64_t first, unsigned count, size_t size)
{
	for (int i = 0; i < HOT_READS; i++)
		(void)get_all(first, count, size);
}

static void count_freed(void *context)
{
	(void)context;
	freed_heads++;
}

static struct MHD_Response *put_head(const struct ary_reply_cache_lookup *lookup, uint32_t variant,
				     uint32_t bytes)
{
	static char body[] = "x";
	struct MHD_Response *made =
		MHD_create_response_from_buffer_with_free_callback_cls(1, body, count_freed, NULL);

	assert_non_null(made);
	ary_reply_cache_put_head(lookup, (struct ary_reply_cache_head){made, variant, bytes});
	return made;
}

TEST(value_is_cached_on_its_second_read_and_found_only_by_its_seq)
{
	assert_false(get(3, 10));
	assert_false(get(3, 10));
	assert_true(get(3, 10));
	for (unsigned bit = 0; bit < 62; bit++)
		assert_false(get(3 + (UINT64_C(1) << bit), 10));
}

TEST(cached_value_is_a_copy_with_all_attributes)
{
	char text[] = "valuetypegzipmetadigesttoken";
	const uint8_t *at = (const uint8_t *)text;
	const struct ary_value value = {
		.value = {at, 5},
		.size = 5,
		.seq = 7,
		.time_ms = 8,
		.by = {at + 23, 5},
		.attributes = {.type = {at + 5, 4},
			       .encoding = {at + 9, 4},
			       .meta = {at + 13, 4},
			       .sha256 = {at + 17, 6},
			       .expires_ms = 9},
	};
	struct ary_reply_cache_lookup lookup = {0};

	assert_null(ary_reply_cache_find(replies, 7, &lookup));
	assert_null(ary_reply_cache_find(replies, 7, &lookup));
	ary_reply_cache_offer(replies, &lookup, &value);
	memset(text, 0, sizeof(text));
	const struct ary_value *cached = ary_reply_cache_find(replies, 7, &lookup);

	assert_true(ary_bytes_equal(cached->value, ary_bytes_of("value")));
	assert_true(ary_bytes_equal(cached->attributes.type, ary_bytes_of("type")));
	assert_true(ary_bytes_equal(cached->attributes.encoding, ary_bytes_of("gzip")));
	assert_true(ary_bytes_equal(cached->attributes.meta, ary_bytes_of("meta")));
	assert_true(ary_bytes_equal(cached->attributes.sha256, ary_bytes_of("digest")));
	assert_true(ary_bytes_equal(cached->by, ary_bytes_of("token")));
	assert_int_equal(cached->time_ms, 8);
	assert_int_equal(cached->attributes.expires_ms, 9);
	assert_ptr_equal(ary_reply_cache_value(&lookup, 7), cached);
	assert_null(ary_reply_cache_value(&lookup, 8));
	ary_reply_cache_unref(&lookup);
}

TEST(concurrent_misses_cache_a_value_once)
{
	const struct ary_value value = {.value = ary_bytes_of("v"), .size = 1, .seq = 7};
	struct ary_reply_cache_lookup lookup = {0};

	for (int i = 0; i < 3; i++)
		assert_null(ary_reply_cache_find(replies, 7, &lookup));
	ary_reply_cache_offer(replies, &lookup, &value);
	uint64_t bytes = ary_reply_cache_bytes(replies);

	ary_reply_cache_offer(replies, &lookup, &value);
	assert_int_equal(ary_reply_cache_bytes(replies), bytes);
}

TEST(cache_holds_as_many_values_as_their_bytes_allow)
{
	heat(1, 400, 100);
	assert_int_equal(get_all(1, 400, 100), 400);
	heat(1000, 100, DOCUMENT_BYTES);
	assert_in_range(get_all(1000, 100, DOCUMENT_BYTES), 1, SIZE / DOCUMENT_BYTES);
	assert_in_range(ary_reply_cache_bytes(replies), SIZE - 2 * DOCUMENT_BYTES, SIZE);
}

TEST(value_above_an_eighth_of_the_size_is_not_cached)
{
	heat(1, 1, SIZE / 8);
	assert_false(get(1, SIZE / 8));
	assert_int_equal(ary_reply_cache_bytes(replies), empty_bytes);
}

TEST(values_of_one_slot_that_are_read_in_turns_are_all_cached)
{
	unsigned hits = 0;

	for (int round = 0; round < HOT_READS; round++) {
		hits = 0;
		for (uint64_t i = 1; i <= 3; i++)
			hits += get(i << 20, 10);
	}
	assert_int_equal(hits, 3);
}

/* A client may ask for each key more than once, such as with HEAD and then GET. */
TEST(scan_that_reads_each_value_three_times_evicts_no_hot_value)
{
	heat(1, 10, DOCUMENT_BYTES);
	for (uint64_t seq = 100; seq < 5000; seq++)
		for (int i = 0; i < 3; i++)
			(void)get(seq, DOCUMENT_BYTES);
	assert_int_equal(get_all(1, 10, DOCUMENT_BYTES), 10);
}

TEST(scan_that_is_repeated_for_long_evicts_no_hot_value)
{
	for (uint64_t round = 0; round < 50; round++) {
		ary_reply_cache_fit(replies, SIZE, round * ARY_REPLY_CACHE_HALF_LIFE_MS);
		heat(1, 15, DOCUMENT_BYTES);
		for (int i = 0; i < 3; i++)
			(void)get_all(20, 100, DOCUMENT_BYTES);
		assert_int_equal(get_all(1, 15, DOCUMENT_BYTES), 15);
	}
}

TEST(new_hot_values_replace_those_that_are_no_longer_read)
{
	heat(1, 15, DOCUMENT_BYTES);
	heat(50, 15, DOCUMENT_BYTES);
	assert_int_equal(get_all(50, 15, DOCUMENT_BYTES), 15);
}

TEST(unread_values_are_freed_after_four_half_lives_and_read_ones_stay)
{
	heat(1, 10, DOCUMENT_BYTES);
	for (uint64_t ms = 0; ms <= 4 * ARY_REPLY_CACHE_HALF_LIFE_MS; ms += 250) {
		ary_reply_cache_fit(replies, SIZE, ms);
		assert_true(get(1, DOCUMENT_BYTES));
	}
	assert_in_range(ary_reply_cache_bytes(replies) - empty_bytes, DOCUMENT_BYTES,
			2 * DOCUMENT_BYTES - 1);
}

TEST(smaller_size_evicts_only_the_excess_and_size_0_frees_all)
{
	ary_reply_cache_fit(replies, SIZE + SIZE / 2, 0);
	heat(1, 20, DOCUMENT_BYTES);
	ary_reply_cache_fit(replies, SIZE, 0);
	assert_in_range(ary_reply_cache_bytes(replies), SIZE - 2 * DOCUMENT_BYTES, SIZE);
	ary_reply_cache_fit(replies, 0, 0);
	heat(1, 1, 10);
	assert_int_equal(ary_reply_cache_bytes(replies), 0);
}

TEST(values_that_slow_clients_hold_stay_intact_and_charged_after_their_eviction)
{
	enum { HELD = 15 };
	struct ary_reply_cache_lookup lookups[HELD] = {0};

	heat(1, HELD, DOCUMENT_BYTES);
	for (unsigned i = 0; i < HELD; i++)
		assert_non_null(ary_reply_cache_find(replies, i + 1, &lookups[i]));
	ary_reply_cache_fit(replies, 0, 0);
	ary_reply_cache_fit(replies, SIZE, 0);
	heat(50, HELD, DOCUMENT_BYTES);
	assert_int_equal(get_all(50, HELD, DOCUMENT_BYTES), 0);
	assert_in_range(ary_reply_cache_bytes(replies), HELD * DOCUMENT_BYTES, SIZE);
	for (unsigned i = 0; i < HELD; i++) {
		expect_intact(ary_reply_cache_value(&lookups[i], i + 1), i + 1, DOCUMENT_BYTES);
		ary_reply_cache_unref(&lookups[i]);
	}
	assert_int_equal(ary_reply_cache_bytes(replies), empty_bytes);
}

TEST(head_is_found_only_by_its_variant_and_is_charged_until_it_is_freed)
{
	struct ary_reply_cache_lookup lookup = {0};

	heat(1, 1, 10);
	uint64_t before = ary_reply_cache_bytes(replies);

	assert_non_null(ary_reply_cache_find(replies, 1, &lookup));
	for (uint32_t variant = 1; variant <= 8; variant++) {
		assert_null(ary_reply_cache_find_head(&lookup, variant));
		struct MHD_Response *made = put_head(&lookup, variant, HEAD_BYTES);

		assert_ptr_equal(ary_reply_cache_find_head(&lookup, variant), made);
	}
	assert_int_equal(ary_reply_cache_bytes(replies), before + (8 - freed_heads) * HEAD_BYTES);
	(void)put_head(&lookup, 9, ARY_REPLY_CACHE_HEAD_BYTES_MAX + 1);
	assert_null(ary_reply_cache_find_head(&lookup, 9));
	ary_reply_cache_fit(replies, 0, 0);
	(void)put_head(&lookup, 10, HEAD_BYTES);
	assert_null(ary_reply_cache_find_head(&lookup, 10));
	ary_reply_cache_unref(&lookup);
	assert_int_equal(freed_heads, 10);
}

/* ---- Memory pressure ---- */

/* The process has room for the cache's size, and nothing else. */
static uint64_t resident_bytes(void)
{
	return ary_memory_resident_max() - SIZE + ary_reply_cache_bytes(replies);
}

static void trim(void)
{
}

static void limit_memory(void)
{
	static const struct ary_pressure_system system = {resident_bytes, malloc_usable_size, trim,
							  ary_thread_sleep};

	ary_memory_set_limit(UINT64_C(64) << 20, 0);
	ary_pressure_set_system(&system);
}

static bool is_granted(uint64_t bytes)
{
	if (!ary_pressure_claim(bytes, ARY_CLAIM_AT_ONCE))
		return false;
	ary_pressure_end_claim(bytes);
	return true;
}

TEST(claim_without_room_empties_the_cache_until_its_next_fit_and_is_granted)
{
	limit_memory();
	heat(1, 10, DOCUMENT_BYTES);
	assert_true(is_granted(DOCUMENT_BYTES));
	assert_int_equal(get_all(1, 10, DOCUMENT_BYTES), 10);
	assert_true(is_granted(SIZE - empty_bytes));
	heat(1, 10, DOCUMENT_BYTES);
	assert_int_equal(ary_reply_cache_bytes(replies), empty_bytes);
	ary_reply_cache_fit(replies, SIZE, 0);
	heat(1, 10, DOCUMENT_BYTES);
	assert_int_equal(get_all(1, 10, DOCUMENT_BYTES), 10);
}

static atomic_bool stops;
static _Atomic unsigned claims;

static void claim_until_stopped(void *context)
{
	(void)context;
	for (; !stops; claims++)
		(void)is_granted(SIZE);
}

TEST(cache_that_another_thread_empties_returns_only_intact_values)
{
	struct ary_thread thread;

	limit_memory();
	assert_int_equal(ary_thread_start(&thread, "claims", claim_until_stopped, NULL, NULL),
			 ARY_OK);
	for (unsigned round = 0; round < 2000 || claims < 2000; round++) {
		struct ary_reply_cache_lookup lookup = {0};

		ary_reply_cache_fit(replies, SIZE, round);
		heat(1, 2, 100);
		if (ary_reply_cache_find(replies, 1, &lookup) != NULL)
			(void)put_head(&lookup, round + 1, HEAD_BYTES);
		ary_reply_cache_unref(&lookup);
	}
	stops = true;
	ary_thread_join(&thread);
}
