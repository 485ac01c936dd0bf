/* SPDX-License-Identifier: MIT */
/* Promise: a store that opens with its SNAPSHOT equals one that reads all segments. A SNAPSHOT that
 * is damaged or belongs to other segments is not used, and no operation fails because of it.
 * snapshot_random_test.c compares what else an open finds. */
/* Tier: tsan_soak */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "log/filename.h"
#include "store/compaction/compactor.h"
#include "store/compaction/compactor_private.h"
#include "store/core/state.h"
#include "store/recovery/snapshot.h"

EACH(store_test_setup, store_test_teardown);

enum { KEYS = 300, LARGE_BYTES = 1000, FAR_MS = 100000000 };

static void set_until(struct store_test *test, const char *key, uint64_t expires_ms)
{
	struct ary_write write = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of(key),
				  .value = ary_bytes_of(key),
				  .attributes.expires_ms = expires_ms};

	assert_int_equal(ary_store_write(test->store, &write), ARY_OK);
}

/* Writes varied data: many keys in several segments, some of them merged, and values that are
 * removed, expire, or are large. */
static void fill(struct store_test *test)
{
	uint64_t now_ms = ary_wall_ms(test->options.env);
	char key[16];

	test->options.rotate_bytes = 4000;
	test->options.merge_bytes_max = 6000;
	test->options.part_bytes = 100;
	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	store_test_open(test);
	for (int i = 0; i < KEYS; i++) {
		snprintf(key, sizeof(key), "k%d", i * 7 % KEYS);
		store_test_set(test, key, i % 3 == 0 ? "a longer value than others" : "short");
	}
	for (int i = 0; i < KEYS; i += 4) {
		snprintf(key, sizeof(key), "k%d", i);
		store_test_remove(test, key);
	}
	large_set(test->store, "large", 1, LARGE_BYTES);
	large_set(test->store, "large again", 2, LARGE_BYTES);
	set_until(test, "ends", now_ms + FAR_MS);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	large_set(test->store, "large", 3, LARGE_BYTES);
	set_until(test, "ends later", now_ms + 2 * FAR_MS);
	store_test_set(test, "k1", "again");
	store_test_remove(test, "k2");
}

static bool was_used(struct store_test *test)
{
	return test->store->has_snapshot;
}

/* Opens the store, which must have the contents in EXPECTED. */
static void expect_portrait(struct store_test *test, const struct ary_buf *expected)
{
	store_test_open(test);
	struct ary_buf found = store_portrait(test->store);

	assert_string_equal((const char *)expected->data, (const char *)found.data);
	ary_buf_release(&found);
}

/* Closes the store, and opens it with its SNAPSHOT and without: nothing is different. */
static void expect_same(struct store_test *test)
{
	store_test_reopen(test);
	assert_true(was_used(test));
	struct ary_buf used = store_portrait(test->store);

	store_test_close(test);
	file_remove(test->path, ARY_FILENAME_SNAPSHOT);
	expect_portrait(test, &used);
	assert_false(was_used(test));
	ary_buf_release(&used);
}

/* Fills a store, closes it, and returns its contents. It has a SNAPSHOT. */
static struct ary_buf make(struct store_test *test)
{
	fill(test);
	store_test_reopen(test);
	struct ary_buf expected = store_portrait(test->store);

	store_test_close(test);
	assert_true(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
	return expected;
}

/* The present SNAPSHOT is not what was written: it is not used, and goes. */
static void expect_ignored(struct store_test *test, const struct ary_buf *expected)
{
	expect_portrait(test, expected);
	assert_false(was_used(test));
	assert_false(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
	store_test_kill(test);
}

TEST(start_from_the_hint_file_equals_a_full_replay)
{
	struct store_test *test = *state;

	fill(test);
	assert_true(store_test_stats(test).logs > 3);
	expect_same(test);
	large_expect(test->store, "large", 3, LARGE_BYTES);
}

TEST(store_loaded_from_the_hint_file_handles_writes_and_compactions)
{
	struct store_test *test = *state;

	fill(test);
	for (int round = 0; round < 3; round++) {
		store_test_reopen(test);
		assert_true(was_used(test));
		large_expect(test->store, "large again", 2, LARGE_BYTES);
		store_test_fill(test, 500 + 100 * round);
		store_test_remove(test, "k9");
		set_until(test, "ends", ary_wall_ms(test->options.env) + FAR_MS);
		large_set(test->store, "large", 4, LARGE_BYTES);
		if (round > 0)
			assert_int_equal(store_test_compact(test).status, ARY_OK);
	}
	expect_same(test);
	store_test_remove(test, "large");
	store_test_remove(test, "large again");
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	expect_same(test);
}

/* A value that has expired stays in the index until a record says so, and that needs its key. */
TEST(expired_key_without_an_expire_record_is_loaded_but_hidden)
{
	struct store_test *test = *state;
	uint64_t now_ms = ary_wall_ms(test->options.env);

	test->options.no_expiry_writes = true;
	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	/* This close seals no segment, so the value must be in an earlier one. */
	test->options.rotate_bytes = LISTED_BYTES_MIN;
	store_test_open(test);
	set_until(test, "ends", now_ms + FAR_MS);
	store_test_fill(test, KEYS);
	fault_env_set_wall_ms(test->faults, now_ms + 2 * FAR_MS);
	/* From now on it has expired, whatever the clock says. */
	store_test_expect(test, "ends", NULL);
	store_test_reopen(test);
	assert_true(was_used(test));
	assert_int_equal(ary_index_count(test->store->index), KEYS + 1);
	store_test_expect(test, "ends", NULL);
}

/* A close begins a segment for its last lines, so that all others are listed. */
TEST(start_replays_only_segments_newer_than_the_hint_file)
{
	struct store_test *test = *state;
	struct ary_buf expected = make(test);

	expect_portrait(test, &expected);
	assert_int_equal(store_test_stats(test).recovered_records, 2);
	test->options.rotate_bytes = 1 << 20;
	store_test_kill(test);
	store_test_open(test);
	large_set(test->store, "large", 5, LARGE_BYTES);
	store_test_set(test, "k5", "after");
	store_test_remove(test, "k6");
	store_test_kill(test);
	store_test_open(test);
	/* Those two, the parts, their Set, and two more. */
	assert_int_equal(store_test_stats(test).recovered_records, 2 + LARGE_BYTES / 100 + 3);
	store_test_expect(test, "k5", "after");
	store_test_expect(test, "k6", NULL);
	large_expect(test->store, "large", 5, LARGE_BYTES);
	ary_buf_release(&expected);
}

/* A merge leaves SNAPSHOT as it is. The next start reads the merged segments, and no others. */
TEST(hint_file_stays_usable_after_a_merge)
{
	struct store_test *test = *state;
	struct ary_buf expected = make(test);
	struct ary_buf listed = file_read(test->path, ARY_FILENAME_SNAPSHOT);

	test->options.checkpoint_bytes_min = UINT64_MAX;
	expect_portrait(test, &expected);
	uint64_t bytes = store_test_stats(test).log_bytes;
	for (int i = 0; i < KEYS / 2; i++)
		store_test_set(test, i % 2 == 0 ? "k2" : "k3", "other");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_true(store_test_stats(test).log_bytes < bytes);
	store_test_kill(test);
	struct ary_buf still = file_read(test->path, ARY_FILENAME_SNAPSHOT);

	assert_true(ary_bytes_equal(ary_buf_view(&listed), ary_buf_view(&still)));
	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	expect_same(test);
	ary_buf_release(&still);
	ary_buf_release(&listed);
	ary_buf_release(&expected);
}

/* While the store runs, SNAPSHOT is written after a segment is sealed. */
TEST(hint_file_written_at_rotation_is_used_after_a_kill)
{
	struct store_test *test = *state;

	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	test->options.rotate_bytes = 4000;
	store_test_open(test);
	store_test_write_until(test, ARY_FILENAME_SNAPSHOT, "k", "v");
	store_test_fill(test, KEYS);
	store_test_kill(test);
	store_test_open(test);
	assert_true(was_used(test));
	store_test_expect_filled(test, KEYS);
}

/* A merge made everything before it durable. So if it is the last segment, nothing was lost,
 * whatever the mode in the segments before it, which a start with SNAPSHOT does not read. */
TEST(revision_after_compaction_and_a_crash_is_the_same_with_and_without_the_hint_file)
{
	struct store_test *test = *state;

	test->options.durability = ARY_DURABILITY_NEVER;
	test->options.rotate_bytes = 4000;
	test->options.merge_bytes_max = 512;
	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	store_test_open(test);
	store_test_fill(test, KEYS);
	for (int i = 0; i < 10; i++)
		store_test_set(test, "k1", "again");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	while (!file_exists(test->path, ARY_FILENAME_SNAPSHOT))
		usleep(1000);
	store_test_kill(test);
	store_test_open(test);
	assert_true(was_used(test));
	uint64_t seq = test->store->committer.seq;

	store_test_kill(test);
	file_remove(test->path, ARY_FILENAME_SNAPSHOT);
	store_test_open(test);
	assert_int_equal(test->store->committer.seq, seq);
}

/* It would still have the names of removed keys. */
TEST(full_compaction_removes_the_hint_file)
{
	struct store_test *test = *state;
	struct ary_buf expected = make(test);

	test->options.checkpoint_bytes_min = UINT64_MAX;
	expect_portrait(test, &expected);
	store_test_remove(test, "large");
	fault_env_fail(test->faults, (struct fault){.kind = FAULT_DIR_UNLINK,
						    .name = ARY_FILENAME_SNAPSHOT,
						    .nth = 1});
	assert_int_equal(store_test_compact_full(test).status, ARY_IO);
	assert_true(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_false(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
	ary_buf_release(&expected);
}

/* Whether a segment has lines that are not synced, and had them when SNAPSHOT got its name. */
struct watch {
	_Atomic bool is_dirty;
	_Atomic bool was_dirty;
	_Atomic bool has_name;
};

static void watch_call(void *context, enum fault_kind kind, const char *name)
{
	struct watch *watch = context;
	bool is_log = name != NULL && strstr(name, ".log") != NULL;

	if (is_log && (kind == FAULT_FILE_WRITE || kind == FAULT_FILE_SYNC))
		atomic_store(&watch->is_dirty, kind == FAULT_FILE_WRITE);
	if (kind != FAULT_DIR_RENAME || name == NULL ||
	    strcmp(name, ARY_FILENAME_SNAPSHOT_TEMPORARY) != 0)
		return;
	atomic_store(&watch->was_dirty, atomic_load(&watch->is_dirty));
	atomic_store(&watch->has_name, true);
}

/* It lacks a value because of a later one. If a power failure took that, the key had none. */
TEST(active_segment_is_synced_before_the_hint_file_is_published)
{
	struct store_test *test = *state;
	struct watch watch = {.is_dirty = false};

	test->options.durability = ARY_DURABILITY_NEVER;
	test->options.rotate_bytes = 4000;
	test->options.checkpoint_bytes_min = UINT64_MAX;
	store_test_open(test);
	store_test_fill(test, KEYS);
	ary_compactor_stop(test->store);
	test->store->options.checkpoint_bytes_min = 1;
	fault_env_set_hook(test->faults, watch_call, &watch);
	store_test_set(test, "k1", "later");
	assert_true(atomic_load(&watch.is_dirty));
	ary_snapshot_write_if_due(test->store, &test->store->compactor->pacer,
				  &test->store->compactor->stopping);
	assert_true(atomic_load(&watch.has_name));
	assert_false(atomic_load(&watch.was_dirty));
	fault_env_set_hook(test->faults, NULL, NULL);
}

/* The name of a new segment may be the one that is not on disk. */
TEST(failed_directory_sync_of_the_hint_file_makes_the_store_read_only)
{
	struct store_test *test = *state;
	struct ary_buf expected = make(test);

	test->options.checkpoint_bytes_min = UINT64_MAX;
	expect_portrait(test, &expected);
	ary_compactor_stop(test->store);
	test->store->options.checkpoint_bytes_min = 1;
	store_test_write_until(test, "100.log", "k1", "again");
	fault_env_fail(test->faults, (struct fault){.kind = FAULT_DIR_SYNC, .nth = 1});
	ary_snapshot_write_if_due(test->store, &test->store->compactor->pacer,
				  &test->store->compactor->stopping);
	assert_int_equal(fault_env_fired(test->faults), 1);
	assert_int_equal(store_test_write(test, "k1", "more"), ARY_READ_ONLY);
	ary_buf_release(&expected);
}

TEST(damaged_hint_file_is_ignored)
{
	struct store_test *test = *state;
	struct ary_buf expected = make(test);
	struct ary_buf whole = file_read(test->path, ARY_FILENAME_SNAPSHOT);
	const uint64_t sizes[] = {0, 1, sizeof(struct ary_snapshot_head), whole.size / 2,
				  whole.size - 1};

	for (uint64_t at = 0; at < whole.size; at += 1 + whole.size / 200) {
		file_flip(test->path, ARY_FILENAME_SNAPSHOT, at, 0x10);
		expect_ignored(test, &expected);
		file_write(test->path, ARY_FILENAME_SNAPSHOT, ary_buf_view(&whole));
	}
	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		file_truncate(test->path, ARY_FILENAME_SNAPSHOT, sizes[i]);
		expect_ignored(test, &expected);
		file_write(test->path, ARY_FILENAME_SNAPSHOT, ary_buf_view(&whole));
	}
	file_append(test->path, ARY_FILENAME_SNAPSHOT, ary_bytes_of("more"));
	expect_ignored(test, &expected);
	file_write(test->path, ARY_FILENAME_SNAPSHOT, ary_buf_view(&whole));
	expect_portrait(test, &expected);
	assert_true(was_used(test));
	ary_buf_release(&whole);
	ary_buf_release(&expected);
}

TEST(hint_file_of_another_version_is_ignored)
{
	struct store_test *test = *state;
	struct ary_buf expected = make(test);
	struct ary_buf bytes = file_read(test->path, ARY_FILENAME_SNAPSHOT);
	struct ary_snapshot_head head;

	memcpy(&head, bytes.data, sizeof(head));
	ary_snapshot_head_finish(&head);
	assert_memory_equal(&head, bytes.data, sizeof(head));
	/* Intact, but for its first words. */
	head.magic[12]++;
	const struct ary_bytes hashed = {(const uint8_t *)&head,
					 offsetof(struct ary_snapshot_head, hash)};
	head.hash = ary_hash(&head.secret, hashed);
	memcpy(bytes.data, &head, sizeof(head));
	file_write(test->path, ARY_FILENAME_SNAPSHOT, ary_buf_view(&bytes));
	expect_ignored(test, &expected);
	ary_buf_release(&bytes);
	ary_buf_release(&expected);
}

/* Without the later segment, the values there are gone, and older ones are back. */
TEST(truncated_segment_fails_the_open)
{
	struct store_test *test = *state;
	struct ary_buf expected = make(test);
	struct ary_error err;
	char last[32];
	int number = 1000;

	do
		snprintf(last, sizeof(last), "%d.log", --number);
	while (!file_exists(test->path, last));
	file_truncate(test->path, last, file_bytes(test->path, last) - 1);
	assert_int_equal(store_test_try_open(test, &err), ARY_CORRUPT);
	assert_non_null(strstr(err.text, last));
	ary_buf_release(&expected);
}

/* The limit counts what an open would have to read. */
TEST(hint_file_is_not_written_below_the_size_threshold)
{
	struct store_test *test = *state;

	test->options.checkpoint_bytes_min = 5000;
	store_test_open(test);
	store_test_fill(test, 10);
	store_test_close(test);
	assert_false(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
	store_test_open(test);
	store_test_fill(test, 100);
	store_test_close(test);
	assert_true(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
	struct ary_buf first = file_read(test->path, ARY_FILENAME_SNAPSHOT);

	/* Nor is it written again for little. */
	store_test_open(test);
	assert_true(was_used(test));
	store_test_fill(test, 10);
	store_test_close(test);
	struct ary_buf second = file_read(test->path, ARY_FILENAME_SNAPSHOT);

	assert_true(ary_bytes_equal(ary_buf_view(&first), ary_buf_view(&second)));
	/* Without the option there is none. */
	test->options.checkpoint_bytes_min = 0;
	store_test_open(test);
	assert_false(was_used(test));
	store_test_close(test);
	assert_false(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
	ary_buf_release(&first);
	ary_buf_release(&second);
}

TEST(leftover_temporary_and_checkpoint_files_are_removed)
{
	static const char *const names[] = {ARY_FILENAME_SNAPSHOT_TEMPORARY,
					    "../" ARY_FILENAME_CHECKPOINT};
	struct store_test *test = *state;
	struct ary_buf expected = make(test);

	for (size_t i = 0; i < 2; i++)
		file_write(test->path, names[i], ary_bytes_of("of an earlier run"));
	expect_portrait(test, &expected);
	assert_true(was_used(test));
	for (size_t i = 0; i < 2; i++)
		assert_false(file_exists(test->path, names[i]));
	ary_buf_release(&expected);
}

/* Whatever fails while it is written: the store is closed, and opens as it was. */
TEST(failed_hint_file_write_does_not_fail_the_close)
{
	static const char name[] = ARY_FILENAME_SNAPSHOT_TEMPORARY;
	static const struct fault faults[] = {
		{.kind = FAULT_FILE_CREATE, .name = name, .nth = 1},
		{.kind = FAULT_FILE_WRITE, .name = name, .nth = 1},
		{.kind = FAULT_FILE_WRITE,
		 .name = name,
		 .nth = 1,
		 .os_errno = ENOSPC,
		 .short_bytes = 50},
		{.kind = FAULT_FILE_WRITE, .name = name, .nth = 3},
		{.kind = FAULT_FILE_SYNC, .name = name, .nth = 1},
		{.kind = FAULT_FILE_CLOSE, .name = name, .nth = 1},
		{.kind = FAULT_DIR_RENAME, .name = name, .nth = 1},
	};
	struct store_test *test = *state;

	fill(test);
	store_test_close(test);
	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
		file_remove(test->path, ARY_FILENAME_SNAPSHOT);
		file_write(test->path, name, ary_bytes_of("of a run that was killed"));
		store_test_open(test);
		store_test_set(test, "k1", "more");
		fault_env_fail(test->faults, faults[i]);
		store_test_close(test);
		assert_int_equal(fault_env_fired(test->faults), 1);
		fault_env_reset(test->faults);
		assert_false(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
		assert_false(file_exists(test->path, name));
		store_test_open(test);
		store_test_expect(test, "k1", "more");
		store_test_close(test);
	}
	store_test_open(test);
	expect_same(test);
}

TEST(hint_file_is_not_written_on_a_nearly_full_disk)
{
	struct store_test *test = *state;

	fill(test);
	/* While it is open, another one may be written at any time. */
	store_test_close(test);
	file_remove(test->path, ARY_FILENAME_SNAPSHOT);
	fault_env_set_space(test->faults, 10 << 10, 1 << 30);
	store_test_open(test);
	store_test_set(test, "k1", "more");
	store_test_close(test);
	assert_false(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
	assert_false(file_exists(test->path, ARY_FILENAME_SNAPSHOT_TEMPORARY));
	fault_env_set_space(test->faults, 100 << 20, 1 << 30);
	store_test_open(test);
	store_test_set(test, "k1", "more");
	store_test_close(test);
	assert_true(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
}

TEST(unreadable_hint_file_is_ignored)
{
	static const char name[] = ARY_FILENAME_SNAPSHOT;
	static const struct fault faults[] = {
		{.kind = FAULT_FILE_OPEN, .name = name, .nth = 1},
		{.kind = FAULT_FILE_OPEN, .name = name, .nth = 1, .os_errno = EACCES},
		{.kind = FAULT_FILE_SIZE, .name = name, .nth = 1},
		/* Of the head, the facts, and the first block. */
		{.kind = FAULT_FILE_READ, .name = name, .nth = 1},
		{.kind = FAULT_FILE_READ, .name = name, .nth = 2},
		{.kind = FAULT_FILE_READ, .name = name, .nth = 3},
		{.kind = FAULT_FILE_READ,
		 .name = name,
		 .nth = 1,
		 .short_read = true,
		 .short_bytes = 100},
		{.kind = FAULT_FILE_READ,
		 .name = name,
		 .nth = 4,
		 .short_read = true,
		 .short_bytes = 1000},
	};
	struct store_test *test = *state;
	struct ary_buf expected = make(test);
	struct ary_buf whole = file_read(test->path, name);

	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
		fault_env_fail(test->faults, faults[i]);
		expect_portrait(test, &expected);
		assert_false(was_used(test));
		assert_int_equal(fault_env_fired(test->faults), 1);
		store_test_kill(test);
		file_write(test->path, name, ary_buf_view(&whole));
	}
	ary_buf_release(&whole);
	ary_buf_release(&expected);
}

/* If memory runs out, the store opens as it was, or says so. */
TEST(open_from_the_hint_file_reports_out_of_memory_or_loads_everything)
{
	struct store_test *test = *state;
	struct ary_buf expected = make(test);
	unsigned long failed = 0;
	bool runs_out = true;

	for (unsigned long nth = 1; runs_out; nth++) {
		struct ary_error err;

		ary_alloc_fail_at(nth, false);
		enum ary_status status = store_test_try_open(test, &err);

		runs_out = ary_alloc_failed();
		ary_alloc_fail_at(0, false);
		failed += status != ARY_OK;
		if (status != ARY_OK) {
			assert_int_equal(status, ARY_NO_MEMORY);
			continue;
		}
		struct ary_buf found = store_portrait(test->store);

		assert_string_equal((const char *)expected.data, (const char *)found.data);
		ary_buf_release(&found);
		store_test_close(test);
	}
	assert_true(failed > 5);
	ary_buf_release(&expected);
}
