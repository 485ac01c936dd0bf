/* SPDX-License-Identifier: MIT */
/* Promise: tests can make exactly the N-th allocation fail, or all from the N-th on. */
/* Tier: asan */
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "lib/test.h"

static int try_once(void)
{
	void *pointer = ary_try_alloc(10);
	int got = pointer != NULL;

	free(pointer);
	return got;
}

TEST(infallible_alloc_returns_zeroed_memory)
{
	static const uint8_t zeroes[4096];
	uint8_t *bytes = ary_alloc(sizeof(zeroes));
	uint64_t *number = ARY_NEW(uint64_t);

	assert_memory_equal(bytes, zeroes, sizeof(zeroes));
	assert_true(*number == 0);
	free(bytes);
	free(number);
}

TEST(zero_size_allocations_return_a_non_null_pointer)
{
	void *pointer;

	pointer = ary_try_alloc(0);
	assert_non_null(pointer);
	pointer = ary_try_realloc(pointer, 0);
	assert_non_null(pointer);
	free(pointer);
	pointer = ary_alloc(0);
	assert_non_null(pointer);
	free(pointer);
	pointer = ary_try_alloc_zeroed(0);
	assert_non_null(pointer);
	free(pointer);
}

TEST(injected_failure_fails_only_the_nth_allocation)
{
	ary_alloc_fail_at(3, 0);
	assert_false(ary_alloc_failed());
	assert_true(try_once());
	assert_true(try_once());
	assert_false(try_once());
	assert_true(try_once());
	assert_true(try_once());
	assert_true(ary_alloc_failed());
}

TEST(permanent_injected_failure_fails_every_allocation_from_the_nth)
{
	ary_alloc_fail_at(2, 1);
	assert_true(try_once());
	for (int i = 0; i < 5; i++)
		assert_false(try_once());
	ary_alloc_fail_at(0, 0);
	assert_true(try_once());
}

TEST(infallible_alloc_ignores_injected_failures)
{
	char *copy;

	ary_alloc_fail_at(1, 1);
	copy = ary_strdup("copy");
	ary_alloc_fail_at(0, 0);
	assert_string_equal(copy, "copy");
	free(copy);
}

TEST(failing_realloc_keeps_the_old_bytes)
{
	char *text = ary_try_alloc(8);
	char *longer;

	assert_non_null(text);
	memcpy(text, "1234567", 8);
	ary_alloc_fail_at(1, 0);
	assert_null(ary_try_realloc(text, 4000));
	assert_string_equal(text, "1234567");
	longer = ary_try_realloc(text, 4000);
	assert_non_null(longer);
	assert_string_equal(longer, "1234567");
	free(longer);
}

/* Where there was something else, and where there was nothing before. */
TEST(try_alloc_zeroed_clears_fresh_and_reused_blocks)
{
	static const uint8_t zeroes[1 << 20];
	static const size_t sizes[] = {1, 24, 4000, sizeof(zeroes)};

	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		for (int round = 0; round < 3; round++) {
			uint8_t *bytes = ary_try_alloc_zeroed(sizes[i]);

			assert_non_null(bytes);
			assert_memory_equal(bytes, zeroes, sizes[i]);
			memset(bytes, 0xee, sizes[i]);
			free(bytes);
		}
	}
}

TEST(try_alloc_zeroed_obeys_injected_failures)
{
	void *pointer;

	ary_alloc_fail_at(2, 0);
	assert_true(try_once());
	assert_false(ary_alloc_failed());
	assert_null(ary_try_alloc_zeroed(10));
	assert_true(ary_alloc_failed());
	pointer = ary_try_alloc_zeroed(10);
	assert_non_null(pointer);
	free(pointer);
	ary_alloc_fail_at(1, 1);
	for (int i = 0; i < 5; i++)
		assert_null(ary_try_alloc_zeroed(10));
	ary_alloc_fail_at(0, 0);
}
