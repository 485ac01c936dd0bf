/* SPDX-License-Identifier: MIT */
/* Promise: a probe fails exactly when a short write would be refused, without waiting for one, and
 * changes nothing. */
/* Tier: tsan */
#include <stdio.h>

#include "base/diag.h"
#include "lib/store/compaction.h"
#include "lib/store/volume.h"
#include "lib/test.h"
#include "store/space/admission.h"

enum { KIB = 1024, VOLUME_BYTES = 1024 * KIB, KEYS = 300 };

static struct volume volume;

static enum ary_status set(int number, uint64_t size)
{
	char key[16];

	snprintf(key, sizeof(key), "k/%d", number);
	return volume_write(&volume, &(struct volume_change){.key = key, .size = size});
}

static int setup(void **state)
{
	(void)state;
	ary_diag_set_level(ARY_DIAG_ERROR);
	volume_init(&volume, VOLUME_BYTES);
	volume.options.compact_stale_bytes = VOLUME_BYTES;
	volume_reopen(&volume);
	for (int i = 0; i < KEYS; i++)
		assert_int_equal(set(i, 1000), ARY_OK);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	volume_release(&volume);
	return 0;
}

EACH(setup, teardown);

static void remove_half(void)
{
	for (int i = 0; i < KEYS; i += 2)
		assert_int_equal(set(i, 0), ARY_OK);
}

/* Asks with FREE_BYTES left by another program. A short write must then agree. */
static void expect_level(uint64_t free_bytes, enum ary_space_level level)
{
	enum ary_status status = level == ARY_SPACE_FULL ? ARY_NO_SPACE : ARY_OK;

	volume_leave_free(&volume, free_bytes);
	const struct ary_stats before = volume_stats(&volume);
	assert_int_equal(ary_space_ask(volume.store), level);
	assert_int_equal(ary_store_probe(volume.store, NULL), status);
	const struct ary_stats after = volume_stats(&volume);
	assert_false(after.disk_full);
	assert_int_equal(after.history_bytes, before.history_bytes);
	assert_int_equal(after.stale_bytes, before.stale_bytes);
	assert_int_equal(set(KEYS, 10), status);
}

TEST(disk_with_more_than_the_reserve_is_ample)
{
	expect_level(volume_stats(&volume).disk_reserve_bytes + UINT64_C(8) * KIB, ARY_SPACE_AMPLE);
}

TEST(disk_whose_history_can_yield_is_tight_and_ready)
{
	remove_half();
	assert_int_equal(compaction_run(volume.store, false).status, ARY_OK);
	expect_level(0, ARY_SPACE_TIGHT);
}

TEST(disk_that_merges_can_free_is_stalled_and_ready)
{
	remove_half();
	expect_level(UINT64_C(30) * KIB, ARY_SPACE_STALLED);
}

TEST(disk_with_nothing_to_reclaim_is_full_before_any_refusal)
{
	expect_level(UINT64_C(30) * KIB, ARY_SPACE_FULL);
}

TEST(disk_without_space_for_any_merge_is_full_despite_stale_bytes)
{
	remove_half();
	expect_level(KIB, ARY_SPACE_FULL);
}

TEST(probe_passes_again_as_soon_as_the_other_program_has_freed_the_disk)
{
	volume_reopen(&volume);
	volume_leave_free(&volume, UINT64_C(30) * KIB);
	assert_int_equal(ary_store_probe(volume.store, NULL), ARY_NO_SPACE);
	volume.sim.foreign_bytes = 0;
	assert_int_equal(ary_store_probe(volume.store, NULL), ARY_OK);
}
