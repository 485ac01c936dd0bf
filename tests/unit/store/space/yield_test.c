/* SPDX-License-Identifier: MIT */
/* Promise: history is dropped only when its space is needed, oldest first, and only if that
 * helps. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/diag.h"
#include "lib/sim/thread_use.h"
#include "lib/store/compaction.h"
#include "lib/store/volume.h"
#include "lib/test.h"
#include "store/history/history.h"

enum { KIB = 1024, VOLUME_BYTES = 1024 * KIB, VALUE_BYTES = 1000, NOTES_MAX = 8000 };

static struct volume volume;
static struct volume_change notes[NOTES_MAX];
static size_t note_count;

static void begin(uint64_t bytes)
{
	ary_diag_set_level(ARY_DIAG_ERROR);
	volume_init(&volume, bytes);
	volume.sim.disk.always_durable = true;
	volume_reopen(&volume);
	note_count = 0;
}

static void close_store(void)
{
	assert_int_equal(ary_store_close(volume.store, NULL), ARY_OK);
	volume.store = NULL;
}

static int teardown(void **state)
{
	(void)state;
	volume_release(&volume);
	return 0;
}

EACH(NULL, teardown);

static enum ary_status set(const char *key, uint64_t size)
{
	return volume_write(&volume, &(struct volume_change){.key = key, .size = size});
}

/* Writes notes until the volume is PERCENT full, or refuses them. Returns the last seq. */
static uint64_t fill(uint64_t percent)
{
	static char keys[NOTES_MAX][32];

	while (volume_stats(&volume).disk_free_bytes >
	       volume.sim.volume_bytes * (100 - percent) / 100) {
		snprintf(keys[note_count], sizeof(keys[0]), "notes/%zu", note_count);
		notes[note_count] =
			(struct volume_change){.key = keys[note_count], .size = VALUE_BYTES};
		if (volume_write(&volume, &notes[note_count]) != ARY_OK)
			break;
		note_count++;
	}
	return notes[note_count - 1].seq;
}

static void compact(void)
{
	assert_int_equal(compaction_run(volume.store, false).status, ARY_OK);
}

/* Sets each note whose number STEP divides to SIZE bytes. */
static void set_notes(size_t step, uint64_t size)
{
	for (size_t i = 0; i < note_count; i += step)
		assert_int_equal(set(notes[i].key, size), ARY_OK);
}

static void expect_whole_history(uint64_t seq)
{
	assert_int_equal(volume_stats(&volume).history_since, 0);
	assert_true(volume_remembers(&volume, &notes[0], seq));
}

TEST(deletes_on_a_nearly_full_volume_keep_their_history)
{
	begin(VOLUME_BYTES);
	uint64_t before = fill(88);
	set_notes(2, 0);
	compact();
	assert_int_equal(set("later", 10), ARY_OK);
	compact();
	volume_reopen(&volume);
	expect_whole_history(before);
	assert_true(volume_stats(&volume).history_bytes > VOLUME_BYTES / 3);
	set_notes(2, VALUE_BYTES);
}

/* Writes one key until it has filled the store's capacity of VOLUME_BYTES twice. */
static void expect_free_tenth_and_newest_history(void)
{
	struct volume_change versions[1500];

	for (uint32_t i = 0; i < 1500; i++) {
		versions[i] = (struct volume_change){.key = "busy", .seed = i, .size = VALUE_BYTES};
		assert_int_equal(volume_write(&volume, &versions[i]), ARY_OK);
		if (i % 25 > 0)
			continue;
		compact();
		assert_true(sim_env_free_bytes(&volume.sim) > VOLUME_BYTES * 9 / 100);
	}
	assert_false(volume_remembers(&volume, &versions[0], versions[0].seq));
	assert_true(volume_remembers(&volume, &versions[1000], versions[1000].seq));
}

TEST(old_history_is_dropped_to_keep_a_tenth_of_the_volume_free)
{
	begin(VOLUME_BYTES);
	expect_free_tenth_and_newest_history();
}

TEST(history_on_a_shared_volume_leaves_a_tenth_of_the_usable_space_free)
{
	begin(VOLUME_BYTES);
	close_store();
	volume.sim.volume_bytes *= 20;
	volume_leave_free(&volume, VOLUME_BYTES);
	volume_reopen(&volume);
	expect_free_tenth_and_newest_history();
}

TEST(disk_use_by_another_program_drops_no_history_while_writes_fit)
{
	begin(VOLUME_BYTES);
	uint64_t before = fill(30);
	set_notes(1, 0);
	compact();
	volume_leave_free(&volume, VOLUME_BYTES * 7 / 100);
	assert_int_equal(set("later", 10), ARY_OK);
	compact();
	expect_whole_history(before);
}

TEST(history_too_small_to_make_room_for_a_write_is_kept)
{
	begin(VOLUME_BYTES);
	uint64_t before = fill(1);
	set_notes(2, 0);
	compact();
	volume_leave_free(&volume, UINT64_C(2) * KIB);
	assert_int_equal(set("refused", 10), ARY_NO_SPACE);
	assert_int_equal(set(notes[1].key, 0), ARY_OK);
	(void)compaction_run(volume.store, false);
	expect_whole_history(before);
}

/* The history is smaller than the reserve, and the store has not measured the loss yet. */
TEST(history_is_dropped_when_a_delete_gets_enospc)
{
	begin(VOLUME_BYTES);
	(void)fill(2);
	set_notes(2, 0);
	compact();
	assert_int_equal(set("later", 10), ARY_OK);
	volume.sim.foreign_bytes = sim_env_free_bytes(&volume.sim);
	assert_int_equal(set(notes[1].key, 0), ARY_OK);
}

TEST(history_is_dropped_so_that_a_merge_can_unblock_a_write)
{
	begin(VOLUME_BYTES);
	(void)fill(2);
	set_notes(2, 0);
	compact();
	for (int i = 0; i < 60; i++)
		assert_int_equal(set("busy", VALUE_BYTES), ARY_OK);
	volume_leave_free(&volume, 0);
	assert_int_equal(set("later", 10), ARY_OK);
}

TEST(delete_stalls_for_a_merge_that_cannot_free_enough_for_a_value)
{
	begin(VOLUME_BYTES);
	(void)fill(30);
	for (size_t i = 0; i < 8; i++)
		assert_int_equal(set(notes[i].key, 0), ARY_OK);
	volume_leave_free(&volume, UINT64_C(30) * KIB);
	assert_int_equal(set("refused", 10), ARY_NO_SPACE);
	assert_int_equal(set(notes[8].key, 0), ARY_OK);
	assert_true(volume_stats(&volume).disk_free_bytes > UINT64_C(35) * KIB);
}

TEST(upload_whose_declared_size_cannot_fit_is_refused_and_drops_no_history)
{
	struct volume_change film = {.key = "film", .size = VOLUME_BYTES, .is_announced = true};

	begin(VOLUME_BYTES);
	uint64_t before = fill(60);
	set_notes(1, 0);
	compact();
	uint64_t groups = volume_stats(&volume).groups;
	assert_int_equal(volume_write(&volume, &film), ARY_NO_SPACE);
	assert_int_equal(volume_stats(&volume).groups, groups);
	assert_false(volume_stats(&volume).disk_full);
	expect_whole_history(before);
	film.size = VOLUME_BYTES / 2;
	assert_int_equal(volume_write(&volume, &film), ARY_OK);
}

TEST(open_history_reader_on_a_tight_disk_defers_compaction_and_keeps_history)
{
	struct ary_history *reader;

	begin(VOLUME_BYTES);
	uint64_t before = fill(70);
	assert_int_equal(ary_history_open(volume.store, NULL, &reader, NULL), ARY_OK);
	set_notes(2, 0);
	compact();
	assert_int_equal(set("later", 10), ARY_OK);
	ary_history_close(reader);
	assert_true(volume_stats(&volume).stale_bytes > VOLUME_BYTES / 10);
	expect_whole_history(before);
	set_notes(2, VALUE_BYTES);
}

TEST(writes_on_a_full_disk_succeed_after_a_few_deletes)
{
	begin(VOLUME_BYTES);
	(void)fill(100);
	set_notes(20, 0);
	set_notes(40, VALUE_BYTES);
}

/* Compaction starts only when the busy key has filled the volume. */
TEST(heavy_writes_to_an_unarchived_prefix_drop_no_history_of_other_keys)
{
	begin(VOLUME_BYTES);
	volume.options.history_except = "busy";
	volume.options.compact_stale_bytes = VOLUME_BYTES;
	volume_reopen(&volume);
	uint64_t before = fill(20);
	set_notes(2, 0);
	for (int i = 0; i < 2500; i++) {
		assert_int_equal(set("busy", VALUE_BYTES), ARY_OK);
		if (i == 200)
			compact();
	}
	expect_whole_history(before);
}

TEST(many_deletes_under_an_unarchived_prefix_drop_no_history_of_other_keys)
{
	char key[256];

	begin(VOLUME_BYTES);
	volume.options.history_except = "busy";
	volume_reopen(&volume);
	uint64_t before = fill(60);
	set_notes(8, 0);
	for (int i = 0; i < 2000; i++) {
		snprintf(key, sizeof(key), "busy/%0200d", i);
		assert_int_equal(set(key, 1), ARY_OK);
		assert_int_equal(set(key, 0), ARY_OK);
	}
	expect_whole_history(before);
}

TEST(compaction_reclaims_unarchived_values_despite_an_open_history_reader)
{
	struct ary_history *reader;

	begin(VOLUME_BYTES);
	volume.options.history_except = "notes/";
	volume_reopen(&volume);
	(void)fill(88);
	assert_int_equal(ary_history_open(volume.store, NULL, &reader, NULL), ARY_OK);
	note_count /= 8;
	set_notes(1, 0);
	compact();
	ary_history_close(reader);
	assert_true(volume_stats(&volume).stale_bytes < VOLUME_BYTES / 20);
}

/* The volume was larger when the segment was written. */
TEST(compaction_without_disk_space_reports_how_many_bytes_to_free)
{
	begin(UINT64_C(400) * VOLUME_BYTES);
	(void)fill(1);
	volume_leave_free(&volume, UINT64_C(200) * KIB);
	set_notes(4, 0);
	const struct ary_compaction_report report = compaction_run(volume.store, false);
	assert_int_equal(report.status, ARY_NO_SPACE);
	assert_non_null(strstr(report.error.text, "; free "));
	uint64_t bytes = strtoull(strstr(report.error.text, "; free ") + 7, NULL, 10);
	assert_in_range(bytes, 3 * VOLUME_BYTES, 4 * VOLUME_BYTES);
	volume_set_foreign(&volume, volume.sim.foreign_bytes - bytes);
	compact();
	assert_true(volume_stats(&volume).stale_bytes < KIB);
}
