/* SPDX-License-Identifier: MIT */
#include "cluster/peer_health.h"

#include <stdio.h>

#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "store/raftlog/raft_log.h"

enum {
	NAMES_BYTES = ARY_MEMBERS_MAX * ARY_MEMBER_ADDRESS_BYTES,
};

/* Notes whether PEER is reachable, and logs when it is lost or back. */
static void check_peer(struct ary_cluster *cluster, size_t peer, uint64_t now_ms)
{
	struct ary_peer_liveness *liveness = &cluster->by_peer[peer].liveness;
	const char *name = ary_peers_name(cluster->peers, peer);
	uint64_t absence_ms = ary_max_u64(cluster->options.election_ms, ARY_ABSENCE_MS_MIN);

	if (liveness->seen_ms == 0 || ary_cluster_is_reachable(cluster, peer))
		liveness->seen_ms = now_ms;
	bool is_lost = now_ms - liveness->seen_ms >= absence_ms;
	if (is_lost && !liveness->is_lost)
		ary_diag(ARY_DIAG_WARN, "machine_lost",
			 "address=%s hint=\"that node is down, or the network to it is cut\"",
			 name);
	else if (!is_lost && liveness->is_lost)
		ary_diag(ARY_DIAG_INFO, "machine_back", "address=%s", name);
	liveness->is_lost = is_lost;
}

/* On the leader: logs once that PEER is stuck, because it lacks a Jump that its program refuses. */
static void check_version(struct ary_cluster *cluster, size_t peer, const struct ary_view *view)
{
	bool is_too_old = view->is_leader && ary_cluster_lacks(cluster, peer, ARY_PROTOCOL_JUMP) &&
			  ary_raft_skipped_seqs(cluster->raft, view->match_seqs[peer]) > 0;

	if (is_too_old && !cluster->by_peer[peer].liveness.is_too_old)
		ary_diag(ARY_DIAG_WARN, "member_too_old",
			 "address=%s hint=\"that node cannot follow a jump to higher revisions; "
			 "upgrade it\"",
			 ary_peers_name(cluster->peers, peer));
	cluster->by_peer[peer].liveness.is_too_old = is_too_old;
}

void ary_peer_health_check_data(struct ary_cluster *cluster, size_t peer, bool has_leader)
{
	if (ary_cluster_delivers_data(cluster, peer) && !has_leader)
		ary_forwards_note_alive(&cluster->forwards, peer);
}

/* Logs when too few voters are reachable for a quorum, and which voters are missing. */
static void check_quorum(struct ary_cluster *cluster, const struct ary_view *view)
{
	struct ary_peer_health *health = &cluster->health;
	char names[NAMES_BYTES] = "";
	size_t size = 0;
	int missing = 0;

	for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++) {
		if ((view->voters >> peer & 1) == 0 || !cluster->by_peer[peer].liveness.is_lost)
			continue;
		size += (size_t)snprintf(names + size, sizeof(names) - size, "%s%s",
					 missing > 0 ? "," : "",
					 ary_peers_name(cluster->peers, peer));
		missing++;
	}
	bool lacks_quorum = view->voter_count - missing <= view->voter_count / 2;
	if (lacks_quorum && !health->lacks_quorum)
		ary_diag(ARY_DIAG_WARN, "waiting_for_majority",
			 "missing=%s hint=\"requests get 503 until a quorum of the nodes is "
			 "connected\"",
			 names);
	health->lacks_quorum = lacks_quorum;
}

uint64_t ary_peer_health_election_ms(uint64_t configured_ms, uint64_t current_ms, uint64_t rtt_ms)
{
	uint64_t link_ms = rtt_ms < ARY_ELECTION_RTT_MS_MIN
				   ? 0
				   : ary_min_u64(ARY_ELECTION_RTTS * rtt_ms, ARY_ELECTION_MS_MAX);

	return ary_max_u64(ary_max_u64(configured_ms, link_ms),
			   ary_less_u64(current_ms, ARY_ELECTION_FALL_MS));
}

/* A follower goes only by the link to its leader, so that a distant voter does not delay the
 * failover between two near ones. */
static void adapt_election(struct ary_cluster *cluster, const struct ary_view *view)
{
	bool follows = view->leader != 0 && !view->is_leader;
	uint64_t rtt_ms = 0;

	for (size_t peer = 0; peer < ary_peers_count(cluster->peers); peer++) {
		if (follows ? view->ids[peer] == view->leader : (view->voters >> peer & 1) != 0)
			rtt_ms = ary_max_u64(rtt_ms, ary_peers_rtt_ms(cluster->peers, peer));
	}
	uint64_t election_ms = ary_peer_health_election_ms(cluster->options.election_ms,
							   atomic_load(&cluster->election_ms),
							   rtt_ms);
	atomic_store(&cluster->election_ms, election_ms);
	ary_raft_set_election_ms(cluster->raft, election_ms);
}

static void report_removed(void)
{
	ary_diag(ARY_DIAG_WARN, "removed",
		 "hint=\"this node was removed from the cluster; stop it, and empty its directory "
		 "before you use it again\"");
}

/* Whether this node was removed from the cluster. That is so if a peer has a higher commit index,
 * and does not know this node as a member. Logs the removal once. */
static bool is_removed(struct ary_cluster *cluster)
{
	struct ary_replicated_log log;
	bool is_removed = false;

	ary_raft_log_describe(atomic_load(&cluster->store), &log);
	/* A node that is still joining may not be listed as a member in its own log yet. It does
	 * not count as removed. */
	if (ary_members_find(log.members, cluster->node.id) == NULL)
		return false;
	ary_mutex_lock(&cluster->lock);
	for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++) {
		const struct ary_hello *hello = &cluster->by_peer[peer].hello;

		is_removed = is_removed || (hello->cluster == cluster->node.cluster &&
					    hello->known_as != cluster->node.id &&
					    hello->committed > log.committed);
	}
	bool is_new = is_removed && !cluster->is_removed;
	cluster->is_removed = is_removed;
	ary_mutex_unlock(&cluster->lock);
	if (is_new) {
		ary_cluster_publish(cluster);
		report_removed();
	}
	return is_removed;
}

void ary_peer_health_report_removal(const struct ary_cluster *cluster)
{
	if (cluster->is_removed)
		report_removed();
}

void ary_peer_health_check(struct ary_cluster *cluster, uint64_t now_ms)
{
	struct ary_peer_health *health = &cluster->health;
	struct ary_view view;

	if (now_ms < health->due_ms)
		return;
	health->due_ms = now_ms + ARY_HEALTH_CHECK_MS;
	if (is_removed(cluster))
		return;
	ary_cluster_view(cluster, &view);
	for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++) {
		if (peer == cluster->options.peers.self)
			continue;
		if (view.ids[peer] != 0) {
			check_peer(cluster, peer, now_ms);
			check_version(cluster, peer, &view);
			ary_peer_health_check_data(cluster, peer, view.leader != 0);
			continue;
		}
		cluster->by_peer[peer].liveness = (struct ary_peer_liveness){.seen_ms = 0};
		/* A node that is being added may still be paused from an earlier membership. */
		if (!ary_membership_is_adding(&cluster->membership, peer))
			ary_peers_forget(cluster->peers, peer);
	}
	check_quorum(cluster, &view);
	adapt_election(cluster, &view);
}
