/* SPDX-License-Identifier: MIT */
/* Builds the on-disk key indexes for history queries (key_index.h). Removes a key index once its
 * segment or archive file is gone.
 *
 * Threads: only the compaction thread. Memory: files are indexed block by block, which takes 8
 * bytes for each line of one block. */
#ifndef ARY_STORE_HISTORY_KEY_INDEX_BUILDER_H
#define ARY_STORE_HISTORY_KEY_INDEX_BUILDER_H

#include <stdbool.h>

struct ary_pacer;
struct ary_store;

/* Whether the store is large enough to need a key index. Threads: any. */
bool ary_key_index_builder_is_needed(struct ary_store *store);

/* Builds the key index table for one block of a segment or archive file, at the rate that PACER
 * allows. Returns false if every complete block has its table already, if no table can be built
 * now, or if PACER was stopped. Failures are logged. */
bool ary_key_index_builder_step(struct ary_store *store, struct ary_pacer *pacer);

#endif
