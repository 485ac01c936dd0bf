/* SPDX-License-Identifier: MIT */
/* Saves the last entries of this node before a snapshot install replaces its segments, because they
 * are damaged or too far behind. */
#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "store/core/log_cursor.h"
#include "store/raftlog/raft_log.h"

/* Writes the uncommitted entries of the open store, or at least its last entry, to KEPT. */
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

enum ary_status ary_cluster_keep_tail(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_dir *logs = NULL;
	enum ary_status status = ary_cluster_open_logs(cluster, &logs, NULL, err);

	if (status == ARY_OK)
		status = keep_tail(cluster, logs, err);
	ary_dir_close(logs);
	if (status == ARY_OK)
		return ARY_OK;
	/* KEPT could not be written, typically because the disk is full. Without it, only a copy
	 * from the leader is safe. */
	ary_diag(ARY_DIAG_INFO, "needs_leader",
		 "hint=\"only the machine that leads can send its store\"");
	/* A leftover KEPT would be mistaken for the tail that belongs to this copy. */
	return ary_kept_file_remove(cluster->root, err);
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

/* Gives this node a new id, which frees it from the votes and acknowledgements of the old id. The
 * leader then replaces the old member by the new one. */
static enum ary_status rejoin_as_new_node(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_node node = {.is_copying = true,
				.has_own_log = true,
				.lost_id = cluster->node.id};

	ary_diag(ARY_DIAG_WARN, "end_damaged",
		 "hint=\"this machine may have lost records that it has confirmed, so it joins the "
		 "cluster as a new one\"");
	cluster->surviving_tail = (struct ary_surviving_tail){.first = 0};
	/* An earlier attempt may have written KEPT. Its entries belong to the old member. */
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
	enum ary_status status = find_surviving_tail(cluster, err);
	if (status == ARY_OK && !cluster->surviving_tail.is_complete)
		status = rejoin_as_new_node(cluster, err);
	else if (status == ARY_OK)
		ary_diag(ARY_DIAG_INFO, "healing",
			 "kept_first=%" PRIu64 " kept_last=%" PRIu64
			 " hint=\"this machine copies the store of another one\"",
			 cluster->surviving_tail.first, cluster->surviving_tail.last);
	return status == ARY_OK ? ary_cluster_join(cluster, err) : status;
}
