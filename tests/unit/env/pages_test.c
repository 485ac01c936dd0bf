/* SPDX-License-Identifier: MIT */
/* Promise: allocated pages are zeroed, aligned to a huge page, and overlap no others. Tests can
 * make their allocation fail like any other. */
/* Tier: asan */
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "env/pages.h"
#include "lib/test.h"

enum { COUNT = 8, BYTES = 2 * ARY_PAGES_HUGE_BYTES };

static void check_filled(const uint8_t *bytes, uint8_t with)
{
	for (size_t i = 0; i < BYTES; i += 64)
		assert_int_equal(bytes[i], with);
	assert_int_equal(bytes[BYTES - 1], with);
}

TEST(allocated_pages_are_zeroed_aligned_and_disjoint)
{
	uint8_t *pages[COUNT];

	for (unsigned round = 0; round < 3; round++) {
		for (unsigned i = 0; i < COUNT; i++) {
			pages[i] = ary_pages_try_alloc(BYTES);
			assert_non_null(pages[i]);
			assert_int_equal((uintptr_t)pages[i] % ARY_PAGES_HUGE_BYTES, 0);
			if (i % 2 == 0)
				ary_pages_prefer_huge(pages[i], BYTES);
			check_filled(pages[i], 0);
			memset(pages[i], (int)i + 1, BYTES);
		}
		for (unsigned i = 0; i < COUNT; i++)
			check_filled(pages[i], (uint8_t)(i + 1));
		for (unsigned i = 0; i < COUNT; i++)
			ary_pages_free(pages[(i * 3 + 1) % COUNT], BYTES);
	}
}

TEST(page_allocation_obeys_injected_failures)
{
	ary_alloc_fail_at(2, 0);
	void *pages = ary_pages_try_alloc(BYTES);

	assert_non_null(pages);
	assert_null(ary_pages_try_alloc(BYTES));
	assert_true(ary_alloc_failed());
	ary_pages_free(pages, BYTES);
	ary_alloc_fail_at(0, 0);
}
