/* SPDX-License-Identifier: MIT */
/* The note of `restore --continue`: the restored store takes a backup folder over. The first
 * line names that store, and each other line is about one backup that the folder had then:
 *
 *     {"store":97,"series":5,"after":3,"seq":1200,"crc":"..."}
 *     {"number":3,"store":85,"seq":1300,"stays":true,"crc":"..."}
 *     {"number":2,"store":85,"seq":1200,"crc":"..."}
 *
 * Store 97 has revision 1200 of the old store, and its backups get the numbers after 3. Backup 2
 * rotates with them. Backup 3 has later writes, so no rotation removes it.
 *
 * The note is *pending* until the folder has a backup with a number above `after`. From then on the
 * newest backup says whose folder it is, as in a folder without a note. So released versions, and a
 * copy without the note, go on with the new store. They only never remove the old store's backups.
 *
 * Threads: one. */
#ifndef ARY_APP_BACKUP_NOTE_H
#define ARY_APP_BACKUP_NOTE_H

#include "app/backup/folder.h"

#define ARY_BACKUP_NOTE "continued"

/* Sets `note` of FOLDER, and `heir` and `stays` of its files. OK if there is no note. CORRUPT at a
 * damaged line; the lines before it have taken effect. Or the error of a file operation. */
ARY_MUST_CHECK enum ary_status ary_backup_note_read(struct ary_backup_folder *folder,
						    struct ary_error *err);

/* Returns the ID of the store whose backups go into FOLDER; 0: unknown. */
uint64_t ary_backup_note_owner(const struct ary_backup_folder *folder);

/* Returns the ID of the store with whose backups FILE rotates; 0: no rotation removes FILE. */
uint64_t ary_backup_note_rotates_with(const struct ary_backup_file *file);

/* Lets STORE take FOLDER over, in memory. STORE gets STATE, which is in the file at INDEX. */
void ary_backup_note_take_over(struct ary_backup_folder *folder, uint64_t store, size_t index,
			       const struct ary_backup_state *state);

/* Writes the note of FOLDER to a temporary file, so that ary_backup_note_commit needs no space.
 * NO_MEMORY, or the error of a file operation. */
ARY_MUST_CHECK enum ary_status ary_backup_note_stage(const struct ary_backup_folder *folder,
						     struct ary_error *err);

/* Replaces the note on disk by the staged one, atomically and durably. */
ARY_MUST_CHECK enum ary_status ary_backup_note_commit(const struct ary_backup_folder *folder,
						      struct ary_error *err);

#endif
