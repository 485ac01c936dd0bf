/* SPDX-License-Identifier: MIT */
/* Tells from the folders of a shard (manifest.h) whether a store is stale: a restored store has
 * succeeded it, and has been backed up.
 *
 * Threads: one. */
#ifndef ARY_APP_BACKUP_SUCCESSION_H
#define ARY_APP_BACKUP_SUCCESSION_H

#include "app/backup/manifest.h"

/* Sets *STORE_OUT to the ID of a successor of SHARD's store, or to 0 if it has none. OWN is the open
 * folder of SHARD, and DIR the one that CONFIG names. Fails like ary_backup_shard_open. */
ARY_MUST_CHECK enum ary_status ary_backup_succession_find(
	const struct ary_config *config, struct ary_dir *dir, const struct ary_backup_shard *shard,
	const struct ary_backup_folder *own, uint64_t *store_out, struct ary_error *err);

#endif
