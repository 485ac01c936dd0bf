/* SPDX-License-Identifier: MIT */
/* Promise: a diff has a key that expires while it runs, and its end may be a time whose changes are
 * gone. tests/together/history_test.sh checks the rest against a model. */
/* Tier: tsan_soak */
#include "lib/store/compaction.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/history/undo.h"

#define START_MS UINT64_C(1800000000000)

static int setup(void **state)
{
	int code = store_test_setup(state);
	struct store_test *test = *state;

	test->options.history_except = "busy/";
	fault_env_hold_clock(test->faults, true);
	fault_env_set_wall_ms(test->faults, START_MS);
	store_test_open(test);
	return code;
}

/* Appends "-KEY " for a key that is gone, and "+KEY " for any other. */
static bool put_key(struct ary_bytes key, const struct ary_value *before,
		    const struct ary_value *after, bool with_values, struct ary_buf *out)
{
	(void)before;
	(void)with_values;
	return ary_buf_printf(out, "%c%.*s ", after == NULL ? '-' : '+', (int)key.size, key.data);
}

/* Opens the diff from revision SEQ on. UNTIL may be NULL. */
static enum ary_status open_diff(struct store_test *test, uint64_t seq,
				 const struct ary_point_in_time *until,
				 struct ary_history_changes **out)
{
	struct ary_history_changes_options options = {.kind = ARY_HISTORY_DIFF,
						      .when = {.is_seq = true, .number = seq},
						      .has_until = until != NULL,
						      .put_diff = put_key};
	struct ary_history *history;

	if (until != NULL)
		options.until = *until;
	assert_int_equal(ary_history_open(test->store, NULL, &history, NULL), ARY_OK);
	enum ary_status status = ary_history_changes_open(history, &options, out, NULL);
	ary_history_close(history);
	return status;
}

/* Takes CHANGES, whose output before the Mark must be KEYS. */
static void expect_keys(struct ary_history_changes *changes, const char *keys)
{
	struct ary_buf out = {0};

	for (bool is_end = false; !is_end;)
		assert_int_equal(ary_history_changes_next(changes, &out, &is_end, NULL), ARY_OK);
	ary_history_changes_close(changes);
	struct ary_bytes mark;
	assert_true(
		ary_bytes_equal(ary_bytes_cut(ary_buf_view(&out), '{', &mark), ary_bytes_of(keys)));
	ary_buf_release(&out);
}

TEST_WITH(diff_has_a_key_whose_expire_record_is_written_after_the_open, setup, store_test_teardown)
{
	struct store_test *test = *state;
	struct ary_history_changes *changes;

	store_test_set_until(test, "expired", START_MS + 1);
	uint64_t seq = store_test_set(test, "replaced", "old");
	assert_int_equal(open_diff(test, seq, NULL, &changes), ARY_OK);
	store_test_set_until(test, "replaced", START_MS + 1);
	fault_env_set_wall_ms(test->faults, START_MS + 1);
	store_test_set(test, "later", "comes after the Expire records");
	expect_keys(changes, "-expired ");
}

TEST_WITH(diff_up_to_a_time_whose_changes_are_gone_is_not_called_reversed, setup,
	  store_test_teardown)
{
	const struct ary_point_in_time until = {.number = START_MS + 1};
	struct store_test *test = *state;
	struct ary_history_changes *changes;

	store_test_set(test, "quiet", "old");
	uint64_t seq = store_test_set(test, "busy/k", "1");
	fault_env_set_wall_ms(test->faults, START_MS + 2);
	store_test_set(test, "busy/k", "2");
	uint64_t last = store_test_set(test, "quiet", "new");
	store_test_compact(test);
	assert_int_equal(open_diff(test, last, &until, &changes), ARY_INVALID);
	assert_int_equal(open_diff(test, seq, &until, &changes), ARY_OK);
	expect_keys(changes, "");
	(void)compaction_run(test->store, true);
	assert_int_equal(open_diff(test, seq, &until, &changes), ARY_FORGOTTEN);
}
