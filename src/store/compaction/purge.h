/* SPDX-License-Identifier: MIT */
/* Prepares a full compaction, which guarantees a purge: values deleted before it began are in no
 * file afterwards. Two things can keep a merge from dropping such a value:
 * - In a cluster, the active segment can be sealed only while all of its records are committed.
 * - The parts of a large value stay live while a reader holds them.
 *
 * Threads: the compaction thread's. */
#ifndef ARY_STORE_COMPACTION_PURGE_H
#define ARY_STORE_COMPACTION_PURGE_H

#include "store/core/state.h"

/* Waits, for at most `purge_wait_ms`, until merges can drop all values that were replaced or
 * removed up to SEQ. BUSY on timeout; ERR then says what blocks the purge. CANCELLED. Also fails as
 * ary_append_seal does. */
ARY_MUST_CHECK enum ary_status ary_purge_prepare(struct ary_store *store, uint64_t seq,
						 struct ary_error *err);

#endif
