/* SPDX-License-Identifier: MIT */
/* Keeps the keys of other shards out of a shard's backup. A move ends with deletes at the source,
 * and a cancelled move with deletes at the target. The change feed has those deletes, and a restore
 * would replay them over the keys from the owner's backup.
 *
 * Threads: one. Limits: memory for the longest line. */
#ifndef ARY_APP_BACKUP_FOREIGN_KEYS_H
#define ARY_APP_BACKUP_FOREIGN_KEYS_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"

/* Removes from FILE, in place, the lines of the keys that the placement map MAP_TEXT hides
 * (ary_placement_is_hidden). FILE has *SIZE bytes of intact lines, and ends with a Mark. Updates
 * *SIZE. CORRUPT if MAP_TEXT is not a map. NO_MEMORY, or the error of a file operation. */
ARY_MUST_CHECK enum ary_status ary_backup_foreign_keys_drop(struct ary_file *file, uint64_t *size,
							    struct ary_bytes map_text,
							    struct ary_error *err);

#endif
