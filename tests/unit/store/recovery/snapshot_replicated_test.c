/* SPDX-License-Identifier: MIT */
/* Promise: a node with a replicated store starts the same with its SNAPSHOT as without one. Some of
 * the listed segments may have been merged since. The start reads these after it has taken the rest
 * from SNAPSHOT, so it meets records that are older than what it knows. */
/* Tier: tsan */
#include <errno.h>
#include <string.h>

#include "env/thread.h"
#include "lib/cluster/node.h"
#include "lib/store/files.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "log/filename.h"
#include "store/compaction/compactor.h"
#include "store/compaction/compactor_private.h"
#include "store/core/state.h"
#include "store/datadir/snapshot_file.h"
#include "store/placement/placement.h"
#include "store/recovery/snapshot.h"

/* A segment of parts is half stale, because of its Marks. A requested compaction uses a quarter of
 * this percentage, and so spares it. */
enum { STALE_PERCENT = 300 };

enum { LARGE_BYTES = 3000, STALE = 30, WRITES_MAX = 2000 };

static struct node node;
static _Atomic unsigned damages; /* how often the store has told of damage */

static void note_damage(void *context, const struct ary_error *err)
{
	(void)context;
	assert_int_equal(err->status, ARY_CORRUPT);
	atomic_fetch_add(&damages, 1);
}

static int setup(void **state)
{
	(void)state;
	node_begin(&node);
	node.replicator.damaged = note_damage;
	atomic_store(&damages, 0);
	node.test.options.rotate_bytes = 2000;
	node.test.options.merge_bytes_max = 512;
	node.test.options.part_bytes = 100;
	node.test.options.compact_percent = STALE_PERCENT;
	node.test.options.checkpoint_bytes_min = UINT64_MAX;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&node);
	return 0;
}

EACH(setup, teardown);

/* Fills more than a segment with values that are replaced at once. */
static void write_stale(void)
{
	static const char value[] =
		"a value that is longer than its key, so that a few of them fill a log";

	for (int i = 0; i < STALE; i++)
		store_test_set(&node.test, "stale", value);
}

/* Writes a SNAPSHOT that lists all segments but the last one. First stops the compaction thread,
 * which does that in a running store. */
static void write_snapshot(void)
{
	struct ary_store *store = node.test.store;

	ary_compactor_stop(store);
	store->options.checkpoint_bytes_min = 1;
	ary_snapshot_write_if_due(store, &store->compactor->pacer, &store->compactor->stopping);
	assert_true(file_exists(node.test.path, ARY_FILENAME_SNAPSHOT));
}

/* Merges the segments that have stale values. SNAPSHOT stays as it is. */
static void merge_stale(void)
{
	node_reopen(&node);
	uint64_t bytes = store_test_stats(&node.test).log_bytes;

	assert_int_equal(store_test_compact(&node.test).status, ARY_OK);
	assert_true(store_test_stats(&node.test).log_bytes < bytes);
}

TEST(large_value_survives_a_cluster_restart_from_a_hint_file_older_than_a_merge)
{
	node_open(&node);
	node_become_leader(&node, 2);
	write_stale();
	struct ary_upload *upload = large_begin(node.test.store);

	assert_int_equal(large_parts(node.test.store, upload, 1, LARGE_BYTES), ARY_OK);
	write_stale();
	assert_int_equal(large_name(node.test.store, upload, "large"), ARY_OK);
	ary_upload_close(upload);
	write_stale();
	write_snapshot();
	merge_stale();
	store_test_kill(&node.test);
	node_open(&node);
	assert_true(node.test.store->has_snapshot);
	large_expect(node.test.store, "large", 1, LARGE_BYTES);
}

/* SNAPSHOT lacks a value because of a later one. The later one is committed, but there was no room
 * for the Mark that says so, and WATERMARK is gone. */
TEST(hint_file_preserves_the_commit_index)
{
	char last[ARY_FILENAME_BYTES];

	node_open(&node);
	node_become_leader(&node, 2);
	store_test_set(&node.test, "key", "old");
	write_stale();
	store_test_set(&node.test, "key", "new");
	ary_filename_segment(ary_segment_number(
				     ary_segment_table_last(&node.test.store->segments)->segment),
			     last);
	fault_env_fail(node.test.faults, (struct fault){.kind = FAULT_FILE_WRITE,
							.name = last,
							.nth = 1,
							.os_errno = ENOSPC});
	write_snapshot();
	assert_int_equal(fault_env_fired(node.test.faults), 1);
	store_test_kill(&node.test);
	node_open(&node);
	assert_true(node.test.store->has_snapshot);
	store_test_expect(&node.test, "key", "new");
}

/* Damages the segment that has KEY, which SNAPSHOT lists, and opens the store. */
static void open_damaged(const char *key)
{
	/* An open verifies the last 4096 bytes. */
	node.test.options.rotate_bytes = 10000;
	node_open(&node);
	node_become_leader(&node, 2);
	store_test_set(&node.test, key, key);
	while (store_test_stats(&node.test).logs < 2)
		write_stale();
	write_snapshot();
	store_test_close(&node.test);
	struct ary_buf log = file_read(node.test.path, "0.log");
	const uint8_t *found = memmem(log.data, log.size, key, strlen(key));

	assert_non_null(found);
	file_flip(node.test.path, "0.log", (uint64_t)(found - log.data), 1);
	ary_buf_release(&log);
	node_open(&node);
	assert_int_equal(store_test_stats(&node.test).recovered_torn_bytes, 0);
}

/* If an open finds damage, a replicated store gets the data from the other nodes. */
static void expect_open_finds_damage(void)
{
	assert_false(file_exists(node.test.path, ARY_FILENAME_SNAPSHOT));
	store_test_close(&node.test);
	assert_false(file_exists(node.test.path, ARY_FILENAME_SNAPSHOT));
	assert_int_equal(node_try_open(&node), ARY_CORRUPT);
}

TEST(damage_found_by_the_scrub_is_flagged_for_repair)
{
	open_damaged("damaged");
	while (atomic_load(&damages) == 0)
		ary_thread_sleep(1);
	/* It serves until then. */
	node_become_leader(&node, 3);
	store_test_set(&node.test, "new", "1");
	expect_open_finds_damage();
}

TEST(damage_found_by_a_read_is_flagged_for_repair)
{
	struct ary_value value;

	node.test.options.scrub = false;
	open_damaged("damaged");
	assert_int_equal(ary_store_get(node.test.store, ary_bytes_of("damaged"), &value, NULL),
			 ARY_CORRUPT);
	assert_int_equal(atomic_load(&damages), 1);
	expect_open_finds_damage();
}

/* While the store runs, and without a compaction. */
TEST(follower_writes_a_hint_file)
{
	static struct node other;
	int writes = 0;

	node_open(&node);
	store_test_close(&node.test);
	node_begin(&other);
	other.test.options.rotate_bytes = 2000;
	other.test.options.checkpoint_bytes_min = 1;
	node_copy(&node, &other);
	node_open(&node);
	node_open(&other);
	node_become_leader(&node, 2);
	while (!file_exists(other.test.path, ARY_FILENAME_SNAPSHOT) && writes++ < WRITES_MAX) {
		store_test_set(&node.test, "key", "value");
		node_deliver(&node, &other);
		node_commit(&other, UINT64_MAX);
	}
	assert_true(file_exists(other.test.path, ARY_FILENAME_SNAPSHOT));
	node_end(&other);
}

/* The record with the placement is in a segment that SNAPSHOT lists. After a copy from another
 * node, the next segment may lack the format version, so SNAPSHOT has it, too. */
TEST(hint_file_preserves_the_sharded_flag)
{
	const struct ary_placement_step step = {
		.placement = {.prefix = ary_bytes_of("p/"), .to = ary_bytes_of("http://b")},
		.count = 1,
	};
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.step = &step,
	};
	struct ary_snapshot_head head;

	node_open(&node);
	node_become_leader(&node, 2);
	assert_int_equal(ary_store_write(node.test.store, &write), ARY_OK);
	write_stale();
	write_snapshot();
	struct ary_buf file = file_read(node.test.path, ARY_FILENAME_SNAPSHOT);
	memcpy(&head, file.data, sizeof(head));
	ary_buf_release(&file);
	assert_true(head.is_sharded);
	store_test_kill(&node.test);
	node_open(&node);
	assert_true(node.test.store->has_snapshot);
	assert_true(ary_placements_exist(node.test.store));
}
