/* SPDX-License-Identifier: MIT */
#include "api/history/query.h"

#include "api/auth/authorize.h"
#include "api/auth/tokens.h"
#include "api/history/point_in_time.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/uri.h"
#include "api/proxy/placement.h"
#include "api/rate/subjects.h"

bool ary_history_request_is_abandoned(const struct ary_history_request *request)
{
	return ary_call_is_abandoned(request->call,
				     ary_monotonic_ms(request->env) - request->launched_ms);
}

/* The abandon check of a query. Also yields to the queued queries. */
static bool is_abandoned(void *context)
{
	const struct ary_history_request *request = context;

	ary_history_worker_yield(request->store);
	return ary_history_request_is_abandoned(request);
}

/* Runs the request's `find` on the history thread, and wakes the call. If ERR is set, the history
 * thread has refused the query: this then only wakes the call, and may run on any thread. */
static void run_query(struct ary_history_query *query, const atomic_bool *stopped,
		      const struct ary_error *err)
{
	struct ary_history_request *request = (struct ary_history_request *)(void *)query;
	struct ary_history *history = NULL;
	enum ary_status status = err->status;

	request->err = *err;
	if (status == ARY_OK && is_abandoned(request))
		status = ary_fail(&request->err, ARY_BUSY, "the client has disconnected");
	if (status == ARY_OK)
		status = ary_history_open(request->store, stopped, &history, &request->err);
	if (status == ARY_OK) {
		ary_history_set_abandon_check(history, is_abandoned, request);
		status = request->find(request, history, &request->err);
		ary_history_set_abandon_check(history, NULL, NULL);
		request->since = ary_history_since(history);
	}
	request->err.status = status;
	ary_history_close(history);
	if (request->on_end != NULL)
		request->on_end(request);
	else
		request->call->wake(request->call);
}

void ary_history_request_launch(struct ary_api *api, struct ary_call *call)
{
	struct ary_history_request *request = call->work;

	request->query.answer = run_query;
	request->query.caller = call->usage.subject != NULL ? call->usage.subject->id : 0;
	request->call = call;
	request->env = api->options.env;
	request->launched_ms = ary_monotonic_ms(request->env);
	request->store = ary_api_store(api);
	ary_history_worker_submit(request->store, &request->query);
}

static void refuse_forgotten(const struct ary_api *api, struct ary_call *call)
{
	const struct ary_history_request *request = call->work;
	struct ary_error detail;

	(void)ary_fail(&detail, ARY_FORGOTTEN, "%s%s", request->err.text,
		       api->cluster != NULL ? "; another node may have that history" : "");
	(void)ary_problem_respond_history(call, request->since.time_ms, detail.text);
}

bool ary_history_request_succeeded(struct ary_api *api, struct ary_call *call)
{
	const struct ary_history_request *request = call->work;

	/* The caller's token may have been revoked while the query ran. */
	if (ary_access_recheck(api, call) != ARY_STEP_GO_ON)
		return false;
	if (request->err.status == ARY_OK)
		return true;
	if (request->err.status == ARY_FORGOTTEN)
		refuse_forgotten(api, call);
	else if (request->err.status == ARY_INVALID)
		(void)ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER, "%s",
					  request->err.text);
	else
		(void)ary_problem_respond_status(call, request->err.status, &request->err);
	return false;
}

bool ary_history_request_keeps_grant(struct ary_call *call, struct ary_grant *grant)
{
	struct ary_error err;

	if (!ary_grant_is_revoked(grant))
		return true;
	(void)ary_fail(&err, ARY_BUSY, "the permissions of the caller have just changed");
	(void)ary_problem_respond_status(call, ARY_BUSY, &err);
	return false;
}

enum ary_step ary_history_request_route(struct ary_api *api, struct ary_call *call)
{
	struct ary_buf storage = {0};
	struct ary_bytes prefix = {NULL, 0};
	enum ary_step step = ary_query_text(call, "prefix", &storage, &prefix);

	if (step == ARY_STEP_GO_ON)
		step = ary_placement_route_prefix(api, call, prefix);
	ary_buf_release(&storage);
	return step;
}

enum ary_step ary_history_request_read_include(struct ary_call *call, bool *with_values_out)
{
	struct ary_buf storage = {0};
	struct ary_bytes text = {NULL, 0};
	enum ary_step step = ary_query_text(call, "include", &storage, &text);

	*with_values_out = ary_bytes_equal(text, ary_bytes_of("value"));
	if (step == ARY_STEP_GO_ON && text.size > 0 && !*with_values_out)
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "include must be value");
	ary_buf_release(&storage);
	return step;
}

enum ary_step ary_history_request_read_time(struct ary_api *api, struct ary_call *call,
					    const char *name, struct ary_point_in_time *out)
{
	struct ary_buf storage = {0};
	struct ary_bytes text = {NULL, 0};
	struct ary_error err;
	enum ary_step step = ary_query_text(call, name, &storage, &text);

	if (step == ARY_STEP_GO_ON &&
	    ary_point_in_time_parse(text, ary_wall_ms(api->options.env), out, &err) != ARY_OK)
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER, "%s %s", name,
					   err.text);
	ary_buf_release(&storage);
	return step;
}
