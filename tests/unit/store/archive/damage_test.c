/* SPDX-License-Identifier: MIT */
/* Promise: an archive file that is damaged or lacks a line counts as missing. Each answer to a
 * history query is right or FORGOTTEN, and the history after that file stays readable. */
/* Tier: tsan */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/history.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "store/compaction/compactor.h"
#include "store/compaction/compactor_private.h"
#include "store/core/rate_limit.h"
#include "store/core/state.h"
#include "store/history/history.h"
#include "store/history/key_index_builder.h"

EACH(store_test_setup, store_test_teardown);

enum { FILES = 3, LINES = 3 };

/* Three history files, of which the tests damage the second one. That has the removal of the key
 * `gone`, and the first one has a value of it. */
struct story {
	uint64_t middle; /* the key `k` had the value that is in the second file */
	uint64_t late;	 /* and the one in the third */
	uint64_t since;	 /* without the second file */
	char name[ARY_FILENAME_BYTES];
	char path[TMPDIR_PATH_BYTES];
};

static void compact(struct store_test *test)
{
	assert_int_equal(store_test_compact(test).status, ARY_OK);
}

/* Leaves the store open, without a thread that could find the damage first. */
static struct story tell_story(struct store_test *test)
{
	struct ary_archive_entry entries[FILES];
	struct story story;

	test->options.durability = ARY_DURABILITY_NEVER;
	test->options.tombstone_ms = 0;
	test->options.scrub = false;
	store_test_open(test);
	store_test_set(test, "gone", "first");
	store_test_set(test, "gone", "second");
	compact(test);
	story.middle = store_test_set(test, "k", "middle");
	store_test_remove(test, "gone");
	store_test_set(test, "k", "late");
	compact(test);
	story.late = store_test_set(test, "other", "value");
	store_test_set(test, "k", "now");
	compact(test);
	ary_compactor_stop(test->store);
	assert_int_equal(store_history_files(test->store, entries, FILES), FILES);
	story.since = entries[1].ref.seq;
	ary_filename_archive(story.since, entries[1].ref.id, story.name);
	snprintf(story.path, sizeof(story.path), "../" ARY_FILENAME_HISTORY "/%s", story.name);
	return story;
}

/* KEY must have had VALUE at SEQ. NULL: the read must end with STATUS. */
static void expect_at(struct store_test *test, const char *key, uint64_t seq, const char *value,
		      enum ary_status status)
{
	const struct ary_history_point at = {.seq = seq};
	struct ary_history *history;
	struct ary_value found;
	struct ary_error err;

	assert_int_equal(ary_history_open(test->store, NULL, &history, &err), ARY_OK);
	assert_int_equal(ary_history_get(history, ary_bytes_of(key), &at, &found, &err), status);
	if (value != NULL) {
		assert_true(ary_bytes_equal(found.value, ary_bytes_of(value)));
		ary_value_release(&found);
	}
	ary_history_close(history);
}

static void expect_later_history(struct store_test *test, const struct story *story)
{
	expect_at(test, "gone", story->late, NULL, ARY_NOT_FOUND);
	expect_at(test, "k", story->late, "late", ARY_OK);
}

static void expect_missing(struct store_test *test, const struct story *story)
{
	expect_later_history(test, story);
	expect_at(test, "k", story->middle, NULL, ARY_FORGOTTEN);
	assert_int_equal(store_test_stats(test).history_since, story->since);
	assert_int_equal(store_test_stats(test).history_early_drops, 1);
	expect_later_history(test, story);
}

static void end_story(struct store_test *test)
{
	store_test_close(test);
	store_erase(test->path);
}

static void flip_in_line(struct store_test *test, const struct story *story, uint64_t line)
{
	struct ary_buf text = file_read(test->path, story->path);

	assert_int_equal(line_count(ary_buf_view(&text)), LINES + 1);
	file_flip(test->path, story->path, line_start(ary_buf_view(&text), line) + 30, 1);
	ary_buf_release(&text);
}

static void take_out_line(struct store_test *test, const struct story *story, uint64_t line)
{
	struct ary_buf text = file_read(test->path, story->path);

	file_truncate(test->path, story->path, line_start(ary_buf_view(&text), line));
	file_append(test->path, story->path,
		    ary_bytes_skip(ary_buf_view(&text), line_start(ary_buf_view(&text), line + 1)));
	ary_buf_release(&text);
}

/* Earlier versions wrote no `durable` in the Seal. */
static void write_old_seal(struct store_test *test, const struct story *story)
{
	struct ary_buf text = file_read(test->path, story->path);
	struct ary_buf fields = {0};
	struct ary_buf seal = {0};
	uint64_t start = line_start(ary_buf_view(&text), LINES);

	assert_true(ary_buf_printf(&text, "%c", 0));
	const char *line = (const char *)text.data + start;
	const char *durable = strstr(line, ",\"durable\":");
	assert_non_null(durable);
	const char *rest = strchr(durable + 1, ',');
	assert_true(ary_buf_printf(&fields, "%.*s%.*s", (int)(durable - line), line,
				   (int)(strstr(rest, ",\"crc\":") - rest), rest));
	lines_seal(&seal, ary_buf_view(&fields));
	file_truncate(test->path, story->path, start);
	file_append(test->path, story->path, ary_buf_view(&seal));
	ary_buf_release(&seal);
	ary_buf_release(&fields);
	ary_buf_release(&text);
}

/* Also the Seal, and both while the store is open and before an open. */
TEST(history_starts_after_an_archive_file_that_lacks_any_one_line)
{
	struct store_test *test = *state;

	for (uint64_t i = 0; i < UINT64_C(2) * (LINES + 1); i++) {
		struct story story = tell_story(test);
		take_out_line(test, &story, i / 2);
		if (i % 2 == 1)
			store_test_reopen(test);
		expect_missing(test, &story);
		end_story(test);
	}
}

TEST(history_starts_after_an_archive_file_that_lacks_all_its_records)
{
	struct store_test *test = *state;
	struct story story = tell_story(test);

	for (int i = 0; i < LINES; i++)
		take_out_line(test, &story, 0);
	store_test_reopen(test);
	expect_missing(test, &story);
}

TEST(history_starts_after_an_archive_file_with_any_damaged_line)
{
	struct store_test *test = *state;

	for (uint64_t line = 0; line < LINES; line++) {
		struct story story = tell_story(test);
		flip_in_line(test, &story, line);
		expect_missing(test, &story);
		end_story(test);
	}
}

TEST(missing_line_is_detected_in_a_file_of_an_older_release)
{
	struct store_test *test = *state;
	struct story story = tell_story(test);

	write_old_seal(test, &story);
	store_test_reopen(test);
	expect_at(test, "k", story.middle, "middle", ARY_OK);
	take_out_line(test, &story, 1);
	store_test_reopen(test);
	expect_missing(test, &story);
}

TEST(transient_archive_read_error_fails_the_query_but_keeps_history)
{
	struct store_test *test = *state;
	struct story story = tell_story(test);
	struct fault fault = {.kind = FAULT_FILE_READ,
			      .name = story.name,
			      .nth = 1,
			      .os_errno = EIO};

	fault_env_fail(test->faults, fault);
	expect_at(test, "k", story.middle, NULL, ARY_IO);
	expect_at(test, "k", story.middle, "middle", ARY_OK);
	/* A bad sector. */
	fault.forever = true;
	fault_env_fail(test->faults, fault);
	expect_missing(test, &story);
}

static bool count_version(void *context, const struct ary_record *record)
{
	(void)record;
	++*(size_t *)context;
	return true;
}

/* Returns how many tables of key indexes it has built. */
static size_t build_tables(struct ary_store *store)
{
	struct ary_key_index_builder builder = {.count = 0};

	store->options.scrub = true;
	ary_pacer_start(&store->compactor->pacer);
	size_t count = ary_key_index_builder_run(&builder, store, &store->compactor->pacer, NULL);
	ary_key_index_builder_release(&builder);
	return count;
}

/* With a table, a reader goes straight to the damaged line. */
TEST(versions_after_a_damaged_file_are_still_listed)
{
	struct store_test *test = *state;

	test->options.key_index_block_bytes = 2048;
	for (int has_table = 0; has_table < 2; has_table++) {
		struct story story = tell_story(test);
		struct ary_history_page page = {.before = UINT64_MAX, .limit = 10};
		struct ary_history *history;
		struct ary_error err;
		size_t count = 0;
		assert_true(!has_table || build_tables(test->store) > 0);
		flip_in_line(test, &story, 1);
		assert_int_equal(ary_history_open(test->store, NULL, &history, &err), ARY_OK);
		assert_int_equal(ary_history_versions(history, ary_bytes_of("k"), &page,
						      count_version, &count, &err),
				 ARY_OK);
		assert_int_equal(count, 2);
		assert_int_equal(ary_history_since(history).seq, story.since);
		ary_history_close(history);
		end_story(test);
	}
}

TEST(history_starts_after_an_archive_file_found_damaged_while_indexing_its_keys)
{
	struct store_test *test = *state;

	test->options.key_index_block_bytes = 2048;
	struct story story = tell_story(test);
	flip_in_line(test, &story, 1);
	(void)build_tables(test->store);
	assert_true(store_test_stats(test).history_since > 0);
	store_test_reopen(test);
	expect_missing(test, &story);
}
