/* SPDX-License-Identifier: MIT */
/* Promise: if no slot is free, a newcomer evicts the connection of any loop that has been idle for
 * longest, but none that is busy or has been idle for less than five seconds. */
/* Tier: asan */
#include "http/slots.h"

#include <sys/socket.h>
#include <unistd.h>

#include "base/memory/memory.h"
#include "lib/test.h"

enum { SLOTS = 3, CONNECTIONS = 6, LOOPS = 2 };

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

TEST(lower_memory_limit_evicts_idle_connections_and_leaves_room_for_probes)
{
	begin();
	advance(0, 6000);
	assert_true(is_served(0));
	ary_slots_fit_memory(&all);
	assert_false(ary_slots_are_crowded(&all) || is_closed(1));
	assert_int_equal(ary_slots_accepted_max(&all), UINT64_MAX);
	ary_memory_set_limit(64 << 20, 0);
	(void)ary_memory_set_index_bytes(33 << 20);
	all.used.max = 100;
	ary_budget_follow(&all.used, ARY_MEMORY_CONNECTIONS,
			  (unsigned)ary_memory_cap(ARY_MEMORY_CONNECTIONS) / 8);
	ary_budget_charge(&all.used, 7 - SLOTS);
	ary_slots_fit_memory(&all);
	assert_true(is_closed(1));
	assert_false(ary_slots_are_crowded(&all) || is_closed(0) || is_closed(2));
	assert_int_equal(ary_slots_accepted_max(&all), 8 + 2);
	ary_budget_charge(&all.used, 14);
	assert_true(ary_slots_are_crowded(&all));
	assert_int_equal(ary_slots_accepted_max(&all), 20 + 2);
	ary_budget_give(&all.used, 21 - SLOTS);
	ary_memory_set_limit(0, 0);
	end();
}
