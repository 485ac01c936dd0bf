/* SPDX-License-Identifier: MIT */
/* The server's entry point for writes. It hides whether the store is standalone or replicated by a
 * cluster. Commands that open a directory themselves write to the store directly.
 *
 * It is also the gate for a shutdown. After the gate is closed, no new write enters, and
 * ary_replica_drain waits until the earlier writes have their replies.
 *
 * Threads: any, except for ary_replica_destroy. Call that after the drain, and after the store is
 * closed. */
#ifndef ARY_CLUSTER_REPLICA_H
#define ARY_CLUSTER_REPLICA_H

#include <stdint.h>

#include "store/store.h"

struct ary_cluster;
struct ary_read;
struct ary_replica;

/* Creates the replica of a standalone STORE. Borrows STORE. Returns owned. */
struct ary_replica *ary_replica_solo(struct ary_store *store);

/* Creates the replica of a STORE that CLUSTER replicates. Borrows both. Returns owned. */
struct ary_replica *ary_replica_clustered(struct ary_store *store, struct ary_cluster *cluster);

/* Returns the cluster, borrowed; NULL if the store is standalone. */
struct ary_cluster *ary_replica_cluster(const struct ary_replica *replica);

/* ReadIndex: calls the `done` of each read in the list BATCH once the store has every write that
 * any node acknowledged before this call; see cluster/read_index.h. Only for a cluster. */
void ary_replica_read(struct ary_replica *replica, struct ary_read *batch);

/* Frees REPLICA (NULL is fine). No write may be in flight. */
void ary_replica_destroy(struct ary_replica *replica);

/* Proposes WRITE. Borrows it until its `done`. After ary_replica_close_gate, the write fails with
 * SHUTDOWN, and while the disk hangs with READ_ONLY. Only src/cluster and the store may use the
 * private members of WRITE. */
void ary_replica_propose(struct ary_replica *replica, struct ary_write *write);

/* As ary_store_compact, but REQUEST's `done` must not call the replica. At shutdown,
 * ary_replica_drain does not wait for a compaction. ary_replica_close_gate fails the waiting
 * requests with SHUTDOWN, but the compaction continues until the store closes. */
void ary_replica_compact(struct ary_replica *replica, struct ary_compaction_request *request);

/* Returns the store of REPLICA, for reads. It is borrowed until the store is closed. */
struct ary_store *ary_replica_store(struct ary_replica *replica);

/* Begins the shutdown: every write that is proposed from now on fails with SHUTDOWN. The requests
 * that wait for a compaction fail in the same way; their `done` is called on this thread. */
void ary_replica_close_gate(struct ary_replica *replica);

/* Stops serving the peers and receiving their Raft messages. All reads and writes must have ended,
 * because they need those messages. On a follower, this first catches up with the leader's commit
 * index, so that the directory has every acknowledged write. Call this before the store is
 * closed. */
void ary_replica_leave_cluster(struct ary_replica *replica);

/* Waits until no write is in flight. BUSY if that takes longer than TIMEOUT_MS. Call
 * ary_replica_close_gate first. */
ARY_MUST_CHECK enum ary_status ary_replica_drain(struct ary_replica *replica, uint64_t timeout_ms);

#endif
