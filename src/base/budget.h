/* SPDX-License-Identifier: MIT */
/* A lock-free quota: counts how much of a limited resource is in use, such as bytes or slots.
 *
 * Threads: any. The total exceeds the maximum only through ary_budget_charge, an overdraft
 * (memory/charge.h), or a cap that shrinks. */
#ifndef ARY_BASE_BUDGET_H
#define ARY_BASE_BUDGET_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/memory/budgets.h"

struct ary_budget {
	_Atomic uint64_t used;
	uint64_t max; /* constant */
	enum ary_memory_use use;
	bool has_cap; /* the budget follows the cap of `use` */
};

void ary_budget_init(struct ary_budget *budget, uint64_t max);

/* Also limits BUDGET to the cap of USE (memory/memory.h). Call it before other threads use
 * BUDGET. */
void ary_budget_follow(struct ary_budget *budget, enum ary_memory_use use);

/* The maximum that is in force now. */
uint64_t ary_budget_max(const struct ary_budget *budget);

/* Takes AMOUNT. False: the total would exceed the maximum, and nothing was taken. */
ARY_MUST_CHECK bool ary_budget_take(struct ary_budget *budget, uint64_t amount);

/* As ary_budget_take, with MAX in place of the maximum. */
ARY_MUST_CHECK bool ary_budget_take_within(struct ary_budget *budget, uint64_t amount,
					   uint64_t max);

/* Whether AMOUNT would fit now; takes nothing. */
bool ary_budget_fits(const struct ary_budget *budget, uint64_t amount);

/* Takes AMOUNT, even if the total then exceeds the maximum. For small amounts that cannot be
 * refused. */
void ary_budget_charge(struct ary_budget *budget, uint64_t amount);

/* Returns AMOUNT, which was taken earlier, to the budget. */
void ary_budget_give(struct ary_budget *budget, uint64_t amount);

uint64_t ary_budget_used(const struct ary_budget *budget);

/* Whether memory is short: BUDGET follows a cap that is in force. */
bool ary_budget_is_capped(const struct ary_budget *budget);

#endif
