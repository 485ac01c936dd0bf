/* SPDX-License-Identifier: MIT */
/* Promise: the budgets follow from the limits as the table says. Index and buffers together fit
 * into each limit from 64 MiB up, and an explicit option is never capped. */
/* Tier: plain */
#include "base/memory/budgets.h"

#include "base/budget.h"
#include "base/memory/memory.h"
#include "lib/test.h"

#define MIB (UINT64_C(1) << 20)
#define ANY (UINT64_MAX / MIB)

static uint64_t cap_of(enum ary_memory_use use, uint64_t limit, uint64_t index)
{
	return ary_budgets_cap(use, ary_budgets_spare_bytes(limit, index), 0);
}

TEST(budgets_match_the_expected_values_for_each_memory_limit)
{
	/* Sizes are in MiB, rounded down. */
	static const struct {
		uint64_t limit, index, cpus;
		uint64_t keys, bodies, clients, loops, arenas;
	} rows[] = {
		/* clang-format off */
		{0,     9999,  2,  ANY,   ANY, ANY, 1, 4},
		{0,     0,     64, ANY,   ANY, ANY, 8, 11},
		{16,    0,     8,  8,     13,  11,  1, 1},
		{64,    0,     64, 32,    30,  28,  1, 1},
		{64,    32,    1,  32,    8,   6,   1, 1},
		{64,    60,    1,  32,    8,   6,   1, 1},
		{256,   0,     64, 215,   161, 159, 4, 4},
		{256,   215,   1,  215,   8,   6,   1, 3},
		{1024,  0,     64, 944,   ANY, 680, 8, 11},
		{1024,  184,   4,  944,   ANY, 550, 3, 6},
		{1024,  185,   4,  944,   551, 549, 3, 6},
		{1024,  944,   4,  944,   13,  11,  3, 6},
		{32768, 31101, 16, 31101, 189, 187, 8, 11},
		/* clang-format on */
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		uint64_t limit = rows[i].limit * MIB, index = rows[i].index * MIB;

		assert_int_equal(ary_budgets_keys_bytes(limit) / MIB, rows[i].keys);
		assert_int_equal(cap_of(ARY_MEMORY_BODIES, limit, index) / MIB, rows[i].bodies);
		assert_int_equal(cap_of(ARY_MEMORY_CLIENTS, limit, index) / MIB, rows[i].clients);
		assert_int_equal(ary_budgets_loops(limit, (unsigned)rows[i].cpus), rows[i].loops);
		assert_int_equal(ary_budgets_arenas(limit, (unsigned)rows[i].cpus), rows[i].arenas);
	}
}

TEST(resident_memory_ceiling_exceeds_the_memory_limit_only_for_an_oversized_index)
{
	static const uint64_t rows[][3] = {{64, 0, 55},
					   {64, 34, 55},
					   {64, 50, 71},
					   {1024, 960, 1011}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		assert_int_equal(ary_budgets_resident_bytes(rows[i][0] * MIB, rows[i][1] * MIB) /
					 MIB,
				 rows[i][2]);
}

/* Adds up the table for clients that hold CLIENT_BYTES. Each part must fit into its whole. */
static uint64_t add_up(uint64_t spare, uint64_t client_bytes)
{
	uint64_t sum = client_bytes;

	for (enum ary_memory_use use = 0; use < ARY_MEMORY_USES; use++) {
		enum ary_memory_use whole = ary_budgets_whole(use);
		uint64_t cap = ary_budgets_cap(use, spare, client_bytes);

		assert_true(ary_budgets_cap(use, 700 * MIB, 0) > 0);
		assert_int_equal(ary_budgets_whole(whole), whole);
		if (whole != use)
			assert_in_range(cap, 1, ary_budgets_cap(whole, spare, client_bytes));
		else if (use != ARY_MEMORY_CLIENTS)
			sum += cap;
	}
	return sum;
}

TEST(index_and_all_buffers_together_stay_6_mib_below_the_memory_limit)
{
	for (uint64_t limit = 64 * MIB; limit < 65536 * MIB; limit += limit / 7) {
		for (uint64_t percent = 0; percent <= 100; percent++) {
			uint64_t index = ary_budgets_keys_bytes(limit) * percent / 100;
			uint64_t spare = ary_budgets_spare_bytes(limit, index);
			uint64_t clients = ary_budgets_cap(ARY_MEMORY_CLIENTS, spare, 0);

			for (uint64_t part = 0; part <= 8 && !ary_budgets_is_ample(spare); part++)
				assert_in_range(index + ary_budgets_margin_bytes(limit) +
							add_up(spare, clients * part / 8),
						0, limit - 6 * MIB);
		}
	}
}

TEST(empty_server_without_peers_gives_half_of_any_limit_to_clients_and_nearly_half_to_bodies)
{
	for (uint64_t limit = 64 * MIB; limit < 65536 * MIB; limit += limit / 7) {
		uint64_t spare = ary_budgets_spare_bytes(limit, 0);

		ary_memory_set_limit(limit, ARY_MEMORY_OPTION_NO_PEERS);
		assert_true(ary_memory_cap(ARY_MEMORY_CLIENTS) >=
			    limit / 2 + ARY_BUDGETS_RESERVE_BYTES - 1);
		assert_in_range(ary_memory_cap(ARY_MEMORY_CLIENTS) -
					cap_of(ARY_MEMORY_CLIENTS, limit, 0),
				1, ary_budgets_cap(ARY_MEMORY_PEERS, spare, 0));
		assert_true(cap_of(ARY_MEMORY_BODIES, limit, 0) >= limit / 2 - 2 * MIB);
	}
	ary_memory_set_limit(0, 0);
}

TEST(reply_caches_get_a_64th_of_the_spare_memory_also_if_that_is_ample)
{
	assert_int_equal(cap_of(ARY_MEMORY_HOT, 64 * MIB, 0), 768 * 1024);
	assert_int_equal(cap_of(ARY_MEMORY_HOT, 1024 * MIB, 0) / MIB, 15);
	assert_int_equal(cap_of(ARY_MEMORY_HOT, 0, 0), UINT64_MAX);
}

TEST(bodies_get_a_cap_in_ample_memory_once_clients_use_much_of_it)
{
	uint64_t spare = ary_budgets_spare_bytes(1024 * MIB, 0);

	assert_int_equal(ary_budgets_cap(ARY_MEMORY_BODIES, spare, 100 * MIB), UINT64_MAX);
	assert_int_equal(ary_budgets_cap(ARY_MEMORY_BODIES, spare, 600 * MIB) / MIB, 86);
	assert_int_equal(ary_budgets_cap(ARY_MEMORY_BODIES, spare, 900 * MIB), 8 * MIB);
}

TEST(body_budget_follows_the_index_and_the_limit_unless_explicitly_configured)
{
	struct ary_budget budget;

	ary_budget_init(&budget, 100 * MIB);
	ary_budget_follow(&budget, ARY_MEMORY_LONG_BODIES);
	ary_memory_set_limit(64 * MIB, 0);
	assert_true(ary_budget_take(&budget, 5 * MIB));
	assert_true(ary_memory_set_index_bytes(33 * MIB));
	assert_false(ary_memory_set_index_bytes(34 * MIB));
	assert_int_equal(ary_budget_max(&budget), 4 * MIB);
	assert_false(ary_budget_take(&budget, 1));
	ary_memory_change_limit(128 * MIB);
	assert_int_equal(ary_budget_max(&budget) / MIB, 39);
	ary_memory_set_limit(64 * MIB, ARY_MEMORY_OPTION_FLIGHT);
	assert_int_equal(ary_budget_max(&budget), 100 * MIB);
	assert_true(ary_memory_cap(ARY_MEMORY_COMMIT) < 8 * MIB);
	ary_memory_set_limit(0, 0);
	assert_int_equal(ary_memory_cap(ARY_MEMORY_COMMIT), UINT64_MAX);
}
