/* SPDX-License-Identifier: MIT */
/* The state of a Raft instance, which raft.c and raft_start.c share. */
#ifndef ARY_CLUSTER_RAFT_RAFT_PRIVATE_H
#define ARY_CLUSTER_RAFT_RAFT_PRIVATE_H

#ifdef ARY_HAS_CLUSTER

#include <raft.h>

#include "cluster/raft/indexes.h"
#include "cluster/raft/leader_timeout.h"
#include "cluster/raft/raft.h"

struct ary_raft {
	struct raft lib;
	const struct ary_raft_driver *driver; /* points to `driver_copy` */
	struct ary_raft_driver driver_copy;
	struct ary_indexes indexes; /* for libraft; all other fields have seqs */
	struct ary_members members; /* the latest configuration, which is in effect */
	struct ary_members committed_members;
	uint64_t change_seq; /* seq of the uncommitted entry that set `members`; 0: none */
	uint64_t id;
	uint32_t seed;
	uint64_t now_ms;
	uint64_t trail_max;   /* see struct ary_raft_options */
	uint64_t last;	      /* the seq of the last entry in the log */
	uint64_t committed;   /* the commit index */
	uint64_t applied;     /* the driver has applied the entries up to this seq */
	uint64_t leader_term; /* the last term that this node began as the leader */
	uint64_t barrier_seq; /* the seq of the no-op entry that began `leader_term` */
	bool has_group;	      /* a group commit is waiting for its quorum */
	uint64_t group_term;
	struct ary_leader_timeout timeout;
};

/* One event for raft_step, and its context. */
struct ary_raft_step {
	struct raft_event event;
	const struct ary_raft_message *received; /* the received message, or NULL */
	const struct ary_members *change;	 /* the proposed members, or NULL */
	const struct ary_replicated_log *log;	 /* the log at the start, or NULL */
	bool is_group; /* a group commit: its entries are in the log already */
};

/* Runs the libraft step FIRST, then any steps that report a sync or add a new leader's no-op. */
ARY_MUST_CHECK enum ary_status ary_raft_run_steps(struct ary_raft *raft,
						  const struct ary_raft_step *first,
						  struct ary_error *err);

#endif

#endif
