/* SPDX-License-Identifier: MIT */
#include "cluster/raft/leader_timeout.h"

#ifdef ARY_HAS_CLUSTER

#include <raft.h>

#include "base/number.h"
#include "cluster/timeouts.h"

static bool is_voter(const struct raft *raft)
{
	for (unsigned i = 0; i < raft->configuration.n; i++) {
		if (raft->configuration.servers[i].id == raft->id)
			return raft->configuration.servers[i].role == RAFT_VOTER;
	}
	return false;
}

/* Returns the time at which this follower should forget its leader, unless it hears from the leader
 * again. Returns UINT64_MAX if there is no leader, or if libraft will forget the leader early
 * enough by itself. */
static uint64_t forget_ms(const struct raft *raft, const struct ary_leader_timeout *timeout)
{
	if (raft->state != RAFT_FOLLOWER || raft->follower_state.current_leader.id == 0)
		return UINT64_MAX;
	if (!is_voter(raft))
		return timeout->heard_ms +
		       (uint64_t)ARY_SILENT_LEADER_ELECTIONS * raft->election_timeout;
	/* With `defers`, this voter delays its own candidacy, so libraft would keep the silent
	 * leader and reject other nodes' vote requests. Forget the leader after one election
	 * timeout: no other node requests a vote earlier. */
	return timeout->defers || timeout->is_passive ? timeout->heard_ms + raft->election_timeout
						      : UINT64_MAX;
}

uint64_t ary_leader_timeout_due_ms(const struct raft *raft,
				   const struct ary_leader_timeout *timeout)
{
	uint64_t due_ms = raft_timeout(raft);

	if (timeout->is_passive)
		return forget_ms(raft, timeout);
	if (timeout->defers && raft->state != RAFT_LEADER)
		due_ms += (uint64_t)ARY_DEFERRED_ELECTIONS * raft->election_timeout;
	return ary_min_u64(due_ms, forget_ms(raft, timeout));
}

void ary_leader_timeout_check(struct raft *raft, const struct ary_leader_timeout *timeout,
			      uint64_t now_ms)
{
	/* Clear the leader's id directly, because libraft has no function for this. libraft still
	 * owns the leader's address, and the leader's next message sets the id again. */
	if (now_ms >= forget_ms(raft, timeout))
		raft->follower_state.current_leader.id = 0;
}

#endif
