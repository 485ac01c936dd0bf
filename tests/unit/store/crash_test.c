/* SPDX-License-Identifier: MIT */
/* Promise: whenever the power fails, the store opens and has the state after some number of writes,
 * with all acknowledged ones. It takes new writes and keeps them. The same holds if the power fails
 * during a recovery, or the process is killed. A batch counts as one write.
 *
 * The scripts are drawn at random; a failure prints its seed, and ARYAVARTH_SEED repeats it.
 * ARYAVARTH_CRASH_STATES sets how many distinct states are looked at.
 *
 * The power fails before every call that changes something. The test opens all states that the
 * disk may then have if there are at most 200, and otherwise 42. An oracle computes the expected
 * data from the guarantees, not from the engine (tests/lib/crash/oracle.h). raftlog/crash_test.c
 * does the same to one node of a cluster. */
/* Tier: tsan_soak */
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

static void print_stats(const struct crash_stats *stats)
{
	print_message("%zu distinct states of %llu, at %llu points (%llu with all their states), "
		      "in %llu scripts with %llu writes, %llu of them batches; "
		      "%llu cuts during a recovery; "
		      "%llu kills; %llu opens, %llu of them by a snapshot\n",
		      stats->images.count, (unsigned long long)stats->states,
		      (unsigned long long)stats->points, (unsigned long long)stats->exhaustive,
		      (unsigned long long)stats->scripts, (unsigned long long)stats->writes,
		      (unsigned long long)stats->batches, (unsigned long long)stats->recovery_cuts,
		      (unsigned long long)stats->kills, (unsigned long long)stats->opens,
		      (unsigned long long)stats->by_snapshot);
}

TEST(power_failure_at_any_call_loses_nothing_acknowledged)
{
	uint64_t states = number_from("ARYAVARTH_CRASH_STATES", STATES / one_in());
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL) * 1000000);
	struct crash_stats stats = {.scripts = 0};
	char why[ORACLE_WHY_BYTES];

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	while (stats.images.count < states) {
		if (!crash_script_run(seed, NULL, &stats, why))
			fail_msg("ARYAVARTH_SEED=%llu: %s", (unsigned long long)seed, why);
		seed++;
	}
	print_stats(&stats);
	/* So few scripts may have none that is closed. */
	if (stats.scripts >= 40)
		assert_true(stats.by_snapshot > 0);
	crash_set_release(&stats.images);
	crash_set_release(&stats.checks);
}

/* In this script another thread of the store writes while a call's states are checked. */
TEST(crash_checker_tolerates_writes_from_another_thread)
{
	struct crash_stats stats = {.scripts = 0};
	char why[ORACLE_WHY_BYTES];

	if (SANITIZED)
		test_skip_case("only fibers take the same turns in each run");
	if (!crash_script_run(UINT64_C(1798374942000022), NULL, &stats, why))
		fail_msg("%s", why);
	crash_set_release(&stats.images);
	crash_set_release(&stats.checks);
}
