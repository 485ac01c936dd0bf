/* SPDX-License-Identifier: MIT */
/* Promise: the buffer of a group commit lasts through a burst of long groups, and then shrinks. */
/* Tier: tsan_soak */
#include <string.h>

#include "base/memory/memory.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/commit/append.h"

enum { LONG_WRITES = 16, VALUE_BYTES = 240 * 1024 };

EACH(store_test_setup, store_test_teardown);

/* A batch is one group. Its binary values grow by a third in the log. */
static void write_long_group(struct store_test *test)
{
	static const uint8_t keys[] = "abcdefghijklmnop";
	static uint8_t value[VALUE_BYTES];
	struct ary_write writes[LONG_WRITES];

	memset(value, 0xff, sizeof(value));
	for (size_t i = 0; i < LONG_WRITES; i++)
		writes[i] = (struct ary_write){
			.op = ARY_WRITE_SET,
			.key = {&keys[i], 1},
			.value = {value, sizeof(value)},
			.is_batch = i == 0,
			.batch_next = i + 1 < LONG_WRITES ? &writes[i + 1] : NULL,
		};
	assert_int_equal(ary_store_write(test->store, writes), ARY_OK);
}

static size_t capacity_after_short_groups(struct store_test *test, int count)
{
	store_test_fill(test, count);
	return test->store->committer.lines.capacity;
}

TEST(write_buffer_shrinks_only_after_many_small_commits_in_a_row)
{
	struct store_test *test = *state;

	fault_env_skip_syncs(test->faults);
	store_test_open(test);
	for (int i = 0; i < 2; i++) {
		write_long_group(test);
		assert_true(capacity_after_short_groups(test, ARY_APPEND_SHORT_GROUPS - 2) >
			    ARY_APPEND_KEPT_BYTES);
	}
	assert_in_range(capacity_after_short_groups(test, 3), 1, VALUE_BYTES);
	store_test_expect_filled(test, 3);
}

TEST(large_write_buffer_is_freed_after_the_commit_if_memory_is_short)
{
	struct store_test *test = *state;

	store_test_open(test);
	ary_memory_set_limit(32 << 20, 0);
	(void)ary_memory_set_index_bytes(32 << 20);
	write_long_group(test);
	ary_memory_set_limit(0, 0);
	assert_in_range(capacity_after_short_groups(test, 1), 1, VALUE_BYTES);
}
