/* SPDX-License-Identifier: MIT */
/* Promise: all machines of a cluster have the same places at the same seq, however they start, and
 * a new leader gives no prefix away whose last change the copy lacks. Older programs refuse the
 * directory from the first place on. */
#include "lib/cluster/node.h"
#include "lib/store/files.h"
#include "lib/test.h"
#include "store/feed/feed.h"
#include "store/placement/write_guard.h"
#include "store/salvage/salvage.h"

#define B "http://b.example:8080"

static struct machine one, other;

static int setup(void **state)
{
	(void)state;
	machine_begin(&one);
	machine_begin(&other);
	one.test.options.rotate_bytes = other.test.options.rotate_bytes = 4000;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	machine_end(&one);
	machine_end(&other);
	return 0;
}

EACH(setup, teardown);

/* Makes a cluster of the two. The first one leads. */
static void found(void)
{
	machine_open(&one);
	store_test_close(&one.test);
	machine_copy(&one, &other);
	machine_open(&one);
	machine_open(&other);
	machine_lead(&one, 2);
}

static void catch_up(void)
{
	machine_deliver(&one, &other);
	machine_commit(&other, ary_feed_last_seq(one.test.store));
}

/* Takes a step for the prefix p/, with the store B. */
static struct ary_write take(struct store_test *test, enum ary_place_state state, uint64_t move,
			     uint64_t copied)
{
	struct ary_place_step step = {
		.place = {.prefix = ary_bytes_of("p/"),
			  .state = state,
			  .move = move,
			  .copied = copied},
		.count = 1,
	};
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACES_KEY),
		.step = &step,
	};

	*(state == ARY_PLACE_HERE ? &step.place.to : &step.place.at) = ary_bytes_of(B);
	(void)ary_store_write(test->store, &write);
	write.step = NULL;
	return write;
}

static void give_away(struct store_test *test)
{
	uint64_t move = take(test, ARY_PLACE_HERE, 0, 0).seq;

	assert_int_equal(take(test, ARY_PLACE_AWAY, move, move).status, ARY_OK);
}

static void expect_away(struct store_test *test)
{
	assert_int_equal(ary_places_check(test->store, ary_bytes_of("p/1")), ARY_MOVING);
	assert_int_equal(ary_places_check(test->store, ary_bytes_of("q/1")), ARY_OK);
}

TEST(follower_has_a_place_once_it_is_committed)
{
	found();
	give_away(&one.test);
	machine_deliver(&one, &other);
	machine_reopen(&other);
	assert_false(ary_places_exist(other.test.store));
	machine_commit(&other, ary_feed_last_seq(one.test.store));
	expect_away(&other.test);
	machine_lead(&other, 3);
	assert_int_equal(store_test_write(&other.test, "p/1", "x"), ARY_MOVING);
	machine_reopen(&other);
	expect_away(&other.test);
}

TEST(value_with_that_key_is_an_ordinary_one_in_a_cluster_without_places)
{
	found();
	store_test_set(&one.test, ARY_PLACES_KEY, "{\"p/\":{\"state\":\"away\",\"at\":\"" B "\"}}");
	catch_up();
	assert_false(ary_places_exist(other.test.store));
	machine_reopen(&other);
	assert_false(ary_places_exist(other.test.store));
}

TEST(new_leader_keeps_a_prefix_that_has_changed_under_the_old_one)
{
	found();
	uint64_t move = take(&one.test, ARY_PLACE_HERE, 0, 0).seq;
	catch_up();
	store_test_set(&one.test, "p/1", "late");
	catch_up();
	machine_lead(&other, 3);
	assert_int_equal(take(&other.test, ARY_PLACE_AWAY, move, move).status, ARY_CONFLICT);
	uint64_t copied = ary_feed_last_seq(other.test.store);
	assert_int_equal(take(&other.test, ARY_PLACE_AWAY, move, copied).status, ARY_OK);
}

TEST(leader_that_loses_the_first_step_has_no_place)
{
	found();
	uint64_t seq = ary_feed_last_seq(one.test.store);
	one.loses = true;
	assert_int_not_equal(take(&one.test, ARY_PLACE_HERE, 0, 0).status, ARY_OK);
	machine_cut(&one, seq + 1);
	one.loses = false;
	machine_lead(&one, 3);
	assert_false(ary_places_exist(one.test.store));
	give_away(&one.test);
	machine_reopen(&one);
	expect_away(&one.test);
}

TEST(older_programs_meet_a_record_or_a_version_that_they_refuse)
{
	found();
	give_away(&one.test);
	assert_true(store_has_text(one.test.path, "\"cmd\":\"Places\""));
	assert_int_equal(store_test_compact_full(&one.test).status, ARY_OK);
	assert_false(store_has_text(one.test.path, "\"cmd\":\"Places\""));
	assert_false(store_has_text(one.test.path, "\"version\":2"));
	assert_true(store_has_text(one.test.path, "\"version\":4"));
	machine_reopen(&one);
	expect_away(&one.test);
}

TEST(store_with_places_becomes_a_cluster)
{
	store_test_open(&one.test);
	give_away(&one.test);
	store_test_close(&one.test);
	found();
	expect_away(&other.test);
	assert_true(store_has_text(other.test.path, "\"version\":4"));
}

/* Its numbers would be those that clients know from the old owner. */
TEST(cluster_takes_a_prefix_only_if_it_is_far_ahead)
{
	store_test_open(&one.test);
	assert_int_equal(take(&one.test, ARY_PLACE_COPYING, 5, 0).status, ARY_OK);
	uint64_t seq = take(&one.test, ARY_PLACE_COPYING, 5, 6).seq;
	store_test_close(&one.test);
	found();
	assert_int_equal(take(&one.test, ARY_PLACE_COPYING, seq, 0).status, ARY_CONFLICT);
	assert_int_equal(take(&one.test, ARY_PLACE_COPYING, 7, 0).status, ARY_OK);
}

TEST(cluster_without_places_takes_no_prefix_and_stays_as_it_was)
{
	found();
	assert_int_equal(take(&one.test, ARY_PLACE_COPYING, 1, 0).status, ARY_CONFLICT);
	assert_false(store_has_text(one.test.path, ARY_PLACES_KEY));
}

static void expect_no_loss(void *context, const struct ary_loss *loss)
{
	(void)context;
	fail_msg("something of kind %d is lost", (int)loss->kind);
}

TEST(salvaged_store_owns_nothing_although_no_log_has_the_version)
{
	const struct ary_salvage_options options = {
		.env = ary_env_posix(),
		.path = one.test.path,
		.new_path = other.test.path,
		.rotate_bytes = 1 << 20,
		.lost = expect_no_loss,
	};
	struct ary_salvage_report report;

	machine_open(&one);
	machine_lead(&one, 2);
	store_test_set(&one.test, "p/1", "old");
	give_away(&one.test);
	store_test_close(&one.test);
	assert_false(store_has_text(one.test.path, "\"version\":4"));
	assert_int_equal(ary_store_salvage(&options, &report, NULL), ARY_OK);
	store_test_open(&other.test);
	assert_int_equal(ary_places_check(other.test.store, ary_bytes_of("p/1")), ARY_UNPLACED);
	store_test_expect(&other.test, "p/1", "old");
}
