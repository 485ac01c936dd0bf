/* SPDX-License-Identifier: MIT */
#include "api/proxy/await_data.h"

#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "store/feed/blank.h"
#include "store/placement/placement.h"

bool ary_await_data_is_due(struct ary_api *api)
{
	if (atomic_load(&api->has_data))
		return false;
	struct ary_store *store = ary_api_store(api);
	if (!ary_placements_exist(store) && ary_store_is_blank(store))
		return !atomic_load(&api->has_data);
	atomic_store(&api->has_data, true);
	return false;
}

/* Whether CALL reads the placement map as a key. `move` and `restore` do, to check their target. */
static bool reads_map(const struct ary_call *call)
{
	return call->method == ARY_GET && call->route->has_key &&
	       ary_bytes_equal(call->key, ary_bytes_of(ARY_PLACEMENT_KEY));
}

bool ary_await_data_applies(struct ary_api *api, const struct ary_call *call)
{
	enum ary_permission needed = call->action->permission;
	bool is_for_keys = needed == ARY_PERMISSION_GET || needed == ARY_PERMISSION_READ ||
			   needed == ARY_PERMISSION_WRITE;

	return is_for_keys && ary_await_data_is_due(api) && !reads_map(call);
}

enum ary_step ary_await_data_check(struct ary_api *api, struct ary_call *call)
{
	return ary_await_data_applies(api, call) && call->action->take == NULL
		       ? ary_await_data_refuse(call)
		       : ARY_STEP_GO_ON;
}

enum ary_step ary_await_data_refuse(struct ary_call *call)
{
	return ary_problem_respond(call, ARY_PROBLEM_AWAITING_DATA, ARY_AWAIT_DATA_HINT);
}

bool ary_await_data_is_ended_by(const struct ary_change *line)
{
	return line->seq > 0 || ary_placement_is_map(line->key, line->value);
}
