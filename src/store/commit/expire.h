/* SPDX-License-Identifier: MIT */
/* Active expiry: writes Expire records (tombstones) for values whose TTL is over
 * (store/core/expiry.h), and removes their keys from the index.
 *
 * When a node becomes the leader for the first time after its start, it recomputes when its
 * loaded keys expire. Writes wait meanwhile, for a time that grows with the keys that have a
 * TTL.
 *
 * Threads: the commit thread's. */
#ifndef ARY_STORE_COMMIT_EXPIRE_H
#define ARY_STORE_COMMIT_EXPIRE_H

#include <stdbool.h>
#include <stdint.h>

#include "store/commit/append.h"

/* Adds Expire records to APPEND for the values that have expired by its `time_ms`, up to the limit
 * of one group. After the group, call ary_expire_apply or ary_expire_roll_back. */
void ary_expire_append(struct ary_store *store, struct ary_append *append);

/* Call after the group is stored. Removes the keys of its Expire records from the index. */
void ary_expire_apply(struct ary_store *store);

/* Call if the group was not stored. Requeues its expired values for a retry in one second. Returns
 * whether the group had any Expire records. */
bool ary_expire_roll_back(struct ary_store *store);

/* Call this after a group that wrote no Expire record, for whatever reason. If Expire records are
 * due, delays the next attempt to write them by one second. */
void ary_expire_back_off(struct ary_store *store);

/* Returns how long the commit thread may wait before it commits a group only for Expire records. 0:
 * such a group is due now. UINT64_MAX: there is no deadline. */
uint64_t ary_expire_wait_ms(struct ary_store *store);

#endif
