/* SPDX-License-Identifier: MIT */
/* GET /cluster: the members of the cluster, the leader, and the replication progress of each
 * member. It also answers while the cluster is being formed, so that an operator can see which
 * nodes are missing. */
#ifndef ARY_API_ADMIN_CLUSTER_H
#define ARY_API_ADMIN_CLUSTER_H

#include "api/api.h"
#include "cluster/cluster.h"

/* Handles GET /cluster; see struct ary_action. */
enum ary_step ary_admin_cluster(struct ary_api *api, struct ary_call *call);

/* The cluster's part of the readiness check. Returns BUSY if this node cannot serve requests now,
 * with the reason in ERR. Always returns OK if the node is not in a cluster. With IS_FOR_READS,
 * full disks and lag are no reason: the caller learns by a ReadIndex whether they stop reads. */
enum ary_status ary_admin_cluster_ready(struct ary_api *api, bool is_for_reads,
					struct ary_error *err);

/* As ary_admin_cluster_ready, for a node with STATE. HAS_STORE: the node has replayed its log. */
enum ary_status ary_admin_cluster_check(const struct ary_cluster_state *state, bool has_store,
					bool is_for_reads, struct ary_error *err);

#endif
