/* SPDX-License-Identifier: MIT */
/* Downloads a change feed into the file ARY_BACKUP_INCOMING, and checks that it may enter a backup.
 *
 * Threads: one. Limits: memory for the longest line. */
#ifndef ARY_APP_BACKUP_DOWNLOAD_H
#define ARY_APP_BACKUP_DOWNLOAD_H

#include <stdbool.h>
#include <stdint.h>

#include "app/backup/folder.h"
#include "app/backup/source.h"

/* The caller sets the fields before the results, and zeroes the others. */
struct ary_backup_download {
	struct ary_dir *dir;
	uint64_t store;	   /* the ID that the store must have; 0: any */
	uint64_t seq_min;  /* the revision that the store must have reached */
	uint64_t timeline; /* the timeline that `seq_min` must have for an increment; 0: any */
	bool is_increment; /* get only the changes after `seq_min` */
	bool needs_map;	   /* `map` is wanted even if the feed has none */
	/* Results. */
	struct ary_file *file;	       /* not fsynced */
	struct ary_backup_state state; /* `end` is the size of `file` */
	struct ary_buf map; /* the text of the placement map at `state`; empty: none is known */
	bool has_map_line;  /* `file` sets a placement map */
	/* Private. */
	struct ary_buf pending; /* write buffer: the bytes after `written` */
	uint64_t written;
	struct ary_error err; /* why the download has cancelled the feed; OK: it has not */
};

/* Runs DOWNLOAD from SOURCE, and shows progress. Release DOWNLOAD in any case. OK: `file` has
 * intact lines of all keys but those of other shards, and ends with a Mark. CONFLICT if the store
 * is another one, or is behind `seq_min`. FORGOTTEN or DIVERGED if an increment is not possible.
 * DENIED if the token may not read all keys. Other errors are those of SOURCE and of the file.
 * An increment whose reply breaks off is repeated once. */
ARY_MUST_CHECK enum ary_status ary_backup_download_run(struct ary_backup_download *download,
						       const struct ary_backup_source *source,
						       struct ary_error *err);

/* Closes the file, and removes it unless it was renamed. */
void ary_backup_download_release(struct ary_backup_download *download);

#endif
