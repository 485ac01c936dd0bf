/* SPDX-License-Identifier: MIT */
/* Promise: under a quota that the free space does not show, a store starts, serves reads, and has a
 * way out by deletes. Its ballast counts as free space, and a small store has none. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>

#include "base/diag.h"
#include "lib/store/compaction.h"
#include "lib/store/volume.h"
#include "lib/test.h"

enum { KIB = 1024, QUOTA_BYTES = 1024 * KIB, VALUE_BYTES = 1000 };

static struct volume volume;
static size_t key_count;

static enum ary_status set(size_t number, uint64_t size)
{
	char key[16];

	snprintf(key, sizeof(key), "%zu", number);
	return volume_write(&volume, &(struct volume_change){.key = key, .size = size});
}

static void add(size_t count)
{
	while (count-- > 0)
		assert_int_equal(set(key_count++, VALUE_BYTES), ARY_OK);
}

static void fill(void)
{
	enum ary_status status;

	while ((status = set(key_count, VALUE_BYTES)) == ARY_OK)
		key_count++;
	assert_int_equal(status, ARY_NO_SPACE);
}

static void expect_first_key(void)
{
	struct ary_value value;

	assert_int_equal(ary_store_get(volume.store, ary_bytes_of("0"), &value, NULL), ARY_OK);
	assert_int_equal(value.size, VALUE_BYTES);
	ary_value_release(&value);
}

static void expect_way_out(void)
{
	for (size_t i = 1; i < key_count; i += 4)
		assert_int_equal(set(i, 0), ARY_OK);
	add(key_count / 8);
	expect_first_key();
}

static void pass_time(void)
{
	volume_set_foreign(&volume, 0);
}

static int setup(void **state)
{
	(void)state;
	ary_diag_set_level(ARY_DIAG_ERROR);
	key_count = 0;
	volume_init(&volume, QUOTA_BYTES);
	volume.sim.disk.always_durable = true;
	volume_hide_size(&volume);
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

static uint64_t ballast_bytes(void)
{
	const struct ary_stats stats = volume_stats(&volume);

	return stats.disk_free_bytes - sim_env_free_bytes(&volume.sim);
}

TEST(ballast_is_part_of_the_reserve_and_at_most_half_of_the_store)
{
	add(3);
	assert_int_equal(ballast_bytes(), 0);
	for (int i = 0; i < 500; i++) {
		add(1);
		assert_true(ballast_bytes() <= volume_stats(&volume).log_bytes / 2);
		assert_true(ballast_bytes() < volume_stats(&volume).disk_reserve_bytes);
	}
	assert_true(ballast_bytes() > volume_stats(&volume).disk_reserve_bytes * 3 / 4);
	assert_int_equal(ary_store_close(volume.store, NULL), ARY_OK);
	volume.store = NULL;
	assert_true(volume_used_bytes(&volume) < key_count * 1500 + 20 * (size_t)KIB);
}

TEST(ballast_is_released_near_the_visible_end_of_a_volume)
{
	add(200);
	volume.sim.quota_bytes = 0;
	volume_set_foreign(&volume, sim_env_free_bytes(&volume.sim) - 20 * (uint64_t)KIB);
	add(1);
	assert_int_equal(ballast_bytes(), 0);
}

TEST(deletes_lead_out_of_a_full_quota_again_and_again)
{
	for (int round = 0; round < 3; round++) {
		fill();
		assert_true(volume_stats(&volume).live_bytes > QUOTA_BYTES * 85 / 100);
		assert_int_equal(ary_store_probe(volume.store, NULL), ARY_NO_SPACE);
		for (size_t i = 0; i < key_count; i++)
			assert_int_equal(set(i, 0), ARY_OK);
		key_count = 0;
	}
}

TEST(deletes_lead_out_of_a_full_quota_after_a_restart)
{
	fill();
	volume_reopen(&volume);
	assert_int_equal(set(key_count, VALUE_BYTES), ARY_NO_SPACE);
	expect_way_out();
}

/* Closes the store, and lets other programs take all of the quota but FREE_BYTES. */
static void reopen_with(uint64_t free_bytes)
{
	assert_int_equal(ary_store_close(volume.store, NULL), ARY_OK);
	volume.store = NULL;
	volume.sim.quota_bytes = volume_used_bytes(&volume) + free_bytes;
	volume_reopen(&volume);
}

TEST(server_that_starts_without_its_reserve_is_not_ready_before_any_write)
{
	add(400);
	reopen_with(volume_stats(&volume).disk_reserve_bytes);
	assert_int_equal(ary_store_probe(volume.store, NULL), ARY_NO_SPACE);
	expect_way_out();
}

TEST(first_delete_of_a_command_uses_the_last_bytes_of_a_quota)
{
	add(400);
	volume.options.scrub = false;
	reopen_with(KIB);
	assert_int_equal(set(1, 0), ARY_OK);
}

TEST(deletes_lead_out_after_another_program_has_taken_the_rest_of_the_quota)
{
	add(400);
	volume.sim.quota_bytes = volume_used_bytes(&volume);
	expect_way_out();
}

TEST(writes_resume_when_the_quota_is_raised)
{
	fill();
	volume.sim.quota_bytes = UINT64_C(2) * QUOTA_BYTES;
	pass_time();
	add(key_count / 2);
	assert_int_equal(ary_store_probe(volume.store, NULL), ARY_OK);
}

static void make_history(void)
{
	add(20);
	for (int i = 0; i < 16; i++) {
		for (size_t key = 0; key < key_count; key++)
			assert_int_equal(set(key, VALUE_BYTES), ARY_OK);
		assert_int_equal(compaction_run(volume.store, false).status, ARY_OK);
	}
}

TEST(history_yields_to_a_quota_only_while_that_helps)
{
	make_history();
	uint64_t history_bytes = volume_stats(&volume).history_bytes;
	volume.sim.quota_bytes = 1;
	for (int i = 0; i < 20; i++) {
		assert_int_equal(set(0, 5 * (uint64_t)VALUE_BYTES), ARY_NO_SPACE);
		pass_time();
	}
	assert_true(volume_stats(&volume).history_bytes > history_bytes * 3 / 4);
	volume.sim.quota_bytes = volume_used_bytes(&volume) + 8 * (uint64_t)KIB;
	add(80);
}

TEST(history_yields_to_a_quota_on_a_file_system_that_cannot_allocate)
{
	volume.sim.can_allocate = false;
	make_history();
	volume.sim.quota_bytes = volume_used_bytes(&volume) + 8 * (uint64_t)KIB;
	add(150);
	assert_true(volume_stats(&volume).history_bytes > 0);
}

TEST(merge_that_meets_a_quota_fails_without_dropping_history)
{
	volume.options.compact_stale_bytes = 0;
	volume_reopen(&volume);
	make_history();
	for (size_t key = 0; key < key_count; key += 2)
		assert_int_equal(set(key, 0), ARY_OK);
	volume.sim.quota_bytes = volume_used_bytes(&volume) - ballast_bytes() + 2 * (uint64_t)KIB;
	(void)compaction_run(volume.store, false);
	assert_int_equal(volume_stats(&volume).history_since, 0);
	assert_false(volume_stats(&volume).read_only);
}

/* A store without a reserve fills the quota to its last byte, as 0.5.0 did. */
TEST(store_that_has_used_up_its_quota_stays_writable_and_starts)
{
	volume.options.disk_reserve_bytes = 0;
	volume.sim.can_allocate = false;
	volume_reopen(&volume);
	add(100);
	volume.sim.quota_bytes = volume_used_bytes(&volume) + 100;
	assert_int_equal(set(key_count, VALUE_BYTES), ARY_NO_SPACE);
	assert_false(volume_stats(&volume).read_only);
	volume.sim.quota_bytes = volume_used_bytes(&volume);
	volume_reopen(&volume);
	expect_first_key();
	assert_int_equal(volume_stats(&volume).keys, 100);
	volume.sim.quota_bytes = QUOTA_BYTES;
	pass_time();
	add(1);
}

/* As btrfs at the end of a quota, where even an overwrite needs space. */
static enum sim_verdict refuse_all(void *context, struct sim_call *call)
{
	(void)context;
	return call->op == SIM_OP_WRITE || call->op == SIM_OP_TRUNCATE ? SIM_FAIL_SPACE : SIM_DO;
}

static void close_and_refuse_all(void)
{
	add(10);
	assert_int_equal(ary_store_close(volume.store, NULL), ARY_OK);
	volume.store = NULL;
	volume.sim.hook = refuse_all;
}

TEST(log_that_is_known_to_be_durable_opens_for_writing_without_any_space)
{
	close_and_refuse_all();
	volume_reopen(&volume);
	assert_false(volume_stats(&volume).read_only);
	assert_int_equal(set(1, 0), ARY_NO_SPACE);
	assert_false(volume_stats(&volume).read_only);
}

TEST(server_whose_recovery_cannot_write_serves_reads)
{
	close_and_refuse_all();
	sim_disk_unlink(&volume.sim.disk, SIM_OUTER "WATERMARK");
	volume_reopen(&volume);
	expect_first_key();
	struct ary_error err;
	assert_int_equal(ary_store_ready(volume.store, &err), ARY_READ_ONLY);
	assert_non_null(strstr(err.text, "No space left"));
}

static enum sim_verdict break_ballast(void *context, struct sim_call *call)
{
	const enum sim_op *op = context;

	return call->op == *op && strstr(call->name, "BALLAST") != NULL ? SIM_FAIL_IO : SIM_DO;
}

TEST(ballast_that_fails_for_another_reason_fails_no_write)
{
	static enum sim_op ops[] = {SIM_OP_CREATE, SIM_OP_UNLINK, SIM_OP_TRUNCATE};

	for (size_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
		assert_int_equal(ary_store_close(volume.store, NULL), ARY_OK);
		volume.store = NULL;
		volume.sim.hook = break_ballast;
		volume.sim.hook_context = &ops[i];
		volume_reopen(&volume);
		add(30);
		assert_int_equal(ballast_bytes(), 0);
	}
}
