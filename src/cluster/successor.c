/* SPDX-License-Identifier: MIT */
/* Leadership transfer: chooses the next leader, when this one stops or is unfit to lead. */
#include "base/diag.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"

/* Returns the peer index of the best next leader: the reachable voter with the highest match index.
 * This node and the peers in the bit mask EXCEPT are not considered. Returns SIZE_MAX if there is
 * no such voter. */
static size_t find_successor(struct ary_cluster *cluster, uint32_t except)
{
	const struct ary_view *view = &cluster->view;
	uint32_t voters = view->voters & ~except;
	size_t best = SIZE_MAX;

	for (size_t peer = 0; peer < ary_peers_count(cluster->peers); peer++) {
		if ((voters >> peer & 1) == 0 || peer == cluster->options.peers.self ||
		    !ary_cluster_can_participate(cluster, peer))
			continue;
		if (best == SIZE_MAX || view->match_seqs[peer] > view->match_seqs[best])
			best = peer;
	}
	return best;
}

enum ary_status ary_cluster_yield_leadership(struct ary_cluster *cluster, struct ary_error *err)
{
	const struct ary_view *view = &cluster->view;
	size_t best = find_successor(cluster, cluster->clocks.wrong | cluster->room.unfit);

	if (best == SIZE_MAX)
		best = find_successor(cluster, cluster->room.unfit);
	if (best == SIZE_MAX)
		best = find_successor(cluster, 0);
	if (best == SIZE_MAX && atomic_load(&cluster->no_successor_ms) == 0)
		atomic_store(&cluster->no_successor_ms, ary_cluster_now_ms(cluster));
	if (best == SIZE_MAX)
		return ARY_OK;
	atomic_store(&cluster->no_successor_ms, 0);
	return ary_raft_transfer_leadership(cluster->raft, ary_cluster_now_ms(cluster),
					    view->ids[best], err);
}

enum ary_status ary_cluster_yield_if_unfit(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_raft *raft = cluster->raft;
	uint32_t unfit = cluster->clocks.wrong | cluster->room.unfit;
	bool lacks_room = ary_room_must_yield(cluster);
	bool is_wrong = (cluster->clocks.wrong >> cluster->options.peers.self & 1) != 0;
	/* A node of an older version may have no room either, and would keep the office. */
	size_t best = lacks_room ? find_successor(cluster, unfit | ~cluster->room.fit)
		      : is_wrong ? find_successor(cluster, unfit)
				 : SIZE_MAX;
	uint64_t now_ms = ary_cluster_now_ms(cluster);

	ary_raft_defer_election(raft, best != SIZE_MAX);
	if (best == SIZE_MAX || now_ms < cluster->transfer_due_ms || !ary_raft_may_write(raft))
		return ARY_OK;
	enum ary_status status =
		ary_raft_transfer_leadership(raft, now_ms, cluster->view.ids[best], err);
	if (ary_raft_may_write(raft))
		return status;
	if (lacks_room)
		ary_diag(ARY_DIAG_WARN, "leader_lacks_room",
			 "successor=%s hint=\"a quorum has more disk space or memory than this "
			 "node\"",
			 ary_peers_name(cluster->peers, best));
	/* A transfer in progress blocks writes. Pause before the next attempt, so that writes can
	 * proceed if this one fails. */
	cluster->transfer_due_ms = now_ms + (lacks_room ? ARY_TRANSFER_MS : ARY_TRANSFER_RETRY_MS);
	return status;
}
