/* SPDX-License-Identifier: MIT */
/* Chooses the state that a restore brings back. It never falls back to older data because of
 * damage: it fails, and says how to ask for that data. Nor does it choose between two series
 * of backups (folder.h).
 *
 * Threads: one. */
#ifndef ARY_APP_BACKUP_RESTORE_POINT_H
#define ARY_APP_BACKUP_RESTORE_POINT_H

#include "app/backup/manifest.h"
#include "app/command.h"
#include "store/history/history.h"

#define ARY_BACKUP_SERIES_HINT "move each series into a folder of its own"

struct ary_restore_point {
	const struct ary_backup_file *file; /* borrowed from the folder */
	struct ary_backup_state state;
};

/* Whether the loaded files of FOLDER are of at most one series. If not, prints the name of each
 * one's newest file. */
bool ary_backup_series_is_single(const struct ary_backup_folder *folder);

/* Whether MANIFEST goes on from the backups beside it, which are then from before the store had
 * shards. If not, names both on standard error. FOLDER is the one that CONFIG names. */
bool ary_backup_series_ends_with(const struct ary_config *config,
				 const struct ary_backup_folder *folder,
				 const struct ary_backup_manifest *manifest);

/* Sets OUT to the last state in FOLDER that was saved at or before AT, or to the newest if AT is
 * NULL. The checksums of that state's lines are verified. `file` of OUT is NULL if all states are
 * later than AT. Refuses a revision above that of the newest state or that two stores may have,
 * and a folder with several series. Prints errors. */
enum ary_exit ary_restore_point_choose(const struct ary_backup_folder *folder,
				       const struct ary_point_in_time *at,
				       struct ary_restore_point *out);

#endif
