/* SPDX-License-Identifier: MIT */
/* Promise: after a power failure before any call, a folder of backups has an intact newest backup
 * with everything that was reported as saved, and takes further increments. That also holds if one
 * earlier call has failed. */
/* Tier: asan */
#include "app/backup/folder.h"

#include "change/feed_line.h"
#include "lib/sim/crash.h"
#include "lib/sim/env.h"
#include "lib/test.h"

enum { STORE = 7, STEPS = 5, RESETS = 20 };

struct world {
	struct sim_env sim;
	struct sim_random random;
	uint64_t saved_seq; /* of the last step that has succeeded */
	uint64_t begun_seq; /* of the last step that has begun */
	unsigned calls;
	unsigned failing_call; /* 0: none */
	unsigned torn_tails;   /* how many states had one */
};

static enum ary_status open_folder(struct sim_env *sim, bool is_for_writing,
				   struct ary_backup_folder *out)
{
	const struct ary_backup_folder_options options = {
		.env = &sim->env,
		.path = "backups/logs",
		.is_for_writing = is_for_writing,
	};
	struct ary_error err;

	return ary_backup_folder_open(&options, out, &err);
}

/* Writes lines that fill several sectors and end with the Mark of SEQ. */
static enum ary_status write_lines(struct ary_file *file, uint64_t seq)
{
	const struct ary_feed_mark mark = {.seq = seq, .time_ms = 1, .store = STORE};
	struct ary_buf lines = {.size = 0};
	size_t written;

	for (int i = 0; i < RESETS; i++)
		assert_true(ary_feed_line_reset(ary_bytes_of(""), 1, &lines));
	assert_true(ary_feed_line_mark(&mark, &lines));
	enum ary_status status = ary_file_write_at(file, 0, lines.data, lines.size, &written, NULL);
	ary_buf_release(&lines);
	return status;
}

/* Saves the state of SEQ, as a call of the command backup does. */
static bool save(struct sim_env *sim, uint64_t seq, bool is_full)
{
	struct ary_backup_folder folder;
	struct ary_file *incoming = NULL;
	struct ary_error err;

	if (open_folder(sim, true, &folder) != ARY_OK)
		return false;
	enum ary_status status = ary_dir_unlink_if_there(folder.dir, ARY_BACKUP_INCOMING, &err);
	if (status == ARY_OK)
		status = ary_file_open(folder.dir, ARY_BACKUP_INCOMING, ARY_OPEN_CREATE_NEW,
				       &incoming, &err);
	if (status == ARY_OK)
		status = write_lines(incoming, seq);
	if (status == ARY_OK && (is_full || folder.count == 0))
		status = ary_backup_folder_add(&folder, incoming, STORE, false, &err);
	else if (status == ARY_OK)
		status = ary_backup_folder_append(&folder, folder.files, incoming, &err);
	(void)ary_file_close(incoming, NULL);
	ary_backup_folder_close(&folder);
	return status == ARY_OK;
}

/* Verifies all backups, as a restore sees them. Returns the newest revision; 0: there is none. */
static uint64_t verify(struct world *world, struct sim_env *sim)
{
	struct ary_backup_folder folder;
	struct ary_error err;

	assert_int_equal(open_folder(sim, false, &folder), ARY_OK);
	for (size_t i = 0; i < folder.count; i++) {
		const struct ary_backup_file *file = &folder.files[i];

		if (ary_backup_file_verify_all(folder.dir, file, &err) != ARY_OK)
			fail_msg("after call %u: %s", world->calls, err.text);
		world->torn_tails += file->size < sim_disk_find(&sim->disk, file->name).bytes->size;
	}
	uint64_t seq = folder.count > 0 ? folder.files[0].last.seq : 0;
	ary_backup_folder_close(&folder);
	return seq;
}

static bool check_state(void *context, struct sim_disk *state)
{
	struct world *world = context;
	struct sim_env after;

	sim_env_init(&after);
	sim_disk_copy(state, &after.disk);
	uint64_t seq = verify(world, &after);
	assert_true(seq >= world->saved_seq && seq <= world->begun_seq);
	assert_true(save(&after, STEPS + 1, false));
	assert_int_equal(verify(world, &after), STEPS + 1);
	sim_env_release(&after);
	return true;
}

static void cut_power(struct world *world, struct sim_env *sim)
{
	const struct sim_crash_options options = {
		.exhaustive_max = world->failing_call == 0 ? 50 : 0,
		.mixes = world->failing_call == 0 ? 20 : 1,
		.random = &world->random,
	};

	(void)sim_crash_states(sim, &options, check_state, world);
}

static enum sim_verdict before_call(void *context, struct sim_call *call)
{
	struct world *world = context;

	if (++world->calls > world->failing_call)
		cut_power(world, call->sim);
	if (world->calls != world->failing_call)
		return SIM_DO;
	call->short_bytes = call->data.size / 2;
	return call->op == SIM_OP_WRITE ? SIM_FAIL_SPACE : SIM_FAIL_IO;
}

/* Makes two full backups with increments. */
static void run(struct world *world)
{
	sim_env_init(&world->sim);
	world->sim.hook = before_call;
	world->sim.hook_context = world;
	for (uint64_t seq = 1; seq <= STEPS; seq++) {
		bool can_fail = world->calls < world->failing_call;

		world->begun_seq = seq;
		if (save(&world->sim, seq, seq == 4))
			world->saved_seq = seq;
		else
			assert_true(can_fail);
	}
	cut_power(world, &world->sim);
	sim_env_release(&world->sim);
}

TEST(backup_folder_keeps_all_saved_changes_after_a_power_failure)
{
	struct world world = {.failing_call = 0};

	run(&world);
	assert_int_equal(world.saved_seq, STEPS);
	assert_true(world.torn_tails > 0);
}

TEST(backup_folder_keeps_saved_changes_after_any_io_error_and_power_failure)
{
	for (unsigned call = 1;; call++) {
		struct world world = {.failing_call = call};

		run(&world);
		if (world.calls < call)
			break;
	}
}
