/* SPDX-License-Identifier: MIT */
/* Prepares a full compaction, which guarantees a purge: values deleted before it began are in no
 * file afterwards. A periodic run (periodic.h) guarantees that for the segments. These things can
 * keep a merge from dropping such a value:
 * - In a cluster, the active segment can be sealed only while all of its records are committed.
 * - The parts of a large value stay live while a reader holds them.
 * - An expired value stays live until its Expire record. Only a periodic run waits for that.
 *
 * Threads: the compaction thread's. */
#ifndef ARY_STORE_COMPACTION_PURGE_H
#define ARY_STORE_COMPACTION_PURGE_H

#include "store/core/state.h"

/* Waits until merges can drop all values that were replaced or removed up to SEQ. After
 * `purge_wait_ms`, fails with BUSY, and ERR says what blocks the merges. May also fail with
 * CANCELLED, or with an error of ary_append_seal. */
ARY_MUST_CHECK enum ary_status ary_purge_prepare(struct ary_store *store, uint64_t seq,
						 bool is_periodic, struct ary_error *err);

#endif
