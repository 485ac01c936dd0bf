/* SPDX-License-Identifier: MIT */
/* Promise: a compaction rewrites only the segments that are worth it, one by one or with their
 * neighbours. Removed values do not come back, whichever segments are rewritten and whichever files
 * are left over. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "env/thread.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/log_keys.h"
#include "lib/test.h"

enum { WAITS_MAX = 1000 };

static struct store_test store;

static int setup(void **state)
{
	store_test_begin(&store);
	logs_begin(&store);
	*state = &store;
	return 0;
}

EACH(setup, store_test_teardown);

TEST(only_the_segment_with_enough_stale_data_is_rewritten)
{
	uint64_t sums[5];
	int count[5];

	for (int i = 0; i < 5; i++)
		count[i] = logs_fill(&store, (char)('a' + i));
	logs_set(&store, 'c', 0, count[2]);
	for (int i = 0; i < 5; i++)
		sums[i] = logs_sum(&store, i);
	struct ary_compaction_report report = store_test_compact(&store);
	assert_int_equal(report.status, ARY_OK);
	assert_int_equal(report.selected_logs, 1);
	assert_int_equal(report.records_kept, 0);
	assert_true(report.selected_bytes < report.bytes_before / 4);
	assert_int_equal(report.scanned_bytes, report.selected_bytes);
	assert_true(report.written_bytes < 450);
	assert_int_equal(store_test_compact(&store).selected_logs, 0);
	for (int i = 0; i < 5; i++)
		assert_true((logs_sum(&store, i) == sums[i]) == (i != 2));
	for (int opened = 0; opened < 2; opened++) {
		for (int i = 0; i < 5; i++)
			logs_expect(&store, (char)('a' + i), 0, count[i], logs_value);
		store_test_reopen(&store);
	}
}

TEST(mostly_live_segment_is_rewritten_only_by_a_full_compaction)
{
	int count = logs_fill(&store, 'a');
	logs_fill(&store, 'b');
	store_test_set(&store, "a0", logs_value);
	uint64_t sum = logs_sum(&store, 0);
	assert_int_equal(store_test_compact(&store).selected_logs, 0);
	assert_int_equal(logs_sum(&store, 0), sum);
	assert_true(store_test_stats(&store).stale_bytes > 0);
	struct ary_compaction_report report = store_test_compact_full(&store);
	assert_int_equal(report.status, ARY_OK);
	assert_int_equal(report.selected_logs, 1);
	/* All but a0, and the one that setup wrote. */
	assert_int_equal(report.records_kept, count);
	assert_int_equal(store_test_stats(&store).stale_bytes, 0);
	logs_expect(&store, 'a', 0, count, logs_value);
}

/* Key a0 lies in a segment that stays as it is, so its tombstone must stay, too. */
TEST(tombstone_stays_while_an_older_segment_may_hold_its_key)
{
	int a = logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	store_test_remove(&store, "a0");
	logs_set(&store, 'b', 0, b);
	logs_set(&store, 'b', 0, b);
	int c = logs_fill(&store, 'c');
	logs_set(&store, 'c', 0, c);
	struct ary_compaction_report report = store_test_compact(&store);
	assert_int_equal(report.status, ARY_OK);
	assert_false(file_exists(store.path, "1.log"));
	assert_int_equal(logs_count_text(&store, "\"cmd\":\"Rm\""), 1);
	for (int opened = 0; opened < 2; opened++) {
		store_test_expect(&store, "a0", NULL);
		logs_expect(&store, 'a', 1, a, logs_value);
		logs_expect(&store, 'b', 0, b, logs_value);
		logs_expect(&store, 'c', 0, c, logs_value);
		store_test_reopen(&store);
	}
	/* Once no lower segment holds the key, the tombstone goes. */
	assert_int_equal(store_test_compact_full(&store).status, ARY_OK);
	assert_int_equal(logs_count_text(&store, "\"cmd\":\"Rm\""), 0);
	store_test_reopen(&store);
	store_test_expect(&store, "a0", NULL);
	logs_expect(&store, 'a', 1, a, logs_value);
}

/* A segment whose values are all live needs no tombstones above it. A segment that a merge has
 * cleaned says so, also after the store was closed. */
TEST(tombstones_are_dropped_if_older_segments_have_no_stale_values)
{
	int a = logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	logs_remove(&store, 'b', 0, b);
	logs_set(&store, 'd', 0, LOGS_KEYS);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	assert_int_equal(logs_count_text(&store, "\"cmd\":\"Rm\""), 0);
	uint64_t sum = logs_sum(&store, 0);
	assert_int_equal(store_test_compact_full(&store).status, ARY_OK);
	assert_int_equal(logs_sum(&store, 0), sum);
	store_test_reopen(&store);
	logs_expect(&store, 'a', 0, a, logs_value);
	logs_expect(&store, 'b', 0, b, NULL);
	logs_expect(&store, 'd', 0, LOGS_KEYS, logs_value);
}

TEST(tombstone_is_dropped_after_a_restart_if_its_value_was_compacted_away)
{
	int a = logs_fill(&store, 'a');
	logs_fill(&store, 'b');
	store_test_remove(&store, "a0");
	logs_set(&store, 'a', 1, 4);
	logs_fill(&store, 'c');
	/* The tombstone alone does not pay; what it hides goes. */
	assert_int_equal(store_test_compact(&store).selected_logs, 1);
	assert_int_equal(logs_count_text(&store, "\"cmd\":\"Rm\""), 1);
	assert_int_equal(logs_count_text(&store, "\"key\":\"a0\",\"value\""), 0);
	/* Something else becomes stale there, so that the segment is not clean by itself any
	 * more. */
	store_test_set(&store, "a5", logs_value);
	store_test_close(&store);
	store.options.compact_percent = 140;
	store_test_open(&store);
	logs_set(&store, 'a', 1, 4);
	assert_true(store_test_compact(&store).selected_logs >= 1);
	assert_true(store_test_stats(&store).stale_bytes > 0);
	assert_int_equal(logs_count_text(&store, "\"cmd\":\"Rm\""), 0);
	store_test_reopen(&store);
	store_test_expect(&store, "a0", NULL);
	logs_expect(&store, 'a', 1, a, logs_value);
}

/* The largest `cleaned` of any segment; 0: there is none. */
static uint64_t find_cleaned(void)
{
	static const char field[] = "\"cleaned\":";
	uint64_t cleaned = 0;

	for (int number = 0; number < LOGS_NUMBER_MAX; number++) {
		char name[LOGS_NAME_BYTES];

		snprintf(name, sizeof(name), "%d.log", number);
		if (!file_exists(store.path, name))
			continue;
		struct ary_buf bytes = file_read(store.path, name);
		const char *at = memmem(bytes.data, bytes.size, field, sizeof(field) - 1);
		uint64_t own = at != NULL ? strtoull(at + sizeof(field) - 1, NULL, 10) : 0;
		cleaned = own > cleaned ? own : cleaned;
		ary_buf_release(&bytes);
	}
	return cleaned;
}

/* After a crash under `never` the numbers jump; no line has such a number before the next write,
 * and after another crash before it, later writes may have lower ones. */
TEST(compaction_after_a_crash_claims_to_cover_no_revision_that_a_later_write_gets)
{
	store_test_close(&store);
	store.options.durability = ARY_DURABILITY_NEVER;
	store_test_open(&store);
	int a = logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	logs_set(&store, 'a', 1, a);
	logs_set(&store, 'b', 1, b);
	logs_fill(&store, 'c');
	store_test_kill(&store);
	store.options.durability = ARY_DURABILITY_ALWAYS;
	store_test_open(&store);
	uint64_t last = store_test_stats(&store).seq;
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	assert_in_range(find_cleaned(), 1, last);
	assert_true(store_test_set(&store, "next", logs_value) > last);
}

/* The number of the last segment. */
static int last_log(void)
{
	char name[LOGS_NAME_BYTES];
	int last = LOGS_NUMBER_MAX;

	do
		snprintf(name, sizeof(name), "%d.log", --last);
	while (last > 0 && !file_exists(store.path, name));
	return last;
}

/* A merge has dropped a value because of a later line, and that line is lost with the end of the
 * last segment. If the merge did not state this dependency, the key would be gone as if it had been
 * removed. */
TEST(open_fails_if_the_log_lost_the_overwrites_for_which_compaction_dropped_old_values)
{
	const char *words[3] = {"took those up to seq", "lines after it are gone", NULL};
	char name[LOGS_NAME_BYTES];

	int a = logs_fill(&store, 'a');
	logs_fill(&store, 'b');
	logs_set(&store, 'a', 1, a);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	assert_true(find_cleaned() > 0);
	store_test_kill(&store);
	snprintf(name, sizeof(name), "%d.log", last_log());
	struct ary_buf whole = file_read(store.path, name);
	uint64_t lines = line_count(ary_buf_view(&whole));
	assert_true(lines > 1);
	for (uint64_t kept = 1; kept < lines; kept++) {
		file_truncate(store.path, name, line_start(ary_buf_view(&whole), kept));
		store_test_expect_refusal(&store, ARY_CORRUPT, words);
	}
	file_write(store.path, name, ary_buf_view(&whole));
	ary_buf_release(&whole);
	store_test_open(&store);
	logs_expect(&store, 'a', 0, a, logs_value);
}

TEST(adjacent_stale_segments_merge_into_one)
{
	int a = logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	int c = logs_fill(&store, 'c');
	logs_fill(&store, 'd');
	logs_set(&store, 'b', 1, b);
	logs_set(&store, 'c', 1, c);
	uint64_t sum = logs_sum(&store, 0);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	assert_int_equal(logs_sum(&store, 0), sum);
	assert_false(file_exists(store.path, "1.log"));
	assert_int_equal(logs_count_text(&store,
					 "\"cmd\":\"Merge\",\"version\":1,\"log\":2,\"base\":1,"),
			 1);
	store_test_reopen(&store);
	/* Merged again, it still stands for all that were ever merged into it. */
	store_test_remove(&store, "b0");
	assert_int_equal(store_test_compact_full(&store).status, ARY_OK);
	assert_int_equal(logs_count_text(&store, "\"base\":1,\"cleaned\""), 1);
	store_test_reopen(&store);
	logs_expect(&store, 'a', 0, a, logs_value);
	logs_expect(&store, 'b', 1, b, logs_value);
	logs_expect(&store, 'c', 0, c, logs_value);
	store_test_expect(&store, "b0", NULL);
}

/* A file that a merge has replaced may outlive the merge. It must never count as a segment
 * again. */
TEST(leftover_input_of_a_merge_is_not_replayed)
{
	int a = logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	int c = logs_fill(&store, 'c');
	logs_remove(&store, 'b', 1, b);
	logs_set(&store, 'c', 1, c);
	fault_env_fail(store.faults,
		       (struct fault){.kind = FAULT_DIR_UNLINK, .nth = 1, .forever = true});
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	fault_env_reset(store.faults);
	assert_true(file_exists(store.path, "1.log"));
	assert_int_equal(logs_count_text(&store, "\"base\":1,\"cleaned\""), 1);
	/* The merge itself is merged with what comes after it. */
	store_test_remove(&store, "b0");
	store_test_remove(&store, "c0");
	int d = logs_fill(&store, 'd');
	logs_set(&store, 'c', 1, c);
	logs_set(&store, 'd', 1, d);
	assert_int_equal(store_test_compact_full(&store).status, ARY_OK);
	assert_true(file_exists(store.path, "1.log"));
	assert_int_equal(logs_count_text(&store, "\"base\":1,\"cleaned\""), 1);
	store_test_reopen(&store);
	assert_false(file_exists(store.path, "1.log"));
	logs_expect(&store, 'a', 0, a, logs_value);
	logs_expect(&store, 'b', 0, b, NULL);
	store_test_expect(&store, "c0", NULL);
	logs_expect(&store, 'c', 1, c, logs_value);
	logs_expect(&store, 'd', 0, d, logs_value);
}

TEST(missing_segment_before_a_merged_one_fails_the_open)
{
	struct ary_error err;

	logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	logs_set(&store, 'b', 0, b);
	store_test_compact(&store);
	store_test_close(&store);
	struct ary_buf log = file_read(store.path, "0.log");
	file_remove(store.path, "0.log");
	assert_int_equal(store_test_try_open(&store, &err), ARY_CORRUPT);
	assert_non_null(strstr(err.text, "0.log"));
	file_write(store.path, "0.log", ary_buf_view(&log));
	ary_buf_release(&log);
	store_test_open(&store);
}

/* However long a few keys are written again and again, there are few files. */
TEST(segment_count_stays_bounded_under_overwrites)
{
	store_test_close(&store);
	store.options.compact_stale_bytes = 3000;
	store.options.compact_percent = 25;
	store_test_open(&store);
	int a = logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	uint64_t logs_max = 0;
	for (int round = 0; round < 300; round++) {
		logs_set(&store, 'x', 0, 4);
		uint64_t logs = store_test_stats(&store).logs;
		logs_max = logs > logs_max ? logs : logs_max;
		for (int i = 0; i < WAITS_MAX && store_test_stats(&store).stale_bytes > 6000; i++)
			ary_thread_sleep(10);
	}
	/* Some 150 of them were written. */
	assert_true(logs_max < 40);
	assert_true(store_count(store.path) < 40);
	store_test_reopen(&store);
	logs_expect(&store, 'a', 0, a, logs_value);
	logs_expect(&store, 'b', 0, b, logs_value);
	logs_expect(&store, 'x', 0, 4, logs_value);
}

/* Tombstones do not pile up, however often a key is written and removed above a segment that has
 * too little stale data to be merged. */
TEST(stale_bytes_stay_bounded_under_repeated_set_and_delete)
{
	store_test_close(&store);
	store.options.compact_stale_bytes = 3000;
	store.options.compact_percent = 25;
	store_test_open(&store);
	int a = logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	store_test_set(&store, "a0", logs_value);
	for (int round = 0; round < 600; round++) {
		store_test_set(&store, "x", logs_value);
		store_test_remove(&store, "x");
		for (int i = 0; i < 20 && store_test_stats(&store).stale_bytes > 9000; i++)
			ary_thread_sleep(10);
	}
	/* Some 45,000 bytes of tombstones were written. */
	assert_true(store_test_stats(&store).stale_bytes < 12000);
	store_test_reopen(&store);
	logs_expect(&store, 'a', 0, a, logs_value);
	logs_expect(&store, 'b', 0, b, logs_value);
	store_test_expect(&store, "x", NULL);
}

/* Otherwise one damaged segment that nobody reads would let all others grow until the disk is
 * full. */
TEST(damaged_segment_does_not_block_other_merges)
{
	int a = logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	logs_set(&store, 'a', 1, a);
	uint64_t at = 300;
	file_flip(store.path, "0.log", at, 0x04);
	for (int round = 0; round < 20; round++) {
		logs_set(&store, 'x', 0, 8);
		struct ary_compaction_report report = store_test_compact(&store);
		assert_int_equal(report.status, ARY_CORRUPT);
		assert_non_null(strstr(report.error.text, "0.log"));
	}
	/* Some 20,000 were written. */
	assert_true(store_test_stats(&store).log_bytes < 6000);
	file_flip(store.path, "0.log", at, 0x04);
	for (int opened = 0; opened < 2; opened++) {
		logs_expect(&store, 'a', 0, a, logs_value);
		logs_expect(&store, 'b', 0, b, logs_value);
		logs_expect(&store, 'x', 0, 8, logs_value);
		store_test_reopen(&store);
	}
}

/* After a merge that could not be read back, later compactions do nothing, and seal no segment. */
TEST(retries_after_an_unreadable_merge_output_fail_without_piling_up_segments)
{
	int a = logs_fill(&store, 'a');
	logs_set(&store, 'a', 1, a);
	fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_READ,
						    .name = "0.log.tmp",
						    .nth = 1,
						    .forever = true});
	assert_int_equal(store_test_compact(&store).status, ARY_IO);
	fault_env_reset(store.faults);
	uint64_t logs = store_test_stats(&store).logs;
	for (int round = 0; round < 20; round++) {
		store_test_set(&store, "x", "");
		assert_int_equal(store_test_compact(&store).status, ARY_IO);
	}
	assert_in_range(store_test_stats(&store).logs, logs, logs + 3);
	logs_expect(&store, 'a', 0, a, logs_value);
	store_test_reopen(&store);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	logs_expect(&store, 'a', 0, a, logs_value);
}

/* The same where they would become one with it. */
TEST(damaged_segment_does_not_block_merging_its_neighbours)
{
	store_test_close(&store);
	store.options.merge_bytes_max = 1 << 20;
	store_test_open(&store);
	int a = logs_fill(&store, 'a');
	logs_set(&store, 'a', 1, a);
	file_flip(store.path, "0.log", 300, 0x04);
	for (int round = 0; round < 20; round++) {
		logs_set(&store, 'x', 0, 8);
		struct ary_compaction_report report = store_test_compact(&store);
		assert_int_equal(report.status, ARY_CORRUPT);
		assert_non_null(strstr(report.error.text, "0.log"));
	}
	/* Some 20,000 were written. */
	assert_true(store_test_stats(&store).log_bytes < 6000);
	file_flip(store.path, "0.log", 300, 0x04);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	store_test_reopen(&store);
	logs_expect(&store, 'a', 0, a, logs_value);
	logs_expect(&store, 'x', 0, 8, logs_value);
}

/* The tombstones for values in a segment that cannot be merged stay, and are not copied again and
 * again. */
TEST(tombstones_above_a_damaged_segment_are_not_rewritten_repeatedly)
{
	int a = logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	logs_remove(&store, 'a', 1, a);
	logs_fill(&store, 'c');
	store_test_set(&store, "last", logs_value);
	file_flip(store.path, "0.log", 300, 0x04);
	assert_int_equal(store_test_compact(&store).status, ARY_CORRUPT);
	struct ary_compaction_report report = store_test_compact(&store);
	assert_int_equal(report.status, ARY_CORRUPT);
	assert_int_equal(report.written_bytes, 0);
	logs_expect(&store, 'b', 0, b, logs_value);
}
