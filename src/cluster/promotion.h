/* SPDX-License-Identifier: MIT */
/* Catch-up rounds: decide whether a new member can follow the log, so that it may vote, or take the
 * place of another member. In each round the member must get the entries that the leader had when
 * the round began. It can follow once it finishes a round in time. A count of missing entries would
 * not tell, because they may be large, and the link slow.
 *
 * A member whose disk is full gets no vote.
 *
 * Threads: the commit thread. */
#ifndef ARY_CLUSTER_PROMOTION_H
#define ARY_CLUSTER_PROMOTION_H

#include "cluster/raft/raft.h"
#include "cluster/timeouts.h"

struct ary_store;

/* All zero: no round has begun. */
struct ary_promotion_round {
	uint64_t id; /* the member's */
	uint64_t term;
	uint64_t seq; /* the leader's last entry at `begun_ms` */
	uint64_t begun_ms;
	bool is_late; /* the member was seen to lack `seq` after the round's time */
};

/* What the leader knows of a new member. */
struct ary_promotion_member {
	uint64_t id;
	uint64_t match_seq;
	uint64_t base; /* the leader's log has every entry after this seq */
};

/* Returns whether MEMBER can follow the leader, whose state is VIEW. Begins the next ROUND if
 * MEMBER has finished it, or if it belongs to another member or term. */
bool ary_promotion_can_follow(struct ary_promotion_round *round, const struct ary_raft_view *view,
			      struct ary_promotion_member member, uint64_t now_ms);

/* As ary_promotion_can_follow, for member ID of the leader with RAFT and STORE. */
bool ary_promotion_is_due(struct ary_promotion_round *round, const struct ary_raft *raft,
			  struct ary_store *store, uint64_t id, uint64_t now_ms);

#endif
