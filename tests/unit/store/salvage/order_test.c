/* SPDX-License-Identifier: MIT */
/* Promise: if intact lines are out of order, a salvage drops only the misplaced ones, in merges as
 * in other segments. Its report has the records that they replaced, and no others. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>

#include "base/diag.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "log/filename.h"
#include "store/salvage/order.h"
#include "store/salvage/salvage.h"

GROUP(test_print_errors_only, NULL);
EACH(store_test_setup, store_test_teardown);

enum { KEYS = 60, RUN_LINES_MAX = ARY_SALVAGE_ORDER_LINES / 4, LOSSES_MAX = 20 };

static struct ary_loss losses[LOSSES_MAX];
static size_t loss_count;

static void note_loss(void *context, const struct ary_loss *loss)
{
	*(unsigned *)context += loss->kind == ARY_LOSS_MISPLACED;
	assert_true(loss_count < LOSSES_MAX);
	losses[loss_count++] = *loss;
}

/* Returns the only loss of KIND. */
static const struct ary_loss *only(enum ary_loss_kind kind)
{
	size_t count = 0;
	size_t found = 0;

	for (size_t i = 0; i < loss_count; i++) {
		count += losses[i].kind == kind;
		found = losses[i].kind == kind ? i : found;
	}
	assert_int_equal(count, 1);
	return &losses[found];
}

/* Salvages the store of TEST, which is closed, and opens the new one. Returns how many runs of
 * misplaced lines the report has. */
static unsigned salvage(struct store_test *test)
{
	char path[TMPDIR_PATH_BYTES];
	unsigned runs = 0;
	const struct ary_salvage_options options = {
		.env = fault_env_env(test->faults),
		.path = test->path,
		.new_path = tmpdir_join(&test->tmpdir, "new", path),
		.rotate_bytes = UINT64_C(1) << 30,
		.lost = note_loss,
		.context = &runs,
	};
	struct ary_salvage_report report;
	struct ary_error err;

	loss_count = 0;
	if (ary_salvage_store(&options, &report, &err) != ARY_OK)
		fail_msg("%s", err.text);
	memcpy(test->path, path, sizeof(path));
	store_test_open(test);
	return runs;
}

/* Appends COUNT lines of LOG to OUT, from its line FIRST on. */
static void append_lines(struct ary_buf *out, struct ary_bytes log, uint64_t first, uint64_t count)
{
	size_t start = line_start(log, first);

	assert_true(ary_buf_append(
		out, (struct ary_bytes){log.data + start, line_start(log, first + count) - start}));
}

/* A misdirected write of whole lines: in the segment NAME, COUNT lines from line FROM on replace as
 * many from line TO on. */
static void copy_lines(struct store_test *test, const char *name, uint64_t from, uint64_t to,
		       uint64_t count)
{
	struct ary_buf log = file_read(test->path, name);
	struct ary_bytes view = ary_buf_view(&log);
	struct ary_buf changed = {0};

	append_lines(&changed, view, 0, to);
	append_lines(&changed, view, from, count);
	append_lines(&changed, view, to + count, line_count(view) - to - count);
	file_write(test->path, name, ary_buf_view(&changed));
	ary_buf_release(&changed);
	ary_buf_release(&log);
}

/* Makes a store whose KEYS are all in the merge 0.log, with a gap in the seqs before each. */
static void make_merge(struct store_test *test)
{
	char key[16];

	store_test_open(test);
	for (int i = 0; i < KEYS; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		store_test_set(test, key, "old");
		store_test_set(test, key, key);
	}
	(void)store_test_compact_full(test);
	store_test_close(test);
	struct ary_buf log = file_read(test->path, "0.log");
	assert_int_equal(line_count(ary_buf_view(&log)), KEYS + 2);
	ary_buf_release(&log);
}

static void append_record(struct ary_buf *log, struct ary_record record)
{
	assert_int_equal(ary_record_encode(&record, log, NULL), ARY_OK);
}

/* Appends COUNT Sets of different keys to LOG. They have every second seq from SEQ on. */
static void append_sets(struct ary_buf *log, uint64_t seq, uint64_t count)
{
	char key[24];

	for (uint64_t end = seq + 2 * count; seq < end; seq += 2) {
		snprintf(key, sizeof(key), "k%llu", (unsigned long long)seq);
		append_record(log, (struct ary_record){.seq = seq,
						       .op = ARY_OP_SET,
						       .key = ary_bytes_of(key),
						       .value = ary_bytes_of(key)});
	}
}

/* Makes a store whose segments are the COUNT LOGS, and releases those. */
static void write_store(struct store_test *test, struct ary_buf *logs, uint64_t count)
{
	char name[ARY_FILENAME_BYTES];

	store_test_open(test);
	store_test_close(test);
	for (uint64_t i = 0; i < count; i++) {
		ary_filename_segment(i, name);
		file_write(test->path, name, ary_buf_view(&logs[i]));
		ary_buf_release(&logs[i]);
	}
}

TEST(later_lines_that_replace_whole_lines_of_a_merge_cost_only_those_lines)
{
	struct store_test *test = *state;

	make_merge(test);
	copy_lines(test, "0.log", 40, 10, 3);
	assert_int_equal(salvage(test), 1);
	assert_int_equal(store_test_count(test, KEYS), KEYS - 3);
}

TEST(earlier_lines_that_replace_whole_lines_of_a_merge_cost_only_those_lines)
{
	struct store_test *test = *state;

	make_merge(test);
	copy_lines(test, "0.log", 10, 40, 3);
	assert_int_equal(salvage(test), 1);
	assert_int_equal(store_test_count(test, KEYS), KEYS - 3);
}

TEST(two_misplaced_runs_with_one_line_between_them_are_both_dropped)
{
	struct store_test *test = *state;

	make_merge(test);
	copy_lines(test, "0.log", 50, 10, 4);
	copy_lines(test, "0.log", 40, 15, 4);
	assert_int_equal(salvage(test), 2);
	assert_int_equal(store_test_count(test, KEYS), KEYS - 8);
}

TEST(line_moved_to_a_later_position_is_dropped_instead_of_the_lines_that_it_passed)
{
	struct store_test *test = *state;
	struct ary_buf changed = {0};

	store_test_open(test);
	store_test_fill(test, KEYS);
	store_test_close(test);
	struct ary_buf log = file_read(test->path, "0.log");
	struct ary_bytes view = ary_buf_view(&log);
	append_lines(&changed, view, 0, 10);
	append_lines(&changed, view, 11, 30);
	append_lines(&changed, view, 10, 1);
	append_lines(&changed, view, 41, line_count(view) - 41);
	file_write(test->path, "0.log", ary_buf_view(&changed));
	ary_buf_release(&changed);
	ary_buf_release(&log);
	assert_int_equal(salvage(test), 1);
	assert_int_equal(store_test_count(test, KEYS), KEYS - 1);
}

TEST(longer_segment_of_another_store_displaces_no_line_of_an_undamaged_merge)
{
	struct store_test *test = *state;

	store_test_open(test);
	for (int i = 0; i < 2 * KEYS; i++)
		store_test_set(test, "other", "1");
	store_test_close(test);
	struct ary_buf other = file_read(test->path, "0.log");
	store_erase(test->path);
	make_merge(test);
	file_write(test->path, "1.log", ary_buf_view(&other));
	ary_buf_release(&other);
	assert_int_equal(salvage(test), 1);
	store_test_expect_filled(test, KEYS);
}

TEST(longer_segment_with_a_wrong_number_displaces_no_line_of_the_next_segment)
{
	struct store_test *test = *state;
	struct ary_buf logs[2] = {{0}};

	append_record(&logs[0],
		      (struct ary_record){.seq = 1, .op = ARY_OP_BASE, .version = 1, .log = 8});
	append_sets(&logs[0], 1000, 20);
	append_sets(&logs[1], 100, 5);
	write_store(test, logs, 2);
	assert_int_equal(salvage(test), 1);
	assert_int_equal(store_test_count(test, KEYS), 5);
	store_test_expect(test, "k100", "k100");
}

/* The merge has fewer lines than the run, so only the segment after it shows the order. */
TEST(misplaced_run_before_a_short_undamaged_merge_is_dropped)
{
	struct store_test *test = *state;
	struct ary_buf logs[3] = {{0}};

	append_record(&logs[0], (struct ary_record){.seq = 1, .op = ARY_OP_BASE, .version = 1});
	append_sets(&logs[0], 100, 5);
	append_record(&logs[1], (struct ary_record){.seq = 9,
						    .op = ARY_OP_MERGE,
						    .version = 1,
						    .log = 1,
						    .base = 1});
	append_sets(&logs[1], 20, 2);
	append_record(&logs[1], (struct ary_record){.seq = 30, .op = ARY_OP_SEAL, .lines = 3});
	append_sets(&logs[2], 100, 5);
	write_store(test, logs, 3);
	assert_int_equal(salvage(test), 1);
	assert_int_equal(store_test_count(test, KEYS), 7);
}

/* The run begins at the last line before the lookahead is refilled, where it knows the least. */
TEST(longest_supported_run_of_misplaced_lines_costs_only_the_replaced_lines)
{
	enum { LINES = 2 * ARY_SALVAGE_ORDER_LINES };
	struct store_test *test = *state;
	struct ary_buf log = {0};

	append_record(&log, (struct ary_record){.seq = 1, .op = ARY_OP_BASE, .version = 1});
	append_sets(&log, 100, LINES);
	write_store(test, &log, 1);
	copy_lines(test, "0.log", 1 + LINES - RUN_LINES_MAX, 1 + ARY_SALVAGE_ORDER_LINES / 2,
		   RUN_LINES_MAX);
	assert_int_equal(salvage(test), 1);
	assert_int_equal(store_test_count(test, LINES), LINES - RUN_LINES_MAX);
}

/* ---- The report ---- */

enum { SEQ_FIRST = 100 };

/* Returns a segment whose line N has the seq SEQ_FIRST + N. Every seventh line is a Mark. */
static struct ary_buf make_numbered_log(void)
{
	struct ary_buf log = {0};

	append_record(&log, (struct ary_record){.seq = SEQ_FIRST,
						.op = ARY_OP_LOG,
						.version = 1,
						.durability = ary_bytes_of("always")});
	for (uint64_t line = 1; line < KEYS; line++) {
		if (line % 7 == 0)
			append_record(&log, (struct ary_record){.seq = SEQ_FIRST + line,
								.op = ARY_OP_MARK});
		else
			append_sets(&log, SEQ_FIRST + line, 1);
	}
	return log;
}

/* Copies COUNT lines from line FROM on, and the start of the next one, into the middle of line TO.
 * Checks that the report has the seqs of the replaced lines, and no others. */
static void expect_replaced_seqs(struct store_test *test, uint64_t from, uint64_t to,
				 uint64_t count)
{
	enum { HEAD_BYTES = 45 };
	struct ary_buf log = make_numbered_log();
	struct ary_bytes view = ary_buf_view(&log);
	size_t source = from == 0 ? 0 : line_start(view, from) - 2;
	size_t size = line_start(view, from + count) + HEAD_BYTES - source;
	size_t target = line_start(view, to) + HEAD_BYTES;
	uint64_t last = SEQ_FIRST + line_count((struct ary_bytes){log.data, target + size - 1});

	memmove(log.data + target, log.data + source, size);
	write_store(test, &log, 1);
	assert_int_equal(salvage(test), 1);
	assert_int_equal(only(ARY_LOSS_BYTES)->seq_after + 1, SEQ_FIRST + to);
	assert_int_equal(only(ARY_LOSS_BYTES)->seq_before - 1, last);
	for (size_t i = 0; i < loss_count; i++)
		if (losses[i].key.size > 0)
			assert_in_range(losses[i].seq, SEQ_FIRST + to, last);
}

TEST(report_of_a_block_replaced_by_an_earlier_one_has_only_the_replaced_seqs)
{
	expect_replaced_seqs(*state, 10, 30, 6);
}

TEST(report_of_a_block_replaced_by_a_later_one_has_only_the_replaced_seqs)
{
	expect_replaced_seqs(*state, 45, 15, 6);
}

TEST(report_of_a_block_replaced_by_the_header_has_only_the_replaced_seqs)
{
	expect_replaced_seqs(*state, 0, 30, 6);
}

TEST(report_of_a_block_replaced_by_a_later_mark_has_only_the_replaced_seqs)
{
	expect_replaced_seqs(*state, 49, 15, 1);
}

/* Replaces a record by a damaged line with COMMAND, which runs into a key of KEY_BYTES. Returns the
 * size of the key that the report names. */
static size_t reported_key_bytes(struct store_test *test, const char *command, int key_bytes)
{
	struct ary_buf log = make_numbered_log();
	struct ary_buf changed = {0};
	char line[4200];

	snprintf(line, sizeof(line), "{\"seq\":102,\"cmd\":\"%s\",\"key\":\"%0*d\"}\n", command,
		 key_bytes, 0);
	append_lines(&changed, ary_buf_view(&log), 0, 2);
	assert_true(ary_buf_append(&changed, ary_bytes_of(line)));
	append_lines(&changed, ary_buf_view(&log), 3, KEYS - 3);
	ary_buf_release(&log);
	write_store(test, &changed, 1);
	assert_int_equal(salvage(test), 0);
	return only(ARY_LOSS_LINE)->key.size;
}

TEST(damaged_part_is_not_reported_with_the_key_of_another_line)
{
	assert_int_equal(reported_key_bytes(*state, "Part", 3), 0);
}

TEST(damaged_set_is_reported_with_its_key_of_4_kib)
{
	assert_int_equal(reported_key_bytes(*state, "Set", 4096), 4096);
}

TEST(damaged_set_is_reported_without_a_key_above_4_kib)
{
	assert_int_equal(reported_key_bytes(*state, "Set", 4097), 0);
}
