/* SPDX-License-Identifier: MIT */
/* Work of the compaction thread that a test asks for and waits for.
 *
 * Threads: any. */
#ifndef ARY_TESTS_LIB_STORE_COMPACTION_H
#define ARY_TESTS_LIB_STORE_COMPACTION_H

#include <stdbool.h>

#include "env/thread.h"
#include "store/store.h"

struct compaction {
	struct ary_compaction_request request; /* to be handed to a store or a replica */
	struct ary_mutex lock;
	struct ary_cond cond;
	bool done;
};

void compaction_init(struct compaction *compaction, bool full);
/* Releases COMPACTION. Its request must not be pending. */
void compaction_release(struct compaction *compaction);

/* Waits until the compaction has ended, and returns its report. The same request can then be made
 * again. */
struct ary_compaction_report compaction_await(struct compaction *compaction);

/* Compacts STORE, waits, and returns the report. */
struct ary_compaction_report compaction_run(struct ary_store *store, bool full);

/* Writes SNAPSHOT in the calling thread, whatever `snapshot_ratio` says. The compaction thread is
 * stopped meanwhile, so that it cannot write the same file. No compaction may be running. */
void compaction_write_snapshot(struct ary_store *store);

#endif
