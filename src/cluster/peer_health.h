/* SPDX-License-Identifier: MIT */
/* Logs changes in the health of the cluster, once each: a member is lost or back, a member is too
 * old for the log, the quorum is lost, or this node was removed. Also forgets the former members
 * that have disconnected, so that their peer indexes can be reused.
 *
 * The election timeout follows the round-trip time to the voters. Bulk data fills a link's queue
 * until packets are dropped, pings among them, and TCP needs several round trips to repair that.
 *
 * A leader whose pings arrive, but not its entries, is replaced about 2 s later than a dead one.
 * A wrong MTU has that effect.
 *
 * Threads: the commit thread. */
#ifndef ARY_CLUSTER_PEER_HEALTH_H
#define ARY_CLUSTER_PEER_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/transport/peers.h"

struct ary_cluster;

/* All zero: the peer is not a member. */
struct ary_peer_liveness {
	uint64_t seen_ms; /* when the peer was last reachable */
	bool is_lost;	  /* a log message has reported the peer as lost */
	bool is_too_old;  /* a log message has reported the peer as too old */
};

struct ary_peer_health {
	uint64_t due_ms;   /* when to check again */
	bool lacks_quorum; /* the loss of the quorum was logged */
};

/* Checks the peers, if that is due, and logs what has changed. */
void ary_peer_health_check(struct ary_cluster *cluster, uint64_t now_ms);

/* Part of that check. A leader's entries can crowd out its pings, so that this node loses it for a
 * while. The writes that were forwarded to PEER then wait as long as its data arrives. Elections
 * ignore that data: the kernel of a frozen leader still sends it. */
void ary_peer_health_check_data(struct ary_cluster *cluster, size_t peer, bool has_leader);

/* Returns the election timeout after a check that has measured RTT_MS. It is at least
 * CONFIGURED_MS, and falls only slowly from CURRENT_MS: a queue is short just after it has
 * overflowed. */
uint64_t ary_peer_health_election_ms(uint64_t configured_ms, uint64_t current_ms, uint64_t rtt_ms);

/* Call this when the store closes. If this node was removed, logs that again, because operators
 * read the last log messages. */
void ary_peer_health_report_removal(const struct ary_cluster *cluster);

#endif
