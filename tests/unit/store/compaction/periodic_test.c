/* SPDX-License-Identifier: MIT */
/* Promise: a periodic compaction is due once in a period. If a dead value cannot go, the store says
 * that it is overdue, and erases the value as soon as it can. */
/* Tier: tsan */
#include "store/compaction/periodic.h"

#include "lib/cluster/node.h"
#include "lib/store/files.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "store/compaction/compactor.h"
#include "store/raftlog/raft_log.h"

static const uint64_t HOUR_MS = 3600000;
static const uint64_t DAY_MS = 86400000;
static const uint64_t START_MS = UINT64_C(4000000000000);
static const char SECRET[] = "correct-horse";
static struct node leader;
static struct node follower;

static void begin(struct node *node)
{
	node_begin(node);
	node->test.options.history_ms = 7 * DAY_MS;
	node->test.options.history_max_ms = 9 * DAY_MS;
	node->test.options.purge_wait_ms = 1;
	fault_env_set_wall_ms(node->test.faults, START_MS);
}

static int setup(void **state)
{
	(void)state;
	begin(&leader);
	begin(&follower);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&leader);
	node_end(&follower);
	return 0;
}

EACH(setup, teardown);

TEST(run_is_due_after_a_period_and_a_failed_one_an_hour_later)
{
	struct ary_periodic periodic = {.period_ms = DAY_MS, .since_ms = START_MS};

	assert_false(ary_periodic_is_due(&periodic, START_MS + DAY_MS - 1));
	assert_true(ary_periodic_is_due(&periodic, START_MS + DAY_MS));
	periodic.tried_ms = START_MS + DAY_MS;
	assert_false(ary_periodic_is_due(&periodic, periodic.tried_ms + HOUR_MS - 1));
	assert_true(ary_periodic_is_due(&periodic, periodic.tried_ms + HOUR_MS));
	assert_false(ary_periodic_is_late(&periodic, periodic.tried_ms + 6 * HOUR_MS - 1));
	assert_true(ary_periodic_is_late(&periodic, periodic.tried_ms + 6 * HOUR_MS));
}

TEST(runs_go_on_once_in_a_period_after_the_clock_was_set_back)
{
	struct ary_periodic periodic = {DAY_MS, START_MS + 400 * DAY_MS, START_MS + 400 * DAY_MS};

	assert_false(ary_periodic_is_due(&periodic, periodic.since_ms - 1000));
	assert_true(ary_periodic_is_due(&periodic, START_MS));
	periodic.tried_ms = START_MS;
	assert_false(ary_periodic_is_due(&periodic, START_MS + DAY_MS - 1));
	assert_true(ary_periodic_is_due(&periodic, START_MS + DAY_MS));
}

/* Sets the clock to AFTER_MS since the start, and returns the result of run number RUN. */
static enum ary_status await_run(struct store_test *test, uint64_t after_ms, uint64_t run)
{
	struct ary_compaction_report report = {.runs = 0};

	fault_env_set_wall_ms(test->faults, START_MS + after_ms);
	ary_compactor_wake(test->store);
	while (report.runs < run) {
		ary_thread_sleep(1);
		ary_store_compaction_report(test->store, &report);
	}
	assert_int_equal(report.runs, run);
	return report.status;
}

TEST(reader_of_a_deleted_large_value_makes_it_overdue_until_the_reader_ends)
{
	struct store_test *test = &leader.test;
	struct ary_value value;

	store_test_open(test);
	struct ary_upload *upload = large_begin(test->store);
	struct ary_write part = {.op = ARY_WRITE_PART,
				 .value = ary_bytes_of("part"),
				 .upload = upload};
	assert_int_equal(ary_store_write(test->store, &part), ARY_OK);
	assert_int_equal(large_name(test->store, upload, "large"), ARY_OK);
	ary_upload_close(upload);
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("large"), &value, NULL), ARY_OK);
	store_test_remove(test, "large");
	assert_int_equal(await_run(test, DAY_MS, 1), ARY_BUSY);
	assert_false(store_test_stats(test).is_history_overdue);
	assert_int_equal(await_run(test, 2 * DAY_MS, 2), ARY_BUSY);
	assert_true(store_test_stats(test).is_history_overdue);
	ary_value_release(&value);
	/* The commit thread drops the parts before it takes the next write. */
	store_test_set(test, "other", "1");
	assert_int_equal(await_run(test, 9 * DAY_MS - HOUR_MS, 3), ARY_OK);
	assert_false(store_test_stats(test).is_history_overdue);
	store_test_close(test);
	assert_false(store_has_text(test->path, "\"cmd\":\"Part\""));
}

TEST(follower_erases_at_once_a_value_of_whose_delete_it_learns_late)
{
	leader.test.options.history_max_ms = 0;
	node_open(&leader);
	store_test_close(&leader.test);
	node_copy(&leader, &follower);
	node_open(&leader);
	node_become_leader(&leader, 2);
	store_test_set(&leader.test, "password", SECRET);
	uint64_t seq = store_test_remove(&leader.test, "password");
	fault_env_set_wall_ms(follower.test.faults, START_MS + 30 * DAY_MS);
	node_open(&follower);
	ary_raft_log_note_time(follower.test.store, START_MS + 30 * DAY_MS);
	node_deliver(&leader, &follower);
	node_commit(&follower, seq);
	assert_int_equal(await_run(&follower.test, 30 * DAY_MS, 1), ARY_OK);
	store_test_close(&follower.test);
	assert_false(store_has_text(follower.test.path, SECRET));
}
