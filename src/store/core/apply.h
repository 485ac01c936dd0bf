/* SPDX-License-Identifier: MIT */
/* Applies records to the index, and makes a batch atomic for readers. Each replaced or removed
 * value is counted as stale in its segment. A reader can freeze the index, to take a snapshot.
 *
 * Threads: the thread that may change the index at the time: the commit thread, or the thread that
 * opens the store. Any thread may await a batch, or freeze the index. */
#ifndef ARY_STORE_CORE_APPLY_H
#define ARY_STORE_CORE_APPLY_H

#include <stddef.h>

#include "base/bytes.h"
#include "base/status.h"
#include "index/index.h"

struct ary_store;

/* Applies the COUNT items of PUTS to the index, in order, and counts the records that they replace
 * as stale. The caller must count the new records as live. After NO_MEMORY, not all puts were
 * applied, and nothing was counted as stale. */
ARY_MUST_CHECK enum ary_status ary_apply_put_keys(struct ary_store *store,
						  struct ary_index_put *puts, size_t count);

/* Removes KEY, if the index has it. */
void ary_apply_remove_key(struct ary_store *store, struct ary_bytes key);

/* Waits until no batch is being applied to the index. Readers call this before a look-up: once any
 * reader has seen one write of a batch, later readers then see all its writes. Costs one atomic
 * load if there is no batch. Threads: any. */
void ary_apply_await_batch(struct ary_store *store);

/* Between these two calls, no key is set or removed, and no batch is half applied. A compaction may
 * still relocate records. The commit thread waits meanwhile, so the caller must do no I/O, and must
 * not read through store.h. Threads: any, and several at once. */
void ary_apply_freeze(struct ary_store *store);
void ary_apply_thaw(struct ary_store *store);

/* Blocks readers while a batch is applied. Only for the thread that changes the index. */
void ary_apply_begin_batch(struct ary_store *store);
void ary_apply_end_batch(struct ary_store *store);

#endif
