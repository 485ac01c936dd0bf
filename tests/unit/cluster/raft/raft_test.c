/* SPDX-License-Identifier: MIT */
/* Promise: nodes that crash, and whose messages are lost, delayed and duplicated, agree on one log.
 * What is committed stays, and is the same on all. Once the faults stop, every member catches up.
 * The simulation finds each mistake that the program around Raft could make.
 *
 * ARYAVARTH_HISTORIES: how many histories; ARYAVARTH_SEED: the first one. */
#include <inttypes.h>
#include <stdio.h>

#include "lib/cluster/sim_cluster.h"
#include "lib/settings.h"
#include "lib/test.h"

#ifndef ARY_HAS_CLUSTER
SKIP_FILE("built without libraft");
#endif

enum { HISTORIES = 2000, STEPS = 3000, FAULT_HISTORIES_MAX = 20000 };

static void run(unsigned voters, unsigned standbys, uint64_t histories, bool changes)
{
	struct sim_cluster_stats stats = {0};
	uint64_t first = number_from("ARYAVARTH_SEED", 1);

	for (uint64_t seed = first; seed < first + histories; seed++) {
		const struct sim_cluster_options options = {.seed = seed,
							    .voters = voters,
							    .standbys = standbys,
							    .steps = STEPS,
							    .changes = changes,
							    .heals = seed % 2 == 0};
		const char *wrong = sim_cluster_run(&options, &stats);

		if (wrong != NULL)
			fail_msg("seed %" PRIu64 ", %u voters: %s", seed, voters, wrong);
	}
	print_message("%" PRIu64 " histories of %u voters: %" PRIu64 " crashes, %" PRIu64
		      " elections, %" PRIu64 " cuts, %" PRIu64 " records committed, %" PRIu64
		      " groups acknowledged, %" PRIu64 " reads, %" PRIu64
		      " changes of members, %" PRIu64 " healed; caught up within %" PRIu64 " ms\n",
		      histories, voters, stats.crashes, stats.elections, stats.cuts,
		      stats.committed, stats.acknowledged, stats.reads, stats.changes, stats.healed,
		      stats.catch_up_ms_max);
	assert_true(stats.committed > histories * 10);
	assert_true(stats.acknowledged > histories);
	assert_true(stats.reads > histories);
}

TEST(nodes_agree)
{
	uint64_t histories = number_from("ARYAVARTH_HISTORIES", HISTORIES);

	run(3, 0, histories, false);
	run(5, 0, histories / 2, false);
	run(3, 1, histories / 4, false);
	run(1, 1, histories / 4, false);
}

TEST(members_come_and_go)
{
	uint64_t histories = number_from("ARYAVARTH_HISTORIES", HISTORIES);

	run(3, 2, histories, true);
	run(1, 4, histories / 4, true);
	run(5, 1, histories / 4, true);
}

TEST(each_mistake_is_found)
{
	struct sim_cluster_stats stats = {0};

	for (int fault = SIM_NO_FAULT + 1; fault < SIM_FAULTS; fault++) {
		struct sim_cluster_options options = {
			.voters = fault == SIM_LONE_VOTER_KEEPS_TERM ? 1 : 3,
			.standbys = fault == SIM_LONE_VOTER_KEEPS_TERM ? 1 : 0,
			.steps = STEPS,
			.heals = fault == SIM_HEALED_UNCOMPARED,
			.fault = (enum sim_cluster_fault)fault,
		};
		const char *wrong = NULL;

		while (wrong == NULL && options.seed < FAULT_HISTORIES_MAX) {
			options.seed++;
			wrong = sim_cluster_run(&options, &stats);
		}
		print_message("mistake %d: found after %" PRIu64 " histories: %s\n", fault,
			      options.seed, wrong != NULL ? wrong : "never");
		assert_non_null(wrong);
	}
}
