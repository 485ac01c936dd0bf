/* SPDX-License-Identifier: MIT */
/* What the metadata files of a backup folder share: the manifest (manifest.h) and the note
 * (note.h). Each has JSON lines with checksums and a fixed order of members, and is replaced
 * atomically.
 *
 * Threads: one. */
#ifndef ARY_APP_BACKUP_METADATA_H
#define ARY_APP_BACKUP_METADATA_H

#include "app/backup/folder.h"

/* Whether *REST begins with TEXT. If so, advances *REST beyond TEXT. */
bool ary_backup_metadata_take_text(struct ary_bytes *rest, const char *text);

/* Takes the text BEFORE and a number from the front of *REST. */
bool ary_backup_metadata_take_number(struct ary_bytes *rest, const char *before, uint64_t *out);

/* Ends the line that begins at offset START of OUT with its checksum. False: out of memory. */
ARY_MUST_CHECK bool ary_backup_metadata_end_line(struct ary_buf *out, size_t start);

/* Writes TEXT to the file ARY_BACKUP_INCOMING in DIR, and syncs that file. */
ARY_MUST_CHECK enum ary_status ary_backup_metadata_stage(struct ary_dir *dir, struct ary_bytes text,
							 struct ary_error *err);

/* Renames the staged file to NAME, durably. */
ARY_MUST_CHECK enum ary_status ary_backup_metadata_commit(struct ary_dir *dir, const char *name,
							  struct ary_error *err);

#endif
