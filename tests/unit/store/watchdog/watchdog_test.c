/* SPDX-License-Identifier: MIT */
/* Promise: while a disk call of the commit thread hangs, the store is not ready, refuses its queued
 * writes, and serves reads and statistics. It recovers with the disk. Neither a slow disk nor a
 * pause of the process counts as a hang. */
/* Tier: tsan */
#include "store/watchdog/watchdog.h"

#include "base/check.h"
#include "env/latch.h"
#include "lib/sim/hold.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/archive/table.h"
#include "store/update/update.h"

static const uint64_t SECOND_NS = 1000000000;

static struct store_test test;
static struct hold hold;

struct pending {
	struct ary_write write;
	struct ary_update update;
	struct ary_latch latch;
};

static int setup(void **state)
{
	(void)state;
	store_test_begin(&test);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	hold_set(&hold, false);
	store_test_end(&test);
	hold_release(&hold);
	return 0;
}

EACH(setup, teardown);

static void open_latch(struct ary_write *write)
{
	ary_latch_open(write->context);
}

static struct ary_write *prepare(struct pending *pending, const char *key)
{
	ary_latch_init(&pending->latch);
	pending->write = (struct ary_write){.op = ARY_WRITE_SET,
					    .key = ary_bytes_of(key),
					    .done = open_latch,
					    .context = &pending->latch};
	return &pending->write;
}

static void touch(struct pending *pending, const char *key)
{
	struct ary_write *write = prepare(pending, key);

	pending->update = (struct ary_update){.kind = ARY_UPDATE_TOUCH};
	write->op = ARY_WRITE_UPDATE;
	write->update = &pending->update;
	write->ttl_ms = 3600000;
	ary_update_submit(test.store, write);
}

static void expect(struct pending *pending, enum ary_status status)
{
	ary_latch_wait_and_release(&pending->latch);
	assert_int_equal(pending->write.status, status);
}

/* Opens a store without the watchdog's thread. Its next call of KIND hangs. */
static void open_to_hang(enum fault_kind kind)
{
	hold_init(&hold, kind, "");
	store_test_open(&test);
	test.store->options.hung_ms = 20000;
	store_test_set(&test, "old", "1");
	fault_env_set_hook(test.faults, hold_hook, &hold);
	hold_set(&hold, true);
}

static void pass_seconds(unsigned seconds)
{
	while (seconds-- > 0) {
		fault_env_pass_time(test.faults, SECOND_NS);
		ary_watchdog_check(test.store);
	}
}

/* Waits until the commit thread is held, and takes the first sample. */
static void await_hang(void)
{
	hold_await(&hold);
	fault_env_hold_clock(test.faults, true);
	ary_watchdog_check(test.store);
}

static void hang_and_recover(enum fault_kind kind)
{
	struct pending taken, queued;

	open_to_hang(kind);
	ary_store_submit(test.store, prepare(&taken, "taken"));
	await_hang();
	ary_store_submit(test.store, prepare(&queued, "queued"));
	pass_seconds(19);
	assert_int_equal(ary_store_ready(test.store, NULL), ARY_OK);
	pass_seconds(1);
	assert_int_equal(ary_store_ready(test.store, NULL), ARY_READ_ONLY);
	expect(&queued, ARY_READ_ONLY);
	store_test_expect(&test, "old", "1");
	fault_env_set_space(test.faults, UINT64_C(1) << 50, UINT64_C(1) << 50);
	assert_in_range(store_test_stats(&test).disk_free_bytes, 1, (UINT64_C(1) << 50) - 1);
	hold_set(&hold, false);
	expect(&taken, ARY_OK);
	store_test_set(&test, "new", "2");
	assert_int_equal(ary_store_ready(test.store, NULL), ARY_OK);
	assert_int_equal(store_test_stats(&test).queue_bytes, 0);
	store_test_expect(&test, "queued", NULL);
}

TEST(hung_write_refuses_queued_writes_until_the_disk_recovers)
{
	hang_and_recover(FAULT_FILE_WRITE);
}

TEST(hung_fsync_refuses_queued_writes_until_the_disk_recovers)
{
	hang_and_recover(FAULT_FILE_SYNC);
}

TEST(hung_interval_fsync_refuses_queued_writes_until_the_disk_recovers)
{
	test.options.durability = ARY_DURABILITY_INTERVAL;
	hang_and_recover(FAULT_FILE_SYNC);
}

TEST(hung_rotation_refuses_queued_writes_until_the_disk_recovers)
{
	test.options.rotate_bytes = 1;
	test.options.history_ms = 0;
	hang_and_recover(FAULT_FILE_CREATE);
}

TEST(hung_fsync_in_cache_mode_refuses_waiting_writes_until_the_disk_recovers)
{
	test.options.cache_bytes = 64 << 20;
	test.options.queue_bytes_max = 1;
	hang_and_recover(FAULT_FILE_SYNC);
}

TEST(updates_queued_behind_a_hung_update_are_refused)
{
	struct pending taken, queued;

	open_to_hang(FAULT_FILE_SYNC);
	touch(&taken, "old");
	await_hang();
	touch(&queued, "old");
	pass_seconds(20);
	expect(&queued, ARY_READ_ONLY);
	hold_set(&hold, false);
	expect(&taken, ARY_OK);
	touch(&queued, "old");
	expect(&queued, ARY_OK);
}

TEST(slow_calls_pauses_and_idle_time_do_not_count_as_a_hang)
{
	struct pending taken;

	open_to_hang(FAULT_FILE_SYNC);
	for (unsigned i = 0; i < 2; i++) {
		hold_set(&hold, true);
		ary_store_submit(test.store, prepare(&taken, "taken"));
		await_hang();
		fault_env_pass_time(test.faults, 3600 * SECOND_NS);
		pass_seconds(15);
		assert_false(ary_store_is_hung(test.store));
		hold_set(&hold, false);
		expect(&taken, ARY_OK);
	}
	pass_seconds(30);
	assert_false(ary_store_is_hung(test.store));
}

TEST(watchdog_thread_detects_a_hang_by_itself)
{
	struct pending taken;

	hold_init(&hold, FAULT_FILE_SYNC, "");
	test.options.hung_ms = 100;
	store_test_open(&test);
	fault_env_set_hook(test.faults, hold_hook, &hold);
	hold_set(&hold, true);
	ary_store_submit(test.store, prepare(&taken, "taken"));
	hold_await(&hold);
	assert_int_equal(store_test_write(&test, "queued", "1"), ARY_READ_ONLY);
	hold_set(&hold, false);
	expect(&taken, ARY_OK);
}

static void create_archive(void *context)
{
	struct ary_dir *dir;

	ARY_CHECK(ary_archive_dir(context, true, &dir, NULL) == ARY_OK);
}

TEST(stats_do_not_block_on_a_hung_archive_directory)
{
	struct ary_thread thread;

	open_to_hang(FAULT_DIR_OPEN_CHILD);
	assert_int_equal(ary_thread_start(&thread, "test", create_archive, test.store, NULL),
			 ARY_OK);
	hold_await(&hold);
	assert_int_equal(store_test_stats(&test).keys, 1);
	hold_set(&hold, false);
	ary_thread_join(&thread);
}
