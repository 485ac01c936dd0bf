/* SPDX-License-Identifier: MIT */
#include "api/rate/undo_reserve.h"

#include "api/auth/grant.h"
#include "api/rate/subjects.h"
#include "base/number.h"

enum { BUDGET_DIVISOR = 8, SLOT_BYTES_MIN = 256 * 1024 };

/* The prefixes count too, because a proxying shard may send a user's request with its own token. */
static bool is_operator(const struct ary_grant *grant)
{
	return grant == NULL ||
	       (!ary_grant_root(grant)->is_user &&
		ary_prefixes_contain(&grant->keys[ARY_PERMISSION_WRITE], ary_bytes_of("")));
}

/* Puts ID into one of the COUNT SLOTS, which share BYTES, unless ID has a slot already. */
static struct ary_undo_reservation take_slot(_Atomic uint64_t *slots, size_t count, uint64_t bytes,
					     uint64_t id)
{
	for (size_t i = 0; i < count; i++)
		if (atomic_load(&slots[i]) == id)
			return (struct ary_undo_reservation){.slot = NULL};
	for (size_t i = 0; i < count; i++) {
		uint64_t nobody = 0;

		if (atomic_compare_exchange_strong(&slots[i], &nobody, id))
			return (struct ary_undo_reservation){&slots[i], bytes / count};
	}
	return (struct ary_undo_reservation){.slot = NULL};
}

struct ary_undo_reservation ary_undo_reserve_take(struct ary_undo_reserve *reserve,
						  const struct ary_call *call,
						  uint64_t budget_bytes)
{
	const struct ary_subject *subject = call->usage.subject;
	uint64_t bytes = budget_bytes / BUDGET_DIVISOR;

	if (is_operator(call->grant))
		return take_slot(&reserve->operator_slot, 1, bytes, 1);
	/* A token of the file has no subject for reads, but keeps its grant. */
	return take_slot(reserve->slots,
			 (size_t)ary_min_u64(bytes / SLOT_BYTES_MIN, ARY_UNDO_RESERVE_SLOTS_MAX),
			 bytes, subject != NULL ? subject->id : (uintptr_t)call->grant);
}

void ary_undo_reserve_give(struct ary_undo_reservation *reservation)
{
	if (reservation->slot != NULL)
		atomic_store(reservation->slot, 0);
	*reservation = (struct ary_undo_reservation){.slot = NULL};
}
