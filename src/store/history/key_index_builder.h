/* SPDX-License-Identifier: MIT */
/* Builds the key indexes for history queries (key_index.h), and removes those whose file is gone.
 *
 * Threads: the compaction thread's. Memory: 8 bytes for each line of a block. */
#ifndef ARY_STORE_HISTORY_KEY_INDEX_BUILDER_H
#define ARY_STORE_HISTORY_KEY_INDEX_BUILDER_H

#include <stdbool.h>

struct ary_pacer;
struct ary_store;

/* Whether the store is large enough to need a key index. Threads: any. */
bool ary_key_index_builder_is_needed(struct ary_store *store);

/* Builds the key index table of one block, as fast as PACER allows. Returns false if no complete
 * block lacks a table, if none can be built now, or if PACER was stopped. Failures are logged. */
bool ary_key_index_builder_step(struct ary_store *store, struct ary_pacer *pacer);

#endif
