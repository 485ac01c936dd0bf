/* SPDX-License-Identifier: MIT */
#include "api/proxy/stale_map.h"

#include "api/message/await_data.h"
#include "api/message/context.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/proxy_headers.h"
#include "store/placement/placement.h"

static bool is_receiving(struct ary_store *store)
{
	struct ary_placements *placements = ary_placements_hold(store);
	const struct ary_placement *placement;
	bool is_found = false;

	for (size_t i = 0; !is_found && (placement = ary_placements_at(placements, i)) != NULL; i++)
		is_found = placement->state == ARY_PLACEMENT_COPYING;
	ary_placements_release(placements);
	return is_found;
}

static bool knows_leader(struct ary_cluster *cluster)
{
	struct ary_cluster_state state;

	ary_cluster_describe(cluster, &state);
	return state.leader != SIZE_MAX;
}

/* Whether CALL, which has been proxied HOPS times, may be proxied again. Only a route with a key
 * names its keys this early. For the others, a migration or a second hop is the sign. */
static bool may_go_on(struct ary_store *store, const struct ary_call *call, uint64_t hops)
{
	if (call->route->has_key)
		return ary_placements_check(store, call->key) != ARY_OK;
	return hops > 1 || is_receiving(store);
}

bool ary_stale_map_is_suspected(struct ary_api *api, const struct ary_call *call)
{
	struct ary_store *store;
	uint64_t hops;

	if (call->route == NULL || !call->route->needs_store || call->method == ARY_OPTIONS)
		return false;
	if (call->method == ARY_POST && ary_query_has(call, "move"))
		return true;
	store = ary_api_store(api);
	hops = ary_call_has(call, ARY_FIELD_ARYAVARTH_PASSES) ? ary_proxy_headers_hops(call) : 0;
	if (ary_await_data_applies(api, call) && knows_leader(api->cluster))
		return true;
	if (!ary_placements_exist(store))
		return hops > 0;
	if (hops == 0)
		return call->route->has_key &&
		       ary_placements_check(store, call->key) == ARY_UNPLACED &&
		       knows_leader(api->cluster);
	/* A cluster without a leader still proxies, until the hop count shows a circle. */
	return may_go_on(store, call, hops) &&
	       (hops >= ARY_PROXY_HOPS_MAX - 1 || knows_leader(api->cluster));
}
