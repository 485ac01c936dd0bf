/* SPDX-License-Identifier: MIT */
/* Records the order in which a store writes to its segments, syncs them, and completes writes. Can
 * also block a sync.
 *
 * Threads: any. */
#ifndef ARY_TESTS_LIB_SIM_RECORDER_H
#define ARY_TESTS_LIB_SIM_RECORDER_H

#include <stdbool.h>
#include <stddef.h>

#include "env/thread.h"
#include "lib/sim/hold.h"
#include "lib/store/fixture.h"
#include "lib/store/write_batch.h"

enum { RECORDER_EVENTS_MAX = 10000 };

/* `events` has a letter for each event: 'w' a write to a segment, 's' a sync of a segment, 'd' a
 * completed write. */
struct recorder {
	struct ary_mutex lock;
	char events[RECORDER_EVENTS_MAX + 1];
	size_t count;
	struct hold sync; /* blocks the sync of a segment */
};

/* Sets up STORE without opening it, and records its calls. Returns an empty write_batch, whose
 * completions are recorded, too. */
struct write_batch *recorder_begin(struct recorder *recorder, struct store_test *store);
/* Ends STORE and takes BATCH. */
void recorder_end(struct recorder *recorder, struct store_test *store, struct write_batch *batch);

/* The hook that records the calls of a fault_env, with the recorder as context. For tests whose own
 * hook does more. */
void recorder_hook(void *context, enum fault_kind kind, const char *name);

void recorder_forget(struct recorder *recorder);
size_t recorder_count(struct recorder *recorder, char event);

/* Submits WRITE and waits until its sync is held. */
void recorder_submit_held(struct recorder *recorder, struct ary_store *store,
			  struct ary_write *write);
/* Submits the writes of BATCH from number FROM on, and waits until all are complete. Blocks the
 * sync of the first write until the others are queued, so that they form one group commit. */
void recorder_submit_behind(struct recorder *recorder, struct ary_store *store,
			    struct write_batch *batch, size_t from);

#endif
