/* SPDX-License-Identifier: MIT */
/* Promise: whenever the power of a node in a cluster fails, it keeps all records that it has
 * confirmed, with their terms, and its vote. Records that were cut off stay away, and nobody sees
 * records that are not known as committed.
 *
 * The scripts are drawn at random; a failure prints its seed, and ARYAVARTH_SEED repeats it.
 * ARYAVARTH_CRASH_STATES sets how many distinct states of the disk are looked at. */
#include <stdlib.h>
#include <time.h>

#include "base/diag.h"
#include "lib/cluster/script.h"
#include "lib/settings.h"
#include "lib/sim/thread_use.h"
#include "lib/test.h"

GROUP(test_print_errors_only, NULL);

/* Under a sanitizer everything takes a hundred times as long. */
enum { STATES = SANITIZED ? 500 : 20000 };

TEST(power_failure_breaks_no_promise_to_other_nodes)
{
	uint64_t states = number_from("ARYAVARTH_CRASH_STATES", STATES / one_in());
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL) * 1000000);
	struct cluster_script_stats stats = {.scripts = 0};
	char why[MODEL_WHY_BYTES];

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	while (stats.images.count < states) {
		if (!cluster_script_run(seed, NULL, &stats, why))
			fail_msg("ARYAVARTH_SEED=%llu: %s", (unsigned long long)seed, why);
		seed++;
	}
	print_message("%zu distinct states, at %llu points (%llu in cuts, %llu in votes), "
		      "in %llu scripts\n",
		      stats.images.count, (unsigned long long)stats.points,
		      (unsigned long long)stats.cuts, (unsigned long long)stats.votes,
		      (unsigned long long)stats.scripts);
	crash_set_release(&stats.images);
	crash_set_release(&stats.checks);
}
