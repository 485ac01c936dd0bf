/* SPDX-License-Identifier: MIT */
/* Disaster recovery after the quorum is lost for good, like etcd's --force-new-cluster. Takes a
 * node's directory out of its cluster. The node can then bootstrap a new cluster with all the
 * entries that it has. */
#ifndef ARY_CLUSTER_REPAIR_FORCE_NEW_CLUSTER_H
#define ARY_CLUSTER_REPAIR_FORCE_NEW_CLUSTER_H

#include "env/env.h"
#include "store/store.h"

struct ary_force_new_report {
	uint64_t committed; /* entries up to this seq are known to be committed */
	/* The last entry that this node has. Later entries are lost, even if they were
	 * acknowledged. */
	uint64_t last;
};

/* Removes the node whose directory OPTIONS name from its cluster, so that it can bootstrap a new
 * one. No process may have the directory open. Fails with INVALID if the node belongs to no
 * cluster. After LOCKED, CORRUPT or IO, nothing has changed. */
ARY_MUST_CHECK enum ary_status ary_cluster_force_new(const struct ary_store_options *options,
						     struct ary_force_new_report *out,
						     struct ary_error *err);

#endif
