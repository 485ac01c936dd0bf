/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_checks.h"

/* Whether the seqs in MESSAGE, which NODE sends, name records of its log. */
static bool names_own_records(const struct sim_raft_node *node,
			      const struct ary_raft_message *message)
{
	uint64_t at = sim_driver_position(node, message->seq);

	if (message->kind == ARY_RAFT_REQUEST_VOTE_RESULT)
		return true;
	/* libraft may send a heartbeat that names no record. */
	if (message->kind == ARY_RAFT_APPEND_ENTRIES && message->seq == 0 && message->count == 0)
		return true;
	return at > 0 && sim_driver_position(node, message->seq + message->count) > 0 &&
	       sim_driver_position(node, message->committed) > 0 &&
	       (message->kind == ARY_RAFT_APPEND_ENTRIES_RESULT ||
		message->seq_term == node->log[at].term);
}

/* Whether MESSAGE answers a rejection with records that cannot match: the record before them is
 * beyond what the follower has just offered, and beyond what it has acknowledged. That would only
 * cost a round trip, so no other check notices it. */
static bool resends_too_little(const struct sim_cluster *cluster,
			       const struct ary_raft_message *message)
{
	const struct sim_message *received = cluster->received;

	return received != NULL && received->head.rejected > 0 &&
	       received->from == message->peer_id && message->count > 0 &&
	       message->seq > received->head.seq &&
	       message->seq > ary_raft_match_seq(cluster->nodes[cluster->self].consensus,
						 message->peer_id);
}

bool sim_checks_sent(struct sim_cluster *cluster, const struct ary_raft_message *message)
{
	if (!names_own_records(&cluster->nodes[cluster->self], message))
		sim_cluster_fail(cluster, "a message names a record that its sender lacks");
	else if (resends_too_little(cluster, message))
		sim_cluster_fail(cluster,
				 "the leader resends from beyond the end of the follower's log");
	return cluster->wrong == NULL;
}

static bool is_in_gap(const struct sim_raft_node *node, uint64_t seq)
{
	return seq < sim_driver_last_seq(node) && sim_driver_position(node, seq) == 0;
}

void sim_checks_count(struct sim_cluster *cluster, const struct sim_message *message)
{
	const struct sim_raft_node *node = &cluster->nodes[message->to];
	const struct ary_raft_message *head = &message->head;
	uint64_t *counts = cluster->stats->counts;

	counts[SIM_OTHER_INDEXES] += node->index_offset !=
				     cluster->nodes[message->from].index_offset;
	if (head->kind == ARY_RAFT_APPEND_ENTRIES && head->term >= node->term)
		counts[SIM_APPENDS_IN_GAP] += is_in_gap(node, head->seq);
	if (head->kind == ARY_RAFT_APPEND_ENTRIES_RESULT && head->term == node->term &&
	    node->is_leader)
		counts[SIM_RESULTS_IN_GAP] += is_in_gap(node, head->seq);
}

/* Returns the position of the last record that the libraft of NODE may have forgotten. */
static uint64_t trimmed_max(const struct sim_cluster *cluster, const struct sim_raft_node *node)
{
	uint64_t kept = cluster->options->trail_max / 2;

	return kept > 0 && node->last > node->base + kept ? node->last - kept : node->base;
}

void sim_checks_copy(struct sim_cluster *cluster, const struct sim_message *message)
{
	const struct sim_raft_node *leader = &cluster->nodes[message->from];
	uint64_t at = sim_driver_position(leader, message->head.seq);

	if (at > trimmed_max(cluster, leader) && cluster->options->fault == SIM_NO_FAULT)
		sim_cluster_fail(cluster, "a follower that lags only a little copies the store");
	cluster->stats->counts[SIM_TRIMMED_COPIES] += at > leader->base;
}

void sim_checks_match(struct sim_cluster *cluster, const struct sim_message *message)
{
	const struct sim_raft_node *node = &cluster->nodes[message->to];
	const struct sim_raft_node *follower = &cluster->nodes[message->from];

	/* Most seeded bugs would fail here at once, and so leave the other checks untried. */
	if (!node->is_leader || follower->term > node->term ||
	    cluster->options->fault != SIM_NO_FAULT)
		return;
	uint64_t seq = ary_raft_match_seq(node->consensus, message->from);
	uint64_t at = sim_driver_position(node, seq);
	/* Before the trail, a match index is only a lower bound. */
	if (seq < node->log[trimmed_max(cluster, node)].seq &&
	    seq <= follower->log[follower->synced].seq)
		return;
	if (seq > 0 && (at == 0 || at > follower->synced ||
			!sim_record_is_same(node->log[at], follower->log[at])))
		sim_cluster_fail(cluster, "the leader counts a record that the follower lacks");
	else if (seq > 0 &&
		 sim_driver_last_seq(node) - seq - ary_raft_skipped_seqs(node->consensus, seq) !=
			 node->last - at)
		sim_cluster_fail(cluster, "the leader miscounts the entries that a follower lacks");
}
