/* SPDX-License-Identifier: MIT */
/* Promise: after a successful full compaction, no file has a value that was deleted before the
 * request. A full compaction that cannot drop such a value fails. */
/* Tier: tsan */
#include "lib/cluster/node.h"
#include "lib/sim/hold.h"
#include "lib/store/compaction.h"
#include "lib/store/files.h"
#include "lib/store/large.h"
#include "lib/test.h"

enum { SHORT_WAIT_MS = 1, ENDLESS_WAIT_MS = 3600000 };

static const char SECRET[] = "correct-horse";
static struct node leader;
static struct node follower;

static int setup(void **state)
{
	(void)state;
	node_begin(&leader);
	node_begin(&follower);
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

TEST(full_request_does_not_join_a_compaction_that_began_before_the_delete)
{
	struct store_test *test = &leader.test;
	struct compaction late;
	struct hold rename;

	store_test_open(test);
	store_test_set(test, "password", SECRET);
	store_test_set(test, "other", "1");
	store_test_set(test, "other", "2");
	hold_init(&rename, FAULT_DIR_RENAME, ".log.tmp");
	hold_set(&rename, true);
	fault_env_set_hook(test->faults, hold_hook, &rename);
	(void)ary_store_compact_start(test->store, true);
	hold_await(&rename);
	store_test_remove(test, "password");
	compaction_init(&late, true);
	ary_store_compact(test->store, &late.request);
	hold_set(&rename, false);
	assert_int_equal(compaction_await(&late).status, ARY_OK);
	store_test_close(test);
	fault_env_reset(test->faults);
	compaction_release(&late);
	hold_release(&rename);
	assert_false(store_has_text(test->path, SECRET));
}

TEST(open_reader_of_a_deleted_large_value_fails_the_full_compaction)
{
	struct store_test *test = &leader.test;
	struct ary_value value;

	test->options.purge_wait_ms = SHORT_WAIT_MS;
	store_test_open(test);
	struct ary_upload *upload = large_begin(test->store);
	struct ary_write part = {.op = ARY_WRITE_PART,
				 .value = ary_bytes_of(SECRET),
				 .upload = upload};
	assert_int_equal(ary_store_write(test->store, &part), ARY_OK);
	assert_int_equal(large_name(test->store, upload, "large"), ARY_OK);
	ary_upload_close(upload);
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("large"), &value, NULL), ARY_OK);
	/* A reader of a present value is not an obstacle. */
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	store_test_remove(test, "large");
	assert_int_equal(store_test_compact_full(test).status, ARY_BUSY);
	assert_true(store_has_text(test->path, "\"cmd\":\"Part\""));
	ary_value_release(&value);
	/* The commit thread drops the parts before it takes the next write. */
	store_test_set(test, "other", "1");
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	store_test_close(test);
	assert_false(store_has_text(test->path, "\"cmd\":\"Part\""));
}

/* The follower has applied the delete of the secret, and its log ends with an uncommitted write. */
static void delete_before_uncommitted_write(uint64_t wait_ms)
{
	follower.test.options.purge_wait_ms = wait_ms;
	node_open(&leader);
	store_test_close(&leader.test);
	node_copy(&leader, &follower);
	node_open(&leader);
	node_open(&follower);
	node_become_leader(&leader, 2);
	store_test_set(&leader.test, "password", SECRET);
	uint64_t seq = store_test_remove(&leader.test, "password");
	store_test_set(&leader.test, "other", "1");
	node_deliver(&leader, &follower);
	node_commit(&follower, seq);
}

TEST(full_compaction_on_a_follower_is_busy_until_its_last_entry_commits)
{
	delete_before_uncommitted_write(SHORT_WAIT_MS);
	assert_int_equal(store_test_compact_full(&follower.test).status, ARY_BUSY);
	node_commit(&follower, UINT64_MAX);
	assert_int_equal(store_test_compact_full(&follower.test).status, ARY_OK);
	store_test_expect(&follower.test, "other", "1");
	store_test_close(&follower.test);
	assert_false(store_has_text(follower.test.path, SECRET));
}

TEST(full_compaction_on_a_follower_under_load_erases_a_deleted_value)
{
	struct ary_compaction_report report;

	delete_before_uncommitted_write(ENDLESS_WAIT_MS);
	(void)ary_store_compact_start(follower.test.store, true);
	/* Each delivery commits the one before, so the log always ends with an uncommitted one. */
	do {
		store_test_set(&leader.test, "other", "2");
		node_deliver(&leader, &follower);
		ary_store_compaction_report(follower.test.store, &report);
	} while (report.state == ARY_COMPACTION_RUNNING);
	assert_int_equal(report.status, ARY_OK);
	node_commit(&follower, UINT64_MAX);
	node_reopen(&follower);
	node_commit(&follower, UINT64_MAX);
	store_test_expect(&follower.test, "other", "2");
	store_test_close(&follower.test);
	assert_false(store_has_text(follower.test.path, SECRET));
}

TEST(full_compaction_waiting_for_an_uncommitted_entry_can_be_cancelled)
{
	struct compaction compaction;

	delete_before_uncommitted_write(ENDLESS_WAIT_MS);
	compaction_init(&compaction, true);
	ary_store_compact(follower.test.store, &compaction.request);
	assert_true(ary_store_compact_cancel(follower.test.store));
	assert_int_equal(compaction_await(&compaction).status, ARY_CANCELLED);
	compaction_release(&compaction);
}
