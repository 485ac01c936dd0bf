/* SPDX-License-Identifier: MIT */
/* Promise: a compaction archives no value that a move has deleted. The history of other keys stays
 * as it was, and so does that of a prefix whose move was aborted. */
/* Tier: tsan_soak */
#include "lib/store/fixture.h"
#include "lib/store/history.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "store/compaction/compactor.h"
#include "store/history/history.h"
#include "store/placement/placement.h"

enum { PART_BYTES = 1000, SEGMENT_BYTES = 4000, LARGE_BYTES = 20 * PART_BYTES };

static struct store_test test;

static int begin(void **state)
{
	(void)state;
	store_test_begin(&test);
	test.options.durability = ARY_DURABILITY_NEVER;
	test.options.history_ms = UINT64_C(1000000000000);
	test.options.part_bytes = PART_BYTES;
	test.options.rotate_bytes = SEGMENT_BYTES;
	store_test_open(&test);
	return 0;
}

static int end(void **state)
{
	(void)state;
	store_test_end(&test);
	return 0;
}

EACH(begin, end);

/* ---- Moves of p/ ---- */

static uint64_t commit(struct ary_write write)
{
	assert_int_equal(ary_store_write(test.store, &write), ARY_OK);
	return write.seq;
}

static uint64_t step(enum ary_placement_state state, uint64_t move, uint64_t copied)
{
	struct ary_placement_step wanted = {
		.placement = {.prefix = ary_bytes_of("p/"),
			      .state = state,
			      .move = move,
			      .copied = copied},
		.count = 1,
	};

	if (state != ARY_PLACEMENT_HERE)
		wanted.placement.at = ary_bytes_of("http://b.example");
	else if (move == 0)
		wanted.placement.to = ary_bytes_of("http://b.example");
	return commit((struct ary_write){
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.durability = ARY_DURABILITY_ALWAYS,
		.step = &wanted,
	});
}

/* Moves p/ away, and deletes its one KEY. Returns the number of the move. */
static uint64_t move_away(const char *key)
{
	uint64_t move = step(ARY_PLACEMENT_HERE, 0, 0);

	step(ARY_PLACEMENT_AWAY, move, move);
	step(ARY_PLACEMENT_AWAY, move, 0);
	commit((struct ary_write){.op = ARY_WRITE_REMOVE, .key = ary_bytes_of(key), .move = move});
	return move;
}

static void copy(const char *key, const char *value, uint64_t move)
{
	commit((struct ary_write){.op = ARY_WRITE_SET,
				  .key = ary_bytes_of(key),
				  .value = ary_bytes_of(value),
				  .move = move});
}

/* ---- The history ---- */

static void compact(void)
{
	assert_int_equal(store_test_compact(&test).status, ARY_OK);
}

/* Returns how many records with OP and KEY the segments and the archive have. */
static size_t count_records(enum ary_op op, const char *key)
{
	struct store_history known;
	size_t count = 0;

	assert_int_equal(store_history_read(test.store, &known, NULL), ARY_OK);
	assert_int_equal(known.since, 0);
	for (size_t i = 0; i < known.count; i++)
		count += known.lines[i]->record.op == op &&
			 ary_bytes_equal(known.lines[i]->record.key, ary_bytes_of(key));
	store_history_release(&known);
	return count;
}

static struct ary_history *open_history(void)
{
	struct ary_history *history = NULL;

	assert_int_equal(ary_history_open(test.store, NULL, &history, NULL), ARY_OK);
	return history;
}

/* A read of KEY at SEQ ends with STATUS. If that is OK, it gets VALUE. */
static void expect_at(const char *key, uint64_t seq, enum ary_status status, const char *value)
{
	const struct ary_point_in_time when = {.is_seq = true, .number = seq};
	struct ary_history *history = open_history();
	struct ary_history_point at;
	struct ary_value found;

	assert_int_equal(ary_history_resolve(history, &when, &at, NULL), ARY_OK);
	assert_int_equal(ary_history_get(history, ary_bytes_of(key), &at, &found, NULL), status);
	if (status == ARY_OK) {
		assert_true(ary_bytes_equal(found.value, ary_bytes_of(value)));
		ary_value_release(&found);
	}
	ary_history_close(history);
}

static bool add_version(void *context, const struct ary_record *record)
{
	return ary_buf_append(context,
			      record->op == ARY_OP_SET ? record->value : ary_bytes_of("-")) &&
	       ary_buf_append(context, ary_bytes_of(" "));
}

static void expect_versions(const char *key, const char *expected)
{
	struct ary_history_page page = {.before = UINT64_MAX, .limit = 10};
	struct ary_history *history = open_history();
	struct ary_buf text = {0};

	assert_int_equal(ary_history_versions(history, ary_bytes_of(key), &page, add_version, &text,
					      NULL),
			 ARY_OK);
	assert_true(ary_buf_append_nul(&text));
	assert_string_equal((const char *)text.data, expected);
	assert_false(page.has_more);
	ary_buf_release(&text);
	ary_history_close(history);
}

TEST(value_moved_to_another_shard_is_not_archived_but_the_rest_of_its_transaction_is)
{
	struct ary_write other = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of("q"),
				  .value = ary_bytes_of("batched")};
	uint64_t before = store_test_set(&test, "q", "old");
	uint64_t moved = commit((struct ary_write){
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of("p/1"),
		.value = ary_bytes_of("moved"),
		.is_batch = true,
		.batch_next = &other,
	});

	store_test_set(&test, "q", "new");
	move_away("p/1");
	compact();
	store_test_reopen(&test);
	assert_int_equal(count_records(ARY_OP_SET, "p/1"), 0);
	expect_at("q", before, ARY_OK, "old");
	expect_at("q", moved, ARY_OK, "batched");
	expect_versions("q", "new batched old ");
}

TEST(large_value_moved_to_another_shard_takes_no_archive_space)
{
	store_test_close(&test);
	test.options.history_bytes_max = LARGE_BYTES;
	store_test_open(&test);
	uint64_t before = store_test_set(&test, "q", "old");
	store_test_set(&test, "q", "new");
	compact();
	large_set(test.store, "p/1", 1, LARGE_BYTES);
	large_set(test.store, "r", 2, 2 * PART_BYTES);
	store_test_remove(&test, "r");
	large_set(test.store, "p/1", 3, LARGE_BYTES);
	move_away("p/1");
	store_test_reopen(&test);
	compact();
	assert_int_equal(count_records(ARY_OP_PART, ""), 2);
	expect_at("q", before, ARY_OK, "old");
}

TEST(large_value_moved_to_another_shard_is_not_archived_even_if_it_spans_several_merges)
{
	struct ary_upload *upload = large_begin(test.store);

	/* A live value in each segment keeps their merges apart. */
	for (uint64_t at = 0; at < LARGE_BYTES; at += PART_BYTES) {
		const char key[] = {(char)('A' + at / PART_BYTES), '\0'};

		assert_int_equal(large_part(test.store, upload, 1, at, at + PART_BYTES), ARY_OK);
		store_test_set(&test, key, "live");
	}
	assert_int_equal(large_name(test.store, upload, "p/1"), ARY_OK);
	ary_upload_close(upload);
	move_away("p/1");
	ary_compactor_constrain(test.store, 1, ARY_SPACE_AMPLE);
	compact();
	assert_true(test.store->segments.merges > 2);
	assert_int_equal(count_records(ARY_OP_PART, ""), 0);
}

TEST(prefix_moved_away_and_back_has_history_only_since_its_return)
{
	store_test_set(&test, "p/1", "archived");
	uint64_t before = store_test_set(&test, "p/1", "moved");
	compact();
	uint64_t move = move_away("p/1") + 1;
	compact();
	assert_int_equal(count_records(ARY_OP_SET, "p/1"), 1);
	step(ARY_PLACEMENT_COPYING, move, 0);
	copy("p/2", "copied", move);
	step(ARY_PLACEMENT_COPYING, move, move);
	uint64_t back = step(ARY_PLACEMENT_HERE, move, move);
	store_test_set(&test, "p/1", "new");
	store_test_set(&test, "p/2", "new");
	compact();
	expect_at("p/1", before, ARY_FORGOTTEN, NULL);
	expect_at("p/1", back, ARY_NOT_FOUND, NULL);
	expect_at("p/2", back, ARY_OK, "copied");
	expect_versions("p/1", "new - ");
}

TEST(prefix_keeps_its_history_when_its_shard_move_is_rolled_back)
{
	uint64_t before = store_test_set(&test, "p/1", "old");

	store_test_set(&test, "p/1", "new");
	uint64_t move = step(ARY_PLACEMENT_HERE, 0, 0);
	step(ARY_PLACEMENT_AWAY, move, move);
	compact();
	step(ARY_PLACEMENT_HERE, move, move);
	expect_at("p/1", before, ARY_OK, "old");
}

TEST(keys_copied_by_a_cancelled_shard_move_are_not_archived)
{
	store_test_set(&test, "p/1", "moved");
	uint64_t move = move_away("p/1") + 1;

	step(ARY_PLACEMENT_COPYING, move, 0);
	copy("p/2", "copied", move);
	step(ARY_PLACEMENT_AWAY, move, 0);
	commit((struct ary_write){.op = ARY_WRITE_REMOVE,
				  .key = ary_bytes_of("p/2"),
				  .move = move});
	compact();
	assert_int_equal(count_records(ARY_OP_SET, "p/2"), 0);
}
