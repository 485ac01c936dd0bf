/* SPDX-License-Identifier: MIT */
/* The shortfall of a restore that has failed with NO_SPACE: how many bytes the target's volume
 * needs in addition, so that the repeated command succeeds.
 *
 * The refusal shows that the target is full. So the shortfall is the backup's footprint, less the
 * part that the target has, plus a margin. The target's statistics only refine that: a token may
 * not read them, and the node that answers may not be the full one.
 *
 * Threads: one. */
#ifndef ARY_APP_RESTORE_SHORTFALL_H
#define ARY_APP_RESTORE_SHORTFALL_H

#include "app/backup/source.h"
#include "app/restore/footprint.h"

/* Estimates the shortfall of TARGET, and rounds it up to whole MiB. The caller sets `seq` of QUERY
 * to the backup's, and leaves `by_bytes` 0. HAS_OTHER_KEYS: TARGET may have keys that are not from
 * the backup. Fails like ary_restore_footprint_measure. */
ARY_MUST_CHECK enum ary_status ary_restore_shortfall_estimate(
	const struct ary_backup_source *target, struct ary_restore_footprint_query query,
	bool has_other_keys, uint64_t *bytes_out, struct ary_error *err);

#endif
