/* SPDX-License-Identifier: MIT */
/* Promise: a wrong clock never makes a point-in-time read wrong. A read is refused if its answer
 * depends on which clock was right, and other reads are answered. */
/* Tier: tsan_soak */
#include <string.h>

#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/history/undo.h"

#define HOUR_MS UINT64_C(3600000)
#define NOW_MS UINT64_C(1800000000000)
#define MONTH_MS (HOUR_MS * 24 * 30)

static void open_store(struct store_test *test)
{
	test->options.durability = ARY_DURABILITY_NEVER;
	test->options.history_ms = 100 * MONTH_MS;
	fault_env_hold_clock(test->faults, true);
	fault_env_set_wall_ms(test->faults, NOW_MS - 9 * HOUR_MS);
	store_test_open(test);
}

static void set_at(struct store_test *test, uint64_t time_ms, const char *key, const char *value)
{
	fault_env_set_wall_ms(test->faults, time_ms);
	store_test_set(test, key, value);
}

/* KEY had VALUE at TIME_MS. NULL: both the read and the undo of the key are refused. */
static void expect_at(struct store_test *test, uint64_t time_ms, const char *key, const char *value)
{
	const struct ary_history_changes_options options = {.when = {.number = time_ms},
							    .kind = ARY_HISTORY_UNDO,
							    .keys.prefix = ary_bytes_of(key)};
	enum ary_status expected = value != NULL ? ARY_OK : ARY_FORGOTTEN;
	struct ary_history_changes *changes = NULL;
	struct ary_history_point at;
	struct ary_history *history;
	struct ary_value found = {.seq = 0};

	assert_int_equal(ary_history_open(test->store, NULL, &history, NULL), ARY_OK);
	enum ary_status status = ary_history_resolve(history, &options.when, &at, NULL);
	if (status == ARY_OK)
		status = ary_history_get(history, options.keys.prefix, &at, &found, NULL);
	assert_int_equal(status, expected);
	if (value != NULL) {
		assert_true(ary_bytes_equal(found.value, ary_bytes_of(value)));
		ary_value_release(&found);
	} else {
		assert_true(ary_history_since(history).time_ms > time_ms);
	}
	assert_int_equal(ary_history_changes_open(history, &options, &changes, NULL), expected);
	ary_history_changes_close(changes);
	ary_history_close(history);
}

TEST_WITH(reads_by_time_fail_only_if_ambiguous_after_a_write_with_the_clock_behind,
	  store_test_setup, store_test_teardown)
{
	struct store_test *test = *state;

	open_store(test);
	set_at(test, NOW_MS - 6 * HOUR_MS, "calm", "old");
	set_at(test, NOW_MS - 5 * HOUR_MS, "a", "good");
	set_at(test, NOW_MS - 2 * HOUR_MS, "a", "bad");
	set_at(test, NOW_MS - MONTH_MS, "other", "x");
	set_at(test, NOW_MS, "calm", "new");
	for (int i = 0; i < 2; i++) {
		expect_at(test, NOW_MS - 3 * HOUR_MS, "a", NULL);
		expect_at(test, NOW_MS - 3 * HOUR_MS, "calm", "old");
		expect_at(test, NOW_MS - HOUR_MS, "a", "bad");
		store_test_compact(test);
	}
}

TEST_WITH(read_by_time_finds_changes_after_a_write_with_the_clock_ahead, store_test_setup,
	  store_test_teardown)
{
	struct store_test *test = *state;

	open_store(test);
	set_at(test, NOW_MS - 6 * HOUR_MS, "a", "first");
	set_at(test, NOW_MS + MONTH_MS, "a", "second");
	set_at(test, NOW_MS - 3 * HOUR_MS, "a", "third");
	set_at(test, NOW_MS, "a", "fourth");
	expect_at(test, NOW_MS - 4 * HOUR_MS, "a", NULL);
	expect_at(test, NOW_MS - HOUR_MS, "a", "third");
}

TEST_WITH(read_by_time_with_the_clock_behind_is_refused_rather_than_not_found, store_test_setup,
	  store_test_teardown)
{
	struct store_test *test = *state;

	open_store(test);
	set_at(test, NOW_MS, "a", "first");
	fault_env_set_wall_ms(test->faults, NOW_MS - MONTH_MS);
	expect_at(test, NOW_MS - MONTH_MS - 2 * HOUR_MS, "a", NULL);
	store_test_set(test, "other", "x");
	expect_at(test, NOW_MS - MONTH_MS - 2 * HOUR_MS, "a", NULL);
}
