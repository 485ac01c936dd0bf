/* SPDX-License-Identifier: MIT */
#include "cluster/repair/force_new_cluster.h"

#include "store/datadir/node_file.h"
#include "store/feed/feed.h"
#include "store/raftlog/raft_log.h"

/* Gives the node a new id and no cluster. The file TERM stays, so the next term is higher than
 * every term that this node knows. */
static enum ary_status forget_cluster(struct ary_env *env, const char *path, struct ary_error *err)
{
	struct ary_dir *root;
	struct ary_node node;
	enum ary_status status = ary_dir_open(env, path, false, &root, err);

	if (status != ARY_OK)
		return status;
	/* Read the file NODE only to fail if it is damaged. Without that file, nothing tells
	 * whether the segments are the complete store or an unfinished copy from a peer. */
	status = ary_node_read(root, &node, err);
	node = (struct ary_node){.id = 0};
	if (status == ARY_OK)
		status = ary_node_random_id(env, &node.id, err);
	if (status == ARY_OK)
		status = ary_node_write(root, &node, err);
	ary_dir_close(root);
	return status;
}

enum ary_status ary_cluster_force_new(const struct ary_store_options *options,
				      struct ary_force_new_report *out, struct ary_error *err)
{
	struct ary_store_options reading = *options;
	struct ary_replicated_log log;
	struct ary_store *store;

	reading.no_expiry_writes = true;
	enum ary_status status = ary_store_open(&reading, &store, err);
	if (status != ARY_OK)
		return status;
	ary_raft_log_describe(store, &log);
	*out = (struct ary_force_new_report){.committed = log.committed, .last = log.last};
	/* Change the node's files while the store is open: its lock keeps other processes out. */
	status = log.members->count == 0
			 ? ary_fail(err, ARY_INVALID, "%s belongs to no cluster", options->path)
			 : forget_cluster(options->env, options->path, err);
	enum ary_status closed = ary_store_close(store, status == ARY_OK ? err : NULL);
	return status == ARY_OK ? closed : status;
}
