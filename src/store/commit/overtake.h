/* SPDX-License-Identifier: MIT */
/* Against head-of-line blocking: on a slow link, small writes overtake the bulk data in a queue.
 * Queued writes are concurrent, so any order of them is linearizable. These orders still stay:
 * - that of a pipeline, whose writes have a `position`, of an upload and of a migration;
 * - that of the writes of one key, Checks included. A client may have given up the earlier write,
 *   and a large compare-and-swap must not lose again and again.
 *
 * Threads: any. */
#ifndef ARY_STORE_COMMIT_OVERTAKE_H
#define ARY_STORE_COMMIT_OVERTAKE_H

#include "store/core/state.h"

/* Whether FIRST, a write or a batch, may overtake the writes of other keys. */
bool ary_overtake_is_allowed(const struct ary_write *first);

/* Whether the writes or batches A and B have a key in common. */
bool ary_overtake_shares_key(const struct ary_write *a, const struct ary_write *b);

/* Moves the writes that may overtake to the front of LIST, and returns their number. Returns 0 and
 * changes nothing if LIST has little bulk data, or memory is lacking. The writes must have passed
 * ary_commit_validate. */
size_t ary_overtake_reorder(struct ary_write_list *list);

#endif
