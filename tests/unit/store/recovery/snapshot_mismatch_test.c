/* SPDX-License-Identifier: MIT */
/* Promise: if SNAPSHOT and a segment disagree although all checksums are right, as after an edit by
 * hand, the store reports damage. It does not abort, and the next start goes by the segments. */
/* Tier: tsan_soak */
#include <string.h>

#include "base/hash.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/large.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "log/filename.h"
#include "store/datadir/snapshot_file.h"

EACH(store_test_setup, store_test_teardown);

/* So many keys follow the edited lines that SNAPSHOT's hash of the segment's end stays right. */
enum { KEYS = 100, PART_BYTES = 100, LARGE_BYTES = 3 * PART_BYTES };

/* Makes a closed store whose SNAPSHOT lists 0.log. That segment is worth a merge. */
static void make(struct store_test *test)
{
	test->options.part_bytes = PART_BYTES;
	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	store_test_open(test);
	store_test_set(test, "typo", "1");
	large_set(test->store, "large", 1, LARGE_BYTES);
	store_test_fill(test, KEYS);
	store_test_fill(test, KEYS);
	store_test_close(test);
	assert_true(file_exists(test->path, ARY_FILENAME_SNAPSHOT));
}

/* Replaces the first FROM in 0.log by TO, which is as long, and corrects the line's checksum. */
static void edit(struct store_test *test, const char *from, const char *to)
{
	struct ary_buf log = file_read(test->path, "0.log");
	struct ary_buf line = {0};
	uint8_t *at = memmem(log.data, log.size, from, strlen(from));

	assert_non_null(at);
	memcpy(at, to, strlen(from));
	size_t offset = (size_t)(at - log.data);
	uint8_t *start = (uint8_t *)memrchr(log.data, '\n', offset) + 1;
	const uint8_t *trailer = memmem(at, log.size - offset, ",\"crc\"", 6);
	lines_seal(&line, (struct ary_bytes){start, (size_t)(trailer - start)});
	memcpy(start, line.data, line.size);
	file_write(test->path, "0.log", ary_buf_view(&log));
	ary_buf_release(&line);
	ary_buf_release(&log);
}

TEST(merge_fails_safely_if_a_segment_lacks_an_indexed_key)
{
	struct store_test *test = *state;

	make(test);
	edit(test, "\"typo\"", "\"type\"");
	store_test_open(test);
	assert_int_equal(store_test_compact_full(test).status, ARY_CORRUPT);
	store_test_reopen(test);
	store_test_expect(test, "typo", NULL);
	store_test_expect(test, "type", "1");
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	store_test_expect_filled(test, KEYS);
}

/* Overwrites copied records, once the merge has written them. The live bytes of 0.log then fall
 * below the copied bytes, so the merge is committed. */
static void overwrite_during_merge(void *context, enum fault_kind kind, const char *name)
{
	struct store_test *test = context;

	if (kind != FAULT_FILE_SYNC || strstr(name, ".log.tmp") == NULL)
		return;
	fault_env_set_hook(test->faults, NULL, NULL);
	store_test_fill(test, KEYS / 2);
}

TEST(key_can_be_overwritten_after_compaction_fails_on_a_hint_file_mismatch)
{
	struct store_test *test = *state;

	make(test);
	edit(test, "\"typo\"", "\"type\"");
	store_test_open(test);
	fault_env_set_hook(test->faults, overwrite_during_merge, test);
	assert_int_equal(store_test_compact_full(test).status, ARY_CORRUPT);
	assert_int_equal(store_test_stats(test).sets, KEYS / 2);
	store_test_set(test, "typo", "2");
	store_test_reopen(test);
	store_test_expect(test, "typo", "2");
	store_test_expect_filled(test, KEYS);
}

TEST(reading_a_part_of_a_large_value_that_the_hint_file_lacks_reports_corrupt)
{
	struct store_test *test = *state;
	struct ary_value value;
	struct ary_bytes bytes;

	make(test);
	edit(test, "\"count\":3,\"part_bytes\":100,\"size\":300",
	     "\"count\":4,\"part_bytes\":100,\"size\":400");
	store_test_open(test);
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("large"), &value, NULL), ARY_OK);
	assert_int_equal(ary_value_read(&value, LARGE_BYTES, &bytes, NULL), ARY_CORRUPT);
	ary_value_release(&value);
}

TEST(hint_file_with_an_out_of_range_part_number_fails_the_open)
{
	struct store_test *test = *state;
	const struct ary_snapshot_part part = {.number = UINT64_MAX, .size = 1};
	struct ary_snapshot_head head;
	struct ary_error err;

	make(test);
	/* The footer, and with it the file, ends with the last part of the large value. */
	struct ary_buf file = file_read(test->path, ARY_FILENAME_SNAPSHOT);
	memcpy(file.data + file.size - sizeof(part), &part, sizeof(part));
	memcpy(&head, file.data, sizeof(head));
	head.footer_hash =
		ary_hash_long(&head.secret,
			      ary_bytes_skip(ary_buf_view(&file), file.size - head.footer_bytes));
	ary_snapshot_head_finish(&head);
	memcpy(file.data, &head, sizeof(head));
	file_write(test->path, ARY_FILENAME_SNAPSHOT, ary_buf_view(&file));
	ary_buf_release(&file);
	assert_int_equal(store_test_try_open(test, &err), ARY_CORRUPT);
	assert_non_null(strstr(err.text, ARY_FILENAME_SNAPSHOT));
}
