/* SPDX-License-Identifier: MIT */
/* Chooses the state that a restore brings back. It never falls back to older data because of
 * damage: it fails, and says how to ask for that data.
 *
 * Threads: one. */
#ifndef ARY_APP_BACKUP_CHOICE_H
#define ARY_APP_BACKUP_CHOICE_H

#include "app/backup/folder.h"
#include "app/command.h"
#include "store/history/history.h"

struct ary_backup_choice {
	const struct ary_backup_file *file; /* borrowed from the folder */
	struct ary_backup_state state;
};

/* Sets OUT to the last state in FOLDER that was saved at or before AT, or to the newest if AT is
 * NULL. The checksums of that state's lines are verified. PATH is the folder's, for messages.
 * `file` of OUT is NULL if all states are later than AT. Refuses a revision above that of the
 * newest state. Prints errors. */
enum ary_exit ary_backup_choice_make(const struct ary_backup_folder *folder, const char *path,
				     const struct ary_point_in_time *at,
				     struct ary_backup_choice *out);

#endif
