/* SPDX-License-Identifier: MIT */
/* The background scrub: verifies the logs that an open did not read, thanks to SNAPSHOT. If they
 * are damaged, that is logged, the store accepts no further writes, and SNAPSHOT is removed. The
 * next open then reads all records, and refuses the damaged ones. The store of a cluster is opened
 * anew at once, and heals.
 *
 * It verifies that the records are intact, that their seqs rise, and that none is missing. It does
 * not verify the other rules between records (store/datadir/validate.h).
 *
 * Threads: open and close call the functions. The thread that runs between them only reads. */
#ifndef ARY_STORE_RECOVERY_SCRUB_H
#define ARY_STORE_RECOVERY_SCRUB_H

#include "store/core/state.h"

/* Makes a scrubber whose thread does not run yet. Returns owned. */
struct ary_scrubber *ary_scrubber_create(void);

/* Takes SCRUBBER, after ary_scrub_stop. */
void ary_scrubber_destroy(struct ary_scrubber *scrubber);

/* Starts the thread if the options ask for it, and there is anything to verify. If it cannot be
 * started, that is logged, and nothing is verified. Call this before any other thread runs. */
void ary_scrub_start(struct ary_store *store);

/* Ends the thread, even if it has not finished, and forgets the logs. */
void ary_scrub_stop(struct ary_store *store);

#endif
