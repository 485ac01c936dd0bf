/* SPDX-License-Identifier: MIT */
/* Compares the queries for a prefix with a plain reading of all lines (history.h).
 *
 * Threads: one. No compaction may run meanwhile. */
#ifndef ARY_TESTS_LIB_STORE_PREFIX_LOG_H
#define ARY_TESTS_LIB_STORE_PREFIX_LOG_H

#include "lib/sim/crash.h"
#include "lib/store/history.h"
#include "store/history/history.h"

/* Draws keys and a range. Fails the test unless all pages of their log, and the look-up of their
 * lines, agree with KNOWN, which has a line. */
void prefix_log_check(struct ary_history *history, const struct store_history *known,
		      struct sim_random *choices);

#endif
