/* SPDX-License-Identifier: MIT */
/* Promise: the loss report of a salvage names incomplete batches and missing segments. It omits
 * damage at locations that cannot have held data. */
/* Tier: tsan_soak */
#include <string.h>

#include "base/diag.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "log/filename.h"
#include "store/core/state.h"
#include "store/salvage/salvage.h"

GROUP(test_print_errors_only, NULL);
EACH(store_test_setup, store_test_teardown);

enum { LOSSES_MAX = 100 };

static struct ary_loss losses[LOSSES_MAX];
static size_t loss_count;

static void note_loss(void *context, const struct ary_loss *loss)
{
	(void)context;
	assert_true(loss_count < LOSSES_MAX);
	losses[loss_count++] = *loss;
}

/* Salvages the store of TEST, which is closed, to PATH. */
static enum ary_status try_salvage(struct store_test *test, const char *path, uint64_t rotate_bytes,
				   struct ary_error *err)
{
	const struct ary_salvage_options options = {
		.env = fault_env_env(test->faults),
		.path = test->path,
		.new_path = path,
		.rotate_bytes = rotate_bytes,
		.lost = note_loss,
	};
	struct ary_salvage_report report;

	loss_count = 0;
	return ary_salvage_store(&options, &report, err);
}

/* Salvages the store of TEST, which is closed, and goes on with the new one. */
static void salvage(struct store_test *test)
{
	char path[TMPDIR_PATH_BYTES];
	struct ary_error err;

	tmpdir_join(&test->tmpdir, "new", path);
	if (try_salvage(test, path, test->options.rotate_bytes, &err) != ARY_OK)
		fail_msg("%s", err.text);
	memcpy(test->path, path, sizeof(path));
	store_test_open(test);
}

/* Returns the loss of KIND, or NULL. */
static const struct ary_loss *find(enum ary_loss_kind kind)
{
	for (size_t i = 0; i < loss_count; i++)
		if (losses[i].kind == kind)
			return &losses[i];
	return NULL;
}

/* Changes a byte of TEXT in the segment NAME, which has it. */
static void damage(struct store_test *test, const char *name, const char *text)
{
	struct ary_buf log = file_read(test->path, name);
	const uint8_t *at = memmem(log.data, log.size, text, strlen(text));

	assert_non_null(at);
	file_flip(test->path, name, (uint64_t)(at - log.data), 1);
	ary_buf_release(&log);
}

/* Writes the keys a, b and c as one batch. */
static void write_triple(struct store_test *test)
{
	struct ary_write writes[3];
	const char *const keys[] = {"a", "b", "c"};

	for (size_t i = 0; i < 3; i++)
		writes[i] = (struct ary_write){
			.op = ARY_WRITE_SET,
			.key = ary_bytes_of(keys[i]),
			.value = ary_bytes_of("new"),
			.is_batch = i == 0,
			.batch_next = i < 2 ? &writes[i + 1] : NULL,
		};
	assert_int_equal(ary_store_write(test->store, writes), ARY_OK);
}

TEST(salvage_keeps_intact_writes_of_a_damaged_batch_and_reports_the_batch)
{
	static const char *const lines[] = {
		"\"key\":\"a\",\"batch\"",
		"\"key\":\"b\",\"batch\"",
		"\"key\":\"c\",\"batch\"",
	};
	struct store_test *test = *state;

	store_test_end(test);
	for (int lost = 0; lost < 3; lost++) {
		store_test_begin(test);
		store_test_open(test);
		store_test_set(test, "a", "old");
		store_test_set(test, "b", "old");
		store_test_set(test, "c", "old");
		write_triple(test);
		uint64_t seq = store_test_seq(test, "c");
		store_test_close(test);
		damage(test, "0.log", lines[lost]);
		salvage(test);
		store_test_expect(test, "a", lost == 0 ? "old" : "new");
		store_test_expect(test, "b", lost == 1 ? "old" : "new");
		store_test_expect(test, "c", lost == 2 ? "old" : "new");
		assert_non_null(find(ARY_LOSS_BATCH));
		assert_int_equal(find(ARY_LOSS_BATCH)->seq, seq);
		store_test_end(test);
	}
	store_test_begin(test);
}

/* What was lost of a key does it no harm if the key was written or removed later. */
TEST(loss_report_notes_a_later_write_or_delete_of_the_key)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_set(test, "written", "lost");
	store_test_set(test, "between", "1");
	store_test_set(test, "removed", "gone");
	uint64_t seq = store_test_set(test, "written", "2");
	store_test_remove(test, "removed");
	store_test_close(test);
	damage(test, "0.log", "\"lost\"");
	damage(test, "0.log", "\"gone\"");
	salvage(test);
	assert_int_equal(loss_count, 4);
	for (size_t i = 1; i < loss_count; i += 2) {
		assert_int_equal(losses[i].kind, ARY_LOSS_LINE);
		assert_true(losses[i].has_later);
		assert_int_equal(losses[i].seq_now, i == 1 ? seq : 0);
	}
	store_test_expect(test, "removed", NULL);
}

/* A time that only a Mark states is not the time of the new store. */
TEST(salvage_keeps_a_ttl_key_despite_a_record_dated_after_its_expiry)
{
	struct store_test *test = *state;
	uint64_t now_ms = ary_wall_ms(test->options.env);
	const uint64_t day_ms = 86400000;
	struct ary_buf line = {0};

	store_test_open(test);
	uint64_t seq = store_test_set_until(test, "ends", now_ms + day_ms);
	store_test_close(test);
	const struct ary_record mark = {
		.seq = seq + 100,
		.time_ms = now_ms + 2 * day_ms,
		.op = ARY_OP_MARK,
	};
	assert_int_equal(ary_record_encode(&mark, &line, NULL), ARY_OK);
	file_append(test->path, "0.log", ary_buf_view(&line));
	ary_buf_release(&line);
	salvage(test);
	store_test_expect(test, "ends", "ends");
	assert_true(atomic_load(&test->store->latest_ms) >= now_ms + 2 * day_ms);
}

TEST(damaged_newline_is_not_reported_as_a_loss)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_fill(test, 5);
	store_test_close(test);
	struct ary_buf log = file_read(test->path, "0.log");
	uint64_t lines = line_count(ary_buf_view(&log));
	for (uint64_t i = 1; i <= lines; i++)
		file_flip(test->path, "0.log", line_start(ary_buf_view(&log), i) - 1, 0x40);
	ary_buf_release(&log);
	salvage(test);
	assert_int_equal(loss_count, 0);
	store_test_expect_filled(test, 5);
}

TEST(damaged_segment_headers_and_footers_are_not_reported_as_losses)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	damage(test, "0.log", "\"Seal\"");
	damage(test, "1.log", "\"Log\"");
	salvage(test);
	assert_int_equal(loss_count, 0);
	store_test_expect_filled(test, 60);
}

TEST(salvage_reports_possibly_lost_segments_if_a_merge_header_is_damaged)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	store_test_open(test);
	store_test_fill(test, 60);
	(void)store_test_compact_full(test);
	store_test_close(test);
	char name[ARY_FILENAME_BYTES];
	uint64_t merged = 0;
	do {
		ary_filename_segment(merged++, name);
	} while (!file_exists(test->path, name));
	damage(test, name, "\"Base\"");
	salvage(test);
	const struct ary_loss *loss = find(ARY_LOSS_SEGMENTS);
	assert_non_null(loss);
	assert_true(loss->is_unsure);
	store_test_expect_filled(test, 60);
}

/* Zeros may hide where lines begin, and take more room than any line. */
TEST(records_after_a_large_hole_are_recovered)
{
	enum { HOLE_BYTES = 20 * 1024 * 1024 };
	struct store_test *test = *state;

	store_test_open(test);
	store_test_fill(test, 3);
	store_test_close(test);
	struct ary_buf log = file_read(test->path, "0.log");
	size_t half = line_start(ary_buf_view(&log), 2);
	struct ary_buf hole = {0};
	assert_true(ary_buf_reserve(&hole, HOLE_BYTES));
	memset(hole.data, 0, HOLE_BYTES);
	hole.size = HOLE_BYTES;
	file_write(test->path, "0.log", (struct ary_bytes){log.data, half});
	file_append(test->path, "0.log", ary_buf_view(&hole));
	file_append(test->path, "0.log", (struct ary_bytes){log.data + half, log.size - half});
	ary_buf_release(&hole);
	ary_buf_release(&log);
	salvage(test);
	/* The numbers around it show that nothing was there. */
	assert_int_equal(loss_count, 0);
	store_test_expect_filled(test, 3);
}

/* A segment of another store is among the segments. Its lines have numbers that were used
 * before. */
TEST(segment_of_another_store_is_reported_as_misplaced)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_set(test, "other", "1");
	store_test_close(test);
	struct ary_buf other = file_read(test->path, "0.log");
	store_erase(test->path);
	store_test_open(test);
	store_test_set(test, "own", "1");
	store_test_close(test);
	file_write(test->path, "1.log", ary_buf_view(&other));
	ary_buf_release(&other);
	salvage(test);
	assert_non_null(find(ARY_LOSS_MISPLACED));
	assert_int_equal(store_test_count(test, 10), 1);
}

/* Asserts that the report has one range of lost records, and that the new store lacks exactly that
 * many of its KEYS. The range also has CONTROL_LINES without data. */
static void expect_lost_range(struct store_test *test, unsigned keys, unsigned control_lines)
{
	const struct ary_loss *loss = find(ARY_LOSS_BYTES);

	assert_non_null(loss);
	uint64_t lost = loss->seq_before - loss->seq_after - 1 - control_lines;
	assert_true(lost > 0);
	assert_int_equal(store_test_count(test, keys), keys - lost);
}

/* A misdirected write: line NUMBER of 2.log, and preallocated newlines, replace three lines of
 * 1.log, from its line FIRST on. */
static void misdirect_line(struct store_test *test, uint64_t number, uint64_t first)
{
	struct ary_buf log = file_read(test->path, "1.log");
	struct ary_buf later = file_read(test->path, "2.log");
	size_t start = line_start(ary_buf_view(&later), number);
	size_t at = line_start(ary_buf_view(&log), first);

	memset(log.data + at, '\n', line_start(ary_buf_view(&log), first + 3) - at);
	memcpy(log.data + at, later.data + start,
	       line_start(ary_buf_view(&later), number + 1) - start);
	file_write(test->path, "1.log", ary_buf_view(&log));
	ary_buf_release(&later);
	ary_buf_release(&log);
}

TEST(records_overwritten_by_the_header_of_a_later_segment_are_reported_as_lost)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	misdirect_line(test, 0, 0);
	salvage(test);
	expect_lost_range(test, 60, 1);
}

TEST(salvage_keeps_all_intact_records_if_a_later_record_replaces_a_segment_header)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	misdirect_line(test, 1, 0);
	salvage(test);
	assert_non_null(find(ARY_LOSS_MISPLACED));
	assert_int_equal(store_test_count(test, 60), 58);
}

TEST(salvage_keeps_all_intact_records_if_a_later_record_replaces_whole_records)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	misdirect_line(test, 1, 2);
	salvage(test);
	assert_non_null(find(ARY_LOSS_MISPLACED));
	assert_int_equal(store_test_count(test, 60), 57);
}

TEST(segment_replaced_by_a_copy_of_the_next_one_is_reported_as_lost)
{
	struct store_test *test = *state;

	store_test_make_logs(test, 60);
	struct ary_buf next = file_read(test->path, "2.log");
	file_write(test->path, "1.log", ary_buf_view(&next));
	ary_buf_release(&next);
	salvage(test);
	expect_lost_range(test, 60, 3);
}

/* The blocks around those that the disk cannot read are read. */
TEST(unreadable_block_loses_only_its_own_records)
{
	enum { KEYS = 300, BLOCK_BYTES = 4096 };
	struct store_test *test = *state;

	store_test_open(test);
	store_test_fill(test, KEYS);
	store_test_close(test);
	assert_true(file_bytes(test->path, "0.log") > 4 * BLOCK_BYTES);
	/* The first line is read for itself, then all at once, and then block by block. */
	fault_env_fail(test->faults, (struct fault){
					     .kind = FAULT_FILE_READ,
					     .name = "0.log",
					     .nth = 2,
				     });
	fault_env_fail(test->faults, (struct fault){
					     .kind = FAULT_FILE_READ,
					     .name = "0.log",
					     .nth = 4,
				     });
	salvage(test);
	const struct ary_loss *loss = find(ARY_LOSS_BYTES);
	assert_non_null(loss);
	assert_true(loss->offset <= BLOCK_BYTES && loss->offset + loss->size >= 2 * BLOCK_BYTES);
	assert_true(loss->size < BLOCK_BYTES + 300);
	assert_int_equal(store_test_count(test, KEYS),
			 KEYS - (loss->seq_before - loss->seq_after - 1));
}

TEST(salvaged_store_continues_far_above_the_old_revisions)
{
	struct store_test *test = *state;

	store_test_open(test);
	uint64_t seq = store_test_set(test, "key", "1");
	store_test_close(test);
	salvage(test);
	assert_int_equal(store_test_seq(test, "key"), seq);
	assert_true(store_test_set(test, "key", "2") > seq + UINT32_MAX);
	(void)store_test_compact_full(test);
	store_test_reopen(test);
	store_test_expect(test, "key", "2");
}

/* The new store still has values that were removed. A compaction that does not reach their segment
 * must keep the removals. */
TEST(compaction_after_salvage_revives_no_deleted_key)
{
	struct store_test *test = *state;

	test->options.rotate_bytes = 4000;
	test->options.tombstone_ms = 0;
	test->options.merge_bytes_max = 4000;
	test->options.compact_percent = 200;
	store_test_open(test);
	store_test_set(test, "gone", "value");
	store_test_fill(test, 30);
	store_test_write_until(test, "1.log", "last", "value");
	store_test_remove(test, "gone");
	store_test_write_until(test, "2.log", "last", "value");
	store_test_close(test);
	test->options.rotate_bytes = 1000;
	salvage(test);
	assert_true(file_exists(test->path, "1.log"));
	struct ary_compaction_report report = store_test_compact(test);
	assert_int_equal(report.status, ARY_OK);
	assert_true(report.selected_logs > 0 && report.selected_logs < report.logs_before);
	store_test_reopen(test);
	store_test_expect(test, "gone", NULL);
	store_test_expect_filled(test, 30);
}

/* Opens the store at PATH after a salvage that failed. It is refused, has no segment yet, or has
 * all KEYS, if only the last sync of a folder failed. */
static void expect_no_part(struct store_test *test, const char *path, uint64_t keys)
{
	struct ary_store_options options = test->options;
	struct ary_store *store;

	options.path = path;
	options.create = false;
	if (ary_store_open(&options, &store, NULL) != ARY_OK)
		return;
	struct ary_stats stats;
	ary_store_stats(store, &stats);
	assert_true(stats.keys == 0 || stats.keys == keys);
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
}

TEST(failed_salvage_leaves_no_partial_store_that_opens)
{
	static const enum fault_kind kinds[] = {
		FAULT_FILE_CREATE,
		FAULT_FILE_WRITE,
		FAULT_FILE_SYNC,
		FAULT_DIR_SYNC,
	};
	struct store_test *test = *state;
	char path[TMPDIR_PATH_BYTES];
	struct ary_error err;
	unsigned failed = 0;

	store_test_make_logs(test, 60);
	tmpdir_join(&test->tmpdir, "new", path);
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		enum ary_status status = ARY_IO;
		for (unsigned long nth = 1; status != ARY_OK; nth++) {
			fault_env_reset(test->faults);
			fault_env_fail(test->faults, (struct fault){.kind = kinds[i], .nth = nth});
			status = try_salvage(test, path, 512, &err);
			failed += status != ARY_OK;
			fault_env_reset(test->faults);
			if (status != ARY_OK && file_exists(path, ""))
				expect_no_part(test, path, 60);
			store_erase(path);
		}
	}
	assert_true(failed > 20);
}
