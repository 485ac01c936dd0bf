/* SPDX-License-Identifier: MIT */
#include "api/proxy/relay.h"

#include <string.h>

#include "api/auth/proxy_access.h"
#include "api/auth/tokens.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/compose.h"
#include "api/proxy/failover.h"
#include "api/proxy/proxy_headers.h"
#include "api/quota/proxy_limits.h"
#include "api/reply/released.h"
#include "base/diag.h"

struct ary_bytes ary_proxy_reply_field(const struct ary_upstream_request *outgoing,
				       const char *name)
{
	return ary_proxy_headers_find(&outgoing->head, name);
}

/* Makes the upstream client fetch more of the reply's body; see struct ary_body_source. */
static void prepare(void *context, void (*wake)(void *wake_context), void *wake_context)
{
	struct ary_upstream_request *outgoing = context;

	outgoing->body.size = 0;
	outgoing->chunk = (struct ary_bytes){NULL, 0}; /* the request's body is freed by now */
	outgoing->wake = wake;
	outgoing->wake_context = wake_context;
	if (outgoing->is_done)
		wake(wake_context);
	else
		outgoing->upstream->submit(outgoing);
}

static bool take_part(void *context, struct ary_buf *out, bool *is_end_out)
{
	struct ary_upstream_request *outgoing = context;
	struct ary_buf before = *out;

	if (ary_grant_is_revoked(outgoing->grant))
		return false;
	if (outgoing->error.status != ARY_OK) {
		if (outgoing->error.status != ARY_CANCELLED)
			ary_diag_cut_off(ARY_DIAG_WARN, "reply_cut_off", &outgoing->error);
		return false;
	}
	*out = outgoing->body;
	outgoing->body = before;
	*is_end_out = outgoing->is_done;
	return true;
}

/* Moves the body of the other shard's reply from OUTGOING into the response to CALL. If only a part
 * has arrived, the rest is streamed. LENGTH is the reply's Content-Length, or
 * ARY_LENGTH_UNKNOWN. */
static void set_body(struct ary_call *call, struct ary_upstream_request *outgoing, uint64_t length)
{
	struct ary_response *response = &call->response;
	bool has_length = length != ARY_LENGTH_UNKNOWN;

	response->owned = outgoing->body;
	response->body = ary_buf_view(&response->owned);
	outgoing->body = (struct ary_buf){0};
	if (outgoing->is_done && call->method != ARY_HEAD && response->status != 304)
		return;
	response->body.size = has_length ? (size_t)length : ARY_BODY_SIZE_UNKNOWN;
	if (outgoing->is_done) {
		/* For a reply without Content-Length, libmicrohttpd sends the last chunk of a
		 * chunked body, even to a HEAD. The client expects no body, so close the
		 * connection. */
		response->close = !has_length;
		return;
	}
	/* Setting `client_fd` cancels the upstream request when the client closes its sending side.
	 * Do so only for an endless change feed. Other replies end by themselves, and a half-closed
	 * client may still read them. */
	if (!ary_route_is_changes(call))
		outgoing->client_fd = 0;
	else if (call->changes.follows)
		outgoing->client_fd = call->client_fd;
	if (ary_call_is_read(call) && call->proxied_action->scope == ARY_SCOPE_FILTERED)
		outgoing->grant = call->grant;
	response->source = (struct ary_body_source){.next = take_part,
						    .destroy = ary_compose_destroy,
						    .context = outgoing,
						    .prepare = prepare};
	call->work = NULL;
}

/* Fails ERR if the reply in OUTGOING, a 400, shows that the owning shard is too old for the search,
 * the quota or the permissions of CALL. */
static void explain_bad_request(const struct ary_call *call,
				const struct ary_upstream_request *outgoing, const char *url,
				struct ary_error *err)
{
	struct ary_reply reply = ary_reply_parse(ary_buf_view(&outgoing->body));
	/* An unknown parameter must be `contains` or `limited` (ARY_PROXY_LIMITED), unless this
	 * shard has left another parameter to the owner, which may be a cache. */
	bool lacks_parameter = !call->has_unknown_parameter &&
			       ary_reply_is(&reply, ARY_PROBLEM_UNKNOWN_PARAMETER);

	if (lacks_parameter && ary_query_has(call, "contains"))
		(void)ary_fail(err, ARY_IO, "%s lacks the parameter contains; upgrade it", url);
	else if ((lacks_parameter || ary_released_says(&reply, ARY_RELEASED_NO_QUOTAS)) &&
		 ary_proxy_limits_exist(call))
		(void)ary_fail(err, ARY_IO, "%s lacks quotas; upgrade it", url);
	else if ((lacks_parameter && ary_proxy_access_is_limited(call)) ||
		 ary_released_says(&reply, ARY_RELEASED_NO_QUOTAS)) /* nor does it know ranges */
		(void)ary_fail(err, ARY_IO,
			       "%s cannot limit a request to the prefixes of a token; upgrade it",
			       url);
	ary_reply_release(&reply);
}

void ary_relay_respond(struct ary_call *call, struct ary_upstream_request *outgoing)
{
	struct ary_response *response = &call->response;
	uint64_t length = ARY_LENGTH_UNKNOWN;
	struct ary_error err = outgoing->error;
	const char *url = outgoing->url.size > 0 ? (const char *)outgoing->url.data : "";

	ary_response_release(response);
	if (outgoing->status == 400)
		explain_bad_request(call, outgoing, url, &err);
	else if (outgoing->status == 405 && ary_proxy_is_update(call))
		(void)ary_fail(&err, ARY_IO, "%s lacks increments and patches; upgrade it", url);
	/* The owning shard has replied, so it may have carried out the request. If that is a write,
	 * a failure from here on must be reported as UNCERTAIN. */
	if (err.status == ARY_OK &&
	    !ary_proxy_headers_copy(call, outgoing, ary_proxy_headers_path(ary_bytes_of(url)),
				    &length))
		(void)ary_fail(&err, ary_call_is_read(call) ? ARY_IO : ARY_UNCERTAIN,
			       "%s: the response has status %u, but too many headers", url,
			       outgoing->status);
	if (outgoing->error.status == ARY_IO) {
		const char *detail;
		enum ary_problem_kind kind = ary_failover_explain(outgoing, &detail);

		(void)ary_problem_respond_text(call, kind, detail);
	} else if (err.status == ARY_IO) {
		(void)ary_problem_respond(call, ARY_PROBLEM_SHARD_UNREACHABLE, "%s", err.text);
	} else if (err.status == ARY_CANCELLED) {
		(void)ary_problem_respond(call, ARY_PROBLEM_BAD_REQUEST,
					  "the connection was closed; some lines may be applied");
	} else if (err.status != ARY_OK) {
		(void)ary_problem_respond_status(call, err.status, &err);
	} else {
		call->is_proxied = true;
		response->status = outgoing->status;
		set_body(call, outgoing, length);
	}
}
