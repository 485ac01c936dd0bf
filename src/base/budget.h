/* SPDX-License-Identifier: MIT */
/* A lock-free quota: counts how much of a limited resource is in use, such as bytes or slots.
 *
 * Threads: any. Only ary_budget_take_alone and ary_budget_charge let the total exceed `max`. */
#ifndef ARY_BASE_BUDGET_H
#define ARY_BASE_BUDGET_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"

struct ary_budget {
	_Atomic uint64_t used;
	uint64_t max; /* constant */
};

void ary_budget_init(struct ary_budget *budget, uint64_t max);

/* Takes AMOUNT. False: the total would exceed `max`, and nothing was taken. */
ARY_MUST_CHECK bool ary_budget_take(struct ary_budget *budget, uint64_t amount);

/* Takes AMOUNT if the budget is unused, even if AMOUNT exceeds `max`. Without this, an AMOUNT above
 * `max` could never be taken. False: the budget is in use, and nothing was taken. */
ARY_MUST_CHECK bool ary_budget_take_alone(struct ary_budget *budget, uint64_t amount);

/* Whether AMOUNT would fit now; takes nothing. */
bool ary_budget_fits(const struct ary_budget *budget, uint64_t amount);

/* Takes AMOUNT, even if the total then exceeds `max`. For small amounts that cannot be refused. */
void ary_budget_charge(struct ary_budget *budget, uint64_t amount);

/* Returns AMOUNT, which was taken earlier, to the budget. */
void ary_budget_give(struct ary_budget *budget, uint64_t amount);

uint64_t ary_budget_used(const struct ary_budget *budget);

#endif
