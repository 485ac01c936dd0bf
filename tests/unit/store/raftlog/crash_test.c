/* SPDX-License-Identifier: MIT */
/* Promise: whenever the power of a node in a cluster fails, it keeps all records that it has
 * confirmed, with their terms, and its vote. Records that were cut off stay away, and nobody sees
 * records that are not known as committed. That also holds around a Jump, be it the leader's own.
 *
 * The scripts are drawn at random; a failure prints its seed, and ARYAVARTH_SEED repeats it.
 * ARYAVARTH_CRASH_STATES sets how many distinct states of the disk are looked at. */
/* Tier: tsan_soak */
#include <stdlib.h>
#include <time.h>

#include "base/diag.h"
#include "lib/cluster/script.h"
#include "lib/settings.h"
#include "lib/sim/thread_use.h"
#include "lib/test.h"

GROUP(test_print_errors_only, NULL);

/* Under a sanitizer everything takes a hundred times as long. */
enum { STATES = SANITIZED ? 500 : 20000, SCRIPTS_MAX = 300 };

/* A run under a sanitizer is too short for each case. */
static bool has_met_jumps(const struct cluster_script_stats *stats)
{
	return SANITIZED || (stats->jumps > 0 && stats->own_jumps > 0 && stats->jump_cuts > 0);
}

TEST(power_failure_keeps_acknowledged_entries_and_the_vote)
{
	uint64_t states = number_from("ARYAVARTH_CRASH_STATES", STATES / one_in());
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL) * 1000000);
	struct cluster_script_stats stats = {.scripts = 0};
	char why[MODEL_WHY_BYTES];

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	while (stats.images.count < states ||
	       (!has_met_jumps(&stats) && stats.scripts < SCRIPTS_MAX)) {
		if (!cluster_script_run(seed, NULL, &stats, why))
			fail_msg("ARYAVARTH_SEED=%llu: %s", (unsigned long long)seed, why);
		seed++;
	}
	print_message("%zu distinct states, at %llu points (%llu in cuts, %llu in votes), "
		      "in %llu scripts\n",
		      stats.images.count, (unsigned long long)stats.points,
		      (unsigned long long)stats.cuts, (unsigned long long)stats.votes,
		      (unsigned long long)stats.scripts);
	print_message("points with an uncommitted Jump: %llu on a follower (%llu in cuts), %llu on "
		      "the leader\n",
		      (unsigned long long)stats.jumps, (unsigned long long)stats.jump_cuts,
		      (unsigned long long)stats.own_jumps);
	assert_true(has_met_jumps(&stats));
	crash_set_release(&stats.images);
	crash_set_release(&stats.checks);
}

/* In this script a compaction writes the archive while the commit thread seals a segment. */
TEST(crash_checker_tolerates_a_concurrent_compaction)
{
	struct cluster_script_stats stats = {.scripts = 0};
	char why[MODEL_WHY_BYTES];

	if (!cluster_script_run(UINT64_C(1798366543000003), NULL, &stats, why))
		fail_msg("%s", why);
	crash_set_release(&stats.images);
	crash_set_release(&stats.checks);
}
