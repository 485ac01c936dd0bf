/* SPDX-License-Identifier: MIT */
#include "cluster/invariants.h"

#include "cluster/cluster_private.h"
#include "store/raftlog/raft_log.h"

bool ary_invariants_may_vote(const struct ary_cluster *cluster, uint64_t term, uint64_t vote)
{
	const struct ary_vote *stored = &cluster->vote;

	if (term != stored->term)
		return term > stored->term;
	return stored->voted_for == 0 || stored->voted_for == vote;
}

bool ary_invariants_may_send(const struct ary_cluster *cluster,
			     const struct ary_raft_message *message)
{
	const struct ary_store *store = atomic_load(&cluster->store);

	if (message->is_pre_vote || (ary_raft_is_passive(cluster->raft) && !message->is_granted))
		return true;
	if (message->term > atomic_load(&cluster->stored_term))
		return false;
	if (message->kind == ARY_RAFT_REQUEST_VOTE_RESULT && message->is_granted)
		return cluster->vote.voted_for == message->peer_id;
	if (message->kind == ARY_RAFT_APPEND_ENTRIES_RESULT && message->rejected == 0)
		return !store->committer.dirty;
	return true;
}

bool ary_invariants_has_quorum(const struct ary_cluster *cluster)
{
	const struct ary_members *members = ary_raft_members(cluster->raft);
	struct ary_raft_view view;
	size_t voters = 0;
	size_t matching = 0;

	ary_raft_view(cluster->raft, &view);
	if (!view.is_ready_leader || view.term != cluster->group_term)
		return true;
	for (size_t i = 0; i < members->count; i++) {
		if (members->all[i].role != ARY_MEMBER_VOTER)
			continue;
		voters++;
		matching += ary_raft_match_seq(cluster->raft, members->all[i].id) >= view.last;
	}
	return matching > voters / 2;
}
