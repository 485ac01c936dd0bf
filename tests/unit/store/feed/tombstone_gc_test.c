/* SPDX-License-Identifier: MIT */
/* Promise: compactions retain tombstones for readers of the change feed for as long as they should,
 * and no longer; and the store knows which ones it has purged, in this run and in every later one.
 *
 * The random test prints its seed; ARYAVARTH_SEED repeats it. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "env/thread.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "store/core/state.h"
#include "store/feed/feed.h"
#include "store/feed/read_plan.h"

EACH(store_test_setup, store_test_teardown);

static const uint64_t NOW_MS = 4000000000000; /* later than the host's real clock */
static const uint64_t DAY_MS = 86400000;
static const uint64_t SEQ_JUMP = UINT64_C(1) << 32;

static void set_clock(struct store_test *test, uint64_t wall_ms)
{
	fault_env_set_wall_ms(test->faults, wall_ms);
}

/* Opens a store with small segments at NOW_MS. */
static void begin(struct store_test *test)
{
	test->options.rotate_bytes = 600;
	set_clock(test, NOW_MS);
	store_test_open(test);
}

static uint64_t come_and_go(struct store_test *test, const char *key)
{
	store_test_set(test, key, "a value that leaves some space behind when it is removed");
	return store_test_remove(test, key);
}

TEST(tombstones_are_retained_for_a_day_and_then_purged)
{
	struct store_test *test = *state;

	begin(test);
	store_test_fill(test, 20);
	uint64_t first = come_and_go(test, "first");
	set_clock(test, NOW_MS + DAY_MS / 2);
	uint64_t second = come_and_go(test, "second");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_true(store_has_seq(test->path, first));
	assert_true(store_has_seq(test->path, second));
	assert_int_equal(test->store->purged_seq, 0);
	/* Now there is nothing to gain, and a compaction rewrites nothing. */
	assert_int_equal(store_test_stats(test).stale_bytes, 0);
	assert_int_equal(store_test_compact(test).selected_logs, 0);

	set_clock(test, NOW_MS + DAY_MS + 1);
	come_and_go(test, "third");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_false(store_has_seq(test->path, first));
	assert_true(store_has_seq(test->path, second));
	assert_int_equal(test->store->purged_seq, first);
	store_test_reopen(test);
	assert_int_equal(test->store->purged_seq, first);

	/* Time alone makes them stale. */
	uint64_t stale_bytes = store_test_stats(test).stale_bytes;
	set_clock(test, NOW_MS + 3 * DAY_MS);
	assert_true(store_test_stats(test).stale_bytes > stale_bytes);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_int_equal(store_test_stats(test).stale_bytes, 0);
	assert_false(store_has_seq(test->path, second));
	assert_true(test->store->purged_seq > second);
	store_test_expect_filled(test, 20);
}

TEST(full_compaction_purges_tombstones_at_once)
{
	struct store_test *test = *state;

	begin(test);
	uint64_t removed = come_and_go(test, "a");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_true(store_has_seq(test->path, removed));
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_false(store_has_seq(test->path, removed));
	assert_int_equal(test->store->purged_seq, removed);
}

/* Writes COUNT values of 60 kB that no feed wants. */
static void set_foreign(struct store_test *test, int count)
{
	static char value[60000];
	char key[32];

	memset(value, 'v', sizeof(value) - 1);
	for (int i = 0; i < count; i++) {
		snprintf(key, sizeof(key), "foreign%d", i);
		store_test_set(test, key, value);
	}
}

/* FEED must pause, and then reach SEQ, although each pause has a purge. Closes FEED. */
static void expect_first_key(struct store_test *test, struct ary_feed *feed, uint64_t seq)
{
	struct ary_feed_item item = {.kind = ARY_FEED_PAUSE};
	int calls = 0;

	for (; item.kind == ARY_FEED_PAUSE && calls < 10; calls++) {
		ary_feed_suspend(feed);
		come_and_go(test, "a");
		assert_int_equal(store_test_compact_full(test).status, ARY_OK);
		assert_int_equal(ary_feed_next(feed, &item, NULL), ARY_OK);
	}
	ary_feed_close(feed);
	assert_true(calls > 1);
	assert_int_equal(item.seq, seq);
}

TEST(feed_read_by_log_scan_delivers_its_first_key_despite_repeated_tombstone_purges)
{
	struct store_test *test = *state;

	store_test_open(test);
	set_foreign(test, 26);
	uint64_t seq = store_test_set(test, "wanted", "1");
	struct ary_feed *feed = ary_feed_open(test->store, 0, ary_bytes_of("wanted"), true);
	ary_feed_set_path(feed, ARY_FEED_SCAN);
	expect_first_key(test, feed, seq);
}

/* The read plan takes more than one call, so each purge discards it. The feed must fall back to
 * the scan. A feed that began with the scan would not pause, because its keys come first. */
TEST(feed_read_by_index_delivers_its_first_key_despite_repeated_tombstone_purges)
{
	struct store_test *test = *state;

	test->options.durability = ARY_DURABILITY_NEVER;
	store_test_open(test);
	store_test_fill(test, 2 * ARY_READ_PLAN_STEP_KEYS);
	set_foreign(test, 160);
	expect_first_key(test, ary_feed_open(test->store, 0, ary_bytes_of("k"), true),
			 store_test_seq(test, "k0"));
}

TEST(compaction_on_a_full_disk_purges_tombstones_before_retention_ends)
{
	struct store_test *test = *state;

	test->options.disk_reserve_bytes = 100000;
	begin(test);
	store_test_set(test, "b", "1");
	uint64_t removed = come_and_go(test, "a");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_true(store_has_seq(test->path, removed));
	fault_env_set_space(test->faults, 90000, 1 << 30);
	fault_env_pass_time(test->faults, UINT64_C(1000000000));
	assert_int_equal(store_test_write(test, "b", "2"), ARY_NO_SPACE);
	assert_true(store_test_stats(test).stale_bytes > 0);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_false(store_has_seq(test->path, removed));
	assert_int_equal(test->store->purged_seq, removed);
}

TEST(dropping_the_tombstone_of_a_recreated_key_forces_no_watcher_to_resync)
{
	struct store_test *test = *state;

	begin(test);
	uint64_t removed = come_and_go(test, "a");
	store_test_set(test, "a", "again");
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_false(store_has_seq(test->path, removed));
	assert_int_equal(test->store->purged_seq, 0);
}

TEST(expire_records_are_retained_like_tombstones)
{
	struct store_test *test = *state;

	begin(test);
	uint64_t set = store_test_set_until(test, "a", NOW_MS + 10);
	set_clock(test, NOW_MS + 10);
	store_test_set(test, "b", "ends the group of the Expire record");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_false(store_has_seq(test->path, set));
	assert_true(store_has_seq(test->path, set + 1));
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_int_equal(test->store->purged_seq, set + 1);
}

/* How many compactions there were when none is running. */
static uint64_t count_runs(struct store_test *test)
{
	struct ary_compaction_report report;

	ary_store_compaction_report(test->store, &report);
	while (report.state == ARY_COMPACTION_RUNNING) {
		ary_thread_sleep(5);
		ary_store_compaction_report(test->store, &report);
	}
	assert_int_equal(report.status, ARY_OK);
	return report.runs;
}

/* Five times as many bytes of removals as start a compaction, if other lines have them. */
TEST(retained_tombstones_trigger_no_compactions)
{
	enum { PAIRS = 1500, STALE_BYTES = 20000, PAIR_BYTES = 150 };
	struct store_test *test = *state;
	char key[16];

	fault_env_skip_syncs(test->faults);
	test->options.compact_stale_bytes = STALE_BYTES;
	test->options.merge_bytes_max = 20000;
	test->options.rotate_bytes = 4000;
	store_test_open(test);
	for (int i = 0; i < PAIRS; i++) {
		snprintf(key, sizeof(key), "gone%d", i);
		come_and_go(test, key);
	}
	uint64_t runs = count_runs(test);
	assert_in_range(runs, 1, PAIRS * PAIR_BYTES / STALE_BYTES + 2);
	assert_true(store_test_stats(test).log_bytes > 5 * STALE_BYTES);
	store_test_fill(test, 500);
	assert_in_range(count_runs(test), runs, runs + 1);
	assert_true(store_test_stats(test).stale_bytes <= STALE_BYTES);
	assert_int_equal(test->store->purged_seq, 0);
}

/* ---- What a start finds ---- */

/* Takes the field `purged` out of the last line of segment NAME. Returns the seq of that line. */
static uint64_t make_older(struct store_test *test, const char *name)
{
	struct ary_buf log = file_read(test->path, name);
	struct ary_bytes bytes = ary_buf_view(&log);
	struct ary_buf older = {0};
	static const char first[] = "{\"seq\":";

	uint64_t start = line_start(bytes, line_count(bytes) - 1);
	const uint8_t *field = memmem(log.data + start, log.size - start, ",\"forgotten\":", 13);
	assert_non_null(field);
	assert_memory_equal(log.data + start, first, strlen(first));
	uint64_t seq = strtoull((const char *)log.data + start + strlen(first), NULL, 10);
	assert_true(ary_buf_append(&older, (struct ary_bytes){log.data, start}));
	struct ary_buf last = {0};
	lines_seal(&last, (struct ary_bytes){log.data + start, (size_t)(field - log.data) - start});
	assert_true(ary_buf_append(&older, ary_buf_view(&last)));
	file_write(test->path, name, ary_buf_view(&older));
	ary_buf_release(&last);
	ary_buf_release(&older);
	ary_buf_release(&log);
	return seq;
}

TEST(merge_by_an_older_release_counts_as_purging_all_its_tombstones)
{
	struct store_test *test = *state;

	begin(test);
	store_test_set(test, "a", "1");
	come_and_go(test, "b");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	uint64_t later = store_test_set(test, "a", "2");
	store_test_close(test);
	char name[32];
	int number = 0;
	do {
		snprintf(name, sizeof(name), "%d.log", number++);
	} while (!file_exists(test->path, name));
	uint64_t sealed = make_older(test, name);
	store_test_open(test);
	assert_int_equal(test->store->purged_seq, sealed);
	assert_true(sealed < later);
	store_test_expect(test, "a", "2");
	/* From now on a Seal says it. */
	come_and_go(test, "c");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	store_test_reopen(test);
	assert_int_equal(test->store->purged_seq, sealed);
}

TEST(crash_that_may_lose_writes_advances_the_oldest_revision_a_watch_can_resume_from)
{
	struct store_test *test = *state;

	test->options.durability = ARY_DURABILITY_NEVER;
	begin(test);
	uint64_t last = store_test_set(test, "a", "1");
	store_test_kill(test);
	set_clock(test, NOW_MS);
	store_test_open(test);
	/* Also before the first write: a follower may lack a change because of a later one that is
	 * lost. */
	assert_int_equal(test->store->purged_seq, last + SEQ_JUMP);
	uint64_t next = store_test_set(test, "a", "2");
	/* Whoever has read the store since it was opened need not begin anew. */
	assert_int_equal(test->store->purged_seq, last + SEQ_JUMP);
	store_test_reopen(test);
	uint64_t floor = next - 1;
	assert_int_equal(test->store->purged_seq, floor);
	/* A merge drops the Mark. */
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_false(store_has_seq(test->path, next - 1));
	store_test_reopen(test);
	assert_int_equal(test->store->purged_seq, floor);
}

TEST(hint_file_preserves_the_revision_of_the_last_purged_tombstone)
{
	struct store_test *test = *state;

	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	begin(test);
	store_test_fill(test, 20);
	uint64_t removed = come_and_go(test, "a");
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	uint64_t kept = come_and_go(test, "b");
	uint64_t stale_bytes = store_test_stats(test).stale_bytes;
	store_test_reopen(test);
	assert_true(test->store->has_snapshot);
	assert_int_equal(test->store->purged_seq, removed);
	/* The closing Mark has joined them. */
	assert_in_range(store_test_stats(test).stale_bytes, stale_bytes + 1, stale_bytes + 100);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_true(store_has_seq(test->path, kept));
	assert_int_equal(test->store->purged_seq, removed);
}

/* ---- Anything in any order ---- */

enum { HISTORIES = 30, STEPS = 250, KEYS = 12 };

struct history {
	struct store_test *test;
	struct sim_random random;
	uint64_t wall_ms;
	uint64_t removed[KEYS]; /* the seq of the key's removal; 0: it has a value, or never had */
	uint64_t seqs[STEPS];	/* of all removals, also of keys that were set again */
	uint64_t times[STEPS];
	size_t count;
	uint64_t may_forget; /* the highest seq that a compaction had a reason to forget */
};

static void write_one(struct history *history)
{
	char key[16];
	size_t i = sim_draw(&history->random, KEYS);

	snprintf(key, sizeof(key), "k%zu", i);
	store_test_set(history->test, key, "some value, which takes more space than its removal");
	history->removed[i] = 0;
	if (sim_draw(&history->random, 2) == 0)
		return;
	history->removed[i] = store_test_remove(history->test, key);
	history->seqs[history->count] = history->removed[i];
	history->times[history->count++] = history->wall_ms;
}

static void compact(struct history *history)
{
	bool full = sim_draw(&history->random, 8) == 0;

	for (size_t i = 0; i < history->count; i++) {
		bool is_old = history->times[i] + DAY_MS < history->wall_ms;
		if ((full || is_old) && history->seqs[i] > history->may_forget)
			history->may_forget = history->seqs[i];
	}
	struct ary_compaction_report report = full ? store_test_compact_full(history->test)
						   : store_test_compact(history->test);
	assert_int_equal(report.status, ARY_OK);
}

/* Checks that each removal has its tombstone, or is at or below the purged seq. The purged seq must
 * not be higher than allowed. */
static void check(const struct history *history)
{
	uint64_t purged = history->test->store->purged_seq;

	for (size_t i = 0; i < KEYS; i++) {
		uint64_t seq = history->removed[i];
		if (seq > purged && !store_has_seq(history->test->path, seq))
			fail_msg("the removal %llu is gone, and only those up to %llu are said "
				 "to be forgotten",
				 (unsigned long long)seq, (unsigned long long)purged);
	}
	if (purged > history->may_forget)
		fail_msg("removals up to %llu are forgotten, and not only those up to %llu",
			 (unsigned long long)purged, (unsigned long long)history->may_forget);
}

static void step(struct history *history)
{
	struct store_test *test = history->test;

	switch (sim_draw(&history->random, 16)) {
	case 0:
		compact(history);
		break;
	case 1:
		store_test_reopen(test);
		break;
	case 2:
		store_test_kill(test);
		set_clock(test, history->wall_ms);
		store_test_open(test);
		break;
	case 3:
		history->wall_ms += sim_draw(&history->random, DAY_MS);
		set_clock(test, history->wall_ms);
		return;
	default:
		write_one(history);
		return;
	}
	check(history);
}

TEST_WITH(every_tombstone_is_retained_unless_watchers_before_it_are_forced_to_resync, NULL, NULL)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	for (uint64_t i = 0; i < sample_of(HISTORIES); i++) {
		struct store_test test;
		struct history history = {.test = &test, .random = {seed + i}, .wall_ms = NOW_MS};
		store_test_begin(&test);
		fault_env_skip_syncs(test.faults);
		begin(&test);
		for (int j = 0; j < STEPS; j++)
			step(&history);
		store_test_end(&test);
	}
}
