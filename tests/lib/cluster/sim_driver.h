/* SPDX-License-Identifier: MIT */
/* The nodes of the simulated cluster (lib/cluster/sim_cluster.h). Each does for Raft what
 * cluster/raft_driver.c does, with a disk in memory.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_DRIVER_H
#define ARY_TESTS_LIB_CLUSTER_SIM_DRIVER_H

#include "cluster/raft/raft.h"
#include "lib/cluster/sim_cluster.h"
#include "lib/cluster/sim_members.h"
#include "lib/cluster/sim_message.h"
#include "lib/cluster/sim_record.h"
#include "lib/sim/crash.h"

enum {
	SIM_LOG_MAX = 400,
	SIM_LOG_RESERVE = 40, /* records at the end of a log that only new terms may use */
};

struct sim_raft_node {
	struct ary_raft *consensus; /* NULL: it is down */
	struct sim_record log[SIM_LOG_MAX];
	uint64_t base; /* like the next five numbers, a position in `log` */
	uint64_t last;
	uint64_t synced;
	uint64_t end; /* of what is on the disk; above `last` only by a fault */
	uint64_t committed;
	uint64_t group; /* the last record of a group that waits; 0: there is none */
	uint64_t term;	/* on the disk, like the vote */
	uint64_t vote;
	uint64_t trim_seq;     /* for ary_raft_trim, at the next tick; 0: none */
	uint64_t index_offset; /* libraft's index of a record, minus the record's position */
	bool is_leader;
	bool dies; /* the power fails within the present call */
};

struct sim_cluster {
	const struct sim_cluster_options *options;
	struct sim_cluster_stats *stats;
	struct sim_random random;
	struct sim_raft_node nodes[SIM_NODES_MAX + 1]; /* by id, from 1 on */
	unsigned count;
	struct sim_mail mail;
	bool links[SIM_NODES_MAX + 1][SIM_NODES_MAX + 1];
	uint64_t now_ms;
	uint64_t contents;		      /* the last one */
	struct sim_record truth[SIM_LOG_MAX]; /* what was committed */
	uint64_t truth_last;
	uint64_t acknowledged; /* the last position of a write that was acknowledged */
	struct sim_record answers[SIM_LOG_MAX]; /* what was acknowledged, by position */
	bool is_calm;				/* the faults have stopped */
	const char *wrong;
	const struct sim_message *received; /* by the call that runs; or NULL */
	unsigned self;			    /* the node whose code runs */
};

/* Draws whether an event happens, with a chance of one in ONE_IN. Always false once the faults have
 * stopped. */
static inline bool sim_cluster_happens(struct sim_cluster *cluster, unsigned one_in)
{
	return !cluster->is_calm && sim_draw(&cluster->random, one_in) == 0;
}

/* Notes that the check WHAT (a static text) has failed. Only the first failure counts. */
static inline void sim_cluster_fail(struct sim_cluster *cluster, const char *what)
{
	if (cluster->wrong == NULL)
		cluster->wrong = what;
}

static inline uint64_t sim_driver_last_seq(const struct sim_raft_node *node)
{
	return node->log[node->last].seq;
}

/* Returns the position of the record with SEQ in the log of NODE; 0: there is none. */
uint64_t sim_driver_position(const struct sim_raft_node *node, uint64_t seq);

/* Starts node ID, which is down, from its disk. */
void sim_driver_start(struct sim_cluster *cluster, unsigned id);

/* The functions below need a running node. The node may crash in each of them. */

/* Cuts the power of node ID. Records that were not synced may be on the disk in part. */
void sim_driver_crash(struct sim_cluster *cluster, unsigned id);
void sim_driver_tick(struct sim_cluster *cluster, unsigned id);

/* Raises the base of the log of node ID, as a compaction does. */
void sim_driver_compact(struct sim_cluster *cluster, unsigned id);

/* Gives MESSAGE (borrowed, and changed) to its receiver. */
void sim_driver_receive(struct sim_cluster *cluster, struct sim_message *message);

/* If node ID is the leader, it begins a group commit: of some records, or of a Jump. */
void sim_driver_write_group(struct sim_cluster *cluster, unsigned id);

/* If node ID is the leader, it adds another node as a standby or learner, promotes it to voter, or
 * removes it. */
void sim_driver_change_members(struct sim_cluster *cluster, unsigned id);

#endif
