/* SPDX-License-Identifier: MIT */
/* Promise: all nodes of a cluster have the same placements at the same seq, however they start, and
 * a new leader gives no prefix away whose last change the copy lacks. Older programs refuse the
 * directory from the first placement on. */
/* Tier: tsan */
#include "lib/cluster/node.h"
#include "lib/store/files.h"
#include "lib/test.h"
#include "store/feed/feed.h"
#include "store/placement/write_guard.h"
#include "store/salvage/salvage.h"

#define B "http://b.example:8080"

static struct node one, other;

static int setup(void **state)
{
	(void)state;
	node_begin(&one);
	node_begin(&other);
	one.test.options.rotate_bytes = other.test.options.rotate_bytes = 4000;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&one);
	node_end(&other);
	return 0;
}

EACH(setup, teardown);

/* Makes a cluster of the two nodes. The first one is the leader. */
static void found(void)
{
	node_open(&one);
	store_test_close(&one.test);
	node_copy(&one, &other);
	node_open(&one);
	node_open(&other);
	node_become_leader(&one, 2);
}

static void catch_up(void)
{
	node_deliver(&one, &other);
	node_commit(&other, ary_visibility_seq(one.test.store));
}

/* Takes a step for the prefix p/, with the store B. */
static struct ary_write take(struct store_test *test, enum ary_placement_state state, uint64_t move,
			     uint64_t copied)
{
	struct ary_placement_step step = {
		.placement = {.prefix = ary_bytes_of("p/"),
			      .state = state,
			      .move = move,
			      .copied = copied},
		.count = 1,
	};
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.step = &step,
	};

	*(state == ARY_PLACEMENT_HERE ? &step.placement.to : &step.placement.at) = ary_bytes_of(B);
	(void)ary_store_write(test->store, &write);
	write.step = NULL;
	return write;
}

static void give_away(struct store_test *test)
{
	uint64_t move = take(test, ARY_PLACEMENT_HERE, 0, 0).seq;

	assert_int_equal(take(test, ARY_PLACEMENT_AWAY, move, move).status, ARY_OK);
}

static void expect_away(struct store_test *test)
{
	assert_int_equal(ary_placements_check(test->store, ary_bytes_of("p/1")), ARY_MOVING);
	assert_int_equal(ary_placements_check(test->store, ary_bytes_of("q/1")), ARY_OK);
}

TEST(follower_applies_a_placement_map_change_only_after_commit)
{
	found();
	give_away(&one.test);
	node_deliver(&one, &other);
	node_reopen(&other);
	assert_false(ary_placements_exist(other.test.store));
	node_commit(&other, ary_visibility_seq(one.test.store));
	expect_away(&other.test);
	node_become_leader(&other, 3);
	assert_int_equal(store_test_write(&other.test, "p/1", "x"), ARY_MOVING);
	node_reopen(&other);
	expect_away(&other.test);
}

TEST(writing_the_key_of_the_placement_map_does_not_shard_an_unsharded_cluster)
{
	found();
	store_test_set(&one.test, ARY_PLACEMENT_KEY,
		       "{\"p/\":{\"state\":\"away\",\"at\":\"" B "\"}}");
	catch_up();
	assert_false(ary_placements_exist(other.test.store));
	node_reopen(&other);
	assert_false(ary_placements_exist(other.test.store));
}

TEST(new_leader_refuses_to_hand_a_prefix_over_to_a_shard_that_lacks_the_last_change)
{
	found();
	uint64_t move = take(&one.test, ARY_PLACEMENT_HERE, 0, 0).seq;
	catch_up();
	store_test_set(&one.test, "p/1", "late");
	catch_up();
	node_become_leader(&other, 3);
	assert_int_equal(take(&other.test, ARY_PLACEMENT_AWAY, move, move).status, ARY_CONFLICT);
	uint64_t copied = ary_visibility_seq(other.test.store);
	assert_int_equal(take(&other.test, ARY_PLACEMENT_AWAY, move, copied).status, ARY_OK);
}

TEST(uncommitted_move_start_truncated_from_the_raft_log_leaves_no_placement_map)
{
	found();
	uint64_t seq = ary_visibility_seq(one.test.store);
	one.loses = true;
	assert_int_not_equal(take(&one.test, ARY_PLACEMENT_HERE, 0, 0).status, ARY_OK);
	node_cut(&one, seq + 1);
	one.loses = false;
	node_become_leader(&one, 3);
	assert_false(ary_placements_exist(one.test.store));
	give_away(&one.test);
	node_reopen(&one);
	expect_away(&one.test);
}

TEST(log_is_flagged_as_sharded_by_a_record_and_after_compaction_by_its_format_version)
{
	found();
	give_away(&one.test);
	assert_true(store_has_text(one.test.path, "\"cmd\":\"Places\""));
	assert_int_equal(store_test_compact_full(&one.test).status, ARY_OK);
	assert_false(store_has_text(one.test.path, "\"cmd\":\"Places\""));
	assert_false(store_has_text(one.test.path, "\"version\":2"));
	assert_true(store_has_text(one.test.path, "\"version\":4"));
	node_reopen(&one);
	expect_away(&one.test);
}

TEST(placement_map_survives_conversion_to_a_cluster)
{
	store_test_open(&one.test);
	give_away(&one.test);
	store_test_close(&one.test);
	found();
	expect_away(&other.test);
	assert_true(store_has_text(other.test.path, "\"version\":4"));
}

/* Its numbers would be those that clients know from the old owner. */
TEST(cluster_accepts_a_moved_prefix_only_if_its_revision_is_far_above_the_source_shard)
{
	store_test_open(&one.test);
	assert_int_equal(take(&one.test, ARY_PLACEMENT_COPYING, 5, 0).status, ARY_OK);
	uint64_t seq = take(&one.test, ARY_PLACEMENT_COPYING, 5, 6).seq;
	store_test_close(&one.test);
	found();
	assert_int_equal(take(&one.test, ARY_PLACEMENT_COPYING, seq, 0).status, ARY_CONFLICT);
	assert_int_equal(take(&one.test, ARY_PLACEMENT_COPYING, 7, 0).status, ARY_OK);
}

TEST(unsharded_cluster_refuses_to_be_a_move_target)
{
	found();
	assert_int_equal(take(&one.test, ARY_PLACEMENT_COPYING, 1, 0).status, ARY_CONFLICT);
	assert_false(store_has_text(one.test.path, ARY_PLACEMENT_KEY));
}

static void expect_no_loss(void *context, const struct ary_loss *loss)
{
	(void)context;
	fail_msg("something of kind %d is lost", (int)loss->kind);
}

TEST(salvaged_shard_owns_nothing_even_without_the_sharded_format_version)
{
	const struct ary_salvage_options options = {
		.env = ary_env_posix(),
		.path = one.test.path,
		.new_path = other.test.path,
		.rotate_bytes = 1 << 20,
		.lost = expect_no_loss,
	};
	struct ary_salvage_report report;

	node_open(&one);
	node_become_leader(&one, 2);
	store_test_set(&one.test, "p/1", "old");
	give_away(&one.test);
	store_test_close(&one.test);
	assert_false(store_has_text(one.test.path, "\"version\":4"));
	assert_int_equal(ary_salvage_store(&options, &report, NULL), ARY_OK);
	store_test_open(&other.test);
	assert_int_equal(ary_placements_check(other.test.store, ary_bytes_of("p/1")), ARY_UNPLACED);
	store_test_expect(&other.test, "p/1", "old");
}
