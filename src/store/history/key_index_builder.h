/* SPDX-License-Identifier: MIT */
/* Builds the on-disk key indexes for history queries (key_index.h). Removes a key index once its
 * segment or archive file is gone.
 *
 * Threads: only the compaction thread. Memory: files are indexed block by block, which takes 1 to 4
 * MiB, by the memory limit. The builder keeps about 100 bytes for each file. */
#ifndef ARY_STORE_HISTORY_KEY_INDEX_BUILDER_H
#define ARY_STORE_HISTORY_KEY_INDEX_BUILDER_H

#include <stdbool.h>
#include <stddef.h>

#include "base/status.h"

struct ary_history_source;
struct ary_pacer;
struct ary_store;

/* Remembers how far each file is indexed, so that a pass opens only new and changed files. All
 * zero: the builder knows no file. */
struct ary_key_index_builder {
	struct ary_key_index_note *notes; /* sorted by name; owned */
	size_t count;
	bool is_swept; /* the builder has removed all key indexes, and has built none since */
};

/* Whether the compaction thread has more urgent work. */
typedef bool (*ary_key_index_yield)(struct ary_store *store);

/* Whether the store is large enough to need a key index. Threads: any. */
bool ary_key_index_builder_is_needed(struct ary_store *store);

/* Reports that a query has found COUNT tables in the key index of FILE. If those are too few, the
 * key index may be damaged, and the next pass reads it again. The query must not drop the key
 * index, because the builder may just not have finished it. Threads: any. */
void ary_key_index_builder_report(struct ary_store *store, const struct ary_history_source *file,
				  size_t count);

/* Makes one pass over all files, and builds the missing tables at the rate that PACER allows. Ends
 * early if PACER is stopped. Also ends after a table if SHOULD_YIELD, which may be NULL, says so.
 * Returns how many tables it has built. Failures are logged. */
size_t ary_key_index_builder_run(struct ary_key_index_builder *builder, struct ary_store *store,
				 struct ary_pacer *pacer, ary_key_index_yield should_yield);

/* Removes all key indexes, because writes need their space. Returns whether there were any. A later
 * pass builds them again. Threads: any. */
bool ary_key_index_builder_drop_all(struct ary_store *store);

/* Removes all key indexes durably, because they may have the names of deleted keys. IO. */
ARY_MUST_CHECK enum ary_status ary_key_index_builder_erase(struct ary_store *store,
							   struct ary_error *err);

void ary_key_index_builder_release(struct ary_key_index_builder *builder);

#endif
