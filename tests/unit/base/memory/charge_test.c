/* SPDX-License-Identifier: MIT */
/* Promise: only a request that is nearly alone, or a small one while memory is short, overdraws its
 * budget, and only as far as is documented. */
/* Tier: asan */
#include "base/memory/charge.h"
#include "base/memory/memory.h"
#include "lib/test.h"

#define MIB (UINT64_C(1) << 20)

TEST(request_may_exceed_the_memory_budget_by_a_bounded_amount_only_if_nearly_alone)
{
	static const struct {
		uint64_t max, others, body, most;
	} rows[] = {
		{8 * MIB, 0, 0, 20 * MIB},
		{8 * MIB, MIB, 4 * MIB, 16 * MIB},
		{8 * MIB, MIB + 1, 4 * MIB, 3 * MIB - 1},
		{8 * MIB, 8 * MIB, 0, 0},
		{64 * MIB, 0, 0, 96 * MIB},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_budget budget;
		struct ary_charge charge = {.budget = &budget, .other_bytes = rows[i].body};
		uint64_t before = rows[i].others + rows[i].body;

		ary_budget_init(&budget, rows[i].max);
		ary_budget_charge(&budget, before);
		assert_int_equal(ary_charge_raise(&charge, rows[i].most / 2, NULL), ARY_OK);
		assert_int_equal(ary_charge_raise(&charge, rows[i].most + 1, NULL), ARY_BUSY);
		assert_int_equal(ary_charge_raise(&charge, rows[i].most, NULL), ARY_OK);
		assert_int_equal(ary_budget_used(&budget), before + rows[i].most);
		ary_charge_lower(&charge, 0);
		assert_int_equal(ary_budget_used(&budget), before);
	}
}

TEST(small_request_is_admitted_when_the_budget_is_full)
{
	struct ary_budget budget;
	struct ary_charge charge = {.budget = &budget};

	ary_memory_set_limit(64 * MIB, 0);
	ary_budget_init(&budget, 256 * MIB);
	ary_budget_follow(&budget, ARY_MEMORY_BODIES);
	ary_budget_charge(&budget, ary_budget_max(&budget));
	assert_int_equal(ary_charge_raise(&charge, ARY_CHARGE_SMALL_BYTES, NULL), ARY_OK);
	assert_int_equal(ary_charge_raise(&charge, ARY_CHARGE_SMALL_BYTES + 1, NULL), ARY_BUSY);
	ary_memory_set_limit(0, 0);
}
