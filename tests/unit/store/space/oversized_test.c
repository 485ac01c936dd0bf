/* SPDX-License-Identifier: MIT */
/* Promise: a store whose segments are too large for the reserve keeps taking overwrites. Its merges
 * cost no history until writes need the space. If one cannot fit, the start says how much to
 * free. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/store/compaction.h"
#include "lib/store/volume.h"
#include "lib/test.h"

enum { KIB = 1024, VOLUME_BYTES = 1024 * KIB, SEGMENT_BYTES = 170 * KIB, KEYS = 540 };

static struct volume volume;
static uint64_t first_seq;

static enum ary_status set(size_t number, uint64_t size)
{
	char key[16];

	snprintf(key, sizeof(key), "%zu", number);
	struct volume_change change = {.key = key, .size = size};
	enum ary_status status = volume_write(&volume, &change);
	first_seq = first_seq == 0 ? change.seq : first_seq;
	return status;
}

/* Fills three quarters of the volume with segments of a sixth of it, as 0.4.0 did. */
static int setup(void **state)
{
	(void)state;
	first_seq = 0;
	volume_init(&volume, VOLUME_BYTES);
	volume.sim.disk.always_durable = true;
	volume.options.rotate_bytes = SEGMENT_BYTES;
	volume_reopen(&volume);
	for (size_t i = 0; i < KEYS; i++)
		assert_int_equal(set(i, 1000), ARY_OK);
	volume.options.segment_bytes_min = VOLUME_BYTES / VOLUME_SEGMENTS;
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

static void overwrite_all_twice(void)
{
	for (size_t i = 0; i < (size_t)2 * KEYS; i++)
		assert_int_equal(set(i * 139 % KEYS, 1000), ARY_OK);
}

TEST(overwrites_are_never_refused_while_the_merges_still_fit)
{
	volume_leave_free(&volume, SEGMENT_BYTES + 20 * KIB);
	overwrite_all_twice();
}

TEST(new_keys_take_the_space_of_a_merge_that_would_free_nothing)
{
	size_t count = KEYS;

	while (set(count, 1000) == ARY_OK)
		count++;
	assert_true(volume_stats(&volume).disk_free_bytes < SEGMENT_BYTES / 2);
}

TEST(deletes_keep_their_history_if_a_merge_has_no_space_to_archive_them)
{
	const struct volume_change first = {.key = "0", .size = 1000, .seq = first_seq};

	volume_leave_free(&volume, SEGMENT_BYTES);
	for (size_t i = 0; i < KEYS; i += 2)
		assert_int_equal(set(i, 0), ARY_OK);
	assert_int_equal(compaction_run(volume.store, false).status, ARY_OK);
	assert_true(volume_remembers(&volume, &first, first_seq));
}

/* Returns what a start asks to free; 0: nothing. */
static uint64_t restart_and_read_warning(void)
{
	char said[4096] = "";
	FILE *file = tmpfile();
	int saved = dup(STDERR_FILENO);

	assert_true(file != NULL && saved >= 0);
	assert_int_equal(dup2(fileno(file), STDERR_FILENO), STDERR_FILENO);
	volume_reopen(&volume);
	assert_int_equal(dup2(saved, STDERR_FILENO), STDERR_FILENO);
	assert_true(pread(fileno(file), said, sizeof(said) - 1, 0) >= 0);
	close(saved);
	fclose(file);
	const char *warning = strstr(said, "event=segment_too_large ");
	return warning == NULL ? 0 : strtoull(strstr(warning, "lacking_bytes=") + 14, NULL, 10);
}

TEST(start_says_how_much_to_free_and_overwrites_then_go_on)
{
	assert_int_equal(restart_and_read_warning(), 0);
	volume_leave_free(&volume, UINT64_C(100) * KIB);
	uint64_t bytes = restart_and_read_warning();
	assert_in_range(bytes, 70 * KIB, 100 * KIB);
	volume_set_foreign(&volume, volume.sim.foreign_bytes - bytes);
	assert_int_equal(restart_and_read_warning(), 0);
	overwrite_all_twice();
}
