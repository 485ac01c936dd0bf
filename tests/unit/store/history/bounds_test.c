/* SPDX-License-Identifier: MIT */
/* Promise: a history query needs few descriptors, however many archive files there are. If a file
 * is removed while it reads, its answer is right or FORGOTTEN. Its keys count in a budget, and it
 * ends when its answer is no longer wanted. */
/* Tier: tsan_soak */
#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/history/undo.h"

static void open_store(struct store_test *test)
{
	test->options.durability = ARY_DURABILITY_NEVER;
	test->options.history_ms = UINT64_C(1000000000000);
	store_test_open(test);
}

static struct ary_history *open_history(struct store_test *test)
{
	struct ary_history *history;
	struct ary_error err;

	if (ary_history_open(test->store, NULL, &history, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return history;
}

/* Appends all lines of CHANGES to OUT, with a 0 after them, and closes it. */
static enum ary_status drain(struct ary_history_changes *changes, struct ary_buf *out)
{
	enum ary_status status = ARY_OK;
	bool is_end = false;

	while (status == ARY_OK && !is_end) {
		struct ary_buf chunk = {0};

		status = ary_history_changes_next(changes, &chunk, &is_end, NULL);
		assert_true(ary_buf_append(out, ary_buf_view(&chunk)));
		ary_buf_release(&chunk);
	}
	assert_true(ary_buf_printf(out, "%c", 0));
	ary_history_changes_close(changes);
	return status;
}

static struct ary_history_changes *open_undo(struct ary_history *history, uint64_t seq)
{
	const struct ary_history_changes_options options = {.when = {.is_seq = true, .number = seq},
							    .kind = ARY_HISTORY_UNDO};
	struct ary_history_changes *changes;

	assert_int_equal(ary_history_changes_open(history, &options, &changes, NULL), ARY_OK);
	return changes;
}

static size_t count_descriptors(void)
{
	DIR *dir = opendir("/proc/self/fd");
	size_t count = 0;

	assert_non_null(dir);
	while (readdir(dir) != NULL)
		count++;
	closedir(dir);
	return count;
}

TEST_WITH(undo_across_many_archive_files_works_under_a_low_descriptor_limit, store_test_setup,
	  store_test_teardown)
{
	struct store_test *test = *state;
	struct ary_buf lines = {0};
	struct rlimit before;

	open_store(test);
	uint64_t first = store_test_set(test, "k", "first");
	for (int i = 0; i < 40; i++) {
		store_test_set(test, "k", "later");
		store_test_compact(test);
	}
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
	const struct rlimit few = {count_descriptors() + 12, before.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
	struct ary_history *history = open_history(test);
	enum ary_status status = drain(open_undo(history, first), &lines);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
	assert_int_equal(status, ARY_OK);
	assert_non_null(strstr((const char *)lines.data, "\"value\":\"first\""));
	ary_history_close(history);
	ary_buf_release(&lines);
}

TEST_WITH(query_fails_as_history_gone_if_compaction_deletes_its_archive_file, store_test_setup,
	  store_test_teardown)
{
	struct store_test *test = *state;
	struct ary_history_point at = {.seq = 0};
	struct ary_buf lines = {0};
	struct ary_value value;

	open_store(test);
	at.seq = store_test_set(test, "k", "first");
	store_test_set(test, "k", "second");
	store_test_compact(test);
	uint64_t third = store_test_set(test, "k", "third");
	store_test_set(test, "k", "fourth");
	struct ary_history *histories[] = {open_history(test), open_history(test),
					   open_history(test)};
	struct ary_history_changes *needs_file = open_undo(histories[0], at.seq);
	struct ary_history_changes *needs_log = open_undo(histories[1], third);
	store_test_compact_full(test);

	assert_int_equal(drain(needs_log, &lines), ARY_OK);
	assert_non_null(strstr((const char *)lines.data, "\"value\":\"third\""));
	assert_int_equal(drain(needs_file, &lines), ARY_FORGOTTEN);
	assert_int_equal(ary_history_get(histories[2], ary_bytes_of("k"), &at, &value, NULL),
			 ARY_FORGOTTEN);
	assert_true(ary_history_since(histories[2]).seq > at.seq);
	for (size_t i = 0; i < 3; i++)
		ary_history_close(histories[i]);
	ary_buf_release(&lines);
}

static bool always(void *context)
{
	(void)context;
	return true;
}

/* Each range reads all changes, and the history thread serves no other query during a call. */
TEST_WITH(undo_plan_of_35_keys_takes_four_calls_with_a_limit_of_10_keys_per_call, store_test_setup,
	  store_test_teardown)
{
	struct store_test *test = *state;
	const struct ary_history_changes_options options = {.when = {.is_seq = true, .number = 0},
							    .kind = ARY_HISTORY_UNDO,
							    .keys_max = 10};
	struct ary_history_changes *changes;
	struct ary_buf lines = {0};
	unsigned calls = 0;

	open_store(test);
	store_test_fill(test, 35);
	struct ary_history *history = open_history(test);
	assert_int_equal(ary_history_changes_open(history, &options, &changes, NULL), ARY_OK);
	for (bool is_end = false; !is_end; calls++)
		assert_int_equal(ary_history_changes_next(changes, &lines, &is_end, NULL), ARY_OK);
	assert_int_equal(calls, 4);
	ary_history_changes_close(changes);
	ary_history_close(history);
	ary_buf_release(&lines);
}

TEST_WITH(undo_obeys_its_memory_budget_and_stops_when_abandoned, store_test_setup,
	  store_test_teardown)
{
	struct store_test *test = *state;
	struct ary_budget budget;
	const struct ary_history_changes_options options = {.when = {.is_seq = true, .number = 0},
							    .kind = ARY_HISTORY_UNDO,
							    .budget = &budget};
	struct ary_history_changes *changes;
	struct ary_buf lines = {0};
	size_t count = 0;

	open_store(test);
	store_test_fill(test, 4000);
	struct ary_history *history = open_history(test);
	/* Half of it does not cover all keys at once. */
	ary_budget_init(&budget, 600 * 1024);
	assert_int_equal(ary_history_changes_open(history, &options, &changes, NULL), ARY_OK);
	assert_int_equal(drain(changes, &lines), ARY_OK);
	for (size_t i = 0; i < lines.size; i++)
		count += lines.data[i] == '\n';
	assert_int_equal(count, 4001);
	assert_int_equal(ary_budget_used(&budget), 0);

	ary_budget_charge(&budget, budget.max / 2);
	assert_int_equal(ary_history_changes_open(history, &options, &changes, NULL), ARY_OK);
	assert_int_equal(drain(changes, &lines), ARY_BUSY);

	changes = open_undo(history, 0);
	ary_history_set_abandon_check(history, always, NULL);
	assert_int_equal(drain(changes, &lines), ARY_BUSY);
	ary_history_close(history);
	ary_buf_release(&lines);
}
