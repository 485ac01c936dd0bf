/* SPDX-License-Identifier: MIT */
/* Compares the placement maps of backups. Pure functions.
 *
 * Threads: any. */
#ifndef ARY_APP_BACKUP_OWNERS_H
#define ARY_APP_BACKUP_OWNERS_H

#include "log/placement_map.h"

/* Whether a shard has the same keys under the maps A and B: its own, and the old copies of moves.
 * Routes do not matter. */
bool ary_backup_owners_are_same(const struct ary_placement_map *a,
				const struct ary_placement_map *b);

/* Checks that the COUNT shards with MAPS together have each key once. NOT_FOUND if a prefix has no
 * owner. MOVING if it has several, or if the source of its move still has the old copy. */
ARY_MUST_CHECK enum ary_status ary_backup_owners_check(const struct ary_placement_map *maps,
						       size_t count, struct ary_error *err);

/* Whether a shard with MAP owns any key, or has an old copy. */
bool ary_backup_owners_has_any(const struct ary_placement_map *map);

/* Appends the prefixes that a shard with MAP owns to OUT, as a JSON array. False: no memory. */
ARY_MUST_CHECK bool ary_backup_owners_write(const struct ary_placement_map *map,
					    struct ary_buf *out);

#endif
