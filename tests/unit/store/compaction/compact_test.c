/* SPDX-License-Identifier: MIT */
/* Promise: a compaction frees only stale data, while requests continue. A failed compaction changes
 * nothing, and a later one can succeed. */
/* Tier: tsan */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "env/thread.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"

enum { WAITS_MAX = 1000 };

static struct store_test store;

static int setup(void **state)
{
	store_test_begin(&store);
	store.options.tombstone_ms = 0;
	*state = &store;
	return 0;
}

EACH(setup, store_test_teardown);

/* Several segments, mostly stale: k0 to k9 hold their names, k3 is removed. */
static void write_history(void)
{
	store.options.rotate_bytes = 800;
	store_test_open(&store);
	for (int round = 0; round < 5; round++)
		store_test_fill(&store, 10);
	store_test_remove(&store, "k3");
	assert_true(store_test_stats(&store).logs > 5);
}

static void check_history(void)
{
	char key[16];

	for (int i = 0; i < 10; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		store_test_expect(&store, key, i == 3 ? NULL : key);
	}
}

TEST(merge_keeps_only_live_values)
{
	write_history();
	struct ary_stats before = store_test_stats(&store);
	struct ary_compaction_report report = store_test_compact(&store);
	struct ary_stats after = store_test_stats(&store);
	assert_int_equal(report.status, ARY_OK);
	assert_int_equal(report.runs, 1);
	assert_int_equal(report.state, ARY_COMPACTION_IDLE);
	assert_int_equal(report.records_kept, 9);
	assert_int_equal(report.bytes_after, after.log_bytes);
	assert_int_equal(report.logs_after, after.logs);
	assert_true(report.logs_before >= before.logs);
	assert_true(report.bytes_before >= before.log_bytes);
	assert_int_equal(after.logs, 2);
	assert_int_equal(after.stale_bytes, 0);
	assert_int_equal(after.live_bytes, before.live_bytes);
	assert_int_equal(after.keys, 9);
	assert_int_equal(store_count(store.path), 2);
	check_history();
	store_test_reopen(&store);
	check_history();
	assert_int_equal(store_test_stats(&store).live_bytes, before.live_bytes);
}

TEST(compaction_keeps_the_revision_of_each_key)
{
	uint64_t seqs[3];

	write_history();
	for (int i = 0; i < 3; i++)
		seqs[i] = store_test_seq(&store, i == 0 ? "k0" : i == 1 ? "k5" : "k9");
	uint64_t last = store_test_stats(&store).seq;
	store_test_compact(&store);
	for (int reopened = 0; reopened < 2; reopened++) {
		assert_int_equal(store_test_seq(&store, "k0"), seqs[0]);
		assert_int_equal(store_test_seq(&store, "k5"), seqs[1]);
		assert_int_equal(store_test_seq(&store, "k9"), seqs[2]);
		store_test_reopen(&store);
	}
	assert_true(store_test_set(&store, "next", "1") > last);
}

TEST(compacted_segment_has_a_header_the_live_records_and_a_footer_but_no_tombstone)
{
	char text[64];

	write_history();
	store_test_compact(&store);
	store_test_close(&store);
	int number = 0;
	do {
		snprintf(text, sizeof(text), "%d.log", number++);
	} while (!file_exists(store.path, text));
	struct ary_buf log = file_read(store.path, text);
	struct ary_bytes bytes = ary_buf_view(&log);
	assert_int_equal(line_count(bytes), 11);
	snprintf(text, sizeof(text), "\"cmd\":\"Base\",\"version\":1,\"log\":%d,\"base\":0,",
		 number - 1);
	assert_non_null(memmem(log.data, line_start(bytes, 1), text, strlen(text)));
	assert_int_equal(memcmp(log.data, "{\"seq\":1,", 9), 0);
	uint64_t seal = line_start(bytes, 10);
	assert_non_null(memmem(log.data + seal, log.size - seal, "\"cmd\":\"Seal\"", 12));
	assert_non_null(memmem(log.data + seal, log.size - seal, "\"lines\":10,", 11));
	assert_null(memmem(log.data, log.size, "\"cmd\":\"Rm\"", 10));
	ary_buf_release(&log);
}

TEST(deleted_keys_stay_deleted_after_many_compactions)
{
	char key[16];

	store.options.rotate_bytes = 600;
	store_test_open(&store);
	for (int round = 0; round < 6; round++) {
		store_test_fill(&store, 12);
		for (int i = 0; i < 12; i += 2) {
			snprintf(key, sizeof(key), "k%d", i);
			store_test_remove(&store, key);
		}
		if (round % 2 == 0)
			assert_int_equal(store_test_compact(&store).status, ARY_OK);
		if (round % 3 == 0)
			store_test_reopen(&store);
		for (int i = 0; i < 12; i++) {
			snprintf(key, sizeof(key), "k%d", i);
			store_test_expect(&store, key, i % 2 == 0 ? NULL : key);
		}
	}
}

TEST(compaction_without_stale_data_changes_no_file)
{
	store.options.rotate_bytes = 600;
	store_test_open(&store);
	store_test_fill(&store, 30);
	uint64_t sum = store_sum(store.path);
	struct ary_compaction_report report = store_test_compact(&store);
	assert_int_equal(report.status, ARY_OK);
	assert_int_equal(report.runs, 1);
	assert_int_equal(store_sum(store.path), sum);
}

TEST(compaction_of_an_empty_store_succeeds_and_leaves_it_writable)
{
	store_test_open(&store);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	store_test_set(&store, "a", "1");
	store_test_remove(&store, "a");
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	assert_int_equal(store_test_stats(&store).keys, 0);
	store_test_reopen(&store);
	store_test_expect(&store, "a", NULL);
	store_test_set(&store, "a", "2");
	store_test_reopen(&store);
	store_test_expect(&store, "a", "2");
}

/* Everything is as it was, and the next compaction succeeds. */
static void expect_harmless(enum ary_status expected)
{
	assert_int_equal(store_test_compact(&store).status, expected);
	fault_env_reset(store.faults);
	assert_false(store_test_stats(&store).read_only);
	check_history();
	store_test_set(&store, "k0", "k0");
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	assert_int_equal(store_test_stats(&store).stale_bytes, 0);
	check_history();
	store_test_reopen(&store);
	check_history();
}

/* Injects a fault for the temporary file of the next merge, which is named after the newest segment
 * that is merged. */
static void fail_merge_file(enum fault_kind kind, int os_errno, unsigned long nth)
{
	static char name[32];
	int newest = 0;

	do {
		snprintf(name, sizeof(name), "%d.log", ++newest);
	} while (file_exists(store.path, name));
	/* The active segment is sealed for the compaction, unless it is empty. */
	snprintf(name, sizeof(name), "%d.log", newest - 1);
	bool empty = file_bytes(store.path, name) == 0;
	snprintf(name, sizeof(name), "%d.log.tmp", empty ? newest - 2 : newest - 1);
	fault_env_fail(store.faults, (struct fault){.kind = kind,
						    .name = name,
						    .nth = nth,
						    .os_errno = os_errno,
						    .short_bytes = 100});
}

TEST(full_disk_during_a_merge_changes_nothing)
{
	write_history();
	fail_merge_file(FAULT_FILE_WRITE, ENOSPC, 1);
	expect_harmless(ARY_NO_SPACE);
}

TEST(failed_write_of_a_merge_changes_nothing)
{
	write_history();
	fail_merge_file(FAULT_FILE_WRITE, EIO, 2);
	expect_harmless(ARY_IO);
}

TEST(failed_sync_of_a_merge_changes_nothing)
{
	write_history();
	fail_merge_file(FAULT_FILE_SYNC, EIO, 1);
	expect_harmless(ARY_IO);
}

TEST(failed_truncation_of_a_merge_changes_nothing)
{
	write_history();
	fail_merge_file(FAULT_FILE_WRITE, ENOSPC, 1);
	fail_merge_file(FAULT_FILE_TRUNCATE, EIO, 1);
	expect_harmless(ARY_IO);
}

TEST(merge_file_that_cannot_be_created_changes_nothing)
{
	write_history();
	fail_merge_file(FAULT_FILE_CREATE, EMFILE, 1);
	expect_harmless(ARY_BUSY);
}

TEST(leftover_temporary_file_does_not_block_the_next_merge)
{
	write_history();
	fail_merge_file(FAULT_FILE_WRITE, ENOSPC, 1);
	fail_merge_file(FAULT_DIR_UNLINK, EIO, 1);
	expect_harmless(ARY_NO_SPACE);
}

TEST(compaction_succeeds_if_its_input_files_cannot_be_deleted)
{
	write_history();
	fault_env_fail(store.faults,
		       (struct fault){.kind = FAULT_DIR_UNLINK, .nth = 2, .forever = true});
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	assert_true(store_count(store.path) > 3);
	check_history();
	store_test_remove(&store, "k4");
	store_test_set(&store, "k4", "k4");
	fault_env_reset(store.faults);
	store_test_reopen(&store);
	assert_true(store_count(store.path) <= 3);
	check_history();
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	check_history();
}

static void fail_after_the_merge(enum fault_kind kind, bool after)
{
	struct ary_error err;

	/* Its folder has names, too. */
	store.options.history_ms = 0;
	write_history();
	/* The second merge is of a merge alone, and its name the first thing it changes. */
	store_test_compact(&store);
	store_test_set(&store, "k0", "k0");
	fault_env_fail(store.faults, (struct fault){.kind = kind, .nth = 1, .after = after});
	assert_int_not_equal(store_test_compact(&store).status, ARY_OK);
	check_history();
	assert_true(store_test_stats(&store).read_only);
	assert_int_equal(store_test_write(&store, "k0", "x"), ARY_READ_ONLY);
	fault_env_reset(store.faults);
	assert_int_not_equal(ary_store_close(store.store, &err), ARY_OK);
	store.store = NULL;
	store_test_open(&store);
	check_history();
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	store_test_reopen(&store);
	check_history();
}

TEST(failed_rename_makes_the_store_read_only)
{
	fail_after_the_merge(FAULT_DIR_RENAME, false);
}

TEST(rename_with_an_unknown_outcome_makes_the_store_read_only)
{
	fail_after_the_merge(FAULT_DIR_RENAME, true);
}

TEST(failed_directory_sync_makes_the_store_read_only)
{
	fail_after_the_merge(FAULT_DIR_SYNC, false);
}

TEST(damaged_record_fails_the_compaction_as_corrupt_and_keeps_the_data)
{
	write_history();
	struct ary_buf log = file_read(store.path, "1.log");
	uint64_t at = line_start(ary_buf_view(&log), 2) + 12;
	ary_buf_release(&log);
	file_flip(store.path, "1.log", at, 0x04);
	int files = store_count(store.path);
	struct ary_compaction_report report = store_test_compact(&store);
	assert_int_equal(report.status, ARY_CORRUPT);
	assert_non_null(strstr(report.error.text, "1.log"));
	assert_in_range(store_count(store.path), files, files + 1);
	check_history();
	file_flip(store.path, "1.log", at, 0x04);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	store_test_reopen(&store);
	check_history();
}

/* Not one line of it is damaged; there are too few. */
TEST(truncated_segment_fails_the_compaction_as_corrupt)
{
	write_history();
	struct ary_buf log = file_read(store.path, "1.log");
	uint64_t cut = line_start(ary_buf_view(&log), 2);
	file_truncate(store.path, "1.log", cut);
	assert_int_equal(store_test_compact(&store).status, ARY_CORRUPT);
	file_write(store.path, "1.log", ary_buf_view(&log));
	ary_buf_release(&log);
	check_history();
	store_test_reopen(&store);
	check_history();
}

TEST(compaction_starts_by_itself_at_the_threshold)
{
	store.options.compact_stale_bytes = 2000;
	store.options.rotate_bytes = 1000;
	store_test_open(&store);
	for (int i = 0; i < 200; i++) {
		store_test_fill(&store, 3);
		store_test_remove(&store, "k1");
	}
	struct ary_compaction_report report;
	for (int i = 0; i < WAITS_MAX; i++) {
		ary_store_compaction_report(store.store, &report);
		if (report.state == ARY_COMPACTION_IDLE &&
		    store_test_stats(&store).stale_bytes < 2000)
			break;
		ary_thread_sleep(10);
	}
	assert_true(report.runs > 0);
	assert_int_equal(report.status, ARY_OK);
	assert_true(store_test_stats(&store).stale_bytes < 2000);
	store_test_expect(&store, "k0", "k0");
	store_test_expect(&store, "k1", NULL);
	store_test_reopen(&store);
	store_test_expect(&store, "k2", "k2");
	store_test_expect(&store, "k1", NULL);
}

TEST(compaction_starts_by_itself_when_half_is_stale)
{
	static char value[500001];
	struct ary_compaction_report report;

	memset(value, 'v', sizeof(value) - 1);
	store.options.compact_stale_bytes = UINT64_C(1) << 40;
	store_test_open(&store);
	for (int i = 0; i < 6; i++)
		store_test_set(&store, "a", value);
	ary_store_compaction_report(store.store, &report);
	assert_int_equal(report.runs, 0);
	/* Half of it, but less than 4 MiB, was not enough. */
	for (int i = 0; i < 6; i++)
		store_test_set(&store, "a", value);
	for (int i = 0; i < WAITS_MAX && report.runs == 0; i++) {
		ary_store_compaction_report(store.store, &report);
		ary_thread_sleep(10);
	}
	assert_int_equal(report.runs, 1);
	assert_int_equal(report.status, ARY_OK);
	store_test_expect(&store, "a", value);
}
