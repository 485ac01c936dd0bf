/* SPDX-License-Identifier: MIT */
/* Restores the shards of a manifest: checks all backups and targets, imports each shard, and
 * repairs the routes.
 *
 * A target gets its placement map first. From then on it has the shard's ID, and serves no key
 * until the repair. So a restore that is run again recognizes its own work, and overwrites no write
 * of a client.
 *
 * Threads: one. */
#ifndef ARY_APP_RESTORE_RESTORE_SHARDS_H
#define ARY_APP_RESTORE_RESTORE_SHARDS_H

#include "app/backup/manifest.h"
#include "app/command.h"
#include "store/history/history.h"

/* Restores the shards of MANIFEST, which is in DIR, that CONFIG's arguments name. With AT, takes
 * each shard's last state up to that time. If AT is NULL, takes the states of MANIFEST, or the
 * newest state if there is only one shard to restore. Prints a summary, and errors. */
enum ary_exit ary_restore_shards(const struct ary_config *config, struct ary_dir *dir,
				 const struct ary_backup_manifest *manifest,
				 const struct ary_point_in_time *at);

#endif
