/* SPDX-License-Identifier: MIT */
/* Promise: a change that comes after a newer one of the same store is refused. Inputs that follow
 * one another, come twice or are of different stores are taken. If a change fails, all before it
 * happen, and none after it. */
/* Tier: tsan_soak */
#include <errno.h>
#include <inttypes.h>

#include "lib/store/import.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "store/commit/commit.h"

EACH(store_test_setup, store_test_teardown);

/* Appends a Set of KEY to the seq as its value, and a Mark of STORE (0: not stated). A seq is also
 * its time. */
static void set(struct ary_buf *out, uint64_t seq, const char *key)
{
	lines_sealf(out,
		    "{\"seq\":%" PRIu64 ",\"time\":%" PRIu64 ",\"cmd\":\"Set\",\"key\":\"%s\","
		    "\"value\":\"%" PRIu64 "\"",
		    seq, seq, key, seq);
}

static void mark(struct ary_buf *out, uint64_t seq, unsigned store)
{
	if (store > 0)
		lines_sealf(out,
			    "{\"seq\":%" PRIu64 ",\"time\":%" PRIu64 ",\"cmd\":\"Mark\","
			    "\"store\":%u",
			    seq, seq, store);
	else
		lines_sealf(out, "{\"seq\":%" PRIu64 ",\"time\":%" PRIu64 ",\"cmd\":\"Mark\"", seq,
			    seq);
}

/* Takes TEXT, which is then empty. LINE 0: it must be fine; otherwise that line is refused. */
static void expect(struct store_test *test, struct ary_buf *text, uint64_t line)
{
	struct ary_importer_report report = import_run(test, ary_buf_view(text), 1000);

	if (report.line != line)
		fail_msg("line %" PRIu64 " instead of %" PRIu64 ": %s", report.line, line,
			 report.error.text);
	assert_int_equal(report.error.status, line > 0 ? ARY_INVALID : ARY_OK);
	text->size = 0;
}

static void add(struct ary_buf *out, const char *line)
{
	assert_true(ary_buf_append(out, ary_bytes_of(line)));
}

TEST(decreasing_revision_within_a_feed_is_refused)
{
	struct store_test *test = *state;
	struct ary_buf text = {0};

	store_test_open(test);
	set(&text, 5, "a");
	set(&text, 5, "a");
	set(&text, 9, "b");
	set(&text, 7, "b");
	mark(&text, 9, 0);
	expect(test, &text, 4);
	store_test_expect(test, "b", "9");
	/* What people write has no numbers. */
	set(&text, 5, "a");
	add(&text, "{\"cmd\":\"Rm\",\"key\":\"b\"}\n");
	set(&text, 4, "a");
	expect(test, &text, 3);
	ary_buf_release(&text);
}

TEST(import_accepts_a_lower_revision_after_a_blank_reset_progress_mark_or_header_line)
{
	struct store_test *test = *state;
	struct ary_buf text = {0};

	store_test_open(test);
	set(&text, 9, "a");
	add(&text, "\n");
	set(&text, 8, "a");
	add(&text, "{\"cmd\":\"Reset\",\"prefix\":\"a\"}\n");
	set(&text, 7, "a");
	mark(&text, 9, 0);
	set(&text, 6, "a");
	lines_sealf(&text, "{\"seq\":1,\"time\":1,\"cmd\":\"Log\",\"version\":1,\"log\":0,"
			   "\"durability\":\"always\"");
	set(&text, 5, "a");
	expect(test, &text, 0);
	store_test_expect(test, "a", "5");
	ary_buf_release(&text);
}

TEST(import_refuses_an_older_export_after_a_newer_one_of_the_same_store)
{
	struct store_test *test = *state;
	struct ary_buf text = {0};

	store_test_open(test);
	set(&text, 11, "a");
	mark(&text, 20, 1);
	set(&text, 5, "a");
	mark(&text, 10, 1);
	expect(test, &text, 4);
	/* In an input of its own, it may still go on. */
	for (int last = 10; last <= 30; last += 10) {
		set(&text, 11, "a");
		mark(&text, 20, 1);
		add(&text, "\n");
		set(&text, 5, "a");
		mark(&text, 10, 1);
		set(&text, 10, "a");
		mark(&text, (uint64_t)last, 1);
		expect(test, &text, last < 20 ? 7 : 0);
	}
	ary_buf_release(&text);
}

TEST(import_accepts_lower_revisions_from_a_different_source_store)
{
	struct store_test *test = *state;
	struct ary_buf text = {0};

	store_test_open(test);
	/* More than are remembered. */
	for (unsigned store = 1; store < 30; store++) {
		for (int i = 0; i < 2; i++) {
			set(&text, 100 - store, "a");
			mark(&text, 100 - store, store);
		}
	}
	/* Older versions do not say which store it is. */
	set(&text, 2, "a");
	mark(&text, 3, 0);
	/* The store was replaced by an older copy. */
	add(&text, "{\"cmd\":\"Reset\",\"prefix\":\"a\"}\n");
	set(&text, 1, "a");
	mark(&text, 2, 29);
	expect(test, &text, 0);
	store_test_expect(test, "a", "1");
	ary_buf_release(&text);
}

/* A Mark is the last line of a backup, unless somebody has sorted it. */
TEST(change_older_than_the_preceding_progress_mark_is_refused)
{
	struct store_test *test = *state;
	struct ary_buf text = {0};

	store_test_open(test);
	set(&text, 10, "a");
	mark(&text, 10, 1);
	set(&text, 9, "a");
	expect(test, &text, 3);
	ary_buf_release(&text);
}

/* A live copy has many Marks, and empty lines while nothing happens. */
TEST(long_feed_with_many_progress_marks_and_blank_lines_is_accepted)
{
	struct store_test *test = *state;
	struct ary_buf text = {0};

	store_test_open(test);
	for (unsigned i = 1; i < 1000; i++) {
		set(&text, 3 * i, "a");
		if (i % 3 > 0)
			mark(&text, 3 * i + i % 2, 1);
		if (i % 7 == 0)
			add(&text, "\n");
	}
	expect(test, &text, 0);
	ary_buf_release(&text);
}

/* A value may have got another name, and the disk has no space for it there. */
TEST(import_applies_no_line_after_a_failed_write)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_set(test, "old", "v");
	store_test_close(test);
	test->options.disk_reserve_bytes = UINT64_MAX / 2;
	store_test_open(test);
	import_expect_refusal(test,
			      "{\"cmd\":\"Rm\",\"key\":\"-\"}\n"
			      "{\"cmd\":\"Set\",\"key\":\"new\",\"value\":\"v\"}\n"
			      "{\"cmd\":\"Rm\",\"key\":\"old\"}\n",
			      ARY_NO_SPACE, 2, "");
	store_test_expect(test, "old", "v");
}

/* Lines whose writes all wait at once. */
struct waiting {
	struct ary_importer *importer;
	const char *text;
};

/* Job: nothing is committed meanwhile. */
static void take_lines(struct ary_store *store, struct ary_job *job)
{
	const struct waiting *waiting = job->context;
	struct ary_bytes text = ary_bytes_of(waiting->text);

	(void)store;
	assert_int_equal(ary_importer_push(waiting->importer, &text), ARY_IMPORTER_TAKEN);
}

/* Gives TEXT, whose line LINE must fail with STATUS, to IMPORTER (taken). */
static void refuse_waiting(const struct store_test *test, struct ary_importer *importer,
			   const char *text, enum ary_status status, uint64_t line)
{
	struct waiting waiting = {.importer = importer, .text = text};
	struct ary_job job = {.run = take_lines, .context = &waiting};
	struct ary_importer_report report;

	ary_commit_run_job(test->store, &job);
	assert_int_equal(import_end(importer), ARY_IMPORTER_FAILED);
	ary_importer_report(importer, &report);
	ary_importer_close(importer);
	if (report.error.status != status || report.line != line)
		fail_msg("line %" PRIu64 ": %s", report.line, report.error.text);
}

/* Submits as a server that begins to stop when the key "late" comes. */
static void submit(void *context, struct ary_write *write)
{
	struct store_test *test = context;

	if (!ary_bytes_equal(write->key, ary_bytes_of("late"))) {
		ary_store_submit(test->store, write);
		return;
	}
	write->status = ary_fail(&write->error, ARY_SHUTDOWN, "the server is shutting down");
	write->done(write);
}

TEST(changes_queued_before_a_refused_change_are_applied)
{
	struct store_test *test = *state;
	struct ary_importer *importer;

	store_test_open(test);
	const struct ary_importer_options options = {
		.store = test->store,
		.submit = submit,
		.submit_context = test,
		.key_bytes_max = 100,
		.value_bytes_max = 100,
	};
	assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
	refuse_waiting(test, importer,
		       "{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"1\"}\n"
		       "{\"cmd\":\"Set\",\"key\":\"b\",\"value\":\"2\"}\n"
		       "{\"cmd\":\"Set\",\"key\":\"late\",\"value\":\"3\"}\n",
		       ARY_SHUTDOWN, 3);
	store_test_expect(test, "a", "1");
	store_test_expect(test, "b", "2");
}

/* On a full disk, the store tries a group again without its Expire records. */
TEST(retried_group_commit_stops_at_the_same_failed_change)
{
	enum { NOW_MS = 10000000, BEFORE_MS = 1000000 };
	struct store_test *test = *state;

	fault_env_set_wall_ms(test->faults, BEFORE_MS);
	store_test_open(test);
	store_test_set(test, "a", "1");
	store_test_set(test, "b", "2");
	store_test_set(test, "c", "3");
	store_test_set_until(test, "short", NOW_MS + 10);
	store_test_close(test);
	test->options.disk_reserve_bytes = UINT64_MAX / 2;
	store_test_open(test);
	/* After the first group, Expire records wait for writes, but only for a moment. */
	store_test_remove(test, "c");
	fault_env_hold_clock(test->faults, true);
	fault_env_set_wall_ms(test->faults, NOW_MS + 10);
	fault_env_fail(test->faults,
		       (struct fault){.kind = FAULT_FILE_WRITE, .nth = 1, .os_errno = ENOSPC});
	refuse_waiting(test, import_open(test),
		       "{\"cmd\":\"Rm\",\"key\":\"a\"}\n"
		       "{\"cmd\":\"Set\",\"key\":\"new\",\"value\":\"v\"}\n"
		       "{\"cmd\":\"Rm\",\"key\":\"b\"}\n",
		       ARY_NO_SPACE, 2);
	assert_int_equal(fault_env_fired(test->faults), 1);
	store_test_expect(test, "a", NULL);
	store_test_expect(test, "b", "2");
}
