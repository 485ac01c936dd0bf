/* SPDX-License-Identifier: MIT */
/* Promise: a revision keeps its timeline over restarts. A new revision never gets an earlier
 * timeline, also if the disk is full at the start. The list of timelines is bounded. */
/* Tier: tsan_soak */
#include "store/timeline/timeline.h"

#include <errno.h>
#include <string.h>

#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/core/state.h"
#include "store/feed/store_id.h"

EACH(store_test_setup, store_test_teardown);

/* Writes a revision into *SEQ_OUT, and opens the store again on a full disk. Returns the timeline
 * of that revision. */
static uint64_t restart_on_full_disk(struct store_test *test, uint64_t *seq_out)
{
	store_test_open(test);
	*seq_out = store_test_set(test, "a", "1");
	uint64_t id = ary_timeline_of(test->store, *seq_out);
	assert_int_not_equal(id, 0);
	store_test_close(test);
	fault_env_fail(test->faults,
		       (struct fault){.kind = FAULT_FILE_WRITE, .nth = 2, .os_errno = ENOSPC});
	store_test_open(test);
	assert_true(test->store->timelines.is_unsaved);
	return id;
}

TEST(write_after_a_restart_on_a_full_disk_gets_a_new_timeline_id_even_after_a_crash)
{
	struct store_test *test = *state;
	uint64_t seq;
	uint64_t first = restart_on_full_disk(test, &seq);

	seq = store_test_set(test, "b", "2");
	assert_int_not_equal(ary_timeline_of(test->store, seq), first);
	store_test_kill(test);
	store_test_open(test);
	assert_int_not_equal(ary_timeline_of(test->store, seq), first);
}

TEST(old_revision_keeps_the_timeline_id_of_its_start_after_a_restart_on_a_full_disk)
{
	struct store_test *test = *state;
	uint64_t seq;
	uint64_t first = restart_on_full_disk(test, &seq);

	store_test_close(test);
	store_test_open(test);
	assert_int_equal(ary_timeline_of(test->store, seq), first);
}

TEST(restarts_without_a_write_do_not_grow_the_list_of_per_start_timeline_ids)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_set(test, "a", "1");
	for (int i = 0; i < 3; i++) {
		store_test_close(test);
		store_test_open(test);
	}
	assert_int_equal(test->store->timelines.count, 2);
}

TEST(oldest_timeline_id_is_dropped_from_a_full_list_and_a_resume_from_it_is_refused)
{
	struct store_test *test = *state;
	struct ary_buf text = {.size = 0};

	store_test_open(test);
	store_test_set(test, "a", "1");
	for (int i = 0; i <= ARY_TIMELINES_MAX; i++)
		assert_true(ary_buf_printf(&text, "%s%d:%d", i > 0 ? " " : "", i, i + 100));
	ary_timeline_apply(test->store, &(struct ary_record){.op = ARY_OP_TERM,
							     .timelines = ary_buf_view(&text)});
	assert_int_equal(ary_timeline_of(test->store, 1), 0);
	assert_int_equal(ary_timeline_of(test->store, 2), 101);
	assert_int_equal(ary_timeline_of(test->store, ARY_SEQ_MAX), ARY_TIMELINES_MAX + 100);
	ary_buf_release(&text);
	const struct ary_resume_point point = {.after = 1, .timeline = 100};
	struct ary_error err;
	assert_int_equal(ary_store_check_resume(test->store, &point, &err), ARY_DIVERGED);
	assert_non_null(strstr(err.text, "has forgotten"));
}
