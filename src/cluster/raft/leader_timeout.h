/* SPDX-License-Identifier: MIT */
/* Makes a follower forget a silent leader. libraft forgets the leader only when the node becomes a
 * candidate. Until then it reports that leader, and rejects all vote requests.
 *
 * Threads: one. Only for raft.c. */
#ifndef ARY_CLUSTER_RAFT_LEADER_TIMEOUT_H
#define ARY_CLUSTER_RAFT_LEADER_TIMEOUT_H

#include <stdbool.h>
#include <stdint.h>

struct raft;

struct ary_leader_timeout {
	uint64_t heard_ms; /* when the leader's last message came */
	bool defers;	   /* this node lets the other nodes stand for election first */
	bool is_passive;   /* this node does not stand for election at all */
};

/* Returns when the next timeout is due: libraft's, or that of ary_leader_timeout_check. */
uint64_t ary_leader_timeout_due_ms(const struct raft *raft,
				   const struct ary_leader_timeout *timeout);

/* Forgets a leader that has been silent for too long at NOW_MS. Only affects a node that would not
 * become a candidate in time: a non-voter, a passive node, or a node with `defers` set. */
void ary_leader_timeout_check(struct raft *raft, const struct ary_leader_timeout *timeout,
			      uint64_t now_ms);

#endif
