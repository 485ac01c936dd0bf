/* SPDX-License-Identifier: MIT */
/* Promise: if fsync is slow enough to make waiting worthwhile, a group commit waits for as many
 * writes as the last one had. It never waits longer than allowed, or while there is other work. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>

#include "env/thread.h"
#include "lib/sim/recorder.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "store/compaction/compactor.h"

enum { PEERS = 4, CROWD = 16, LONG_BYTES = 5000, AT_ONCE_MS = 30000 };

/* By the store's clock each sync takes so long; who then waits in vain does for as long. */
static const uint64_t SYNC_NS = UINT64_C(7200) * 1000000000;
static const uint64_t FOR_EVER_US = UINT64_C(3600) * 1000000;

static struct store_test store;
static struct recorder recorder;
static struct write_batch *batch;

static void take_time(void *context, enum fault_kind kind, const char *name)
{
	recorder_hook(context, kind, name);
	if (kind == FAULT_FILE_SYNC)
		fault_env_pass_time(store.faults, SYNC_NS);
}

static int setup(void **state)
{
	(void)state;
	batch = recorder_begin(&recorder, &store);
	store.options.gather_us_max = FOR_EVER_US;
	fault_env_set_hook(store.faults, take_time, &recorder);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	recorder_end(&recorder, &store, batch);
	return 0;
}

EACH(setup, teardown);

/* Opens the store and stores two groups: one write, and COUNT writes that waited for its sync.
 * Stops the compaction thread: the first line of a segment wakes it, and its job could end a wait
 * at any later time. */
static void store_behind_one(int count)
{
	store_test_open(&store);
	ary_compactor_stop(store.store);
	for (int i = 0; i < 1 + count; i++)
		write_batch_add(batch, "k", "value");
	recorder_submit_behind(&recorder, store.store, batch, 0);
	assert_int_equal(store_test_stats(&store).groups, 2);
}

static void store_peers(void)
{
	store_behind_one(PEERS);
}

static struct ary_write *submit_one(void)
{
	struct ary_write *write = write_batch_add(batch, "k", "value");

	ary_store_submit(store.store, write);
	return write;
}

/* Stores VALUE. The answer must come long before FOR_EVER_US has passed: the write waited for no
 * other one. */
static void expect_no_wait(const char *value)
{
	struct ary_write *write = write_batch_add(batch, "alone", "");

	write->value = ary_bytes_of(value);
	ary_store_submit(store.store, write);
	assert_true(write_batch_wait_ms(batch, AT_ONCE_MS));
	store_test_expect(&store, "alone", value);
}

TEST(group_waits_for_as_many_writes_as_the_previous_group_had)
{
	store_peers();
	for (int i = 0; i < PEERS; i++) {
		ary_thread_sleep(20);
		assert_int_equal(store_test_stats(&store).groups, 2);
		(void)submit_one();
	}
	assert_true(write_batch_wait_ms(batch, AT_ONCE_MS));
	assert_int_equal(store_test_stats(&store).groups, 3);
	assert_int_equal(store_test_stats(&store).sets, 1 + 2 * PEERS);
}

TEST(small_group_commit_stops_waiting_for_writes_after_one_fsync_time)
{
	store_peers();
	fault_env_pass_time(store.faults, SYNC_NS);
	expect_no_wait("alone");
	assert_int_equal(store_test_stats(&store).groups, 3);
}

TEST(large_group_commit_still_waits_for_writes_after_four_fsync_times)
{
	store_behind_one(CROWD);
	fault_env_pass_time(store.faults, 4 * SYNC_NS);
	(void)submit_one();
	ary_thread_sleep(20);
	assert_int_equal(store_test_stats(&store).groups, 2);
	for (int i = 1; i < CROWD; i++)
		(void)submit_one();
	assert_true(write_batch_wait_ms(batch, AT_ONCE_MS));
	assert_int_equal(store_test_stats(&store).groups, 3);
}

TEST(large_group_commit_stops_waiting_for_writes_after_five_fsync_times)
{
	store_behind_one(CROWD);
	fault_env_pass_time(store.faults, 5 * SYNC_NS);
	expect_no_wait("alone");
	assert_int_equal(store_test_stats(&store).groups, 3);
}

TEST(single_writer_commits_without_waiting_for_more_writes)
{
	store_test_open(&store);
	for (int i = 0; i < 3; i++)
		expect_no_wait("value");
	assert_int_equal(store_test_stats(&store).groups, 3);
}

TEST(wait_for_more_writes_ends_at_the_configured_maximum)
{
	store.options.gather_us_max = 1000;
	store_peers();
	expect_no_wait("alone");
	assert_int_equal(store_test_stats(&store).groups, 3);
}

TEST(full_group_commits_without_waiting)
{
	char value[LONG_BYTES + 1];

	store.options.batch_bytes_max = LONG_BYTES;
	store_peers();
	memset(value, 'v', LONG_BYTES);
	value[LONG_BYTES] = '\0';
	expect_no_wait(value);
}

TEST(compaction_ends_the_group_commit_wait_for_more_writes)
{
	store_peers();
	const struct ary_write *write = submit_one();
	assert_int_equal(ary_compactor_start(store.store, NULL), ARY_OK);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	assert_true(write_batch_wait_ms(batch, AT_ONCE_MS));
	assert_int_equal(write->status, ARY_OK);
}

TEST(close_ends_the_group_commit_delay_and_commits_the_pending_write)
{
	store_peers();
	const struct ary_write *write = submit_one();
	store_test_close(&store);
	assert_true(write_batch_wait_ms(batch, AT_ONCE_MS));
	assert_int_equal(write->status, ARY_OK);
	store_test_open(&store);
	assert_int_equal(store_test_seq(&store, "k"), write->seq);
}

/* They would not be in its group. */
TEST(group_commit_after_upload_parts_does_not_wait_for_more_writes)
{
	static const uint8_t part[] = {'p', 'a', 'r', 't'};

	store.options.part_bytes = sizeof(part);
	store_test_open(&store);
	struct ary_upload *upload = large_begin(store.store);
	for (uint64_t i = 0; i < 1 + PEERS; i++)
		write_batch_add_part(batch, upload, i, (struct ary_bytes){part, sizeof(part)});
	recorder_submit_behind(&recorder, store.store, batch, 0);
	assert_int_equal(store_test_stats(&store).groups, 2);
	assert_int_equal(large_name(store.store, upload, "large"), ARY_OK);
	ary_upload_close(upload);
	expect_no_wait("value");
	assert_int_equal(store_test_stats(&store).groups, 4);
}

TEST(group_commit_without_fsync_does_not_wait_for_more_writes)
{
	store.options.durability = ARY_DURABILITY_NEVER;
	store_peers();
	expect_no_wait("alone");
}

TEST(group_commit_delay_of_zero_commits_without_waiting_for_more_writes)
{
	store.options.gather_us_max = 0;
	store_peers();
	expect_no_wait("alone");
}
