/* SPDX-License-Identifier: MIT */
/* Promise: a cluster of one node passes writes and compactions to its store. After its gate is
 * closed, it admits no request, and a drain waits for the requests in flight. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>

#include "cluster/replica.h"
#include "env/thread.h"
#include "lib/sim/hold.h"
#include "lib/store/compaction.h"
#include "lib/store/fixture.h"
#include "lib/store/write_batch.h"
#include "lib/test.h"

static struct store_test store;
static struct ary_replica *replica;
static struct write_batch *batch;

static struct hold hold;

static int setup(void **state)
{
	(void)state;
	hold_init(&hold, FAULT_FILE_SYNC, "");
	store_test_begin(&store);
	fault_env_set_hook(store.faults, hold_hook, &hold);
	store_test_open(&store);
	replica = ary_replica_solo(store.store);
	batch = write_batch_create();
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_replica_close_gate(replica);
	assert_int_equal(ary_replica_drain(replica, 60000), ARY_OK);
	write_batch_destroy(batch);
	store_test_end(&store);
	ary_replica_destroy(replica);
	hold_release(&hold);
	return 0;
}

EACH(setup, teardown);

TEST(proposed_set_is_stored_and_delete_of_a_missing_key_gets_not_found)
{
	struct ary_write *set = write_batch_add(batch, "k", "v");
	ary_replica_propose(replica, set);
	write_batch_wait(batch);
	assert_int_equal(set->status, ARY_OK);
	assert_true(set->seq > 0);
	assert_ptr_equal(ary_replica_store(replica), store.store);
	store_test_expect(&store, "k", "v");
	struct ary_write *missing = write_batch_add(batch, "none", NULL);
	ary_replica_propose(replica, missing);
	write_batch_wait(batch);
	assert_int_equal(missing->status, ARY_NOT_FOUND);
}

/* The owner of a write may propose it again unchanged. */
TEST(completed_write_proposed_again_is_applied_with_a_new_revision)
{
	struct ary_write *set = write_batch_add(batch, "k", "v");
	ary_replica_propose(replica, set);
	write_batch_wait(batch);
	uint64_t first = set->seq;
	batch->done_count = 0;
	ary_replica_propose(replica, set);
	write_batch_wait(batch);
	assert_int_equal(set->status, ARY_OK);
	assert_true(set->seq > first);
	assert_true(set->replaced);
	assert_int_equal(store_test_stats(&store).sets, 2);
}

TEST(invalid_write_completes_with_an_error)
{
	struct ary_write *set = write_batch_add(batch, "", "v");
	ary_replica_propose(replica, set);
	write_batch_wait(batch);
	assert_int_equal(set->status, ARY_INVALID);
	ary_replica_close_gate(replica);
	assert_int_equal(ary_replica_drain(replica, 1000), ARY_OK);
}

TEST(write_proposed_during_shutdown_is_refused_and_not_stored)
{
	ary_replica_close_gate(replica);
	struct ary_write *set = write_batch_add(batch, "k", "v");
	ary_replica_propose(replica, set);
	write_batch_wait(batch);
	assert_int_equal(set->status, ARY_SHUTDOWN);
	assert_true(strlen(set->error.text) > 0);
	store_test_expect(&store, "k", NULL);
	assert_int_equal(ary_replica_drain(replica, 0), ARY_OK);
}

TEST(drain_waits_for_writes_in_flight)
{
	hold_set(&hold, true);
	ary_replica_propose(replica, write_batch_add(batch, "a", "1"));
	hold_await(&hold);
	ary_replica_propose(replica, write_batch_add(batch, "b", "2"));
	ary_replica_close_gate(replica);
	assert_int_equal(ary_replica_drain(replica, 20), ARY_BUSY);
	hold_set(&hold, false);
	assert_int_equal(ary_replica_drain(replica, 60000), ARY_OK);
	/* Everybody has been answered by then. */
	ary_mutex_lock(&batch->lock);
	assert_int_equal(batch->done_count, 2);
	ary_mutex_unlock(&batch->lock);
	assert_int_equal(batch->writes[0].status, ARY_OK);
	assert_int_equal(batch->writes[1].status, ARY_OK);
}

static enum ary_status compact(struct compaction *compaction)
{
	ary_replica_compact(replica, &compaction->request);
	return compaction_await(compaction).status;
}

TEST(compaction_succeeds_before_shutdown_and_is_refused_afterwards)
{
	struct compaction compaction;

	compaction_init(&compaction, false);
	store_test_set(&store, "k", "1");
	store_test_set(&store, "k", "2");
	assert_int_equal(compact(&compaction), ARY_OK);
	assert_int_equal(compaction.request.report.runs, 1);
	/* The same request again. */
	assert_int_equal(compact(&compaction), ARY_OK);
	assert_int_equal(compaction.request.report.runs, 2);
	ary_replica_close_gate(replica);
	assert_int_equal(compact(&compaction), ARY_SHUTDOWN);
	assert_int_equal(ary_replica_drain(replica, 60000), ARY_OK);
	compaction_release(&compaction);
}

static void begin_compaction(struct compaction *compaction, bool full)
{
	compaction_init(compaction, full);
	ary_replica_compact(replica, &compaction->request);
}

/* It may go on for long, and the server has to end. */
TEST(shutdown_fails_all_requests_that_wait_for_a_compaction)
{
	struct compaction compactions[2];

	store_test_set(&store, "k", "1");
	store_test_set(&store, "k", "2");
	hold.kind = FAULT_DIR_RENAME;
	hold_set(&hold, true);
	begin_compaction(&compactions[0], false);
	hold_await(&hold);
	begin_compaction(&compactions[1], false);
	ary_replica_close_gate(replica);
	for (int i = 0; i < 2; i++) {
		assert_true(compactions[i].done);
		assert_int_equal(compactions[i].request.report.status, ARY_SHUTDOWN);
		compaction_release(&compactions[i]);
	}
	assert_int_equal(ary_replica_drain(replica, 0), ARY_OK);
	hold_set(&hold, false);
}

/* A request for a full compaction waits for the run after the partial one. */
TEST(full_compaction_does_not_join_a_running_partial_one)
{
	struct compaction partial;
	struct compaction full;

	store_test_set(&store, "k", "1");
	store_test_set(&store, "k", "2");
	hold.kind = FAULT_DIR_RENAME;
	hold_set(&hold, true);
	begin_compaction(&partial, false);
	hold_await(&hold);
	begin_compaction(&full, true);
	hold_set(&hold, false);
	(void)compaction_await(&full);
	assert_true(partial.done);
	assert_int_equal(partial.request.report.status, ARY_OK);
	assert_int_equal(partial.request.report.runs, 1);
	assert_int_equal(full.request.report.status, ARY_OK);
	assert_int_equal(full.request.report.runs, 2);
	compaction_release(&partial);
	compaction_release(&full);
}

TEST(destroy_accepts_null)
{
	ary_replica_destroy(NULL);
}
