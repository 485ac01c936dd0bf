/* SPDX-License-Identifier: MIT */
/* Promise: claims never take the process above its ceiling. A claim that waits goes first, and only
 * the large blocks of guarded threads can fail. */
/* Tier: asan */
#include "base/memory/pressure.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/memory/charge.h"
#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "env/resident.h"
#include "env/thread.h"
#include "lib/sanitizer.h"
#include "lib/test.h"

#define MIB (UINT64_C(1) << 20)

static uint64_t room_bytes, freed_bytes, slept_ms;
static void (*on_sleep)(void);

static uint64_t resident_bytes(void)
{
	return ary_memory_resident_max() - room_bytes;
}

static void trim(void)
{
	room_bytes += freed_bytes;
	freed_bytes = 0;
}

static void sleep_ms(uint64_t ms)
{
	slept_ms += ms;
	if (on_sleep != NULL)
		on_sleep();
}

static int setup(void **state)
{
	static const struct ary_pressure_system system = {resident_bytes, malloc_usable_size, trim,
							  sleep_ms};

	(void)state;
	room_bytes = freed_bytes = slept_ms = 0;
	on_sleep = NULL;
	ary_memory_set_limit(64 * MIB, 0);
	ary_pressure_set_system(&system);
	return 0;
}

EACH(setup, NULL);

static bool is_granted(uint64_t bytes, enum ary_claim_timeout timeout)
{
	if (!ary_pressure_claim(bytes, timeout))
		return false;
	ary_pressure_end_claim(bytes);
	return true;
}

TEST(memory_reservations_are_granted_exactly_up_to_free_plus_reclaimable_memory)
{
	room_bytes = 4 * MIB;
	freed_bytes = MIB;
	assert_true(ary_pressure_claim(3 * MIB, ARY_CLAIM_AT_ONCE));
	assert_int_equal(freed_bytes, MIB);
	assert_true(is_granted(2 * MIB, ARY_CLAIM_AT_ONCE));
	assert_false(is_granted(2 * MIB + 1, ARY_CLAIM_AT_ONCE));
	ary_pressure_end_claim(3 * MIB);
	assert_true(is_granted(5 * MIB, ARY_CLAIM_AT_ONCE));
	assert_int_equal(slept_ms, 0);
}

static void free_a_mib_and_compete(void)
{
	room_bytes += MIB;
	assert_false(is_granted(1, ARY_CLAIM_AT_ONCE));
}

TEST(waiting_memory_reservation_precedes_new_ones_or_times_out)
{
	assert_false(is_granted(3 * MIB, ARY_CLAIM_READ_MS));
	assert_int_equal(slept_ms, ARY_CLAIM_READ_MS);
	on_sleep = free_a_mib_and_compete;
	assert_true(is_granted(3 * MIB, ARY_CLAIM_JOB_MS));
	assert_true(is_granted(3 * MIB, ARY_CLAIM_AT_ONCE));
}

TEST(memory_reservation_is_granted_without_free_memory_if_request_bodies_have_no_cap)
{
	ary_memory_set_limit(64 * MIB, ARY_MEMORY_OPTION_FLIGHT);
	assert_true(is_granted(MIB, ARY_CLAIM_AT_ONCE));
	ary_memory_set_limit(1024 * MIB, 0);
	assert_true(is_granted(MIB, ARY_CLAIM_AT_ONCE));
}

TEST(only_small_requests_are_admitted_above_the_memory_ceiling)
{
	struct ary_budget budget;
	struct ary_charge charge = {.budget = &budget};

	ary_budget_init(&budget, 256 * MIB);
	room_bytes = -MIB;
	assert_int_equal(ary_charge_raise(&charge, MIB, NULL), ARY_BUSY);
	assert_false(ary_charge_take(&budget, ARY_CHARGE_SMALL_BYTES + 1));
	assert_true(ary_charge_take(&budget, ARY_CHARGE_SMALL_BYTES));
	assert_int_equal(ary_charge_raise(&charge, ARY_CHARGE_SMALL_BYTES, NULL), ARY_OK);
	room_bytes = 0;
	assert_int_equal(ary_charge_raise(&charge, MIB, NULL), ARY_OK);
}

struct resize {
	uint8_t *block;
	size_t size;
};

static void resize_guarded(void *context)
{
	struct resize *resize = context;

	ary_pressure_guard_thread(ARY_CLAIM_AT_ONCE);
	resize->block = resize->block != NULL ? ary_try_realloc(resize->block, resize->size)
					      : ary_try_alloc_zeroed(resize->size);
}

static uint8_t *in_guarded_thread(uint8_t *block, size_t size)
{
	struct resize resize = {block, size};
	struct ary_thread thread;

	assert_int_equal(ary_thread_start(&thread, "test", resize_guarded, &resize, NULL), ARY_OK);
	ary_thread_join(&thread);
	return resize.block;
}

TEST(large_allocation_under_memory_pressure_fails_only_in_opted_in_threads)
{
	uint8_t *block = in_guarded_thread(NULL, ARY_PRESSURE_BLOCK_BYTES);

	assert_non_null(block);
	memset(block, 1, ARY_PRESSURE_BLOCK_BYTES);
	assert_null(in_guarded_thread(NULL, ARY_PRESSURE_BLOCK_BYTES + 1));
	assert_null(in_guarded_thread(block, ARY_PRESSURE_BLOCK_BYTES + MIB));
	room_bytes = MIB;
	block = in_guarded_thread(block, ARY_PRESSURE_BLOCK_BYTES + MIB);
	assert_non_null(block);
	block = ary_try_realloc(block, 16 * MIB);
	assert_non_null(block);
	assert_null(memchr(block, 0, ARY_PRESSURE_BLOCK_BYTES));
	free(block);
}

TEST(allocated_but_unwritten_block_counts_against_the_memory_limit)
{
	const struct ary_pressure_system *system = ary_resident_open();

	if (system == NULL)
		skip();
	ary_pressure_set_system(system);
	ary_memory_set_limit(256 * MIB, 0);
	uint8_t *block = in_guarded_thread(ary_alloc(1), 160 * MIB);
	assert_non_null(block);
	assert_false(is_granted(160 * MIB, ARY_CLAIM_AT_ONCE));
	free(block);
	/* Under valgrind, the resident memory includes its quarantine and its shadow memory. */
	if (!SANITIZED)
		assert_true(is_granted(160 * MIB, ARY_CLAIM_AT_ONCE));
}

TEST(clients_near_the_ceiling_get_only_the_room_that_the_process_has)
{
	static const struct {
		int64_t room, freed, cap;
	} rows[] = {{-3, 1, 18}, {-30, 0, 6}, {-3, 6, 23}, {4, 0, 28}};
	uint32_t charge = 0;

	ary_clients_charge(&charge, 20 * MIB);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		room_bytes = (uint64_t)rows[i].room * MIB;
		freed_bytes = (uint64_t)rows[i].freed * MIB;
		ary_pressure_limit_clients(1000 * i);
		assert_int_equal(ary_memory_cap(ARY_MEMORY_CLIENTS) / MIB, rows[i].cap);
	}
	ary_clients_charge(&charge, 0);
}

TEST(open_sockets_count_toward_the_ceiling)
{
	room_bytes = 5 * MIB;
	ary_clients_set_socket_bytes(4096);
	ary_clients_note_sockets(1024);
	assert_true(is_granted(MIB, ARY_CLAIM_AT_ONCE));
	assert_false(is_granted(MIB + 1, ARY_CLAIM_AT_ONCE));
	ary_clients_note_sockets(0);
}

TEST(keys_wait_briefly_above_the_ceiling_only_for_many_clients)
{
	uint32_t charge = 0;

	room_bytes = -MIB;
	ary_pressure_await_clients();
	assert_int_equal(slept_ms, 0);
	ary_clients_charge(&charge, 7 * MIB);
	ary_pressure_await_clients();
	assert_int_equal(slept_ms, ARY_CLAIM_BRIEF_MS);
	room_bytes = 0;
	ary_pressure_await_clients();
	assert_int_equal(slept_ms, ARY_CLAIM_BRIEF_MS);
	ary_clients_charge(&charge, 0);
}
