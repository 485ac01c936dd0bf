/* SPDX-License-Identifier: MIT */
/* Promise: if no slot is free, a newcomer evicts the connection of any loop that has been idle for
 * longest, but none that is busy or has been idle for less than five seconds. Waiters leave a
 * reserve. Memory refuses a connection only if no room is left. */
/* Tier: asan */
#include "http/slots.h"

#include <sys/socket.h>
#include <unistd.h>

#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/shortage.h"
#include "lib/test.h"

enum { SLOTS = 3, CONNECTIONS = 6, LOOPS = 2, KIB = 1024, MIB = 1024 * KIB };

static struct ary_slots all;
static struct ary_loop_slots loops[LOOPS];
static struct ary_slot slots[CONNECTIONS];
static int clients[CONNECTIONS];

/* Connection I belongs to loop I % LOOPS, and opens at I milliseconds. */
static void begin(void)
{
	ary_slots_init(&all, SLOTS);
	for (int i = 0; i < LOOPS; i++)
		ary_loop_slots_init(&loops[i], &all);
	for (int i = 0; i < CONNECTIONS; i++) {
		int pair[2];

		assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
		slots[i] = (struct ary_slot){.fd = pair[0]};
		clients[i] = pair[1];
		ary_slot_open(&loops[i % LOOPS], &slots[i], (uint64_t)i);
	}
}

static void end(void)
{
	for (int i = 0; i < CONNECTIONS; i++) {
		ary_slot_release(&loops[i % LOOPS], &slots[i]);
		close(slots[i].fd);
		close(clients[i]);
	}
	assert_int_equal(ary_budget_used(&all.used), 0);
	assert_int_equal(ary_budget_used(&all.waiters), 0);
	assert_int_equal(ary_clients_bytes(), 0);
	assert_true(TAILQ_EMPTY(&all.evictable));
	ary_slots_release(&all);
}

static void advance(uint64_t from_ms, uint64_t to_ms)
{
	for (uint64_t now_ms = from_ms; now_ms <= to_ms; now_ms++)
		for (int i = 0; i < LOOPS; i++)
			ary_loop_slots_age(&loops[i], now_ms);
}

static bool is_served(int i)
{
	return ary_slot_use(&loops[i % LOOPS], &slots[i]) && slots[i].state == ARY_SLOT_BUSY;
}

static bool is_closed(int i)
{
	char byte;

	return recv(clients[i], &byte, 1, MSG_DONTWAIT) == 0;
}

TEST(connection_is_evicted_for_a_new_one_only_after_five_idle_seconds)
{
	begin();
	advance(0, 4999);
	assert_int_equal(ary_loop_slots_wait_ms(&loops[0], 4999), 1);
	assert_false(is_served(3));
	assert_false(is_closed(0));
	advance(5000, 5000);
	assert_true(is_served(3));
	assert_true(is_closed(0));
	assert_false(is_served(4));
	assert_int_equal(ary_budget_used(&all.used), SLOTS);
	end();
}

TEST(eviction_closes_the_longest_idle_connection_and_never_a_busy_one)
{
	begin();
	assert_true(is_served(0));
	ary_slot_idle(&loops[0], &slots[0], 100);
	advance(100, 6000);
	assert_true(is_served(2));
	assert_true(is_served(4));
	assert_true(is_closed(1));
	assert_false(is_closed(0));
	assert_true(is_served(3));
	assert_true(is_closed(0));
	assert_false(is_served(5));
	assert_false(is_closed(2));
	end();
}

TEST(evicted_connection_cannot_start_another_request)
{
	begin();
	advance(0, 6000);
	assert_true(is_served(3));
	assert_false(ary_slot_use(&loops[0], &slots[0]));
	assert_false(is_closed(1));
	end();
}

TEST(new_connection_takes_a_free_slot_without_evicting_an_idle_one)
{
	begin();
	advance(0, 6000);
	ary_slot_release(&loops[0], &slots[2]);
	assert_true(is_served(3));
	assert_false(is_closed(0));
	end();
}

static bool waits(int i)
{
	return is_served(i) && ary_slot_wait(&all, &slots[i], 100, 0);
}

TEST(waiters_may_have_all_slots_and_others_get_in_by_the_reserve)
{
	begin();
	ary_slots_configure(&all, 4, (struct ary_slot_costs){0});
	assert_false(is_served(3));
	assert_true(waits(0) && waits(1) && waits(2));
	assert_false(ary_slots_are_crowded(&all));
	assert_true(is_served(3) && is_served(4));
	assert_true(ary_slots_are_crowded(&all));
	assert_false(waits(3) || is_served(5));
	ary_slot_idle(&loops[0], &slots[0], 0);
	assert_true(waits(3));
	end();
}

TEST(without_a_surplus_waiters_leave_an_eighth_of_the_slots)
{
	ary_slots_init(&all, 16);
	ary_slots_configure(&all, 0, (struct ary_slot_costs){0});
	assert_int_equal(all.waiters.max, 14);
	ary_slots_release(&all);
}

/* Leaves ROOM_BYTES of a full 64 MiB. Each new connection takes a MiB, and there are 10 others. */
static void make_short(uint64_t room_bytes, uint32_t *charge)
{
	ary_memory_set_limit(64 * MIB, 0);
	(void)ary_memory_set_index_bytes(33 * MIB);
	all.used.max = 100;
	ary_slots_configure(&all, 64, (struct ary_slot_costs){.connection_bytes = MIB});
	ary_budget_charge(&all.used, 10);
	ary_clients_charge(charge, ary_clients_room() - room_bytes);
}

static void end_short(uint32_t *charge)
{
	ary_budget_give(&all.used, 10);
	ary_clients_charge(charge, 0);
	ary_memory_set_limit(0, 0);
	end();
}

TEST(connection_is_refused_for_memory_only_without_room_and_without_its_option)
{
	uint64_t before = ary_shortage_count(ARY_SHORTAGE_CONNECTION);
	uint32_t charge = 0;

	begin();
	make_short(1, &charge);
	assert_int_equal(ary_slots_accepted_max(&all), UINT64_MAX);
	assert_true(is_served(3) && ary_slots_are_crowded(&all));
	ary_clients_charge(&charge, charge + 1);
	assert_false(is_served(4));
	assert_int_equal(ary_shortage_count(ARY_SHORTAGE_CONNECTION), before + 1);
	assert_int_equal(ary_slots_max(&all), 14);
	assert_int_equal(ary_slots_accepted_max(&all), 14 + 16);
	ary_memory_set_limit(64 * MIB, ARY_MEMORY_OPTION_CONNECTIONS);
	(void)ary_memory_set_index_bytes(33 * MIB);
	assert_true(is_served(4) && !ary_slots_are_crowded(&all));
	end_short(&charge);
}

TEST(short_memory_evicts_idle_connections_and_no_busy_one)
{
	uint32_t charge = 0;

	begin();
	advance(0, 6000);
	assert_true(is_served(0));
	make_short(2 * MIB, &charge);
	ary_slots_fit_memory(&all);
	assert_false(is_closed(1));
	ary_clients_charge(&charge, charge + 1);
	ary_slots_fit_memory(&all);
	assert_true(is_closed(1) && is_closed(2) && !is_closed(0));
	end_short(&charge);
}

TEST(waiter_is_charged_little_and_stays_open_after_its_response_only_with_much_room)
{
	uint32_t charge = 0;

	begin();
	make_short(6 * MIB, &charge);
	for (int i = 0; i < 3; i++)
		ary_clients_charge(&slots[i].charged_bytes, MIB);
	slots[2].has_replied = true;
	assert_true(waits(0) && waits(1) && waits(2));
	assert_in_range(ary_clients_bytes(), MIB + 17 * KIB, MIB + 18 * KIB);
	assert_true(ary_slot_wake(&all, &slots[0]));
	assert_int_equal(slots[0].charged_bytes, MIB);
	ary_clients_charge(&charge, 2 * MIB);
	assert_false(ary_slot_wake(&all, &slots[1]));
	assert_true(ary_slot_wake(&all, &slots[2]));
	end_short(&charge);
}
