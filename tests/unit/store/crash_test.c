/* SPDX-License-Identifier: MIT */
/* Promise: whenever the power fails, the store opens and has the state after some number of writes,
 * with all acknowledged ones. It takes new writes and keeps them. The same holds if the power fails
 * during a recovery, or the process is killed. A batch counts as one write.
 *
 * The scripts are drawn at random; a failure prints its seed, and ARYAVARTH_SEED repeats it.
 * ARYAVARTH_CRASH_STATES sets how many distinct states are looked at. */
#include <stdlib.h>
#include <time.h>

#include "base/diag.h"
#include "lib/crash/script.h"
#include "lib/settings.h"
#include "lib/sim/thread_use.h"
#include "lib/test.h"

GROUP(test_print_errors_only, NULL);

/* Under a sanitizer everything takes a hundred times as long. */
enum { STATES = SANITIZED ? 1000 : 100000 };

static void print_figures(const struct crash_figures *figures)
{
	print_message("%zu distinct states of %llu, at %llu points (%llu with all their states), "
		      "in %llu scripts with %llu writes, %llu of them batches; "
		      "%llu cuts during a recovery; "
		      "%llu kills; %llu opens, %llu of them by a snapshot\n",
		      figures->images.count, (unsigned long long)figures->states,
		      (unsigned long long)figures->points, (unsigned long long)figures->exhaustive,
		      (unsigned long long)figures->scripts, (unsigned long long)figures->writes,
		      (unsigned long long)figures->batches,
		      (unsigned long long)figures->recovery_cuts,
		      (unsigned long long)figures->kills, (unsigned long long)figures->opens,
		      (unsigned long long)figures->by_snapshot);
}

TEST(power_failure_at_any_call_loses_nothing_acknowledged)
{
	uint64_t states = number_from("ARYAVARTH_CRASH_STATES", STATES / one_in());
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL) * 1000000);
	struct crash_figures figures = {.scripts = 0};
	char why[ORACLE_WHY_BYTES];

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	while (figures.images.count < states) {
		if (!crash_script_run(seed, NULL, &figures, why))
			fail_msg("ARYAVARTH_SEED=%llu: %s", (unsigned long long)seed, why);
		seed++;
	}
	print_figures(&figures);
	/* So few scripts may have none that is closed. */
	if (figures.scripts >= 40)
		assert_true(figures.by_snapshot > 0);
	crash_set_release(&figures.images);
	crash_set_release(&figures.checks);
}
