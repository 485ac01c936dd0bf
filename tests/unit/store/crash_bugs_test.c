/* SPDX-License-Identifier: MIT */
/* Promise: the crash test can fail. Each bug that a store like this has had, or could have, makes
 * it fail within a bounded number of scripts.
 *
 * ARYAVARTH_SEED repeats a run.
 *
 * Under a sanitizer or valgrind, the bugs that take longest to find are skipped. */
/* Tier: tsan_soak */
#include <stdlib.h>
#include <time.h>

#include "base/diag.h"
#include "lib/crash/bugs.h"
#include "lib/crash/script.h"
#include "lib/sanitizer.h"
#include "lib/settings.h"
#include "lib/sim/thread_use.h"
#include "lib/test.h"

GROUP(test_print_errors_only, NULL);

enum { SCRIPTS_MAX = 1000 };

/* How many scripts it took to find BUG; 0: it was not found. */
static uint64_t find(crash_bug bug, uint64_t seed, struct crash_stats *stats,
		     char why[ORACLE_WHY_BYTES])
{
	while (stats->scripts < SCRIPTS_MAX) {
		if (!crash_script_run(seed + stats->scripts, bug, stats, why))
			return stats->scripts;
	}
	return 0;
}

TEST(crash_test_finds_each_injected_bug)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL) * 1000000);
	size_t count;
	const struct crash_bug_row *rows = crash_bugs(&count);
	size_t step = one_in() < count ? one_in() : count;
	size_t first = seed % step;
	size_t tried = 0;
	size_t missed = 0;

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	/* A sample of one bug takes none that needs a long search. */
	while (step == count && crash_bug_is_rare(rows[first].bug))
		first = (first + 1) % count;
	for (size_t i = first; i < count; i += step) {
		/* With real threads, the search can take over half an hour. */
		if (SANITIZED && crash_bug_is_rare(rows[i].bug)) {
			print_message("skipped: with real threads, %s\n", rows[i].name);
			continue;
		}
		struct crash_stats stats = {.scripts = 0};
		char why[ORACLE_WHY_BYTES];
		uint64_t scripts = find(rows[i].bug, seed, &stats, why);

		tried++;
		missed += scripts == 0;
		print_message("%-50s %s after %llu scripts, %zu states: %s\n", rows[i].name,
			      scripts > 0 ? "found" : "MISSED", (unsigned long long)stats.scripts,
			      stats.images.count, why);
		crash_set_release(&stats.images);
		crash_set_release(&stats.checks);
	}
	if (tried == 0)
		skip();
	assert_int_equal(missed, 0);
}
