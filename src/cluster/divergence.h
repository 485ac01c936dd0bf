/* SPDX-License-Identifier: MIT */
/* Detects that a follower's log has diverged from the leader's, because disks were rolled back to a
 * snapshot. That breaks two rules of Raft: a leader has all committed entries (Leader
 * Completeness), and entries with the same seq and term are equal (Log Matching).
 *
 * The leader sends its timelines (store/timeline/timeline.h) ahead of its first entries in each
 * term and on each connection. The follower tests both rules with them, before a message can change
 * its log or make it copy the store.
 *
 * Threads: the commit thread, except for ary_divergence_handle_timelines.
 * Limits: a timeline that either node does not know counts as equal. */
#ifndef ARY_CLUSTER_DIVERGENCE_H
#define ARY_CLUSTER_DIVERGENCE_H

#include "cluster/raft/raft.h"
#include "cluster/transport/peers.h"
#include "store/timeline/timeline.h"

struct ary_cluster;

struct ary_divergence {
	/* What each peer last sent as the leader. The cluster's `lock` guards it. The highest term
	 * alone would not do: after a rollback, the current leader may have a lower one. */
	struct {
		uint64_t term;
		struct ary_log_timelines timelines;
	} received[ARY_PEERS_MAX];
	/* When this node last sent its timelines, by peer. */
	struct {
		uint64_t term;
		uint64_t connection;
	} sent[ARY_PEERS_MAX];
};

/* On the leader: sends its timelines to peer TO, unless it has done so in this term on CONNECTION.
 * False: they could not be queued, so no entries may follow yet. */
bool ary_divergence_send_timelines(struct ary_cluster *cluster, size_t to, uint64_t connection);

/* Handles BODY, a TIMELINES frame of peer FROM, also while the store is not open. False: BODY is
 * invalid. */
bool ary_divergence_handle_timelines(struct ary_cluster *cluster, size_t from,
				     struct ary_bytes body);

/* Whether MESSAGE shows that peer FROM is a leader whose log has diverged from this node's LOG. */
bool ary_divergence_is_shown(struct ary_cluster *cluster, const struct ary_replicated_log *log,
			     size_t from, const struct ary_raft_message *message);

#endif
