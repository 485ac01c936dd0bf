/* SPDX-License-Identifier: MIT */
/* Tells a new store from one whose keys are all deleted, and finds a half-restored one.
 *
 * Threads: any. */
#ifndef ARY_STORE_CORE_BLANK_H
#define ARY_STORE_CORE_BLANK_H

#include <stdbool.h>

struct ary_store;

/* Whether the index of STORE has a key besides the placement map. An expired key counts until its
 * Expire record is written. */
bool ary_store_has_keys(struct ary_store *store);

/* Whether the log of STORE has a tombstone. */
bool ary_store_has_tombstones(struct ary_store *store);

/* Whether a segment of STORE has dead bytes (segment_table.h). */
bool ary_store_has_dead_bytes(struct ary_store *store);

/* Whether STORE is blank: its log has never had a write or a restore. The placement map does not
 * count. While the only key is being deleted, the result may be true for a moment. */
bool ary_store_is_blank(struct ary_store *store);

/* Whether STORE has the restore flag (change/restoring.h). One atomic load. True before the index
 * shows the flag's key. */
bool ary_store_is_restoring(const struct ary_store *store);

#endif
