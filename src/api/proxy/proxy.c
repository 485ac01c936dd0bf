/* SPDX-License-Identifier: MIT */
#include "api/proxy/proxy.h"

#include "api/auth/authorize.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/failover.h"
#include "net/socket.h"
#include "store/core/upload.h"

void ary_api_set_upstream(struct ary_api *api, struct ary_upstream *upstream)
{
	ary_failover_destroy(api->failover);
	api->failover = ary_failover_create(api->options.env, upstream);
	api->upstream = ary_failover_upstream(api->failover);
}

/* ---- Routing by placement ---- */

static const struct ary_action proxy_action;

enum ary_step ary_proxy_to(struct ary_api *api, struct ary_call *call,
			   const struct ary_placement *placement)
{
	enum ary_step step;

	if (placement->state == ARY_PLACEMENT_HERE || call->is_inner)
		return ARY_STEP_GO_ON;
	if (placement->state == ARY_PLACEMENT_UNKNOWN)
		return ary_problem_respond(call, ARY_PROBLEM_PLACEMENT_UNKNOWN, "%s", "");
	step = ary_compose_request(api, call, placement);
	if (step != ARY_STEP_GO_ON)
		return step;
	call->proxied_action = call->action;
	ary_grant_unref(call->proxied_grant);
	call->proxied_grant = call->grant != NULL ? ary_grant_ref(call->grant) : NULL;
	call->action = &proxy_action;
	call->chunk_bytes = ARY_CHUNK_PARTS * ary_upload_part_bytes(ary_api_store(api));
	return ARY_STEP_GO_ON;
}

/* Checks CALL, which another shard has proxied. Returns GO_ON or RESPOND. */
static enum ary_step check_proxied(struct ary_api *api, struct ary_call *call)
{
	if (!ary_placements_exist(ary_api_store(api)))
		return ary_problem_respond(call, ARY_PROBLEM_PLACEMENT_UNKNOWN,
					   "another shard proxied this request, but this store has "
					   "no placement map; was its disk lost?");
	if (ary_call_is_read(call))
		return ARY_STEP_GO_ON;
	/* A restored shard takes JSON lines for a part of its restore, which may overwrite them. */
	if (!ary_placements_are_known(ary_api_store(api)))
		return ary_problem_respond(call, ARY_PROBLEM_PLACEMENT_UNKNOWN, "%s", "");
	/* This node was frozen, and the write has timed out. Its client may have made later writes
	 * through other nodes. A proxy never half-closes. */
	if (call->client_fd > 0 && ary_net_is_at_eof(call->client_fd))
		return ary_problem_respond(call, ARY_PROBLEM_SHARD_UNREACHABLE,
					   "the shard that proxied this write has disconnected");
	return ARY_STEP_GO_ON;
}

enum ary_step ary_proxy_key(struct ary_api *api, struct ary_call *call)
{
	struct ary_placements *placements;
	enum ary_step step;

	if (call->route == NULL || !call->route->needs_store || call->method == ARY_OPTIONS)
		return ARY_STEP_GO_ON;
	if (ary_call_has(call, ARY_FIELD_ARYAVARTH_PASSES) &&
	    check_proxied(api, call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	if (!ary_placements_exist(ary_api_store(api)) || call->key.size == 0)
		return ARY_STEP_GO_ON;
	placements = ary_placements_hold(ary_api_store(api));
	step = ary_proxy_to(api, call, ary_placements_find(placements, call->key));
	ary_placements_release(placements);
	return step;
}

/* How error messages name the keys of PLACEMENT. */
static struct ary_bytes name_of(const struct ary_placement *placement)
{
	return placement->prefix.size > 0 ? placement->prefix : ary_bytes_of("every other key");
}

bool ary_proxy_is_local(struct ary_api *api, const struct ary_call *call, struct ary_bytes key,
			struct ary_error *err)
{
	struct ary_placements *placements;
	const struct ary_placement *placement;

	if (!ary_placements_exist(ary_api_store(api)) || ary_query_has(call, "move"))
		return true;
	placements = ary_placements_hold(ary_api_store(api));
	placement = ary_placements_find(placements, key);
	/* If the owner of KEY is unknown, the placement has no URL, and KEY counts as local here.
	 * The store then refuses the write. */
	bool is_local = placement->at.size == 0;
	if (!is_local)
		(void)ary_fail(err, ARY_MOVING, "%.*s is owned by %.*s",
			       (int)name_of(placement).size, (const char *)name_of(placement).data,
			       (int)placement->at.size, (const char *)placement->at.data);
	ary_placements_release(placements);
	return is_local;
}

/* Whether the caller may read some keys of PLACEMENT. Any other prefix may be the name of another
 * client, so no error names it. */
static bool may_know(const struct ary_call *call, const struct ary_placement *placement)
{
	const struct ary_prefixes *readable = ary_access_keys(call, ARY_PERMISSION_READ);

	return readable == NULL || ary_prefixes_overlap(readable, placement->prefix);
}

enum ary_step ary_proxy_refuse_cross_shard(struct ary_call *call,
					   const struct ary_placements *placements,
					   struct ary_bytes prefix)
{
	struct ary_buf text = {0};
	const struct ary_placement *placement;
	enum ary_step step;
	bool fits = true;

	for (size_t i = 0; fits && (placement = ary_placements_at(placements, i)) != NULL; i++)
		if (placement->at.size > 0 && may_know(call, placement) &&
		    (ary_bytes_start_with(placement->prefix, prefix) ||
		     placement == ary_placements_find(placements, prefix)))
			fits = ary_buf_printf(
				&text, "%s%.*s is owned by %.*s", text.size > 0 ? ", " : "",
				(int)name_of(placement).size, (const char *)name_of(placement).data,
				(int)placement->at.size, (const char *)placement->at.data);
	if (fits && text.size == 0)
		fits = ary_buf_append(&text, ary_bytes_of("another shard owns some of the keys"));
	fits = fits && ary_buf_append(&text, ary_bytes_of("; add shards=all for all shards")) &&
	       ary_buf_append_nul(&text);
	step = fits ? ary_problem_respond_text(call, ARY_PROBLEM_CROSS_SHARD,
					       (const char *)text.data)
		    : ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	ary_buf_release(&text);
	return step;
}

/* Whether this shard owns a longer prefix that begins with PREFIX. */
static bool owns_part(const struct ary_placements *placements, struct ary_bytes prefix)
{
	const struct ary_placement *placement;

	for (size_t i = 0; (placement = ary_placements_at(placements, i)) != NULL; i++)
		if (placement->state == ARY_PLACEMENT_HERE &&
		    ary_placement_is_inside(placement, prefix))
			return true;
	return false;
}

enum ary_step ary_proxy_prefix(struct ary_api *api, struct ary_call *call, struct ary_bytes prefix)
{
	struct ary_placements *placements = ary_placements_hold(ary_api_store(api));
	enum ary_step step = ARY_STEP_GO_ON;

	if (ary_placements_have_one_owner(placements, prefix) ||
	    (call->method != ARY_DELETE && !owns_part(placements, prefix)))
		step = ary_proxy_to(api, call, ary_placements_find(placements, prefix));
	else if (call->method == ARY_DELETE)
		step = ary_proxy_refuse_cross_shard(call, placements, prefix);
	ary_placements_release(placements);
	return step;
}

bool ary_proxy_is_active(const struct ary_call *call)
{
	return call->action == &proxy_action;
}

/* ---- The proxy action ---- */

/* Ends CALL if the grant with which it was proxied is revoked, and the caller is now refused. A
 * FILTERED call ends in any case, because the owner filters by the permissions of that grant. */
static enum ary_step check_grant(struct ary_api *api, struct ary_call *call)
{
	const struct ary_upstream_request *outgoing = call->work;
	struct ary_error err;

	if (!ary_grant_is_revoked(call->proxied_grant))
		return ARY_STEP_GO_ON;
	if (ary_access_recheck(api, call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	if (call->proxied_action->scope != ARY_SCOPE_FILTERED)
		return ARY_STEP_GO_ON;
	if (!ary_call_is_read(call) && outgoing->grant != NULL)
		return ary_problem_respond(
			call, ARY_PROBLEM_OUTCOME_UNKNOWN,
			"the permissions of the caller have changed; some lines may be applied");
	(void)ary_fail(&err, ARY_BUSY, "the permissions of the caller have just changed");
	return ary_problem_respond_status(call, ARY_BUSY, &err);
}

/* Responds to CALL with the reply of the owner, or with the failure of the request. */
static void respond(struct ary_api *api, struct ary_call *call)
{
	struct ary_upstream_request *outgoing = call->work;

	if (outgoing->error.status == ARY_CANCELLED && check_grant(api, call) != ARY_STEP_GO_ON)
		return;
	outgoing->grant = NULL;
	ary_relay_respond(call, outgoing);
}

static enum ary_step begin_chunk(struct ary_api *api, struct ary_call *call)
{
	struct ary_upstream_request *outgoing = call->work;

	if (check_grant(api, call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	outgoing->chunk = ary_buf_view(&call->body);
	return ARY_STEP_PARK;
}

static enum ary_step finish_chunk(struct ary_call *call)
{
	struct ary_upstream_request *outgoing = call->work;

	if (outgoing->is_done) {
		respond(call->usage.api, call);
		return ARY_STEP_RESPOND;
	}
	call->body.size = 0;
	return ARY_STEP_GO_ON;
}

static enum ary_step begin(struct ary_api *api, struct ary_call *call)
{
	struct ary_upstream_request *outgoing = call->work;

	outgoing->is_last = true;
	/* The request body is complete. If it fits in one chunk, its size can still be announced to
	 * the other shard. For a longer body this assignment has no effect, because sending has
	 * already begun. */
	if (outgoing->body_bytes == ARY_LENGTH_UNKNOWN)
		outgoing->body_bytes = call->body.size;
	/* Only a plain read may outlive its connection: all others look at the client's socket. */
	call->is_brief = ary_upstream_is_read(outgoing) && !outgoing->is_endless;
	call->is_waiter = ary_call_is_read(call) &&
			  (outgoing->client_fd > 0 || call->changes.follows);
	outgoing->is_waiter = call->is_waiter;
	return begin_chunk(api, call);
}

static void launch(struct ary_api *api, struct ary_call *call)
{
	struct ary_upstream_request *outgoing = call->work;

	(void)api;
	outgoing->call = call;
	outgoing->wake = ary_call_wake;
	outgoing->wake_context = call;
	outgoing->upstream->submit(outgoing);
}

static void finish(struct ary_api *api, struct ary_call *call)
{
	struct ary_upstream_request *outgoing = call->work;

	if (!ary_call_is_read(call)) {
		respond(api, call);
		return;
	}
	/* The wait is over, so a revocation must not cut off the reply. */
	outgoing->grant = NULL;
	if (check_grant(api, call) != ARY_STEP_GO_ON)
		return;
	if (outgoing->error.status == ARY_CANCELLED)
		ary_compose_without_wait(call);
	else
		ary_relay_respond(call, outgoing);
}

/* The action of a proxied call. It names no permission, because the call is authorized for its
 * original action, call->proxied_action. */
static const struct ary_action proxy_action = {
	.takes_body = true,
	.begin_chunk = begin_chunk,
	.finish_chunk = finish_chunk,
	.begin = begin,
	.launch = launch,
	.finish = finish,
};
