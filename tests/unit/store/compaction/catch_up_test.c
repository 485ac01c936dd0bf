/* SPDX-License-Identifier: MIT */
/* Promise: in a cluster, compaction spares the entries that a member lacks, within a limit that the
 * volume sets. A member that copies or catches up gets nearly all spare space. Compaction drops
 * the entries when all members have them, also if no write follows. */
/* Tier: tsan */
#include <string.h>

#include "lib/cluster/node.h"
#include "lib/sim/env.h"
#include "lib/test.h"
#include "store/commit/commit.h"
#include "store/raftlog/raft_log.h"

enum { VALUE_BYTES = 10000 };

static struct node node;

static int setup(void **state)
{
	(void)state;
	node_begin(&node);
	node.test.options.history_ms = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&node);
	return 0;
}

EACH(setup, teardown);

static void set_replicated(struct ary_store *store, struct ary_job *job)
{
	ary_raft_log_set_replicated_seq(store, *(const uint64_t *)job->context);
}

/* All members have the entries up to SEQ. */
static void replicate(uint64_t seq)
{
	struct ary_job job = {.run = set_replicated, .context = &seq};

	ary_commit_run_job(node.test.store, &job);
}

static void open_leader(void)
{
	node_open(&node);
	replicate(0);
	node_become_leader(&node, 2);
}

/* Writes one key COUNT times. Returns the last seq. */
static uint64_t overwrite(int count)
{
	char value[VALUE_BYTES + 1] = "";

	memset(value, 'x', VALUE_BYTES);
	for (int i = 0; i < count; i++)
		store_test_set(&node.test, "document", value);
	return node.sent_last;
}

/* Returns the seq after which the log has every entry, once no compaction runs. */
static uint64_t base(void)
{
	struct ary_compaction_report report;
	struct ary_replicated_log log;

	do {
		ary_thread_sleep(1);
		ary_store_compaction_report(node.test.store, &report);
	} while (report.state == ARY_COMPACTION_RUNNING);
	node_describe(&node, &log);
	return log.base;
}

static void compact(void)
{
	assert_int_equal(store_test_compact(&node.test).status, ARY_OK);
}

TEST(only_a_full_compaction_drops_entries_that_a_member_lacks)
{
	node.test.options.rotate_bytes = VALUE_BYTES;
	open_leader();
	uint64_t seq = overwrite(3);
	overwrite(3);
	replicate(seq);
	compact();
	assert_int_equal(base(), seq);
	assert_int_equal(node_try_read(&node, seq), ARY_OK);
	assert_int_equal(store_test_compact_full(&node.test).status, ARY_OK);
	assert_int_equal(node_try_read(&node, seq), ARY_NOT_FOUND);
}

TEST(compaction_starts_when_the_members_have_caught_up)
{
	node.test.options.compact_stale_bytes = UINT64_C(5) * VALUE_BYTES;
	open_leader();
	uint64_t before = base();
	uint64_t seq = overwrite(6);
	replicate(seq - 1);
	assert_int_equal(base(), before);
	replicate(seq);
	assert_int_equal(base(), seq);
}

TEST(member_that_always_lacks_the_last_entry_does_not_block_compaction)
{
	node.test.options.compact_stale_bytes = UINT64_C(5) * VALUE_BYTES;
	open_leader();
	uint64_t first = overwrite(1);
	for (int i = 0; i < 8; i++) {
		uint64_t seq = overwrite(1);
		replicate(seq - 1);
		assert_true(base() < seq);
	}
	assert_true(base() > first);
}

TEST(repeated_compactions_seal_only_one_segment_while_a_member_lags)
{
	node.test.options.purge_wait_ms = 1;
	open_leader();
	uint64_t seq = overwrite(3);
	replicate(seq - 1);
	uint64_t segments = store_test_stats(&node.test).logs;
	for (int i = 0; i < 3; i++) {
		compact();
		assert_int_equal(store_test_stats(&node.test).logs, segments + 1);
		overwrite(3);
	}
	replicate(node.sent_last - 1);
	compact();
	assert_int_equal(base(), seq);
}

/* The volume has room for 42 values beside the live one. A quarter of that is reached with the
 * eleventh stale value. */
TEST(disk_space_limits_the_entries_kept_for_a_lagging_member)
{
	node.test.options.rotate_bytes = VALUE_BYTES;
	fault_env_set_space(node.test.faults, UINT64_C(23) * VALUE_BYTES, UINT64_C(1) << 20);
	open_leader();
	uint64_t seq = overwrite(20);
	node_reopen(&node);
	replicate(0);
	node_become_leader(&node, 3);
	store_test_set(&node.test, "measures", "the free space");
	compact();
	assert_int_equal(base(), seq - 12);
}

static void set_awaited(struct ary_store *store, struct ary_job *job)
{
	ary_raft_log_set_awaited_seq(store, *(const uint64_t *)job->context);
}

/* As above. An absent member lacks all values, and an awaited one the last 15. */
TEST(awaited_member_gets_more_than_an_absent_one)
{
	node.test.options.rotate_bytes = VALUE_BYTES;
	fault_env_set_space(node.test.faults, UINT64_C(23) * VALUE_BYTES, UINT64_C(1) << 20);
	open_leader();
	uint64_t awaited = overwrite(20) - 15;
	node_reopen(&node);
	replicate(0);
	ary_commit_run_job(node.test.store,
			   &(struct ary_job){.run = set_awaited, .context = &awaited});
	node_become_leader(&node, 3);
	store_test_set(&node.test, "measures", "the free space");
	compact();
	assert_int_equal(base(), awaited);
}

/* The volume has room for 90 values. Only stalled writes start a compaction. */
TEST(stalled_writes_take_the_spared_log_last)
{
	static struct sim_env sim;

	sim_env_init_durable(&sim);
	sim.volume_bytes = UINT64_C(100) * VALUE_BYTES;
	node.test.options.env = &sim.env;
	node.test.options.rotate_bytes = VALUE_BYTES;
	node.test.options.segment_bytes_min = VALUE_BYTES;
	node.test.options.batch_bytes_max = VALUE_BYTES;
	node.test.options.disk_reserve_bytes = UINT64_C(10) * VALUE_BYTES;
	node.test.options.compact_stale_bytes = sim.volume_bytes;
	open_leader();
	uint64_t seq = overwrite(50);
	replicate(seq);
	ary_commit_run_job(node.test.store, &(struct ary_job){.run = set_awaited, .context = &seq});
	overwrite(60);
	assert_int_equal(base(), seq);
	overwrite(60);
	assert_true(base() > seq);
	assert_int_equal(ary_store_close(node.test.store, NULL), ARY_OK);
	node.test.store = NULL;
	sim_env_release(&sim);
}
