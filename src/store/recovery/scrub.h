/* SPDX-License-Identifier: MIT */
/* The background scrub: verifies the segments that recovery skipped thanks to SNAPSHOT. If one is
 * damaged, the scrub writes a log message, makes the store read-only, and removes SNAPSHOT. The
 * next open then reads all records, and refuses the damaged ones. A replicated store is instead
 * reopened at once, and repairs itself from its peers.
 *
 * The scrub verifies that the records are intact, that their seqs rise, and that none is missing.
 * It does not check the other invariants between records (store/datadir/validate.h).
 *
 * Threads: the store's open and close call the functions. The scrub thread only reads. */
#ifndef ARY_STORE_RECOVERY_SCRUB_H
#define ARY_STORE_RECOVERY_SCRUB_H

#include "store/core/state.h"

/* Creates a scrubber whose thread does not run yet. Returns owned. */
struct ary_scrubber *ary_scrubber_create(void);

/* Frees SCRUBBER. Call ary_scrub_stop first. */
void ary_scrubber_destroy(struct ary_scrubber *scrubber);

/* Starts the scrub thread, if the option `scrub` is set and the start skipped a segment thanks to
 * the hint file. If the thread cannot start, this writes a log message, and nothing is verified.
 * Call this before any other thread runs. */
void ary_scrub_start(struct ary_store *store);

/* Stops the scrub thread, even if it has not finished, and frees its list of segments. */
void ary_scrub_stop(struct ary_store *store);

#endif
