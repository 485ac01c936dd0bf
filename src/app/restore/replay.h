/* SPDX-License-Identifier: MIT */
/* The steps around the import of a backup's lines, for the restore of a store and of shards.
 *
 * Threads: one. */
#ifndef ARY_APP_RESTORE_REPLAY_H
#define ARY_APP_RESTORE_REPLAY_H

#include "app/backup/restore_point.h"
#include "app/import/import.h"
#include "app/restore/flag.h"
#include "app/restore/locks.h"

/* The lines of a backup, ready to be imported. Do not move this. */
struct ary_restore_replay {
	struct ary_import_slice lines;
	uint64_t sets;		 /* how many of the lines are Sets */
	struct ary_buf map_line; /* the first line with the map of a shard; may be empty */
	struct ary_restore_locks locks;
	struct ary_restore_flag flag; /* of the target */
};

/* Sets OUT to the lines of POINT, whose file is in DIR, and validates them. Close OUT in any case.
 * Prints errors. */
enum ary_exit ary_restore_replay_open(const struct ary_config *config, struct ary_dir *dir,
				      const struct ary_restore_point *point,
				      struct ary_restore_replay *out);

/* REPLAY may also be all zero. */
void ary_restore_replay_close(struct ary_restore_replay *replay);

/* Checks STORE, or CONFIG's server if STORE is NULL. Fails with CONFLICT if it must not get a
 * backup, with DENIED if it would take only some of its lines, and like ary_backup_source_read.
 * Fills FLAG_OUT, which is zeroed. A store with the restore flag may have keys. */
ARY_MUST_CHECK enum ary_status ary_restore_replay_check(const struct ary_config *config,
							struct ary_store *store,
							struct ary_restore_flag *flag_out,
							struct ary_error *err);

/* Warns if STORE, or CONFIG's server if STORE is NULL, evicts keys. */
void ary_restore_replay_warn_if_cache(const struct ary_config *config, struct ary_store *store);

/* Prints the summary of the restore of POINT. */
void ary_restore_replay_print(const struct ary_restore_point *point,
			      const struct ary_importer_report *report);

/* A restore that has failed. All is borrowed. */
struct ary_restore_failure {
	const struct ary_backup_source *target;
	const struct ary_restore_point *point;
	const struct ary_restore_replay *replay;
	const struct ary_importer_report *report;
	char remedy[160];
};

/* Returns the words before "run the same command", borrowed from FAILURE. If the target is too
 * small, they say what to enlarge, and for a disk by how much; that reads the lines again. Else
 * they are OTHERWISE. */
const char *ary_restore_replay_remedy(struct ary_restore_failure *failure, const char *otherwise);

#endif
