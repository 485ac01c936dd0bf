/* SPDX-License-Identifier: MIT */
/* Makes the tables with which readers of the past find a key (key_index.h), and removes those that
 * belong to no file any more.
 *
 * Threads: the compaction thread's. Memory: 8 bytes for each line of a block. */
#ifndef ARY_STORE_HISTORY_KEY_INDEX_BUILDER_H
#define ARY_STORE_HISTORY_KEY_INDEX_BUILDER_H

#include <stdbool.h>

struct ary_pacer;
struct ary_store;

/* Whether the store has enough bytes for a table. Threads: any. */
bool ary_key_index_builder_is_needed(struct ary_store *store);

/* Makes one table, as fast as PACER allows. False: no complete block lacks one, or it cannot be
 * made now, or PACER was stopped. Failures are logged. */
bool ary_key_index_builder_step(struct ary_store *store, struct ary_pacer *pacer);

#endif
