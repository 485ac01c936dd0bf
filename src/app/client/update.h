/* SPDX-License-Identifier: MIT */
/* Applies an update (store/update/update.h), and prints the result.
 *
 * Errors go to standard error; callers only pass the exit code on. */
#ifndef ARY_APP_CLIENT_UPDATE_H
#define ARY_APP_CLIENT_UPDATE_H

#include "app/command.h"
#include "change/change.h"
#include "store/update/update.h"

/* Applies UPDATE to CONFIG's store. CHANGE has the key, the precondition, the TTL, and as its
 * `value` the patch. The `sets_ttl` of UPDATE says, for every kind, whether the user has named a
 * TTL. Prints the new counter as a line, or the patched value as `get` does.
 *
 * Returns ARY_EXIT_MISS if the key is missing, the precondition fails, or the value does not allow
 * the update. An update whose response is lost is not sent again. */
enum ary_exit ary_update_apply(const struct ary_config *config, const struct ary_change *change,
			       const struct ary_update *update);

#endif
