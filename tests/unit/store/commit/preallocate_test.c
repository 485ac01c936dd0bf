/* SPDX-License-Identifier: MIT */
/* Promise: the active segment of a running store is preallocated beyond its lines, so that a sync
 * has no size to store. Neither an open after a kill nor a reader of a sealed segment sees that. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>

#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"

enum { AHEAD_BYTES = 4096, LONG_BYTES = 65 * 1024 };

static struct store_test store;

static int setup(void **state)
{
	store_test_begin(&store);
	store.options.preallocate_bytes = AHEAD_BYTES;
	*state = &store;
	return 0;
}

EACH(setup, store_test_teardown);

/* Returns the offset at which the last line of segment NAME ends. *SIZE_OUT is the size of the
 * file. */
static uint64_t end_of_lines(const char *name, uint64_t *size_out)
{
	struct ary_buf bytes = file_read(store.path, name);
	uint64_t end = bytes.size;

	while (end > 1 && bytes.data[end - 2] == '\n')
		end--;
	*size_out = bytes.size;
	ary_buf_release(&bytes);
	return end;
}

static void assert_none_ahead(const char *name)
{
	uint64_t size;
	uint64_t end = end_of_lines(name, &size);

	assert_int_equal(end, size);
}

/* The first group of a run may be the only one. */
TEST(second_group_commit_preallocates_the_segment)
{
	uint64_t before;
	uint64_t after;

	store_test_open(&store);
	store_test_set(&store, "a", "1");
	assert_none_ahead("0.log");
	store_test_set(&store, "b", "2");
	uint64_t end = end_of_lines("0.log", &before);
	assert_int_equal(before, end + AHEAD_BYTES);
	store_test_set(&store, "c", "3");
	assert_true(end_of_lines("0.log", &after) > end);
	assert_int_equal(after, before);
	assert_int_equal(store_test_stats(&store).log_bytes, end_of_lines("0.log", &after));
}

TEST(preallocated_space_never_exceeds_its_setting_as_the_segment_grows)
{
	uint64_t size;

	store.options.preallocate_bytes = 100;
	store_test_open(&store);
	for (int i = 0; i < 20; i++) {
		store_test_set(&store, "k", "some value");
		uint64_t end = end_of_lines("0.log", &size);
		assert_in_range(size - end, 0, 100);
	}
	store_test_kill(&store);
	store_test_open(&store);
	store_test_expect(&store, "k", "some value");
}

TEST(preallocated_space_does_not_count_as_a_torn_write_after_a_kill)
{
	store_test_open(&store);
	store_test_fill(&store, 5);
	store_test_kill(&store);
	store_test_open(&store);
	assert_int_equal(store_test_stats(&store).recovered_torn_bytes, 0);
	assert_none_ahead("0.log");
	store_test_expect_filled(&store, 5);
}

TEST(close_and_seal_trim_the_preallocated_space)
{
	store.options.rotate_bytes = 600;
	store_test_open(&store);
	store_test_fill(&store, 12);
	assert_true(store_count(store.path) > 1);
	assert_none_ahead("0.log");
	store_test_reopen(&store);
	store_test_set(&store, "a", "1");
	store_test_set(&store, "b", "2");
	store_test_close(&store);
	for (int i = 0; i < store_count(store.path); i++) {
		char name[32];
		snprintf(name, sizeof(name), "%d.log", i);
		assert_none_ahead(name);
	}
	store_test_open(&store);
	store_test_expect_filled(&store, 12);
}

/* Preallocation does not extend a segment beyond `rotate_bytes`. */
TEST(preallocation_stops_at_the_rotation_size)
{
	uint64_t size;

	store.options.rotate_bytes = 1000;
	store_test_open(&store);
	store_test_set(&store, "a", "1");
	store_test_set(&store, "b", "2");
	assert_true(end_of_lines("0.log", &size) < 1000);
	assert_int_equal(size, 1000);
}

TEST(large_write_triggers_no_preallocation_of_the_segment)
{
	static char value[LONG_BYTES + 1];

	memset(value, 'v', LONG_BYTES);
	store_test_open(&store);
	store_test_set(&store, "a", "1");
	store_test_set(&store, "long", value);
	assert_none_ahead("0.log");
}

TEST(nearly_full_disk_disables_preallocation)
{
	store_test_open(&store);
	fault_env_set_space(store.faults, 16 * AHEAD_BYTES - 1, 1 << 30);
	store_test_set(&store, "a", "1");
	store_test_set(&store, "b", "2");
	assert_none_ahead("0.log");
}

TEST(durability_never_disables_preallocation)
{
	store.options.durability = ARY_DURABILITY_NEVER;
	store_test_open(&store);
	store_test_set(&store, "a", "1");
	store_test_set(&store, "b", "2");
	assert_none_ahead("0.log");
}
