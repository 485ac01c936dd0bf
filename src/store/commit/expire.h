/* SPDX-License-Identifier: MIT */
/* Writes the Expire records of values whose TTL is over (store/core/expiry.h), and removes their
 * keys from the index.
 *
 * Threads: the commit thread's. */
#ifndef ARY_STORE_COMMIT_EXPIRE_H
#define ARY_STORE_COMMIT_EXPIRE_H

#include <stdbool.h>
#include <stdint.h>

#include "store/commit/append.h"

/* Adds Expire records to APPEND for the values that have expired at its time, as many as one group
 * may have. After the group, call ary_expire_apply or ary_expire_roll_back. */
void ary_expire_append(struct ary_store *store, struct ary_append *append);

/* The group is stored: removes the keys of its Expire records from the index. */
void ary_expire_apply(struct ary_store *store);

/* The group is not stored: its Expire records are tried again after a second. Returns whether there
 * were any. */
bool ary_expire_roll_back(struct ary_store *store);

/* No Expire record could be written, for whatever reason: those that are due are tried again after
 * a second. */
void ary_expire_back_off(struct ary_store *store);

/* Returns for how long no Expire record needs a group of its own. 0: one needs it now. UINT64_MAX:
 * for ever. */
uint64_t ary_expire_wait_ms(struct ary_store *store);

#endif
