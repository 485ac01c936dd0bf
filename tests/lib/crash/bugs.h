/* SPDX-License-Identifier: MIT */
/* Seeded bugs, to test the crash test: it must find each. A bug is a hook between the real store
 * and the simulated env that skips a call, moves it, or changes its bytes.
 *
 * Threads: one at a time. */
#ifndef ARY_TESTS_LIB_CRASH_BUGS_H
#define ARY_TESTS_LIB_CRASH_BUGS_H

#include "lib/crash/check.h"

struct crash_bug_row {
	const char *name;
	crash_bug bug;
};

/* Returns the static table of all seeded bugs, which has *COUNT_OUT rows. */
const struct crash_bug_row *crash_bugs(size_t *count_out);

/* Whether it may take dozens of scripts to find BUG. */
bool crash_bug_is_rare(crash_bug bug);

#endif
