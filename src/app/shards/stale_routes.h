/* SPDX-License-Identifier: MIT */
/* Stale routes: routes with addresses that their shard has left, as after a change of a cluster's
 * members. These functions print the `places --set` line that corrects them, to standard error.
 *
 * A cluster knows only the peer addresses of its members. So a member's URL is looked for at its
 * host, with the port that is as far from its peer port as at the node that was asked. Then it is
 * looked for among the known addresses. It counts only if that member answers there.
 *
 * Threads: one. */
#ifndef ARY_APP_SHARDS_STALE_ROUTES_H
#define ARY_APP_SHARDS_STALE_ROUTES_H

#include "app/shards/topology.h"
#include "cluster/cluster.h"

/* The peer addresses of a change of members that has begun. NULL: none. */
struct ary_member_change {
	const char *added;
	const char *removed;
};

/* Prints the line for the members after CHANGE. STATE is the reply of SERVER to CHANGE. Prints
 * nothing if the cluster is not a shard. */
void ary_stale_routes_advise(const struct ary_endpoint *server,
			     const struct ary_cluster_state *state,
			     const struct ary_member_change *change);

/* Whether nothing answers at the addresses of a shard that TOPOLOGY lacks. That shard may be lost,
 * or healthy at other addresses. */
bool ary_stale_routes_may_hide_shard(const struct ary_topology *topology);

/* Prints the line for each shard of TOPOLOGY with stale routes. If a shard has not replied at all,
 * says how to tell stale routes from a lost shard. */
void ary_stale_routes_report(const struct ary_topology *topology);

#endif
