/* SPDX-License-Identifier: MIT */
/* Promise: the bound holds to the unit, and what is given back is
 * there again. */
/* Tier: asan */
#include "base/budget.h"
#include "lib/test.h"

TEST(bound_holds_to_the_unit)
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

TEST(what_was_charged_beyond_the_bound_is_waited_for)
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
