/* SPDX-License-Identifier: MIT */
/* Promise: a replay fits into the memory in which the store ran, even if merges have dropped the
 * records that freed memory. The look-ahead that ensures this changes no result: it trusts no torn
 * or uncommitted record, and the start fails if a record that it has trusted vanishes. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/memory/memory.h"
#include "lib/cluster/node.h"
#include "lib/store/files.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "log/filename.h"

/* KEYS nearly fill LIMIT. Any index exceeds TINY_LIMIT, so that a replay looks ahead once, after
 * the first MiB. */
enum { LIMIT = 8 << 20, TINY_LIMIT = 1024, KEY_BYTES = 4000, KEYS = 900, MIB_KEYS = 300 };

static struct node node;
static struct store_test *const test = &node.test;

static int setup(void **state)
{
	(void)state;
	node_begin(&node);
	fault_env_skip_syncs(test->faults);
	test->options.key_bytes_max = KEY_BYTES;
	test->options.history_ms = 0;
	test->options.checkpoint_bytes_min = UINT64_MAX;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&node);
	ary_memory_set_limit(0, 0);
	return 0;
}

EACH(setup, teardown);

static const char *name(char letter, int number)
{
	static char key[KEY_BYTES + 1];

	snprintf(key, sizeof(key), "%c%0*d", letter, KEY_BYTES - 1, number);
	return key;
}

static void fill(char letter, int count, const char *value)
{
	for (int i = 0; i < count; i++)
		assert_int_equal(store_test_write(test, name(letter, i), value), ARY_OK);
}

/* As fill, with a larger value after each key. After a Set, that value stays live, and prevents a
 * merge. After a tombstone, it becomes stale, and causes one. */
static void fill_padded(char letter, const char *value)
{
	char key[16], padding[KEY_BYTES * 3 / 2] = "";

	memset(padding, 'p', sizeof(padding) - 1);
	for (int i = 0; i < KEYS; i++) {
		assert_int_equal(store_test_write(test, name(letter, i), value), ARY_OK);
		snprintf(key, sizeof(key), "%c/%d", letter, value != NULL ? i : KEYS);
		store_test_set(test, key, padding);
	}
}

/* Opens the closed store in LIMIT_BYTES, which must take a look-ahead. Returns whether it fit. */
static bool open_in(uint64_t limit_bytes)
{
	char messages[8192] = "";
	FILE *file = tmpfile();
	int saved = dup(STDERR_FILENO);

	assert_non_null(file);
	ary_memory_set_limit(limit_bytes, 0);
	dup2(fileno(file), STDERR_FILENO);
	enum ary_status status = store_test_try_open(test, NULL);

	dup2(saved, STDERR_FILENO);
	close(saved);
	assert_true(pread(fileno(file), messages, sizeof(messages) - 1, 0) > 0);
	fclose(file);
	assert_int_equal(status, ARY_OK);
	assert_non_null(strstr(messages, "replay_looks_ahead"));
	return strstr(messages, "store_exceeds_memory") == NULL;
}

/* As open_in after a kill. The store must be the same as before. */
static bool restart_in(uint64_t limit_bytes)
{
	struct ary_stats before = store_test_stats(test);

	store_test_kill(test);
	bool fits = open_in(limit_bytes);
	struct ary_stats after = store_test_stats(test);

	assert_int_equal(after.keys, before.keys);
	assert_int_equal(after.live_bytes, before.live_bytes);
	assert_int_equal(after.stale_bytes, before.stale_bytes);
	return fits;
}

TEST(replay_fits_the_memory_limit_after_tombstones_were_dropped)
{
	test->options.rotate_bytes = 1 << 20;
	test->options.merge_bytes_max = 512;
	test->options.compact_percent = 200; /* a requested compaction uses a quarter */
	ary_memory_set_limit(LIMIT, 0);
	store_test_open(test);
	fill_padded('a', "old");
	fill_padded('a', NULL);
	fill_padded('b', "old");
	fill('b', KEYS, NULL);
	fill('a', KEYS, "new");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_true(restart_in(LIMIT));
	for (int i = 0; i < KEYS; i++)
		store_test_expect(test, name('a', i), "new");
}

TEST(replay_keeps_no_memory_for_overwritten_large_values)
{
	enum { VALUES = 3000, VALUE_BYTES = 2000 };

	test->options.part_bytes = VALUE_BYTES / 2;
	store_test_open(test);
	large_set(test->store, "kept", 0, VALUE_BYTES);
	for (uint32_t seed = 1; seed <= VALUES; seed++)
		large_set(test->store, "replaced", seed, VALUE_BYTES);
	assert_true(restart_in(1 << 20));
	large_expect(test->store, "kept", 0, VALUE_BYTES);
	large_expect(test->store, "replaced", VALUES, VALUE_BYTES);
}

TEST(replay_frees_deleted_keys_loaded_from_the_hint_file)
{
	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	store_test_open(test);
	fill('a', 2 * KEYS, "old");
	store_test_close(test);
	test->options.checkpoint_bytes_min = UINT64_MAX;
	store_test_open(test);
	fill('a', KEYS, NULL);
	fill('a', 1, "new");
	assert_true(restart_in(LIMIT));
	assert_true(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
	store_test_expect(test, name('a', 0), "new");
	store_test_expect(test, name('a', KEYS), "old");
}

/* Ends the log with a batch that overwrites the first key, and kills the store. */
static void write_batch_last(void)
{
	struct ary_write second = {.key = ary_bytes_of("other")};
	struct ary_write first = {.key = ary_bytes_of("first"),
				  .is_batch = true,
				  .batch_next = &second};

	store_test_open(test);
	store_test_set(test, "first", "old");
	fill('a', 3 * MIB_KEYS, "old");
	assert_int_equal(ary_store_write(test->store, &first), ARY_OK);
	store_test_kill(test);
}

/* An ary_store_progress that damages the second record of the batch. */
static void tear_batch(void *context, uint64_t done_bytes, uint64_t total_bytes)
{
	char segment[ARY_FILENAME_BYTES];

	(void)context;
	(void)done_bytes;
	(void)total_bytes;
	ary_filename_segment(0, segment);
	struct ary_buf log = file_read(test->path, segment);
	const uint8_t *key = memmem(log.data, log.size, "other", 5);

	if (key != NULL)
		file_flip(test->path, segment, (uint64_t)(key - log.data), 1);
	ary_buf_release(&log);
}

TEST(low_memory_replay_keeps_the_old_value_of_a_key_in_a_torn_batch)
{
	write_batch_last();
	tear_batch(NULL, 0, 0);
	assert_false(open_in(TINY_LIMIT));
	store_test_expect(test, "first", "old");
}

TEST(open_fails_if_the_log_is_truncated_between_the_two_passes_of_a_low_memory_replay)
{
	struct ary_error err;

	write_batch_last();
	test->options.progress = tear_batch;
	ary_memory_set_limit(TINY_LIMIT, 0);
	assert_int_equal(store_test_try_open(test, &err), ARY_IO);
	assert_non_null(strstr(err.text, "vanished"));
	store_test_open(test);
	store_test_expect(test, "first", "old");
}

TEST(low_memory_replay_keeps_a_key_whose_delete_is_uncommitted)
{
	node_open(&node);
	node_become_leader(&node, 2);
	fill('a', MIB_KEYS, "old");
	fill('a', 1, "new");
	node.loses = true;
	assert_int_equal(store_test_write(test, name('a', 1), NULL), ARY_UNCERTAIN);
	store_test_close(test);
	node.is_leader = false;
	assert_false(open_in(TINY_LIMIT));
	assert_int_equal(store_test_stats(test).recovered_uncommitted, 1);
	store_test_expect(test, name('a', 0), "new");
	store_test_expect(test, name('a', 1), "old");
}
