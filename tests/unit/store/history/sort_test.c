/* SPDX-License-Identifier: MIT */
/* Promise: the entries of a key index are sorted as qsort sorts them: few or many, whichever bits
 * differ, and also without memory. */
/* Tier: asan */
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/memory/memory.h"
#include "lib/test.h"
#include "store/history/key_index.h"

enum { COUNT_MAX = 60000 };

static int compare(const void *a, const void *b)
{
	const uint64_t *one = a;
	const uint64_t *other = b;

	return *one < *other ? -1 : *one > *other;
}

/* Sorts COUNT numbers that differ only in the bits of MASK. */
static void expect_sorted(size_t count, uint64_t mask)
{
	static uint64_t numbers[COUNT_MAX];
	static uint64_t expected[COUNT_MAX];

	for (size_t i = 0; i < count; i++)
		numbers[i] =
			ary_key_index_hash((struct ary_bytes){(const uint8_t *)&i, sizeof(i)}) &
			mask;
	memcpy(expected, numbers, sizeof(numbers));
	qsort(expected, count, sizeof(*expected), compare);
	ary_key_index_sort(numbers, count);
	assert_memory_equal(numbers, expected, sizeof(numbers));
}

TEST(arrays_of_any_length_are_sorted)
{
	static const size_t counts[] = {0, 1, 2, 511, 512, 513, COUNT_MAX};

	for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++)
		expect_sorted(counts[i], UINT64_MAX);
}

TEST(each_of_the_64_bits_affects_the_order)
{
	for (unsigned bit = 0; bit < 64; bit++)
		expect_sorted(600, UINT64_C(1) << bit | UINT64_C(1) << (63 - bit));
}

TEST(sort_succeeds_when_allocation_fails)
{
	ary_alloc_fail_at(1, 1);
	expect_sorted(COUNT_MAX, UINT64_MAX);
	assert_true(ary_alloc_failed());
	ary_alloc_fail_at(0, 0);
}

TEST(sort_under_a_small_memory_limit_succeeds_with_several_allocations)
{
	static const uint64_t masks[] = {UINT64_MAX, 0xffffff, 7};

	ary_memory_set_limit(1 << 20, 0);
	for (size_t i = 0; i < sizeof(masks) / sizeof(masks[0]); i++) {
		unsigned long long before = ary_alloc_count();

		expect_sorted(COUNT_MAX, masks[i]);
		assert_true(ary_alloc_count() - before > 2);
	}
	expect_sorted(COUNT_MAX, 1);
	ary_memory_set_limit(0, 0);
}
