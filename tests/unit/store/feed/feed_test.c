/* SPDX-License-Identifier: MIT */
/* Promise: a feed gives the changes of a store in the order of their seqs, from the beginning or
 * after any seq, and a Mark after them. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "lib/store/fixture.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "store/core/state.h"
#include "store/feed/feed.h"

enum { TEXT_BYTES = 4096 };

static struct store_test store;

static int setup(void **state)
{
	store_test_begin(&store);
	store_test_open(&store);
	*state = &store;
	return 0;
}

EACH(setup, store_test_teardown);

static struct ary_feed *open_feed(uint64_t after, const char *prefix)
{
	struct ary_feed *feed = ary_feed_open(store.store, after, ary_bytes_of(prefix), true);

	assert_non_null(feed);
	return feed;
}

static struct ary_feed_item next(struct ary_feed *feed)
{
	struct ary_feed_item item;
	struct ary_error err;

	do {
		if (ary_feed_next(feed, &item, &err) != ARY_OK)
			fail_msg("%s", err.text);
	} while (item.kind == ARY_FEED_PAUSE);
	return item;
}

/* Appends what ITEM is to TEXT: "+key=value ", "-key ", "part ", "reset ", "mark ". */
static void describe(const struct ary_feed_item *item, char text[TEXT_BYTES])
{
	size_t size = strlen(text);
	struct ary_buf scratch = {0};
	struct ary_record record;

	if (item->kind == ARY_FEED_RESET) {
		snprintf(text + size, TEXT_BYTES - size, "reset ");
	} else if (item->kind == ARY_FEED_MARK) {
		assert_int_equal(item->seq, ary_visibility_seq(store.store));
		snprintf(text + size, TEXT_BYTES - size, "mark ");
	} else {
		assert_int_equal(item->kind, ARY_FEED_LINE);
		assert_int_equal(ary_record_decode(item->line, &scratch, &record, NULL), ARY_OK);
		assert_int_equal(record.seq, item->seq);
		assert_int_equal(record.seq, item->record->seq);
		assert_int_equal(record.op, item->record->op);
		if (record.op == ARY_OP_PART)
			snprintf(text + size, TEXT_BYTES - size, "part ");
		else if (record.op == ARY_OP_SET)
			snprintf(text + size, TEXT_BYTES - size, "+%.*s=%.*s ",
				 (int)record.key.size, (const char *)record.key.data,
				 (int)record.value.size, (const char *)record.value.data);
		else
			snprintf(text + size, TEXT_BYTES - size, "-%.*s ", (int)record.key.size,
				 (const char *)record.key.data);
		ary_buf_release(&scratch);
	}
}

/* Reads FEED to its end. The result must be EXPECTED. */
static void expect_all(struct ary_feed *feed, const char *expected)
{
	char text[TEXT_BYTES] = "";
	struct ary_feed_item item = next(feed);

	while (item.kind != ARY_FEED_END) {
		describe(&item, text);
		item = next(feed);
	}
	assert_string_equal(text, expected);
}

static void expect(uint64_t after, const char *prefix, const char *expected)
{
	struct ary_feed *feed = open_feed(after, prefix);

	expect_all(feed, expected);
	ary_feed_close(feed);
}

TEST(feed_of_an_empty_store_sends_only_a_progress_mark)
{
	expect(0, "", "mark ");
}

TEST(first_sync_sends_the_live_keys_of_its_prefix)
{
	store_test_set(&store, "a", "1");
	store_test_set(&store, "b", "1");
	store_test_set(&store, "a", "2");
	store_test_set(&store, "ab", "3");
	store_test_remove(&store, "b");
	expect(0, "", "+a=2 +ab=3 mark ");
	expect(0, "ab", "+ab=3 mark ");
	expect(0, "c", "mark ");
	store_test_reopen(&store);
	expect(0, "", "+a=2 +ab=3 mark ");
}

TEST(pushed_back_change_is_delivered_again)
{
	uint64_t first = store_test_set(&store, "a", "1");
	store_test_set(&store, "b", "1");
	store_test_set(&store, "c", "1");
	for (uint64_t after = 0; after <= first; after += first) {
		struct ary_feed *feed = open_feed(after, "");
		struct ary_feed_item item = next(feed);

		assert_true(ary_feed_put_back(feed, &item));
		expect_all(feed, after == 0 ? "+a=1 +b=1 +c=1 mark " : "+b=1 +c=1 mark ");
		item = next(feed);
		assert_false(ary_feed_put_back(feed, &item));
		ary_feed_close(feed);
	}
}

TEST(resumed_feed_sends_only_later_changes)
{
	store_test_set(&store, "a", "1");
	uint64_t after = store_test_set(&store, "b", "1");
	struct ary_feed *feed = open_feed(after, "");
	expect_all(feed, "mark ");
	expect_all(feed, "");
	store_test_set(&store, "c", "1");
	store_test_remove(&store, "a");
	ary_feed_suspend(feed);
	expect_all(feed, "+c=1 -a mark ");
	expect_all(feed, "");
	ary_feed_close(feed);
	expect(after, "", "+c=1 -a mark ");
	expect(after, "a", "-a mark ");
	store_test_reopen(&store);
	expect(after, "", "+c=1 -a mark ");
}

TEST(resume_from_a_future_revision_gets_a_reset_and_all_keys)
{
	uint64_t last = store_test_set(&store, "a", "1");
	expect(last + 1, "", "reset +a=1 mark ");
}

TEST(feed_sends_the_parts_of_a_large_value_before_its_set_record)
{
	store_test_close(&store);
	store.options.part_bytes = 100;
	store_test_open(&store);
	large_set(store.store, "gone", 1, 250);
	uint64_t after = store_test_set(&store, "gone", "small");
	large_set(store.store, "large", 2, 250);
	store_test_set(&store, "z", "1");
	expect(0, "", "+gone=small part part part +large= +z=1 mark ");
	expect(after, "l", "part part part +large= mark ");
	expect(after, "z", "+z=1 mark ");
}

/* Returns a feed that has begun its last pass. Large values are still to come. */
static struct ary_feed *open_before_large_values(void)
{
	store_test_close(&store);
	store.options.part_bytes = 100;
	store_test_open(&store);
	/* These parts are in a segment before those of the pass. */
	struct ary_upload *early = large_begin(store.store);
	assert_int_equal(large_parts(store.store, early, 1, 150), ARY_OK);
	(void)store_test_compact_full(&store);
	store_test_set(&store, "seen", "1");
	struct ary_feed *feed = open_feed(ary_visibility_seq(store.store), "");
	uint64_t first = store_test_set(&store, "first", "1");
	assert_int_equal(large_name(store.store, early, "a"), ARY_OK);
	ary_upload_close(early);
	large_set(store.store, "b", 2, 450);
	large_set(store.store, "b", 3, 250);
	assert_int_equal(next(feed).seq, first);
	return feed;
}

/* Reads FEED to its next Mark, which must be at SEQ. */
static void expect_until_mark(struct ary_feed *feed, const char *expected, uint64_t seq)
{
	char text[TEXT_BYTES] = "";
	struct ary_feed_item item;

	while ((item = next(feed)).kind != ARY_FEED_MARK) {
		describe(&item, text);
		ary_feed_free_buffers(feed);
	}
	assert_string_equal(text, expected);
	assert_int_equal(item.seq, seq);
}

/* Otherwise a backup never ends while clients write faster than it reads. */
TEST(feed_sends_large_values_replaced_mid_sync_and_ends_at_the_same_revision)
{
	struct ary_feed *feed = open_before_large_values();
	uint64_t end = ary_visibility_seq(store.store);

	store_test_remove(&store, "a");
	large_set(store.store, "b", 4, 550);
	(void)store_test_compact_full(&store);
	expect_until_mark(feed, "part part +a= part part part +b= ", end);
	ary_feed_close(feed);
}

TEST(feed_paused_inside_a_since_overwritten_large_value_still_sends_all_of_it)
{
	struct ary_feed *feed = open_before_large_values();

	store_test_set(&store, "a", "1");
	store_test_set(&store, "b", "1");
	assert_int_equal(next(feed).record->op, ARY_OP_PART);
	ary_feed_suspend(feed);
	expect_all(feed, "part +a= +a=1 +b=1 mark ");
	ary_feed_close(feed);
}

/* Runs on the commit thread, whose next allocation is for the pin. */
static void fail_memory_after_sync(void *context, enum fault_kind kind, const char *name)
{
	(void)context;
	(void)name;
	if (kind == FAULT_FILE_SYNC)
		ary_alloc_fail_at(1, false);
}

TEST(feed_out_of_memory_for_a_deleted_large_value_sends_the_delete_instead)
{
	struct ary_feed *feed = open_before_large_values();

	fault_env_set_hook(store.faults, fail_memory_after_sync, NULL);
	store_test_remove(&store, "b");
	fault_env_reset(store.faults);
	ary_alloc_fail_at(0, false);
	expect_all(feed, "part part +a= -b mark ");
	ary_feed_close(feed);
}

TEST(feed_stops_at_its_revision_limit_and_resumes_when_it_is_raised)
{
	store_test_set(&store, "a", "1");
	uint64_t limit = store_test_set(&store, "b", "1");
	struct ary_feed *feed = open_feed(0, "");
	ary_feed_set_limit(feed, limit);
	store_test_set(&store, "c", "1");
	expect_all(feed, "+a=1 +b=1 ");
	struct ary_feed_item item = next(feed);
	assert_int_equal(item.kind, ARY_FEED_END);
	assert_int_equal(item.seq, limit);
	ary_feed_set_limit(feed, UINT64_MAX);
	expect_all(feed, "+c=1 mark ");
	ary_feed_close(feed);
}

/* The reader has to search for its position in the log. Some lines are longer than what it reads at
 * once. */
TEST(resume_finds_any_revision_in_a_long_log)
{
	enum { COUNT = 6000, LONG_EVERY = 1000, LONG_BYTES = 300 * 1024 };
	static uint64_t seqs[COUNT];
	char *value = ary_alloc(LONG_BYTES + 1);
	char key[16];

	store_test_close(&store);
	store.options.durability = ARY_DURABILITY_NEVER;
	store_test_open(&store);
	memset(value, 'x', LONG_BYTES);
	for (int i = 0; i < COUNT; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		seqs[i] = store_test_set(&store, key, i % LONG_EVERY == 7 ? value : "short");
	}
	for (int i = 0; i + 1 < COUNT; i += i % 97 == 0 ? 1 : 13) {
		struct ary_feed *feed = open_feed(seqs[i], "");
		struct ary_feed_item item = next(feed);
		assert_int_equal(item.kind, ARY_FEED_LINE);
		assert_int_equal(item.seq, seqs[i + 1]);
		ary_feed_close(feed);
	}
	free(value);
}

/* Takes the next item of FEED in spite of a failure, which must have a text. Answers whether there
 * was one. */
static bool next_or_again(struct ary_feed *feed, struct ary_feed_item *out)
{
	struct ary_error err = {.text = ""};
	bool has_failed = ary_feed_next(feed, out, &err) != ARY_OK;

	ary_alloc_fail_at(0, 0);
	assert_true(!has_failed || strlen(err.text) > 0);
	if (has_failed || out->kind == ARY_FEED_PAUSE)
		*out = next(feed);
	return has_failed;
}

static void write_a_bit_of_all(void)
{
	store_test_close(&store);
	store.options.part_bytes = 100;
	store.options.rotate_bytes = 600;
	store_test_open(&store);
	store_test_fill(&store, 6);
	large_set(store.store, "large", 2, 250);
	store_test_remove(&store, "k3");
	store_test_set(&store, "z", "1");
}

static const char all[] = "+k0=k0 +k1=k1 +k2=k2 +k4=k4 +k5=k5 part part part +large= +z=1 mark ";

/* Reads everything. Before call number CALL, BREAK_ONE makes the NTH try of something fail. Answers
 * whether that made the call fail. */
static bool read_with_failure(int call, unsigned long nth, void (*break_one)(unsigned long nth))
{
	char text[TEXT_BYTES] = "";
	struct ary_feed *feed = open_feed(0, "");
	struct ary_feed_item item = {.kind = ARY_FEED_PAUSE};
	bool has_failed = false;

	for (int i = 0; item.kind != ARY_FEED_END; i++) {
		if (i == call)
			break_one(nth);
		has_failed = next_or_again(feed, &item) || has_failed;
		fault_env_reset(store.faults);
		if (item.kind != ARY_FEED_END)
			describe(&item, text);
	}
	ary_feed_close(feed);
	assert_string_equal(text, all);
	return has_failed;
}

/* Tries all failures in each of the first calls. */
static void try_failures(void (*break_one)(unsigned long nth))
{
	enum { CALLS = 12 };
	int failures = 0;

	write_a_bit_of_all();
	for (int call = 0; call < CALLS; call++) {
		unsigned long nth = 1;
		while (read_with_failure(call, nth, break_one))
			nth++;
		failures += (int)nth - 1;
	}
	assert_true(failures >= CALLS / 2);
}

static void fail_memory(unsigned long nth)
{
	ary_alloc_fail_at(nth, 0);
}

static void fail_read(unsigned long nth)
{
	fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_READ, .nth = nth});
}

TEST(feed_continues_after_out_of_memory)
{
	try_failures(fail_memory);
}

TEST(feed_continues_after_a_failed_read)
{
	try_failures(fail_read);
}

/* ---- A consumer without the permission for history ---- */

static const uint64_t NOW_MS = UINT64_C(4000000000000);

/* Opens a feed whose consumer may read the history of the keys below "own". */
static struct ary_feed *open_limited(uint64_t after, struct ary_prefixes *own)
{
	struct ary_feed *feed = open_feed(after, "");

	assert_true(ary_prefixes_add(own, ary_bytes_of("own")));
	ary_feed_limit_history(feed, own);
	return feed;
}

static void expect_limited(uint64_t after, const char *expected)
{
	struct ary_prefixes own = {0};
	struct ary_feed *feed = open_limited(after, &own);

	expect_all(feed, expected);
	ary_feed_close(feed);
	ary_prefixes_release(&own);
}

TEST(old_resume_coalesces_the_keys_whose_history_is_not_permitted)
{
	store.store->options.tombstone_ms = 1000;
	fault_env_set_wall_ms(store.faults, NOW_MS);
	uint64_t first = store_test_set(&store, "first", "1");
	store_test_set(&store, "a", "1");
	store_test_set(&store, "own", "1");
	store_test_set(&store, "b", "1");
	uint64_t last = store_test_remove(&store, "b");
	fault_env_set_wall_ms(store.faults, NOW_MS + 999);
	store_test_set(&store, "own", "2");
	store_test_set(&store, "a", "2");
	store_test_set(&store, "a", "3");
	expect_limited(first, "+a=1 +own=1 +b=1 -b +own=2 +a=2 +a=3 mark ");
	fault_env_set_wall_ms(store.faults, NOW_MS + 1000);
	expect_limited(first, "+own=1 -b +own=2 +a=3 mark ");
	expect_limited(last, "+own=2 +a=2 +a=3 mark ");
}

TEST(old_value_is_hidden_behind_a_change_of_a_clock_that_was_ahead)
{
	store.store->options.tombstone_ms = 1000;
	uint64_t first = store_test_set(&store, "first", "1");
	fault_env_set_wall_ms(store.faults, NOW_MS + 5000);
	store_test_set(&store, "ahead", "1");
	fault_env_set_wall_ms(store.faults, NOW_MS);
	store_test_set(&store, "a", "1");
	store_test_set(&store, "a", "2");
	fault_env_set_wall_ms(store.faults, NOW_MS + 2000);
	expect_limited(first, "+ahead=1 +a=2 mark ");
}

TEST(limited_resume_marks_only_an_exact_state_and_then_sends_every_change)
{
	struct ary_prefixes own = {0};

	store.store->options.tombstone_ms = 0;
	uint64_t first = store_test_set(&store, "first", "1");
	store_test_set(&store, "a", "1");
	store_test_set(&store, "b", "1");
	store_test_set(&store, "a", "2");
	struct ary_feed *feed = open_limited(first, &own);
	assert_int_equal(next(feed).seq, first + 2);
	store_test_set(&store, "a", "3");
	store_test_set(&store, "a", "4");
	expect_all(feed, "+a=3 +a=4 mark ");
	ary_feed_close(feed);
	ary_prefixes_release(&own);
}

/* ---- While a merge moves the records of a segment ---- */

static int merged_reads;
static bool was_gone;

/* The merge reads back what it has written: first its end, then one chunk after the other. By the
 * third read, the first records have moved. */
static void remove_moved_key(void *context, enum fault_kind kind, const char *name)
{
	(void)context;
	if (kind != FAULT_FILE_READ || name == NULL || strstr(name, ".tmp") == NULL ||
	    ++merged_reads != 3)
		return;
	store_test_remove(&store, "k0");
	struct ary_feed *feed = open_feed(0, "k0");
	was_gone = next(feed).kind == ARY_FEED_MARK;
	ary_feed_close(feed);
}

TEST(feed_omits_a_key_deleted_during_a_compaction)
{
	store_test_close(&store);
	store.options.durability = ARY_DURABILITY_NEVER;
	store.options.rotate_bytes = 400 * 1024;
	store_test_open(&store);
	store_test_fill(&store, 6000);
	assert_true(store_test_stats(&store).logs > 1);
	/* Only the last segment has something to drop. */
	store_test_set(&store, "other", "1");
	store_test_set(&store, "other", "2");
	merged_reads = 0;
	fault_env_set_hook(store.faults, remove_moved_key, NULL);
	(void)store_test_compact_full(&store);
	fault_env_reset(store.faults);
	assert_true(merged_reads >= 3);
	assert_true(was_gone);
}
