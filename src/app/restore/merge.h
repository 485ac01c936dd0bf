/* SPDX-License-Identifier: MIT */
/* The checks of `restore --merge`, which keep it from losing what the target has.
 *
 * Threads: one. */
#ifndef ARY_APP_RESTORE_MERGE_H
#define ARY_APP_RESTORE_MERGE_H

#include "app/restore/locks.h"
#include "log/placement_map.h"

/* Prepares a merge into STORE, or into CONFIG's server if STORE is NULL. Pins LOCKS. Fails if the
 * target has keys that MAP, the placement map of the backup, would hide, unless CONFIG has --force.
 * Writes nothing. Prints errors. */
enum ary_exit ary_restore_merge_prepare(const struct ary_config *config, struct ary_store *store,
					const struct ary_placement_map *map,
					struct ary_restore_locks *locks);

#endif
