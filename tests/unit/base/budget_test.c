/* SPDX-License-Identifier: MIT */
/* Promise: a budget enforces its limit exactly, and returned units can be taken again. */
/* Tier: asan */
#include "base/budget.h"
#include "lib/test.h"

TEST(reservations_succeed_exactly_up_to_the_budget_limit)
{
	struct ary_budget budget;

	ary_budget_init(&budget, 10);
	assert_true(ary_budget_take(&budget, 7));
	assert_true(ary_budget_fits(&budget, 3));
	assert_false(ary_budget_fits(&budget, 4));
	assert_false(ary_budget_take(&budget, 4));
	assert_int_equal(ary_budget_used(&budget), 7);
	assert_true(ary_budget_take(&budget, 3));
	assert_true(ary_budget_take(&budget, 0));
	assert_false(ary_budget_take(&budget, 1));
	assert_false(ary_budget_take(&budget, UINT64_MAX));
	ary_budget_give(&budget, 10);
	assert_int_equal(ary_budget_used(&budget), 0);
	assert_true(ary_budget_take(&budget, 10));
}

TEST(budget_charged_beyond_its_limit_refuses_reservations_until_enough_is_released)
{
	struct ary_budget budget;

	ary_budget_init(&budget, 10);
	ary_budget_charge(&budget, 12);
	assert_int_equal(ary_budget_used(&budget), 12);
	assert_false(ary_budget_take(&budget, 0));
	assert_false(ary_budget_fits(&budget, 1));
	ary_budget_give(&budget, 3);
	assert_true(ary_budget_take(&budget, 1));
	assert_false(ary_budget_take(&budget, 1));
}
