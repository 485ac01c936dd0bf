/* SPDX-License-Identifier: MIT */
/* The archive table: the list of archive files, and the history horizon `since`.
 *
 * On disk the files form a linked list. A merge writes the lines that it drops to one archive file,
 * and makes that file durable under its name before it replaces its segments (writer.h). Each
 * archive file ends with a Seal record, which names the previous file. The Seal of the merged
 * segment names the newest file, and states `since`. So all files are reachable from the last
 * merge. An unreachable file is ignored, and the next compaction removes it.
 *
 * `since` is the highest seq up to which changes may be missing. It rises in these cases:
 * - A merge drops lines without archiving them. `since` becomes the last seq that the merge has
 *   taken into account. Excepted prefixes have their own horizons instead (horizons.h).
 * - A file is removed, by a compaction (retention.h) or from outside. `since` becomes the first
 *   number in the file's name. All lines of the file were replaced up to that seq.
 * - An earlier version of the program made the last merge, which does not say what it dropped.
 *   `since` becomes the `needs` field of that merge's Seal, or else the last seq at the open.
 *
 * The table is loaded lazily: not when the store opens, but by the first function that needs it.
 *
 * Threads: any, except for create, find_root and destroy. */
#ifndef ARY_STORE_ARCHIVE_TABLE_H
#define ARY_STORE_ARCHIVE_TABLE_H

#include "store/core/state.h"

struct ary_inventory;

/* One archive file. On disk, each archive file names the previous one; the table has the files that
 * this chain reaches. */
struct ary_archive_entry {
	struct ary_archive_ref ref;
	uint64_t created_ms; /* creation time, by the host's wall clock */
	uint64_t end;	     /* offset where the lines end and the Seal begins */
	uint64_t bytes;
	/* total size of all segments, just before the merge that wrote this file */
	uint64_t log_bytes;
	/* the file was verified to have all its lines, which holds while its size is `bytes`; see
	 * check.h */
	bool has_all_lines;
};

/* Creates an archive table, which reads its list of files on first use. The caller owns the
 * result. */
struct ary_archive_table *ary_archive_table_create(void);
void ary_archive_table_destroy(struct ary_archive_table *table);

/* Finds the segment that the last merge wrote. Its Seal names the newest archive file, whose Seal
 * names the next older one, and so on. Called while the store opens, after the segments were
 * read. */
void ary_archive_table_find_root(struct ary_store *store, const struct ary_inventory *inventory);

/* Whether STORE had a merged segment when it was opened. */
bool ary_archive_was_merged(const struct ary_store *store);

/* Opens the archive folder of the store in PATH. NOT_FOUND if the folder is missing and CREATE is
 * false. IO, NO_SPACE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_archive_dir_open(struct ary_env *env, const char *path,
						    bool create, struct ary_dir **out,
						    struct ary_error *err);

/* As ary_archive_dir_open, for an open store. *OUT is borrowed until the store is closed. */
ARY_MUST_CHECK enum ary_status ary_archive_dir(struct ary_store *store, bool create,
					       struct ary_dir **out, struct ary_error *err);

#endif
