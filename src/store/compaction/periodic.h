/* SPDX-License-Identifier: MIT */
/* Periodic compaction, as in RocksDB: with `history_max_ms`, a dead value leaves the files within
 * that time, however quiet the store is. Once in a *period*, a run merges every segment that has a
 * dead value. The archive then keeps those values for `history_ms`. The period leaves a day for the
 * run and its retries.
 *
 * Invariant: no value in the segments died before `since_ms`. The file COMPACTED has that time, so
 * a restart neither delays a run nor causes one. Without that file, a run is due at once.
 *
 * A late run does not delay the removal: its archive file is backdated, and so expires earlier.
 *
 * Threads: the compaction thread's, unless a function says otherwise. */
#ifndef ARY_STORE_COMPACTION_PERIODIC_H
#define ARY_STORE_COMPACTION_PERIODIC_H

#include "store/core/state.h"

/* ---- The policy: pure functions. All times are those of the host's wall clock. ---- */

struct ary_periodic {
	uint64_t period_ms;
	uint64_t since_ms;
	uint64_t tried_ms; /* when this process last began a run; 0: never */
};

bool ary_periodic_is_due(const struct ary_periodic *periodic, uint64_t now_ms);

/* Whether the run is so late that an operator should act. */
bool ary_periodic_is_late(const struct ary_periodic *periodic, uint64_t now_ms);

/* ---- For a store. Without `history_max_ms`, these functions do nothing. ---- */

/* Loads COMPACTED. Threads: the one that opens the store, before the compactor starts. */
void ary_periodic_open(struct ary_store *store);

/* Lets a server begin runs. Threads: the one that opens the store, once the commit thread runs. */
void ary_periodic_start(struct ary_store *store);

/* Requests a run if one is due, and logs if one is overdue. Returns the milliseconds until the next
 * call; UINT64_MAX: none is needed. */
uint64_t ary_periodic_check(struct ary_store *store);

/* Call these around a run with ARY_EFFORT_PERIODIC. IS_COMPLETE: it has merged all that it must. */
void ary_periodic_begin_run(struct ary_store *store);
void ary_periodic_end_run(struct ary_store *store, bool is_complete);

/* Returns the latest time at which a new archive file may count as created. UINT64_MAX: no limit.
 * Threads: any. */
uint64_t ary_periodic_archive_ms_max(const struct ary_store *store);

/* Whether dead values may outlive `history_max_ms`. Threads: any. */
bool ary_periodic_is_overdue(struct ary_store *store);

#endif
