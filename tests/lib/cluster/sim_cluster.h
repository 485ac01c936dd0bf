/* SPDX-License-Identifier: MIT */
/* Deterministic simulation of a cluster: nodes in memory that replicate one log through
 * cluster/raft/raft.h. Each has a disk on which only synced records survive a crash. Messages
 * between them are delayed, lost, duplicated and reordered. A seed means the same in every run.
 *
 * The simulation checks: what is committed once is the same on all nodes for ever, a write that was
 * acknowledged is committed, and a read sees all writes that were acknowledged before it.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_CLUSTER_H
#define ARY_TESTS_LIB_CLUSTER_SIM_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

/* Mistakes that the program around the agreement could make. The simulation must find each. */
enum sim_cluster_fault {
	SIM_NO_FAULT,
	SIM_ANSWERS_BEFORE_QUORUM, /* a write is acknowledged after the leader's own sync */
	SIM_FOLLOWER_SKIPS_SYNC,
	SIM_VOTE_NOT_STORED,
	SIM_READS_UNCONFIRMED,	   /* the leader answers a read without asking the others */
	SIM_READS_TOO_EARLY,	   /* before the record that begins its term is committed */
	SIM_UNCOMMITTED_INDEXED,   /* a start takes all records on the disk as committed */
	SIM_UNCOMMITTED_NOT_CUT,   /* what a new leader lacks stays on the disk */
	SIM_LONE_VOTER_KEEPS_TERM, /* the only voter begins again in its old term */
	SIM_LOST_END_IGNORED,	   /* one that has lost its last records goes on as before */
	SIM_HEALED_UNCOMPARED,	   /* one with a damaged log keeps records that were replaced */
	SIM_JOINED_UNCOMPARED,	   /* messages count as one although others belong between them */
	SIM_FAULTS,
};

struct sim_cluster_options {
	uint64_t seed;
	unsigned voters;   /* 1, 3 or 5 */
	unsigned standbys; /* get all records, and do not vote */
	unsigned steps;
	bool changes; /* members come, go, and get a vote */
	bool heals;   /* some have a damaged log when they start again */
	enum sim_cluster_fault fault;
};

struct sim_cluster_stats {
	uint64_t crashes;
	uint64_t elections;
	uint64_t cuts;
	uint64_t committed;
	uint64_t acknowledged;
	uint64_t reads;
	uint64_t changes;
	uint64_t healed;
};

/* Runs one history. Adds to STATS. Returns NULL, or what went wrong (borrowed for ever). */
const char *sim_cluster_run(const struct sim_cluster_options *options,
			    struct sim_cluster_stats *stats);

#endif
