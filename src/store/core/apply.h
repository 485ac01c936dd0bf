/* SPDX-License-Identifier: MIT */
/* Applies records to the index, and keeps readers from seeing half a batch. The records that the
 * index had before are counted as stale in their logs.
 *
 * Threads: the one that may change the index at the time: the commit thread, or the one that opens
 * the store. Any thread may call ary_apply_await_batch. */
#ifndef ARY_STORE_CORE_APPLY_H
#define ARY_STORE_CORE_APPLY_H

#include <stddef.h>

#include "base/bytes.h"
#include "base/status.h"
#include "index/index.h"

struct ary_store;

/* Makes COUNT PUTS in their order. The caller counts the records of PUTS themselves as live.
 * NO_MEMORY: not all puts were made, and nothing was counted as stale. */
ARY_MUST_CHECK enum ary_status ary_apply_put_keys(struct ary_store *store,
						  struct ary_index_put *puts, size_t count);

/* Removes KEY, if the index has it. */
void ary_apply_remove_key(struct ary_store *store, struct ary_bytes key);

/* Waits until no batch is going into the index. A reader that calls this first sees a whole batch
 * once anybody has seen a part of it. Costs next to nothing if there is no batch. Threads: any. */
void ary_apply_await_batch(struct ary_store *store);

/* Keeps readers out while a batch goes into the index. For the thread that changes it. */
void ary_apply_begin_batch(struct ary_store *store);
void ary_apply_end_batch(struct ary_store *store);

#endif
