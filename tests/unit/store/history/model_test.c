/* SPDX-License-Identifier: MIT */
/* Promise: applying the lines of an undo to the present state gives the state at that point in
 * time. This holds for random points and prefixes, with compactions between any two steps of the
 * reader. Concurrent writes are kept. An export of a whole state reproduces it. Lost history is
 * never mistaken for a missing key. ARYAVARTH_SEED repeats a run. */
/* Tier: tsan_soak */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "change/change.h"
#include "lib/settings.h"
#include "lib/store/fixture.h"
#include "lib/store/import.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "store/feed/feed.h"
#include "store/history/undo.h"

enum { KEYS = 24, POINTS_MAX = 6000, ROUNDS = 200, TEXT_BYTES = 64 };

/* What a key has. All zero: nothing. */
struct held {
	unsigned value;
	uint64_t expires_ms;
};

/* The state after a write. */
struct point_in_time {
	uint64_t seq;
	uint64_t time_ms;
	struct held keys[KEYS];
};

static struct point_in_time points[POINTS_MAX];
static size_t count;
static uint64_t now_ms;
static bool has_compacted;
static bool is_reading; /* no time passes, so that no value expires meanwhile */
static unsigned seed;

static unsigned pick(unsigned below)
{
	return (unsigned)rand_r(&seed) % below;
}

static const char *name_of(unsigned key)
{
	static char name[16];

	snprintf(name, sizeof(name), "%c/%u", 'a' + (char)(key % 3), key / 3);
	return name;
}

/* Every third value is stored in parts. */
static const char *text_of(unsigned value)
{
	static char text[TEXT_BYTES];

	snprintf(text, sizeof(text), value % 3 == 0 ? "%u has more bytes than one part" : "%u",
		 value);
	return text;
}

static bool exists(const struct held *held, uint64_t time_ms)
{
	return held->value > 0 && (held->expires_ms == 0 || held->expires_ms > time_ms);
}

/* ---- Writing ---- */

static void set(struct store_test *test, unsigned key, const struct held *held,
		struct ary_write *write)
{
	const char *text = text_of(held->value);

	*write = (struct ary_write){.op = ARY_WRITE_SET,
				    .key = ary_bytes_of(name_of(key)),
				    .attributes.expires_ms = held->expires_ms};
	if (held->value % 3 == 0) {
		write->upload = large_begin(test->store);
		assert_int_equal(large_cut(test->store, write->upload, ary_bytes_of(text)), ARY_OK);
	} else {
		write->value = ary_bytes_of(text);
	}
	assert_int_equal(ary_store_write(test->store, write), ARY_OK);
	ary_upload_close(write->upload);
}

/* Changes KEY, and notes the state after that. False: it was to be removed, and had no value. */
static bool write_key(struct store_test *test, unsigned key)
{
	struct point_in_time *point = &points[count];
	struct held *held = &point->keys[key];
	struct ary_write write;

	assert_true(count < POINTS_MAX);
	now_ms += is_reading ? 0 : pick(3);
	fault_env_set_wall_ms(test->faults, now_ms);
	if (count > 0)
		memcpy(point->keys, points[count - 1].keys, sizeof(point->keys));
	if (pick(4) == 0) {
		if (!exists(held, now_ms))
			return false;
		point->seq = store_test_remove(test, name_of(key));
		*held = (struct held){.value = 0};
	} else {
		*held = (struct held){.value = 1 + pick(6),
				      .expires_ms = pick(5) == 0 ? now_ms + 1 + pick(30) : 0};
		set(test, key, held, &write);
		point->seq = write.seq;
	}
	point->time_ms = now_ms;
	count++;
	return true;
}

static void compact(struct store_test *test)
{
	has_compacted = true;
	store_test_compact(test);
}

/* ---- Reading ---- */

/* Returns the value that KEY must have after an undo to AT, or in a copy as of AT. */
static const char *expected(const struct point_in_time *at, uint64_t time_ms, unsigned key)
{
	return exists(&at->keys[key], time_ms) ? text_of(at->keys[key].value) : NULL;
}

static void must_have(struct ary_store *store, unsigned key, const char *text)
{
	struct ary_value value;
	struct ary_bytes part;
	enum ary_status status = ary_store_get(store, ary_bytes_of(name_of(key)), &value, NULL);

	if (text == NULL) {
		if (status != ARY_NOT_FOUND)
			fail_msg("%s has a value: %s", name_of(key), ary_status_name(status));
		return;
	}
	if (status != ARY_OK)
		fail_msg("%s has no value, and not %s", name_of(key), text);
	assert_int_equal(value.size, strlen(text));
	for (uint64_t at = 0; at < value.size; at += part.size) {
		assert_int_equal(ary_value_read(&value, at, &part, NULL), ARY_OK);
		assert_memory_equal(part.data, text + at, part.size);
	}
	ary_value_release(&value);
}

/* Reads what OPTIONS ask for. Between the steps, others write the keys that *WRITTEN notes, and
 * compactions run. False: not everything is known about that time. */
static bool read_lines(struct store_test *test, const struct ary_history_changes_options *options,
		       bool written[KEYS], struct ary_buf *out)
{
	const struct point_in_time *begun = &points[count - 1];
	struct ary_history_changes *changes;
	struct ary_history *history;
	struct ary_error err;
	bool is_end = false;

	if (ary_history_open(test->store, NULL, &history, &err) != ARY_OK)
		fail_msg("%s", err.text);
	enum ary_status status = ary_history_changes_open(history, options, &changes, &err);
	ary_history_close(history);
	if (status == ARY_FORGOTTEN)
		return false;
	if (status != ARY_OK)
		fail_msg("%s", err.text);
	while (status == ARY_OK && !is_end) {
		unsigned key = pick(KEYS);

		/* A page undoes what was written after the one before it. A compare-and-swap cannot
		 * notice a key that was created and deleted again. */
		if (!options->is_page && pick(3) == 0 && write_key(test, key))
			written[key] = exists(&begun->keys[key], now_ms) ||
				       exists(&points[count - 1].keys[key], now_ms);
		if (pick(10) == 0)
			compact(test);
		status = ary_history_changes_next(changes, out, &is_end, &err);
	}
	ary_history_changes_close(changes);
	/* Only the whole state needs what is written while it is read. */
	if (status == ARY_FORGOTTEN && options->kind == ARY_HISTORY_EXPORT)
		return false;
	if (status != ARY_OK)
		fail_msg("%s", err.text);
	return true;
}

/* As read_lines, for all pages. */
static bool read_pages(struct store_test *test, struct ary_history_changes_options options,
		       bool written[KEYS], struct ary_buf *out)
{
	static const char name[] = ",\"next\":\"";

	for (;;) {
		size_t start = out->size;
		if (!read_lines(test, &options, written, out))
			return false;
		const uint8_t *next =
			out->size == start
				? NULL
				: memmem(out->data + start, out->size - start, name, strlen(name));
		if (next == NULL)
			return true;
		assert_true(options.is_page);
		next += strlen(name);
		options.next = (struct ary_bytes){next, strcspn((const char *)next, "\"")};
	}
}

/* Applies the undo to AT, for the keys that begin with PREFIX. */
static void go_back(struct store_test *test, const struct point_in_time *at, const char *prefix,
		    struct ary_bytes lines, const bool written[KEYS])
{
	struct point_in_time before = points[count - 1];
	struct ary_importer_report report = import_run(test, lines, 1 + pick(200));

	if (report.error.status != ARY_OK)
		fail_msg("%s in %.*s", report.error.text, (int)lines.size, lines.data);
	for (unsigned key = 0; key < KEYS; key++) {
		bool is_meant = strncmp(name_of(key), prefix, strlen(prefix)) == 0;
		const struct point_in_time *source = is_meant && !written[key] ? at : &before;

		must_have(test->store, key, expected(source, now_ms, key));
		points[count].keys[key] = source->keys[key];
	}
	points[count].seq = ary_visibility_seq(test->store);
	points[count++].time_ms = now_ms;
}

/* A new store gets LINES, and must then have the state of AT. */
static void make_copy(const struct point_in_time *at, uint64_t time_ms, const char *prefix,
		      struct ary_bytes lines)
{
	struct store_test copy;

	store_test_begin(&copy);
	copy.options.durability = ARY_DURABILITY_NEVER;
	fault_env_hold_clock(copy.faults, true);
	fault_env_set_wall_ms(copy.faults, time_ms);
	store_test_open(&copy);
	struct ary_importer_report report = import_run(&copy, lines, 1 + pick(200));
	if (report.error.status != ARY_OK)
		fail_msg("%s in %.*s", report.error.text, (int)lines.size, lines.data);
	for (unsigned key = 0; key < KEYS; key++)
		must_have(copy.store, key,
			  strncmp(name_of(key), prefix, strlen(prefix)) == 0
				  ? expected(at, time_ms, key)
				  : NULL);
	store_test_end(&copy);
}

/* No Rm follows a line that brings a key back, and no key has two lines. */
static void check_order(struct ary_bytes lines)
{
	struct ary_buf scratch = {0};
	unsigned counts[KEYS] = {0};
	bool has_new_key = false;

	while (lines.size > 0) {
		struct ary_bytes line = ary_bytes_cut(lines, '\n', &lines);
		struct ary_change change;

		line.size++;
		assert_int_equal(ary_change_decode(line, &scratch, &change, NULL), ARY_OK);
		if (change.op != ARY_CHANGE_SET && change.op != ARY_CHANGE_RM)
			continue;
		assert_false(has_new_key && change.op == ARY_CHANGE_RM);
		has_new_key = has_new_key || change.if_seq == 0;
		for (unsigned key = 0; key < KEYS; key++)
			if (ary_bytes_equal(change.key, ary_bytes_of(name_of(key))))
				assert_int_equal(++counts[key], 1);
	}
	ary_buf_release(&scratch);
}

/* Tries one random point in time. False: the history for it is incomplete. */
static bool try_point(struct store_test *test)
{
	static const char *const prefixes[] = {"", "a/", "b/", "c/1", "d"};
	/* Most of the last ones are after the last compaction. */
	unsigned range = count > 60 && pick(4) > 0 ? 60 : (unsigned)count;
	struct point_in_time at = points[count - 1 - pick(range)];
	const char *prefix = prefixes[pick(5)];
	struct ary_history_changes_options options = {
		.when = {.is_seq = pick(2) == 0},
		.kind = pick(3) > 0 ? ARY_HISTORY_UNDO : ARY_HISTORY_EXPORT,
		.keys.prefix = ary_bytes_of(prefix),
		.keys_max = 1 + pick(8),
	};
	options.is_page = options.kind == ARY_HISTORY_UNDO && pick(3) == 0;
	bool written[KEYS] = {false};
	struct ary_buf lines = {0};

	options.when.number = options.when.is_seq ? at.seq : at.time_ms;
	/* Several changes may have this time. */
	for (size_t i = 0; !options.when.is_seq && i < count; i++)
		if (points[i].time_ms <= options.when.number)
			at = points[i];
	is_reading = true;
	bool is_known = read_pages(test, options, written, &lines);
	is_reading = false;
	if (is_known && options.kind == ARY_HISTORY_UNDO && !options.is_page)
		check_order(ary_buf_view(&lines));
	if (!is_known)
		assert_true(has_compacted);
	else if (options.kind == ARY_HISTORY_UNDO)
		go_back(test, &at, prefix, ary_buf_view(&lines), written);
	else
		make_copy(&at, at.time_ms, prefix, ary_buf_view(&lines));
	ary_buf_release(&lines);
	return is_known;
}

/* Returns for how many points in time the history was complete. */
static unsigned try_points(struct store_test *test, uint64_t history_ms)
{
	unsigned known = 0;

	seed = (unsigned)number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	print_message("ARYAVARTH_SEED=%u\n", seed);
	memset(points, 0, sizeof(points));
	count = 0;
	has_compacted = false;
	test->options.durability = ARY_DURABILITY_NEVER;
	test->options.part_bytes = 16;
	test->options.rotate_bytes = 1500;
	test->options.history_ms = history_ms;
	test->options.key_index_block_bytes = 2000;
	fault_env_hold_clock(test->faults, true);
	now_ms = UINT64_C(1800000000000);
	fault_env_set_wall_ms(test->faults, now_ms);
	store_test_open(test);
	for (int round = 0; round < ROUNDS; round++) {
		for (unsigned i = 1 + pick(6); i > 0 || count == 0; i -= i > 0)
			(void)write_key(test, pick(KEYS));
		if (pick(30) == 0)
			compact(test);
		known += try_point(test);
	}
	return known;
}

TEST_WITH(undo_to_random_points_restores_the_state_at_that_point, store_test_setup,
	  store_test_teardown)
{
	assert_int_equal(try_points(*state, UINT64_C(1000000000000)), ROUNDS);
}

TEST_WITH(undo_without_an_archive_is_correct_or_refused, store_test_setup, store_test_teardown)
{
	unsigned known = try_points(*state, 0);

	print_message("%u of %d moments were known\n", known, ROUNDS);
	/* Usually a third are known. This only shows that the rounds were not all refused. */
	assert_true(known > ROUNDS / 10);
}
