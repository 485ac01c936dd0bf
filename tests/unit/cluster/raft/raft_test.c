/* SPDX-License-Identifier: MIT */
/* Promise: nodes that crash, and whose messages are lost, delayed and duplicated, agree on one log.
 * What is committed stays, and is the same on all. That also holds if seqs jump, and if the nodes
 * have different bases or trim their trails. Once the faults stop, every member catches up. The
 * simulation finds each mistake that the program around Raft could make. mutants.sh in this folder
 * shows that it also finds mistakes in the translation of seqs.
 *
 * ARYAVARTH_HISTORIES: how many histories; ARYAVARTH_SEED: the first one. */
/* Tier: asan */
#include <inttypes.h>
#include <stdio.h>

#include "lib/cluster/sim_cluster.h"
#include "lib/settings.h"
#include "lib/test.h"

#ifndef ARY_HAS_CLUSTER
SKIP_FILE("built without libraft");
#endif

enum { HISTORIES = 2000, STEPS = 3000, FAULT_HISTORIES_MAX = 20000 };

/* Fewer histories than this may lack a case by chance. */
enum { COUNTED_MIN = 100 };

/* Each case must occur at least once in `one_in` histories. */
static const struct {
	const char *name;
	uint64_t one_in;
} cases[SIM_COUNTS] = {
	[SIM_CRASHES] = {"crashes", 1},
	[SIM_ELECTIONS] = {"elections", 1},
	[SIM_CUTS] = {"cuts", 10},
	[SIM_RECORDS_COMMITTED] = {"records committed", 1},
	[SIM_GROUPS_ACKNOWLEDGED] = {"groups acknowledged", 1},
	[SIM_READS] = {"reads", 1},
	[SIM_MEMBERSHIP_CHANGES] = {"membership changes", 2},
	[SIM_REPAIRS] = {"repairs", 2},
	[SIM_COPIES] = {"snapshot installs", 10},
	[SIM_TRIMMED_COPIES] = {"snapshot installs after a short trail", 100},
	[SIM_JUMPS] = {"Jumps", 1},
	[SIM_JUMPS_CUT] = {"Jumps cut", 4},
	[SIM_JUMPS_REPLACING] = {"Jumps that replace records", 300},
	[SIM_JUMPS_INHERITED] = {"Jumps committed by a later term", 10},
	[SIM_JUMPS_RESTARTED] = {"uncommitted Jumps at a start", 10},
	[SIM_APPENDS_IN_GAP] = {"appends in a gap of the follower", 20},
	[SIM_RESULTS_IN_GAP] = {"results in a gap of the leader", 100},
	[SIM_OTHER_INDEXES] = {"messages to a node with other indexes", 1},
};

/* Runs HISTORIES of the cluster that OPTIONS describe, and adds to STATS. Their seeds decide the
 * other options. */
static void run(struct sim_cluster_options options, uint64_t histories,
		struct sim_cluster_stats *stats)
{
	uint64_t first = number_from("ARYAVARTH_SEED", 1);
	const struct sim_cluster_stats before = *stats;

	options.steps = STEPS;
	for (options.seed = first; options.seed < first + histories; options.seed++) {
		options.heals = options.seed % 2 == 0;
		options.jumps = options.seed % 5 != 0;
		options.compacts = options.seed % 3 != 0;
		options.trail_max = options.seed % 7 < 3 ? 2U << options.seed % 7 : 0;
		const char *wrong = sim_cluster_run(&options, stats);

		if (wrong != NULL)
			fail_msg("seed %" PRIu64 ", %u voters, %u standbys, %u learners: %s",
				 options.seed, options.voters, options.standbys, options.learners,
				 wrong);
	}
	if (histories < COUNTED_MIN)
		return;
	assert_true(stats->counts[SIM_RECORDS_COMMITTED] >=
		    before.counts[SIM_RECORDS_COMMITTED] + histories * 10);
	assert_true(stats->counts[SIM_GROUPS_ACKNOWLEDGED] >=
		    before.counts[SIM_GROUPS_ACKNOWLEDGED] + histories);
	assert_true(stats->counts[SIM_READS] >= before.counts[SIM_READS] + histories);
}

TEST(simulated_clusters_stay_consistent_and_converge_after_random_faults)
{
	static const struct {
		struct sim_cluster_options options;
		uint64_t quarters; /* of ARYAVARTH_HISTORIES */
	} clusters[] = {
		{{.voters = 3}, 4},
		{{.voters = 5}, 2},
		{{.voters = 3, .learners = 1}, 1},
		{{.voters = 1, .standbys = 1}, 1},
		{{.voters = 3, .standbys = 2, .changes = true}, 4},
		{{.voters = 1, .standbys = 4, .changes = true}, 1},
		{{.voters = 5, .learners = 1, .changes = true}, 1},
	};
	struct sim_cluster_stats stats = {.catch_up_ms_max = 0};
	uint64_t wanted = number_from("ARYAVARTH_HISTORIES", sample_of(HISTORIES));
	uint64_t total = 0;

	for (size_t i = 0; i < sizeof(clusters) / sizeof(clusters[0]); i++) {
		uint64_t histories = (wanted * clusters[i].quarters + 3) / 4;

		run(clusters[i].options, histories, &stats);
		total += histories;
	}
	print_message("%" PRIu64 " histories; all members caught up within %" PRIu64 " ms\n", total,
		      stats.catch_up_ms_max);
	for (size_t i = 0; i < SIM_COUNTS; i++)
		print_message("%10" PRIu64 " %s\n", stats.counts[i], cases[i].name);
	for (size_t i = 0; i < SIM_COUNTS; i++) {
		if (total >= 10 * COUNTED_MIN && stats.counts[i] < total / cases[i].one_in)
			fail_msg("too few %s", cases[i].name);
	}
}

/* One bug takes thousands of histories to find. A sample skips the seeds known to miss it. */
static uint64_t skipped_seeds(int fault)
{
	return fault == SIM_READS_UNCONFIRMED && one_in() > 1 ? 3500 : 0;
}

TEST(simulation_detects_each_injected_bug)
{
	struct sim_cluster_stats stats = {.catch_up_ms_max = 0};

	for (int fault = SIM_NO_FAULT + 1; fault < SIM_FAULTS; fault++) {
		struct sim_cluster_options options = {
			.voters = fault == SIM_LONE_VOTER_KEEPS_TERM ? 1 : 3,
			.standbys = fault == SIM_LONE_VOTER_KEEPS_TERM ? 1 : 0,
			.steps = STEPS,
			.heals = fault == SIM_HEALED_UNCOMPARED,
			.fault = (enum sim_cluster_fault)fault,
			.seed = skipped_seeds(fault),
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
