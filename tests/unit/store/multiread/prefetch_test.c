/* SPDX-License-Identifier: MIT */
/* Promise: a multi-get and a first sync ask the disk for their cold records together, and for few
 * other bytes. A wave stays within its limits. */
/* Tier: asan */
#include "store/multiread/prefetch.h"

#include <stdio.h>
#include <string.h>

#include "base/memory/memory.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/feed/feed.h"
#include "store/multiget/multiget.h"

enum { KEYS = 300, NAME_BYTES = 8, KIB = 1024, PAGES_MAX = 16384, PAGE_BYTES = 4096 };

static struct store_test test;
static struct ary_env_ops ops;
static const struct ary_env_ops *inner;
static char names[KEYS][NAME_BYTES];

/* A model of the page cache, for a store with one segment. */
static struct disk {
	bool is_on;
	bool is_cached[PAGES_MAX];
	unsigned waits; /* reads that had to wait for pages that nobody had asked for */
	unsigned prefetches;
	uint64_t prefetched_bytes;
	uint64_t wave_bytes, wave_bytes_max; /* prefetched without a read in between */
} disk;

/* Returns whether all pages of the range were cached. With LOADS, they are afterwards. */
static bool visit_pages(uint64_t offset, uint64_t size, bool loads)
{
	bool were_cached = true;

	for (uint64_t i = offset / PAGE_BYTES; i * PAGE_BYTES < offset + size; i++) {
		were_cached = were_cached && disk.is_cached[i];
		disk.is_cached[i] = disk.is_cached[i] || loads;
	}
	return were_cached;
}

static void prefetch(struct ary_file *file, uint64_t offset, uint64_t size)
{
	(void)file;
	(void)visit_pages(offset, size, true);
	disk.prefetches++;
	disk.prefetched_bytes += size;
	disk.wave_bytes += size;
	if (disk.wave_bytes > disk.wave_bytes_max)
		disk.wave_bytes_max = disk.wave_bytes;
}

static enum ary_status read_at(struct ary_file *file, uint64_t offset, void *data, size_t size,
			       size_t *read_out, struct ary_error *err)
{
	if (disk.is_on) {
		disk.waits += !visit_pages(offset, size, true);
		disk.wave_bytes = 0;
	}
	return inner->file_read_at(file, offset, data, size, read_out, err);
}

static enum ary_status read_cached(struct ary_file *file, uint64_t offset, void *data, size_t size,
				   size_t *read_out, struct ary_error *err)
{
	return visit_pages(offset, size, false) ? read_at(file, offset, data, size, read_out, err)
						: ary_fail(err, ARY_WOULD_BLOCK, "cold");
}

static int setup(void **state)
{
	disk = (struct disk){.is_on = false};
	ary_memory_set_limit(0, 0);
	store_test_begin(&test);
	test.options.durability = ARY_DURABILITY_NEVER;
	test.options.rotate_bytes = (uint64_t)PAGES_MAX * PAGE_BYTES;
	test.options.checkpoint_bytes_min = 0;
	test.options.history_ms = 0;
	inner = test.options.env->ops;
	ops = *inner;
	ops.file_prefetch = prefetch;
	ops.file_read_at = read_at;
	ops.file_read_cached = read_cached;
	test.options.env->ops = &ops;
	store_test_open(&test);
	*state = &test;
	return 0;
}

EACH(setup, store_test_teardown);

static void set_sized(const char *key, size_t bytes)
{
	static char value[100 * KIB];

	memset(value, 'v', bytes);
	value[bytes] = '\0';
	(void)store_test_set(&test, key, value);
}

/* Writes KEYS values of VALUE_BYTES, with GAP_BYTES of another key after each. */
static void scatter(size_t value_bytes, size_t gap_bytes)
{
	for (int i = 0; i < KEYS; i++) {
		(void)snprintf(names[i], NAME_BYTES, "m/%d", i * 7 % KEYS);
		set_sized(names[i], value_bytes);
		if (gap_bytes > 0)
			set_sized("other", gap_bytes);
	}
	disk.is_on = true;
}

static bool count_visit(void *context, struct ary_bytes key, struct ary_value *value)
{
	(void)key, (void)value;
	++*(size_t *)context;
	return true;
}

static enum ary_status read_keys(size_t count, bool is_nonblocking)
{
	struct ary_bytes keys[KEYS];
	size_t visits = 0;
	struct ary_multiget get = {.keys = keys,
				   .count = count,
				   .is_nonblocking = is_nonblocking,
				   .visit = count_visit,
				   .context = &visits};

	for (size_t i = 0; i < count; i++)
		keys[i] = ary_bytes_of(names[i]);
	enum ary_status status = ary_multiget_read(test.store, &get, NULL);

	assert_int_equal(visits, status == ARY_OK ? count : 0);
	return status;
}

TEST(multiget_asks_for_each_scattered_record_before_it_reads_it)
{
	scatter(100, 10 * KIB);
	assert_int_equal(read_keys(KEYS, false), ARY_OK);
	assert_int_equal(disk.waits, 0);
	assert_int_equal(disk.prefetches, KEYS);
	assert_in_range(disk.prefetched_bytes, KEYS * 100, KEYS * 300);
	assert_in_range(disk.wave_bytes_max, ARY_PREFETCH_RECORDS_MAX * 100,
			ARY_PREFETCH_RECORDS_MAX * 300);
}

TEST(neighbouring_records_become_one_read_for_each_wave)
{
	scatter(100, 0);
	assert_int_equal(read_keys(KEYS, false), ARY_OK);
	assert_int_equal(disk.prefetches, KEYS / ARY_PREFETCH_RECORDS_MAX + 1);
}

TEST(event_loop_and_single_key_prefetch_nothing)
{
	scatter(100, 0);
	assert_int_equal(read_keys(KEYS, true), ARY_WOULD_BLOCK);
	assert_int_equal(read_keys(1, false), ARY_OK);
	assert_int_equal(disk.prefetches, 0);
}

TEST(wave_of_documents_ends_after_1_mib_and_earlier_if_memory_is_short)
{
	scatter(60 * KIB, 0);
	assert_int_equal(read_keys(KEYS, false), ARY_OK);
	assert_in_range(disk.wave_bytes_max, 900 * KIB, 1024 * KIB);
	disk.wave_bytes_max = 0;
	ary_memory_set_limit(UINT64_C(64) << 20, 0);
	assert_int_equal(read_keys(KEYS, false), ARY_OK);
	assert_in_range(disk.wave_bytes_max, 200 * KIB, 512 * KIB);
}

TEST(first_sync_of_scattered_keys_waits_once_for_each_wave)
{
	struct ary_feed_item item = {.kind = ARY_FEED_PAUSE};
	unsigned lines = 0, fetches = 0;
	uint64_t seq = 0;

	scatter(100, 70 * KIB);
	struct ary_feed *feed = ary_feed_open(test.store, 0, ary_bytes_of("m/"), true);

	while (item.kind != ARY_FEED_MARK) {
		if (ary_feed_next_cached(feed, &item, NULL) == ARY_WOULD_BLOCK) {
			assert_int_equal(ary_feed_fetch(feed, NULL), ARY_OK);
			fetches++;
		} else if (item.kind == ARY_FEED_LINE) {
			assert_true(item.seq > seq);
			seq = item.seq;
			lines++;
		}
	}
	ary_feed_close(feed);
	assert_int_equal(lines, KEYS);
	/* The search for the changes after the plan reads a few more pages. */
	assert_in_range(fetches, 1, 20);
	assert_in_range(disk.prefetched_bytes, 0, KEYS * 300);
}
