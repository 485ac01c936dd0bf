/* SPDX-License-Identifier: MIT */
/* Raft's rules of safety (cluster.h), for ARY_DCHECK. libraft decides by the messages of peers, so
 * a release must not abort on them.
 *
 * Threads: the commit thread's. */
#ifndef ARY_CLUSTER_INVARIANTS_H
#define ARY_CLUSTER_INVARIANTS_H

#include <stdbool.h>
#include <stdint.h>

struct ary_cluster;
struct ary_raft_message;

/* Whether TERM and VOTE may replace the stored ones: the term never falls, and a node votes for
 * at most one member in a term. */
bool ary_invariants_may_vote(const struct ary_cluster *cluster, uint64_t term, uint64_t vote);

/* Whether all that MESSAGE promises is durable: its term, a vote that it grants, and the entries
 * that it acknowledges. */
bool ary_invariants_may_send(const struct ary_cluster *cluster,
			     const struct ary_raft_message *message);

/* Whether a quorum of the voters has the whole log. Also true if this node has lost the leadership
 * of the last group's term, because only a leader knows the match indexes. */
bool ary_invariants_has_quorum(const struct ary_cluster *cluster);

#endif
