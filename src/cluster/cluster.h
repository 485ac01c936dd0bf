/* SPDX-License-Identifier: MIT */
/* One node of a Raft cluster that replicates a store. This folder connects the Raft state machine
 * (cluster/raft/raft.h), the store's log, which is also the Raft log (store/raftlog/raft_log.h),
 * and the connections to the peers (cluster/transport/peers.h). A Raft entry is one record of the
 * log, and its Raft index is the record's seq. To apply an entry is to put it into the store's
 * index.
 *
 * Invariants:
 * - A write is acknowledged and applied only after a quorum has synced it. Followers forward writes
 *   to the leader (forward.h).
 * - Reads are linearizable, by ReadIndex (read_index.h).
 * - The term and the vote are durable before any message of that term is sent.
 * - Membership changes by one member at a time (membership.h).
 *
 * A new or lagging node gets a snapshot install: a *copy* of another node's segment files
 * (state_transfer.c). The file SNAPSHOT has nothing to do with that.
 *
 * Use:
 * 1. ary_cluster_start. The node now talks to its peers.
 * 2. ary_cluster_join waits until the node belongs to a cluster, and copies the store if needed.
 * 3. ary_cluster_prepare fills in the options with which the store is opened.
 * 4. ary_replica_clustered (replica.h).
 * 5. After the store is closed: ary_cluster_stop.
 *
 * Threads: Raft runs on the store's commit thread. */
#ifndef ARY_CLUSTER_CLUSTER_H
#define ARY_CLUSTER_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/budget.h"
#include "cluster/transport/peers.h"
#include "env/env.h"
#include "log/members.h"
#include "store/core/room.h"
#include "store/store.h"

struct ary_cluster;

struct ary_cluster_options {
	struct ary_env *env;
	const char *path;		/* the store's directory; borrowed until the stop */
	const char *version;		/* this program's version; borrowed until the stop */
	struct ary_peers_options peers; /* `handler` is set by ary_cluster_start */
	uint64_t election_ms;		/* Raft's election timeout */
	uint64_t heartbeat_ms;
	uint64_t catch_up_ms; /* how long a shutdown waits for followers to catch up */
	/* The memory budget of the clients' requests; borrowed until the stop. With a memory cap,
	 * the writes that peers forward are charged to it too. NULL: they are not. */
	struct ary_budget *flight_bytes;
	/* The `outdated` of this node's copy (struct ary_copy_progress). It must outlast
	 * `must_reopen`; borrowed until the stop. */
	_Atomic uint64_t *outdated_copies;
	/* Called once, on any thread, if this node needs a snapshot install (a new copy of the
	 * store), or has room again to repair its log. The caller stops everything and starts
	 * again. */
	void (*must_reopen)(void *context);
	/* Called on any thread, perhaps often, if a damaged record was read from the store.
	 * Reopening the store repairs it from a peer. */
	void (*damaged)(void *context, const struct ary_error *err);
	/* Called once, on any thread, when this node can no longer take part in the cluster. ERR
	 * says why. A restart may help. */
	void (*failed)(void *context, const struct ary_error *err);
	void *context;
};

/* Starts listening and connecting to the peers. Returns owned. IO if the port cannot be used, or
 * the directory cannot be written. CORRUPT if a file of this node is damaged; the text says what to
 * do. */
ARY_MUST_CHECK enum ary_status ary_cluster_start(const struct ary_cluster_options *options,
						 struct ary_cluster **out, struct ary_error *err);

/* Takes CLUSTER (NULL is fine). The store must be closed. */
void ary_cluster_stop(struct ary_cluster *cluster);

/* Waits until this node belongs to a cluster and has a store that can be opened. To bootstrap a new
 * cluster, all its nodes must be running.
 * INVALID if two nodes have data, or their --peers lists differ. CANCELLED after
 * ary_cluster_cancel. IO or NO_SPACE if the store could not be copied. */
ARY_MUST_CHECK enum ary_status ary_cluster_join(struct ary_cluster *cluster, struct ary_error *err);

/* Repairs a damaged store by copying the store of another node. On entry, ERR says where the damage
 * is. If the last log entries are damaged, this node cannot know what it has acknowledged, so it
 * rejoins under a new id.
 *
 * Returns the same statuses as ary_cluster_join. If the node belongs to no cluster, returns CORRUPT
 * and leaves ERR unchanged. */
ARY_MUST_CHECK enum ary_status ary_cluster_heal(struct ary_cluster *cluster, struct ary_error *err);

/* Cancels a running ary_cluster_join or ary_cluster_heal. Threads: any. */
void ary_cluster_cancel(struct ary_cluster *cluster);

void ary_cluster_prepare(struct ary_cluster *cluster, struct ary_store_options *options);

/* ---- Status ---- */

enum {
	ARY_VERSION_BYTES = 32,
	/* A clock skew of this many milliseconds is reported. */
	ARY_CLOCK_OFF_MS = 1000,
};

#define ARY_COPY_OUTDATED_HINT \
	"the writes during one copy must fit the spare disk of the sender and of the leader; " \
	"enlarge it, or write less"

/* Follows "disk" or "memory" in the NOT_LEADER of a full follower. Commands recognize it. */
#define ARY_FULL_FOLLOWER_TEXT " is full; ask another node"

#define ARY_COPY_TOO_LARGE_HINT "give the node more room, or delete keys; it then copies the store"

/* How much of a store a node has copied. All zero: unknown. */
struct ary_copy_progress {
	uint64_t bytes;
	uint64_t total_bytes; /* 0: the sender does not say */
	/* How often the node has had to copy data again, because compaction had replaced segments
	 * of the copy, or dropped the writes that followed it. */
	uint64_t outdated;
	enum ary_room_stop stop; /* what a new node has too little of; the copy waits */
};

/* How much more a member can hold, by its last report. */
struct ary_member_room {
	bool is_known;
	uint64_t disk_bytes;   /* of values */
	uint64_t memory_bytes; /* of new keys; UINT64_MAX: no limit */
	enum ary_room_stop stop;
};

struct ary_cluster_member {
	char address[ARY_MEMBER_ADDRESS_BYTES];
	uint64_t seq; /* the member's match index, as the leader knows it; 0: unknown */
	/* how many seqs above `seq` belong to no entry, because a Jump has skipped them */
	uint64_t skipped;
	bool is_voter;	 /* false: a learner, or a new member that is still catching up */
	bool is_learner; /* a read replica, which never votes */
	bool is_connected;
	bool is_full; /* the member's disk is full */
	/* the node at this member's address now has another id, as after a lost disk */
	bool has_lost_data;
	/* for some time, this member has not answered the leader or has not caught up */
	bool is_lagging;
	bool is_copying; /* the member is copying a store, or is opening its copy */
	struct ary_copy_progress copied;
	struct ary_member_room room;
	char version[ARY_VERSION_BYTES]; /* the member's program version; empty: unknown */
	/* the node's program version supports sharding, according to its HELLO frame */
	bool knows_placement;
	bool has_clock;	  /* whether the member's clock offset, `ahead_ms`, is known */
	int64_t ahead_ms; /* how far that member's clock is ahead of this node's */
};

/* Why writes fail although there is a leader. */
enum ary_cluster_stall {
	ARY_STALL_NONE,
	ARY_STALL_LEADER_FULL, /* the disk of the leader is full */
	ARY_STALL_NO_QUORUM,   /* no quorum acknowledges writes */
	ARY_STALL_QUORUM_FULL, /* no quorum has disk space for values, but deletes work */
};

struct ary_cluster_state {
	size_t self;	 /* index in `members`; SIZE_MAX: this node is not a member */
	size_t leader;	 /* index in `members`; SIZE_MAX: no leader is known */
	bool is_forming; /* this node waits for the others, to bootstrap or join a cluster */
	bool is_copying; /* this node is copying another node's store */
	bool is_removed; /* this node was removed from the cluster */
	uint64_t term;
	uint64_t seq; /* the last entry that this node has applied */
	enum ary_cluster_stall stall;
	uint64_t lag_ms;     /* how long this node has been behind the leader */
	bool is_catching_up; /* it lacks entries that were committed before it started */
	uint64_t elections;  /* leader changes that this node has seen since its start */
	uint64_t forwarded;  /* writes that this node has forwarded to the leader */
	struct ary_cluster_member members[ARY_MEMBERS_MAX];
	size_t count;
};

/* Fills OUT with the state of the cluster, as this node sees it. Threads: any. */
void ary_cluster_describe(struct ary_cluster *cluster, struct ary_cluster_state *out);

/* Whether this node has been cut off from new writes for much longer than an election takes: it
 * has no leader, or it lags because it is full or hangs. A node that only catches up slowly
 * is not cut off. Threads: any. */
bool ary_cluster_is_cut_off(struct ary_cluster *cluster);

/* Returns "disk" or "memory" if MEMBER takes no entries because that is full; else NULL. */
const char *ary_cluster_full_resource(const struct ary_cluster_member *member);

/* The same for the node that has reported STATE. */
const char *ary_cluster_own_full_resource(const struct ary_cluster_state *state);

/* Whether the disk of MEMBER has no room for values. */
bool ary_cluster_lacks_disk(const struct ary_cluster_member *member);

/* Appends to the text of ERR which voters lack disk space, have stopped for memory, or are down. */
void ary_cluster_name_full(const struct ary_cluster_state *state, struct ary_error *err);

/* Leadership transfer for a shutdown: if this node is the leader, lets its followers catch up, and
 * then makes another voter the leader. Waits at most 2 s for the new leader. The writes that a
 * slow link still carries get up to TIMEOUT_MS. */
void ary_cluster_transfer_leadership(struct ary_cluster *cluster, uint64_t timeout_ms);

/* For a shutdown: after TIMEOUT_MS, reads and writes no longer wait for a leader or a quorum. They
 * fail with NOT_LEADER, or with UNCERTAIN if the write may be stored. */
void ary_cluster_set_deadline(struct ary_cluster *cluster, uint64_t timeout_ms);

#endif
