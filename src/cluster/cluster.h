/* SPDX-License-Identifier: MIT */
/* This machine as one of several that share a store. It connects the agreement
 * (cluster/raft/raft.h), the log (store/raftlog/raft_log.h) and the other machines
 * (cluster/transport/peers.h).
 *
 * Use:
 * 1. ary_cluster_start. The machine now talks to the others.
 * 2. ary_cluster_join waits until it belongs to a cluster, and copies the store if it has to.
 * 3. ary_cluster_prepare fills in the options with which the store is opened.
 * 4. ary_replica_clustered (replica.h).
 * 5. After the store is closed: ary_cluster_stop.
 *
 * Threads: the agreement runs on the commit thread. */
#ifndef ARY_CLUSTER_CLUSTER_H
#define ARY_CLUSTER_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/transport/peers.h"
#include "env/env.h"
#include "log/members.h"
#include "store/store.h"

struct ary_cluster;

struct ary_cluster_options {
	struct ary_env *env;
	const char *path;		/* the store's directory; borrowed until the stop */
	const char *version;		/* of this program; borrowed until the stop */
	struct ary_peers_options peers; /* without `handler` */
	uint64_t election_ms;		/* without a leader for so long, another one is elected */
	uint64_t heartbeat_ms;
	/* Called once, on any thread, if this machine has fallen so far behind that it must copy
	 * the store again. The caller stops everything and begins anew. */
	void (*must_copy)(void *context);
	/* Called on any thread, perhaps often, if a damaged line was read. If the store is opened
	 * anew, it heals. */
	void (*damaged)(void *context, const struct ary_error *err);
	/* Called once, on any thread, if this machine cannot take part any more because of ERR.
	 * A new start may help. */
	void (*failed)(void *context, const struct ary_error *err);
	void *context;
};

/* Returns owned. IO: the port cannot be used, or the directory not be written. CORRUPT: a file of
 * this machine's is damaged; the text says what to do. */
ARY_MUST_CHECK enum ary_status ary_cluster_start(const struct ary_cluster_options *options,
						 struct ary_cluster **out, struct ary_error *err);

/* Takes CLUSTER (NULL is fine). The store must be closed. */
void ary_cluster_stop(struct ary_cluster *cluster);

/* Waits until this machine belongs to a cluster and has a store that can be opened. A new cluster
 * needs all machines at once.
 * INVALID: two machines have data, or their lists of machines differ. CANCELLED: by
 * ary_cluster_cancel. IO, NO_SPACE: the store could not be copied. */
ARY_MUST_CHECK enum ary_status ary_cluster_join(struct ary_cluster *cluster, struct ary_error *err);

/* The store is damaged; ERR says where. Gets what is missing from the other machines, and returns
 * as ary_cluster_join does. If its last records are damaged, this machine does not know what it has
 * confirmed, and joins as a new one. CORRUPT, with the same ERR: it belongs to no cluster. */
ARY_MUST_CHECK enum ary_status ary_cluster_heal(struct ary_cluster *cluster, struct ary_error *err);

/* Ends ary_cluster_join and ary_cluster_heal. Threads: any. */
void ary_cluster_cancel(struct ary_cluster *cluster);

void ary_cluster_prepare(struct ary_cluster *cluster, struct ary_store_options *options);

/* ---- What others may know ---- */

enum {
	ARY_VERSION_BYTES = 32,
	/* Clocks that differ by so many milliseconds are reported. */
	ARY_CLOCK_OFF_MS = 1000,
};

struct ary_cluster_member {
	char address[ARY_MEMBER_ADDRESS_BYTES];
	uint64_t seq;	 /* the last record that it has, as the leader knows it; 0: unknown */
	bool is_voter;	 /* false: it has joined, and is still catching up, or it is a copy */
	bool is_learner; /* it never votes */
	bool is_connected;
	bool is_full;	    /* its disk takes no records */
	bool has_lost_data; /* the node at its address is not this member any more */
	bool is_lagging;    /* it has not answered the leader, or not caught up, for some time */
	char version[ARY_VERSION_BYTES]; /* of its program; empty: unknown */
	bool knows_placement;		 /* it has said that its program does */
	bool has_clock;			 /* the next one is known */
	int64_t ahead_ms; /* by how much its clock is ahead of that of the machine that says so */
};

/* Why writes fail although a machine leads. */
enum ary_cluster_stall {
	ARY_STALL_NONE,
	ARY_STALL_LEADER_FULL, /* the disk of the leader is full */
	ARY_STALL_NO_QUORUM,   /* most machines do not confirm the last write */
};

struct ary_cluster_state {
	size_t self;	 /* in `members`; SIZE_MAX: this machine is none of them */
	size_t leader;	 /* in `members`; SIZE_MAX: none is known */
	bool is_forming; /* this machine waits until all are there */
	bool is_copying; /* this machine copies the store of another one */
	bool is_removed; /* the others have removed this machine */
	uint64_t term;
	uint64_t seq; /* of the last record in this machine's index */
	enum ary_cluster_stall stall;
	uint64_t lag_ms;    /* for so long this machine has not had what the leader has */
	uint64_t elections; /* that this machine has seen since its start */
	uint64_t forwarded; /* writes that it has sent to the leader */
	struct ary_cluster_member members[ARY_MEMBERS_MAX];
	size_t count;
};

/* Threads: any. */
void ary_cluster_describe(struct ary_cluster *cluster, struct ary_cluster_state *out);

/* Lets another machine lead, and waits until one does, for at most TIMEOUT_MS. */
void ary_cluster_transfer_leadership(struct ary_cluster *cluster, uint64_t timeout_ms);

#endif
