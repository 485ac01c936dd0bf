/* SPDX-License-Identifier: MIT */
/* Promise: on a volume of any size, with any fills, deletes, uploads, slow readers and power cuts,
 * also under a hidden quota or with oversized segments:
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
#include "base/number.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/sim/thread_use.h"
#include "lib/store/compaction.h"
#include "lib/store/volume.h"
#include "lib/test.h"
#include "store/feed/feed.h"
#include "store/history/history.h"

enum {
	KEYS = 4096,
	CHANGES_MAX = 100000,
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

/* Readers that never go on. */
static struct ary_history *slow_history;
static struct ary_feed *slow_feed;

static struct {
	unsigned refusals, cuts, remembered, forgotten, quotas, readers, oversized;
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

static void end_readers(void)
{
	if (slow_history != NULL)
		ary_history_close(slow_history);
	ary_feed_close(slow_feed);
	slow_history = NULL;
	slow_feed = NULL;
}

/* The feed has one line of a full pass, which pins all later segments. */
static void begin_readers(void)
{
	struct ary_feed_item item;
	uint64_t seq = changes[change_count - 1 - draw(change_count)].seq;

	end_readers();
	assert_int_equal(ary_history_open(volume.store, NULL, &slow_history, NULL), ARY_OK);
	slow_feed = ary_feed_open(volume.store, seq, ary_bytes_of(""), false);
	assert_int_equal(ary_feed_next(slow_feed, &item, NULL), ARY_OK);
	seen.readers++;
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
	end_readers();
	(void)ary_store_close(volume.store, NULL);
	volume.store = NULL;
	sim_disk_release(&volume.sim.disk);
	volume.sim.disk = cut.disk;
	cut.disk = (struct sim_disk){.inode_count = 0};
	cut.has_happened = false;
	/* The cut may bring files back whose space was used again, which no file system does. */
	if (volume.sim.quota_bytes > 0)
		volume.sim.quota_bytes =
			ary_max_u64(volume.sim.quota_bytes, volume_used_bytes(&volume));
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

static uint64_t capacity_bytes(void)
{
	return volume.sim.quota_bytes > 0 ? volume.sim.quota_bytes
					  : volume.sim.volume_bytes - volume.sim.foreign_bytes;
}

static bool set(size_t key, uint64_t size)
{
	if (try_change(key, size))
		return true;
	const struct ary_stats stats = volume_stats(&volume);
	uint64_t needed_bytes = stats.live_bytes + size * 3 / 2 + stats.disk_reserve_bytes +
				stats.logs * CONTROL_BYTES;
	if (capacity_bytes() > needed_bytes + UNUSED_BYTES_MAX)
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

	/* The shortest values of all keys may fit. */
	for (size_t i = 0; set(draw_unused_key(), 1 + draw(size_max)); i++)
		size_max *= i == KEYS ? 8 : 1;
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
	uint64_t quota_bytes = volume.sim.quota_bytes;

	volume.sim.recovering = true; /* no power cut: a start needs some space */
	(void)compaction_run(volume.store, false);
	if (recover())
		return;
	if (quota_bytes > 0)
		volume.sim.quota_bytes =
			ary_min_u64(quota_bytes, volume_used_bytes(&volume) + draw(40000));
	volume_leave_free(&volume, quota_bytes > 0 ? UINT64_MAX : draw(40000));
	(void)try_change(draw(KEYS), 1 + draw(1000));
	volume.sim.foreign_bytes = foreign_bytes;
	volume.sim.quota_bytes = quota_bytes;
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

static void take_step(uint64_t size_bytes)
{
	switch (draw(9)) {
	case 0:
		fill();
		break;
	case 1:
	case 2:
		remove_some(1 + draw(100));
		break;
	case 3:
		(void)set(draw(KEYS), 1 + draw(size_bytes));
		break;
	case 4:
		share_disk();
		break;
	case 5:
		cut_power();
		break;
	case 6:
		if (change_count > 0)
			begin_readers();
		break;
	default:
		overwrite();
	}
	(void)recover();
	for (int i = 0; i < 8 && change_count > 0; i++)
		ask_history();
}

/* Fills up to 65 % with segments of up to a fifth of the capacity, as 0.4.0 did. Then replaces all
 * values several times, with readers and power cuts, which must never be refused. */
static void outgrow_oversized_segments(void)
{
	const struct ary_store_options usual = volume.options;
	uint64_t bytes = capacity_bytes() / 100 * (40 + draw(25));
	size_t count = 0;

	volume.options.rotate_bytes = capacity_bytes() / (5 + draw(4));
	start();
	while (volume_stats(&volume).log_bytes < bytes && try_change(count, 500))
		count++;
	volume.options.rotate_bytes = volume.options.segment_bytes_min = usual.rotate_bytes;
	cut_power();
	(void)recover();
	for (size_t i = 0; i < 3 * count; i++) {
		if (draw(count) == 0)
			begin_readers();
		assert_true(try_change(draw(count), 500));
	}
	remove_some(100);
	seen.oversized++;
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
	if (seed % 3 == 1)
		volume_hide_size(&volume);
	seen.quotas += seed % 3 == 1;
	if (seed % 3 == 2)
		outgrow_oversized_segments();
	else
		start();
	for (int i = 0; i < STEPS; i++)
		take_step(bytes);
	fill();
	remove_some(100);
	assert_true(set(0, bytes / 5));
	end_readers();
	volume_release(&volume);
	sim_disk_release(&cut.disk);
	cut.has_happened = false;
}

TEST(deletes_recover_a_full_volume_and_history_stays_correct)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL) * 1000);
	uint64_t volumes =
		number_from("ARYAVARTH_VOLUMES", SANITIZED ? 3 : ary_max_u64(sample_of(90), 3));

	ary_diag_set_level(ARY_DIAG_ERROR);
	for (size_t i = 0; i < KEYS; i++)
		snprintf(keys[i], sizeof(keys[i]), "%c/%zu", "abc"[i % 3], i);
	for (uint64_t i = 0; i < volumes; i++)
		try_volume(seed + i);
	print_message("%u refusals, %u power cuts, %u right answers, %u forgotten\n", seen.refusals,
		      seen.cuts, seen.remembered, seen.forgotten);
	print_message("%u quotas, %u times oversized, %u slow readers\n", seen.quotas,
		      seen.oversized, seen.readers);
	assert_true(seen.remembered > 0);
}
