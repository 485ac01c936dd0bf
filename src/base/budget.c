/* SPDX-License-Identifier: MIT */
#include "base/budget.h"

#include "base/check.h"
#include "base/memory/memory.h"

void ary_budget_init(struct ary_budget *budget, uint64_t max)
{
	atomic_init(&budget->used, 0);
	budget->max = max;
	budget->has_cap = false;
}

void ary_budget_follow(struct ary_budget *budget, enum ary_memory_use use)
{
	budget->use = use;
	budget->has_cap = true;
}

uint64_t ary_budget_max(const struct ary_budget *budget)
{
	return budget->has_cap ? ary_memory_fit(budget->use, budget->max) : budget->max;
}

static bool fits_beside(uint64_t max, uint64_t used, uint64_t amount)
{
	return used <= max && amount <= max - used;
}

bool ary_budget_take(struct ary_budget *budget, uint64_t amount)
{
	return ary_budget_take_within(budget, amount, ary_budget_max(budget));
}

bool ary_budget_take_within(struct ary_budget *budget, uint64_t amount, uint64_t max)
{
	uint64_t used = atomic_load(&budget->used);

	do {
		if (!fits_beside(max, used, amount))
			return false;
	} while (!atomic_compare_exchange_weak(&budget->used, &used, used + amount));
	return true;
}

bool ary_budget_fits(const struct ary_budget *budget, uint64_t amount)
{
	return fits_beside(ary_budget_max(budget), ary_budget_used(budget), amount);
}

void ary_budget_charge(struct ary_budget *budget, uint64_t amount)
{
	atomic_fetch_add(&budget->used, amount);
}

/* AMOUNT is usually 0. The atomic counter is then left alone, because all threads contend for
 * it. */
void ary_budget_give(struct ary_budget *budget, uint64_t amount)
{
	uint64_t before;

	if (amount == 0)
		return;
	before = atomic_fetch_sub(&budget->used, amount);
	ARY_CHECK(before >= amount);
}

uint64_t ary_budget_used(const struct ary_budget *budget)
{
	return atomic_load(&budget->used);
}

bool ary_budget_is_capped(const struct ary_budget *budget)
{
	return budget->has_cap && ary_memory_cap(budget->use) != UINT64_MAX;
}
