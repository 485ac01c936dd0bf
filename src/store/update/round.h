/* SPDX-License-Identifier: MIT */
/* One round of updates (update.h): reads the key's value, applies the updates to it, and makes the
 * one write that stores the outcome.
 *
 * Threads: one at a time. */
#ifndef ARY_STORE_UPDATE_ROUND_H
#define ARY_STORE_UPDATE_ROUND_H

#include "base/memory/charge.h"
#include "store/update/update.h"

struct ary_update_round {
	struct ary_write write;	 /* a Set, a removal or a Check; pinned to `read_seq` */
	struct ary_write *fence; /* the Check of a fenced update, which follows `write`; or NULL */
	struct ary_write_timing timing;
	uint64_t read_seq;	  /* the revision that the round has read; 0: the key was missing */
	struct ary_charge charge; /* for `read` and `parts`, and during a merge for its work */
	struct ary_value read;
	struct ary_buf parts; /* the bytes of `read`, if it is stored in parts */
	/* The value after the updates so far is in `write`. */
	bool exists;
	bool is_too_large;	/* so its bytes were not read */
	struct ary_write *last; /* the last update that was applied; NULL: none */
	uint64_t work_bytes;	/* of the values and patches that its merges have read */
};

/* Begins ROUND by reading KEY, which it borrows. This may wait for the disk. Fails as ary_store_get
 * does, except that KEY may be missing. BUSY: BUDGET, which may be NULL, has no room.
 * Release ROUND in any case. */
ARY_MUST_CHECK enum ary_status ary_update_round_init(struct ary_update_round *round,
						     struct ary_store *store, struct ary_bytes key,
						     struct ary_budget *budget,
						     struct ary_error *err);

/* Applies the update WRITE, or refuses it, and sets its status. ROUND borrows WRITE. */
void ary_update_round_apply(struct ary_update_round *round, const struct ary_store *store,
			    struct ary_write *write);

/* Whether ROUND has taken so much time and memory that it should get no more updates. */
bool ary_update_round_is_full(const struct ary_update_round *round);

/* Completes the round's `write`, except for `done` and `context`. */
void ary_update_round_seal(struct ary_update_round *round);

/* Whether the round's `write` has failed because another write has changed the key meanwhile. */
bool ary_update_round_is_lost(const struct ary_update_round *round);

/* Fills in the result of the update WRITE, after the round's `write` is done. */
void ary_update_round_report(const struct ary_update_round *round, struct ary_write *write);

void ary_update_round_release(struct ary_update_round *round);

#endif
