/* SPDX-License-Identifier: MIT */
/* A watchdog for a hung disk. Its thread samples the disk calls of the commit thread. If one call
 * takes `hung_ms`, the store is read-only until that call returns (ary_store_is_hung).
 *
 * Invariants:
 * - The watchdog refuses only writes that the commit thread has not taken, so none of them is
 *   stored. The group in the hung call waits for its real outcome.
 * - The watchdog opens no file, and takes no lock that is held across a disk call.
 * - A pause of the whole process counts for at most a tenth of `hung_ms`. */
#ifndef ARY_STORE_WATCHDOG_WATCHDOG_H
#define ARY_STORE_WATCHDOG_WATCHDOG_H

#include "store/core/state.h"

/* Returns owned. */
struct ary_watchdog *ary_watchdog_create(void);

/* Ends the thread of WATCHDOG, and takes WATCHDOG. */
void ary_watchdog_destroy(struct ary_watchdog *watchdog);

/* Starts the thread, unless `hung_ms` is 0. */
ARY_MUST_CHECK enum ary_status ary_watchdog_start(struct ary_store *store, struct ary_error *err);

/* Takes one sample, and acts on it. The thread calls this 20 times in `hung_ms`. */
void ary_watchdog_check(struct ary_store *store);

/* Whether the commit thread is in a call that two samples have seen. Threads: any. */
bool ary_watchdog_suspects(const struct ary_store *store);

#endif
