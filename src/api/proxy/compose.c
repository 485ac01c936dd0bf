/* SPDX-License-Identifier: MIT */
#include "api/proxy/compose.h"

#include <inttypes.h>

#include "api/auth/proxy_access.h"
#include "api/message/context.h"
#include "api/message/negotiate.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "api/message/trace.h"
#include "api/message/uri.h"
#include "api/proxy/failover.h"
#include "api/proxy/identity.h"
#include "api/proxy/proxy_headers.h"
#include "api/quota/proxy_limits.h"
#include "base/number.h"
#include "store/placement/placement.h"
#include "store/update/update.h"

enum { FIELDS_BYTES = 512 }; /* enough for the headers of most requests */

/* Request headers that are not forwarded: they describe one connection, or this server handles them
 * itself. */
static const uint64_t own_fields =
	ARY_FIELD_BIT(ARY_FIELD_HOST) | ARY_FIELD_BIT(ARY_FIELD_CONTENT_LENGTH) |
	ARY_FIELD_BIT(ARY_FIELD_TRANSFER_ENCODING) | ARY_FIELD_BIT(ARY_FIELD_EXPECT) |
	ARY_FIELD_BIT(ARY_FIELD_ORIGIN) | ARY_FIELD_BIT(ARY_FIELD_SEC_FETCH_SITE) |
	ARY_FIELD_BIT(ARY_FIELD_ACCESS_CONTROL_REQUEST_HEADERS) |
	ARY_FIELD_BIT(ARY_FIELD_ACCESS_CONTROL_REQUEST_METHOD) |
	ARY_FIELD_BIT(ARY_FIELD_ARYAVARTH_PASSES) | ARY_FIELD_BIT(ARY_FIELD_X_REQUEST_ID) |
	ARY_FIELD_BIT(ARY_FIELD_X_FORWARDED_PREFIX) | ARY_FIELD_BIT(ARY_FIELD_ARYAVARTH_RATE) |
	ARY_FIELD_BIT(ARY_FIELD_ARYAVARTH_PERMISSIONS) | ARY_IDENTITY_FIELDS;

void ary_compose_destroy(void *context)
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

static bool append_permissions(const struct ary_call *call, struct ary_buf *out)
{
	struct ary_buf limits = {0};
	bool fits = ary_proxy_limits_append(call, &limits) &&
		    ary_proxy_access_append(call, ary_buf_view(&limits), out);

	ary_buf_release(&limits);
	return fits;
}

/* See api/rate/rate.h. */
static bool append_rate(const struct ary_rate_usage *usage, struct ary_buf *out)
{
	return usage->owner_rate == 0 ||
	       (ary_buf_printf(out, "Aryavarth-Rate: %" PRIu64 " %" PRIx64, usage->owner_rate,
			       usage->subject_id) &&
		ary_buf_append_nul(out));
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
	size = ary_format_u64(ary_proxy_headers_hops(call) + 1, hops);
	return fits && append_permissions(call, out) && append_rate(&call->usage, out) &&
	       append_field(out, ary_bytes_of("Aryavarth-Passes"), (struct ary_bytes){hops, size});
}

bool ary_proxy_address(struct ary_upstream_request *outgoing, const struct ary_placement *placement,
		       struct ary_bytes target)
{
	outgoing->is_last = true;
	outgoing->timeout_ms = ARY_FAILOVER_TIMEOUT_MS;
	return ary_failover_set_route(outgoing, placement) &&
	       append_text(&outgoing->target, target);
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

/* Sets the destination of OUTGOING: the request target of CALL, on the shard that PLACEMENT names.
 * If the caller may access only some of the requested keys, or has a quota, inserts
 * ARY_PROXY_LIMITED into the query (api/auth/proxy_access.h). */
static bool address(const struct ary_call *call, const struct ary_placement *placement,
		    struct ary_upstream_request *outgoing)
{
	struct ary_buf target = {0};
	struct ary_bytes query;
	bool fits;

	if (!ary_proxy_access_is_limited(call) && !ary_proxy_limits_exist(call))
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

static void set_timeouts(const struct ary_call *call, struct ary_upstream_request *outgoing)
{
	bool may_wait = ary_call_has(call, ARY_FIELD_PREFER) && !call->is_read_post;
	uint64_t wait_ms = may_wait ? ary_prefer_wait_ms(call) : 0;
	bool removes_many = call->method == ARY_DELETE && !call->route->has_key;

	outgoing->timeout_ms = removes_many ? ARY_FAILOVER_DELETE_MS
					    : ARY_FAILOVER_TIMEOUT_MS + wait_ms;
	/* The owning shard may retry an update for a while, and then knows its outcome. */
	outgoing->timeout_ms += ary_proxy_is_update(call) ? ARY_UPDATE_CONFLICT_MS : 0;
	outgoing->is_endless = ary_call_is_read(call) &&
			       (wait_ms > 0 || ary_route_is_changes(call));
	outgoing->client_fd = ary_call_is_read(call) && wait_ms > 0 ? call->client_fd : 0;
	outgoing->grant = outgoing->is_endless ? call->grant : NULL;
}

/* The two shards of a handover route to each other for a moment. But the repair after a restore
 * routes a prefix that no shard has to the restored shard itself, and no retry helps there. */
enum ary_problem_kind ary_proxy_explain_loop(struct ary_api *api,
					     const struct ary_placement *placement,
					     const char **detail_out)
{
	bool is_lost = placement->store != 0 &&
		       placement->store == ary_placements_shard_id(ary_api_store(api));

	*detail_out = is_lost ? "no shard owns the key, because the backup of a restored shard "
				"lacks its prefix; run aryavarth places --repair"
			      : "the request was proxied too often";
	return is_lost ? ARY_PROBLEM_SHARD_UNREACHABLE : ARY_PROBLEM_KEY_MOVING;
}

enum ary_step ary_compose_request(struct ary_api *api, struct ary_call *call,
				  const struct ary_placement *placement)
{
	const struct ary_request *request = &call->request;
	struct ary_upstream_request *outgoing;

	if (ary_proxy_headers_hops(call) >= ARY_PROXY_HOPS_MAX) {
		const char *detail;
		enum ary_problem_kind kind = ary_proxy_explain_loop(api, placement, &detail);

		return ary_problem_respond_text(call, kind, detail);
	}
	if (has_dot_segment(call))
		return ary_problem_respond(call, ARY_PROBLEM_DOT_SEGMENT,
					   "the key has a part that is '.' or '..'");
	outgoing = api->upstream->create(api->upstream);
	if (outgoing == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	call->work = outgoing;
	call->free_work = ary_compose_destroy;
	if (!address(call, placement, outgoing) ||
	    !ary_proxy_request_fields(call, 0, &outgoing->fields))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	outgoing->method = call->method;
	outgoing->is_read_post = call->is_read_post;
	/* A GET may come with an empty chunked body, which is not forwarded. */
	outgoing->has_body = call->action->takes_body &&
			     (request->has_body || call->method != ARY_DELETE);
	outgoing->body_bytes = request->has_length ? request->length : ARY_LENGTH_UNKNOWN;
	outgoing->is_last = false;
	set_timeouts(call, outgoing);
	return ARY_STEP_GO_ON;
}

void ary_compose_without_wait(struct ary_call *call)
{
	struct ary_upstream_request *before = call->work;
	struct ary_upstream_request *outgoing = before->upstream->create(before->upstream);

	if (outgoing == NULL) {
		(void)ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
		return;
	}
	call->work = outgoing;
	outgoing->method = call->method;
	outgoing->timeout_ms = ARY_FAILOVER_TIMEOUT_MS;
	outgoing->is_endless = true;
	outgoing->is_last = true;
	if (!ary_failover_copy_route(outgoing, before) ||
	    !ary_buf_append(&outgoing->target, ary_buf_view(&before->target)) ||
	    !ary_proxy_request_fields(call, ARY_FIELD_BIT(ARY_FIELD_PREFER), &outgoing->fields))
		(void)ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	ary_compose_destroy(before);
}
