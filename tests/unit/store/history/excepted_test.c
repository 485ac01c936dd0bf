/* SPDX-License-Identifier: MIT */
/* Promise: the archive gets no line of an excepted prefix, and no Part of an abandoned upload. That
 * costs other keys no history. Each answer is right or FORGOTTEN, also after the option has
 * changed. ARYAVARTH_SEED repeats a run. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/settings.h"
#include "lib/store/fixture.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "store/archive/retention.h"
#include "store/archive/horizons.h"
#include "store/datadir/except_list.h"
#include "store/history/undo.h"

#define GONE "(forgotten)"
#define NONE "(none)"

static uint64_t now_ms;

/* Returns the time before the step. */
static uint64_t tick(struct store_test *test)
{
	fault_env_set_wall_ms(test->faults, ++now_ms);
	return now_ms - 1;
}

static int setup(void **state)
{
	int code = store_test_setup(state);
	struct store_test *test = *state;

	test->options.durability = ARY_DURABILITY_NEVER;
	test->options.history_except = "busy/";
	test->options.tombstone_ms = 0;
	test->options.part_bytes = 64;
	test->options.rotate_bytes = 1500;
	test->options.merge_bytes_max = 1500;
	fault_env_hold_clock(test->faults, true);
	now_ms = UINT64_C(1800000000000);
	tick(test);
	store_test_open(test);
	return code;
}

static void reopen_with(struct store_test *test, const char *list)
{
	test->options.history_except = list;
	store_test_reopen(test);
}

static struct ary_point_in_time revision(uint64_t seq)
{
	return (struct ary_point_in_time){.is_seq = true, .number = seq};
}

static struct ary_point_in_time instant(uint64_t time_ms)
{
	return (struct ary_point_in_time){.number = time_ms};
}

/* Returns the value of KEY at WHEN, "" for a large one, NONE or GONE. */
static const char *get(struct store_test *test, const char *key, struct ary_point_in_time when)
{
	static char text[64];
	struct ary_history *history;
	struct ary_history_point at;
	struct ary_value value;

	assert_int_equal(ary_history_open(test->store, NULL, &history, NULL), ARY_OK);
	enum ary_status status = ary_history_resolve(history, &when, &at, NULL);
	if (status == ARY_OK)
		status = ary_history_get(history, ary_bytes_of(key), &at, &value, NULL);
	ary_history_close(history);
	if (status != ARY_OK) {
		assert_true(status == ARY_NOT_FOUND || status == ARY_FORGOTTEN);
		return status == ARY_NOT_FOUND ? NONE : GONE;
	}
	text[0] = '\0';
	if (!ary_value_is_large(&value))
		snprintf(text, sizeof(text), "%.*s", (int)value.value.size, value.value.data);
	ary_value_release(&value);
	return text;
}

/* Returns the lines of an undo or export, or GONE. Calls MEANWHILE (may be NULL) after the open. */
static const char *lines(struct store_test *test, struct ary_history_changes_options options,
			 void (*meanwhile)(struct store_test *))
{
	static char text[2048];
	struct ary_history_changes *changes = NULL;
	struct ary_history *history;
	struct ary_buf out = {0};
	bool is_end = false;

	assert_int_equal(ary_history_open(test->store, NULL, &history, NULL), ARY_OK);
	enum ary_status status = ary_history_changes_open(history, &options, &changes, NULL);
	if (meanwhile != NULL)
		meanwhile(test);
	while (status == ARY_OK && !is_end)
		status = ary_history_changes_next(changes, &out, &is_end, NULL);
	ary_history_changes_close(changes);
	ary_history_close(history);
	if (status == ARY_OK)
		snprintf(text, sizeof(text), "%.*s", (int)out.size, out.data);
	assert_true(status == ARY_OK || status == ARY_FORGOTTEN);
	ary_buf_release(&out);
	return status == ARY_OK ? text : GONE;
}

static void overwrite_busy(struct store_test *test)
{
	tick(test);
	store_test_set(test, "busy/k", "last");
	store_test_compact(test);
}

static void remove_busy(struct store_test *test)
{
	store_test_remove(test, "busy/k");
	tick(test);
	store_test_compact(test);
}

static void expect_empty_archive(struct store_test *test)
{
	assert_int_equal(store_test_stats(test).history_bytes, 0);
	assert_int_equal(store_test_stats(test).history_since, 0);
}

TEST_WITH(records_of_a_prefix_excluded_from_history_are_not_archived, setup, store_test_teardown)
{
	struct store_test *test = *state;

	for (uint32_t round = 0; round < 4; round++) {
		large_set(test->store, "busy/k", round, 2000);
		test->options.history_bytes_max = round / 2;
		store_test_reopen(test);
		large_set(test->store, "busy/k", round, 2000);
		store_test_set(test, "busy/k", "small");
		remove_busy(test);
		expect_empty_archive(test);
	}
}

TEST_WITH(upload_that_is_abandoned_or_under_a_no_history_prefix_is_not_archived, setup,
	  store_test_teardown)
{
	struct store_test *test = *state;
	struct ary_upload *upload = large_begin(test->store);

	assert_int_equal(large_parts(test->store, upload, 1, 640), ARY_OK);
	store_test_fill(test, 100);
	assert_int_equal(large_name(test->store, upload, "busy/k"), ARY_OK);
	ary_upload_close(upload);
	overwrite_busy(test);
	expect_empty_archive(test);

	reopen_with(test, NULL);
	upload = large_begin(test->store);
	assert_int_equal(large_parts(test->store, upload, 1, 6400), ARY_OK);
	ary_upload_close(upload);
	store_test_set(test, "new", "1");
	store_test_compact(test);
	assert_int_equal(store_test_stats(test).stale_bytes, 0);
	expect_empty_archive(test);
}

TEST_WITH(large_value_read_during_compaction_stays_complete_in_history, setup, store_test_teardown)
{
	struct store_test *test = *state;
	uint64_t seq = large_set(test->store, "quiet", 1, 640);
	struct ary_value reader;

	assert_int_equal(ary_store_get(test->store, ary_bytes_of("quiet"), &reader, NULL), ARY_OK);
	store_test_set(test, "quiet", "2");
	store_test_compact(test);
	ary_value_release(&reader);
	store_test_reopen(test);
	store_test_compact(test);

	struct ary_point_in_time when = revision(seq);
	struct ary_history *history;
	struct ary_history_point at;
	struct ary_value old;

	assert_int_equal(ary_history_open(test->store, NULL, &history, NULL), ARY_OK);
	assert_int_equal(ary_history_resolve(history, &when, &at, NULL), ARY_OK);
	assert_int_equal(ary_history_get(history, ary_bytes_of("quiet"), &at, &old, NULL), ARY_OK);
	assert_null(large_check(&old, 1, 640, 0));
	ary_value_release(&old);
	ary_history_close(history);
}

TEST_WITH(undo_and_export_skip_a_prefix_excluded_from_history_and_are_marked_partial, setup,
	  store_test_teardown)
{
	struct store_test *test = *state;

	store_test_set(test, "quiet", "old");
	store_test_set(test, "busy/same", "1");
	uint64_t seq = store_test_set(test, "busy/k", "1");
	store_test_set(test, "quiet", "new");
	overwrite_busy(test);
	uint64_t since_ms = tick(test);
	reopen_with(test, NULL);
	store_test_set(test, "busy/k", "3");
	store_test_compact(test);
	store_test_reopen(test);
	for (int i = 0; i < 2; i++) {
		struct ary_history_changes_options options = {.when = revision(seq),
							      .kind = i ? ARY_HISTORY_UNDO
									: ARY_HISTORY_EXPORT};
		const char *text = lines(test, options, NULL);

		assert_non_null(strstr(text, "\"old\""));
		assert_non_null(strstr(text, "\"partial\":true"));
		assert_null(strstr(text, "busy/"));
		options.keys.prefix = ary_bytes_of("q");
		assert_null(strstr(lines(test, options, NULL), "partial"));
		options.keys.prefix = ary_bytes_of("busy/k");
		assert_string_equal(lines(test, options, NULL), GONE);
		options.when = instant(since_ms);
		assert_non_null(strstr(lines(test, options, NULL), "\"last\""));
	}
	/* A node that has copied the segments has the horizons, but no archive. */
	store_test_close(test);
	assert_int_equal(ary_archive_remove(test->options.env, test->path, NULL), ARY_OK);
	store_test_open(test);
	assert_string_equal(get(test, "quiet", revision(seq)), GONE);
	assert_string_equal(get(test, "busy/k", revision(seq)), GONE);
}

TEST_WITH(export_racing_a_compaction_has_the_key_of_a_no_history_prefix_or_fails, setup,
	  store_test_teardown)
{
	struct store_test *test = *state;
	struct ary_history_changes_options options = {
		.when = revision(store_test_set(test, "busy/k", "first"))};

	assert_non_null(strstr(lines(test, options, overwrite_busy), "first"));
	options.when = revision(store_test_set(test, "busy/k", "second"));
	assert_string_equal(lines(test, options, remove_busy), GONE);
}

TEST_WITH(read_at_a_revision_omitted_from_history_is_refused_if_the_value_is_ambiguous, setup,
	  store_test_teardown)
{
	struct store_test *test = *state;
	struct ary_write second = {.op = ARY_WRITE_SET,
				   .key = ary_bytes_of("quiet"),
				   .value = ary_bytes_of("new")};
	struct ary_write first = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of("busy/k"),
				  .is_batch = true,
				  .batch_next = &second};
	uint64_t before = store_test_set(test, "quiet", "old");

	assert_int_equal(ary_store_write(test->store, &first), ARY_OK);
	store_test_set_until(test, "ttl", now_ms + 1);
	uint64_t seq = store_test_set(test, "busy/k", "2");
	overwrite_busy(test);
	store_test_reopen(test);
	assert_string_equal(get(test, "quiet", revision(before)), "old");
	assert_string_equal(get(test, "quiet", revision(first.seq)), GONE);
	assert_string_equal(get(test, "quiet", revision(seq)), "new");
	assert_string_equal(get(test, "ttl", revision(seq)), GONE);
}

TEST_WITH(read_before_a_transaction_works_if_its_first_change_was_omitted, setup,
	  store_test_teardown)
{
	struct store_test *test = *state;
	struct ary_write second = {.op = ARY_WRITE_SET,
				   .key = ary_bytes_of("quiet"),
				   .value = ary_bytes_of("new")};
	struct ary_write first = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of("busy/k"),
				  .is_batch = true,
				  .batch_next = &second};

	store_test_set(test, "quiet", "old");
	assert_int_equal(ary_store_write(test->store, &first), ARY_OK);
	overwrite_busy(test);
	struct ary_point_in_time before = revision(second.seq);
	before.is_before = true;
	assert_string_equal(get(test, "quiet", before), "old");
	assert_string_equal(get(test, "busy/k", before), GONE);
}

TEST_WITH(read_at_a_time_before_a_restore_into_a_no_history_prefix_is_refused, setup,
	  store_test_teardown)
{
	struct store_test *test = *state;
	struct ary_write restore = {.op = ARY_WRITE_SET,
				    .key = ary_bytes_of("busy/k"),
				    .source_seq = 1000};
	uint64_t seq = store_test_set(test, "quiet", "old");

	for (int i = 0; i < 20; i++)
		seq = store_test_set(test, "busy/k", "1");
	uint64_t before_ms = tick(test);
	assert_int_equal(ary_store_write(test->store, &restore), ARY_OK);
	uint64_t after_ms = tick(test);
	store_test_set(test, "quiet", "new");
	overwrite_busy(test);
	store_test_reopen(test);
	assert_string_equal(get(test, "quiet", instant(before_ms)), GONE);
	assert_string_equal(get(test, "quiet", instant(after_ms)), "old");
	assert_string_equal(get(test, "quiet", revision(seq)), "old");
	assert_string_equal(get(test, "quiet", revision(1800000000)), GONE);
}

TEST_WITH(repeatedly_changing_a_maximal_list_of_no_history_prefixes_drops_the_oldest_history, setup,
	  store_test_teardown)
{
	static char list[ARY_EXCEPT_LIST_BYTES_MAX + 2];
	struct store_test *test = *state;
	char keys[4][ARY_EXCEPT_LIST_BYTES_MAX + 1] = {""};
	uint64_t seqs[4];

	for (int i = 0; i < 4; i++) {
		memset(keys[i], '"', ARY_EXCEPT_LIST_BYTES_MAX);
		keys[i][0] = "ab\xff"
			     "c"[i];
		reopen_with(test, keys[i]);
		assert_int_equal(store_test_stats(test).history_since, 0);
		seqs[i] = store_test_set(test, keys[i], "1");
		store_test_set(test, keys[i], "2");
		store_test_compact(test);
	}
	for (int i = 0; i < 4; i++) {
		assert_in_range(store_test_stats(test).history_since, seqs[0] + 1, seqs[1] - 1);
		assert_string_equal(get(test, keys[i], revision(seqs[i])), GONE);
		reopen_with(test, NULL);
	}
	memset(list, 'x', ARY_EXCEPT_LIST_BYTES_MAX + 1);
	assert_int_equal(ary_except_list_check(list, NULL), ARY_INVALID);
	list[ARY_EXCEPT_LIST_BYTES_MAX] = '\0';
	for (size_t i = 0; i < ARY_EXCEPT_LIST_PREFIXES_MAX; i++) {
		assert_int_equal(ary_except_list_check(list, NULL), ARY_OK);
		list[2 * i + 1] = ',';
	}
	assert_int_equal(ary_except_list_check(list, NULL), ARY_INVALID);
}

TEST(unparsable_record_of_no_history_prefixes_starts_history_at_the_last_omitted_write)
{
	static const struct ary_horizons none;
	struct ary_horizons_update update = {.except_bits = 2};
	struct ary_record_archive seal = {.has_since = true, .since = 3, .since_ms = 30};
	struct ary_horizons read;

	ary_horizons_seal(&update, &none, "a/,b:", (struct ary_horizon){.seq = 9, .time_ms = 90},
			  &seal);
	assert_true(ary_bytes_equal(seal.except, ary_bytes_of("3:30:0:0:0:0,9:90:b:")));
	seal.except = ary_bytes_of("3:30:0:0:0:0,9:b:");
	ary_horizons_read(&seal, &read);
	assert_int_equal(seal.since, 9);
	assert_int_equal(seal.since_ms, 90);
}

/* ---- Random writes and options ---- */

enum { KEYS = 4, STEPS = 150 };

static const char *const names[KEYS] = {"quiet", "a/1", "a/2", "b"};

struct step {
	uint64_t seq;
	uint64_t time_ms;
	char values[KEYS][12];
};

static void expect_step(struct store_test *test, const struct step *step, bool is_complete)
{
	for (int i = 0; i < 2 * KEYS; i++) {
		const char *text = get(test, names[i / 2],
				       i % 2 ? revision(step->seq) : instant(step->time_ms));

		if (is_complete || i / 2 == 0 || strcmp(text, GONE) != 0)
			assert_string_equal(text, step->values[i / 2]);
	}
}

TEST_WITH(history_reads_are_correct_or_refused_while_the_no_history_prefixes_change, setup,
	  store_test_teardown)
{
	static const char *const lists[] = {NULL, "a/", "a/1,b", "b,a/2,a"};
	static struct step steps[STEPS];
	struct store_test *test = *state;
	struct step now = {.values = {NONE, NONE, NONE, NONE}};
	unsigned seed = (unsigned)number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	int omitted = -1; /* the last step whose compaction may have omitted lines */

	print_message("ARYAVARTH_SEED=%u\n", seed);
	for (int i = 0; i < STEPS; i++) {
		int key = rand_r(&seed) % KEYS;
		char *value = now.values[key];

		if (rand_r(&seed) % 3 == 0 && strcmp(value, NONE) != 0) {
			memcpy(value, NONE, sizeof(NONE));
			now.seq = store_test_remove(test, names[key]);
		} else if (rand_r(&seed) % 4 == 0) {
			*value = '\0';
			now.seq = large_set(test->store, names[key], 1, 300);
		} else {
			snprintf(value, sizeof(now.values[0]), "%d", i);
			now.seq = store_test_set(test, names[key], value);
		}
		now.time_ms = tick(test);
		steps[i] = now;
		if (rand_r(&seed) % 8 == 0) {
			store_test_compact(test);
			omitted = test->options.history_except != NULL ? i : omitted;
		}
		if (rand_r(&seed) % 12 == 0)
			reopen_with(test, lists[rand_r(&seed) % 4]);
		int earlier = i - rand_r(&seed) % (i < 30 ? i + 1 : 30);
		expect_step(test, &steps[earlier], earlier > omitted);
	}
}
