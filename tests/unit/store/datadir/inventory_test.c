/* SPDX-License-Identifier: MIT */
/* Promise: the inventory tells which segments are in use, whatever else is in the folder, and
 * changes nothing. Cleaning removes only what is left over. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "lib/sim/fault_env.h"
#include "lib/store/files.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "lib/tmpdir.h"
#include "log/record.h"
#include "store/datadir/inventory.h"

static struct tmpdir tmpdir;
static struct fault_env *faults;
static struct ary_dir *dir;

static int setup(void **state)
{
	char logs[TMPDIR_PATH_BYTES];

	(void)state;
	tmpdir_create(&tmpdir);
	assert_int_equal(mkdir(tmpdir_join(&tmpdir, "logs", logs), 0700), 0);
	faults = fault_env_create(ary_env_posix());
	assert_int_equal(ary_dir_open(fault_env_env(faults), logs, false, &dir, NULL), ARY_OK);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_alloc_fail_at(0, 0);
	ary_dir_close(dir);
	fault_env_destroy(faults);
	tmpdir_remove(&tmpdir);
	return 0;
}

EACH(setup, teardown);

/* Makes a segment that begins with a Log line, or with a Base line if BASE. */
static void make_log(uint64_t number, bool base)
{
	struct ary_buf line = {0};
	char name[32];

	if (base)
		lines_sealf(&line,
			    "{\"seq\":1,\"time\":1,\"cmd\":\"Base\",\"version\":1,"
			    "\"log\":%llu,\"base\":0",
			    (unsigned long long)number);
	else
		lines_sealf(&line,
			    "{\"seq\":1,\"time\":1,\"cmd\":\"Log\",\"version\":1,"
			    "\"log\":%llu,\"durability\":\"always\"",
			    (unsigned long long)number);
	snprintf(name, sizeof(name), "%llu.log", (unsigned long long)number);
	file_write(tmpdir.path, name, ary_buf_view(&line));
	ary_buf_release(&line);
}

/* Makes segment NUMBER as the merge of the segments from BASE on. */
static void make_merge(uint64_t number, uint64_t base)
{
	struct ary_buf line = {0};
	char name[32];

	lines_sealf(&line,
		    "{\"seq\":1,\"time\":1,\"cmd\":\"Merge\",\"version\":1,"
		    "\"log\":%llu,\"base\":%llu,\"cleaned\":9",
		    (unsigned long long)number, (unsigned long long)base);
	snprintf(name, sizeof(name), "%llu.log", (unsigned long long)number);
	file_write(tmpdir.path, name, ary_buf_view(&line));
	ary_buf_release(&line);
}

/* As make_merge, with what it says about the merges. MERGES 0: nothing. Returns the digits. */
static uint64_t make_counted(uint64_t number, uint64_t cleaned, uint64_t merges, uint64_t others)
{
	struct ary_buf line = {0};
	char name[32];
	char rest[64] = "";

	if (merges > 0)
		snprintf(rest, sizeof(rest), ",\"merges\":%llu,\"others\":%llu",
			 (unsigned long long)merges, (unsigned long long)others);
	lines_sealf(&line,
		    "{\"seq\":1,\"time\":1,\"cmd\":\"Merge\",\"version\":1,"
		    "\"log\":%llu,\"base\":%llu,\"cleaned\":%llu%s",
		    (unsigned long long)number, (unsigned long long)number,
		    (unsigned long long)cleaned, rest);
	snprintf(name, sizeof(name), "%llu.log", (unsigned long long)number);
	file_write(tmpdir.path, name, ary_buf_view(&line));
	uint64_t digits = ary_record_crc_digits(ary_buf_view(&line));
	ary_buf_release(&line);
	return digits;
}

static uint32_t sum_of(uint64_t first, uint64_t second)
{
	uint32_t sum = ary_crc32c(&first, sizeof(first));

	return second == 0 ? sum : ary_crc32c_more(sum, &second, sizeof(second));
}

static void take(struct ary_inventory *out)
{
	struct ary_error err;

	if (ary_inventory_load(dir, out, &err) != ARY_OK)
		fail_msg("%s", err.text);
}

static void expect_corrupt(const char *word)
{
	struct ary_inventory inventory;
	struct ary_error err;

	assert_int_equal(ary_inventory_load(dir, &inventory, &err), ARY_CORRUPT);
	assert_non_null(strstr(err.text, word));
}

TEST(empty_folder_has_no_segments)
{
	struct ary_inventory inventory;

	take(&inventory);
	assert_int_equal(inventory.segment_count, 0);
	assert_int_equal(inventory.obsolete_count, 0);
	assert_int_equal(inventory.bytes, 0);
	assert_int_equal(ary_inventory_remove_unused(dir, &inventory, NULL), ARY_OK);
	ary_inventory_release(&inventory);
}

TEST(segments_are_sorted_numerically)
{
	struct ary_inventory inventory;

	for (uint64_t i = 0; i < 12; i++)
		make_log(11 - i, false);
	take(&inventory);
	assert_int_equal(inventory.segment_count, 12);
	uint64_t bytes = 0;
	for (uint64_t i = 0; i < 12; i++) {
		char name[32];
		assert_int_equal(inventory.segments[i], i);
		snprintf(name, sizeof(name), "%d.log", (int)i);
		bytes += file_bytes(tmpdir.path, name);
	}
	assert_int_equal(inventory.bytes, bytes);
	ary_inventory_release(&inventory);
}

static enum ary_status check_merges(size_t last)
{
	struct ary_inventory inventory;

	take(&inventory);
	assert_int_equal(ary_inventory_last_merge(&inventory), last);
	enum ary_status status = ary_inventory_check_merges(&inventory, last, NULL);
	ary_inventory_release(&inventory);
	return status;
}

/* Segments 1, 2 and 3 are merges. Segment 2 was merged last, and knows the others. */
TEST(segment_older_than_the_last_merge_recorded_it_to_be_is_reported_as_corrupt)
{
	make_log(0, false);
	uint64_t first = make_counted(1, 20, 4, 0);
	uint64_t third = make_counted(3, 19, 0, 0);
	make_counted(2, 20, 5, sum_of(first, third));
	assert_int_equal(check_merges(2), ARY_OK);
	make_counted(1, 20, 3, 0);
	assert_int_equal(check_merges(2), ARY_CORRUPT);
	make_log(1, false);
	assert_int_equal(check_merges(2), ARY_CORRUPT);
	/* An earlier version may have made this one since, and does not count. */
	make_counted(3, 20, 0, 0);
	assert_int_equal(check_merges(2), ARY_OK);
}

TEST(latest_merge_of_the_whole_log_makes_all_lower_segments_obsolete)
{
	struct ary_inventory inventory;

	make_log(1, true);
	make_log(3, false);
	make_log(4, true);
	make_log(5, false);
	take(&inventory);
	assert_int_equal(inventory.segment_count, 2);
	assert_int_equal(inventory.segments[0], 4);
	assert_int_equal(inventory.segments[1], 5);
	assert_int_equal(inventory.obsolete_count, 2);
	assert_int_equal(inventory.bytes,
			 file_bytes(tmpdir.path, "4.log") + file_bytes(tmpdir.path, "5.log"));
	assert_int_equal(ary_inventory_remove_unused(dir, &inventory, NULL), ARY_OK);
	assert_int_equal(store_count(tmpdir.path), 2);
	assert_true(file_exists(tmpdir.path, "4.log") && file_exists(tmpdir.path, "5.log"));
	ary_inventory_release(&inventory);
}

/* Whatever a crash has left of the files that a merge stands for, it is left over. */
TEST(merged_segment_makes_its_inputs_obsolete)
{
	struct ary_inventory inventory;

	for (unsigned left = 0; left < 8; left++) {
		make_log(0, false);
		for (unsigned i = 0; i < 3; i++) {
			if (left & 1u << i)
				make_log(1 + i, false);
		}
		make_merge(4, 1);
		make_merge(5, 5);
		make_log(6, false);
		take(&inventory);
		assert_int_equal(inventory.segment_count, 4);
		assert_int_equal(inventory.segments[0], 0);
		assert_int_equal(inventory.segments[1], 4);
		assert_int_equal(inventory.bases[1], 1);
		assert_int_equal(inventory.segments[2], 5);
		assert_int_equal(inventory.bases[2], 5);
		assert_int_equal(inventory.segments[3], 6);
		assert_false(inventory.has_base);
		assert_int_equal(ary_inventory_remove_unused(dir, &inventory, NULL), ARY_OK);
		assert_int_equal(store_count(tmpdir.path), 4);
		ary_inventory_release(&inventory);
	}
}

/* What a merge that is itself left over says counts no more: not its base either. */
TEST(merged_segment_is_obsolete_once_a_later_merge_includes_it)
{
	struct ary_inventory inventory;

	make_log(0, false);
	make_log(1, false);
	make_merge(3, 2);
	make_log(4, false);
	make_merge(5, 1);
	take(&inventory);
	assert_int_equal(inventory.segment_count, 2);
	assert_int_equal(inventory.segments[1], 5);
	assert_int_equal(inventory.obsolete_count, 3);
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(inventory.obsolete[i], i == 0 ? 1 : i + 2);
	ary_inventory_release(&inventory);
	make_log(6, true);
	take(&inventory);
	assert_int_equal(inventory.segment_count, 1);
	assert_int_equal(inventory.obsolete_count, 5);
	assert_true(inventory.has_base);
	ary_inventory_release(&inventory);
}

TEST(load_reports_corrupt_for_a_missing_segment_before_a_merged_one)
{
	make_log(0, false);
	make_merge(4, 2);
	expect_corrupt("1.log");
	file_remove(tmpdir.path, "0.log");
	expect_corrupt("0.log");
}

/* A merge that claims to replace higher segments has no meaning, and stands only for itself. */
TEST(merged_segment_that_claims_to_replace_higher_segments_makes_none_obsolete)
{
	struct ary_inventory inventory;

	make_log(0, false);
	make_merge(1, 2);
	take(&inventory);
	assert_int_equal(inventory.segment_count, 2);
	assert_int_equal(inventory.bases[1], 1);
	ary_inventory_release(&inventory);
}

TEST(load_reports_corrupt_for_a_gap_in_segment_numbers)
{
	make_log(0, false);
	make_log(2, false);
	expect_corrupt("1.log");
}

TEST(load_reports_corrupt_for_a_missing_segment_after_a_merge_of_the_whole_log)
{
	make_log(4, true);
	make_log(6, false);
	expect_corrupt("5.log");
}

TEST(load_reports_corrupt_for_a_missing_first_segment)
{
	make_log(1, false);
	expect_corrupt("0.log");
}

/* A Base line that is damaged, or another segment's, does not count. */
TEST(load_requires_earlier_segments_if_a_merged_one_has_a_damaged_or_misnumbered_header)
{
	make_log(3, true);
	file_flip(tmpdir.path, "3.log", 10, 0x01);
	expect_corrupt("0.log");
	make_log(3, true);
	struct ary_buf bytes = file_read(tmpdir.path, "3.log");
	file_remove(tmpdir.path, "3.log");
	file_write(tmpdir.path, "4.log", ary_buf_view(&bytes));
	expect_corrupt("0.log");
	ary_buf_release(&bytes);
}

TEST(cleanup_removes_temporary_files_and_keeps_foreign_files)
{
	struct ary_inventory inventory;

	make_log(0, false);
	file_write(tmpdir.path, "0.log.tmp", ary_bytes_of("x"));
	file_write(tmpdir.path, "12.log.tmp", ary_bytes_of("x"));
	file_write(tmpdir.path, "notes", ary_bytes_of("x"));
	file_write(tmpdir.path, "00.log", ary_bytes_of("x"));
	file_write(tmpdir.path, "1.log.old", ary_bytes_of("x"));
	uint64_t sum = store_sum(tmpdir.path);
	take(&inventory);
	assert_int_equal(store_sum(tmpdir.path), sum);
	assert_int_equal(inventory.segment_count, 1);
	assert_int_equal(inventory.temporary_count, 2);
	assert_int_equal(inventory.foreign_count, 3);
	assert_int_equal(ary_inventory_remove_unused(dir, &inventory, NULL), ARY_OK);
	assert_int_equal(store_count(tmpdir.path), 4);
	assert_false(file_exists(tmpdir.path, "0.log.tmp"));
	ary_inventory_release(&inventory);
}

TEST(load_reports_io_errors_and_out_of_memory)
{
	static const enum fault_kind kinds[] = {FAULT_DIR_LIST, FAULT_FILE_OPEN, FAULT_FILE_SIZE,
						FAULT_FILE_READ};
	struct ary_inventory inventory;

	make_log(0, false);
	make_log(1, false);
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		fault_env_fail(faults, (struct fault){.kind = kinds[i], .nth = 1});
		assert_int_equal(ary_inventory_load(dir, &inventory, NULL), ARY_IO);
		fault_env_reset(faults);
	}
	for (unsigned long nth = 1; nth <= 4; nth++) {
		ary_alloc_fail_at(nth, 0);
		assert_int_equal(ary_inventory_load(dir, &inventory, NULL), ARY_NO_MEMORY);
		ary_alloc_fail_at(0, 0);
	}
}

/* Only the JSON library can read such a line, and that needs memory. If the merge were overlooked,
 * the segments that it replaced would count again. */
TEST(load_out_of_memory_fails_rather_than_overlook_a_merged_segment)
{
	struct ary_inventory inventory;
	struct ary_buf line = {0};
	enum ary_status status = ARY_NO_MEMORY;
	unsigned long nth = 0;

	make_log(0, false);
	make_log(1, false);
	lines_sealf(&line, "{\"cmd\":\"Merge\",\"seq\":1,\"time\":1,\"version\":1,"
			   "\"log\":2,\"base\":1");
	file_write(tmpdir.path, "2.log", ary_buf_view(&line));
	ary_buf_release(&line);
	while (status == ARY_NO_MEMORY) {
		ary_alloc_fail_at(++nth, 0);
		status = ary_inventory_load(dir, &inventory, NULL);
		ary_alloc_fail_at(0, 0);
	}
	assert_int_equal(status, ARY_OK);
	assert_true(nth > 4);
	assert_int_equal(inventory.segment_count, 2);
	assert_int_equal(inventory.obsolete_count, 1);
	ary_inventory_release(&inventory);
}

TEST(removal_of_unused_files_returns_the_unlink_error)
{
	struct ary_inventory inventory;

	make_log(0, false);
	file_write(tmpdir.path, "0.log.tmp", ary_bytes_of("x"));
	take(&inventory);
	fault_env_fail(faults, (struct fault){.kind = FAULT_DIR_UNLINK, .nth = 1});
	assert_int_equal(ary_inventory_remove_unused(dir, &inventory, NULL), ARY_IO);
	ary_inventory_release(&inventory);
}
