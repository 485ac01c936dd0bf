/* SPDX-License-Identifier: MIT */
/* Promise: a feed of few keys reads little of a large log, and sends what a scan would send. A
 * resume becomes a resync only if its client allows that, and if that is far cheaper. */
/* Tier: asan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory/memory.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/core/state.h"
#include "store/feed/feed.h"
#include "store/feed/read_plan.h"

enum { OWN_KEYS = 20, MANY_KEYS = 2 * ARY_READ_PLAN_STEP_KEYS, LITTLE_BYTES = 16 * 1024 };

static struct store_test test;

static int setup(void **state)
{
	store_test_begin(&test);
	test.options.durability = ARY_DURABILITY_NEVER;
	test.options.history_ms = 0;
	test.options.rotate_bytes = 4 << 20;
	store_test_open(&test);
	*state = &test;
	return 0;
}

EACH(setup, store_test_teardown);

/* Sets COUNT keys with PREFIX, not in the order of their names. Returns the last seq. */
static uint64_t fill(const char *prefix, unsigned count, size_t value_bytes)
{
	static unsigned number;
	char key[32], value[4096] = "";
	uint64_t seq = 0;

	memset(value, 'v', value_bytes);
	for (unsigned i = 0; i < count; i++) {
		snprintf(key, sizeof(key), "%s%u", prefix, ++number * 7919 % 100003);
		seq = store_test_set(&test, key, value);
	}
	return seq;
}

/* Scatters OWN_KEYS keys with each of the prefixes "m/" and "t/" over 10 MB of other keys. */
static void scatter(void)
{
	for (unsigned i = 0; i < OWN_KEYS; i++) {
		fill("m/", 1, 10);
		fill("a/", 60, 4000);
		fill("t/", 1, 10);
		fill("m0", 60, 4000);
	}
}

static uint64_t bytes_read_by_thread(void)
{
	char line[64];
	FILE *file = fopen("/proc/thread-self/io", "re");

	if (file == NULL)
		skip();
	assert_non_null(fgets(line, sizeof(line), file));
	assert_int_equal(fclose(file), 0);
	return strtoull(line + strlen("rchar:"), NULL, 10);
}

struct outcome {
	uint64_t lines, resets, digest, read_bytes, fetches;
};

/* Reads FEED up to its Mark, as a watcher does that is suspended now and then, and closes it. */
static struct outcome finish(struct ary_feed *feed)
{
	uint64_t before = bytes_read_by_thread();
	struct ary_feed_item item = {.kind = ARY_FEED_PAUSE};
	struct outcome out = {0};

	while (item.kind != ARY_FEED_MARK) {
		enum ary_status status = ary_feed_next_cached(feed, &item, NULL);

		if (status == ARY_WOULD_BLOCK) {
			assert_int_equal(ary_feed_fetch(feed, NULL), ARY_OK);
			out.fetches++;
			continue;
		}
		assert_int_equal(status, ARY_OK);
		out.resets += item.kind == ARY_FEED_RESET;
		if (item.kind != ARY_FEED_LINE)
			continue;
		out.digest = out.digest * 31 + item.seq;
		if (++out.lines % 700 == 0)
			ary_feed_suspend(feed);
	}
	ary_feed_close(feed);
	out.read_bytes = bytes_read_by_thread() - before;
	return out;
}

static struct ary_feed *open_feed(uint64_t after, const char *prefix)
{
	struct ary_feed *feed = ary_feed_open(test.store, after, ary_bytes_of(prefix), true);

	assert_non_null(feed);
	return feed;
}

/* Does a first sync, which must have the COUNT lines of a scan, in the same order. */
static struct outcome sync_keys(const char *prefix, const struct ary_prefixes *filter,
				uint64_t count)
{
	struct ary_feed *scan = open_feed(0, prefix), *feed = open_feed(0, prefix);

	ary_feed_set_path(scan, ARY_FEED_SCAN);
	ary_feed_set_filter(scan, filter);
	ary_feed_set_filter(feed, filter);
	struct outcome expected = finish(scan), out = finish(feed);
	assert_int_equal(out.lines, count);
	assert_int_equal(out.digest, expected.digest);
	return out;
}

TEST(first_sync_reads_only_the_records_of_its_prefix)
{
	struct ary_prefixes filter = {0};

	scatter();
	assert_in_range(sync_keys("m/", NULL, OWN_KEYS).read_bytes, 0, LITTLE_BYTES);
	assert_in_range(sync_keys("none", NULL, 0).read_bytes, 0, LITTLE_BYTES);
	assert_in_range(sync_keys("", &filter, 0).read_bytes, 0, LITTLE_BYTES);
	assert_true(ary_prefixes_add(&filter, ary_bytes_of("m/")));
	assert_true(ary_prefixes_add(&filter, ary_bytes_of("none")));
	assert_true(ary_prefixes_add(&filter, ary_bytes_of("t/")));
	assert_in_range(sync_keys("", &filter, OWN_KEYS + OWN_KEYS).read_bytes, 0, LITTLE_BYTES);
	assert_in_range(sync_keys("m", &filter, OWN_KEYS).read_bytes, 0, LITTLE_BYTES);
	ary_prefixes_release(&filter);
}

TEST(first_sync_of_many_keys_sends_one_line_per_key_without_a_log_scan)
{
	scatter();
	fill("many/", MANY_KEYS - 1, 1);
	for (unsigned count = MANY_KEYS - 1; count <= MANY_KEYS + 1; count++) {
		assert_in_range(sync_keys("many/", NULL, count).read_bytes, 0, 1 << 20);
		fill("many/", 1, 1);
	}
}

TEST(cold_reads_of_nearby_records_are_coalesced)
{
	for (unsigned i = 0; i < 200; i++) {
		fill("m/", 1, 10);
		fill("a/", 2, 4000);
	}
	fault_env_set_cold(test.faults, true);
	assert_in_range(sync_keys("m/", NULL, 200).fetches, 1, 10);
}

TEST(page_cache_miss_enlarges_only_the_next_read)
{
	struct ary_feed_item item;

	for (unsigned i = 0; i < 200; i++) {
		fill("m/", 1, 10);
		fill("a/", i == 2 ? 20 : 2, 4000);
	}
	struct ary_feed *feed = open_feed(0, "m/");
	fault_env_set_cold(test.faults, true);
	assert_int_equal(ary_feed_next_cached(feed, &item, NULL), ARY_WOULD_BLOCK);
	assert_int_equal(ary_feed_fetch(feed, NULL), ARY_OK);
	fault_env_set_cold(test.faults, false);
	assert_in_range(finish(feed).read_bytes, 0, 64 * 1024);
}

TEST(feed_reports_a_backlog_of_revisions_only_if_it_scans_the_log_instead_of_the_index)
{
	struct ary_feed_item item;

	scatter();
	for (int scans = 0; scans < 2; scans++) {
		struct ary_feed *feed = open_feed(1, scans ? "a/" : "m/");

		ary_feed_allow_resync(feed);
		assert_int_equal(ary_feed_next(feed, &item, NULL), ARY_OK);
		assert_int_equal(ary_feed_seqs_to_scan(feed),
				 scans ? ary_visibility_seq(test.store) - item.seq : 0);
		ary_feed_close(feed);
	}
}

TEST(first_sync_reads_few_bytes_despite_a_compaction_and_a_write)
{
	struct ary_feed_item item;

	store_test_set(&test, "stale", "1");
	scatter();
	store_test_set(&test, "stale", "2");
	struct ary_feed *feed = open_feed(0, "m/");
	assert_int_equal(ary_feed_next(feed, &item, NULL), ARY_OK);
	assert_int_equal(item.kind, ARY_FEED_LINE);
	store_test_compact_full(&test);
	fill("m/", 1, 1);
	struct outcome out = finish(feed);
	assert_int_equal(out.lines, OWN_KEYS);
	assert_int_equal(out.resets, 0);
	assert_in_range(out.read_bytes, 0, 256 * 1024);
}

static enum ary_read_plan_state build(struct ary_read_plan *plan, const char *prefix)
{
	ary_read_plan_begin(plan, &(struct ary_read_plan_query){.prefix = ary_bytes_of(prefix),
								.end_seq = UINT64_MAX,
								.cost_bytes_max = UINT64_MAX});
	while (plan->state == ARY_READ_PLAN_BUILDING)
		ary_read_plan_build(plan, test.store->index);
	return plan->state;
}

TEST(exhausted_memory_budget_makes_only_large_feeds_fall_back_to_a_scan)
{
	static struct ary_read_plan plans[64];
	size_t count = 0;

	scatter();
	fill("many/", MANY_KEYS, 1);
	fill("sure/", ARY_READ_PLAN_SURE_KEYS, 1);
	fill("more/", ARY_READ_PLAN_SURE_KEYS + 1, 1);
	ary_memory_set_limit(64 << 20, 0);
	(void)ary_memory_set_index_bytes(64 << 20);
	while (build(&plans[count], "many/") == ARY_READ_PLAN_READY)
		assert_true(++count < 24);
	assert_int_equal(build(&plans[count], "more/"), ARY_READ_PLAN_READY);
	while (build(&plans[count], "more/") == ARY_READ_PLAN_READY)
		assert_true(++count < 64);
	assert_true(sync_keys("more/", NULL, ARY_READ_PLAN_SURE_KEYS + 1).read_bytes > 4 << 20);
	assert_in_range(sync_keys("sure/", NULL, ARY_READ_PLAN_SURE_KEYS).read_bytes, 0, 1 << 20);
	while (count > 0)
		ary_read_plan_release(&plans[--count]);
	assert_in_range(sync_keys("many/", NULL, MANY_KEYS).read_bytes, 0, 1 << 20);
	ary_memory_set_limit(0, 0);
}

TEST(resume_near_the_end_of_a_long_log_reads_at_most_64_kib)
{
	uint64_t seq = fill("a/", 4000, 800);

	fill("m/", 10, 1);
	struct outcome out = finish(open_feed(seq, "m/"));
	assert_int_equal(out.lines, 10);
	assert_in_range(out.read_bytes, 0, 64 * 1024);
}

static struct outcome return_after(uint64_t seq, const char *prefix)
{
	struct ary_feed *feed = open_feed(seq, prefix);

	ary_feed_allow_resync(feed);
	return finish(feed);
}

TEST(resumed_feed_resends_all_keys_instead_of_changes_only_if_allowed_and_far_cheaper)
{
	scatter();
	fill("tiny/", 1, 1);
	uint64_t seq = fill("big/", 5, 4000);

	fill("a/", 60, 4000);
	assert_int_equal(return_after(seq, "tiny/").resets, 0);
	fill("a/", 6, 4000);
	assert_int_equal(return_after(seq, "tiny/").resets, 1);
	fill("a/", 424, 4000);
	assert_int_equal(return_after(seq, "big/").resets, 0);
	fill("a/", 20, 4000);
	assert_int_equal(return_after(seq, "big/").resets, 1);
	fill("a/", 1000, 4000);
	assert_int_equal(finish(open_feed(seq, "m/")).resets, 0);
	for (int is_cold = 0; is_cold < 2; is_cold++) {
		fault_env_set_cold(test.faults, is_cold);
		struct outcome out = return_after(seq, "m/");
		assert_int_equal(out.resets, 1);
		assert_int_equal(out.lines, OWN_KEYS);
		assert_in_range(out.read_bytes, 0, 512 * 1024);
	}
}
