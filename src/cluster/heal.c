/* SPDX-License-Identifier: MIT */
/* Recovery of a node whose store is damaged or too far behind. Saves the node's last entries to the
 * file KEPT before a snapshot install replaces its segments. */
#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "store/core/log_cursor.h"
#include "store/feed/feed.h"
#include "store/raftlog/raft_log.h"

/* Writes the uncommitted entries of the open store, or at least its last entry, to the file
 * KEPT. */
static enum ary_status keep_tail(struct ary_cluster *cluster, struct ary_dir *logs,
				 struct ary_error *err)
{
	struct ary_store *store = atomic_load(&cluster->store);
	struct ary_log_cursor present = {0};
	struct ary_replicated_log log;
	uint64_t coming;

	ary_raft_log_describe(store, &log);
	struct ary_surviving_tail tail = {
		.first = ary_min_u64(log.committed + 1, log.last),
		.last = log.last,
		.committed = log.committed,
	};
	enum ary_status status = ary_log_cursor_pin(store, tail.first - 1,
						    ARY_CURSOR_WITH_UNCOMMITTED, &present, &coming,
						    err);
	if (status != ARY_OK)
		return status;
	tail.first_segment = ary_segment_number(present.segments[0].segment);
	status = ary_surviving_tail_keep(cluster->root, logs, &tail, log.committed, &tail.first,
					 err);
	ary_log_cursor_release(&present);
	return status;
}

/* If possible, saves the entries that the coming copy may lack (repair/surviving_tail.h). */
static enum ary_status try_to_keep_tail(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_dir *logs = NULL;
	enum ary_status status = ary_cluster_open_logs(cluster, &logs, NULL, err);

	if (status == ARY_OK)
		status = keep_tail(cluster, logs, err);
	ary_dir_close(logs);
	if (status == ARY_OK)
		return ARY_OK;
	/* The last entries could not be saved, typically because the disk is full. Now only a copy
	 * from the leader is sure to have all that this node has acknowledged. */
	ary_diag(ARY_DIAG_INFO, "needs_leader",
		 "hint=\"this node can copy the store only from the leader\"");
	/* Remove any older KEPT file, or its entries would be appended to the coming copy. */
	return ary_kept_file_remove(cluster->root, err);
}

/* Whether this node has opened a copy, and has not got the writes that were made meanwhile,
 * although it has room for them. */
static bool is_copy_outdated(struct ary_cluster *cluster)
{
	uint64_t missed_seq = atomic_load(&cluster->missed_seq);

	return cluster->copied_from != cluster->options.peers.self &&
	       cluster->room.own.stop == ARY_ROOM_NO_STOP &&
	       (missed_seq == 0 || ary_visibility_seq(atomic_load(&cluster->store)) < missed_seq);
}

enum ary_status ary_cluster_begin_copy(struct ary_cluster *cluster, uint64_t term,
				       struct ary_error *err)
{
	if (!ary_cluster_can_write(cluster))
		return ARY_OK;
	ary_mutex_lock(&cluster->lock);
	bool is_first = !cluster->node.is_copying;
	cluster->node.is_copying = true;
	cluster->node.has_own_log = true;
	const struct ary_node node = cluster->node;
	ary_mutex_unlock(&cluster->lock);
	if (!is_first)
		return ARY_OK;
	/* Persist TERM, so that the copy comes from a leader of this term or a later one. Only such
	 * a leader has every entry that this node has acknowledged. */
	enum ary_status status = ary_cluster_store_vote(
		cluster, term, term == cluster->vote.term ? cluster->vote.voted_for : 0, err);
	if (status == ARY_OK)
		status = try_to_keep_tail(cluster, err);
	if (status != ARY_OK)
		return status;
	status = ary_node_write(cluster->root, &node, err);
	/* The entries saved in the file KEPT may have used up the last disk space. Remove that
	 * file, and try again. */
	if (status == ARY_NO_SPACE && ary_kept_file_remove(cluster->root, NULL) == ARY_OK)
		status = ary_node_write(cluster->root, &node, err);
	if (status != ARY_OK)
		return status;
	if (is_copy_outdated(cluster))
		ary_cluster_note_outdated_copy(cluster);
	else
		*cluster->options.outdated_copies = 0;
	ary_diag(ARY_DIAG_WARN, "too_far_behind", "hint=\"this node copies the store again\"");
	cluster->options.must_reopen(cluster->options.context);
	return ARY_OK;
}

/* Scans the damaged store, and sets `surviving_tail`. */
static enum ary_status find_surviving_tail(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_dir *logs = NULL;
	struct ary_file *lock_file = NULL;
	enum ary_status status = ary_cluster_open_logs(cluster, &logs, &lock_file, err);

	if (status == ARY_OK)
		status = ary_cluster_check_node(cluster, err);
	if (status == ARY_OK)
		status =
			ary_surviving_tail_find(cluster->root, logs, &cluster->surviving_tail, err);
	ary_dir_close(logs);
	ary_file_close(lock_file, NULL);
	return status;
}

/* Gives this node a new id, so that it is no longer bound by the votes and acknowledgements that it
 * gave under the old id. The leader then replaces the old member by the new one. */
static enum ary_status rejoin_as_new_node(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_node node = {.is_copying = true,
				.has_own_log = true,
				.lost_id = cluster->node.id};

	ary_diag(ARY_DIAG_WARN, "end_damaged",
		 "hint=\"this node may have lost records that it has acknowledged, so it joins the "
		 "cluster as a new node\"");
	cluster->surviving_tail = (struct ary_surviving_tail){.first = 0};
	/* An earlier attempt may have saved entries in the file KEPT. They belong to the old id, so
	 * drop them. */
	enum ary_status status = ary_kept_file_remove(cluster->root, err);
	if (status == ARY_OK)
		status = ary_node_random_id(cluster->options.env, &node.id, err);
	if (status == ARY_OK)
		status = ary_cluster_set_node(cluster, &node, err);
	if (status != ARY_OK)
		return status;
	for (size_t peer = 0; peer < ary_peers_count(cluster->peers); peer++) {
		if (peer != cluster->options.peers.self)
			ary_peers_resend_hello(cluster->peers, peer);
	}
	return ARY_OK;
}

enum ary_status ary_cluster_heal(struct ary_cluster *cluster, struct ary_error *err)
{
	if (cluster->node.cluster == 0)
		return ARY_CORRUPT;
	ary_diag_failure(ARY_DIAG_WARN, "store_damaged", err);
	*cluster->options.outdated_copies = 0;
	enum ary_status status = find_surviving_tail(cluster, err);
	if (status == ARY_OK && !cluster->surviving_tail.is_complete)
		status = rejoin_as_new_node(cluster, err);
	else if (status == ARY_OK)
		ary_diag(ARY_DIAG_INFO, "healing",
			 "kept_first=%" PRIu64 " kept_last=%" PRIu64
			 " hint=\"this node copies the store from another node\"",
			 cluster->surviving_tail.first, cluster->surviving_tail.last);
	return status == ARY_OK ? ary_cluster_join(cluster, err) : status;
}
