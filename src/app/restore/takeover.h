/* SPDX-License-Identifier: MIT */
/* `restore --continue`: the restored store takes over the backup folder. The steps are:
 *
 *   1. Lock the folder exclusively, and stage its note (app/backup/note.h). So a folder that is
 *      read-only or full stops the command before the restore.
 *   2. Import the backup.
 *   3. Commit the note, and only then clear the restore flag. So the folder never belongs to a
 *      store that lacks keys, and a killed command can be repeated.
 *   4. Make the store's first backup, so that the folder's newest state is the restored one. If
 *      this step fails, the next call of the command backup makes up for it.
 *
 * The functions that return an exit code print errors.
 *
 * Threads: one. */
#ifndef ARY_APP_RESTORE_TAKEOVER_H
#define ARY_APP_RESTORE_TAKEOVER_H

#include "app/backup/restore_point.h"
#include "app/backup/save.h"

struct ary_restore_takeover {
	struct ary_backup_save backup; /* the first one; its folder is open for writing */
	size_t index;		       /* of the restored file in that folder */
};

/* Refuses --continue if FOLDER has the backups of all shards, or is a subfolder of such a one. */
enum ary_exit ary_restore_takeover_check(const struct ary_backup_folder *folder);

/* Says that the backups cannot go on in the folder PATH, because of ERR. */
enum ary_exit ary_restore_takeover_refuse(const char *path, const struct ary_error *err);

/* Checks that FOLDER can go on after the restore of POINT, which is in FOLDER. FOLDER is locked
 * exclusively, and outlives OUT. Close OUT only after OK. */
enum ary_exit ary_restore_takeover_open(const struct ary_config *config,
					const struct ary_backup_folder *folder,
					const struct ary_restore_point *point,
					struct ary_restore_takeover *out);

void ary_restore_takeover_close(struct ary_restore_takeover *takeover);

/* Stages the note for STORE, or for the server if STORE is NULL. Sets *WAS_NOTED_OUT if an earlier
 * run has committed the same note, and has made no backup. */
enum ary_exit ary_restore_takeover_stage(struct ary_restore_takeover *takeover,
					 struct ary_store *store,
					 const struct ary_restore_point *point,
					 bool *was_noted_out);

/* Commits the note. The store has all keys by now. */
enum ary_exit ary_restore_takeover_commit(struct ary_restore_takeover *takeover);

/* Makes the store's first backup, and names the backups that stay. Only warns of a failure. */
void ary_restore_takeover_finish(struct ary_restore_takeover *takeover);

#endif
