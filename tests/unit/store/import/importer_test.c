/* SPDX-License-Identifier: MIT */
/* Promise: an import applies its lines, at any chunk size. An invalid line stops the import and
 * undoes nothing. After a Reset, the next Mark deletes exactly the keys that were not written
 * again. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/prefix_set.h"
#include "change/change.h"
#include "lib/store/files.h"
#include "lib/store/import.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "store/core/upload.h"

EACH(store_test_setup, store_test_teardown);

static unsigned random_state;

/* Takes in TEXT, which must be fine. */
static struct ary_importer_report take(struct store_test *test, struct ary_bytes text, size_t chunk)
{
	struct ary_importer_report report = import_run(test, text, chunk);
	if (report.error.status != ARY_OK)
		fail_msg("line %llu: %s", (unsigned long long)report.line, report.error.text);
	return report;
}

TEST(result_is_the_same_for_any_chunk_size)
{
	static const char text[] = "\xef\xbb\xbf{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"1\"}\r\n"
				   "\n"
				   "{\"cmd\":\"Set\",\"key\":\"b\",\"value\":\"2\"}\n"
				   "{\"cmd\":\"Rm\",\"key\":\"a\"}\n"
				   "{\"cmd\":\"Rm\",\"key\":\"never there\"}\n"
				   "{\"cmd\":\"Mark\"}\n"
				   "{\"cmd\":\"Set\",\"key\":\"c\",\"value\":\"3\"}";
	struct store_test *test = *state;

	store_test_open(test);
	for (size_t chunk = 1; chunk < sizeof(text); chunk += 1 + chunk / 8) {
		struct ary_importer_report report = take(test, ary_bytes_of(text), chunk);
		assert_int_equal(report.lines, 7);
		assert_int_equal(report.sets, 3);
		assert_int_equal(report.removes, 2);
		assert_int_equal(report.skipped, 2);
		assert_int_equal(report.applied, 5);
		assert_int_equal(report.seq, store_test_seq(test, "c"));
		store_test_expect(test, "a", NULL);
		store_test_expect(test, "b", "2");
		store_test_expect(test, "c", "3");
		store_test_remove(test, "b");
	}
	struct ary_importer_report report = take(test, ary_bytes_of(""), 1);
	assert_int_equal(report.lines, 0);
	assert_int_equal(report.seq, 0);
}

TEST(log_record_with_crlf_passes_its_checksum)
{
	struct store_test *test = *state;
	struct ary_buf line = {0};

	store_test_open(test);
	lines_set(&line, 5, -1, "key", "value");
	line.data[line.size - 1] = '\r';
	assert_true(ary_buf_append(&line, ary_bytes_of("\n")));
	for (size_t chunk = 1; chunk <= line.size; chunk++)
		assert_int_equal(take(test, ary_buf_view(&line), chunk).sets, 1);
	store_test_expect(test, "key", "value");
	/* Entity tags of the other store do not come back. */
	assert_true(store_test_seq(test, "key") > UINT64_C(1) << 31);
	ary_buf_release(&line);
}

TEST(invalid_line_stops_the_import_and_keeps_earlier_changes)
{
	struct store_test *test = *state;
	struct ary_buf line = {0};

	store_test_open(test);
	import_expect_refusal(test,
			      "{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"1\"}\n{\"cmd\":\"Set\"\n"
			      "{\"cmd\":\"Set\",\"key\":\"b\",\"value\":\"1\"}\n",
			      ARY_CORRUPT, 2, "JSON");
	store_test_expect(test, "a", "1");
	store_test_expect(test, "b", NULL);
	import_expect_refusal(test, "\n{\"cmd\":\"Set\",\"key\":\"a\",\"value\"", ARY_CORRUPT, 2,
			      "JSON");
	store_test_expect(test, "a", "1");
	import_expect_refusal(test,
			      "{\"cmd\":\"Set\",\"value\":\"\",\"key\":\"0123456789012345678901234"
			      "5678901234567890123456789012345678901234567890123456789012345"
			      "678901234567890\"}",
			      ARY_TOO_LARGE, 1, "--max-key-bytes");
	assert_true(ary_buf_append(&line, ary_bytes_of("\n")));
	lines_fill(&line, 'x', ARY_CHANGE_LINE_BYTES_MAX + 1);
	assert_true(ary_buf_append(&line, (struct ary_bytes){(const uint8_t *)"", 1}));
	import_expect_refusal(test, (const char *)line.data, ARY_TOO_LARGE, 2, "longer than");
	ary_buf_release(&line);
}

/* A line has the same preconditions and TTLs as a change of a batch. A line whose precondition
 * fails changes nothing, and the others are applied. */
TEST(failed_precondition_skips_only_its_own_line)
{
	struct store_test *test = *state;
	char text[1000];

	store_test_open(test);
	unsigned long long seq = store_test_set(test, "a", "old");
	store_test_set(test, "b", "old");
	snprintf(text, sizeof(text),
		 "{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"new\",\"if_seq\":%llu}\n"
		 "{\"cmd\":\"Set\",\"key\":\"b\",\"value\":\"new\",\"if_seq\":0}\n"
		 "{\"cmd\":\"Rm\",\"key\":\"b\",\"if_seq\":%llu}\n"
		 "{\"cmd\":\"Set\",\"key\":\"c\",\"value\":\"new\",\"if_seq\":0,\"ttl\":\"1h\"}\n",
		 seq, seq);
	struct ary_importer_report report = import_expect_ok(test, text);

	assert_int_equal(report.conflicts, 2);
	assert_int_equal(report.applied, 2);
	store_test_expect(test, "a", "new");
	store_test_expect(test, "b", "old");
	store_test_expect(test, "c", "new");
	assert_int_equal(store_test_stats(test).keys_with_expiry, 1);
}

/* What a failed write says is told as of its line, and later lines do no harm. */
TEST(failed_write_stops_the_import_and_names_its_line)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_set(test, "k", "v");
	store_test_close(test);
	test->options.disk_reserve_bytes = UINT64_MAX / 2;
	store_test_open(test);
	import_expect_refusal(test,
			      "{\"cmd\":\"Rm\",\"key\":\"k\"}\n{\"cmd\":\"Set\",\"key\":\"a\","
			      "\"value\":\"1\"}\n",
			      ARY_NO_SPACE, 2, "");
	store_test_expect(test, "k", NULL);
}

TEST(import_that_replaces_a_prefix_deletes_the_keys_that_it_did_not_set)
{
	struct store_test *test = *state;
	char key[16];

	store_test_open(test);
	/* More than one step of the removal. */
	store_test_fill(test, 2500);
	store_test_set(test, "other", "1");
	struct ary_importer_report report =
		take(test,
		     ary_bytes_of("{\"cmd\":\"Reset\",\"prefix\":\"k\"}\n"
				  "{\"cmd\":\"Set\",\"key\":\"k7\",\"value\":\"again\"}\n"
				  "{\"cmd\":\"Set\",\"key\":\"new\",\"value\":\"1\"}\n"
				  "{\"cmd\":\"Mark\"}\n"
				  "{\"cmd\":\"Set\",\"key\":\"k8\",\"value\":\"later\"}\n"
				  "{\"cmd\":\"Mark\"}"),
		     7);
	assert_int_equal(report.swept, 2499);
	assert_int_equal(report.removes, 0);
	for (int i = 0; i < 2500; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		store_test_expect(test, key, i == 7 ? "again" : i == 8 ? "later" : NULL);
	}
	store_test_expect(test, "other", "1");
	store_test_expect(test, "new", "1");
}

TEST(import_of_consecutive_reset_lines_deletes_keys_under_each_prefix)
{
	struct store_test *test = *state;

	store_test_open(test);
	for (const char *key = "abcd"; *key != '\0'; key++) {
		const char name[] = {*key, '\0'};
		(void)store_test_set(test, name, "old");
	}
	struct ary_importer_report report =
		take(test,
		     ary_bytes_of("{\"cmd\":\"Reset\",\"prefix\":\"d\"}\n"
				  "{\"cmd\":\"Reset\",\"prefix\":\"c\"}\n\n"
				  "{\"cmd\":\"Reset\",\n\"prefix\":\"a\"}\n"
				  "{\"cmd\":\"Mark\"}\n"),
		     SIZE_MAX);
	assert_int_equal(report.swept, 3);
	store_test_expect(test, "b", "old");
	store_test_expect(test, "d", NULL);
}

/* Appends COUNT Resets, the last one first, with another change after each GROUP of them. */
static void add_resets(struct ary_buf *out, int count, int group)
{
	static const char change[] = "{\"cmd\":\"Rm\",\"key\":\"-\"}\n";

	for (int i = count; i > 0; i--)
		assert_true(ary_buf_printf(out, "{\"cmd\":\"Reset\",\"prefix\":\"%05d\"}\n%s", i,
					   i % group == 0 ? change : ""));
	assert_true(ary_buf_append(out, ary_bytes_of("{\"cmd\":\"Mark\"}\n")));
}

TEST(import_of_too_many_consecutive_reset_lines_is_refused)
{
	enum { MANY = 20000, ROW_BYTES = 256 * 1024 };
	const size_t each = sizeof(struct ary_prefix) + 2 * strlen("00001");
	struct store_test *test = *state;
	struct ary_buf text = {0};
	char reset[200];

	store_test_open(test);
	/* A key may have 100 bytes. */
	snprintf(reset, sizeof(reset), "{\"cmd\":\"Reset\",\"prefix\":\"%0101d\"}\n", 0);
	import_expect_refusal(test, reset, ARY_TOO_LARGE, 1, "max-key-bytes");
	add_resets(&text, MANY, 1000);
	take(test, ary_buf_view(&text), SIZE_MAX);
	text.size = 0;
	add_resets(&text, MANY, MANY + 1);
	assert_true(ary_buf_append(&text, (struct ary_bytes){(const uint8_t *)"", 1}));
	import_expect_refusal(test, (const char *)text.data, ARY_TOO_LARGE, ROW_BYTES / each + 1,
			      "Resets");
	ary_buf_release(&text);
}

static bool allows_below_k(void *context, struct ary_bytes key)
{
	(void)context;
	return ary_bytes_start_with(key, ary_bytes_of("k/"));
}

TEST(keys_outside_the_permitted_prefix_are_denied)
{
	static const char *const texts[] = {
		("{\"cmd\":\"Set\",\"key\":\"k/a\",\"value\":\"1\"}\n"
		 "{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"1\"}\n"),
		"\n{\"cmd\":\"Rm\",\"key\":\"other\"}\n",
		"\n{\"cmd\":\"Reset\",\"prefix\":\"\"}\n",
	};
	struct store_test *test = *state;

	store_test_open(test);
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		const struct ary_importer_options options = {
			.store = test->store,
			.allows = allows_below_k,
			.key_bytes_max = 100,
			.value_bytes_max = test->options.value_bytes_max,
		};
		struct ary_importer_report report;
		struct ary_importer *importer;
		assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
		if (import_feed(importer, ary_bytes_of(texts[i]), SIZE_MAX) == ARY_IMPORTER_TAKEN)
			assert_int_equal(import_end(importer), ARY_IMPORTER_FAILED);
		ary_importer_report(importer, &report);
		ary_importer_close(importer);
		assert_int_equal(report.error.status, ARY_DENIED);
		assert_int_equal(report.line, 2);
	}
	store_test_expect(test, "k/a", "1");
}

static bool allows_all(void *context, struct ary_bytes key)
{
	const bool *is_allowed = context;

	(void)key;
	return *is_allowed;
}

TEST(import_that_replaces_a_prefix_deletes_nothing_if_its_permission_is_revoked_midway)
{
	struct store_test *test = *state;
	bool is_allowed = true;
	const struct ary_importer_options options = {
		.store = test->store,
		.allows = allows_all,
		.allows_context = &is_allowed,
		.key_bytes_max = 100,
	};
	struct ary_importer_report report;
	struct ary_importer *importer;

	store_test_open(test);
	store_test_set(test, "a", "1");
	assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
	assert_int_equal(import_feed(importer,
				     ary_bytes_of("{\"cmd\":\"Reset\",\"prefix\":\"\"}\n"), 100),
			 ARY_IMPORTER_TAKEN);
	is_allowed = false;
	assert_int_equal(import_feed(importer, ary_bytes_of("{\"cmd\":\"Mark\"}\n"), 100),
			 ARY_IMPORTER_FAILED);
	ary_importer_report(importer, &report);
	ary_importer_close(importer);
	assert_int_equal(report.error.status, ARY_DENIED);
	assert_int_equal(report.line, 2);
	store_test_expect(test, "a", "1");
}

TEST(import_that_replaces_a_prefix_keeps_a_key_written_concurrently)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_set(test, "a", "1");
	store_test_set(test, "b", "1");
	struct ary_importer *importer = import_open(test);
	assert_int_equal(import_feed(importer,
				     ary_bytes_of("{\"cmd\":\"Reset\",\"prefix\":\"\"}\n"), 100),
			 ARY_IMPORTER_TAKEN);
	store_test_set(test, "b", "2");
	/* The removal happens although nothing comes after the Mark. */
	assert_int_equal(import_feed(importer, ary_bytes_of("{\"cmd\":\"Mark\"}\n"), 100),
			 ARY_IMPORTER_TAKEN);
	/* The store takes this write after those of the importer. */
	store_test_set(test, "c", "1");
	store_test_expect(test, "a", NULL);
	store_test_expect(test, "b", "2");
	assert_int_equal(import_end(importer), ARY_IMPORTER_TAKEN);
	ary_importer_close(importer);
}

TEST(import_keeps_a_key_written_concurrently_between_two_reset_lines)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_set(test, "a1", "1");
	struct ary_importer *importer = import_open(test);
	assert_int_equal(import_feed(importer,
				     ary_bytes_of("{\"cmd\":\"Reset\",\"prefix\":\"a\"}\n"), 100),
			 ARY_IMPORTER_TAKEN);
	/* The importer applies a line when the next one begins. */
	assert_int_equal(import_feed(importer, ary_bytes_of("{"), 1), ARY_IMPORTER_TAKEN);
	store_test_set(test, "a2", "1");
	assert_int_equal(import_feed(importer,
				     ary_bytes_of("\"cmd\":\"Reset\",\"prefix\":\"b\"}\n"
						  "{\"cmd\":\"Mark\"}\n"),
				     100),
			 ARY_IMPORTER_TAKEN);
	assert_int_equal(import_end(importer), ARY_IMPORTER_TAKEN);
	ary_importer_close(importer);
	store_test_expect(test, "a1", NULL);
	store_test_expect(test, "a2", "1");
}

TEST(import_that_replaces_a_prefix_fails_and_deletes_no_key_without_its_end_marker)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_set(test, "a", "1");
	import_expect_refusal(
		test,
		"\n{\"cmd\":\"Reset\",\"prefix\":\"\"}\n{\"cmd\":\"Set\",\"key\":\"b\","
		"\"value\":\"1\"}\n",
		ARY_CORRUPT, 2, "Mark");
	store_test_expect(test, "a", "1");
	store_test_expect(test, "b", "1");
}

/* Appends a Set of SIZE bytes in one line. */
static void add_long(struct ary_buf *out, const char *key, size_t size)
{
	struct ary_buf value = {0};
	lines_fill(&value, 0xff, size);
	const struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = ary_bytes_of(key),
		.value = ary_buf_view(&value),
	};
	assert_true(ary_change_encode(&set, out));
	ary_buf_release(&value);
}

TEST(large_values_are_stored_in_parts)
{
	struct store_test *test = *state;
	struct ary_buf text = {0};

	/* Parts of another size than those that come. */
	test->options.part_bytes = 5;
	store_test_open(test);
	assert_int_equal(
		take(test,
		     ary_bytes_of(
			     "{\"cmd\":\"Part\",\"upload\":1,\"part\":0,\"value\":\"abcdefg\"}\n"
			     "{\"cmd\":\"Part\",\"upload\":2,\"part\":0,\"value\":\"left "
			     "behind\"}\n"
			     "{\"cmd\":\"Part\",\"upload\":1,\"part\":1,\"value\":\"hijklm\"}\n"
			     "{\"cmd\":\"Set\",\"key\":\"p\",\"parts\":"
			     "{\"upload\":1,\"count\":2,\"part_bytes\":7,\"size\":13}}\n"
			     "{\"cmd\":\"Set\",\"key\":\"after\",\"value\":\"1\"}\n"),
		     11)
			.applied,
		2);
	struct ary_value value;
	struct ary_bytes part;
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("p"), &value, NULL), ARY_OK);
	assert_int_equal(value.size, 13);
	assert_int_equal(ary_value_read(&value, 5, &part, NULL), ARY_OK);
	assert_true(ary_bytes_equal(part, ary_bytes_of("fghij")));
	ary_value_release(&value);
	store_test_close(test);
	test->options.part_bytes = 256 * 1024;
	store_test_open(test);
	add_long(&text, "long", 9000000);
	add_long(&text, "short", 100);
	assert_int_equal(take(test, ary_buf_view(&text), 30000).applied, 2);
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("long"), &value, NULL), ARY_OK);
	assert_int_equal(value.size, 9000000);
	assert_true(ary_value_is_large(&value));
	ary_value_release(&value);
	ary_buf_release(&text);
}

TEST(set_with_missing_parts_fails_unless_a_later_line_replaces_the_key)
{
	static const char lacking[] = "{\"cmd\":\"Part\",\"upload\":7,\"part\":2,\"value\":\"c\"}\n"
				      "{\"cmd\":\"Set\",\"key\":\"k\",\"parts\":"
				      "{\"upload\":7,\"count\":3,\"part_bytes\":1,\"size\":3}}\n";
	struct store_test *test = *state;
	char text[sizeof(lacking) + 64];

	store_test_open(test);
	store_test_set(test, "k", "old");
	import_expect_refusal(test, lacking, ARY_CORRUPT, 2, "Part lines");
	store_test_expect(test, "k", "old");
	/* Nor does the Mark after a Reset remove it. */
	snprintf(text, sizeof(text), "{\"cmd\":\"Reset\",\"prefix\":\"\"}\n%s{\"cmd\":\"Mark\"}",
		 lacking);
	import_expect_refusal(test, text, ARY_CORRUPT, 3, "Part lines");
	store_test_expect(test, "k", "old");
	snprintf(text, sizeof(text), "%s{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"new\"}",
		 lacking);
	take(test, ary_bytes_of(text), 50);
	store_test_expect(test, "k", "new");
}

/* The whole log of a store with odd contents is taken in: the result is the same. */
TEST(importing_a_log_reproduces_its_store)
{
	struct store_test *test = *state;
	char key[16];
	char value[32];

	random_state = 5;
	test->options.queue_bytes_max = 4096;
	store_test_open(test);
	for (int i = 0; i < 6000; i++) {
		snprintf(key, sizeof(key), "k%d", rand_r(&random_state) % 500);
		snprintf(value, sizeof(value), "%d", i);
		(void)store_test_write(test, key, rand_r(&random_state) % 4 > 0 ? value : NULL);
	}
	store_test_close(test);
	struct ary_buf log = file_read(test->path, "0.log");
	store_test_open(test);
	char values[500][32] = {""};
	for (int i = 0; i < 500; i++) {
		struct ary_value got;
		snprintf(key, sizeof(key), "k%d", i);
		if (ary_store_get(test->store, ary_bytes_of(key), &got, NULL) != ARY_OK)
			continue;
		memcpy(values[i], got.value.data, got.value.size);
		ary_value_release(&got);
	}
	store_test_close(test);
	store_erase(test->path);
	test->options.create = true;
	store_test_open(test);
	take(test, ary_buf_view(&log), 1 + (size_t)(rand_r(&random_state) % 100000));
	for (int i = 0; i < 500; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		store_test_expect(test, key, values[i][0] != '\0' ? values[i] : NULL);
	}
	ary_buf_release(&log);
}

/* An importer that is closed early still completes the writes that it has begun, and frees all
 * memory. */
TEST(submitted_writes_still_commit_after_the_importer_is_closed)
{
	struct store_test *test = *state;
	struct ary_budget budget;
	struct ary_buf text = {0};

	ary_budget_init(&budget, 64 * 1024 * 1024);
	store_test_open(test);
	struct ary_importer_options options = {
		.store = test->store,
		.budget = &budget,
		.key_bytes_max = 100,
		.value_bytes_max = test->options.value_bytes_max,
	};
	struct ary_importer *importer;
	add_long(&text, "large", 3000000);
	for (int i = 0; i < 1000; i++)
		assert_true(ary_buf_printf(&text,
					   "{\"cmd\":\"Set\",\"key\":\"k%d\","
					   "\"value\":\"k%d\"}\n",
					   i, i));
	assert_true(ary_buf_append(&text, ary_bytes_of("{\"cmd\":\"Part\",\"upload\":1,"
						       "\"part\":0,\"value\":\"a\"}\n{\"cmd\"")));
	for (int i = 0; i < 5; i++) {
		assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
		assert_true(ary_budget_used(&budget) > 0);
		assert_int_equal(import_feed(importer, ary_buf_view(&text), SIZE_MAX),
				 ARY_IMPORTER_TAKEN);
		ary_importer_close(importer);
	}
	store_test_expect(test, "k0", "k0");
	store_test_close(test);
	assert_int_equal(ary_budget_used(&budget), 0);
	store_test_open(test);
	store_test_expect_filled(test, 1000);
	/* Too little memory is told before anything is taken. */
	ary_budget_init(&budget, 1024);
	options.store = test->store;
	importer = NULL;
	assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_BUSY);
	assert_null(importer);
	ary_buf_release(&text);
}

static void hold_write(void *context, struct ary_write *write)
{
	*(struct ary_write **)context = write;
}

TEST(abandoned_uploads_behind_a_slow_write_cause_backpressure)
{
	struct store_test *test = *state;
	struct ary_write *held = NULL;
	struct ary_buf text = {0};
	struct ary_importer *importer;

	store_test_open(test);
	const struct ary_importer_options options = {
		.store = test->store,
		.submit = hold_write,
		.submit_context = &held,
		.key_bytes_max = 100,
		.value_bytes_max = 100,
	};
	assert_true(ary_buf_printf(&text, "{\"cmd\":\"Rm\",\"key\":\"a\"}\n"));
	for (int i = 0; i < 1000; i++)
		assert_true(ary_buf_printf(&text, "{\"cmd\":\"Part\",\"upload\":1,\"part\":0,"
						  "\"value\":\"v\"}\n"));
	struct ary_bytes rest = ary_buf_view(&text);
	assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
	assert_int_equal(ary_importer_push(importer, &rest), ARY_IMPORTER_FULL);
	ary_store_submit(test->store, held);
	assert_int_equal(import_feed(importer, rest, SIZE_MAX), ARY_IMPORTER_TAKEN);
	assert_int_equal(import_end(importer), ARY_IMPORTER_TAKEN);
	ary_importer_close(importer);
	ary_buf_release(&text);
}

TEST_WITH(dry_run_without_a_store_validates_lines_and_applies_none, NULL, NULL)
{
	struct store_test test = {.options = {.value_bytes_max = 2}};

	struct ary_importer_report report =
		take(&test,
		     ary_bytes_of("{\"cmd\":\"Reset\",\"prefix\":\"\"}\n"
				  "{\"cmd\":\"Part\",\"upload\":1,\"part\":0,\"value\":\"ab\"}\n"
				  "{\"cmd\":\"Set\",\"key\":\"p\",\"parts\":"
				  "{\"upload\":1,\"count\":1,\"part_bytes\":2,\"size\":2}}\n"
				  "{\"cmd\":\"Mark\"}\n"),
		     3);
	assert_int_equal(report.sets, 1);
	assert_int_equal(report.applied, 0);
	import_expect_refusal(&test, "{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"abc\"}\n",
			      ARY_TOO_LARGE, 1, "--max-value-bytes");
	import_expect_refusal(&test, "{\"cmd\":\"Reset\",\"prefix\":\"\"}\n", ARY_CORRUPT, 1,
			      "Mark");
}
