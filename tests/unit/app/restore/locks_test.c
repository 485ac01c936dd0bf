/* SPDX-License-Identifier: MIT */
/* Promise: a merge leaves a lock alone that a client acquires after the merge has read the
 * target. */
/* Tier: tsan */
#include "app/restore/locks.h"

#include "lib/store/fixture.h"
#include "lib/test.h"

EACH(store_test_setup, store_test_teardown);

/* Merges a backup whose only line is a RECORD of `job.lock`, while a client acquires that lock. */
static void merge_during_acquisition(struct store_test *test, struct ary_record record)
{
	struct ary_restore_locks locks = {.count = 0};
	struct ary_buf line = {.size = 0}, edited = {.size = 0}, scratch = {.size = 0};
	struct ary_change change;

	record.seq = 5;
	record.key = ary_bytes_of("job.lock");
	assert_int_equal(ary_record_encode(&record, &line, NULL), ARY_OK);
	assert_int_equal(ary_change_decode(ary_buf_view(&line), &scratch, &change, NULL), ARY_OK);
	assert_int_equal(ary_restore_locks_note(&locks, &change, NULL), ARY_OK);
	assert_int_equal(ary_restore_locks_pin(&locks, NULL, test->store), ARY_EXIT_OK);
	(void)store_test_set(test, "job.lock", "holder");

	assert_true(ary_restore_locks_edit(&locks, ary_buf_view(&line), &edited));
	assert_int_equal(ary_change_decode(ary_buf_view(&edited), &scratch, &change, NULL), ARY_OK);
	struct ary_write write = ary_write_of(&change);
	assert_int_equal(ary_store_write(test->store, &write), ARY_CONFLICT);
	store_test_expect(test, "job.lock", "holder");
	(void)store_test_remove(test, "job.lock");
	ary_restore_locks_release(&locks);
	ary_buf_release(&line);
	ary_buf_release(&edited);
	ary_buf_release(&scratch);
}

TEST(merge_restore_does_not_overwrite_a_concurrently_acquired_lock)
{
	struct store_test *test = *state;
	const struct ary_record release = {.op = ARY_OP_RM};
	const struct ary_record acquisition = {
		.op = ARY_OP_SET,
		.value = ary_bytes_of("earlier"),
		.attributes = {.meta = ary_bytes_of("{\"aryavarth-lock\":\"1\"}")},
	};

	store_test_open(test);
	merge_during_acquisition(test, release);
	merge_during_acquisition(test, acquisition);
}
