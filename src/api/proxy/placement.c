/* SPDX-License-Identifier: MIT */
#include "api/proxy/placement.h"

#include <inttypes.h>
#include <stdlib.h>

#include "api/auth/authorize.h"
#include "api/message/conditional.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/proxy.h"
#include "base/alloc.h"
#include "base/number.h"
#include "store/commit/precondition.h"
#include "store/feed/store_id.h"
#include "store/placement/placement.h"

/* Adds the header Aryavarth-Tokens, a hash of the token file. A migration uses it to check that two
 * shards have the same tokens. A weak token could be guessed from the hash, so only an admin gets
 * it. */
static void add_tokens(struct ary_api *api, struct ary_call *call)
{
	uint8_t digits[2 * ARY_SHA256_BYTES];

	if (call->grant == NULL) {
		ary_response_constant(&call->response, "Aryavarth-Tokens", "none");
		return;
	}
	if (!ary_access_has(call, ARY_PERMISSION_ADMIN, (struct ary_bytes){NULL, 0}))
		return;
	ary_mutex_lock(&api->tokens_lock);
	const uint8_t *fingerprint = ary_tokens_fingerprint(api->tokens);
	ary_format_hex((struct ary_bytes){fingerprint, ARY_SHA256_BYTES}, digits);
	ary_mutex_unlock(&api->tokens_lock);
	ary_response_plain(&call->response, "Aryavarth-Tokens",
			   (struct ary_bytes){digits, sizeof(digits)});
}

/* GET /places?peer=PREFIX: proxies CALL to the other shard that the placement of PREFIX names. A
 * migration uses this to test that proxied requests arrive there. */
static enum ary_step probe_peer(struct ary_api *api, struct ary_call *call)
{
	struct ary_bytes prefix = {NULL, 0};

	if (ary_query_text(call, "peer", &call->key_storage, &prefix) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	struct ary_placements *placements = ary_placements_hold(ary_api_store(api));
	const struct ary_placement *placement = ary_placements_find(placements, prefix);
	const struct ary_placement peer = {.state = ARY_PLACEMENT_AWAY,
					   .at = ary_placement_url(placement, 0),
					   .also = placement->also,
					   .store = placement->store};
	enum ary_step step =
		peer.at.size > 0
			? ary_proxy_to(api, call, &peer)
			: ary_problem_respond(
				  call, ARY_PROBLEM_INVALID_PARAMETER, "%s",
				  "peer must be a prefix whose placement names another shard");

	ary_placements_release(placements);
	return ary_proxy_is_active(call) ? call->action->begin(api, call) : step;
}

/* Adds the header Aryavarth-Store: the shard ID, and then the store ID if that is another. */
static void add_ids(struct ary_store *store, struct ary_response *response)
{
	uint64_t shard_id = ary_placements_shard_id(store), store_id = ary_store_id(store, NULL);

	if (shard_id == 0)
		return;
	ary_response_begin_field(response, "Aryavarth-Store");
	ary_response_end_field(response,
			       ary_buf_printf(&response->text, "%" PRIu64, shard_id) &&
				       (store_id == shard_id || store_id == 0 ||
					ary_buf_printf(&response->text, ", %" PRIu64, store_id)));
}

static enum ary_step respond_placements(struct ary_api *api, struct ary_call *call)
{
	struct ary_placements *placements = ary_placements_hold(ary_api_store(api));
	uint64_t seq = ary_placements_seq(placements);
	struct ary_buf text = {0};
	struct ary_placement_map map = *ary_placements_map(placements);

	map.takeovers.size = 0; /* only this shard has a use for them */
	bool done = ary_placement_map_write(&map, &text) &&
		    ary_buf_append(&text, ary_bytes_of("\n"));
	ary_placements_release(placements);
	if (!done) {
		ary_buf_release(&text);
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	}
	ary_respond_owned(&call->response, 200, ARY_TYPE_JSON, &text);
	ary_response_constant(&call->response, "Cache-Control", "no-store");
	if (seq > 0)
		ary_response_add_etag(&call->response, seq);
	add_ids(ary_api_store(api), &call->response);
	add_tokens(api, call);
	return ARY_STEP_RESPOND;
}

enum ary_step ary_placement_get(struct ary_api *api, struct ary_call *call)
{
	return ary_query_has(call, "peer") && !ary_call_has(call, ARY_FIELD_ARYAVARTH_PASSES)
		       ? probe_peer(api, call)
		       : respond_placements(api, call);
}

/* ---- PUT /places: the steps of a migration, and repairs ---- */

static void free_step(void *work)
{
	ary_placement_step_release(work);
	free(work);
}

/* Refuses to store the first placement unless every node of the cluster supports sharding. A node
 * with an older version would stop at that record, and the cluster might lose its quorum. */
static enum ary_step check_members(struct ary_api *api, struct ary_call *call)
{
	struct ary_cluster_state state;

	if (api->cluster == NULL || ary_placements_exist(ary_api_store(api)))
		return ARY_STEP_GO_ON;
	ary_cluster_describe(api->cluster, &state);
	for (size_t i = 0; i < state.count; i++)
		if (!state.members[i].knows_placement)
			return ary_problem_respond(call, ARY_PROBLEM_PLACEMENT_UNCHANGED,
						   "%s is missing, or its version does not support "
						   "sharding; start it with this version",
						   state.members[i].address);
	return ARY_STEP_GO_ON;
}

enum ary_step ary_placement_put(struct ary_api *api, struct ary_call *call)
{
	struct ary_placement_step *step = ary_try_alloc_zeroed(sizeof(*step));
	struct ary_error err;
	enum ary_status status;

	if (step == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	call->work = step;
	call->free_work = free_step;
	status = ary_placement_step_read(ary_buf_view(&call->body), step, &err);
	if (status == ARY_CORRUPT)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_CHANGE, "%s", err.text);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	if (ary_conditional_check(call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	/* Only a step turns on sharding. */
	if (call->if_match.kind != ARY_MATCH_NONE && !ary_placements_exist(ary_api_store(api)))
		return ary_conditional_fail(call, 0);
	if (check_members(api, call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	call->write = (struct ary_write){
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.attributes = {.type = ary_bytes_of(ARY_TYPE_JSON)},
		.step = step,
		.if_match = call->if_match,
		.durability = ARY_DURABILITY_ALWAYS,
		.done = ary_call_wake_on_write,
		.context = call,
	};
	return ARY_STEP_PARK;
}

void ary_placement_launch_put(struct ary_api *api, struct ary_call *call)
{
	ary_access_propose(api, call, &call->write);
}

void ary_placement_finish_put(struct ary_api *api, struct ary_call *call)
{
	const struct ary_write *write = &call->write;

	(void)api;
	if (ary_precondition_has_failed(write, write->status) && write->seq > 0) {
		(void)ary_conditional_fail(call, write->seq);
		return;
	}
	if (write->status == ARY_CONFLICT) {
		(void)ary_problem_respond(call,
					  write->seq > 0 ? ARY_PROBLEM_NOT_COPIED
							 : ARY_PROBLEM_PLACEMENT_UNCHANGED,
					  "%s", write->error.text);
		return;
	}
	if (write->status != ARY_OK) {
		(void)ary_problem_respond_status(call, write->status, &write->error);
		return;
	}
	/* If the step begins a migration, the seq in the ETag is the number of that migration. */
	call->response.status = 204;
	ary_response_add_etag(&call->response, write->seq);
}

/* ---- Helpers for other handlers ---- */

bool ary_placement_may_be_cache(struct ary_api *api, const struct ary_call *call)
{
	if (api->options.cache_bytes > 0)
		return true;
	return call->route != NULL && call->route->has_key && atomic_load(&api->replica) != NULL &&
	       ary_placements_check(ary_api_store(api), call->key) == ARY_MOVING;
}

enum ary_step ary_placement_route_key(struct ary_api *api, struct ary_call *call)
{
	struct ary_placements *placements = ary_placements_hold(ary_api_store(api));
	const struct ary_placement *placement = ary_placements_find(placements, call->key);
	enum ary_step step = ARY_STEP_GO_ON;

	if (placement->state != ARY_PLACEMENT_HERE) {
		ary_response_release(&call->response);
		step = ary_proxy_to(api, call, placement);
	}
	ary_placements_release(placements);
	return ary_proxy_is_active(call) ? call->action->begin(api, call) : step;
}

enum ary_step ary_placement_route_prefix(struct ary_api *api, struct ary_call *call,
					 struct ary_bytes prefix)
{
	/* A read without a prefix covers only this shard. */
	if (prefix.size == 0 && call->method != ARY_DELETE)
		return ARY_STEP_GO_ON;
	enum ary_step step = ary_proxy_prefix(api, call, prefix);
	return ary_proxy_is_active(call) ? call->action->begin(api, call) : step;
}

/* Whether STORE takes part in migration number MOVE: as the target that is receiving the keys, or
 * as the source that has given them away. */
static bool knows_move(struct ary_store *store, uint64_t move)
{
	struct ary_placements *placements = ary_placements_hold(store);
	const struct ary_placement *placement;
	bool is_known = false;

	for (size_t i = 0; !is_known && (placement = ary_placements_at(placements, i)) != NULL; i++)
		is_known = placement->move == move && placement->state != ARY_PLACEMENT_HERE;
	ary_placements_release(placements);
	return is_known;
}

enum ary_step ary_placement_check_move(struct ary_call *call)
{
	/* While a prefix is migrated, clients cannot write to the copied keys. A request with
	 * `move` can, so it needs write permission for all keys. */
	if (ary_query_has(call, "move") && !ary_access_has_all(call, ARY_PERMISSION_WRITE))
		return ary_problem_respond(call, ary_access_problem(call),
					   "move needs the permission write without a prefix");
	return ARY_STEP_GO_ON;
}

enum ary_step ary_placement_read_move(struct ary_api *api, struct ary_call *call, uint64_t *out)
{
	if (!ary_query_has(call, "move"))
		return ARY_STEP_GO_ON;
	enum ary_step step = ary_query_number(call, "move", 1, ARY_SEQ_MAX, out);
	/* Refuse the request if this node does not know the migration. The node may be lagging, and
	 * would then miss keys that the migration's import must remove. */
	if (step == ARY_STEP_GO_ON && !knows_move(ary_api_store(api), *out))
		return ary_problem_respond(call, ARY_PROBLEM_KEY_MOVING,
					   "move %llu is over, or has not reached this step",
					   (unsigned long long)*out);
	return step;
}
