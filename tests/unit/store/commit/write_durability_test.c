/* SPDX-License-Identifier: MIT */
/* Promise: a write gets the stronger of its requested durability and the store's default. A
 * stronger request costs its group commit one fsync, and other groups nothing. */
/* Tier: tsan */
#include "env/thread.h"
#include "lib/sim/recorder.h"
#include "lib/test.h"

enum { WAITS_MAX = 1000 };

static struct store_test store;
static struct recorder recorder;
static struct write_batch *batch;

static int setup(void **state)
{
	(void)state;
	batch = recorder_begin(&recorder, &store);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	recorder_end(&recorder, &store, batch);
	return 0;
}

EACH(setup, teardown);

/* Writes the key "k", and requests DURABILITY for it. Returns the durability that the write got. */
static enum ary_durability write_with(enum ary_durability durability)
{
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of("k"),
		.value = ary_bytes_of("v"),
		.durability = durability,
	};

	assert_int_equal(ary_store_write(store.store, &write), ARY_OK);
	return write.durability;
}

/* Opens a store of MODE whose first groups, which are synced in any case, are behind it. */
static void open_in(enum ary_durability mode)
{
	store.options.durability = mode;
	store_test_open(&store);
	store_test_set(&store, "first", "of the run");
	recorder_forget(&recorder);
}

TEST(write_can_request_stronger_durability_than_the_default)
{
	open_in(ARY_DURABILITY_NEVER);
	assert_int_equal(write_with(ARY_DURABILITY_NEVER), ARY_DURABILITY_NEVER);
	assert_int_equal(recorder_count(&recorder, 's'), 0);
	assert_int_equal(write_with(ARY_DURABILITY_ALWAYS), ARY_DURABILITY_ALWAYS);
	assert_string_equal(recorder.events, "wws");
	assert_int_equal(write_with(ARY_DURABILITY_NEVER), ARY_DURABILITY_NEVER);
	assert_int_equal(recorder_count(&recorder, 's'), 1);
}

TEST(write_cannot_request_weaker_durability_than_the_default)
{
	open_in(ARY_DURABILITY_ALWAYS);
	assert_int_equal(write_with(ARY_DURABILITY_NEVER), ARY_DURABILITY_ALWAYS);
	assert_int_equal(write_with(ARY_DURABILITY_INTERVAL), ARY_DURABILITY_ALWAYS);
	assert_string_equal(recorder.events, "wsws");
}

/* While the sync of the first is held, the others become one group. */
TEST(write_with_stronger_durability_shares_one_sync_with_its_group)
{
	open_in(ARY_DURABILITY_NEVER);
	for (int i = 0; i < 5; i++)
		write_batch_add(batch, "k", "v");
	batch->writes[0].durability = ARY_DURABILITY_ALWAYS;
	batch->writes[2].durability = ARY_DURABILITY_ALWAYS;
	batch->writes[4].durability = ARY_DURABILITY_INTERVAL;
	recorder_submit_behind(&recorder, store.store, batch, 0);
	assert_string_equal(recorder.events, "wsdwsdddd");
	assert_int_equal(batch->writes[1].durability, ARY_DURABILITY_NEVER);
	assert_int_equal(batch->writes[2].durability, ARY_DURABILITY_ALWAYS);
	assert_int_equal(batch->writes[4].durability, ARY_DURABILITY_INTERVAL);
}

TEST(refused_write_causes_no_sync)
{
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of("none"),
		.if_match.kind = ARY_MATCH_ANY,
		.durability = ARY_DURABILITY_ALWAYS,
	};

	open_in(ARY_DURABILITY_NEVER);
	assert_int_equal(ary_store_write(store.store, &write), ARY_CONFLICT);
	write.op = ARY_WRITE_REMOVE;
	write.if_match.kind = ARY_MATCH_NONE;
	assert_int_equal(ary_store_write(store.store, &write), ARY_NOT_FOUND);
	assert_string_equal(recorder.events, "");
}

/* A key is gone because of a write that was not synced. After a power failure it would be back. */
TEST(durable_no_op_batch_syncs_earlier_writes)
{
	struct ary_write write = {.op = ARY_WRITE_REMOVE, .key = ary_bytes_of("first")};

	open_in(ARY_DURABILITY_NEVER);
	assert_int_equal(ary_store_write(store.store, &write), ARY_OK);
	assert_string_equal(recorder.events, "w");
	write.is_batch = true;
	assert_int_equal(ary_store_write(store.store, &write), ARY_OK);
	assert_string_equal(recorder.events, "w");
	write.durability = ARY_DURABILITY_ALWAYS;
	assert_int_equal(ary_store_write(store.store, &write), ARY_OK);
	assert_string_equal(recorder.events, "ws");
	assert_int_equal(ary_store_write(store.store, &write), ARY_OK);
	assert_string_equal(recorder.events, "ws");
}

TEST(write_with_interval_durability_is_synced_in_the_background)
{
	store.options.sync_interval_ms = 30;
	open_in(ARY_DURABILITY_NEVER);
	assert_int_equal(write_with(ARY_DURABILITY_NEVER), ARY_DURABILITY_NEVER);
	for (int i = 0; i < 10; i++)
		ary_thread_sleep(10);
	assert_int_equal(recorder_count(&recorder, 's'), 0);
	assert_int_equal(write_with(ARY_DURABILITY_INTERVAL), ARY_DURABILITY_INTERVAL);
	for (int i = 0; i < WAITS_MAX && recorder_count(&recorder, 's') == 0; i++)
		ary_thread_sleep(10);
	assert_string_equal(recorder.events, "wws");
	/* That was kept: nothing more is due. */
	assert_int_equal(write_with(ARY_DURABILITY_NEVER), ARY_DURABILITY_NEVER);
	for (int i = 0; i < 10; i++)
		ary_thread_sleep(10);
	assert_int_equal(recorder_count(&recorder, 's'), 1);
}
