/* SPDX-License-Identifier: MIT */
/* Promise: a store is blank until its first write, and never again, whatever crashes and
 * compactions do. */
/* Tier: tsan_soak */
#include "store/core/blank.h"

#include "lib/store/fixture.h"
#include "lib/test.h"

EACH(store_test_setup, store_test_teardown);

TEST(store_counts_as_never_written_after_crashes_and_refused_writes)
{
	struct store_test *test = *state;
	struct ary_write remove = {.op = ARY_WRITE_REMOVE, .key = ary_bytes_of("missing")};

	test->options.durability = ARY_DURABILITY_NEVER;
	for (int i = 0; i < 3; i++) {
		store_test_open(test);
		assert_int_equal(ary_store_write(test->store, &remove), ARY_NOT_FOUND);
		assert_true(ary_store_is_blank(test->store));
		store_test_kill(test);
	}
}

TEST(store_counts_as_written_even_after_all_its_keys_are_purged)
{
	struct store_test *test = *state;

	store_test_open(test);
	(void)store_test_set(test, "key", "value");
	assert_false(ary_store_is_blank(test->store));
	(void)store_test_remove(test, "key");
	store_test_reopen(test);
	assert_false(ary_store_is_blank(test->store));
	for (int i = 0; i < 2; i++) {
		(void)store_test_compact_full(test);
		store_test_reopen(test);
		assert_false(ary_store_has_tombstones(test->store));
		assert_false(ary_store_is_blank(test->store));
	}
}
