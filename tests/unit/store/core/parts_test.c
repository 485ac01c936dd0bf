/* SPDX-License-Identifier: MIT */
/* Promise: a large value is read back byte for byte, whole and in ranges, after a close or a kill.
 * It is invisible before its Set. Parts without a live Set are stale, and compaction drops them. An
 * open reader keeps its value, even if the key is overwritten or deleted. */
/* Tier: tsan_soak */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/large.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "store/core/state.h"

enum { PART = 100 };

static int setup(void **state)
{
	store_test_setup(state);
	struct store_test *test = *state;
	test->options.part_bytes = PART;
	test->options.value_bytes_max = 5000;
	store_test_open(test);
	return 0;
}

EACH(setup, store_test_teardown);

static uint64_t stale_bytes(struct store_test *test)
{
	struct ary_stats stats = store_test_stats(test);

	return stats.stale_bytes;
}

/* Waits until the commit thread has dropped the parts that were released before. */
static void wait_for_drops(struct store_test *test)
{
	assert_int_equal(store_test_write(test, "no such key", NULL), ARY_NOT_FOUND);
	assert_int_equal(store_test_write(test, "no such key", NULL), ARY_NOT_FOUND);
}

/* How often WORD is in the segments. */
static unsigned count_in_logs(struct store_test *test, const char *word)
{
	unsigned count = 0;
	char name[32];

	for (int i = 0; i < 100; i++) {
		snprintf(name, sizeof(name), "%d.log", i);
		if (!file_exists(test->path, name))
			continue;
		struct ary_buf log = file_read(test->path, name);
		for (size_t at = 0; at + strlen(word) <= log.size; at++)
			count += memcmp(log.data + at, word, strlen(word)) == 0;
		ary_buf_release(&log);
	}
	return count;
}

TEST(values_of_every_size_survive_close_kill_and_compaction)
{
	static const uint64_t sizes[] = {1, PART - 1, PART, PART + 1, 3 * PART, 3 * PART + 7, 5000};
	enum { SIZES = sizeof(sizes) / sizeof(sizes[0]) };
	struct store_test *test = *state;
	char key[16];

	for (int end = 0; end < 3; end++) {
		for (unsigned i = 0; end == 0 && i < SIZES; i++) {
			snprintf(key, sizeof(key), "k%u", i);
			large_set(test->store, key, i, sizes[i]);
		}
		for (unsigned i = 0; i < SIZES; i++) {
			snprintf(key, sizeof(key), "k%u", i);
			large_expect(test->store, key, i, sizes[i]);
		}
		if (end == 0)
			store_test_reopen(test);
		if (end == 1) {
			store_test_kill(test);
			store_test_open(test);
		}
	}
	assert_int_equal(stale_bytes(test) > 0, 1); /* the marks of the ends */
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	for (unsigned i = 0; i < SIZES; i++) {
		snprintf(key, sizeof(key), "k%u", i);
		large_expect(test->store, key, i, sizes[i]);
	}
	assert_int_equal(store_test_stats(test).keys, SIZES);
}

/* Returns the number of the upload whose parts come first in the log. */
static unsigned long first_upload(struct store_test *test)
{
	static const char field[] = "\"upload\":";
	struct ary_buf log = file_read(test->path, "0.log");
	const char *found = memmem(log.data, log.size, field, sizeof(field) - 1);

	assert_non_null(found);
	unsigned long upload = strtoul(found + sizeof(field) - 1, NULL, 10);
	ary_buf_release(&log);
	return upload;
}

/* The open takes the value from SNAPSHOT, and reads only the last segment. */
TEST(log_record_that_reuses_a_finished_upload_id_fails_the_open)
{
	static const struct {
		const char *begin;
		const char *end;
		const char *words[3];
	} rows[] = {
		{"\"Part\",",
		 ",\"part\":1,\"value_b64\":\"dg==\"",
		 {"1.log", "seq 99: a part after the Set that names it", NULL}},
		{"\"Set\",\"key\":\"b\",\"parts\":{",
		 ",\"count\":5,\"part_bytes\":100,\"size\":500}",
		 {"1.log", "seq 99: the Set names the parts of another value", NULL}},
	};
	struct store_test *test = *state;

	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	store_test_reopen(test);
	large_set(test->store, "a", 1, 500);
	store_test_reopen(test);
	assert_int_equal(store_test_stats(test).recovered_records, 2);
	store_test_close(test);
	uint64_t bytes = file_bytes(test->path, "1.log");
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_buf line = {0};

		lines_sealf(&line, "{\"seq\":99,\"time\":1,\"cmd\":%s\"upload\":%lu%s",
			    rows[i].begin, first_upload(test), rows[i].end);
		file_append(test->path, "1.log", ary_buf_view(&line));
		store_test_expect_refusal(test, ARY_CORRUPT, rows[i].words);
		file_truncate(test->path, "1.log", bytes);
		ary_buf_release(&line);
	}
	store_test_open(test);
	large_expect(test->store, "a", 1, 500);
}

/* The line keeps its place, size, seq and key, and has a valid checksum. */
TEST(get_reports_corrupt_if_an_inline_value_was_edited_on_disk_into_a_multipart_one)
{
	struct store_test *test = *state;
	struct ary_buf line = {0};
	struct ary_value value;
	char text[PART];

	memset(text, 'v', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	uint64_t seq = store_test_set(test, "k", text);
	struct ary_buf log = file_read(test->path, "0.log");
	size_t offset = (size_t)line_start(ary_buf_view(&log), line_count(ary_buf_view(&log)) - 1);
	for (int spaces = 0; line.size < log.size - offset; spaces++) {
		line.size = 0;
		lines_sealf(&line,
			    "{\"seq\":%llu,\"time\":1,\"cmd\":\"Set\",\"key\":\"k\",%*s\"parts\":"
			    "{\"upload\":1,\"count\":1,\"part_bytes\":9,\"size\":9}",
			    (unsigned long long)seq, spaces, "");
	}
	assert_non_null(line.data);
	memcpy(log.data + offset, line.data, log.size - offset);
	file_write(test->path, "0.log", ary_buf_view(&log));
	struct ary_error err;
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("k"), &value, &err), ARY_CORRUPT);
	assert_non_null(strstr(err.text, "names parts that it never had"));
	ary_buf_release(&log);
	ary_buf_release(&line);
}

TEST(range_read_reads_only_the_needed_part)
{
	struct store_test *test = *state;
	struct ary_value value;
	struct ary_bytes bytes;

	large_set(test->store, "k", 1, 3 * PART + 7);
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("k"), &value, NULL), ARY_OK);
	for (uint64_t from = 0; from < value.size; from++) {
		unsigned long before = fault_env_calls(test->faults, FAULT_FILE_READ);
		assert_int_equal(ary_value_read(&value, from, &bytes, NULL), ARY_OK);
		assert_int_equal(fault_env_calls(test->faults, FAULT_FILE_READ), before + 1);
		uint64_t end = (from / PART + 1) * PART;
		assert_int_equal(bytes.size, (end < value.size ? end : value.size) - from);
		assert_null(large_check(&value, 1, 3 * PART + 7, from));
	}
	ary_value_release(&value);
}

/* A short value is read by the same call. */
TEST(small_value_supports_range_reads)
{
	struct store_test *test = *state;
	struct ary_value value;
	struct ary_bytes bytes;

	store_test_set(test, "k", "short");
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("k"), &value, NULL), ARY_OK);
	assert_false(ary_value_is_large(&value));
	assert_int_equal(value.size, 5);
	assert_int_equal(ary_value_read(&value, 2, &bytes, NULL), ARY_OK);
	assert_true(ary_bytes_equal(bytes, ary_bytes_of("ort")));
	ary_value_release(&value);
}

TEST(multipart_upload_is_invisible_until_it_is_completed)
{
	struct store_test *test = *state;

	store_test_set(test, "k", "old");
	struct ary_upload *upload = large_begin(test->store);
	assert_int_equal(large_parts(test->store, upload, 1, 250), ARY_OK);
	store_test_expect(test, "k", "old");
	assert_int_equal(store_test_stats(test).keys, 1);
	/* Under way, it counts: only what "k" had before can become stale. */
	assert_int_equal(stale_bytes(test), 0);
	assert_int_equal(large_name(test->store, upload, "k"), ARY_OK);
	ary_upload_close(upload);
	large_expect(test->store, "k", 1, 250);
	assert_int_equal(store_test_stats(test).keys, 1);
}

/* A precondition that does not hold leaves the upload as it was, so that it may be tried again. */
TEST(upload_preconditions_are_checked_when_the_upload_is_completed)
{
	struct store_test *test = *state;
	struct ary_upload *upload = large_begin(test->store);

	assert_int_equal(large_parts(test->store, upload, 1, 250), ARY_OK);
	uint64_t seq = store_test_set(test, "k", "old");
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of("k"),
		.attributes.type = ary_bytes_of("large/seed"),
		.upload = upload,
		.if_none_match = {.kind = ARY_MATCH_ANY},
	};
	assert_int_equal(ary_store_write(test->store, &write), ARY_CONFLICT);
	store_test_expect(test, "k", "old");
	write.if_none_match.kind = ARY_MATCH_NONE;
	write.if_match = (struct ary_match_set){ARY_MATCH_LIST, &seq, 1};
	assert_int_equal(ary_store_write(test->store, &write), ARY_OK);
	assert_true(write.replaced);
	ary_upload_close(upload);
	large_expect(test->store, "k", 1, 250);
}

TEST(invalid_or_oversized_upload_steps_are_refused)
{
	struct store_test *test = *state;
	struct ary_upload *upload = large_begin(test->store);

	assert_int_equal(large_name(test->store, upload, "k"), ARY_INVALID);
	assert_int_equal(large_part(test->store, upload, 1, 0, 0), ARY_INVALID);
	assert_int_equal(large_part(test->store, upload, 1, 0, PART + 1), ARY_INVALID);
	assert_int_equal(large_part(test->store, upload, 1, 0, PART), ARY_OK);
	assert_int_equal(large_part(test->store, upload, 1, PART, PART + 3), ARY_OK);
	assert_int_equal(large_part(test->store, upload, 1, PART + 3, PART + 4), ARY_INVALID);
	assert_int_equal(large_name(test->store, upload, ""), ARY_INVALID);
	assert_int_equal(large_name(test->store, upload, "k"), ARY_OK);
	assert_int_equal(large_name(test->store, upload, "l"), ARY_INVALID);
	ary_upload_close(upload);
	large_expect(test->store, "k", 1, PART + 3);
	store_test_expect(test, "l", NULL);
	upload = large_begin(test->store);
	assert_int_equal(large_parts(test->store, upload, 2, 5001), ARY_TOO_LARGE);
	assert_int_equal(large_name(test->store, upload, "k"), ARY_OK);
	ary_upload_close(upload);
	large_expect(test->store, "k", 2, 5000);
	ary_upload_close(NULL);
	ary_upload_close(large_begin(test->store));
}

static void expect_all_stale(struct store_test *test, uint64_t live_bytes)
{
	wait_for_drops(test);
	assert_int_equal(store_test_stats(test).live_bytes, live_bytes);
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_int_equal(stale_bytes(test), 0);
	assert_int_equal(store_test_stats(test).live_bytes, live_bytes);
	assert_int_equal(count_in_logs(test, "\"Part\""), 0);
}

/* What becomes of a value that was uploaded. */
enum way { NEVER_NAMED, REMOVED, REPLACED, REMOVED_UNDER_ITS_UPLOAD };

/* The upload may be closed before its value goes, or after. */
static void end_upload(struct store_test *test, struct ary_upload *upload, enum way way,
		       uint64_t live_bytes)
{
	if (way != REMOVED_UNDER_ITS_UPLOAD)
		ary_upload_close(upload);
	if (way == REPLACED)
		store_test_set(test, "k", "small");
	if (way != NEVER_NAMED)
		store_test_remove(test, "k");
	if (way != REMOVED_UNDER_ITS_UPLOAD)
		return;
	wait_for_drops(test);
	assert_true(store_test_stats(test).live_bytes > live_bytes);
	ary_upload_close(upload);
}

TEST(parts_of_abandoned_deleted_or_replaced_values_count_as_stale)
{
	static const enum way ways[] = {NEVER_NAMED, REMOVED, REPLACED, REMOVED_UNDER_ITS_UPLOAD};
	struct store_test *test = *state;

	store_test_set(test, "other", "stays");
	uint64_t live_bytes = store_test_stats(test).live_bytes;
	for (size_t i = 0; i < sizeof(ways) / sizeof(ways[0]); i++) {
		struct ary_upload *upload = large_begin(test->store);
		assert_int_equal(large_parts(test->store, upload, 1, 450), ARY_OK);
		if (ways[i] != NEVER_NAMED)
			assert_int_equal(large_name(test->store, upload, "k"), ARY_OK);
		end_upload(test, upload, ways[i], live_bytes);
		expect_all_stale(test, live_bytes);
	}
	store_test_expect(test, "other", "stays");
}

TEST(overwritten_large_value_loses_its_parts_at_compaction)
{
	struct store_test *test = *state;

	large_set(test->store, "k", 1, 450);
	large_set(test->store, "k", 2, 333);
	large_expect(test->store, "k", 2, 333);
	store_test_kill(test);
	store_test_open(test);
	large_expect(test->store, "k", 2, 333);
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_int_equal(count_in_logs(test, "\"Part\""), 4);
	large_expect(test->store, "k", 2, 333);
	store_test_reopen(test);
	large_expect(test->store, "k", 2, 333);
}

TEST(parts_table_shrinks_after_deletes_and_other_values_stay_readable)
{
	enum { VALUES = 200, KEPT = 3 };
	struct store_test *test = *state;
	char key[16];

	for (int i = 0; i < VALUES; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		large_set(test->store, key, 1, PART + 1);
	}
	assert_true(test->store->parts.bucket_count >= VALUES);
	for (int i = KEPT; i < VALUES; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		assert_int_equal(store_test_write(test, key, NULL), ARY_OK);
	}
	wait_for_drops(test);
	assert_true(test->store->parts.bucket_count < VALUES / 4);
	for (int i = 0; i < KEPT; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		large_expect(test->store, key, 1, PART + 1);
	}
}

/* However far an upload was when the process ended, nothing of it is left but stale bytes. */
TEST(unfinished_upload_is_stale_after_a_restart)
{
	struct store_test *test = *state;

	store_test_set(test, "other", "stays");
	uint64_t live_bytes = store_test_stats(test).live_bytes;
	for (uint64_t size = PART / 2; size < 4 * PART; size += PART) {
		struct ary_upload *upload = large_begin(test->store);
		assert_int_equal(large_parts(test->store, upload, 1, size), ARY_OK);
		ary_upload_close(upload);
		store_test_kill(test);
		store_test_open(test);
		assert_true(count_in_logs(test, "\"Part\"") > 0);
		expect_all_stale(test, live_bytes);
	}
}

TEST(upload_in_progress_survives_compactions)
{
	struct store_test *test = *state;

	store_test_close(test);
	test->options.rotate_bytes = 300;
	store_test_open(test);
	struct ary_upload *upload = large_begin(test->store);
	for (uint64_t from = 0; from < 10 * PART; from += PART) {
		assert_int_equal(large_part(test->store, upload, 7, from, from + PART), ARY_OK);
		store_test_set(test, "k", "makes something stale");
		assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	}
	assert_int_equal(large_name(test->store, upload, "k"), ARY_OK);
	ary_upload_close(upload);
	large_expect(test->store, "k", 7, 10 * PART);
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	large_expect(test->store, "k", 7, 10 * PART);
	store_test_kill(test);
	store_test_open(test);
	large_expect(test->store, "k", 7, 10 * PART);
}

TEST(open_reader_keeps_its_value_through_overwrite_and_compaction)
{
	struct store_test *test = *state;
	struct ary_value value;

	store_test_close(test);
	test->options.rotate_bytes = 300;
	store_test_open(test);
	large_set(test->store, "k", 1, 10 * PART + 1);
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("k"), &value, NULL), ARY_OK);
	large_set(test->store, "k", 2, 50);
	for (int round = 0; round < 3; round++) {
		store_test_set(test, "l", "makes something stale");
		store_test_set(test, "l", "makes something stale");
		assert_int_equal(store_test_compact_full(test).status, ARY_OK);
		assert_null(large_check(&value, 1, 10 * PART + 1, 0));
	}
	store_test_remove(test, "k");
	store_test_remove(test, "l");
	assert_null(large_check(&value, 1, 10 * PART + 1, 0));
	ary_value_release(&value);
	expect_all_stale(test, 0);
}

/* A full disk in the middle: the part is not stored, may come again, and the value is right. */
TEST(part_can_be_retried_after_enospc)
{
	struct store_test *test = *state;
	struct ary_upload *upload = large_begin(test->store);

	for (uint64_t from = 0; from < 6 * PART; from += PART) {
		fault_env_fail(test->faults, (struct fault){.kind = FAULT_FILE_WRITE,
							    .nth = 1,
							    .os_errno = ENOSPC});
		assert_int_equal(large_part(test->store, upload, 3, from, from + PART),
				 ARY_NO_SPACE);
		fault_env_reset(test->faults);
		assert_int_equal(large_part(test->store, upload, 3, from, from + PART), ARY_OK);
	}
	fault_env_fail(test->faults,
		       (struct fault){.kind = FAULT_FILE_WRITE, .nth = 1, .os_errno = ENOSPC});
	assert_int_equal(large_name(test->store, upload, "k"), ARY_NO_SPACE);
	fault_env_reset(test->faults);
	store_test_expect(test, "k", NULL);
	assert_int_equal(large_name(test->store, upload, "k"), ARY_OK);
	ary_upload_close(upload);
	large_expect(test->store, "k", 3, 6 * PART);
	store_test_kill(test);
	store_test_open(test);
	large_expect(test->store, "k", 3, 6 * PART);
}

/* What of a store on a failing disk may be answered. */
static bool may_be(enum ary_status status)
{
	return status == ARY_OK || status == ARY_NO_SPACE || status == ARY_IO ||
	       status == ARY_UNCERTAIN || status == ARY_READ_ONLY;
}

/* Replaces "k", compacts, and replaces it again, while a call fails; answers how often the value
 * was set for certain. *UNSURE_OUT: the next one may be set, too. */
static uint32_t work_on(struct store_test *test, bool *unsure_out)
{
	uint32_t certain = 1;

	*unsure_out = false;
	for (uint32_t seed = 2; seed < 4; seed++) {
		struct ary_upload *upload = large_begin(test->store);
		enum ary_status status = large_parts(test->store, upload, seed, 3 * PART + seed);
		assert_true(may_be(status));
		if (status == ARY_OK)
			status = large_name(test->store, upload, "k");
		assert_true(may_be(status));
		ary_upload_close(upload);
		*unsure_out = *unsure_out || status == ARY_UNCERTAIN;
		if (status == ARY_OK)
			certain = seed;
		assert_true(may_be(store_test_compact_full(test).status));
	}
	return certain;
}

/* Whichever call fails, once or for ever: the value is one of those that were set, and whole. */
TEST(any_io_failure_leaves_a_complete_old_or_new_value)
{
	static const enum fault_kind kinds[] = {FAULT_FILE_WRITE,   FAULT_FILE_SYNC,
						FAULT_DIR_SYNC,	    FAULT_FILE_CREATE,
						FAULT_DIR_RENAME,   FAULT_DIR_UNLINK,
						FAULT_FILE_TRUNCATE};
	enum { KINDS = sizeof(kinds) / sizeof(kinds[0]) };
	struct store_test *test = *state;
	unsigned long fired = 0;

	store_test_close(test);
	test->options.rotate_bytes = 600;
	for (unsigned way = 0; way < 4 * KINDS; way++) {
		bool fires = true;
		for (unsigned long nth = 1; fires; nth++) {
			bool unsure;
			store_erase(test->path);
			store_test_open(test);
			large_set(test->store, "k", 1, 3 * PART + 1);
			fault_env_fail(test->faults,
				       (struct fault){.kind = kinds[way / 4],
						      .nth = nth,
						      .forever = way % 2 == 1,
						      .os_errno = way % 4 < 2 ? EIO : ENOSPC});
			uint32_t seed = work_on(test, &unsure);
			fires = fault_env_fired(test->faults) > 0;
			fired += fires;
			store_test_kill(test);
			store_test_open(test);
			struct ary_value value;
			assert_int_equal(ary_store_get(test->store, ary_bytes_of("k"), &value,
						       NULL),
					 ARY_OK);
			if (unsure && value.size == 3 * PART + seed + 1)
				seed++;
			assert_null(large_check(&value, seed, 3 * PART + seed, 0));
			ary_value_release(&value);
			store_test_close(test);
		}
	}
	assert_true(fired > 100);
}

TEST(part_can_be_retried_after_out_of_memory)
{
	struct store_test *test = *state;
	unsigned refused = 0;

	for (unsigned long n = 1; n < 40; n++) {
		struct ary_upload *upload = large_begin(test->store);
		for (uint64_t from = 0; from < 9 * PART; from += PART) {
			ary_alloc_fail_at(n, 0);
			enum ary_status status =
				large_part(test->store, upload, 3, from, from + PART);
			ary_alloc_fail_at(0, 0);
			if (status == ARY_OK)
				continue;
			assert_int_equal(status, ARY_NO_MEMORY);
			refused++;
			assert_int_equal(large_part(test->store, upload, 3, from, from + PART),
					 ARY_OK);
		}
		assert_int_equal(large_name(test->store, upload, "k"), ARY_OK);
		ary_upload_close(upload);
		large_expect(test->store, "k", 3, 9 * PART);
	}
	assert_true(refused > 0);
}

/* A part that the disk has damaged is never given out, and verifying finds it. */
TEST(read_of_a_damaged_part_reports_corrupt_and_other_parts_stay_readable)
{
	struct store_test *test = *state;
	struct ary_value value;
	struct ary_bytes bytes;
	struct ary_error err;

	large_set(test->store, "k", 1, 3 * PART);
	struct ary_buf log = file_read(test->path, "0.log");
	uint64_t middle = line_start(ary_buf_view(&log), 2) + 90;
	ary_buf_release(&log);
	file_flip(test->path, "0.log", middle, 1);
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("k"), &value, NULL), ARY_OK);
	assert_int_equal(ary_value_read(&value, 0, &bytes, &err), ARY_OK);
	assert_int_equal(ary_value_read(&value, PART, &bytes, &err), ARY_CORRUPT);
	assert_non_null(strstr(err.text, "0.log"));
	assert_non_null(strstr(err.text, "part 1"));
	assert_int_equal(ary_value_read(&value, 2 * PART, &bytes, &err), ARY_OK);
	ary_value_release(&value);
	store_test_close(test);
	const char *words[3] = {"0.log", "damaged", NULL};
	store_test_expect_refusal(test, ARY_CORRUPT, words);
	file_flip(test->path, "0.log", middle, 1);
	store_test_open(test);
}
