/* SPDX-License-Identifier: MIT */
/* Sharding on the write path: the commit thread checks that this shard owns the key of each write,
 * and builds a new placement table for each migration step.
 *
 * A step is a Set of ARY_PLACEMENT_KEY whose value the commit thread generates. The new table
 * applies to the later writes of the group, and becomes visible to readers together with the group.
 *
 * Threads: the commit thread's; also open, before that thread runs. */
#ifndef ARY_STORE_PLACEMENT_WRITE_GUARD_H
#define ARY_STORE_PLACEMENT_WRITE_GUARD_H

#include "log/scan.h"
#include "store/core/hooks.h"
#include "store/core/state.h"
#include "store/placement/placement.h"

/* Creates the sharding state of a store, without placements. Returns owned. */
struct ary_placements_state *ary_placements_state_create(void);
void ary_placements_state_destroy(struct ary_placements_state *state);

/* Parses TEXT, the placement map that was stored at SEQ, into a table; returns owned. Fails with
 * CORRUPT or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_parse(struct ary_bytes text, uint64_t seq,
						    struct ary_placements **out,
						    struct ary_error *err);

/* Loads the placement table of a store that was just opened. If a sharded store's map is missing or
 * damaged, the owner of every key is unknown. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_open(struct ary_store *store, struct ary_error *err);

/* ---- Turning on sharding ----
 * Older versions of the program must not open a sharded store, because they would serve all keys as
 * their own. So from then on its segments have a format version of their own. The placement map is
 * stored before the first such segment, so that no crash can leave it missing.
 *
 * Each node of a cluster rotates its segments independently. So in a cluster, a Places record turns
 * on sharding for all nodes at the same seq. Older versions refuse that record, both in a segment
 * and from another node. */

/* Turns on sharding in memory: gives STORE an empty placement table. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_enable(struct ary_store *store,
						     struct ary_error *err);

/* ---- For entries that are applied from the Raft log ---- */

/* Call before LINE is applied to the index. If LINE is a migration step, installs its placement
 * table. Fails with CORRUPT or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_apply_line(struct ary_store *store,
							 const struct ary_scan_line *line,
							 struct ary_error *err);

/* Marks every prefix as changed at the store's last seq. Call this after records were applied
 * without ary_placements_note_write, because any of them may have changed a key that is being
 * migrated. */
void ary_placements_mark_changed(struct ary_store *store);

#endif
