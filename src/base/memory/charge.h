/* SPDX-License-Identifier: MIT */
/* The part of a memory budget that one request holds. Two kinds of request may overdraw the budget:
 *
 * - A large request that is nearly alone: all others hold at most an eighth of the maximum. So the
 *   limits of one request do not depend on the budget. The overdraft is at most half of the
 *   maximum, or ARY_CHARGE_OVERDRAFT_BYTES if that is more.
 * - A small request, while the budget is capped. So a few large requests cannot stop all others.
 *   The number of connections limits that memory.
 *
 * Only a small request may grow while the process is at its ceiling (pressure.h).
 *
 * A request counts as:
 * - PUT: its body, up to 1 MiB.
 * - GET: its response. A value also counts with its record, and a large value with one part.
 * - A page of /history with values: 8 MiB while it is made.
 * - A transaction: up to 3 times its body, and 1 KiB for each change.
 * - PATCH: the patch, the stored record, the result, and 24 to 48 bytes for each JSON member.
 * - An upload of lines: 192 KiB to 4 MiB, and a long line; 3 times, once that is complete.
 * - A prefix delete: like an upload of lines, but only while the budget is capped.
 *
 * Threads: one at a time for each charge. */
#ifndef ARY_BASE_MEMORY_CHARGE_H
#define ARY_BASE_MEMORY_CHARGE_H

#include "base/budget.h"
#include "base/status.h"

enum { ARY_CHARGE_SMALL_BYTES = 4096, ARY_CHARGE_OVERDRAFT_BYTES = 12 * 1024 * 1024 };

struct ary_charge {
	struct ary_budget *budget; /* borrowed; NULL: no limit */
	uint64_t bytes;
	uint64_t other_bytes; /* what else the same request holds of `budget`, such as its body */
	bool was_refused;     /* a raise has failed */
};

/* Whether a request of BYTES in all is so small that it may overdraw BUDGET now. */
bool ary_charge_is_exempt(const struct ary_budget *budget, uint64_t bytes);

/* Raises CHARGE to at least BYTES. BUSY: the budget has no room, and `bytes` is unchanged. */
ARY_MUST_CHECK enum ary_status ary_charge_raise(struct ary_charge *charge, uint64_t bytes,
						struct ary_error *err);

/* As ary_charge_raise, for a request that holds nothing else. Release BYTES with
 * ary_budget_give. */
ARY_MUST_CHECK bool ary_charge_take(struct ary_budget *budget, uint64_t bytes);

/* Lowers CHARGE to at most BYTES. 0 releases it. */
void ary_charge_lower(struct ary_charge *charge, uint64_t bytes);

#endif
