/* SPDX-License-Identifier: MIT */
/* A follower may lag, and then has an old placement map. An old route costs only a hop, so most
 * requests use the map as it is. The others wait for a ReadIndex before their body is read:
 *
 * - A write of a migration (`move`): a load balancer may have sent the step before it to another
 *   node.
 * - A request that would be refused because the map is missing or unknown, or because the store
 *   awaits data.
 * - A proxied request that would be proxied again. Just after a migration, the new owner's follower
 *   would send it back to the old owner, in a circle.
 *
 * Threads: any. */
#ifndef ARY_API_PROXY_STALE_MAP_H
#define ARY_API_PROXY_STALE_MAP_H

#include "api/api.h"

/* Whether CALL must wait for a ReadIndex before it is routed. This node must be in a cluster, and
 * CALL must have its action. */
bool ary_stale_map_is_suspected(struct ary_api *api, const struct ary_call *call);

#endif
