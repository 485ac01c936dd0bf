/* SPDX-License-Identifier: MIT */
/* Finds the excepted prefixes (store/archive/horizons.h) that an undo, export or diff must leave
 * alone, because their history for its point in time is incomplete. Threads: as history.h. */
#ifndef ARY_STORE_HISTORY_EXCEPTED_H
#define ARY_STORE_HISTORY_EXCEPTED_H

#include "store/archive/horizons.h"
#include "store/history/history.h"
#include "store/history/lookup.h"

/* Adds to OUT the prefixes that KEYS span, and whose horizon is after AT. Release OUT in any
 * case. FORGOTTEN if one of them has all keys with `keys->prefix`, or if AT may be on either
 * side of a horizon because the clock was set back. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_excepted_find(struct ary_history *history,
						 const struct ary_history_keys *keys,
						 const struct ary_history_point *at,
						 struct ary_prefixes *out, struct ary_error *err);

/* Whether KEYS include some that are not in SKIPPED, and have a horizon after SEQ. */
bool ary_excepted_has_more(const struct ary_horizons *horizons, const struct ary_history_keys *keys,
			   const struct ary_prefixes *skipped, uint64_t seq);

#endif
