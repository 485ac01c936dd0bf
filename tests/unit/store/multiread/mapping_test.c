/* SPDX-License-Identifier: MIT */
/* Promise: a multi-get on an event loop makes no system call for each key, but only while the log
 * fits into memory with room to spare. It still counts each read, and sees each change. */
/* Tier: tsan */
#include "store/multiread/mapping.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory/memory.h"
#include "env/thread.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/core/state.h"
#include "store/multiget/multiget.h"

enum { KEYS = 400, NAME_BYTES = 8, WARM_UP_ROUNDS = 3, MIB = 1 << 20 };

static struct store_test test;
static struct ary_env_ops ops;
static struct ary_env env = {.ops = &ops};
static _Atomic unsigned long file_reads, unmaps;
static char names[KEYS][NAME_BYTES];
static struct ary_bytes keys[KEYS];

static enum ary_status read_cached(struct ary_file *file, uint64_t offset, void *data, size_t size,
				   size_t *read_out, struct ary_error *err)
{
	file_reads++;
	return ary_env_posix()->ops->file_read_at(file, offset, data, size, read_out, err);
}

static void unmap_pages(struct ary_file *file)
{
	ary_env_posix()->ops->file_unmap_pages(file);
	unmaps++;
}

static enum ary_status open_file(struct ary_dir *dir, const char *name, enum ary_open_mode mode,
				 struct ary_file **out, struct ary_error *err)
{
	enum ary_status status = ary_env_posix()->ops->file_open(dir, name, mode, out, err);

	if (status == ARY_OK)
		(*out)->env = &env;
	return status;
}

static int setup(void **state)
{
	if (SIZE_MAX <= UINT32_MAX)
		exit(77);
	ops = *ary_env_posix()->ops;
	ops.file_open = open_file;
	ops.file_read_cached = read_cached;
	ops.file_unmap_pages = unmap_pages;
	unmaps = 0;
	ary_memory_set_limit(UINT64_C(1024) * MIB, 0);
	ary_memory_set_keys_ceiling(UINT64_MAX);
	store_test_begin(&test);
	test.options.env = &env;
	test.options.durability = ARY_DURABILITY_NEVER;
	test.options.rotate_bytes = 8192;
	*state = &test;
	return 0;
}

EACH(setup, store_test_teardown);

static void open_filled(void)
{
	store_test_open(&test);
	store_test_fill(&test, KEYS);
	for (int i = 0; i < KEYS; i++) {
		(void)snprintf(names[i], NAME_BYTES, "k%d", i * 7 % KEYS);
		keys[i] = ary_bytes_of(names[i]);
	}
}

static bool count_own_names(void *context, struct ary_bytes key, struct ary_value *value)
{
	*(unsigned *)context += ary_bytes_equal(key, value->value);
	return true;
}

/* Returns how many keys have their own name as their value. */
static unsigned read_all(void)
{
	unsigned count = 0;
	struct ary_multiget get = {.keys = keys,
				   .count = KEYS,
				   .is_nonblocking = true,
				   .visit = count_own_names,
				   .context = &count};

	assert_int_equal(ary_multiget_read(test.store, &get, NULL), ARY_OK);
	return count;
}

/* The reads of the file system that a multi-get makes once its keys are hot. */
static unsigned long reads_when_hot(void)
{
	for (int i = 0; i < WARM_UP_ROUNDS; i++)
		assert_int_equal(read_all(), KEYS);
	file_reads = 0;
	assert_int_equal(read_all(), KEYS);
	return file_reads;
}

TEST(hot_keys_of_many_segments_need_no_system_call_but_are_counted)
{
	open_filled();
	assert_in_range(reads_when_hot(), 0, 16);
	uint64_t before = atomic_load(&test.store->counters.reads);

	(void)read_all();
	assert_int_equal(atomic_load(&test.store->counters.reads) - before, KEYS);
}

TEST(mapped_reads_see_writes_and_compactions)
{
	open_filled();
	(void)reads_when_hot();
	for (unsigned i = 0; i < 40; i++) {
		(void)store_test_set(&test, names[i], i % 2 == 0 ? "other" : "");
		if (i % 10 == 0)
			(void)store_test_compact(&test);
		assert_int_equal(read_all(), KEYS - i - 1);
	}
}

TEST(nothing_is_mapped_without_a_known_limit)
{
	ary_memory_set_limit(0, 0);
	open_filled();
	assert_int_equal(reads_when_hot(), KEYS);
}

TEST(nothing_is_mapped_with_the_option_at_0)
{
	test.options.map_bytes_max = 0;
	open_filled();
	assert_int_equal(reads_when_hot(), KEYS);
}

TEST(log_may_take_a_quarter_of_what_other_programs_leave)
{
	open_filled();
	uint64_t bytes = ary_memory_index_bytes() + 4 * atomic_load(&test.store->segments.bytes);

	ary_memory_set_keys_ceiling(bytes);
	assert_int_equal(reads_when_hot(), KEYS);
	ary_memory_set_keys_ceiling(bytes + 4);
	assert_true(ary_mapping_is_allowed(test.store));
}

TEST(log_may_take_a_quarter_of_the_spare_memory)
{
	uint64_t limit = UINT64_C(64) * MIB;

	ary_memory_set_limit(limit, 0);
	assert_int_equal(ary_memory_map_bytes(), ary_budgets_spare_bytes(limit, 0) / 4);
	(void)ary_memory_set_index_bytes(ary_budgets_keys_bytes(limit));
	assert_int_equal(ary_memory_map_bytes(), 0);
}

static void expect_unmapped(size_t segments)
{
	for (int waits = 0; unmaps < segments && waits < 3000; waits++)
		ary_thread_sleep(10);
	assert_true(unmaps >= segments);
	assert_int_equal(reads_when_hot(), KEYS);
}

TEST(log_that_outgrows_the_bound_is_unmapped)
{
	test.options.map_bytes_max = 100000;
	open_filled();
	assert_in_range(reads_when_hot(), 0, 16);
	assert_int_equal(unmaps, 0);
	size_t segments = ary_segment_table_sum(&test.store->segments).segments;

	for (int i = 0; i < 3; i++)
		store_test_fill(&test, KEYS);
	expect_unmapped(segments);
}

TEST(log_is_unmapped_at_the_next_write_after_the_memory_has_shrunk)
{
	test.options.rotate_bytes = MIB;
	open_filled();
	assert_in_range(reads_when_hot(), 0, 16);
	ary_memory_set_keys_ceiling(0);
	(void)store_test_set(&test, "k0", "k0");
	expect_unmapped(1);
}
