/* SPDX-License-Identifier: MIT */
/* Promise: the level follows the room that clients and bodies leave of their pool. Bodies shrink
 * the room, but only the keys and the limit cause an excess. */
/* Tier: plain */
#include "base/memory/clients.h"

#include "base/memory/memory.h"
#include "lib/test.h"

enum { KIB = 1024, MIB = 1024 * KIB };

static uint32_t charge;

static int setup(void **state)
{
	(void)state;
	ary_memory_set_limit(64 * MIB, 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_clients_charge(&charge, 0);
	ary_clients_note_bodies(0);
	return ary_clients_bytes() != 0;
}

EACH(setup, teardown);

TEST(level_rises_at_half_the_cap_and_at_2_mib_1_mib_and_no_room)
{
	uint64_t cap = ary_memory_cap(ARY_MEMORY_CLIENTS);
	const uint64_t last_bytes[] = {cap / 2, cap - 2 * MIB, cap - MIB, cap - 1};

	for (enum ary_clients_level level = ARY_CLIENTS_ROOMY; level < ARY_CLIENTS_FULL; level++) {
		ary_clients_charge(&charge, last_bytes[level]);
		assert_int_equal(ary_clients_level(), level);
		ary_clients_change_queued(0, 1);
		assert_int_equal(ary_clients_level(), level + 1);
		ary_clients_change_queued(1, 0);
	}
}

TEST(bodies_at_their_cap_leave_the_reserve_and_cause_no_excess)
{
	ary_clients_charge(&charge, 15 * MIB);
	ary_clients_note_bodies(ary_memory_cap(ARY_MEMORY_BODIES));
	assert_in_range(ary_clients_room(), 2 * MIB - KIB, 2 * MIB + KIB);
	ary_clients_note_bodies(40 * MIB);
	assert_int_equal(ary_clients_level(), ARY_CLIENTS_FULL);
	assert_int_equal(ary_clients_excess(), 0);
}

TEST(growing_keys_cause_an_excess_only_when_the_room_is_used_up)
{
	ary_clients_charge(&charge, 15 * MIB);
	(void)ary_memory_set_index_bytes(18 * MIB);
	assert_int_equal(ary_clients_excess(), 0);
	(void)ary_memory_set_index_bytes(33 * MIB);
	assert_int_equal(ary_clients_excess(), 9 * MIB);
	ary_memory_change_limit(128 * MIB);
	assert_int_equal(ary_clients_level(), ARY_CLIENTS_ROOMY);
}

TEST(without_a_limit_any_charge_leaves_room)
{
	ary_memory_set_limit(0, 0);
	ary_clients_charge(&charge, UINT32_MAX);
	assert_int_equal(ary_clients_level(), ARY_CLIENTS_ROOMY);
}
