/* SPDX-License-Identifier: MIT */
/* Promise: the gap before a Jump hides no loss. If the line before a Jump, the Jump itself or the
 * line after it is missing, the store does not open, and a salvage lists that loss. An intact gap
 * is not a loss. */
/* Tier: tsan_soak */
#include <string.h>

#include "base/diag.h"
#include "lib/cluster/node.h"
#include "lib/store/files.h"
#include "lib/test.h"
#include "store/salvage/salvage.h"

GROUP(test_print_errors_only, NULL);

static struct node node;
static uint64_t before;	     /* the seq of the record before the Jump */
static uint64_t after;	     /* the seq of the record after the Jump */
static struct ary_loss loss; /* the first one */
static size_t loss_count;

/* Makes a closed store whose log has the keys first and before, a Jump, and the keys after and
 * last. */
static int setup(void **state)
{
	(void)state;
	node_begin(&node);
	node.may_jump = true;
	node_open(&node);
	node_become_leader(&node, 2);
	store_test_set(&node.test, "first", "first");
	before = store_test_set(&node.test, "before", "before");
	assert_int_equal(node_try_restore(&node, "after", 1000), ARY_OK);
	after = store_test_seq(&node.test, "after");
	store_test_set(&node.test, "last", "last");
	store_test_close(&node.test);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&node);
	return 0;
}

EACH(setup, teardown);

/* Returns the line of LOG that has TEXT, borrowed. */
static struct ary_bytes find_line(const struct ary_buf *log, const char *text)
{
	const uint8_t *at = memmem(log->data, log->size, text, strlen(text));

	assert_non_null(at);
	const uint8_t *start = (const uint8_t *)memrchr(log->data, '\n', (size_t)(at - log->data)) +
			       1;
	const uint8_t *end = memchr(at, '\n', log->size - (size_t)(at - log->data));
	return (struct ary_bytes){start, (size_t)(end - start) + 1};
}

/* Takes the line with TEXT out of the log. Only the next entry is left to show that: the later
 * Marks and WATERMARK are removed, too. */
static void lose_line(const char *text)
{
	struct ary_buf log = file_read(node.test.path, "0.log");
	struct ary_buf left = {0};
	const struct ary_bytes lost = find_line(&log, text);
	const struct ary_bytes all = ary_buf_view(&log);

	for (uint64_t i = 0; i < line_count(all); i++) {
		const struct ary_bytes line = {all.data + line_start(all, i),
					       line_start(all, i + 1) - line_start(all, i)};

		if (line.data < lost.data ||
		    (line.data > lost.data && memmem(line.data, line.size, "\"Mark\"", 6) == NULL))
			assert_true(ary_buf_append(&left, line));
	}
	file_write(node.test.path, "0.log", ary_buf_view(&left));
	file_remove(node.test.path, "../WATERMARK");
	ary_buf_release(&left);
	ary_buf_release(&log);
}

static void note_loss(void *context, const struct ary_loss *found)
{
	(void)context;
	if (loss_count++ == 0)
		loss = *found;
}

/* Salvages the store, and opens the new one as a single node. It must have all keys but LOST. */
static void salvage(const char *lost)
{
	static const char *const keys[] = {"first", "before", "after", "last"};
	char path[TMPDIR_PATH_BYTES];
	const struct ary_salvage_options options = {
		.env = node.test.options.env,
		.path = node.test.path,
		.new_path = tmpdir_join(&node.test.tmpdir, "new", path),
		.rotate_bytes = node.test.options.rotate_bytes,
		.lost = note_loss,
	};
	struct ary_salvage_report report;

	loss_count = 0;
	assert_int_equal(ary_salvage_store(&options, &report, NULL), ARY_OK);
	memcpy(node.test.path, path, sizeof(path));
	node.test.options.replicator = NULL;
	node.test.options.members = NULL;
	store_test_open(&node.test);
	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
		store_test_expect(&node.test, keys[i], strcmp(keys[i], lost) == 0 ? NULL : keys[i]);
	assert_true(store_test_set(&node.test, "new", "1") > after + 1);
}

/* Expects that the store is refused, and that its salvage lists one gap between the seqs LOW and
 * HIGH. */
static void expect_gap(const char *lost, uint64_t low, uint64_t high)
{
	struct ary_verify_report report;

	assert_int_equal(node_try_open(&node), ARY_CORRUPT);
	assert_int_equal(store_test_verify(&node.test, &report, NULL), ARY_OK);
	assert_int_equal(report.bad_segments, 1);
	assert_non_null(strstr(report.first.text, "lines are missing"));
	salvage(lost);
	assert_int_equal(loss_count, 1);
	assert_true(loss.is_gap);
	assert_int_equal(loss.seq_after, low);
	assert_int_equal(loss.seq_before, high);
}

TEST(salvage_reports_no_loss_for_a_deliberate_revision_jump)
{
	node_open(&node);
	store_test_close(&node.test);
	salvage("");
	assert_int_equal(loss_count, 0);
}

TEST(salvage_reports_a_lost_record_just_before_a_deliberate_revision_jump)
{
	lose_line("\"key\":\"before\"");
	expect_gap("before", before - 1, before + 1);
}

TEST(salvage_reports_a_revision_jump_as_a_loss_if_the_record_that_declares_it_is_lost)
{
	lose_line("\"Jump\"");
	expect_gap("", before, after);
}

TEST(salvage_reports_a_lost_record_just_after_a_deliberate_revision_jump)
{
	lose_line("\"key\":\"after\"");
	expect_gap("after", after - 1, after + 1);
}

/* The damaged bytes had no record: the Jump says which record it follows. */
TEST(salvage_reports_no_loss_for_a_damaged_dataless_record_before_a_revision_jump)
{
	struct ary_buf log = file_read(node.test.path, "0.log");
	const struct ary_bytes jump = find_line(&log, "\"Jump\"");
	const struct ary_bytes set = find_line(&log, "\"key\":\"before\"");

	assert_true(set.data + set.size < jump.data);
	file_flip(node.test.path, "0.log", (uint64_t)(set.data + set.size - log.data) + 3, 1);
	ary_buf_release(&log);
	assert_int_equal(node_try_open(&node), ARY_CORRUPT);
	salvage("");
	assert_int_equal(loss_count, 0);
}
