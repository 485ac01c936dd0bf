/* SPDX-License-Identifier: MIT */
/* Compares the clocks of the machines that share a store. Values expire by the clock of the machine
 * that leads, so one with a wrong clock should not lead.
 *
 * Each machine asks the others for their time, several times a second. The reply was made between
 * the question and its arrival, so the difference of the clocks is known within the time of the
 * round trip. Programs of earlier versions do not reply.
 *
 * All clocks are compared with this machine's monotonic clock, which nobody can set. So it notices
 * at once if its own wall clock was set wrong, and the store does not go by that.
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
	/* Guarded by the lock of the cluster: */
	int64_t offsets_ms[ARY_PEERS_MAX]; /* of each place: the wall clock of the machine there,
					     * less the monotonic clock of this one */
	uint32_t known;			   /* a bit for each place whose offset is known */
	/* The commit thread's own: */
	uint64_t due_ms;	  /* when to ask again */
	uint64_t transfer_due_ms; /* when to let another machine lead, if one should */
	int64_t store_offset_ms;  /* the offset by which the store goes */
	uint32_t reported;	  /* a bit for each difference that was reported */
	uint32_t wrong;		  /* see ary_clock_skew_find_wrong */
};

/* Asks the other machines, finds out whose clock is wrong, and reports what has changed. Threads:
 * the commit thread. */
void ary_clock_skew_tick(struct ary_cluster *cluster, uint64_t now_ms);

/* Takes the body of a frame from the machine at FROM. False: it is not valid. */
bool ary_clock_skew_handle_probe(struct ary_cluster *cluster, size_t from, struct ary_bytes body);
bool ary_clock_skew_handle_reply(struct ary_cluster *cluster, size_t from, struct ary_bytes body);

/* Returns by how much the clock of the machine at PEER is ahead of this one's; 0: that is not
 * known. The caller holds the lock of the cluster. */
int64_t ary_clock_skew_ahead_ms(const struct ary_cluster *cluster, size_t peer);

/* Returns a bit for the place of each voter whose clock differs by more than a minute from those of
 * most other voters. If that is so for all of them, nobody knows the time, and it returns 0. KNOWN
 * and VOTERS have a bit for each place, and VOTER_COUNT includes voters without a place. */
uint32_t ary_clock_skew_find_wrong(const int64_t offsets_ms[ARY_PEERS_MAX], uint32_t known,
				   uint32_t voters, int voter_count);

#endif
