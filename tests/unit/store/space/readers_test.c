/* SPDX-License-Identifier: MIT */
/* Promise: writes win over slow readers. A reader keeps its replaced segments until writes need the
 * space. Then a feed goes on, and a read of history ends with an error. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/diag.h"
#include "lib/store/compaction.h"
#include "lib/store/volume.h"
#include "lib/test.h"
#include "store/core/log_cursor.h"
#include "store/feed/feed.h"
#include "store/history/history.h"
#include "store/space/retired.h"

enum { VOLUME_BYTES = 1 << 20, KEYS = 400, LARGE_KEYS = 40, VALUE_BYTES = 1000 };

static struct volume volume;
static uint64_t seqs[KEYS];

static enum ary_status set(size_t number, uint64_t size)
{
	char key[16];

	snprintf(key, sizeof(key), "%zu", number);
	struct volume_change change = {.key = key, .size = size};
	enum ary_status status = volume_write(&volume, &change);
	seqs[number] = status == ARY_OK ? change.seq : seqs[number];
	return status;
}

/* Writes VALUES values of SIZE bytes to COUNT keys, in an order that spreads them. */
static void overwrite(size_t count, size_t values, uint64_t size)
{
	for (size_t i = 0; i < values; i++)
		assert_int_equal(set(i * 7 % count, size), ARY_OK);
}

static int setup(void **state)
{
	(void)state;
	ary_diag_set_level(ARY_DIAG_ERROR);
	memset(seqs, 0, sizeof(seqs));
	volume_init(&volume, VOLUME_BYTES);
	volume.sim.disk.always_durable = true;
	volume_reopen(&volume);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	volume_release(&volume);
	return 0;
}

EACH(setup, teardown);

static enum ary_status read_first_key(struct ary_history *history, uint64_t seq)
{
	const struct ary_point_in_time when = {.is_seq = true, .number = seq};
	struct ary_history_point point;
	struct ary_value value;
	enum ary_status status = ary_history_resolve(history, &when, &point, NULL);

	if (status == ARY_OK)
		status = ary_history_get(history, ary_bytes_of("0"), &point, &value, NULL);
	if (status == ARY_OK) {
		assert_int_equal(value.seq, seq);
		ary_value_release(&value);
	}
	return status;
}

TEST(history_reader_keeps_replaced_segments_while_space_is_ample)
{
	struct ary_history *history;

	overwrite(KEYS / 4, KEYS / 4, VALUE_BYTES);
	uint64_t seq = seqs[0];
	assert_int_equal(ary_history_open(volume.store, NULL, &history, NULL), ARY_OK);
	overwrite(KEYS / 4, KEYS / 4, VALUE_BYTES);
	assert_int_equal(compaction_run(volume.store, false).status, ARY_OK);
	assert_true(ary_retired_bytes(volume.store) > 0);
	assert_int_equal(read_first_key(history, seq), ARY_OK);
	ary_history_close(history);
}

TEST(overwrites_go_on_beside_a_stuck_history_reader_which_then_gets_an_error)
{
	struct ary_history *history;

	overwrite(KEYS, KEYS, VALUE_BYTES);
	uint64_t seq = seqs[0];
	assert_int_equal(ary_history_open(volume.store, NULL, &history, NULL), ARY_OK);
	overwrite(KEYS, (size_t)3 * KEYS, VALUE_BYTES);
	assert_int_equal(read_first_key(history, seq), ARY_BUSY);
	ary_history_close(history);
}

/* Reads FEED up to its next Mark, or only one Set. Notes the seqs of the keys in COPY. */
static void follow(struct ary_feed *feed, uint64_t copy[KEYS], bool is_one)
{
	struct ary_feed_item item;

	do {
		assert_int_equal(ary_feed_next(feed, &item, NULL), ARY_OK);
		if (item.kind != ARY_FEED_LINE || item.record->op != ARY_OP_SET)
			continue;
		char key[16] = "";
		memcpy(key, item.record->key.data, item.record->key.size);
		copy[strtoul(key, NULL, 10)] = item.seq;
		if (is_one)
			return;
		/* cppcheck-suppress knownConditionTrueFalse ; it overlooks the `continue` */
	} while (item.kind != ARY_FEED_MARK);
}

/* The feed is in a full pass, which pins all segments after its seq. */
static void expect_feed_to_catch_up(size_t count, uint64_t size)
{
	uint64_t copy[KEYS] = {0};

	assert_int_equal(set(0, 1), ARY_OK);
	struct ary_feed *feed = ary_feed_open(volume.store, seqs[0], ary_bytes_of(""), true);
	overwrite(count, count, size);
	follow(feed, copy, true);
	overwrite(count, 3 * count, size);
	follow(feed, copy, false);
	assert_memory_equal(copy, seqs, sizeof(seqs));
	ary_feed_close(feed);
}

TEST(overwrites_go_on_beside_a_stuck_feed_which_then_catches_up)
{
	expect_feed_to_catch_up(KEYS, VALUE_BYTES);
}

TEST(overwrites_of_large_values_go_on_beside_a_stuck_feed_which_then_catches_up)
{
	expect_feed_to_catch_up(LARGE_KEYS, VALUE_BYTES * KEYS / LARGE_KEYS);
}

TEST(urgent_merge_leaves_segments_alone_whose_references_cannot_be_revoked)
{
	struct ary_log_cursor cursor = {.count = 0};
	uint64_t seq;

	overwrite(KEYS, KEYS, VALUE_BYTES);
	uint64_t first_seq = seqs[0];
	volume.options.compact_stale_bytes = VOLUME_BYTES;
	volume_reopen(&volume);
	for (size_t i = 0; i < KEYS / 4; i += 2)
		assert_int_equal(set(i * 7 % KEYS, 0), ARY_OK);
	assert_int_equal(ary_log_cursor_pin(volume.store, 0, ARY_CURSOR_ALL_SEGMENTS, &cursor, &seq,
					    NULL),
			 ARY_OK);
	volume_leave_free(&volume, 40 << 10);
	assert_int_equal(set(1, VALUE_BYTES), ARY_NO_SPACE);
	assert_true(volume_stats(&volume).disk_free_bytes > 39 << 10);
	const struct volume_change first = {.key = "0", .size = VALUE_BYTES, .seq = first_seq};
	assert_true(volume_remembers(&volume, &first, first_seq));
	ary_log_cursor_release(&cursor);
	assert_int_equal(set(1, VALUE_BYTES), ARY_OK);
}
