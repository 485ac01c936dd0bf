/* SPDX-License-Identifier: MIT */
/* Promise: while there is room, a compaction delays no write by an exact count of the free space,
 * which is a syncfs on btrfs. */
/* Tier: tsan */
#include "lib/store/compaction.h"
#include "lib/store/volume.h"
#include "lib/test.h"
#include "store/commit/commit.h"

enum { VOLUME_BYTES = 1 << 20 };

static struct volume volume;
static _Thread_local bool is_commit_thread;
static atomic_uint delaying_counts;

static void mark_commit_thread(struct ary_store *store, struct ary_job *job)
{
	(void)store;
	(void)job;
	is_commit_thread = true;
}

/* As btrfs, which reports too much free space unless the count is exact. */
static enum ary_status count_late(struct ary_dir *dir, bool exact, uint64_t *free_bytes_out,
				  uint64_t *total_bytes_out, struct ary_error *err)
{
	(void)dir;
	(void)err;
	delaying_counts += exact && is_commit_thread;
	*free_bytes_out = sim_env_free_bytes(&volume.sim) + (exact ? 0 : 1000);
	*total_bytes_out = VOLUME_BYTES;
	return ARY_OK;
}

TEST(compaction_runs_no_slow_exact_free_space_query_on_the_thread_that_commits_writes)
{
	static struct ary_env_ops ops;
	struct volume_change change = {.key = "busy", .size = 1000};

	volume_init(&volume, VOLUME_BYTES);
	ops = *volume.sim.env.ops;
	ops.dir_space = count_late;
	volume.sim.env.ops = &ops;
	volume_reopen(&volume);
	for (int i = 0; i < 60; i++)
		assert_int_equal(volume_write(&volume, &change), ARY_OK);
	ary_commit_run_job(volume.store, &(struct ary_job){.run = mark_commit_thread});
	assert_int_equal(compaction_run(volume.store, false).status, ARY_OK);
	assert_true(volume_stats(&volume).history_bytes > 0);
	assert_int_equal(delaying_counts, 0);
	volume_release(&volume);
}
