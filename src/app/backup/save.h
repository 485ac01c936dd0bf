/* SPDX-License-Identifier: MIT */
/* Saves one store, or one shard, into one folder. A call appends an increment to the newest backup.
 * Once a day it makes a full backup, and then removes the oldest backups.
 *
 * If no increment is possible, as after a crash, damage or a move, the call makes an extra full
 * backup. Extra backups are counted apart, so that a day with many does not replace the daily ones.
 *
 * Threads: one. */
#ifndef ARY_APP_BACKUP_SAVE_H
#define ARY_APP_BACKUP_SAVE_H

#include "app/backup/folder.h"
#include "app/backup/source.h"

/* The caller sets the fields before the results, and zeroes the others. */
struct ary_backup_save {
	struct ary_backup_source source;
	struct ary_backup_folder folder; /* open for writing */
	uint64_t store;	     /* the ID that the store must have; 0: that of the folder */
	bool needs_all_keys; /* save nothing if other shards own some keys */
	bool needs_map;	     /* set `map` even if the store owns all keys */
	bool keeps_all;	     /* remove no backup */
	const char *pinned;  /* the manifest's file, which the rotation spares; may be NULL */
	/* A folder with older backups of the store; may be NULL. They rotate with these if there is
	 * a `pinned`. */
	const struct ary_backup_folder *earlier;
	/* Results. Those after `saved` describe the state that was saved last. */
	struct ary_error err;
	const char *saved;		  /* what was saved, for people; NULL: nothing */
	char name[ARY_BACKUP_NAME_BYTES]; /* of the file */
	uint64_t seq;
	bool is_of_shard;
	struct ary_buf map; /* the text of the placement map, or empty; the caller releases it */
	/* Private. The newest backup, if the store has left its timeline. This call's rotation
	 * spares it, so that the operator can act on the warning. */
	const struct ary_backup_file *diverged;
};

/* Runs BACKUP, once. After an error, `saved` says whether an increment was saved first. CANCELLED
 * if `needs_all_keys` cannot be met. Other errors are those of ary_backup_download_run and of the
 * folder. */
ARY_MUST_CHECK enum ary_status ary_backup_save_run(struct ary_backup_save *backup);

#endif
