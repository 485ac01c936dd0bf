/* SPDX-License-Identifier: MIT */
/* Promise: a cache evicts the values that were not used for longest, but no lock. Its writers wait
 * for room instead of filling the directory, and are refused only if no room can be made. */
/* Tier: tsan */
#include "store/cache/cache.h"

#include <stdio.h>
#include <string.h>

#include "lib/sanitizer.h"
#include "lib/sim/hold.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "log/lock_mark.h"

enum {
	KIB = 1024,
	MIB = 1024 * KIB,
	SIZE = MIB,
	VALUE_BYTES = SIZE / 20,
	/* More than the log of the cache may have. */
	FLOOD_WRITES = 12 * MIB / VALUE_BYTES,
	DEADLINE_MS = SANITIZED ? 400000 : 60000, /* for a flood */
};

static struct store_test test;
static struct hold merge;
static char text[VALUE_BYTES + 1];

/* Writes that are submitted together. */
static struct {
	struct ary_write writes[FLOOD_WRITES];
	char keys[FLOOD_WRITES][24];
	struct ary_wait_group pending;
	_Atomic uint64_t failed_position;
} flood;

static int setup(void **state)
{
	(void)state;
	store_test_begin(&test);
	fault_env_skip_syncs(test.faults);
	test.options.cache_bytes = SIZE;
	test.options.stall_ms = DEADLINE_MS;
	test.options.rotate_bytes = SIZE / 32;
	test.options.merge_bytes_max = SIZE / 16;
	test.options.history_ms = 0;
	test.options.part_bytes = 16 * KIB;
	memset(text, 'v', VALUE_BYTES);
	hold_init(&merge, FAULT_FILE_CREATE, ".log.tmp");
	fault_env_set_hook(test.faults, hold_hook, &merge);
	ary_wait_group_init(&flood.pending);
	flood.failed_position = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	hold_set(&merge, false);
	store_test_end(&test);
	hold_release(&merge);
	ary_wait_group_release(&flood.pending);
	return 0;
}

EACH(setup, teardown);

static const char *name(int number)
{
	static char key[24];
	snprintf(key, sizeof(key), "k%d", number);
	return key;
}

static bool has(const char *key)
{
	return ary_store_seq_of(test.store, ary_bytes_of(key)) != 0;
}

static void await_live_at_most(uint64_t bytes)
{
	for (int waited_ms = 0; store_test_stats(&test).live_bytes > bytes; waited_ms++) {
		assert_true(waited_ms < DEADLINE_MS);
		ary_thread_sleep(1);
	}
}

/* Sets the keys FIRST down to LAST, so that the order of the writes is not that of the keys. */
static void set_down(int first, int last)
{
	for (int i = first; i >= last; i--) {
		store_test_set(&test, name(i), text);
		await_live_at_most(SIZE);
	}
}

static void write_done(struct ary_write *write)
{
	(void)write;
	ary_wait_group_leave(&flood.pending);
}

static void submit(struct ary_write *write)
{
	write->done = write_done;
	ary_wait_group_enter(&flood.pending);
	ary_store_submit(test.store, write);
}

/* Submits a pipeline of Sets, whose keys end with SUFFIX and whose metadata is META. */
static void begin_flood(const char *suffix, struct ary_bytes meta)
{
	for (int i = 0; i < FLOOD_WRITES; i++) {
		snprintf(flood.keys[i], sizeof(flood.keys[i]), "f%d%s", i, suffix);
		flood.writes[i] = (struct ary_write){
			.key = ary_bytes_of(flood.keys[i]),
			.value = ary_bytes_of(text),
			.attributes.meta = meta,
			.failed_position = &flood.failed_position,
			.position = (uint64_t)i + 1,
		};
		submit(&flood.writes[i]);
	}
}

/* Waits for the flood. Its first writes must be stored in order, and the others must have STATUS.
 * Returns the number of the others. */
static int end_flood(enum ary_status status)
{
	int stored = 0;
	assert_true(ary_wait_group_wait(&flood.pending, DEADLINE_MS));
	for (; stored < FLOOD_WRITES && flood.writes[stored].status == ARY_OK; stored++)
		assert_true(stored == 0 || flood.writes[stored].seq > flood.writes[stored - 1].seq);
	for (int i = stored; i < FLOOD_WRITES; i++)
		assert_int_equal(flood.writes[i].status, status);
	return FLOOD_WRITES - stored;
}

/* Floods the cache until the compaction that it asks for is held. Automatic compaction is off. */
static void flood_until_held(void)
{
	hold_set(&merge, true);
	begin_flood("", ary_bytes_of(""));
	hold_await(&merge);
}

TEST(eviction_takes_the_oldest_writes_that_were_not_read)
{
	struct ary_value value;
	store_test_open(&test);
	set_down(99, 81);
	assert_int_equal(store_test_stats(&test).evicted, 0);
	ary_cache_note_read(test.store, ary_bytes_of("k99"));
	/* A compaction neither forgets a read nor counts as one, nor does a plain get count. */
	store_test_set(&test, "k98", "short");
	store_test_set(&test, "k98", text);
	await_live_at_most(SIZE);
	assert_int_equal(store_test_compact_full(&test).status, ARY_OK);
	assert_int_equal(ary_store_get(test.store, ary_bytes_of("k97"), &value, NULL), ARY_OK);
	ary_value_release(&value);
	set_down(80, 76);
	for (int i = 99; i >= 76; i--)
		assert_int_equal(has(name(i)), i >= 98 || i <= 92);
	/* One read protects a value for one lap. */
	set_down(75, 30);
	assert_false(has("k99"));
}

TEST(recently_read_key_still_escapes_eviction_after_compaction)
{
	test.options.rotate_bytes = SIZE;
	store_test_open(&test);
	store_test_set(&test, "gone", "1");
	store_test_remove(&test, "gone");
	set_down(99, 81);
	ary_cache_note_read(test.store, ary_bytes_of("k99"));
	assert_true(store_test_compact_full(&test).records_kept >= 19);
	set_down(80, 80);
	assert_true(has("k99"));
	assert_false(has("k98"));
}

TEST(cache_whose_values_were_all_read_evicts_the_oldest)
{
	store_test_open(&test);
	set_down(99, 81);
	for (int i = 81; i <= 99; i++)
		ary_cache_note_read(test.store, ary_bytes_of(name(i)));
	set_down(80, 79);
	assert_false(has("k99") || has("k98"));
	assert_true(has("k97") && has("k80") && has("k79"));
}

TEST(restart_with_a_smaller_size_evicts_the_oldest_of_many_keys)
{
	enum { KEYS = 5000 };
	store_test_open(&test);
	store_test_fill(&test, KEYS);
	test.options.cache_bytes = store_test_stats(&test).live_bytes / 2;
	store_test_reopen(&test);
	await_live_at_most(test.options.cache_bytes);
	for (int i = 0; i < KEYS * 4 / 10; i++) {
		assert_false(has(name(i)));
		assert_true(has(name(KEYS - 1 - i)));
	}
}

TEST(eviction_drops_an_unread_large_value_and_keeps_a_read_one)
{
	struct ary_value value;
	store_test_open(&test);
	large_set(test.store, "read", 1, SIZE / 8);
	large_set(test.store, "unread", 2, SIZE / 8);
	assert_int_equal(ary_store_get(test.store, ary_bytes_of("read"), &value, NULL), ARY_OK);
	set_down(99, 86);
	assert_false(has("unread"));
	assert_true(has("read") && has("k99"));
	assert_null(large_check(&value, 1, SIZE / 8, 0));
	ary_value_release(&value);
}

TEST(writers_wait_for_a_slow_compaction)
{
	store_test_open(&test);
	flood_until_held();
	struct ary_stats stats = store_test_stats(&test);
	assert_true(stats.log_bytes < SIZE * 3 / 2 + 8 * MIB + VALUE_BYTES);
	assert_true(stats.cache_waits > 0 && stats.sets < FLOOD_WRITES);
	hold_set(&merge, false);
	assert_int_equal(end_flood(ARY_OK), 0);
}

TEST(cache_stop_fails_blocked_writes_with_shutdown)
{
	store_test_open(&test);
	flood_until_held();
	ary_cache_stop(test.store);
	assert_true(end_flood(ARY_SHUTDOWN) > 0);
}

TEST(failing_compaction_refuses_writers_and_keeps_the_values)
{
	test.options.stall_ms = 0;
	store_test_open(&test);
	flood_until_held();
	fault_env_fail(test.faults,
		       (struct fault){.kind = FAULT_FILE_CREATE, .nth = 1, .forever = true});
	hold_set(&merge, false);
	assert_true(end_flood(ARY_NO_SPACE) > 0);
	assert_true(store_test_stats(&test).live_bytes > SIZE * 8 / 10);
}

TEST(cache_full_of_locks_refuses_sets_and_accepts_deletes)
{
	struct ary_buf meta = {0};
	test.options.stall_ms = 0;
	assert_int_equal(ary_lock_mark_add(ary_bytes_of(""), &meta, NULL), ARY_OK);
	store_test_open(&test);
	store_test_set(&test, "Gemfile.lock", "no lock");
	begin_flood(".lock", ary_buf_view(&meta));
	int stored = FLOOD_WRITES - end_flood(ARY_NO_SPACE);
	assert_true(stored < FLOOD_WRITES && flood.failed_position == (uint64_t)stored + 1);
	assert_false(has("Gemfile.lock"));
	for (int i = 0; i < stored; i++)
		store_test_remove(&test, flood.keys[i]);
	store_test_set(&test, "again", text);
	ary_buf_release(&meta);
}

TEST(upload_waits_while_other_uploads_fill_over_half_of_the_cache)
{
	struct ary_upload *uploads[6];
	struct ary_bytes bytes = {(const uint8_t *)text, 16 * KIB};
	store_test_open(&test);
	for (uint32_t i = 0; i < 6; i++)
		uploads[i] = large_begin(test.store);
	for (uint32_t i = 0; i < 5; i++)
		assert_int_equal(large_parts(test.store, uploads[i], i, SIZE / 8), ARY_OK);
	struct ary_write part = ary_upload_next(uploads[5], &bytes);
	submit(&part);
	/* Another write overtakes the part. */
	store_test_set(&test, "short", "1");
	assert_false(ary_wait_group_wait(&flood.pending, 0));
	/* The client of the favoured upload leaves. */
	ary_upload_close(uploads[4]);
	assert_true(ary_wait_group_wait(&flood.pending, DEADLINE_MS));
	assert_int_equal(part.status, ARY_OK);
	for (int i = 0; i < 4; i++) {
		assert_int_equal(large_name(test.store, uploads[i], name(i)), ARY_OK);
		ary_upload_close(uploads[i]);
	}
	ary_upload_close(uploads[5]);
}

TEST(open_fails_if_the_cache_marker_file_cannot_be_updated)
{
	const struct fault no_rename = {.kind = FAULT_DIR_RENAME, .name = "CACHE.tmp", .nth = 1};
	struct ary_error err;
	fault_env_fail(test.faults, no_rename);
	assert_int_equal(store_test_try_open(&test, &err), ARY_IO);
	store_test_open(&test);
	store_test_close(&test);
	test.options.cache_bytes = 0;
	test.options.ends_cache = true;
	fault_env_fail(test.faults,
		       (struct fault){.kind = FAULT_DIR_UNLINK, .name = "CACHE", .nth = 1});
	assert_int_equal(store_test_try_open(&test, &err), ARY_IO);
	store_test_open(&test);
	assert_false(file_exists(test.path, "../CACHE"));
}
