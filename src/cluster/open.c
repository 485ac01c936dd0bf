/* SPDX-License-Identifier: MIT */
/* Starts and stops a node, and connects its modules to the transport and to the store. */
#include <stdlib.h>

#include "base/alloc.h"
#include "cluster/cluster_private.h"

static void handle_lost(void *context, size_t to)
{
	struct ary_cluster *cluster = context;

	ary_forwards_peer_lost(&cluster->forwards, to);
}

/* Resets everything that is indexed by PEER, a former member, because another node may get that
 * index. Threads: the commit thread, or the thread that opens the store. */
static void forget_peer(void *context, size_t peer)
{
	struct ary_cluster *cluster = context;

	ary_mutex_lock(&cluster->lock);
	cluster->by_peer[peer].hello = (struct ary_hello){.is_known = false};
	cluster->by_peer[peer].control = (struct ary_control){.id = 0};
	cluster->by_peer[peer].report.id = 0;
	cluster->divergence.received[peer].term = 0;
	ary_mutex_unlock(&cluster->lock);
	ary_clock_skew_forget(cluster, peer);
	ary_forwards_forget(&cluster->forwards, peer);
	ary_read_index_forget(&cluster->read_index, peer);
	cluster->by_peer[peer].reader = (struct ary_raft_log_reader){.seq = 0};
	cluster->by_peer[peer].pipeline = (struct ary_pipeline){.connection = 0};
	cluster->by_peer[peer].reply = (struct ary_follower_reply){.heard_ms = 0};
	cluster->by_peer[peer].goal = (struct ary_lag_goal){.seq = 0};
}

/* Reads this node's identity (the file NODE), and its term and vote. */
static enum ary_status read_files(struct ary_cluster *cluster, struct ary_error *err)
{
	enum ary_status status = ary_dir_open(cluster->options.env, cluster->options.path, true,
					      &cluster->root, err);

	if (status == ARY_OK)
		status = ary_node_read(cluster->root, &cluster->node, err);
	return status == ARY_OK ? ary_vote_read(cluster->root, &cluster->vote, err) : status;
}

/* Gives a fresh node id to a node that was standalone until now. The old id may not be unique,
 * because the directory may have been copied to other hosts. If the node has data, its store ID
 * stays. So incremental backups of the store can continue with the cluster that the node
 * bootstraps. */
static enum ary_status ensure_unique_id(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_node *node = &cluster->node;
	bool was_alone = node->id == node->store_id;
	enum ary_status status = ARY_OK;

	if (node->cluster != 0 || node->is_copying || (node->store_id != 0 && !was_alone))
		return ARY_OK;
	if (node->store_id == 0 || !cluster->has_data)
		status = ary_node_random_id(cluster->options.env, &node->store_id, err);
	if (status == ARY_OK && was_alone)
		status = ary_node_random_id(cluster->options.env, &node->id, err);
	return status == ARY_OK ? ary_node_write(cluster->root, node, err) : status;
}

enum ary_status ary_cluster_start(const struct ary_cluster_options *options,
				  struct ary_cluster **out, struct ary_error *err)
{
	struct ary_cluster *cluster = ARY_NEW(struct ary_cluster);

	cluster->copied_from = SIZE_MAX;

	cluster->options = *options;
	atomic_init(&cluster->election_ms, options->election_ms);
	cluster->options.peers.handler = (struct ary_peers_handler){
		.context = cluster,
		.put_hello = ary_cluster_put_hello,
		.read_dialled = ary_cluster_read_dialled,
		.admit = ary_cluster_admit_peer,
		.on_frame = ary_cluster_handle_frame,
		.serve_copy = ary_cluster_serve_copy,
		.on_lost = handle_lost,
		.on_forget = forget_peer,
	};
	cluster->peers_hash = ary_cluster_hash_peers(&options->peers);
	ary_mutex_init(&cluster->lock);
	ary_cond_init(&cluster->changed);
	ary_inbox_init(&cluster->inbox);
	ary_wait_group_init(&cluster->peer_requests);
	ary_forwards_init(&cluster->forwards, cluster);
	ary_read_index_init(&cluster->read_index, cluster);
	ary_membership_init(&cluster->membership, cluster);
	uint64_t session = 0;
	enum ary_status status = read_files(cluster, err);
	if (status == ARY_OK)
		status = ary_random(options->env, &session, sizeof(session), err);
	/* The numbers of ReadIndex rounds and forwarded writes start at a random value. So a reply
	 * that was meant for an earlier process at this address matches none of our requests. */
	cluster->read_index.number = session / 2; /* it must never wrap around */
	cluster->read_index.closed = cluster->read_index.number;
	cluster->forwards.id = session;
	cluster->forwards.start_id = session;
	if (status == ARY_OK)
		status = ary_cluster_detect_data(cluster, err);
	if (status == ARY_OK)
		status = ensure_unique_id(cluster, err);
	if (status == ARY_OK)
		status = ary_peers_start(&cluster->options.peers, &cluster->peers, err);
	if (status == ARY_OK)
		*out = cluster;
	else
		ary_cluster_stop(cluster);
	return status;
}

void ary_cluster_stop(struct ary_cluster *cluster)
{
	if (cluster == NULL)
		return;
	ary_peers_stop(cluster->peers);
	ary_forwards_release(&cluster->forwards);
	ary_read_index_release(&cluster->read_index);
	ary_membership_release(&cluster->membership);
	ary_wait_group_release(&cluster->peer_requests);
	ary_inbox_release(&cluster->inbox);
	ary_cond_release(&cluster->changed);
	ary_mutex_release(&cluster->lock);
	ary_dir_close(cluster->root);
	free(cluster);
}

void ary_cluster_prepare(struct ary_cluster *cluster, struct ary_store_options *options)
{
	cluster->replicator = ary_cluster_replicator;
	cluster->replicator.context = cluster;
	options->replicator = &cluster->replicator;
	options->members = cluster->members.count > 0 ? &cluster->members : NULL;
}
