/* SPDX-License-Identifier: MIT */
/* Measures the clock skew between the nodes of a cluster. Values expire by the leader's clock, so a
 * node with a wrong clock should not be the leader.
 *
 * Each node probes the others for their time, several times a second (Cristian's algorithm). A peer
 * reads its clock between our probe and the arrival of its reply, so its offset is known to within
 * the round-trip time. Earlier program versions do not reply.
 *
 * All offsets are relative to this node's monotonic clock, which cannot be set. So the node notices
 * at once if its own wall clock was set wrong, and the store does not use that time. A step is
 * confirmed only by samples that are newer than the step.
 *
 * Threads: any, except ary_clock_skew_tick. */
#ifndef ARY_CLUSTER_CLOCK_SKEW_H
#define ARY_CLUSTER_CLOCK_SKEW_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "cluster/transport/peers.h"

struct ary_cluster;

struct ary_clock_skew {
	/* Guarded by the cluster's lock: */
	/* for each peer: the peer's wall clock minus this node's monotonic clock */
	int64_t offsets_ms[ARY_PEERS_MAX];
	/* for each peer, by this node's monotonic clock: when its last answered probe was sent */
	uint64_t sampled_ms[ARY_PEERS_MAX];
	/* likewise: when its clock was last seen to step by a second or more; 0: never */
	uint64_t stepped_ms[ARY_PEERS_MAX];
	uint32_t known; /* bit mask of the peers whose offset is known */
	/* Commit thread only: */
	uint64_t due_ms;	 /* when to probe again */
	int64_t store_offset_ms; /* the store's time minus our monotonic clock */
	uint32_t reported;	 /* bit mask of the peers whose skew was logged */
	uint32_t wrong;		 /* bit mask of the voters whose clock is wrong */
	bool had_quorum;	 /* a quorum of clocks has once agreed with the store's time */
};

/* Probes the other nodes, finds out which clocks are wrong, and logs any change. Threads: the
 * commit thread. */
void ary_clock_skew_tick(struct ary_cluster *cluster, uint64_t now_ms);

/* Finds the wrong clocks among VOTERS, and returns the store's time minus the monotonic clock. That
 * time is this node's, or a correct voter's if this node's clock is wrong. If this node's clock has
 * stepped by over a minute, and no quorum confirms the step, the store's time goes on as before.
 * Threads: the commit thread. */
int64_t ary_clock_skew_choose(struct ary_cluster *cluster, uint32_t voters, int voter_count);

/* Each handles the BODY of a frame from peer FROM: a clock probe, or the reply to one. False: BODY
 * is invalid. */
bool ary_clock_skew_handle_probe(struct ary_cluster *cluster, size_t from, struct ary_bytes body);
bool ary_clock_skew_handle_reply(struct ary_cluster *cluster, size_t from, struct ary_bytes body);

/* Drops what is known about the clock of PEER. Threads: the commit thread. */
void ary_clock_skew_forget(struct ary_cluster *cluster, size_t peer);

/* Returns how far the clock of PEER is ahead of this node's; 0 if unknown. The caller holds the
 * cluster's lock. */
int64_t ary_clock_skew_ahead_ms(const struct ary_cluster *cluster, size_t peer);

/* Returns the voters whose clock is wrong: it differs by more than a minute from the clocks of a
 * majority of the other voters. Returns 0 if every voter's clock is wrong, because none can be
 * trusted then.
 *
 * OFFSETS_MS has the clock offset of each peer in KNOWN. KNOWN, VOTERS and the result are bit masks
 * by peer index. VOTER_COUNT also includes voters that have no peer index. */
uint32_t ary_clock_skew_find_wrong(const int64_t offsets_ms[ARY_PEERS_MAX], uint32_t known,
				   uint32_t voters, int voter_count);

#endif
