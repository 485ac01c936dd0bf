/* SPDX-License-Identifier: MIT */
/* Promise: on a volume of any size, with any fills, deletes, uploads and power cuts:
 * - deletes always lead out of a full disk;
 * - no write is refused that dropping history would admit;
 * - every point-in-time read is right or "forgotten", also while `history_except` changes.
 *
 * ARYAVARTH_SEED repeats a run, and ARYAVARTH_VOLUMES says how many volumes it has. */
/* Tier: tsan */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/diag.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/sim/thread_use.h"
#include "lib/store/compaction.h"
#include "lib/store/volume.h"
#include "lib/test.h"

enum {
	KEYS = 4096,
	CHANGES_MAX = 40000,
	STEPS = 24,
	/* What a refusal may leave unused: the upper bound of one record, a gain that is worth no
	 * stall, and the small files. */
	UNUSED_BYTES_MAX = 24 << 10,
	CONTROL_BYTES = 400, /* the first line and the Seal of a merged segment */
};

static struct volume volume;
static struct sim_random generator;
static char keys[KEYS][16];

/* The acknowledged changes, oldest first. */
static struct volume_change changes[CHANGES_MAX];
static size_t change_count;
static bool has_value[KEYS];

/* A power cut leaves `disk`. The store goes on until the test notices that. */
static struct {
	_Atomic int64_t calls_left;
	_Atomic bool has_happened;
	struct sim_random generator;
	struct sim_disk disk;
} cut;

static struct {
	unsigned refusals, cuts, remembered, forgotten;
} seen;

static uint64_t draw(uint64_t below)
{
	return sim_draw(&generator, below);
}

static void cut_power(void)
{
	ary_mutex_lock(&volume.sim.lock);
	if (!cut.has_happened)
		sim_crash_draw(&volume.sim.disk, &cut.generator, &cut.disk);
	cut.has_happened = true;
	ary_mutex_unlock(&volume.sim.lock);
}

/* The disk has a limited number of files in its life, and a power cut makes a new disk. */
static enum sim_verdict count_call(void *context, struct sim_call *call)
{
	(void)context;
	if (!call->recovering && (--cut.calls_left == 0 || call->inode > SIM_INODES_MAX / 2))
		cut_power();
	return SIM_DO;
}

static void start(void)
{
	static const char *const lists[] = {NULL, NULL, "a/", "b/,a/1"};

	volume.options.history_except = lists[draw(4)];
	volume.sim.recovering = true;
	volume_reopen(&volume);
	cut.calls_left = 1 + (int64_t)draw(4000);
	volume.sim.recovering = false;
}

/* Returns whether the power was cut. The store has then started again on what was left. */
static bool recover(void)
{
	if (!cut.has_happened)
		return false;
	(void)ary_store_close(volume.store, NULL);
	volume.store = NULL;
	sim_disk_release(&volume.sim.disk);
	volume.sim.disk = cut.disk;
	cut.disk = (struct sim_disk){.inode_count = 0};
	cut.has_happened = false;
	seen.cuts++;
	start();
	return true;
}

static bool is_current(const struct volume_change *change)
{
	struct ary_value value;
	enum ary_status status =
		ary_store_get(volume.store, ary_bytes_of(change->key), &value, NULL);

	if (status == ARY_NOT_FOUND)
		return change->size == 0;
	assert_int_equal(status, ARY_OK);
	bool is_same = value.seq == change->seq;
	ary_value_release(&value);
	return is_same;
}

/* Returns false if the disk has no room for the change. */
static bool try_change(size_t key, uint64_t size)
{
	struct volume_change change = {keys[key], (uint32_t)draw(UINT32_MAX), size, draw(2) == 0,
				       0};
	enum ary_status status = volume_write(&volume, &change);

	if (status == ARY_NO_SPACE)
		return false;
	assert_int_equal(status, ARY_OK);
	if (recover() && !is_current(&change))
		return true;
	assert_true(change_count < CHANGES_MAX);
	changes[change_count++] = change;
	has_value[key] = size > 0;
	return true;
}

static bool set(size_t key, uint64_t size)
{
	if (try_change(key, size))
		return true;
	const struct ary_stats stats = volume_stats(&volume);
	uint64_t needed_bytes = stats.live_bytes + size * 3 / 2 + stats.disk_reserve_bytes +
				stats.logs * CONTROL_BYTES;
	if (volume.sim.volume_bytes - volume.sim.foreign_bytes > needed_bytes + UNUSED_BYTES_MAX)
		fail_msg("%" PRIu64 " bytes were refused, with %" PRIu64 " free, %" PRIu64
			 " not live, %" PRIu64 " in the archive and %" PRIu64 " segments",
			 size, stats.disk_free_bytes, stats.log_bytes - stats.live_bytes,
			 stats.history_bytes, stats.logs);
	seen.refusals++;
	return false;
}

static size_t draw_unused_key(void)
{
	size_t key = draw(KEYS);

	for (size_t i = 0; i < KEYS && has_value[key]; i++)
		key = (key + 1) % KEYS;
	return key;
}

static void fill(void)
{
	uint64_t size_max = UINT64_C(64) << draw(8);

	while (set(draw_unused_key(), 1 + draw(size_max)))
		continue;
}

/* The keys are spread over all segments. */
static void remove_some(uint64_t percent)
{
	for (size_t key = 0; key < KEYS; key++) {
		bool is_chosen = draw(100) < percent;

		while (is_chosen && has_value[key])
			assert_true(try_change(key, 0));
	}
}

static void overwrite(void)
{
	for (uint64_t i = draw(200); i > 0; i--)
		(void)set(draw(9), 1 + draw(3000));
}

/* Another program takes the disk for a moment, and so may make a merge fail. */
static void share_disk(void)
{
	uint64_t foreign_bytes = volume.sim.foreign_bytes;

	volume.sim.recovering = true; /* no power cut: a start needs some space */
	(void)compaction_run(volume.store, false);
	if (recover())
		return;
	volume_leave_free(&volume, draw(40000));
	(void)try_change(draw(KEYS), 1 + draw(1000));
	volume.sim.foreign_bytes = foreign_bytes;
	(void)compaction_run(volume.store, false);
	volume_set_foreign(&volume, foreign_bytes);
	volume.sim.recovering = false;
}

/* Asks for the key of a recent change, at the revision of another one. */
static void ask_history(void)
{
	size_t span = 1 + draw(1 + draw(1 + draw(change_count)));
	size_t at = change_count - 1 - draw(span);
	struct volume_change then = {.key = changes[change_count - 1 - draw(span)].key};

	for (size_t i = 0; i <= at; i++) {
		if (changes[i].key == then.key)
			then = changes[i];
	}
	if (volume_remembers(&volume, &then, changes[at].seq))
		seen.remembered++;
	else
		seen.forgotten++;
}

static void take_step(void)
{
	switch (draw(8)) {
	case 0:
		fill();
		break;
	case 1:
	case 2:
		remove_some(1 + draw(100));
		break;
	case 3:
		(void)set(draw(KEYS), 1 + draw(volume.sim.volume_bytes));
		break;
	case 4:
		share_disk();
		break;
	case 5:
		cut_power();
		break;
	default:
		overwrite();
	}
	(void)recover();
	for (int i = 0; i < 8 && change_count > 0; i++)
		ask_history();
}

static void try_volume(uint64_t seed)
{
	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	generator.state = cut.generator.state = seed;
	change_count = 0;
	memset(has_value, 0, sizeof(has_value));
	uint64_t bytes = (200 << 10) + draw(300 << 10);
	volume_init(&volume, bytes);
	volume.sim.hook = count_call;
	volume.sim.foreign_bytes = draw(2) * draw(bytes / 3);
	start();
	for (int i = 0; i < STEPS; i++)
		take_step();
	fill();
	remove_some(100);
	assert_true(set(0, bytes / 5));
	volume_release(&volume);
	sim_disk_release(&cut.disk);
	cut.has_happened = false;
}

TEST(deletes_recover_a_full_volume_and_history_stays_correct)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL) * 1000);
	uint64_t volumes = number_from("ARYAVARTH_VOLUMES", SANITIZED ? 2 : sample_of(90));

	ary_diag_set_level(ARY_DIAG_ERROR);
	for (size_t i = 0; i < KEYS; i++)
		snprintf(keys[i], sizeof(keys[i]), "%c/%zu", "abc"[i % 3], i);
	for (uint64_t i = 0; i < volumes; i++)
		try_volume(seed + i);
	/* Here a delete stalls on a full disk, where merges cannot make room for a value. */
	if (!SANITIZED)
		try_volume(389);
	print_message("%u refusals, %u power cuts, %u right answers, %u forgotten\n", seen.refusals,
		      seen.cuts, seen.remembered, seen.forgotten);
	assert_true(seen.remembered > 0);
}
