/* SPDX-License-Identifier: MIT */
/* Deterministic simulation of a cluster: nodes in memory that replicate one log through
 * cluster/raft/raft.h. Each has a disk on which only synced records survive a crash. Messages
 * between them are delayed, lost, duplicated and reordered. A seed means the same in every run.
 *
 * Safety: what is committed once is the same on all nodes for ever, a write that was acknowledged
 * is committed, and a read sees all writes that were acknowledged before it. Each seq that Raft
 * reports or sends names a record of the node's log, so no index of libraft gets out.
 *
 * Liveness: at the end the faults stop. Within 30 election timeouts there is a leader, and every
 * member has stored and applied the leader's whole log.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_CLUSTER_H
#define ARY_TESTS_LIB_CLUSTER_SIM_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

/* Seeded bugs: mistakes that the code around Raft could make. The simulation must find each. */
enum sim_cluster_fault {
	SIM_NO_FAULT,
	SIM_ANSWERS_BEFORE_QUORUM, /* a write is acknowledged after the leader's own sync */
	SIM_FOLLOWER_SKIPS_SYNC,
	SIM_VOTE_NOT_STORED,
	SIM_READS_UNCONFIRMED,	      /* the leader answers a read without a ReadIndex round */
	SIM_READS_TOO_EARLY,	      /* the leader reads before its term's first record commits */
	SIM_UNCOMMITTED_INDEXED,      /* a start treats all records on disk as committed */
	SIM_UNCOMMITTED_NOT_CUT,      /* records that a new leader lacks stay on disk */
	SIM_LONE_VOTER_KEEPS_TERM,    /* the only voter restarts in its old term */
	SIM_LOST_END_IGNORED,	      /* a node that lost synced records rejoins with its old id */
	SIM_HEALED_UNCOMPARED,	      /* a repair keeps records that a later leader replaced */
	SIM_JOINED_UNCOMPARED,	      /* messages are coalesced although they are not consecutive */
	SIM_REJECTION_NOT_SENT,	      /* a follower is silent about entries that do not match */
	SIM_HEARTBEAT_WITHOUT_COMMIT, /* only a message with entries has the commit index */
	SIM_FAULTS,
};

struct sim_cluster_options {
	uint64_t seed;
	unsigned voters;   /* 1, 3 or 5 */
	unsigned standbys; /* members that get all records, but do not vote */
	unsigned learners; /* like standbys, but they are never promoted */
	unsigned steps;
	bool changes;  /* members are added, promoted to voter, and removed */
	bool heals;    /* some nodes restart with a damaged log, and repair it */
	bool jumps;    /* some groups are a Jump */
	bool compacts; /* nodes raise the base of their log, so that others may need a copy */
	/* Not 0: the `trail_max` of each node, and nodes trim as soon as they have compacted. */
	uint64_t trail_max;
	enum sim_cluster_fault fault;
};

/* What a simulation counts, so that a test can tell that the hard cases occur. */
enum sim_cluster_count {
	SIM_CRASHES,
	SIM_ELECTIONS,
	SIM_CUTS,
	SIM_RECORDS_COMMITTED,
	SIM_GROUPS_ACKNOWLEDGED,
	SIM_READS,
	SIM_MEMBERSHIP_CHANGES,
	SIM_REPAIRS,
	SIM_COPIES,	    /* snapshot installs */
	SIM_TRIMMED_COPIES, /* snapshot installs that only `trail_max` has caused */
	SIM_JUMPS,
	SIM_JUMPS_CUT,
	SIM_JUMPS_REPLACING, /* a follower cut records off to append a Jump */
	SIM_JUMPS_INHERITED, /* a Jump was committed by a later term */
	SIM_JUMPS_RESTARTED, /* a node started with an uncommitted Jump */
	SIM_APPENDS_IN_GAP,  /* a leader's prevLogIndex was in a gap of the follower's log */
	SIM_RESULTS_IN_GAP,  /* a follower's last seq was in a gap of the leader's log */
	SIM_OTHER_INDEXES,   /* messages between nodes whose indexes for one entry differ */
	SIM_COUNTS,
};

struct sim_cluster_stats {
	uint64_t counts[SIM_COUNTS];
	uint64_t catch_up_ms_max; /* the longest simulated time that catching up took */
};

/* Runs one simulation, and adds to STATS. Returns NULL, or a static text that says what went
 * wrong. */
const char *sim_cluster_run(const struct sim_cluster_options *options,
			    struct sim_cluster_stats *stats);

#endif
