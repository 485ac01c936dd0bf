/* SPDX-License-Identifier: MIT */
/* Crash test of one cluster node, by a seeded script: the node is leader or follower, appends
 * records, commits or truncates them, jumps to higher seqs, votes, rotates its segments, compacts,
 * and restarts. The power is cut before every call that changes the disk. The store is then opened
 * on what the disk may hold, is compared with what the node has promised, and goes on with new
 * records.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CLUSTER_SCRIPT_H
#define ARY_TESTS_LIB_CLUSTER_SCRIPT_H

#include "lib/cluster/sim_node.h"
#include "lib/crash/check.h"

/* Statistics of the cluster crash test, summed over many scripts. */
struct cluster_script_stats {
	uint64_t scripts;
	uint64_t points;    /* crash points: calls before which the power was cut */
	uint64_t cuts;	    /* crash points during a truncation of the log */
	uint64_t votes;	    /* crash points while the file TERM was written */
	uint64_t jumps;	    /* crash points while a follower had an uncommitted Jump */
	uint64_t own_jumps; /* crash points while a leader committed its own Jump */
	uint64_t jump_cuts; /* crash points during a truncation of a log with an uncommitted Jump */
	struct crash_set images; /* distinct states of the disk */
	struct crash_set checks; /* distinct pairs of a disk state and its expected contents */
};

/* Runs the script of SEED, and adds to STATS. BUG may be NULL. False: WHY says what was wrong. */
bool cluster_script_run(uint64_t seed, sim_node_bug bug, struct cluster_script_stats *stats,
			char why[MODEL_WHY_BYTES]);

/* Called after each step of a script. The store of NODE is open and idle. LEFT is the number of
 * steps that follow. Returns false after a failure, which `why` of NODE describes. */
typedef bool (*cluster_script_visit)(void *context, struct sim_node *node, uint64_t left);

/* Runs the script of SEED without cutting the power before each call, and calls VISIT after each
 * step. False: WHY says what was wrong. */
bool cluster_script_play(uint64_t seed, cluster_script_visit visit, void *context,
			 char why[MODEL_WHY_BYTES]);

#endif
