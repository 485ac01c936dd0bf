/* SPDX-License-Identifier: MIT */
/* Saves one store, or one shard, into one folder. A call appends an increment to the newest backup.
 * It makes a full backup if that is not possible, or if the newest is a day old, and then removes
 * the oldest backups.
 *
 * A move needs a full backup too, which is without the keys that the shard has given away. Such
 * extra backups are counted apart, so that a day of many moves does not replace the daily ones.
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
	const char *pinned;  /* a file of `folder` that the rotation spares; may be NULL */
	/* A folder with older backups of the store, which rotate with these; may be NULL. */
	const struct ary_backup_folder *earlier;
	/* Results. Those after `saved` describe the state that was saved last. */
	struct ary_error err;
	const char *saved;		  /* what was saved, for people; NULL: nothing */
	char name[ARY_BACKUP_NAME_BYTES]; /* of the file */
	uint64_t seq;
	bool is_of_shard;
	struct ary_buf map; /* the text of the placement map, or empty; the caller releases it */
};

/* Runs BACKUP, once. After an error, `saved` says whether an increment was saved first. CANCELLED
 * if `needs_all_keys` cannot be met. Other errors are those of ary_backup_download_run and of the
 * folder. */
ARY_MUST_CHECK enum ary_status ary_backup_save_run(struct ary_backup_save *backup);

#endif
