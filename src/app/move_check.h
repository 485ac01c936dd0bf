/* SPDX-License-Identifier: MIT */
/* What the command move checks before it lets a prefix change its owner. No check changes a store.
 * All of them also fail as ary_transfer_run. */
#ifndef ARY_APP_MOVE_CHECK_H
#define ARY_APP_MOVE_CHECK_H

#include "app/site.h"

/* Whether TARGET is ready, and can take PREFIX. CONFLICT: it would refuse. */
ARY_MUST_CHECK enum ary_status ary_move_check_target(struct ary_site *target,
						     struct ary_bytes prefix,
						     struct ary_error *err);

/* Whether TARGET can believe that SOURCE owns PREFIX. A store without places takes all keys for its
 * own, also if it has only lost its disk. CONFLICT. */
ARY_MUST_CHECK enum ary_status ary_move_check_source(const struct ary_site *source,
						     const struct ary_site *target,
						     struct ary_bytes prefix,
						     struct ary_error *err);

#endif
