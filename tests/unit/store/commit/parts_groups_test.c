/* SPDX-License-Identifier: MIT */
/* Promise: queued upload parts share one fsync if there are no other writes. During and shortly
 * after other writes, a group commit takes few parts; on a slower disk it takes more. */
/* Tier: tsan */
#include <string.h>

#include "lib/sim/recorder.h"
#include "lib/store/large.h"
#include "lib/test.h"

enum { PART = 100, PARTS = 8, LEARN = 100 };

/* In the first all parts fit, and not in a sixteenth of it. */
static const uint64_t SLOW_NS = 100000;
static const uint64_t QUIET_NS = 200000000;

static struct store_test store;
static struct recorder recorder;
static struct write_batch *batch;
static struct ary_upload *upload;
static uint64_t sync_ns; /* by the store's clock, which stands still but for that */

static void take_time(void *context, enum fault_kind kind, const char *name)
{
	recorder_hook(context, kind, name);
	if (kind == FAULT_FILE_SYNC)
		fault_env_pass_time(store.faults, sync_ns);
}

static int setup(void **state)
{
	(void)state;
	batch = recorder_begin(&recorder, &store);
	store.options.part_bytes = PART;
	store.options.gather_us_max = 0;
	sync_ns = 0;
	fault_env_set_hook(store.faults, take_time, &recorder);
	fault_env_hold_clock(store.faults, true);
	store_test_open(&store);
	upload = large_begin(store.store);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_upload_close(upload);
	recorder_end(&recorder, &store, batch);
	return 0;
}

EACH(setup, teardown);

static void add_parts(uint64_t first, uint64_t count)
{
	static const uint8_t bytes[PART];

	for (uint64_t i = 0; i < count; i++)
		write_batch_add_part(batch, upload, first + i,
				     (struct ary_bytes){bytes, sizeof(bytes)});
}

/* How many groups the writes of the batch from number FROM on take, that of the first included:
 * the others come while it is synced. */
static uint64_t groups_of(size_t from)
{
	uint64_t before = store_test_stats(&store).groups;

	recorder_submit_behind(&recorder, store.store, batch, from);
	for (size_t i = from; i < batch->count; i++)
		assert_int_equal(batch->writes[i].status, ARY_OK);
	return store_test_stats(&store).groups - before;
}

/* The Set that names an upload is not a small write that others may follow. */
TEST(upload_parts_share_one_group_commit_if_there_are_no_small_writes)
{
	struct ary_upload *named = large_begin(store.store);

	assert_int_equal(large_parts(store.store, named, 1, PART), ARY_OK);
	write_batch_add(batch, "named", "")->upload = named;
	add_parts(0, PARTS);
	assert_int_equal(groups_of(0), 2);
	ary_upload_close(named);
}

TEST(upload_parts_commit_one_at_a_time_after_recent_small_writes)
{
	write_batch_add(batch, "small", "value");
	add_parts(0, PARTS);
	assert_int_equal(groups_of(0), 1 + PARTS);
	/* Until a while has passed. */
	fault_env_pass_time(store.faults, QUIET_NS);
	add_parts(PARTS, 1 + PARTS);
	assert_int_equal(groups_of(batch->count - 1 - PARTS), 2);
}

TEST(slow_fsync_puts_more_upload_parts_in_one_group_commit)
{
	sync_ns = SLOW_NS;
	for (int i = 0; i < LEARN; i++)
		store_test_set(&store, "small", "value");
	/* What comes to nothing has no sync, and tells nothing of it. */
	assert_int_equal(store_test_write(&store, "none", NULL), ARY_NOT_FOUND);
	write_batch_add(batch, "small", "value");
	add_parts(0, PARTS);
	write_batch_add(batch, "small", "value");
	assert_int_equal(groups_of(0), 2);
}
