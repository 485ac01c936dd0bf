/* SPDX-License-Identifier: MIT */
#include "api/api.h"

#include <stdlib.h>

#include "api/admin/request_stats.h"
#include "api/admin/traffic.h"
#include "api/admission.h"
#include "api/auth/authorize.h"
#include "api/auth/cors.h"
#include "api/auth/jwks_source.h"
#include "api/auth/refusals.h"
#include "api/auth/tokens.h"
#include "api/auth/user_cache.h"
#include "api/changes/feed.h"
#include "api/history/undo.h"
#include "api/keys/cold_read.h"
#include "api/keys/consistency.h"
#include "api/keys/form.h"
#include "api/list/walk.h"
#include "api/message/await_data.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/trace.h"
#include "api/proxy/failover.h"
#include "api/proxy/identity.h"
#include "api/proxy/proxy.h"
#include "api/rate/rate.h"
#include "api/rate/shed.h"
#include "api/rate/subjects.h"
#include "api/rate/throttle.h"
#include "api/routes.h"
#include "base/alloc.h"
#include "base/check.h"
#include "store/import/importer.h"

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
	atomic_init(&api->has_data, !options->awaits_data);
	ary_budget_init(&api->flight_bytes, options->flight_bytes_max);
	ary_budget_init(&api->long_body_bytes, options->flight_bytes_max / 2);
	ary_budget_follow(&api->flight_bytes, ARY_MEMORY_BODIES);
	ary_budget_follow(&api->long_body_bytes, ARY_MEMORY_LONG_BODIES);
	ary_budget_init(&api->delete_bytes, ARY_IMPORTER_BASE_BYTES);
	ary_budget_follow(&api->delete_bytes, ARY_MEMORY_IMPORT);
	ary_budget_init(&api->watchers, options->watchers_max);
	api->rate = ary_rate_create(options->env);
	api->shed = ary_shed_create();
	api->refusals = ary_refusals_create();
	ary_request_ids_init(&api->request_ids, options->env);
	ary_compressor_init(&api->compressor, options->gzip_bytes_min);
	api->started_ms = ary_wall_ms(options->env);
	api->started_monotonic_ms = ary_monotonic_ms(options->env);
	ary_mutex_init(&api->tokens_lock);
	return api;
}

bool ary_api_is_inner(const struct ary_api *api)
{
	return api->options.is_inner;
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
	ary_traffic_destroy(api);
	ary_failover_destroy(api->failover);
	ary_rate_destroy(api->rate);
	ary_shed_destroy(api->shed);
	ary_refusals_destroy(api->refusals);
	ary_tokens_destroy(api->tokens);
	ary_mutex_release(&api->tokens_lock);
	free(api);
}

void ary_api_release_call(struct ary_call *call)
{
	ary_buf_release(&call->body);
	ary_buf_release(&call->path);
	ary_buf_release(&call->key_storage);
	ary_buf_release(&call->put.meta);
	ary_buf_release(&call->put.marked_meta);
	ary_buf_release(&call->put.copies);
	if (call->work != NULL)
		call->free_work(call->work);
	if (call->usage.subject != NULL)
		ary_rate_release(&call->usage);
	ary_call_keep_spares(call);
	ary_response_release(&call->response);
	ary_form_destroy(call->put.form);
	free(call->match_seqs);
	free(call->retry.fence);
	ary_grant_unref(call->grant);
	ary_grant_unref(call->proxied_grant);
	if (call->awaited_keys != NULL)
		ary_jwks_source_unref(call->awaited_keys);
	for (size_t i = 0; i < call->proxy_grant_count; i++)
		ary_grant_unref(call->proxy_grants[i]);
	ary_buf_release(&call->quota);
	if (call->cold.has_slot)
		ary_cold_read_release(call);
}

/* ---- The steps of a request ---- */

/* Records the method, the headers present, the request id and the start time in CALL. Must run
 * before any response is composed. */
static void enter(struct ary_api *api, struct ary_call *call)
{
	call->method = ary_method_parse(call->request.method);
	call->usage.api = api;
	call->is_inner = api->options.is_inner;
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
	if (ary_call_is_read(call))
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
	if (call->usage.subject != NULL)
		ary_rate_take_response(call);
	/* A proxy or a command is not an EventSource, and needs the status to know what to do
	 * next. */
	if ((call->response.status == 503 || call->response.status == 429) &&
	    !ary_call_has_any(call,
			      ARY_FIELD_BIT(ARY_FIELD_ARYAVARTH_PASSES) | ARY_IDENTITY_FIELDS))
		ary_changes_replace_refusal(call);
	if (!call->response.is_cached)
		finish_fields(api, call);
	if (ary_api_phase(api) == ARY_PHASE_DRAINING || call->is_over_limit ||
	    call->usage.is_excess)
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
	return complete_if_final(api, call, ary_admission_check(api, call));
}

enum ary_step ary_api_finish_admit(struct ary_api *api, struct ary_call *call)
{
	return complete_if_final(api, call, ary_admission_resume(api, call));
}

/* Refuses a body with 503, because the memory budget for all requests, or that for long bodies, is
 * used up. */
static void refuse_bytes(struct ary_api *api, struct ary_call *call)
{
	bool is_long = call->chunk_bytes > 0 && call->request.has_length &&
		       call->request.length > call->chunk_bytes &&
		       !ary_budget_fits(&api->long_body_bytes, call->chunk_bytes);
	const struct ary_budget *budget = is_long ? &api->long_body_bytes : &api->flight_bytes;

	(void)ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_BYTES,
				  "%llu of %llu bytes%s are in use",
				  (unsigned long long)ary_budget_used(budget),
				  (unsigned long long)ary_budget_max(budget),
				  is_long ? " for long bodies" : "");
}

void ary_api_refuse_body(struct ary_api *api, struct ary_call *call, enum ary_status status)
{
	enter(api, call);
	if (status == ARY_TOO_LARGE && call->body_bytes_max == 0)
		(void)ary_admission_refuse_body(call);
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

void ary_api_refuse_waiter(struct ary_api *api, struct ary_call *call)
{
	(void)ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_CONNECTIONS,
				  "too many requests wait for changes");
	call->response.close = true;
	complete(api, call);
}

enum ary_step ary_api_begin_chunk(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_access_recheck(api, call);

	if (step == ARY_STEP_GO_ON)
		step = call->action->begin_chunk(api, call);
	return complete_if_final(api, call, step);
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
	if (ary_shed_applies(call) && ary_shed_check(api, call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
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
	if (call->awaited_keys != NULL)
		ary_jwks_source_await(call->awaited_keys, call);
	else if (call->usage.is_paused)
		ary_throttle_launch(call);
	else if (call->read_index.is_pending)
		ary_consistency_launch(api, call);
	else if (ary_cold_read_is_deferred(call))
		ary_cold_read_launch(api, call);
	else
		call->action->launch(api, call);
}

/* A cold read uses the request's headers, and a pause or a proxied request polls its socket. */
bool ary_api_may_abort(const struct ary_call *call)
{
	if (call->usage.is_paused || ary_cold_read_is_deferred(call) || ary_proxy_is_active(call) ||
	    ary_walk_is_proxied(call))
		return false;
	return !ary_call_is_read(call) || call->action->begin == ary_undo_begin;
}

enum ary_step ary_api_finish(struct ary_api *api, struct ary_call *call)
{
	if (call->read_index.is_pending) {
		enum ary_step step = ary_consistency_finish(api, call);

		/* A follower may have learned only now that a restore has begun. */
		if (step == ARY_STEP_GO_ON && !call->read_index.is_second)
			step = ary_await_data_check(api, call);
		if (step == ARY_STEP_GO_ON && !call->read_index.is_second)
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

void ary_api_set_connections(struct ary_api *api, uint64_t count, uint64_t max)
{
	api->connections = count;
	api->connections_max = max;
}

void ary_api_fit_memory(struct ary_api *api)
{
	ary_subjects_fit_memory(api->rate->subjects);
	ary_mutex_lock(&api->tokens_lock);
	if (api->tokens != NULL && ary_tokens_users(api->tokens) != NULL)
		ary_user_cache_fit_memory(ary_tokens_users(api->tokens));
	ary_mutex_unlock(&api->tokens_lock);
}
