/* SPDX-License-Identifier: MIT */
#include "base/memory/charge.h"

#include <inttypes.h>

#include "base/memory/pressure.h"
#include "base/number.h"

bool ary_charge_is_exempt(const struct ary_budget *budget, uint64_t bytes)
{
	return bytes <= ARY_CHARGE_SMALL_BYTES && ary_budget_is_capped(budget);
}

/* Takes MORE beyond the maximum of BUDGET, for a request that holds OWN_BYTES of it. */
static enum ary_status overdraw(struct ary_budget *budget, uint64_t own_bytes, uint64_t more,
				struct ary_error *err)
{
	uint64_t max = ary_budget_max(budget);
	uint64_t ceiling = max + ary_max_u64(max / 2, ARY_CHARGE_OVERDRAFT_BYTES);
	uint64_t used = ary_budget_used(budget);

	if (own_bytes + more > ceiling)
		return ary_fail(err, ARY_BUSY,
				"the request needs more than %" PRIu64
				" bytes of memory; send less at once, or give the server more",
				ceiling);
	do {
		if (used > own_bytes + max / 8 && !ary_charge_is_exempt(budget, own_bytes + more))
			return ary_fail(err, ARY_BUSY,
					"%" PRIu64 " of %" PRIu64 " bytes are in use", used, max);
	} while (!atomic_compare_exchange_weak(&budget->used, &used, used + more));
	return ARY_OK;
}

enum ary_status ary_charge_raise(struct ary_charge *charge, uint64_t bytes, struct ary_error *err)
{
	uint64_t more = ary_less_u64(bytes, charge->bytes);
	enum ary_status status = ARY_OK;

	if (charge->budget == NULL || more == 0)
		return ARY_OK;
	if (bytes + charge->other_bytes > ARY_CHARGE_SMALL_BYTES && !ary_pressure_admits(more))
		status = ary_fail(err, ARY_BUSY, "other requests use all of the memory");
	else if (!ary_budget_take(charge->budget, more))
		status = overdraw(charge->budget, charge->bytes + charge->other_bytes, more, err);
	if (status == ARY_OK)
		charge->bytes = bytes;
	else
		charge->was_refused = true;
	return status;
}

bool ary_charge_take(struct ary_budget *budget, uint64_t bytes)
{
	return (bytes <= ARY_CHARGE_SMALL_BYTES || ary_pressure_admits(bytes)) &&
	       (ary_budget_take(budget, bytes) || overdraw(budget, 0, bytes, NULL) == ARY_OK);
}

void ary_charge_lower(struct ary_charge *charge, uint64_t bytes)
{
	if (bytes >= charge->bytes)
		return;
	ary_budget_give(charge->budget, charge->bytes - bytes);
	charge->bytes = bytes;
}
