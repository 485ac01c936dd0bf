/* SPDX-License-Identifier: MIT */
#include "api/message/await_data.h"

#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "change/restoring.h"
#include "log/lock_mark.h"
#include "store/core/blank.h"
#include "store/placement/placement.h"

/* Whether the server has --await-data, and a new store. Once false, the result stays false. */
static bool is_new(struct ary_api *api)
{
	if (atomic_load(&api->has_data))
		return false;
	struct ary_store *store = ary_api_store(api);
	if (!ary_placements_exist(store) && ary_store_is_blank(store))
		return !atomic_load(&api->has_data);
	atomic_store(&api->has_data, true);
	return false;
}

bool ary_await_data_is_due(struct ary_api *api)
{
	/* In this order, because the flag also ends the time as a new store. */
	return !api->options.is_inner &&
	       (is_new(api) || ary_store_is_restoring(ary_api_store(api)));
}

const char *ary_await_data_hint(struct ary_api *api)
{
	return ary_store_is_restoring(ary_api_store(api)) ? ARY_RESTORING_HINT
							  : ARY_AWAIT_DATA_HINT;
}

bool ary_await_data_refuses_keys(struct ary_api *api)
{
	return ary_await_data_is_due(api) && ary_placements_are_known(ary_api_store(api));
}

/* Whether CALL reads or clears the restore flag. */
static bool is_for_flag(const struct ary_call *call)
{
	return (call->method == ARY_GET || call->method == ARY_DELETE) && call->route->has_key &&
	       ary_restoring_is_key(call->key);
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

	return is_for_keys && ary_await_data_refuses_keys(api) && !reads_map(call) &&
	       !is_for_flag(call);
}

enum ary_step ary_await_data_check(struct ary_api *api, struct ary_call *call)
{
	return ary_await_data_applies(api, call) && call->action->take == NULL
		       ? ary_await_data_refuse(api, call)
		       : ARY_STEP_GO_ON;
}

enum ary_step ary_await_data_refuse(struct ary_api *api, struct ary_call *call)
{
	return ary_problem_respond(call, ARY_PROBLEM_AWAITING_DATA, "%s", ary_await_data_hint(api));
}

bool ary_await_data_is_ended_by(const struct ary_change *line)
{
	return line->seq > 0 || ary_placement_is_map(line->key, line->value);
}

bool ary_await_data_admits(struct ary_api *api, const struct ary_change *line, bool allows_all)
{
	if (ary_restoring_is_key(line->key))
		return line->op != ARY_CHANGE_SET || ary_restoring_names_backup(line->value);
	/* A restore sends locks as compare-and-swap lines, without their seqs. */
	if (ary_store_is_restoring(ary_api_store(api)))
		return allows_all && line->has_if_seq && ary_lock_mark_has_suffix(line->key);
	/* In a blank store, a line that needs some revision of its key changes nothing. */
	return line->if_seq != 0;
}
