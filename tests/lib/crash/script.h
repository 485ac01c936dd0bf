/* SPDX-License-Identifier: MIT */
/* Crash test of a store. A seeded script runs writes, TTLs, batches, rotations, compactions,
 * restarts, kills and failing calls on the real store over a simulated env. Before every call that
 * changes the disk, a power failure is simulated on a copy of the disk, and the copy is checked.
 * The script itself goes on.
 *
 * The store's threads are real. The script waits for each step, so only one thread at a time makes
 * calls, and a seed gives the same run every time.
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CRASH_SCRIPT_H
#define ARY_TESTS_LIB_CRASH_SCRIPT_H

#include "lib/crash/check.h"

/* Runs the script of SEED, and adds to STATS. BUG may be NULL. False: WHY says what was wrong. */
bool crash_script_run(uint64_t seed, crash_bug bug, struct crash_stats *stats,
		      char why[ORACLE_WHY_BYTES]);

#endif
