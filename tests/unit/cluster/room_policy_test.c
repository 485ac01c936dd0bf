/* SPDX-License-Identifier: MIT */
/* Promise: the leader admits what a quorum can hold. It yields only to a quorum with more room, so
 * transfers never loop. A follower copies the store only if that helps. */
/* Tier: tsan */
#include "cluster/room_policy.h"

#include "base/memory/budgets.h"
#include "cluster/timeouts.h"
#include "lib/test.h"

#define MIB (UINT64_C(1) << 20)

static const struct ary_room_need NOTHING = {.level = ARY_ROOM_FOR_NOTHING};

/* A node with 20 MiB of keys, and a reserve of 8 MiB. */
static struct ary_room room(uint64_t free_mib, uint64_t keys_mib_max)
{
	return (struct ary_room){
		.value_bytes = free_mib > 8 ? (free_mib - 8) * MIB : 0,
		.entry_bytes = free_mib > 1 ? (free_mib - 1) * MIB : 0,
		.free_bytes = free_mib * MIB,
		.capacity_bytes = (free_mib + 50) * MIB,
		.reserve_bytes = 8 * MIB,
		.live_bytes = 30 * MIB,
		.keys_bytes = 20 * MIB,
		.keys_bytes_max = keys_mib_max * MIB,
		.margin_bytes = MIB,
		.keys_bytes_fatal = (keys_mib_max + 10) * MIB,
	};
}

static struct ary_voter_rooms three(struct ary_room a, struct ary_room b, struct ary_room c)
{
	return (struct ary_voter_rooms){{a, b, c}, .count = 3, .quorum = 2};
}

TEST(leader_admits_what_the_roomiest_quorum_holds)
{
	struct ary_voter_rooms voters = three(room(900, 900), room(10, 90), room(20, 40));
	struct ary_quorum_room quorum = ary_room_policy_admit(&voters, 0);

	assert_int_equal(quorum.value_bytes, 12 * MIB);
	assert_int_equal(quorum.entry_bytes, 19 * MIB);
	assert_int_equal(quorum.keys_bytes_max, 90 * MIB);
	voters.all[voters.count++] = room(30, 50);
	voters.all[voters.count++] = room(4, 99);
	voters.quorum = 3;
	quorum = ary_room_policy_admit(&voters, 0);
	assert_int_equal(quorum.value_bytes, 12 * MIB);
	assert_int_equal(quorum.keys_bytes_max, 50 * MIB);
}

TEST(stopped_follower_counts_for_nothing)
{
	struct ary_voter_rooms voters = three(room(90, 90), room(90, 90), room(4, 90));

	voters.all[1].stop = ARY_ROOM_STOP_MEMORY;
	assert_int_equal(ary_room_policy_admit(&voters, 0).value_bytes, 0);
	assert_int_equal(ary_room_policy_admit(&voters, 0).entry_bytes, 3 * MIB);
}

TEST(room_is_no_reason_for_a_refusal_without_a_running_quorum_or_beside_an_older_version)
{
	struct ary_voter_rooms voters =
		three(room(90, 90), room(0, 0), ary_room_policy_assume(false));

	assert_int_equal(ary_room_policy_admit(&voters, 0).value_bytes, UINT64_MAX);
	assert_int_equal(ary_room_policy_admit(&voters, 0).keys_bytes_max, UINT64_MAX);
	voters.all[2] = ary_room_policy_assume(true);
	assert_int_equal(ary_room_policy_admit(&voters, 0).entry_bytes, 0);
	voters.quorum = 4;
	assert_int_equal(ary_room_policy_admit(&voters, 0).entry_bytes, UINT64_MAX);
}

static bool yields(struct ary_voter_rooms voters, struct ary_room_need need)
{
	return ary_room_policy_is_unfit(&voters, 0, need);
}

TEST(short_leader_yields_only_to_a_quorum_that_is_clearly_not_short)
{
	const struct ary_room_need upload = {ARY_ROOM_FOR_VALUES, .disk_bytes = 50 * MIB};

	assert_true(yields(three(room(8, 90), room(20, 90), room(20, 90)), NOTHING));
	assert_true(yields(three(room(0, 90), room(4, 90), room(4, 90)), NOTHING));
	assert_true(yields(three(room(90, 19), room(90, 90), room(90, 90)), NOTHING));
	assert_true(yields(three(room(20, 90), room(90, 90), room(90, 90)), upload));
	assert_false(yields(three(room(20, 90), room(90, 90), room(90, 90)), NOTHING));
	assert_false(yields(three(room(8, 90), room(90, 90), room(8, 90)), NOTHING));
	assert_false(yields(three(room(8, 90), room(9, 90), room(9, 90)), NOTHING));
	assert_false(yields(three(room(90, 19), room(90, 90), room(8, 90)), NOTHING));
}

TEST(follower_that_lags_does_not_seem_to_have_more_memory)
{
	struct ary_voter_rooms voters = three(room(90, 19), room(90, 19), room(90, 19));

	voters.all[1].keys_bytes = voters.all[2].keys_bytes = MIB;
	assert_false(yields(voters, NOTHING));
}

/* All combinations of these boxes, for five nodes. */
TEST(every_transfer_raises_the_level_and_finds_a_successor)
{
	const struct ary_room boxes[] = {room(0, 90),  room(4, 90),  room(9, 90),
					 room(90, 19), room(90, 20), room(90, 90)};
	enum { BOXES = sizeof(boxes) / sizeof(*boxes), NODES = 5 };
	size_t transfers = 0;

	for (size_t code = 0; code < BOXES * BOXES * BOXES * BOXES * BOXES; code++) {
		struct ary_voter_rooms voters = {.count = NODES, .quorum = 3};
		size_t successors = 0;

		for (size_t i = 0, rest = code; i < NODES; i++, rest /= BOXES)
			voters.all[i] = boxes[rest % BOXES];
		if (!yields(voters, NOTHING))
			continue;
		transfers++;
		for (size_t i = 1; i < NODES; i++) {
			if (ary_room_policy_is_unfit(&voters, i, NOTHING))
				continue;
			successors++;
			assert_true(ary_room_policy_level(&voters.all[i], NOTHING) >
				    ary_room_policy_level(&voters.all[0], NOTHING));
		}
		assert_true(successors >= voters.quorum);
	}
	assert_true(transfers > 0);
}

TEST(stopped_follower_copies_only_when_deletes_have_made_the_data_fit)
{
	struct ary_room own = room(0, 30), leader = room(90, 90);

	own.stop = ARY_ROOM_STOP_DISK;
	assert_int_equal(ary_room_policy_fit_copy(&own, &leader), ARY_ROOM_NO_STOP);
	assert_false(ary_room_policy_prefers_copy(&own, &leader, ARY_COPY_CROWDED_MS));
	leader.live_bytes = 21 * MIB;
	assert_true(ary_room_policy_prefers_copy(&own, &leader, ARY_COPY_CROWDED_MS));
	leader.keys_bytes = 41 * MIB;
	assert_int_equal(ary_room_policy_fit_copy(&own, &leader), ARY_ROOM_STOP_MEMORY);
	assert_false(ary_room_policy_prefers_copy(&own, &leader, ARY_COPY_CROWDED_MS));
	own.stop = ARY_ROOM_STOP_MEMORY;
	leader.keys_bytes = 31 * MIB;
	assert_false(ary_room_policy_prefers_copy(&own, &leader, ARY_COPY_CROWDED_MS));
	leader.keys_bytes = 30 * MIB;
	assert_true(ary_room_policy_prefers_copy(&own, &leader, ARY_COPY_CROWDED_MS));
	leader.live_bytes = 50 * MIB;
	assert_int_equal(ary_room_policy_fit_copy(&own, &leader), ARY_ROOM_STOP_DISK);
}

TEST(follower_waits_longer_before_a_copy_if_another_program_has_filled_its_disk)
{
	struct ary_room own = room(0, 30), leader = room(90, 90);

	own.stop = ARY_ROOM_STOP_DISK;
	leader.live_bytes = MIB;
	assert_false(ary_room_policy_prefers_copy(&own, &leader, ARY_COPY_CROWDED_MS - 1));
	own.free_bytes = MIB;
	assert_false(ary_room_policy_prefers_copy(&own, &leader, ARY_COPY_STOPPED_MS - 1));
	assert_true(ary_room_policy_prefers_copy(&own, &leader, ARY_COPY_STOPPED_MS));
}

TEST(new_node_copies_data_that_fits_or_that_a_sender_of_its_size_holds)
{
	struct ary_room own = ary_room_policy_of_new_node(10 * MIB, 64 * MIB, 65 * MIB);
	struct ary_room data = {.live_bytes = 9 * MIB,
				.keys_bytes = ary_budgets_fatal_bytes(64 * MIB)};

	assert_int_equal(ary_room_policy_fit_copy(&own, &data), ARY_ROOM_NO_STOP);
	data.keys_bytes++;
	assert_int_equal(ary_room_policy_fit_copy(&own, &data), ARY_ROOM_STOP_MEMORY);
	own = ary_room_policy_of_new_node(10 * MIB, 64 * MIB, 0);
	assert_int_equal(ary_room_policy_fit_copy(&own, &data), ARY_ROOM_STOP_MEMORY);
	own = ary_room_policy_of_new_node(10 * MIB, 64 * MIB, 64 * MIB);
	assert_int_equal(ary_room_policy_fit_copy(&own, &data), ARY_ROOM_NO_STOP);
	data.live_bytes++;
	assert_int_equal(ary_room_policy_fit_copy(&own, &data), ARY_ROOM_STOP_DISK);
}
