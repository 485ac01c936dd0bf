/* SPDX-License-Identifier: MIT */
/* Backs up a store with shards: each shard into its folder, and then the manifest.
 *
 * Optimistic concurrency: nothing stops a move meanwhile. Each saved state has its shard's
 * placement map, and the manifest is written only if those maps give each key one owner. Otherwise
 * the backup begins again.
 *
 * Threads: one. */
#ifndef ARY_APP_BACKUP_BACKUP_SHARDS_H
#define ARY_APP_BACKUP_BACKUP_SHARDS_H

#include "app/backup/manifest.h"
#include "app/backup/source.h"
#include "app/command.h"

/* Backs up the shards of SOURCE's server. FOLDER is that of the command, open for writing. LAST is
 * its manifest, or empty. If a shard fails, saves the others. Prints errors. */
enum ary_exit ary_backup_shards_run(const struct ary_backup_source *source,
				    const struct ary_backup_folder *folder,
				    const struct ary_backup_manifest *last);

#endif
