/* SPDX-License-Identifier: MIT */
/* Promise: a start does not use the SNAPSHOT of other segments, however much these look like the
 * present ones. A restore or a copy of a running store may put segments of another time beside
 * it. */
/* Tier: tsan_soak */
#include "lib/store/files.h"
#include "lib/store/log_keys.h"
#include "lib/test.h"
#include "log/filename.h"
#include "store/compaction/compactor.h"
#include "store/compaction/compactor_private.h"
#include "store/core/state.h"
#include "store/recovery/snapshot.h"

EACH(store_test_setup, store_test_teardown);

/* Writes a SNAPSHOT that lists all segments but the last one. First stops the compaction thread,
 * which does that in a running store. */
static struct ary_buf write_snapshot(struct store_test *test)
{
	ary_compactor_stop(test->store);
	test->store->options.checkpoint_bytes_min = 1;
	ary_snapshot_write_if_due(test->store, &test->store->compactor->pacer,
				  &test->store->compactor->stopping);
	return file_read(test->path, ARY_FILENAME_SNAPSHOT);
}

/* An older copy replaces the segments. It grows, and is compacted, until each segment that SNAPSHOT
 * names is as it was, or in a merge that is new enough. */
TEST(stale_hint_file_loses_no_key_of_segments_restored_from_an_older_copy)
{
	struct store_test *test = *state;
	char older[TMPDIR_PATH_BYTES];

	test->options.checkpoint_bytes_min = UINT64_MAX;
	logs_begin(test);
	int a = logs_fill(test, 'a');
	int b = logs_fill(test, 'b');
	store_copy(test->path, tmpdir_join(&test->tmpdir, "older", older));
	/* SNAPSHOT lacks these keys, because they have later values. */
	logs_set(test, 'a', 0, a);
	logs_fill(test, 'c');
	struct ary_buf snapshot = write_snapshot(test);

	store_test_close(test);
	store_erase(test->path);
	store_copy(older, test->path);
	file_write(test->path, ARY_FILENAME_SNAPSHOT, ary_buf_view(&snapshot));
	store_test_open(test);
	for (int i = 0; i < 8; i++)
		logs_set(test, 'b', 0, b);
	uint64_t sum = logs_sum(test, 0);

	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_int_equal(logs_sum(test, 0), sum);
	store_test_kill(test);
	store_test_open(test);
	logs_expect(test, 'a', 0, a, logs_value);
	ary_buf_release(&snapshot);
}

/* A copy has a segment from before its last merge, and a SNAPSHOT from after that merge. SNAPSHOT
 * lists the segment with the removals, so a start with it would not read them. */
TEST(segment_older_than_the_hint_file_revives_no_deleted_key)
{
	struct store_test *test = *state;

	test->options.checkpoint_bytes_min = UINT64_MAX;
	logs_begin(test);
	/* After this, 1.log has all that was in the first two. Later it is merged alone. */
	test->options.merge_bytes_max = 512;
	store_test_reopen(test);
	int a = logs_fill(test, 'a');
	logs_remove(test, 'a', a - 3, a);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	struct ary_buf before = file_read(test->path, "1.log");
	uint64_t sum = logs_sum(test, 1);

	logs_remove(test, 'a', 0, 2);
	logs_fill(test, 'b');
	store_test_set(test, "last", "");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	struct ary_buf snapshot = write_snapshot(test);

	store_test_kill(test);
	assert_true(logs_sum(test, 1) != sum);
	file_write(test->path, "1.log", ary_buf_view(&before));
	store_test_open(test);
	logs_expect(test, 'a', 0, 2, NULL);
	logs_expect(test, 'a', 2, a - 3, logs_value);
	ary_buf_release(&before);
	ary_buf_release(&snapshot);
}
