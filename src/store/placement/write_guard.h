/* SPDX-License-Identifier: MIT */
/* Where keys live, for the commit thread. It decides each write by the places, and makes a new
 * table for each step of a move.
 *
 * A step is a Set of ARY_PLACEMENT_KEY whose value the commit thread makes. The new table counts
 * for the writes behind it in the group, and readers get it together with the group.
 *
 * Threads: the commit thread's; also open, before that thread runs. */
#ifndef ARY_STORE_PLACEMENT_WRITE_GUARD_H
#define ARY_STORE_PLACEMENT_WRITE_GUARD_H

#include "log/scan.h"
#include "store/core/hooks.h"
#include "store/core/state.h"
#include "store/placement/placement.h"

/* Makes the state of a store without places. Returns owned. */
struct ary_placements_state *ary_placements_state_create(void);
void ary_placements_state_destroy(struct ary_placements_state *state);

/* Makes the table for the value TEXT; returns owned. CORRUPT, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_parse(struct ary_bytes text,
						    struct ary_placements **out,
						    struct ary_error *err);

/* Reads the table of a store that was just opened. If the value is missing or damaged, all places
 * are unknown. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_open(struct ary_store *store, struct ary_error *err);

/* ---- The first place ----
 * Older programs must not open a store that has places, because they would take all keys for its
 * own. So its logs have a format version of their own from then on. The value is there before the
 * first of these logs, so that it is never missing because of a crash.
 *
 * Each machine of a cluster begins its logs when it likes. So there a record says it to all of them
 * at the same seq. Older programs refuse that record, in a log and from another machine. */

/* STORE can have places from now on. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_enable(struct ary_store *store,
						     struct ary_error *err);

/* ---- For records that another machine has decided ---- */

/* LINE is about to go into the index. If it is a step, the store gets its table. CORRUPT,
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_apply_line(struct ary_store *store,
							 const struct ary_scan_line *line,
							 struct ary_error *err);

/* Any record so far may have changed a key that is being copied. */
void ary_placements_mark_changed(struct ary_store *store);

#endif
