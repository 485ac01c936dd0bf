/* SPDX-License-Identifier: MIT */
/* The timeout of a membership request. It measures a lack of progress: the time for which the
 * request is queued does not count, and neither does the time in which a voter catches up.
 *
 * Threads: the commit thread. */
#ifndef ARY_CLUSTER_MEMBERSHIP_TIMEOUT_H
#define ARY_CLUSTER_MEMBERSHIP_TIMEOUT_H

#include "cluster/transport/peers.h"

/* To start a timeout, set `limit_ms`, and zero the rest. */
struct ary_membership_timeout {
	uint64_t limit_ms;
	uint64_t deadline_ms;
	uint64_t seq;	   /* the last entry at the start; later entries are not progress */
	uint64_t progress; /* the most so far */
};

/* Returns the time to allow for a DNS lookup of ADDRESS, which is HOST:PORT or empty. */
uint64_t ary_membership_timeout_lookup_ms(const char *address);

/* Sets `deadline_ms` at the first call, and whenever there was progress: a voter has got entries,
 * or the node that is being added IS_CONNECTED for the first time. MATCH_SEQS and the bit mask
 * VOTERS are indexed by peer. */
void ary_membership_timeout_renew(struct ary_membership_timeout *timeout,
				  const uint64_t match_seqs[ARY_PEERS_MAX], uint32_t voters,
				  bool is_connected, uint64_t now_ms);

#endif
