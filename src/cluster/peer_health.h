/* SPDX-License-Identifier: MIT */
/* Tells the operator of this machine, once each, which other members are lost and back, that too
 * few are there to decide, and that this machine was removed.
 *
 * Threads: the commit thread. */
#ifndef ARY_CLUSTER_PEER_HEALTH_H
#define ARY_CLUSTER_PEER_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/transport/peers.h"

struct ary_cluster;

struct ary_peer_health {
	uint64_t due_ms;		 /* when to look again */
	uint64_t seen_ms[ARY_PEERS_MAX]; /* when the member was there last; 0: it is none */
	bool is_lost[ARY_PEERS_MAX];	 /* and that was reported */
	bool lacks_quorum;		 /* so was that */
};

/* Looks whether there is something to tell. */
void ary_peer_health_check(struct ary_cluster *cluster, uint64_t now_ms);

/* The store is closed. If this machine was removed, says so again: the last messages are those that
 * people read. */
void ary_peer_health_report_removal(const struct ary_cluster *cluster);

#endif
