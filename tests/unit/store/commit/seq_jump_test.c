/* SPDX-License-Identifier: MIT */
/* Promise: in a cluster, a migration step is the first change after its Jump, as on a single node.
 * Otherwise history queries would take the migration for a restore. A step may use the disk
 * reserve, and the values of a migration may not. */
/* Tier: tsan_soak */
#include "env/thread.h"
#include "lib/cluster/node.h"
#include "lib/test.h"
#include "store/placement/placement.h"

static const uint64_t MOVE = UINT64_C(1) << 40;

static struct node leader;
static struct ary_wait_group pending;
static struct ary_write writes[3];

static int setup(void **state)
{
	(void)state;
	node_begin(&leader);
	leader.may_jump = true;
	ary_wait_group_init(&pending);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&leader);
	ary_wait_group_release(&pending);
	return 0;
}

EACH(setup, teardown);

static struct ary_write set_of(const char *key)
{
	return (struct ary_write){.op = ARY_WRITE_SET, .key = ary_bytes_of(key)};
}

static struct ary_write write_of(const struct ary_placement_step *step)
{
	struct ary_write write = set_of(ARY_PLACEMENT_KEY);

	write.step = step;
	return write;
}

/* Returns the step that begins a migration of PREFIX, with a number above MOVE_MIN. */
static struct ary_placement_step begin_step(const char *prefix, uint64_t move_min)
{
	const struct ary_placement placement = {.prefix = ary_bytes_of(prefix),
						.state = ARY_PLACEMENT_HERE,
						.to = ary_bytes_of("http://b"),
						.move = move_min};

	return (struct ary_placement_step){.placement = placement, .count = 1};
}

static void note_done(struct ary_write *write)
{
	(void)write;
	ary_wait_group_leave(&pending);
}

/* Runs on the commit thread, so that thread finds both writes in its queue. */
static void submit_others(struct ary_write *write)
{
	for (size_t i = 1; i < 3; i++) {
		writes[i].done = note_done;
		ary_wait_group_enter(&pending);
		ary_store_submit(leader.test.store, &writes[i]);
	}
	note_done(write);
}

TEST(write_queued_before_a_shard_move_commits_before_the_move_skips_revisions)
{
	const struct ary_placement_step first = begin_step("a/", 0);
	const struct ary_placement_step jumping = begin_step("b/", MOVE);

	node_open(&leader);
	node_become_leader(&leader, 2);
	writes[0] = write_of(&first);
	writes[0].done = submit_others;
	writes[1] = set_of("key");
	writes[2] = write_of(&jumping);
	ary_wait_group_enter(&pending);
	ary_store_submit(leader.test.store, &writes[0]);
	while (!ary_wait_group_wait(&pending, 1000))
		continue;
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(writes[i].status, ARY_OK);
	assert_int_equal(writes[1].seq, writes[0].seq + 1);
	assert_true(writes[2].seq > MOVE + ARY_SEQ_JUMP_MIN);
}

TEST(shard_with_a_full_disk_starts_an_incoming_move_but_refuses_values)
{
	const struct ary_placement_step claim = {
		.placement = {.prefix = ary_bytes_of("a/"),
			      .state = ARY_PLACEMENT_COPYING,
			      .at = ary_bytes_of("http://a"),
			      .move = MOVE},
		.count = 1,
	};
	struct ary_write step = write_of(&claim);
	struct ary_write copied = set_of("a/1");

	leader.test.options.disk_reserve_bytes = UINT64_MAX / 2;
	node_open(&leader);
	node_become_leader(&leader, 2);
	assert_int_equal(store_test_write(&leader.test, "key", "1"), ARY_NO_SPACE);
	assert_int_equal(ary_store_write(leader.test.store, &step), ARY_OK);
	assert_true(step.seq > MOVE + ARY_SEQ_JUMP_MIN);
	assert_int_equal(ary_store_ready(leader.test.store, NULL), ARY_NO_SPACE);
	copied.move = MOVE;
	assert_int_equal(ary_store_write(leader.test.store, &copied), ARY_NO_SPACE);
}
