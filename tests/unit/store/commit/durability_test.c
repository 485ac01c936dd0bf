/* SPDX-License-Identifier: MIT */
/* Promise: an acknowledged write is as durable as its mode promises. A write whose sync failed is
 * never acknowledged, shown or tried again. */
/* Tier: tsan */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "env/thread.h"
#include "lib/sim/recorder.h"
#include "lib/store/files.h"
#include "lib/test.h"
#include "store/core/state.h"

enum { WAITS_MAX = 1000 };

static struct store_test store;
static struct recorder recorder;
static struct write_batch *batch;

static int setup(void **state)
{
	(void)state;
	batch = recorder_begin(&recorder, &store);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	recorder_end(&recorder, &store, batch);
	return 0;
}

EACH(setup, teardown);

static void fail_calls(enum fault_kind kind, int os_errno, bool forever)
{
	fault_env_fail(
		store.faults,
		(struct fault){.kind = kind, .nth = 1, .os_errno = os_errno, .forever = forever});
}

/* The store takes no write, but answers reads; closing it tells, and the next open serves. */
static void expect_read_only(const char *key, const char *value)
{
	struct ary_error err;

	assert_true(store_test_stats(&store).read_only);
	assert_int_equal(ary_store_ready(store.store, &err), ARY_READ_ONLY);
	assert_int_equal(store_test_write(&store, "later", "x"), ARY_READ_ONLY);
	assert_int_equal(store_test_write(&store, key, NULL), ARY_READ_ONLY);
	assert_int_equal(store_test_compact(&store).status, ARY_READ_ONLY);
	store_test_expect(&store, key, value);
	assert_int_not_equal(ary_store_close(store.store, &err), ARY_OK);
	store.store = NULL;
	fault_env_reset(store.faults);
	store_test_open(&store);
	store_test_expect(&store, key, value);
	store_test_expect(&store, "later", NULL);
	store_test_set(&store, "later", "works");
	store_test_reopen(&store);
	store_test_expect(&store, "later", "works");
	store_test_expect(&store, key, value);
}

TEST(mode_always_acknowledges_only_after_the_fsync)
{
	char key[16];

	store.options.rotate_bytes = 3000;
	store_test_open(&store);
	for (int i = 0; i < 300; i++) {
		snprintf(key, sizeof(key), "k%d", i % 7);
		write_batch_add(batch, key, "value");
	}
	write_batch_submit(batch, store.store, 0);
	write_batch_wait(batch);
	char last = 's';
	for (size_t i = 0; i < recorder.count; i++) {
		if (recorder.events[i] == 'd')
			assert_int_equal(last, 's');
		else
			last = recorder.events[i];
	}
	assert_int_equal(recorder_count(&recorder, 'd'), 300);
	assert_int_equal(recorder_count(&recorder, 'w'), recorder_count(&recorder, 's'));
}

TEST(mode_always_syncs_once_per_group_commit)
{
	store_test_open(&store);
	for (int i = 0; i < 101; i++)
		write_batch_add(batch, "k", "value");
	recorder_submit_behind(&recorder, store.store, batch, 0);
	for (int i = 0; i < 101; i++)
		assert_int_equal(batch->writes[i].status, ARY_OK);
	struct ary_stats stats = store_test_stats(&store);
	assert_int_equal(stats.groups, 2);
	assert_int_equal(stats.syncs, 2);
	assert_int_equal(stats.sets, 101);
	assert_int_equal(recorder_count(&recorder, 's'), 2);
}

TEST(mode_never_syncs_only_the_first_group_after_open_or_rotation)
{
	store.options.durability = ARY_DURABILITY_NEVER;
	store_test_open(&store);
	for (int i = 0; i < 20; i++)
		store_test_set(&store, "k", "v");
	assert_int_equal(recorder_count(&recorder, 's'), 1);
	store_test_kill(&store);
	fault_env_set_hook(store.faults, recorder_hook, &recorder);
	store_test_open(&store);
	recorder_forget(&recorder);
	store_test_set(&store, "k", "v");
	assert_int_equal(recorder_count(&recorder, 's'), 1);
	store_test_set(&store, "k", "v");
	assert_int_equal(recorder_count(&recorder, 's'), 1);
	store_test_close(&store);
	store.options.rotate_bytes = file_bytes(store.path, "0.log") + 1;
	store_test_open(&store);
	store_test_set(&store, "k", "v");
	store_test_write_until(&store, "1.log", "k", "v");
	recorder_forget(&recorder);
	for (int i = 0; i < 5; i++)
		store_test_set(&store, "k", "v");
	assert_int_equal(recorder_count(&recorder, 's'), 1);
}

/* Before the next segment gets its first byte, the sealed one is on disk. */
TEST(mode_never_still_syncs_a_sealed_segment)
{
	store.options.durability = ARY_DURABILITY_NEVER;
	store.options.rotate_bytes = 600;
	store_test_open(&store);
	while (!file_exists(store.path, "1.log")) {
		recorder_forget(&recorder);
		store_test_set(&store, "k", "v");
	}
	assert_int_equal(recorder_count(&recorder, 's'), 1);
	assert_int_equal(recorder.events[recorder.count - 1], 's');
}

TEST(mode_interval_syncs_new_writes_once_in_the_background)
{
	store.options.durability = ARY_DURABILITY_INTERVAL;
	store.options.sync_interval_ms = 30;
	store_test_open(&store);
	store_test_set(&store, "first", "of the run");
	uint64_t before = store_test_stats(&store).syncs;
	store_test_set(&store, "k", "v");
	for (int i = 0; i < WAITS_MAX && store_test_stats(&store).syncs == before; i++)
		ary_thread_sleep(10);
	assert_int_equal(store_test_stats(&store).syncs, before + 1);
	/* With nothing new there is nothing to sync. */
	for (int i = 0; i < 10; i++)
		ary_thread_sleep(10);
	assert_int_equal(store_test_stats(&store).syncs, before + 1);
}

TEST(failed_interval_sync_makes_the_store_read_only)
{
	store.options.durability = ARY_DURABILITY_INTERVAL;
	store.options.sync_interval_ms = 30;
	store_test_open(&store);
	store_test_set(&store, "first", "of the run");
	fail_calls(FAULT_FILE_SYNC, EIO, true);
	store_test_set(&store, "k", "v");
	for (int i = 0; i < WAITS_MAX && !store_test_stats(&store).read_only; i++)
		ary_thread_sleep(10);
	expect_read_only("first", "of the run");
}

static void fail_sync_of_a_group(int os_errno)
{
	store_test_open(&store);
	store_test_set(&store, "k", "old");
	write_batch_add(batch, "other", "in time");
	write_batch_add(batch, "k", "new");
	write_batch_add(batch, "k2", "new");
	write_batch_add(batch, "k3", "new");
	recorder_submit_held(&recorder, store.store, &batch->writes[0]);
	/* The sync that is held has been counted; the next one fails. */
	write_batch_submit(batch, store.store, 1);
	fault_env_fail(store.faults,
		       (struct fault){.kind = FAULT_FILE_SYNC, .nth = 2, .os_errno = os_errno});
	hold_set(&recorder.sync, false);
	write_batch_wait(batch);
	assert_int_equal(batch->writes[0].status, ARY_OK);
	for (int i = 1; i < 4; i++)
		assert_int_equal(batch->writes[i].status, ARY_UNCERTAIN);
	store_test_expect(&store, "k2", NULL);
	store_test_expect(&store, "k3", NULL);
	store_test_expect(&store, "k", "old");
	store_test_expect(&store, "other", "in time");
}

static void expect_no_more_syncs(void)
{
	unsigned long syncs = fault_env_calls(store.faults, FAULT_FILE_SYNC);

	assert_int_equal(store_test_write(&store, "k", "x"), ARY_READ_ONLY);
	assert_int_equal(store_test_compact(&store).status, ARY_READ_ONLY);
	struct ary_error err;
	assert_int_not_equal(ary_store_close(store.store, &err), ARY_OK);
	store.store = NULL;
	assert_int_equal(fault_env_calls(store.faults, FAULT_FILE_SYNC), syncs);
	store_test_open(&store);
	store_test_expect(&store, "other", "in time");
	store_test_set(&store, "k", "newest");
	store_test_reopen(&store);
	store_test_expect(&store, "k", "newest");
}

TEST(failed_fsync_gives_its_writes_an_unknown_outcome_and_is_not_retried)
{
	fail_sync_of_a_group(EIO);
	expect_no_more_syncs();
}

/* Delayed allocation: space may run out as late as that, and the data is lost all the same. */
TEST(enospc_from_fsync_gives_an_unknown_outcome_and_is_not_retried)
{
	fail_sync_of_a_group(ENOSPC);
	expect_no_more_syncs();
}

TEST(store_is_read_only_after_a_failed_sync)
{
	store_test_open(&store);
	store_test_set(&store, "k", "old");
	fail_calls(FAULT_FILE_SYNC, EIO, false);
	assert_int_equal(store_test_write(&store, "j", "new"), ARY_UNCERTAIN);
	store_test_expect(&store, "j", NULL);
	expect_read_only("k", "old");
}

TEST(write_with_eio_is_rolled_back_and_makes_the_store_read_only)
{
	store_test_open(&store);
	store_test_set(&store, "k", "old");
	uint64_t bytes = file_bytes(store.path, "0.log");
	fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_WRITE,
						    .nth = 1,
						    .os_errno = EIO,
						    .short_bytes = 10});
	assert_int_equal(store_test_write(&store, "k", "new"), ARY_IO);
	assert_int_equal(file_bytes(store.path, "0.log"), bytes);
	expect_read_only("k", "old");
}

TEST(full_disk_refuses_writes_until_there_is_space)
{
	store_test_open(&store);
	store_test_set(&store, "k", "old");
	uint64_t bytes = file_bytes(store.path, "0.log");
	for (size_t taken = 0; taken < 60; taken += 20) {
		fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_WRITE,
							    .nth = 1,
							    .os_errno = ENOSPC,
							    .short_bytes = taken});
		assert_int_equal(store_test_write(&store, "k", "new"), ARY_NO_SPACE);
		assert_int_equal(file_bytes(store.path, "0.log"), bytes);
		store_test_expect(&store, "k", "old");
		assert_false(store_test_stats(&store).read_only);
	}
	store_test_set(&store, "j", "later");
	assert_int_equal(ary_store_ready(store.store, NULL), ARY_OK);
	store_test_kill(&store);
	store_test_open(&store);
	store_test_expect(&store, "k", "old");
	store_test_expect(&store, "j", "later");
}

/* The cut itself must be durable before "not stored" is answered. */
static _Atomic uint64_t bytes_at_sync;

static void note_size_at_sync(void *context, enum fault_kind kind, const char *name)
{
	if (kind == FAULT_FILE_SYNC && strcmp(name, "0.log") == 0)
		bytes_at_sync = file_bytes(store.path, name);
	recorder_hook(context, kind, name);
}

TEST(refused_write_is_truncated_durably_before_the_reply)
{
	store_test_open(&store);
	store_test_set(&store, "k", "old");
	uint64_t bytes = file_bytes(store.path, "0.log");
	recorder_forget(&recorder);
	fault_env_set_hook(store.faults, note_size_at_sync, &recorder);
	fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_WRITE,
						    .name = "0.log",
						    .nth = 1,
						    .os_errno = ENOSPC,
						    .short_bytes = 10});
	const struct ary_write *write = write_batch_add(batch, "k", "new");
	write_batch_submit(batch, store.store, 0);
	write_batch_wait(batch);
	assert_int_equal(write->status, ARY_NO_SPACE);
	/* Write, sync, reply. The partial record was gone when the sync began. */
	assert_string_equal(recorder.events, "wsd");
	assert_int_equal(bytes_at_sync, bytes);
}

static void fail_to_cut(enum fault_kind kind)
{
	store_test_open(&store);
	store_test_set(&store, "k", "old");
	fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_WRITE,
						    .nth = 1,
						    .os_errno = ENOSPC,
						    .short_bytes = 30});
	fail_calls(kind, EIO, false);
	assert_int_equal(store_test_write(&store, "j", "new"), ARY_UNCERTAIN);
	expect_read_only("k", "old");
}

TEST(failed_truncation_of_a_refused_write_gives_an_unknown_outcome)
{
	fail_to_cut(FAULT_FILE_TRUNCATE);
}

TEST(unsynced_truncation_of_a_refused_write_gives_an_unknown_outcome)
{
	fail_to_cut(FAULT_FILE_SYNC);
}

TEST(free_space_below_the_reserve_refuses_sets_but_accepts_deletes)
{
	store.options.disk_reserve_bytes = 1 << 20;
	store_test_open(&store);
	store_test_set(&store, "k", "old");
	store_test_set(&store, "gone", "old");
	fault_env_set_space(store.faults, 1000, UINT64_C(1) << 30);
	enum ary_status status = ARY_OK;
	for (int i = 0; i < WAITS_MAX && status == ARY_OK; i++) {
		status = store_test_write(&store, "k", "old");
		ary_thread_sleep(10);
	}
	assert_int_equal(status, ARY_NO_SPACE);
	assert_int_equal(ary_store_ready(store.store, NULL), ARY_NO_SPACE);
	assert_int_equal(store_test_write(&store, "gone", NULL), ARY_OK);
	store_test_expect(&store, "gone", NULL);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	fault_env_set_space(store.faults, UINT64_C(1) << 29, UINT64_C(1) << 30);
	for (int i = 0; i < WAITS_MAX && ary_store_ready(store.store, NULL) != ARY_OK; i++)
		ary_thread_sleep(10);
	assert_int_equal(ary_store_ready(store.store, NULL), ARY_OK);
	store_test_set(&store, "k", "new");
}

TEST(large_write_succeeds_right_after_disk_space_is_freed)
{
	static char value[100001];

	memset(value, 'v', sizeof(value) - 1);
	fault_env_set_space(store.faults, 150000, UINT64_C(1) << 30);
	fault_env_hold_clock(store.faults, true);
	store_test_open(&store);
	store_test_set(&store, "k", "v");
	fault_env_set_space(store.faults, 1 << 29, UINT64_C(1) << 30);
	store_test_set(&store, "k", value);
}

/* So that there is room to rewrite them when the disk is full. */
TEST(segments_are_smaller_on_a_nearly_full_disk)
{
	static char value[300001];

	memset(value, 'v', sizeof(value) - 1);
	store_test_open(&store);
	fault_env_set_space(store.faults, 8 << 20, UINT64_C(1) << 30);
	for (int i = 0; i < 15; i++)
		store_test_set(&store, "k", value);
	uint64_t logs = store_test_stats(&store).logs;
	assert_in_range(logs, 3, 6);
	assert_in_range(file_bytes(store.path, "0.log"), 1 << 20, 2500000);
	fault_env_set_space(store.faults, UINT64_C(1) << 40, UINT64_C(1) << 41);
	/* It is looked at again a moment later. */
	for (int i = 0; i < 10; i++)
		ary_thread_sleep(10);
	for (int i = 0; i < 30; i++)
		store_test_set(&store, "k", value);
	assert_in_range(store_test_stats(&store).logs, logs, logs + 1);
}

TEST(failed_rotation_keeps_writing_to_the_active_segment)
{
	store.options.rotate_bytes = 500;
	store_test_open(&store);
	store_test_set(&store, "k", "v");
	uint32_t slot = atomic_load(&store.store->segments.slot_next);
	fail_calls(FAULT_FILE_CREATE, EMFILE, true);
	for (int i = 0; i < 20; i++)
		store_test_set(&store, "k", "v");
	assert_true(file_bytes(store.path, "0.log") > 1000);
	assert_int_equal(store_count(store.path), 1);
	assert_int_equal(store_test_compact(&store).status, ARY_BUSY);
	/* Repeated tries share one slot, so they do not make old slots recur sooner. */
	assert_int_equal(atomic_load(&store.store->segments.slot_next), (uint32_t)(slot + 1));
	fault_env_reset(store.faults);
	store_test_set(&store, "k", "w");
	assert_true(file_exists(store.path, "1.log"));
	store_test_reopen(&store);
	store_test_expect(&store, "k", "w");
}

TEST(failed_creation_of_the_first_segment_is_retried)
{
	store_test_open(&store);
	fail_calls(FAULT_FILE_CREATE, EMFILE, false);
	assert_int_equal(store_test_write(&store, "k", "v"), ARY_BUSY);
	store_test_set(&store, "k", "v");
	store_test_reopen(&store);
	store_test_expect(&store, "k", "v");
}

TEST(failed_directory_sync_at_rotation_makes_the_store_read_only)
{
	store.options.rotate_bytes = 500;
	store_test_open(&store);
	store_test_set(&store, "k", "v");
	fail_calls(FAULT_DIR_SYNC, EIO, false);
	while (!store_test_stats(&store).read_only)
		store_test_set(&store, "k", "v");
	expect_read_only("k", "v");
}

/* Stores one value whose group finds that the next segment's name cannot be synced. */
static void set_the_last_value(enum ary_durability durability)
{
	static char value[501];

	memset(value, 'v', sizeof(value) - 1);
	store.options.durability = durability;
	store.options.sync_interval_ms = 30;
	store.options.rotate_bytes = sizeof(value);
	store_test_open(&store);
	store_test_set(&store, "first", "of the run");
	fail_calls(FAULT_DIR_SYNC, EIO, false);
	store_test_set(&store, "k", value);
	assert_true(store_test_stats(&store).read_only);
}

TEST(read_only_store_still_syncs_earlier_writes_at_the_interval)
{
	set_the_last_value(ARY_DURABILITY_INTERVAL);
	for (int i = 0; i < WAITS_MAX && store_test_stats(&store).syncs == 1; i++)
		ary_thread_sleep(10);
	assert_int_equal(store_test_stats(&store).syncs, 2);
}

TEST(read_only_store_still_syncs_earlier_writes_at_close)
{
	struct ary_error err;

	set_the_last_value(ARY_DURABILITY_NEVER);
	unsigned long syncs = fault_env_calls(store.faults, FAULT_FILE_SYNC);
	assert_int_equal(ary_store_close(store.store, &err), ARY_READ_ONLY);
	store.store = NULL;
	assert_int_equal(fault_env_calls(store.faults, FAULT_FILE_SYNC), syncs + 1);
}

TEST(close_reports_a_failed_sync)
{
	struct ary_error err;

	store.options.durability = ARY_DURABILITY_NEVER;
	store_test_open(&store);
	store_test_set(&store, "first", "of the run");
	store_test_set(&store, "k", "v");
	fail_calls(FAULT_FILE_SYNC, EIO, true);
	assert_int_not_equal(ary_store_close(store.store, &err), ARY_OK);
	store.store = NULL;
	fault_env_reset(store.faults);
	store_test_open(&store);
	store_test_expect(&store, "first", "of the run");
}

/* That it is read-only, and why, was told before; what it took before may be lost now. */
TEST(close_of_a_read_only_store_reports_a_failed_sync)
{
	struct ary_error err;

	set_the_last_value(ARY_DURABILITY_NEVER);
	fail_calls(FAULT_FILE_SYNC, EIO, true);
	enum ary_status status = ary_store_close(store.store, &err);
	store.store = NULL;
	assert_int_equal(status, ARY_UNCERTAIN);
}

TEST(close_with_a_full_disk_loses_nothing)
{
	store_test_open(&store);
	store_test_set(&store, "k", "v");
	fail_calls(FAULT_FILE_WRITE, ENOSPC, true);
	store_test_close(&store);
	fault_env_reset(store.faults);
	store_test_open(&store);
	store_test_expect(&store, "k", "v");
}
