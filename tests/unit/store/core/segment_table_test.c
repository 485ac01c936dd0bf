/* SPDX-License-Identifier: MIT */
/* Promise: the segment table keeps the segments in order, finds them by slot, keeps each file open
 * while somebody may read it, and sums up their statistics. Its memory follows the segments that
 * exist. */
/* Tier: asan */
#include "base/alloc.h"
#include "lib/test.h"
#include "lib/tmpdir.h"
#include "store/core/segment_table.h"

enum { MANY = 40 };

static struct tmpdir tmpdir;
static struct ary_dir *dir;
static struct ary_segment_table logs;

static int setup(void **state)
{
	(void)state;
	tmpdir_create(&tmpdir);
	assert_int_equal(ary_dir_open(ary_env_posix(), tmpdir.path, false, &dir, NULL), ARY_OK);
	ary_segment_table_init(&logs);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_segment_table_release(&logs);
	ary_dir_close(dir);
	tmpdir_remove(&tmpdir);
	return 0;
}

EACH(setup, teardown);

static struct ary_segment *make_segment(uint64_t number)
{
	struct ary_segment *segment;

	assert_int_equal(ary_segment_create(dir, number, false, ary_segment_table_new_slot(&logs),
					    &segment, NULL),
			 ARY_OK);
	return segment;
}

static struct ary_segment_entry *append(uint64_t number)
{
	return ary_segment_table_append(&logs, make_segment(number));
}

TEST(empty_table_has_no_segments)
{
	struct ary_segment_table_sum sum;

	assert_null(ary_segment_table_last(&logs));
	assert_null(ary_segment_table_find(&logs, 0));
	assert_null(ary_segment_table_ref(&logs, 0));
	sum = ary_segment_table_sum(&logs);
	assert_int_equal(sum.segments, 0);
	assert_int_equal(ary_segment_table_stale_bytes(&logs, UINT64_MAX, NULL), 0);
}

TEST(each_segment_is_found_by_its_numeric_handle_and_an_unused_handle_finds_none)
{
	struct ary_segment_entry *made[MANY];

	for (uint64_t i = 0; i < MANY; i++)
		made[i] = append(i);
	assert_int_equal(logs.count, MANY);
	assert_ptr_equal(ary_segment_table_last(&logs), made[MANY - 1]);
	for (size_t i = 0; i < MANY; i++) {
		uint32_t slot = ary_segment_slot(made[i]->segment);
		assert_ptr_equal(logs.ordered[i], made[i]);
		assert_ptr_equal(ary_segment_table_find(&logs, slot), made[i]);
		struct ary_segment *segment = ary_segment_table_ref(&logs, slot);
		assert_ptr_equal(segment, made[i]->segment);
		ary_segment_unref(segment);
	}
	assert_null(ary_segment_table_find(&logs, MANY));
}

TEST(merged_segment_replaces_its_inputs)
{
	for (uint64_t i = 0; i < 5; i++)
		append(i);
	struct ary_segment_entry *fourth = logs.ordered[3];
	uint32_t old_slot = ary_segment_slot(logs.ordered[1]->segment);
	struct ary_segment_entry *merge = ARY_NEW(struct ary_segment_entry);
	merge->segment = make_segment(100);
	uint32_t new_slot = ary_segment_slot(merge->segment);
	ary_segment_table_stage(&logs, merge);
	assert_int_equal(logs.count, 5);
	assert_ptr_equal(ary_segment_table_find(&logs, new_slot), merge);
	ary_segment_table_replace(&logs, logs.ordered[0], 3, merge);
	assert_int_equal(logs.count, 3);
	assert_ptr_equal(logs.ordered[0], merge);
	assert_ptr_equal(logs.ordered[1], fourth);
	assert_null(ary_segment_table_find(&logs, old_slot));
	assert_null(ary_segment_table_ref(&logs, old_slot));
	assert_ptr_equal(ary_segment_table_find(&logs, new_slot), merge);
}

/* Merges the COUNT segments from position AT on into a new segment with NUMBER. */
static void merge_into(size_t at, size_t count, uint64_t number)
{
	struct ary_segment_entry *merge = ARY_NEW(struct ary_segment_entry);

	merge->segment = make_segment(number);
	ary_segment_table_stage(&logs, merge);
	ary_segment_table_replace(&logs, logs.ordered[at], count, merge);
}

TEST(table_capacity_shrinks_after_merges)
{
	enum { ROUNDS = 10 };
	uint32_t gone[ROUNDS];
	uint64_t number = 0;
	const struct ary_segment_entry *oldest = append(number++);
	size_t capacity = logs.capacity;

	for (size_t round = 0; round < ROUNDS; round++) {
		for (size_t i = 0; i < MANY; i++)
			append(number++);
		for (size_t i = 0; i < round; i++)
			assert_null(ary_segment_table_ref(&logs, gone[i]));
		gone[round] = logs.ordered[1]->slot;
		merge_into(1, logs.count - 1, number++);
		assert_int_equal(logs.capacity, capacity);
		assert_ptr_equal(ary_segment_table_find(&logs, oldest->slot), oldest);
	}
}

TEST(numeric_segment_handles_wrap_around_and_skip_those_in_use)
{
	const struct ary_segment_entry *first = append(0);
	struct ary_segment_entry *merge = ARY_NEW(struct ary_segment_entry);

	merge->segment = make_segment(100);
	ary_segment_table_stage(&logs, merge);
	for (uint64_t i = 1; i < MANY; i++)
		append(i);
	uint32_t last = ary_segment_table_last(&logs)->slot;

	assert_true(last < first->slot);
	assert_ptr_equal(ary_segment_table_find(&logs, merge->slot), merge);
	/* As after 2^32 segments. */
	atomic_store(&logs.slot_next, first->slot);
	assert_int_equal(ary_segment_table_new_slot(&logs), last + 1);
}

/* A cache evicts until the live bytes fall, so they must fall during a merge too. */
TEST(delete_during_a_merge_lowers_the_live_bytes_at_once)
{
	struct ary_segment_table_sum sum;
	struct ary_segment_entry *input = append(0);
	struct ary_segment_entry *merge = ARY_NEW(struct ary_segment_entry);

	merge->segment = make_segment(100);
	input->bytes = 1000;
	input->live_bytes = merge->bytes = merge->live_bytes = 300;
	ary_segment_table_recount(&logs);
	ary_segment_table_stage(&logs, merge);
	ary_segment_table_count_stale(&logs, ary_segment_slot(merge->segment), 100);
	sum = ary_segment_table_sum(&logs);
	assert_int_equal(sum.live_bytes, 200);
	ary_segment_table_replace(&logs, input, 1, merge);
	sum = ary_segment_table_sum(&logs);
	assert_int_equal(sum.live_bytes, 200);
	assert_int_equal(sum.replaced_bytes, 1000);
}

/* A reader with a reference to a segment may read it after it has left the table. */
TEST(referenced_segment_stays_readable_after_replacement)
{
	struct ary_buf line = {0};

	struct ary_segment_entry *first = append(0);
	append(1);
	assert_int_equal(ary_segment_append(first->segment, ary_bytes_of("line\n"), NULL), ARY_OK);
	struct ary_segment *mine = ary_segment_table_ref(&logs, ary_segment_slot(first->segment));
	struct ary_segment_entry *merge = ARY_NEW(struct ary_segment_entry);
	merge->segment = make_segment(100);
	ary_segment_table_stage(&logs, merge);
	ary_segment_table_replace(&logs, first, 1, merge);
	assert_int_equal(ary_dir_unlink(dir, "0.log", NULL), ARY_OK);
	assert_int_equal(ary_segment_read_line(mine, 0, 5, &line, NULL), ARY_OK);
	assert_memory_equal(line.data, "line\n", 5);
	ary_segment_unref(mine);
	ary_buf_release(&line);
}

TEST(stale_bytes_exclude_live_bytes_and_overhead)
{
	struct ary_segment_table_sum sum;

	struct ary_segment_entry *first = append(0);
	struct ary_segment_entry *second = append(1);
	atomic_store(&first->bytes, 1000);
	atomic_store(&first->live_bytes, 300);
	atomic_store(&first->overhead_bytes, 100);
	atomic_store(&second->bytes, 50);
	atomic_store(&second->overhead_bytes, 50);
	ary_segment_table_recount(&logs);
	assert_int_equal(ary_segment_entry_stale_bytes(first, UINT64_MAX), 600);
	assert_int_equal(ary_segment_entry_stale_bytes(second, UINT64_MAX), 0);
	assert_int_equal(ary_segment_table_stale_bytes(&logs, UINT64_MAX, &sum), 600);
	assert_int_equal(sum.segments, 2);
	assert_int_equal(sum.bytes, 1050);
	assert_int_equal(sum.live_bytes, 300);
	/* Tombstones since a given time may be retained: all of a segment's, or none. */
	atomic_store(&first->tombstone_bytes, 200);
	atomic_store(&first->removed_ms, 77);
	assert_int_equal(ary_segment_entry_stale_bytes(first, 77), 400);
	assert_int_equal(ary_segment_entry_stale_bytes(first, 78), 600);
	assert_int_equal(ary_segment_table_stale_bytes(&logs, 77, NULL), 400);
	/* A reader of statistics may come between the updates of two counters. */
	atomic_store(&second->live_bytes, 20);
	assert_int_equal(ary_segment_entry_stale_bytes(second, UINT64_MAX), 0);
}

static void expect_cached(uint64_t retain_ms)
{
	uint64_t bytes = 0, stale_bytes = 0;

	for (size_t i = 0; i < logs.count; i++) {
		bytes += logs.ordered[i]->bytes;
		stale_bytes += ary_segment_entry_stale_bytes(logs.ordered[i], retain_ms);
	}
	assert_int_equal(ary_segment_table_sum(&logs).bytes, bytes);
	assert_int_equal(ary_segment_table_cached_stale_bytes(&logs, retain_ms), stale_bytes);
}

/* Writes a value, and at the time REMOVED_MS a tombstone. */
static void fill(struct ary_segment_entry *entry, uint64_t removed_ms)
{
	ary_segment_table_count_written(&logs, entry, 1000);
	ary_segment_table_count_live(&logs, entry, 500);
	entry->tombstone_bytes += 100;
	entry->removed_ms = removed_ms;
}

TEST(cached_byte_totals_stay_correct_after_appends_deletes_and_merges)
{
	struct ary_segment_entry *merge = ARY_NEW(struct ary_segment_entry);

	expect_cached(0);
	for (uint64_t i = 0; i < 4; i++) {
		fill(append(i), 1);
		expect_cached(0);
		fill(logs.ordered[i], 2 * i + 1);
		expect_cached(0);
	}
	for (size_t i = 0; i < logs.count; i++) {
		ary_segment_table_count_stale(&logs, logs.ordered[i]->slot, 7);
		expect_cached(0);
	}
	for (uint64_t retain_ms = 0; retain_ms < 9; retain_ms++)
		expect_cached(retain_ms);
	expect_cached(UINT64_MAX);
	/* The clock goes back. */
	for (uint64_t retain_ms = 9; retain_ms-- > 0;)
		expect_cached(retain_ms);
	merge->segment = make_segment(100);
	merge->bytes = 2500;
	merge->live_bytes = 2 * (1000 - 7);
	ary_segment_table_stage(&logs, merge);
	ary_segment_table_count_stale(&logs, merge->slot, 7);
	expect_cached(0);
	ary_segment_table_replace(&logs, logs.ordered[0], 2, merge);
	expect_cached(0);
}
