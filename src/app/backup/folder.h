/* SPDX-License-Identifier: MIT */
/* app/backup has the commands backup and restore: full and incremental backups of a store's change
 * feed, with rotation. This header is their folder, which has these files:
 *
 *   backup-NUMBER-TIME-STORE.jsonl  a backup (file.h). NUMBER orders the backups, whatever clocks
 *                                   and file dates say. TIME is that of the full backup, in UTC.
 *   backup-...-STORE-move.jsonl     an extra full backup, whatever its reason. Released versions
 *                                   read no other suffix.
 *   NAME.append-OFFSET              an intent record, empty: an append to NAME has begun at OFFSET,
 *                                   so NAME may have a torn tail. Any other torn tail is damage.
 *   .incoming                       the download in progress
 *   .lock                           held exclusively by backup and by restore --continue, and
 *                                   shared by any other restore
 *   continued                       the note of restore --continue (note.h)
 *   1.jsonl to 7.jsonl, DATE-TIME.jsonl  backups by backup.sh or curl, which are only read
 *   manifest.jsonl, shard-ID/       the backup of a store with shards (manifest.h)
 *   NAME.gz                         NAME, compressed by the user. It is only read. If NAME exists
 *                                   too, the one with more changes counts, and neither grows. It
 *                                   keeps its number, so new backups follow it.
 *
 * All other files are ignored.
 *
 * A series is the backups that one folder has numbered from 1 on. A copy that never deletes gets a
 * second series when its original begins anew. Then the numbers do not say which is the newest.
 *
 * Invariants: lines enter a backup only after their download has ended with a Mark. A full backup
 * gets its name only when it is durable. Bytes before an intact Mark never change. So after a kill
 * or a power failure, each file has the state from before or from after the call.
 *
 * Threads: one. */
#ifndef ARY_APP_BACKUP_FOLDER_H
#define ARY_APP_BACKUP_FOLDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "app/backup/file.h"

#define ARY_BACKUP_INCOMING ".incoming"
#define ARY_BACKUP_MANIFEST "manifest.jsonl"

/* The first line of a folder's note (note.h). */
struct ary_backup_note {
	uint64_t store; /* the restored store; 0: there is no note */
	uint64_t series;
	uint64_t after;	 /* the highest number of a backup from before the restore */
	uint64_t seq;	 /* the revision that was restored */
	bool is_pending; /* `store` has no backup yet */
};

struct ary_backup_folder {
	struct ary_dir *dir;
	char *path;		       /* for messages; owned */
	struct ary_backup_file *files; /* as they were at the open, the newest first */
	size_t count;
	char added[ARY_BACKUP_NAME_BYTES]; /* the name that ary_backup_folder_add has given */
	bool is_for_writing;
	struct ary_backup_note note; /* set by ary_backup_note_read */
	/* Private. */
	size_t capacity;
	struct ary_file *lock;
};

enum ary_backup_lock {
	ARY_BACKUP_LOCK_BY_USE, /* exclusive for writing, and otherwise shared */
	ARY_BACKUP_LOCK_EXCLUSIVE,
	ARY_BACKUP_LOCK_HELD, /* the caller has the exclusive lock already */
};

struct ary_backup_folder_options {
	struct ary_env *env;
	const char *path;
	const char *subfolder; /* the folder is this one in `path`; NULL: `path` itself */
	/* Creates the folder if it is missing, and truncates torn tails. */
	bool is_for_writing;
	enum ary_backup_lock lock;
	const char *only; /* read this file alone, whatever its name is; NULL: all backups */
	uint64_t wait_ms; /* how long to wait for another process that has the lock */
};

/* Opens and locks the folder, and reads the end of each backup. Of the compressed backups, it loads
 * only those that may be the newest: a folder can have years of them. Close OUT only after OK.
 * Fails with LOCKED, NO_MEMORY, or the error of a file operation. */
ARY_MUST_CHECK enum ary_status ary_backup_folder_open(
	const struct ary_backup_folder_options *options, struct ary_backup_folder *out,
	struct ary_error *err);

void ary_backup_folder_close(struct ary_backup_folder *folder);

/* Loads the file at INDEX. Also loads the files after it that are no older by the times in their
 * names, because they may be of a newer series. */
void ary_backup_folder_load(const struct ary_backup_folder *folder, size_t index);

/* Whether a backup in FOLDER ends as that of one shard among others. */
bool ary_backup_folder_is_of_shard(const struct ary_backup_folder *folder);

/* Returns the ID of the series in FOLDER; 0: no backup states one. */
uint64_t ary_backup_folder_series(const struct ary_backup_folder *folder);

/* Returns the highest number that a backup in FOLDER has, or that its pending note states. */
uint64_t ary_backup_folder_last_number(const struct ary_backup_folder *folder);

/* Makes INCOMING, the open file ARY_BACKUP_INCOMING, the newest backup, durably. STORE is the ID in
 * its Mark. IS_EXTRA: it is not the daily one. Call this at most once for an open FOLDER; its
 * `files` do not change. */
ARY_MUST_CHECK enum ary_status ary_backup_folder_add(struct ary_backup_folder *folder,
						     struct ary_file *incoming, uint64_t store,
						     bool is_extra, struct ary_error *err);

/* Appends the increment in INCOMING, which ends with a Mark, to FILE, durably. Updates FILE.
 * FORGOTTEN: gzip may drop the increment, so a full backup must follow. */
ARY_MUST_CHECK enum ary_status ary_backup_folder_append(struct ary_backup_folder *folder,
							struct ary_backup_file *file,
							struct ary_file *incoming,
							struct ary_error *err);

#endif
