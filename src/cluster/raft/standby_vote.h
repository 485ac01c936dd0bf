/* SPDX-License-Identifier: MIT */
/* Lets a standby answer vote requests like a voter. A candidate asks only the voters of its own
 * configuration, so a standby that is asked has been promoted by an entry that it still lacks.
 * libraft refuses the vote then. If the quorum needs that vote, no leader is ever elected, and so
 * nobody sends the entry. In Raft, a node answers requests without a look at its configuration.
 *
 * Threads: one. Only for raft.c. */
#ifndef ARY_CLUSTER_RAFT_STANDBY_VOTE_H
#define ARY_CLUSTER_RAFT_STANDBY_VOTE_H

struct raft;
struct raft_event;
struct raft_update;

/* Calls raft_step, and returns its code. If EVENT is a vote request, libraft takes this node for a
 * voter during the call, even if the node lacks the entry that made it a member. */
int ary_standby_vote_step(struct raft *raft, struct raft_event *event, struct raft_update *update);

#endif
