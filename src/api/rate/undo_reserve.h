/* SPDX-License-Identifier: MIT */
/* A memory reserve for undos and exports, which keeps some callers from starving the others.
 *
 * An undo takes its memory from --flight-bytes-max, and a slow client holds it for long. An undo
 * with a slot of the reserve may use a minimum of memory even if that budget refuses.
 *
 * - One slot is for operators: callers that have no JWT and may write all keys. Its minimum is an
 *   eighth of the budget.
 * - The other slots have small minimums, and together another eighth. A caller gets only one.
 *
 * Threads: any. Requests that race may give one caller a slot for each event loop. */
#ifndef ARY_API_RATE_UNDO_RESERVE_H
#define ARY_API_RATE_UNDO_RESERVE_H

#include <stdatomic.h>

#include "api/message/call.h"

enum { ARY_UNDO_RESERVE_SLOTS_MAX = 128 };

/* Each slot has the ID of its caller, or 0. All zero: all slots are free. */
struct ary_undo_reserve {
	_Atomic uint64_t operator_slot;
	_Atomic uint64_t slots[ARY_UNDO_RESERVE_SLOTS_MAX];
};

/* All zero: the undo has no slot. */
struct ary_undo_reservation {
	_Atomic uint64_t *slot;
	uint64_t bytes_min;
};

/* Takes a slot for CALL, if there is one. BUDGET_BYTES is the maximum now. The result borrows
 * RESERVE. */
struct ary_undo_reservation ary_undo_reserve_take(struct ary_undo_reserve *reserve,
						  const struct ary_call *call,
						  uint64_t budget_bytes);

/* Frees the slot of RESERVATION, if it has one, and zeroes RESERVATION. */
void ary_undo_reserve_give(struct ary_undo_reservation *reservation);

#endif
