/* SPDX-License-Identifier: MIT */
#include "api/proxy/proxy.h"

#include <string.h>

#include "api/auth/authorize.h"
#include "api/auth/proxy_access.h"
#include "api/message/context.h"
#include "api/message/negotiate.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/trace.h"
#include "api/message/uri.h"
#include "api/proxy/identity.h"
#include "api/proxy/proxy_headers.h"
#include "base/diag.h"
#include "base/number.h"
#include "store/core/upload.h"
#include "store/update/update.h"

enum {
	/* How often a request may be proxied. The limit ends loops: while a key migrates, two
	 * shards may each take the other for its owner. */
	HOPS_MAX = 4,
	TIMEOUT_MS = 5000,
	/* A longer timeout, because the owning shard sends nothing while it deletes a prefix. */
	DELETE_TIMEOUT_MS = 60000,
	FIELDS_BYTES = 512, /* enough for the headers of most requests */
};

/* Request headers that are not forwarded: they describe one connection, or this server handles them
 * itself. */
static const uint64_t own_fields =
	ARY_FIELD_BIT(ARY_FIELD_HOST) | ARY_FIELD_BIT(ARY_FIELD_CONTENT_LENGTH) |
	ARY_FIELD_BIT(ARY_FIELD_TRANSFER_ENCODING) | ARY_FIELD_BIT(ARY_FIELD_EXPECT) |
	ARY_FIELD_BIT(ARY_FIELD_ORIGIN) | ARY_FIELD_BIT(ARY_FIELD_SEC_FETCH_SITE) |
	ARY_FIELD_BIT(ARY_FIELD_ACCESS_CONTROL_REQUEST_HEADERS) |
	ARY_FIELD_BIT(ARY_FIELD_ACCESS_CONTROL_REQUEST_METHOD) |
	ARY_FIELD_BIT(ARY_FIELD_ARYAVARTH_PASSES) | ARY_FIELD_BIT(ARY_FIELD_X_REQUEST_ID) |
	ARY_FIELD_BIT(ARY_FIELD_X_FORWARDED_PREFIX) |
	ARY_FIELD_BIT(ARY_FIELD_ARYAVARTH_PERMISSIONS) | ARY_IDENTITY_FIELDS;

void ary_api_set_upstream(struct ary_api *api, struct ary_upstream *upstream)
{
	api->upstream = upstream;
}

/* ---- The upstream request ---- */

static void destroy(void *context)
{
	struct ary_upstream_request *outgoing = context;

	outgoing->upstream->destroy(outgoing);
}

/* Appends TEXT and a terminating NUL. */
static bool append_text(struct ary_buf *out, struct ary_bytes text)
{
	return ary_buf_append(out, text) && ary_buf_append_nul(out);
}

static bool append_field(struct ary_buf *out, struct ary_bytes name, struct ary_bytes value)
{
	/* libcurl wants a semicolon for a header without a value. */
	return ary_buf_append(out, name) &&
	       ary_buf_append(out, ary_bytes_of(value.size > 0 ? ": " : ";")) &&
	       append_text(out, value);
}

/* How often CALL has been proxied already. A malformed count is taken as the hop limit. */
static uint64_t hops_of(const struct ary_call *call)
{
	const struct ary_bytes *field = ary_call_field(call, ARY_FIELD_ARYAVARTH_PASSES);
	uint64_t hops = 0;

	return field == NULL || ary_parse_u64(*field, &hops) ? hops : HOPS_MAX;
}

bool ary_proxy_request_fields(struct ary_call *call, uint64_t skipped, struct ary_buf *out)
{
	uint8_t hops[ARY_U64_DIGITS_MAX];
	size_t size;
	bool fits = ary_buf_reserve(out, FIELDS_BYTES) &&
		    append_field(out, ary_bytes_of("X-Request-Id"), ary_request_id(call));

	for (size_t i = 0; i < call->request.field_count && fits; i++) {
		const struct ary_field *field = &call->request.fields[i];

		if (((own_fields | skipped) & ARY_FIELD_BIT(field->id)) == 0 &&
		    !ary_proxy_headers_is_hop(call, field))
			fits = append_field(out, field->name, field->value);
	}
	/* The empty Expect header at the end keeps libcurl from waiting for 100 Continue before a
	 * long body. */
	size = ary_format_u64(hops_of(call) + 1, hops);
	return fits && ary_proxy_access_append(call, out) &&
	       append_field(out, ary_bytes_of("Aryavarth-Passes"),
			    (struct ary_bytes){hops, size}) &&
	       append_text(out, ary_bytes_of("Expect:"));
}

/* Returns the path of URL, a shard's base URL, without a slash at either end. */
static struct ary_bytes path_of(struct ary_bytes url)
{
	(void)ary_bytes_cut(url, '/', &url);
	(void)ary_bytes_cut(url, '/', &url);
	(void)ary_bytes_cut(url, '/', &url);
	return url;
}

bool ary_proxy_address(struct ary_upstream_request *outgoing, const struct ary_placement *placement,
		       struct ary_bytes target)
{
	struct ary_bytes path = path_of(placement->at);

	outgoing->is_last = true;
	outgoing->timeout_ms = TIMEOUT_MS;
	return append_text(&outgoing->url, placement->at) &&
	       ary_buf_reserve(&outgoing->target, path.size + target.size + 2) &&
	       ary_buf_append(&outgoing->target, ary_bytes_of(path.size > 0 ? "/" : "")) &&
	       ary_buf_append(&outgoing->target, path) && append_text(&outgoing->target, target);
}

/* Returns the request target of CALL without scheme and host. */
static struct ary_bytes target_of(const struct ary_call *call)
{
	struct ary_bytes raw = call->request.target;
	struct ary_target target;

	/* ary_api_admit has already split the same target, so this cannot fail. */
	if (raw.data[0] == '/' || ary_target_split(raw, &target) != ARY_OK)
		return raw;
	return ary_bytes_skip(raw, (size_t)(target.path.data - raw.data));
}

/* Sets the URL of OUTGOING: the request target of CALL, on the shard that PLACEMENT names. If the
 * caller may access only some of the requested keys, inserts ARY_PROXY_LIMITED into the query
 * (api/auth/proxy_access.h). */
static bool address(const struct ary_call *call, const struct ary_placement *placement,
		    struct ary_upstream_request *outgoing)
{
	struct ary_buf target = {0};
	struct ary_bytes query;
	bool fits;

	if (!ary_proxy_access_is_limited(call))
		return ary_proxy_address(outgoing, placement, target_of(call));
	fits = ary_buf_append(&target, ary_bytes_cut(target_of(call), '?', &query)) &&
	       ary_buf_append(&target, ary_bytes_of("?" ARY_PROXY_LIMITED)) &&
	       ary_buf_append(&target, call->query) &&
	       ary_proxy_address(outgoing, placement, ary_buf_view(&target));
	ary_buf_release(&target);
	return fits;
}

/* Whether the path of CALL has a `.` or `..` segment. A gateway in front of the owning shard could
 * normalize such a path into that of another key. */
static bool has_dot_segment(const struct ary_call *call)
{
	struct ary_bytes query;

	return ary_path_has_dot_segment(call->path.size > 0
						? ary_buf_view(&call->path)
						: ary_bytes_cut(target_of(call), '?', &query));
}

/* Fills the headers of OUTGOING from CALL, without the client's headers in the mask SKIPPED
 * (ary_proxy_request_fields). Returns false if out of memory.
 *
 * If the owning shard's URL has a path, also sends that path as X-Forwarded-Prefix. So the paths in
 * the reply always begin with it, whether or not a gateway in front of that shard sets the header
 * too. */
static bool append_fields(struct ary_call *call, uint64_t skipped,
			  struct ary_upstream_request *outgoing)
{
	struct ary_bytes path = path_of(ary_bytes_of((const char *)outgoing->url.data));
	struct ary_buf *out = &outgoing->fields;

	if (path.size > 0 &&
	    !(ary_buf_append(out, ary_bytes_of("X-Forwarded-Prefix: /")) && append_text(out, path)))
		return false;
	return ary_proxy_request_fields(call, skipped, out);
}

static bool is_read(const struct ary_call *call)
{
	return call->method == ARY_GET || call->method == ARY_HEAD;
}

/* Whether CALL is an increment or a patch. */
static bool is_update(const struct ary_call *call)
{
	return call->route->has_key && (call->method == ARY_POST || call->method == ARY_PATCH);
}

static void set_timeouts(const struct ary_call *call, struct ary_upstream_request *outgoing)
{
	uint64_t wait_ms = ary_call_has(call, ARY_FIELD_PREFER) ? ary_prefer_wait_ms(call) : 0;
	bool removes_many = call->method == ARY_DELETE && !call->route->has_key;

	outgoing->timeout_ms = removes_many ? DELETE_TIMEOUT_MS : TIMEOUT_MS + wait_ms;
	/* The owning shard may retry an update for a while, and then knows its outcome. */
	outgoing->timeout_ms += is_update(call) ? ARY_UPDATE_CONFLICT_MS : 0;
	outgoing->is_endless = is_read(call) && (wait_ms > 0 || ary_route_is_changes(call));
	outgoing->client_fd = is_read(call) && wait_ms > 0 ? call->client_fd : 0;
}

/* Builds the upstream request that proxies CALL to the shard of PLACEMENT, and stores it in
 * call->work. */
static enum ary_step compose(struct ary_api *api, struct ary_call *call,
			     const struct ary_placement *placement)
{
	const struct ary_request *request = &call->request;
	struct ary_upstream_request *outgoing;

	if (hops_of(call) >= HOPS_MAX)
		return ary_problem_respond(call, ARY_PROBLEM_KEY_MOVING,
					   "the request was proxied %d times", HOPS_MAX);
	if (has_dot_segment(call))
		return ary_problem_respond(call, ARY_PROBLEM_DOT_SEGMENT,
					   "the key has a part that is '.' or '..'");
	outgoing = api->upstream->create(api->upstream);
	if (outgoing == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	call->work = outgoing;
	call->free_work = destroy;
	if (!address(call, placement, outgoing) || !append_fields(call, 0, outgoing))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	outgoing->method = call->method;
	/* A read may come with an empty chunked body. Do not forward it, because libcurl could not
	 * retry a request that has a body. */
	outgoing->has_body = call->action->takes_body &&
			     (request->has_body || call->method != ARY_DELETE);
	outgoing->body_bytes = request->has_length ? request->length : ARY_LENGTH_UNKNOWN;
	outgoing->is_last = false;
	set_timeouts(call, outgoing);
	return ARY_STEP_GO_ON;
}

/* ---- Routing by placement ---- */

static const struct ary_action proxy_action;

enum ary_step ary_proxy_to(struct ary_api *api, struct ary_call *call,
			   const struct ary_placement *placement)
{
	enum ary_step step;

	if (placement->state == ARY_PLACEMENT_HERE)
		return ARY_STEP_GO_ON;
	if (placement->state == ARY_PLACEMENT_UNKNOWN)
		return ary_problem_respond(call, ARY_PROBLEM_PLACEMENT_UNKNOWN, "%s", "");
	step = compose(api, call, placement);
	if (step != ARY_STEP_GO_ON)
		return step;
	call->proxied_action = call->action;
	call->action = &proxy_action;
	call->chunk_bytes = ARY_CHUNK_PARTS * ary_upload_part_bytes(ary_api_store(api));
	return ARY_STEP_GO_ON;
}

enum ary_step ary_proxy_key(struct ary_api *api, struct ary_call *call)
{
	struct ary_placements *placements;
	enum ary_step step;

	if (call->route == NULL || !call->route->needs_store || call->method == ARY_OPTIONS)
		return ARY_STEP_GO_ON;
	if (!ary_placements_exist(ary_api_store(api)))
		return !ary_call_has(call, ARY_FIELD_ARYAVARTH_PASSES)
			       ? ARY_STEP_GO_ON
			       : ary_problem_respond(
					 call, ARY_PROBLEM_PLACEMENT_UNKNOWN,
					 "another shard proxied this request, but this store has "
					 "no placement map; was its disk lost?");
	if (call->key.size == 0)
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

enum ary_step ary_proxy_refuse_cross_shard(struct ary_call *call,
					   const struct ary_placements *placements,
					   struct ary_bytes prefix)
{
	struct ary_buf text = {0};
	const struct ary_placement *placement;
	enum ary_step step;
	bool fits = true;

	for (size_t i = 0; fits && (placement = ary_placements_at(placements, i)) != NULL; i++)
		if (placement->at.size > 0 &&
		    (ary_bytes_start_with(placement->prefix, prefix) ||
		     placement == ary_placements_find(placements, prefix)))
			fits = ary_buf_printf(
				&text, "%s%.*s is owned by %.*s", text.size > 0 ? ", " : "",
				(int)name_of(placement).size, (const char *)name_of(placement).data,
				(int)placement->at.size, (const char *)placement->at.data);
	fits = fits && ary_buf_append_nul(&text);
	step = fits ? ary_problem_respond_text(call, ARY_PROBLEM_CROSS_SHARD,
					       (const char *)text.data)
		    : ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	ary_buf_release(&text);
	return step;
}

enum ary_step ary_proxy_prefix(struct ary_api *api, struct ary_call *call, struct ary_bytes prefix)
{
	struct ary_placements *placements = ary_placements_hold(ary_api_store(api));
	enum ary_step step = ARY_STEP_GO_ON;

	if (ary_placements_have_one_owner(placements, prefix))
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

/* ---- The reply ---- */

struct ary_bytes ary_proxy_reply_field(const struct ary_upstream_request *outgoing,
				       const char *name)
{
	struct ary_bytes head = ary_buf_view(&outgoing->head), value;

	while (head.size > 0)
		if (ary_bytes_are_caseless(
			    ary_bytes_cut(ary_bytes_cut(head, '\0', &head), ':', &value), name))
			return ary_bytes_trim(value);
	return head;
}

/* Makes the upstream client fetch more of the reply's body; see struct ary_body_source. */
static void prepare(void *context, void (*wake)(void *wake_context), void *wake_context)
{
	struct ary_upstream_request *outgoing = context;

	outgoing->body.size = 0;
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
			ary_diag_failure(ARY_DIAG_WARN, "reply_cut_off", &outgoing->error);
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
	if (is_read(call) && call->proxied_action->scope == ARY_SCOPE_FILTERED)
		outgoing->grant = call->grant;
	response->source = (struct ary_body_source){.next = take_part,
						    .destroy = destroy,
						    .context = outgoing,
						    .prepare = prepare};
	call->work = NULL;
}

/* Whether the owning shard has refused the query parameter `limited` (ARY_PROXY_LIMITED), and so
 * cannot filter by permissions. Any unknown-parameter error must be about `limited`, because this
 * shard has validated all other parameters. */
static bool has_refused_limit(const struct ary_call *call,
			      const struct ary_upstream_request *outgoing)
{
	static const char type[] = "/problems/unknown-parameter";

	return outgoing->status == 400 && outgoing->body.size > 0 &&
	       memmem(outgoing->body.data, outgoing->body.size, type, strlen(type)) != NULL &&
	       ary_proxy_access_is_limited(call);
}

static void respond(struct ary_call *call, struct ary_upstream_request *outgoing)
{
	struct ary_response *response = &call->response;
	uint64_t length = ARY_LENGTH_UNKNOWN;
	struct ary_error err = outgoing->error;
	const char *url = (const char *)outgoing->url.data;

	ary_response_release(response);
	if (has_refused_limit(call, outgoing))
		(void)ary_fail(&err, ARY_IO,
			       "%s cannot limit a request to the prefixes of a token; upgrade it",
			       url);
	else if (outgoing->status == 405 && is_update(call))
		(void)ary_fail(&err, ARY_IO, "%s lacks increments and patches; upgrade it", url);
	/* The owning shard has replied, so it may have carried out the request. If that is a write,
	 * a failure from here on must be reported as UNCERTAIN. */
	if (err.status == ARY_OK &&
	    !ary_proxy_headers_copy(call, outgoing, path_of(ary_bytes_of(url)), &length))
		(void)ary_fail(&err, is_read(call) ? ARY_IO : ARY_UNCERTAIN,
			       "%s: the response has status %u, but too many headers", url,
			       outgoing->status);
	if (err.status == ARY_IO) {
		(void)ary_problem_respond(call, ARY_PROBLEM_SHARD_UNREACHABLE, "%s", err.text);
	} else if (err.status != ARY_OK) {
		(void)ary_problem_respond_status(call, err.status, &err);
	} else {
		call->is_proxied = true;
		response->status = outgoing->status;
		set_body(call, outgoing, length);
	}
}

/* ---- The proxy action ---- */

static enum ary_step begin_chunk(struct ary_api *api, struct ary_call *call)
{
	struct ary_upstream_request *outgoing = call->work;

	(void)api;
	outgoing->chunk = ary_buf_view(&call->body);
	return ARY_STEP_PARK;
}

static enum ary_step finish_chunk(struct ary_call *call)
{
	struct ary_upstream_request *outgoing = call->work;

	if (outgoing->is_done) {
		respond(call, outgoing);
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
	return begin_chunk(api, call);
}

static void launch(struct ary_api *api, struct ary_call *call)
{
	struct ary_upstream_request *outgoing = call->work;

	(void)api;
	outgoing->wake = ary_call_wake;
	outgoing->wake_context = call;
	outgoing->upstream->submit(outgoing);
}

/* Prepares to send a proxied long poll again, this time without `Prefer: wait`, because its client
 * has closed its side of the connection. Such a half-closed client may still read the reply. So it
 * gets the current state at once, as it would for a key of this shard. */
static void retry_without_wait(struct ary_call *call)
{
	struct ary_upstream_request *before = call->work;
	struct ary_upstream_request *outgoing = before->upstream->create(before->upstream);

	if (outgoing == NULL) {
		(void)ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
		return;
	}
	call->work = outgoing;
	outgoing->method = call->method;
	outgoing->timeout_ms = TIMEOUT_MS;
	outgoing->is_endless = true;
	outgoing->is_last = true;
	if (!ary_buf_append(&outgoing->url, ary_buf_view(&before->url)) ||
	    !ary_buf_append(&outgoing->target, ary_buf_view(&before->target)) ||
	    !append_fields(call, ARY_FIELD_BIT(ARY_FIELD_PREFER), outgoing))
		(void)ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	destroy(before);
}

/* Whether the caller may still get the reply to its proxied read. Its grant may have been revoked
 * while the request was under way. On false, CALL has an error response. */
static bool may_read(struct ary_api *api, struct ary_call *call)
{
	struct ary_error err;

	if (!ary_grant_is_revoked(call->grant))
		return true;
	if (ary_access_recheck(api, call) != ARY_STEP_GO_ON)
		return false;
	if (call->proxied_action->scope != ARY_SCOPE_FILTERED)
		return true;
	(void)ary_fail(&err, ARY_BUSY, "the permissions of the caller have just changed");
	(void)ary_problem_respond_status(call, ARY_BUSY, &err);
	return false;
}

static void finish(struct ary_api *api, struct ary_call *call)
{
	struct ary_upstream_request *outgoing = call->work;

	if (is_read(call) && !may_read(api, call))
		return;
	if (outgoing->error.status == ARY_CANCELLED)
		retry_without_wait(call);
	else
		respond(call, outgoing);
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
