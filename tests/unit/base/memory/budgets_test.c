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

TEST(budgets_match_the_expected_values_for_each_memory_limit)
{
	/* Sizes are in MiB, rounded down. */
	static const struct {
		uint64_t limit, index, cpus;
		uint64_t keys, bodies, queue, loops, arenas;
	} rows[] = {
		/* clang-format off */
		{0,     9999,  2,  ANY,   ANY, ANY, 1, 4},
		{0,     0,     64, ANY,   ANY, ANY, 8, 11},
		{16,    0,     8,  8,     10,  2,   1, 1},
		{64,    0,     64, 32,    18,  4,   1, 1},
		{64,    32,    1,  32,    8,   2,   1, 1},
		{64,    60,    1,  32,    8,   2,   1, 1},
		{256,   0,     64, 215,   80,  20,  4, 4},
		{256,   215,   1,  215,   8,   2,   1, 3},
		{1024,  0,     64, 944,   ANY, ANY, 8, 11},
		{1024,  184,   4,  944,   ANY, ANY, 3, 6},
		{1024,  185,   4,  944,   263, 65,  3, 6},
		{1024,  944,   4,  944,   10,  2,   3, 6},
		{32768, 31101, 16, 31101, 93,  23,  8, 11},
		/* clang-format on */
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		uint64_t limit = rows[i].limit * MIB, index = rows[i].index * MIB;

		assert_int_equal(ary_budgets_keys_bytes(limit) / MIB, rows[i].keys);
		assert_int_equal(ary_budgets_cap(limit, index, ARY_MEMORY_BODIES) / MIB,
				 rows[i].bodies);
		assert_int_equal(ary_budgets_cap(limit, index, ARY_MEMORY_QUEUE) / MIB,
				 rows[i].queue);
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

TEST(all_budgets_together_stay_6_mib_below_the_memory_limit)
{
	for (uint64_t limit = 64 * MIB; limit < 65536 * MIB; limit += limit / 7) {
		for (uint64_t percent = 0; percent <= 100; percent++) {
			uint64_t index = ary_budgets_keys_bytes(limit) * percent / 100;
			uint64_t sum = index + ary_budgets_margin_bytes(limit);

			if (ary_budgets_cap(limit, index, ARY_MEMORY_BODIES) == UINT64_MAX)
				continue;
			for (enum ary_memory_use use = 0; use < ARY_MEMORY_USES; use++)
				sum += ary_budgets_cap(limit, index, use);
			assert_in_range(sum, 0, limit - 6 * MIB);
		}
	}
}

TEST(body_budget_shrinks_as_the_index_grows_unless_explicitly_configured)
{
	struct ary_budget budget;

	ary_budget_init(&budget, 100 * MIB);
	ary_budget_follow(&budget, ARY_MEMORY_BODIES, 2);
	ary_memory_set_limit(64 * MIB, 0);
	assert_true(ary_budget_take(&budget, 5 * MIB));
	assert_true(ary_memory_set_index_bytes(33 * MIB));
	assert_false(ary_memory_set_index_bytes(34 * MIB));
	assert_int_equal(ary_budget_max(&budget), 4 * MIB);
	assert_false(ary_budget_take(&budget, 1));
	ary_memory_set_limit(64 * MIB, 1U << ARY_MEMORY_BODIES);
	assert_int_equal(ary_budget_max(&budget), 100 * MIB);
	assert_true(ary_memory_cap(ARY_MEMORY_QUEUE) < 8 * MIB);
	ary_memory_set_limit(0, 0);
	assert_int_equal(ary_memory_cap(ARY_MEMORY_QUEUE), UINT64_MAX);
}
