/* SPDX-License-Identifier: MIT */
#include "api/api.h"

#include <stdlib.h>
#include <string.h>

#include "api/admin/request_stats.h"
#include "api/auth/authorize.h"
#include "api/auth/cors.h"
#include "api/auth/tokens.h"
#include "api/changes/feed.h"
#include "api/keys/cold_read.h"
#include "api/keys/consistency.h"
#include "api/keys/form.h"
#include "api/message/context.h"
#include "api/message/host.h"
#include "api/message/problem.h"
#include "api/message/problem_hint.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/trace.h"
#include "api/message/uri.h"
#include "api/parameters.h"
#include "api/proxy/identity.h"
#include "api/proxy/proxy.h"
#include "api/routes.h"
#include "api/webdav/webdav.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "base/check.h"

struct ary_api *ary_api_create(const struct ary_api_options *options)
{
	struct ary_api *api = ARY_NEW(struct ary_api);

	api->options = *options;
	api->version = ary_strdup(options->version);
	if (options->cors_origin != NULL)
		api->cors_origin = ary_strdup(options->cors_origin);
	if (options->host_names != NULL)
		api->host_names = ary_strdup(options->host_names);
	api->options.version = api->version;
	api->options.cors_origin = api->cors_origin;
	api->options.host_names = api->host_names;
	api->routes = &ary_routes;
	ary_budget_init(&api->flight_bytes, options->flight_bytes_max);
	ary_budget_init(&api->long_body_bytes, options->flight_bytes_max / 2);
	ary_budget_init(&api->watchers, options->watchers_max);
	ary_request_ids_init(&api->request_ids, options->env);
	ary_compressor_init(&api->compressor, options->gzip_bytes_min);
	api->started_ms = ary_wall_ms(options->env);
	ary_mutex_init(&api->tokens_lock);
	return api;
}

void ary_api_destroy(struct ary_api *api)
{
	if (api == NULL)
		return;
	free(api->version);
	free(api->cors_origin);
	free(api->host_names);
	ary_compressor_release(&api->compressor);
	ary_request_stats_destroy(atomic_load(&api->request_stats));
	ary_tokens_destroy(api->tokens);
	ary_mutex_release(&api->tokens_lock);
	free(api);
}

void ary_api_release_call(struct ary_call *call)
{
	ary_buf_release(&call->body);
	ary_buf_release(&call->path);
	ary_buf_release(&call->key_storage);
	ary_buf_release(&call->meta);
	ary_buf_release(&call->marked_meta);
	ary_buf_release(&call->copies);
	if (call->work != NULL)
		call->free_work(call->work);
	ary_response_release(&call->response);
	ary_form_destroy(call->form);
	free(call->match_seqs);
	free(call->fence);
	ary_grant_unref(call->grant);
	if (call->cold.has_slot)
		ary_read_job_finish(&call->cold.job);
}

/* ---- Admission: checks of the request head ---- */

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

/* Routes CALL and authenticates the caller. If both fail, the client gets the error about its
 * token. Routing still comes first, so that metrics and the access log have the route. */
static enum ary_step identify(struct ary_api *api, struct ary_call *call)
{
	enum ary_step found = find_route(api, call);
	enum ary_step known;

	if (ary_webdav_is_method(call->method) && ary_webdav_check(api, call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	known = ary_access_authenticate(api, call);
	return known != ARY_STEP_GO_ON ? known : found;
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
	if (call->method != ARY_POST || !ary_cors_is_foreign(origins, call))
		return ARY_STEP_GO_ON;
	return ary_problem_respond(call, ARY_PROBLEM_FOREIGN_ORIGIN,
				   "web pages of its origin may not send a POST");
}

static enum ary_step refuse_any_body(struct ary_call *call)
{
	return ary_problem_respond(call, ARY_PROBLEM_UNEXPECTED_BODY, "%s",
				   call->method == ARY_POST && call->route->has_key
					   ? "an increment has no body; send the amount as ?incr=N"
					   : "only writes, and DELETE with lock, accept a body");
}

/* Sets the size limit of CALL's body, and checks Content-Length against it. A chunked body is not
 * refused here even if no body is allowed, because gateways also send bodyless requests as chunked.
 * ary_api_refuse_body refuses such a body when its first bytes arrive. */
static enum ary_step check_body(struct ary_api *api, struct ary_call *call)
{
	const struct ary_request *request = &call->request;

	if (!call->action->takes_body) {
		call->body_bytes_max = 0;
		return request->has_length && request->length > 0 ? refuse_any_body(call)
								  : ARY_STEP_GO_ON;
	}
	if (call->action->take != NULL) {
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
	return ary_problem_respond(call, ARY_PROBLEM_STARTING, "the log is being read");
}

/* Checks the head of CALL, the cheapest checks first. Authorization comes before every other check
 * that depends on the route. */
static enum ary_step admit(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step;

	step = ary_host_check(api->options.host_names, call);
	if (step == ARY_STEP_GO_ON)
		step = check_method(call);
	if (step == ARY_STEP_GO_ON)
		step = check_sizes(api, call);
	if (step == ARY_STEP_GO_ON)
		step = identify(api, call);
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
	if (step == ARY_STEP_GO_ON)
		step = ary_proxy_key(api, call);
	if (step == ARY_STEP_GO_ON && call->action->check != NULL)
		step = call->action->check(api, call);
	return step;
}

/* ---- The steps of a request ---- */

/* Records the method, the headers present, the request id and the start time in CALL. Must run
 * before any response is composed. */
static void enter(struct ary_api *api, struct ary_call *call)
{
	call->method = ary_method_parse(call->request.method);
	ary_call_note_fields(call);
	ary_request_id_take(&api->request_ids, call);
	ary_timing_begin(api, call);
}

/* Adds X-Request-Id if the client sent one, or if the response is an error that the client may want
 * to report. For a successful proxied request, the proxying shard adds the header. */
static void add_request_id(struct ary_call *call)
{
	struct ary_bytes id = call->request_id;

	if (call->response.status >= 400)
		id = ary_request_id(call);
	else if (ary_call_has(call, ARY_FIELD_ARYAVARTH_PASSES))
		return;
	if (id.size > 0)
		ary_response_plain(&call->response, "X-Request-Id", id);
}

static void add_common_fields(struct ary_api *api, struct ary_call *call)
{
	bool is_for_all = call->route != NULL && call->route->allows_any_origin;
	const char *origins = is_for_all ? "*" : api->options.cors_origin;

	if (call->response.status == 401 && !call->is_proxied)
		ary_response_constant(&call->response, "WWW-Authenticate",
				      ary_access_challenge(call));
	if (call->method == ARY_GET || call->method == ARY_HEAD)
		ary_compressor_apply(&api->compressor, call);
	add_request_id(call);
	ary_consistency_add_seq(api, call);
	if (call->has_forwarded_prefix)
		ary_response_constant(&call->response, "Vary", "X-Forwarded-Prefix");
	if (origins != NULL)
		ary_cors_apply(api, origins, call);
	if (call->begun_ns > 0)
		ary_timing_add_field(api, call);
}

/* Adds the headers that every response has. If memory runs out, the response becomes a short 503,
 * which gets these headers too if they fit. */
static void finish_fields(struct ary_api *api, struct ary_call *call)
{
	ary_response_handle_oom(&call->response);
	add_common_fields(api, call);
	if (call->response.incomplete) {
		ary_response_handle_oom(&call->response);
		add_common_fields(api, call);
		ary_response_handle_oom(&call->response);
	}
}

/* Finalizes the response to CALL. A cached response already has the common headers. */
static void complete(struct ary_api *api, struct ary_call *call)
{
	/* A proxy or a command is no EventSource, and needs the 503 to try another address. */
	if (call->response.status == 503 &&
	    !ary_call_has_any(call,
			      ARY_FIELD_BIT(ARY_FIELD_ARYAVARTH_PASSES) | ARY_IDENTITY_FIELDS))
		ary_changes_replace_503(call);
	if (!call->response.is_cached)
		finish_fields(api, call);
	if (ary_api_phase(api) == ARY_PHASE_DRAINING || call->is_over_limit)
		call->response.close = true;
}

/* Finalizes the response to CALL if STEP is RESPOND or HIJACK. Returns STEP. */
static enum ary_step complete_if_final(struct ary_api *api, struct ary_call *call,
				       enum ary_step step)
{
	if (step == ARY_STEP_RESPOND || step == ARY_STEP_HIJACK)
		complete(api, call);
	return step;
}

enum ary_step ary_api_admit(struct ary_api *api, struct ary_call *call)
{
	enter(api, call);
	return complete_if_final(api, call, admit(api, call));
}

/* Refuses a body with 503, because the memory budget for all requests, or that for long bodies, is
 * used up. */
static void refuse_bytes(struct ary_api *api, struct ary_call *call)
{
	bool is_long = call->chunk_bytes > 0 &&
		       !ary_budget_fits(&api->long_body_bytes, call->chunk_bytes);
	const struct ary_budget *budget = is_long ? &api->long_body_bytes : &api->flight_bytes;

	(void)ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_BYTES,
				  "%llu of %llu bytes%s are in use",
				  (unsigned long long)ary_budget_used(budget),
				  (unsigned long long)budget->max,
				  is_long ? " for long bodies" : "");
}

void ary_api_refuse_body(struct ary_api *api, struct ary_call *call, enum ary_status status)
{
	enter(api, call);
	if (status == ARY_TOO_LARGE && call->body_bytes_max == 0)
		(void)refuse_any_body(call);
	else if (status == ARY_TOO_LARGE)
		(void)ary_problem_respond(call,
					  call->action->take != NULL ? ARY_PROBLEM_BATCH_TOO_LARGE
								     : ARY_PROBLEM_VALUE_TOO_LARGE,
					  "the body has more than %llu bytes",
					  (unsigned long long)call->body_bytes_max);
	else if (status == ARY_BUSY)
		refuse_bytes(api, call);
	else
		(void)ary_problem_respond_status(call, status, NULL);
	complete(api, call);
}

void ary_api_abort_body(struct ary_api *api, struct ary_call *call)
{
	if (ary_api_phase(api) == ARY_PHASE_DRAINING)
		(void)ary_problem_respond(call, ARY_PROBLEM_SHUTTING_DOWN,
					  "the lines received so far are applied");
	else
		(void)ary_problem_respond(call, ARY_PROBLEM_BAD_REQUEST,
					  "the body broke off, or no line came in time; the lines "
					  "received so far are applied");
	call->response.close = true;
	complete(api, call);
}

void ary_api_refuse_watcher(struct ary_api *api, struct ary_call *call)
{
	(void)ary_problem_respond_status(call, ARY_BUSY, NULL);
	complete(api, call);
}

enum ary_step ary_api_begin_chunk(struct ary_api *api, struct ary_call *call)
{
	return complete_if_final(api, call, call->action->begin_chunk(api, call));
}

enum ary_step ary_api_take(struct ary_api *api, struct ary_call *call, struct ary_bytes *data)
{
	enum ary_step step = ary_access_recheck(api, call);

	if (step == ARY_STEP_GO_ON)
		step = call->action->take(api, call, data);
	return complete_if_final(api, call, step);
}

enum ary_step ary_api_finish_chunk(struct ary_api *api, struct ary_call *call)
{
	if (call->is_streamed)
		return ARY_STEP_GO_ON;
	return complete_if_final(api, call, call->action->finish_chunk(call));
}

static enum ary_step run_action(struct ary_api *api, struct ary_call *call)
{
	ary_consistency_note_seq(api, call);
	return call->action->begin(api, call);
}

enum ary_step ary_api_begin(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_access_recheck(api, call);

	if (step == ARY_STEP_GO_ON)
		step = ary_consistency_check(api, call);
	if (step == ARY_STEP_GO_ON)
		step = run_action(api, call);
	return complete_if_final(api, call, step);
}

void ary_api_launch(struct ary_api *api, struct ary_call *call)
{
	if (call->awaits_read_index)
		ary_consistency_launch(api, call);
	else if (ary_cold_read_is_deferred(call))
		ary_cold_read_launch(api, call);
	else
		call->action->launch(api, call);
}

enum ary_step ary_api_finish(struct ary_api *api, struct ary_call *call)
{
	if (call->awaits_read_index) {
		enum ary_step step = ary_consistency_finish(api, call);

		if (step == ARY_STEP_GO_ON && !call->is_second_read_index)
			step = run_action(api, call);
		if (step != ARY_STEP_GO_ON)
			return complete_if_final(api, call, step);
	}
	if (ary_cold_read_is_deferred(call)) {
		ary_cold_read_finish(api, call);
	} else {
		ary_consistency_note_seq(api, call);
		call->action->finish(api, call);
	}
	if (call->response.status == 0)
		return ARY_STEP_PARK;
	complete(api, call);
	return ARY_STEP_RESPOND;
}

void ary_api_refuse(struct ary_api *api, struct ary_call *call, unsigned status, const char *slug,
		    const char *detail)
{
	enum ary_problem_kind kind = ARY_PROBLEM_BAD_REQUEST;
	bool known = ary_problem_find(ary_bytes_of(slug), &kind);

	ARY_CHECK(known && ary_problem(kind)->status == status);
	enter(api, call);
	(void)ary_problem_respond(call, kind, "%s", detail);
	call->response.close = true;
	complete(api, call);
}
