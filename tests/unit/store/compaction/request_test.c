/* SPDX-License-Identifier: MIT */
/* Promise: a requested compaction starts and ends, whoever cancels it, joins it or asks for more
 * in the meantime, and however little space the disk has. It does nothing if there is nothing to
 * do. */
/* Tier: tsan */
#include <errno.h>
#include <string.h>

#include "env/thread.h"
#include "lib/sim/hold.h"
#include "lib/store/compaction.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/log_keys.h"
#include "lib/test.h"
#include "store/compaction/compactor.h"

static struct store_test store;

static int setup(void **state)
{
	store_test_begin(&store);
	logs_begin(&store);
	*state = &store;
	return 0;
}

EACH(setup, store_test_teardown);

static void start(struct compaction *compaction, bool full)
{
	compaction_init(compaction, full);
	ary_store_compact(store.store, &compaction->request);
}

static enum ary_status await(struct compaction *compaction)
{
	enum ary_status status = compaction_await(compaction).status;

	compaction_release(compaction);
	return status;
}

static void await_running(void)
{
	struct ary_compaction_report report;

	do {
		ary_store_compaction_report(store.store, &report);
	} while (report.state != ARY_COMPACTION_RUNNING || report.scanned_bytes == 0);
}

/* At a byte a second it would take a quarter of an hour. */
TEST(slow_compaction_can_be_cancelled)
{
	struct compaction compaction;

	store_test_close(&store);
	store.options.compact_bytes_per_second = 1;
	store_test_open(&store);
	assert_false(ary_store_compact_cancel(store.store));
	int a = logs_fill(&store, 'a');
	logs_set(&store, 'a', 1, a);
	uint64_t sum = logs_sum(&store, 0);
	start(&compaction, false);
	await_running();
	store_test_set(&store, "beside", logs_value);
	assert_true(ary_store_compact_cancel(store.store));
	assert_int_equal(await(&compaction), ARY_CANCELLED);
	assert_int_equal(logs_sum(&store, 0), sum);
	assert_false(file_exists(store.path, "0.log.tmp"));
	logs_expect(&store, 'a', 0, a, logs_value);
	store_test_expect(&store, "beside", logs_value);
	assert_int_equal(store_test_write(&store, "after", logs_value), ARY_OK);
}

/* Who wants all of it is not content with a compaction that leaves some. */
TEST(full_compaction_requested_after_a_partial_one_leaves_no_stale_bytes)
{
	struct compaction partial;
	struct compaction full;

	store_test_close(&store);
	store.options.compact_bytes_per_second = 100000;
	store_test_open(&store);
	logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	store_test_set(&store, "a0", logs_value);
	logs_set(&store, 'b', 0, b);
	start(&partial, false);
	start(&full, true);
	assert_int_equal(await(&partial), ARY_OK);
	assert_int_equal(await(&full), ARY_OK);
	assert_int_equal(store_test_stats(&store).stale_bytes, 0);
}

/* Waits for the end of compaction RUN, whatever follows it. */
static void await_end_of(uint64_t run, struct ary_compaction_report *report)
{
	do {
		assert_true(ary_store_compaction_find(store.store, run, report));
		assert_int_equal(report->run, run);
	} while (report->state == ARY_COMPACTION_RUNNING);
}

/* Makes a segment that is worth merging. MERGE holds that merge, which then fails. */
static void prepare_failing_merge(struct hold *merge)
{
	logs_set(&store, 'a', 1, logs_fill(&store, 'a'));
	hold_init(merge, FAULT_FILE_CREATE, ".tmp");
	hold_set(merge, true);
	fault_env_set_hook(store.faults, hold_hook, merge);
	fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_CREATE, .nth = 1});
}

/* Who wants more than the one that runs gets his own, however that ends. */
TEST(queued_full_compaction_runs_after_a_failed_compaction)
{
	struct ary_compaction_report report;
	struct hold merge;
	struct compaction partial;
	struct compaction full;

	prepare_failing_merge(&merge);
	start(&partial, false);
	start(&full, true);
	assert_int_equal(ary_store_compact_start(store.store, true), 2);
	hold_set(&merge, false);
	assert_int_equal(await(&partial), ARY_IO);
	assert_int_equal(partial.request.report.run, 1);
	assert_int_equal(await(&full), ARY_OK);
	assert_int_equal(full.request.report.run, 2);
	assert_true(ary_store_compaction_find(store.store, 2, &report));
	assert_int_equal(report.status, ARY_OK);
	assert_int_equal(store_test_stats(&store).stale_bytes, 0);
	fault_env_reset(store.faults);
	hold_release(&merge);
}

/* Nobody waits for the second one, and it comes all the same. */
TEST(queued_compaction_without_a_waiter_runs_after_a_failed_compaction)
{
	struct ary_compaction_report report;
	struct hold merge;

	prepare_failing_merge(&merge);
	assert_int_equal(ary_store_compact_start(store.store, false), 1);
	assert_int_equal(ary_store_compact_start(store.store, true), 2);
	hold_set(&merge, false);
	await_end_of(1, &report);
	assert_int_equal(report.status, ARY_IO);
	await_end_of(2, &report);
	assert_int_equal(report.status, ARY_OK);
	assert_true(report.full);
	fault_env_reset(store.faults);
	hold_release(&merge);
}

static void await_idle(struct ary_compaction_report *report)
{
	do {
		ary_store_compaction_report(store.store, report);
	} while (report->state == ARY_COMPACTION_RUNNING);
}

/* Whether the thread has seen the one that was begun or not, it ends, and the next can begin. */
TEST(immediate_cancel_leaves_the_compactor_usable)
{
	struct ary_compaction_report report;

	for (int round = 0; round < 300; round++) {
		store_test_set(&store, "k", logs_value);
		ary_store_compact_start(store.store, round % 2 == 0);
		(void)ary_store_compact_cancel(store.store);
		await_idle(&report);
	}
	assert_true(report.runs >= 300);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
}

TEST(full_request_during_a_partial_compaction_is_not_lost)
{
	struct ary_compaction_report report;

	for (int round = 0; round < 300; round++) {
		store_test_set(&store, "k", logs_value);
		ary_store_compact_start(store.store, false);
		ary_store_compact_start(store.store, true);
		await_idle(&report);
		assert_true(report.full);
		assert_int_equal(report.status, ARY_OK);
	}
}

TEST(reports_of_recent_compactions_stay_available)
{
	struct ary_compaction_report report;
	uint64_t first;

	assert_false(ary_store_compaction_find(store.store, 1, &report));
	store_test_set(&store, "k", logs_value);
	first = ary_store_compact_start(store.store, true);
	assert_int_equal(first, 1);
	for (uint64_t later = 1; later <= ARY_COMPACTION_REPORTS_MAX + 1; later++) {
		await_end_of(first, &report);
		assert_true(report.full);
		await_idle(&report);
		assert_int_equal(ary_store_compact_start(store.store, false), first + later);
		await_end_of(first + later, &report);
		assert_false(report.full);
	}
	assert_false(ary_store_compaction_find(store.store, first, &report));
	assert_true(ary_store_compaction_find(store.store, first + 1, &report));
	assert_false(ary_store_compaction_find(store.store, UINT64_MAX, &report));
}

/* At a byte a second the first one runs until it is cancelled. */
TEST(queued_compaction_is_reported_as_running_until_cancelled)
{
	struct ary_compaction_report report;
	uint64_t first;

	store_test_close(&store);
	store.options.compact_bytes_per_second = 1;
	store_test_open(&store);
	logs_set(&store, 'a', 1, logs_fill(&store, 'a'));
	first = ary_store_compact_start(store.store, false);
	assert_int_equal(ary_store_compact_start(store.store, false), first);
	assert_false(ary_store_compaction_find(store.store, first + 1, &report));
	assert_int_equal(ary_store_compact_start(store.store, true), first + 1);
	assert_true(ary_store_compaction_find(store.store, first + 1, &report));
	assert_int_equal(report.state, ARY_COMPACTION_RUNNING);
	assert_true(report.full);
	assert_int_equal(report.scanned_bytes, 0);
	assert_true(ary_store_compact_cancel(store.store));
	assert_false(ary_store_compaction_find(store.store, first + 1, &report));
	await_end_of(first, &report);
	assert_int_equal(report.status, ARY_CANCELLED);
}

/* A merge that the picker wants, but for which the disk has no space, is not tried again and
 * again. */
TEST(compaction_without_disk_space_does_not_busy_loop)
{
	struct ary_compaction_report report;

	store_test_close(&store);
	store.options.merge_bytes_max = UINT64_C(1) << 30;
	store.options.compact_stale_bytes = 500;
	store.options.compact_percent = 10000;
	store_test_open(&store);
	logs_fill(&store, 'a');
	logs_fill(&store, 'b');
	fault_env_set_space(store.faults, 2000, 1 << 20);
	for (int i = 0; i < 5; i++)
		store_test_set(&store, "a0", logs_value);
	for (int i = 0; i < 20; i++)
		ary_thread_sleep(10);
	ary_store_compaction_report(store.store, &report);
	assert_true(report.runs < 60);
}

/* Sets COUNT keys, each named by the letter FIRST and a number, to VALUE. Removes them if VALUE is
 * NULL. */
static void write_many(char first, int count, const char *value)
{
	char name[] = "?00";

	for (int i = 0; i < count; i++) {
		name[0] = first;
		name[1] = (char)('0' + i / 10);
		name[2] = (char)('0' + i % 10);
		assert_int_equal(store_test_write(&store, name, value), ARY_OK);
	}
}

/* Where much is stale that does not pay, a little more that does is worth it. */
TEST(full_disk_starts_a_compaction_once_a_segment_is_worth_merging)
{
	enum { VALUE_BYTES = 60000, LIVE = 25, STALE = 190, REMOVED = 19 };
	static char value[VALUE_BYTES + 1];
	struct ary_compaction_report report;

	store_test_close(&store);
	store.options.compact_stale_bytes = 1 << 30;
	store.options.compact_percent = 90;
	store.options.history_ms = 0;
	store.options.rotate_bytes = (uint64_t)VALUE_BYTES * (LIVE + STALE);
	store_test_open(&store);
	memset(value, 'v', VALUE_BYTES);
	write_many('a', LIVE, value);
	while (store_test_stats(&store).logs < 2)
		store_test_set(&store, "stale", value);
	store_test_reopen(&store);
	write_many('b', REMOVED, value);
	/* Room for one value, as a compaction needs it, but not to take one. */
	fault_env_set_space(store.faults, VALUE_BYTES + 10000, 1 << 30);
	ary_thread_sleep(60);
	assert_int_equal(store_test_write(&store, "refused", value), ARY_NO_SPACE);
	ary_store_compaction_report(store.store, &report);
	assert_int_equal(report.runs, 0);
	uint64_t bytes = store_test_stats(&store).log_bytes;
	write_many('b', REMOVED, NULL);
	for (int i = 0; i < 6000 && store_test_stats(&store).log_bytes > bytes - 1000000; i++)
		ary_thread_sleep(10);
	assert_true(store_test_stats(&store).log_bytes < bytes - 1000000);
}

/* If the free space is not known in advance, each segment's merge is tried, and may fail with
 * ENOSPC. */
TEST(enospc_in_one_merge_does_not_block_other_merges)
{
	int a = logs_fill(&store, 'a');
	logs_fill(&store, 'b');
	int c = logs_fill(&store, 'c');
	logs_set(&store, 'a', 2, a);
	logs_set(&store, 'c', 0, c);
	store_test_remove(&store, "a0");
	uint64_t sum = logs_sum(&store, 0);
	fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_WRITE,
						    .name = "0.log.tmp",
						    .nth = 1,
						    .forever = true,
						    .os_errno = ENOSPC});
	assert_int_equal(store_test_compact(&store).status, ARY_NO_SPACE);
	fault_env_reset(store.faults);
	assert_int_equal(logs_sum(&store, 0), sum);
	assert_true(file_bytes(store.path, "2.log") < 400);
	for (int opened = 0; opened < 2; opened++) {
		store_test_expect(&store, "a0", NULL);
		logs_expect(&store, 'a', 1, a, logs_value);
		logs_expect(&store, 'c', 0, c, logs_value);
		store_test_reopen(&store);
	}
}

TEST(merge_larger_than_the_free_space_is_not_started)
{
	ary_compactor_stop(store.store);
	store.store->options.history_ms = 0;
	assert_int_equal(ary_compactor_start(store.store, NULL), ARY_OK);
	int a = logs_fill(&store, 'a');
	logs_fill(&store, 'b');
	int c = logs_fill(&store, 'c');
	logs_set(&store, 'a', 4, a);
	logs_set(&store, 'c', 1, c);
	uint64_t sum = logs_sum(&store, 0);
	fault_env_set_space(store.faults, 100, 1 << 20);
	assert_int_equal(store_test_compact(&store).status, ARY_NO_SPACE);
	assert_int_equal(logs_sum(&store, 0), sum);
	/* One fits, and one does not. */
	fault_env_set_space(store.faults, 500, 1 << 20);
	struct ary_compaction_report report = store_test_compact(&store);
	assert_int_equal(report.status, ARY_NO_SPACE);
	assert_true(report.selected_logs >= 1);
	assert_int_equal(logs_sum(&store, 0), sum);
	assert_true(file_bytes(store.path, "2.log") < 600);
	fault_env_reset(store.faults);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	assert_true(logs_sum(&store, 0) != sum);
	store_test_reopen(&store);
	logs_expect(&store, 'a', 0, a, logs_value);
	logs_expect(&store, 'c', 0, c, logs_value);
}
