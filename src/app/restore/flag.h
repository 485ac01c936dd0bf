/* SPDX-License-Identifier: MIT */
/* Sets and clears the restore flag (change/restoring.h) of a restore's target.
 *
 * Threads: one. */
#ifndef ARY_APP_RESTORE_FLAG_H
#define ARY_APP_RESTORE_FLAG_H

#include "app/backup/restore_point.h"
#include "app/backup/source.h"

enum { ARY_RESTORE_FLAG_BYTES = 64 };

struct ary_restore_flag {
	bool is_due; /* the target is empty, so it is to get the flag */
	bool is_set;
	char value[ARY_RESTORE_FLAG_BYTES]; /* names the backup, if `is_set` */
};

/* Sets `is_set` and `value` of FLAG from TARGET. Fails like ary_backup_source_get. */
ARY_MUST_CHECK enum ary_status ary_restore_flag_read(struct ary_restore_flag *flag,
						     const struct ary_backup_source *target,
						     struct ary_error *err);

/* Fails with CONFLICT if FLAG is set for another backup than POINT, whose keys would stay. */
ARY_MUST_CHECK enum ary_status ary_restore_flag_check(const struct ary_restore_flag *flag,
						      const struct ary_restore_point *point,
						      struct ary_error *err);

/* Sets FLAG in TARGET for POINT, if that is due. Also OK, without `is_set`, if TARGET cannot have
 * the flag: the server is older, or its size limits are too low. Fails like a write. */
ARY_MUST_CHECK enum ary_status ary_restore_flag_set(struct ary_restore_flag *flag,
						    const struct ary_backup_source *target,
						    const struct ary_restore_point *point,
						    struct ary_error *err);

/* Clears FLAG in TARGET, if it is set. Fails like a write. */
ARY_MUST_CHECK enum ary_status ary_restore_flag_clear(const struct ary_restore_flag *flag,
						      const struct ary_backup_source *target,
						      struct ary_error *err);

#endif
