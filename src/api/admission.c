/* SPDX-License-Identifier: MIT */
#include "api/admission.h"

#include <string.h>

#include "api/admin/cluster.h"
#include "api/auth/authorize.h"
#include "api/auth/cors.h"
#include "api/auth/jwks_source.h"
#include "api/auth/proxy_access.h"
#include "api/auth/refusals.h"
#include "api/keys/multipart.h"
#include "api/message/await_data.h"
#include "api/message/context.h"
#include "api/message/host.h"
#include "api/message/problem.h"
#include "api/message/problem_hint.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/parameters.h"
#include "api/proxy/identity.h"
#include "api/proxy/proxy.h"
#include "api/proxy/stale_map.h"
#include "api/quota/proxy_limits.h"
#include "api/quota/quota.h"
#include "api/rate/rate.h"
#include "api/rate/throttle.h"
#include "api/webdav/webdav.h"
#include "base/base64.h"

static enum ary_step check_method(struct ary_call *call)
{
	if (call->method != ARY_METHOD_COUNT)
		return ARY_STEP_GO_ON;
	return ary_problem_respond(call, ARY_PROBLEM_UNKNOWN_METHOD,
				   "methods are GET, HEAD, PUT, POST, PATCH, DELETE, OPTIONS");
}

static enum ary_step check_fields(struct ary_api *api, struct ary_call *call)
{
	const struct ary_request *request = &call->request;
	uint64_t header_bytes = 0;

	if (request->field_count > api->options.header_fields_max)
		return ary_problem_respond(call, ARY_PROBLEM_HEADERS_TOO_LARGE,
					   "there are %zu header fields; the limit is %llu",
					   request->field_count,
					   (unsigned long long)api->options.header_fields_max);
	for (size_t i = 0; i < request->field_count; i++)
		header_bytes += request->fields[i].name.size + request->fields[i].value.size;
	if (header_bytes > api->options.header_bytes_max)
		return ary_problem_respond(call, ARY_PROBLEM_HEADERS_TOO_LARGE,
					   "the headers have %llu bytes; the limit is %llu",
					   (unsigned long long)header_bytes,
					   (unsigned long long)api->options.header_bytes_max);
	return ARY_STEP_GO_ON;
}

static enum ary_step check_sizes(struct ary_api *api, struct ary_call *call)
{
	const struct ary_request *request = &call->request;

	if (request->target.size > api->options.target_bytes_max)
		return ary_problem_respond(call, ARY_PROBLEM_TARGET_TOO_LONG,
					   "the target has %zu bytes; the limit is %llu",
					   request->target.size,
					   (unsigned long long)api->options.target_bytes_max);
	return check_fields(api, call);
}

/* Decodes the key if the route takes base64. Otherwise notes whether the path is in canonical
 * form. */
static enum ary_step decode_key(struct ary_call *call, struct ary_bytes path)
{
	struct ary_bytes own = ary_bytes_of(ARY_KEYS_PATH);
	struct ary_bytes text = call->key;
	enum ary_status status;

	if (!call->route->has_key)
		return ARY_STEP_GO_ON;
	if (!call->route->is_base64) {
		call->is_canonical =
			ary_bytes_start_with(path, own) &&
			ary_percent_is_canonical((struct ary_bytes){path.data + own.size,
								    path.size - own.size},
						 call->key);
		return ARY_STEP_GO_ON;
	}
	/* Clear the key first, so that an error response does not show its base64url form. */
	call->key = (struct ary_bytes){NULL, 0};
	status = ary_base64url_decode(text, &call->key_storage);
	if (status == ARY_INVALID)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_KEY_ENCODING,
					   "the key is not valid base64url");
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, NULL);
	call->key = ary_buf_view(&call->key_storage);
	return ARY_STEP_GO_ON;
}

/* Finds the route of CALL's target. The target `*` has none. */
static enum ary_step find_route(struct ary_api *api, struct ary_call *call)
{
	struct ary_target target;
	struct ary_bytes path;
	enum ary_status status;

	if (ary_target_split(call->request.target, &target) != ARY_OK)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_TARGET,
					   "the target is not a path");
	call->query = target.query;
	if (ary_bytes_equal(target.path, ary_bytes_of("*")))
		return call->method == ARY_OPTIONS
			       ? ARY_STEP_GO_ON
			       : ary_problem_respond(call, ARY_PROBLEM_BAD_TARGET,
						     "only OPTIONS may have the target *");
	status = ary_percent_decode(target.path, &call->path, &path);
	if (status == ARY_INVALID)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_PERCENT_ENCODING, "%s",
					   "a % in the path lacks its two hexadecimal digits");
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, NULL);
	call->route = ary_route_find(api->routes, path, &call->key);
	if (call->route == NULL)
		return ary_problem_hint_path(api, call, path);
	return decode_key(call, target.path);
}

/* Applies the permissions and the limits in the header Aryavarth-Permissions. */
static enum ary_step apply_permissions(struct ary_call *call)
{
	struct ary_buf storage = {0};
	struct ary_bytes items;
	enum ary_step step = ary_proxy_access_narrow(call, &storage, &items);

	if (step == ARY_STEP_GO_ON)
		step = ary_proxy_limits_read(call, items);
	ary_buf_release(&storage);
	return step;
}

/* Authenticates the caller. If routing has failed too, an error about the token replaces its
 * response. */
static enum ary_step authenticate(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_access_authenticate(api, call);

	if (step == ARY_STEP_GO_ON && call->grant != NULL && call->grant->is_user)
		ary_refusals_note_accepted(api, ary_grant_name(call->grant->origin));
	if (step == ARY_STEP_GO_ON && ary_call_has(call, ARY_FIELD_ARYAVARTH_PERMISSIONS))
		step = apply_permissions(call);
	return step == ARY_STEP_GO_ON && call->response.status != 0 ? ARY_STEP_RESPOND : step;
}

/* Routes CALL and authenticates the caller. Routing comes first, so that metrics and the access log
 * have the route. */
static enum ary_step identify(struct ary_api *api, struct ary_call *call)
{
	(void)find_route(api, call);
	if (ary_webdav_is_method(call->method) && ary_webdav_check(api, call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	return authenticate(api, call);
}

/* Refuses CALL if it came on the port for health probes, or exceeds the connection limit. Health
 * probes always pass, or an orchestrator would restart a server that is only busy. */
static enum ary_step check_connection(struct ary_call *call)
{
	if (call->route != NULL && call->route->is_probe)
		return ARY_STEP_GO_ON;
	if (call->is_for_probes)
		return ary_problem_respond(call, ARY_PROBLEM_PORT_FOR_PROBES, "%s", "");
	if (call->is_over_limit)
		return ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_CONNECTIONS,
					   "this connection exceeds the limit");
	return ARY_STEP_GO_ON;
}

/* Replaces the action of CALL by the first of its variants that the query selects, if any. */
static enum ary_step select_variant(struct ary_call *call)
{
	const struct ary_action *variant = call->action->variants;
	enum ary_step step = call->action->check_selectors(call);

	for (; step == ARY_STEP_GO_ON && variant->selector != NULL; variant++) {
		bool is_selected = false;

		if (variant->selector_is_flag)
			step = ary_query_flag(call, variant->selector, &is_selected);
		else
			is_selected = ary_query_has(call, variant->selector);
		if (is_selected) {
			call->action = variant;
			break;
		}
	}
	return step;
}

static enum ary_step find_action(struct ary_api *api, struct ary_call *call)
{
	if (call->method == ARY_OPTIONS)
		call->action = &api->routes->options;
	else if (ary_webdav_is_method(call->method))
		call->action = ary_webdav_action(call);
	else
		call->action = ary_route_action(call->route, call->method);
	if (call->action != NULL && call->action->selector != NULL &&
	    !ary_query_has(call, call->action->selector))
		call->action = NULL;
	if (call->action == NULL)
		return ary_problem_hint_method(api, call);
	call->is_read_post = call->action->is_read_post;
	if (call->query.size == 0 || call->action->variants == NULL)
		return ARY_STEP_GO_ON;
	return select_variant(call);
}

/* CSRF check for POST. The CORS setting `*` does not allow a request with a Basic password, because
 * a browser adds the user's saved password to the requests of any page. */
static enum ary_step check_origin(struct ary_api *api, struct ary_call *call)
{
	const char *origins = api->options.cors_origin;

	if (call->has_password && origins != NULL && strcmp(origins, "*") == 0)
		origins = NULL;
	if (call->method != ARY_POST || call->is_read_post || !ary_cors_is_foreign(origins, call))
		return ARY_STEP_GO_ON;
	return ary_problem_respond(call, ARY_PROBLEM_FOREIGN_ORIGIN,
				   "web pages of its origin may not send a POST");
}

enum ary_step ary_admission_refuse_body(struct ary_call *call)
{
	return ary_problem_respond(
		call, ARY_PROBLEM_UNEXPECTED_BODY, "%s",
		call->method == ARY_POST && call->route->has_key
			? "an increment has no body; send the amount as ?incr=N"
			: "only writes, POST /multiget and DELETE with lock accept a body");
}

/* Sets the size limit of CALL's body, and checks Content-Length against it. A chunked body is not
 * refused here even if no body is allowed, because gateways also send bodyless requests as chunked.
 * ary_api_refuse_body refuses such a body when its first bytes arrive. */
static enum ary_step check_body(struct ary_api *api, struct ary_call *call)
{
	const struct ary_request *request = &call->request;

	if (!call->action->takes_body) {
		call->body_bytes_max = 0;
		return request->has_length && request->length > 0 ? ary_admission_refuse_body(call)
								  : ARY_STEP_GO_ON;
	}
	if (call->action->take != NULL || call->is_inner) {
		call->body_bytes_max = UINT64_MAX;
		return ARY_STEP_GO_ON;
	}
	call->body_bytes_max = call->action->body_bytes_max > 0 ? call->action->body_bytes_max
								: api->options.value_bytes_max;
	if (request->has_length && request->length > call->body_bytes_max)
		return ary_problem_respond(call, ARY_PROBLEM_VALUE_TOO_LARGE,
					   "the body has %llu bytes; the limit is %llu",
					   (unsigned long long)request->length,
					   (unsigned long long)call->body_bytes_max);
	return ARY_STEP_GO_ON;
}

static enum ary_step check_phase(struct ary_api *api, struct ary_call *call)
{
	if (call->route == NULL || !call->route->needs_store || call->method == ARY_OPTIONS ||
	    atomic_load(&api->replica) != NULL)
		return ARY_STEP_GO_ON;
	if (ary_api_phase(api) == ARY_PHASE_DRAINING)
		return ary_problem_respond(
			call, ARY_PROBLEM_SHUTTING_DOWN,
			"the server is shutting down before it has read its log");
	struct ary_error err;
	bool has_joined = ary_admin_cluster_ready(api, false, &err) == ARY_OK;

	return ary_problem_respond(call, ARY_PROBLEM_STARTING, "%s",
				   has_joined ? "the log is being read" : err.text);
}

/* The checks that may depend on the placement map. */
static enum ary_step check_placed(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_await_data_check(api, call);

	if (step == ARY_STEP_GO_ON)
		step = ary_proxy_key(api, call);
	if (step == ARY_STEP_GO_ON && call->action->check != NULL)
		step = call->action->check(api, call);
	return step == ARY_STEP_GO_ON && call->action->takes_body
		       ? ary_quota_limit_body(call, ary_multipart_is_form)
		       : step;
}

/* The checks after the rate limits. */
static enum ary_step check_admitted(struct ary_api *api, struct ary_call *call)
{
	call->read_index.is_pending = api->cluster != NULL && ary_stale_map_is_suspected(api, call);
	return call->read_index.is_pending ? ARY_STEP_PARK : check_placed(api, call);
}

/* The checks after authentication. STEP is the result of the checks so far. */
static enum ary_step check_identified(struct ary_api *api, struct ary_call *call,
				      enum ary_step step)
{
	if (step == ARY_STEP_PARK)
		return step;
	if (step == ARY_STEP_GO_ON)
		step = check_connection(call);
	if (step == ARY_STEP_GO_ON)
		step = find_action(api, call);
	if (step == ARY_STEP_GO_ON)
		step = ary_access_check(call);
	if (ary_call_has(call, ARY_FIELD_ARYAVARTH_STORE))
		step = ary_identity_check(api, call, step);
	if (step == ARY_STEP_GO_ON)
		step = check_origin(api, call);
	if (step == ARY_STEP_GO_ON)
		step = ary_parameters_check(api, call);
	if (step == ARY_STEP_GO_ON)
		step = check_body(api, call);
	if (step == ARY_STEP_GO_ON)
		step = check_phase(api, call);
	if (step == ARY_STEP_GO_ON &&
	    (call->grant != NULL || ary_call_has(call, ARY_FIELD_ARYAVARTH_RATE)))
		step = ary_throttle_tarpit(api, call, ary_rate_admit(api, call));
	return step == ARY_STEP_GO_ON ? check_admitted(api, call) : step;
}

enum ary_step ary_admission_check(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step;

	step = ary_host_check(api->options.host_names, call);
	if (step == ARY_STEP_GO_ON)
		step = check_method(call);
	if (step == ARY_STEP_GO_ON)
		step = check_sizes(api, call);
	if (step == ARY_STEP_GO_ON)
		step = identify(api, call);
	return check_identified(api, call, step);
}

enum ary_step ary_admission_resume(struct ary_api *api, struct ary_call *call)
{
	if (call->awaited_keys != NULL) {
		ary_jwks_source_unref(call->awaited_keys);
		call->awaited_keys = NULL;
		return check_identified(api, call, authenticate(api, call));
	}
	if (call->long_poll.is_pause) {
		call->long_poll = (struct ary_long_poll){.store = NULL};
		return call->response.status != 0 ? ARY_STEP_RESPOND : check_admitted(api, call);
	}
	enum ary_step step = ary_access_recheck(api, call);

	call->read_index.is_pending = false;
	if (step != ARY_STEP_GO_ON)
		return step;
	if (call->read_index.request.status != ARY_OK)
		return ary_problem_respond(
			call, ary_problem_of(call->read_index.request.status),
			"this node cannot confirm that it has the latest placement map");
	return check_placed(api, call);
}
