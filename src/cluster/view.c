/* SPDX-License-Identifier: MIT */
/* Publishes the Raft state from the commit thread to the other threads: the leader, the members,
 * and their progress. */
#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "store/raftlog/raft_log.h"

static void report_leader(const struct ary_cluster *cluster, const struct ary_view *view)
{
	const struct ary_member *leader =
		ary_members_find(ary_raft_members(cluster->raft), view->leader);

	if (leader == NULL)
		ary_diag(ARY_DIAG_WARN, "no_leader",
			 "term=%" PRIu64 " hint=\"requests wait, then get 503; if this lasts, "
			 "start the missing nodes\"",
			 view->term);
	else
		ary_diag(ARY_DIAG_INFO, "leader", "address=%s term=%" PRIu64 " this=%s",
			 leader->address, view->term, view->is_leader ? "true" : "false");
}

/* Marks PEER as lagging in VIEW if it does not answer, or does not get the committed entries in
 * time. Lag is measured in time, because under load a follower always lacks some entries. */
static void check_lag(struct ary_cluster *cluster, size_t peer, struct ary_view *view)
{
	struct ary_lag_goal *goal = &cluster->by_peer[peer].goal;
	uint64_t now_ms = ary_monotonic_ms(cluster->options.env);
	bool is_watched = view->is_leader && cluster->view.is_leader &&
			  peer != cluster->options.peers.self &&
			  cluster->view.ids[peer] == view->ids[peer];

	if (!is_watched || (cluster->by_peer[peer].reply.heard_ms >= goal->set_ms &&
			    view->match_seqs[peer] >= goal->seq))
		*goal = (struct ary_lag_goal){.seq = view->committed, .set_ms = now_ms};
	view->lagging |= (uint32_t)(now_ms - goal->set_ms > ary_cluster_silent_ms_max(cluster))
			 << peer;
}

/* Notes in VIEW whether the disk of PEER is full, and whether PEER is a voter that could store an
 * entry now. */
static void check_disk(struct ary_cluster *cluster, size_t peer, struct ary_view *view)
{
	const struct ary_follower_reply *reply = &cluster->by_peer[peer].reply;
	uint64_t silent_ms = ary_cluster_silent_ms_max(cluster);
	bool is_self = peer == cluster->options.peers.self;
	bool is_full = is_self ? ary_cluster_is_disk_full(cluster)
			       : view->is_leader && reply->is_full;
	bool is_responsive = is_self ||
			     reply->heard_ms + silent_ms > ary_monotonic_ms(cluster->options.env);

	view->full |= (uint32_t)is_full << peer;
	view->writable_voters += (view->voters >> peer & 1) != 0 && is_responsive && !is_full;
}

/* Fills VIEW with the members: their ids, roles and match indexes, by peer index. */
static void fill_members(struct ary_cluster *cluster, struct ary_view *view)
{
	const struct ary_members *members = ary_raft_members(cluster->raft);
	struct ary_replicated_log log;

	/* Start with the committed members: a member that is being removed stays in the view until
	 * the removal is committed, so that it still gets its replies. */
	ary_raft_log_describe(atomic_load(&cluster->store), &log);
	view->committed = log.committed;
	for (size_t i = 0; i < log.members->count; i++) {
		size_t peer;

		if (ary_peers_add(cluster->peers, log.members->all[i].address, &peer, NULL) ==
		    ARY_OK)
			view->ids[peer] = log.members->all[i].id;
	}
	for (size_t i = 0; i < members->count; i++) {
		const struct ary_member *member = &members->all[i];
		size_t peer;

		view->voter_count += member->role == ARY_MEMBER_VOTER;
		if (ary_peers_add(cluster->peers, member->address, &peer, NULL) != ARY_OK)
			continue;
		view->ids[peer] = member->id;
		view->match_seqs[peer] = ary_raft_match_seq(cluster->raft, member->id);
		if (view->match_seqs[peer] > 0)
			view->skipped[peer] =
				ary_raft_skipped_seqs(cluster->raft, view->match_seqs[peer]);
		if (member->role == ARY_MEMBER_VOTER)
			view->voters |= UINT32_C(1) << peer;
		view->learners |= (uint32_t)(member->role == ARY_MEMBER_LEARNER) << peer;
		check_disk(cluster, peer, view);
		check_lag(cluster, peer, view);
	}
}

static bool accepts_control(struct ary_cluster *cluster, size_t peer)
{
	return ary_cluster_id_at(cluster, peer) != 0 &&
	       !ary_cluster_lacks(cluster, peer, ARY_PROTOCOL_CONTROL);
}

/* Pauses the connections to peers that are not needed, and resumes the others. Sends a new HELLO to
 * each peer that was added, removed or replaced since BEFORE. */
static void update_connections(struct ary_cluster *cluster, const struct ary_view *before,
			       const struct ary_view *view)
{
	for (size_t peer = 0; peer < ary_peers_count(cluster->peers); peer++) {
		/* Also answer a non-member that knows this node as a member of its cluster. That
		 * peer may have joined while this node was down, or must learn of its removal. */
		bool is_wanted = view->ids[peer] != 0 ||
				 (ary_cluster_is_known_at(cluster, peer) &&
				  ary_peers_has_incoming(cluster->peers, peer)) ||
				 ary_membership_is_adding(&cluster->membership, peer);

		if (peer == cluster->options.peers.self)
			continue;
		ary_peers_pause(cluster->peers, peer, !is_wanted);
		if (view->ids[peer] != before->ids[peer])
			ary_peers_resend_hello(cluster->peers, peer);
		ary_peers_use_control(cluster->peers, peer,
				      is_wanted && accepts_control(cluster, peer));
	}
}

void ary_cluster_publish(struct ary_cluster *cluster)
{
	struct ary_store *store = atomic_load(&cluster->store);
	struct ary_raft_view now;

	ary_raft_view(cluster->raft, &now);
	struct ary_view view = {.term = now.term,
				.leader = now.leader,
				.is_leader = now.is_ready_leader,
				.is_quorum_full = cluster->room.is_quorum_full};
	/* This node does not count as the leader until it has committed an entry of its term. A
	 * removed node has no leader, although libraft may still remember one. */
	if ((view.leader == cluster->node.id && !view.is_leader) || cluster->is_removed)
		view.leader = 0;
	fill_members(cluster, &view);
	ary_mutex_lock(&cluster->lock);
	const struct ary_view before = cluster->view;
	view.led_ms = before.leader != 0 ? ary_cluster_now_ms(cluster) : before.led_ms;
	cluster->view = view;
	cluster->elections += view.leader != before.leader && view.leader != 0;
	ary_cond_broadcast(&cluster->changed);
	ary_mutex_unlock(&cluster->lock);
	update_connections(cluster, &before, &view);
	if (view.is_leader && !before.is_leader)
		ary_raft_log_become_leader(store);
	else if (!view.is_leader && before.is_leader)
		ary_raft_log_become_follower(store, ary_raft_log_now_ms(store));
	if (view.leader == before.leader && view.term == before.term)
		return;
	if (view.leader != before.leader && !cluster->is_removed)
		report_leader(cluster, &view);
	ary_forwards_leader_changed(&cluster->forwards);
	ary_read_index_leader_changed(&cluster->read_index);
}
