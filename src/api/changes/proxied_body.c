/* SPDX-License-Identifier: MIT */
#include "api/changes/proxied_body.h"

#include <string.h>

#include "api/message/context.h"
#include "api/message/route.h"
#include "api/proxy/proxy.h"
#include "api/proxy/upstream.h"
#include "api/rate/throttle.h"
#include "base/number.h"
#include "change/transcode.h"

/* This shard does not see the keys of proxied lines. With the scope FILTERED, the owner is told the
 * caller's prefixes, and so enforces them even if its own tokens allow more. */
static const struct ary_action unchecked_lines = {
	.permission = ARY_PERMISSION_WRITE,
	.scope = ARY_SCOPE_FILTERED,
	.takes_body = true,
};

static void free_work(struct ary_call *call)
{
	call->free_work(call->work);
	call->work = NULL;
}

enum ary_step ary_proxied_body_send_batch(struct ary_api *api, struct ary_call *call,
					  const struct ary_placement *owner)
{
	bool has_length = call->request.has_length;
	enum ary_step step;

	free_work(call);
	/* `body` may lack white space before the array, so Content-Length must not be copied. */
	call->request.has_length = false;
	step = ary_proxy_to(api, call, owner);
	call->request.has_length = has_length;
	return step == ARY_STEP_GO_ON ? call->action->begin(api, call) : step;
}

void ary_proxied_body_forget(struct ary_api *api, struct ary_call *call)
{
	ary_budget_give(ary_api_flight_bytes(api), call->body.capacity);
	ary_buf_release(&call->body);
}

bool ary_proxied_body_keep(struct ary_api *api, struct ary_call *call, struct ary_bytes bytes)
{
	struct ary_budget *budget = ary_api_flight_bytes(api);
	struct ary_buf *body = &call->body;
	size_t charged = body->capacity;

	/* The http layer gives the capacity of `body` back to the budget when the call ends. */
	if (body->size + bytes.size <= ary_store_batch_bytes_max(ary_api_store(api)) &&
	    ary_buf_append(body, bytes) && ary_budget_take(budget, body->capacity - charged))
		return true;
	ary_budget_give(budget, charged);
	ary_buf_release(body);
	return false;
}

bool ary_proxied_body_has_seq(const struct ary_call *call)
{
	const struct ary_bytes name = ary_bytes_of("\"seq\"");
	struct ary_bytes kept = ary_buf_view(&call->body), text = {NULL, 0};
	struct ary_transcoder transcoder = {.gunzip = NULL};
	bool has_seq = ary_transcode_next(&transcoder, &kept, &text, NULL) != ARY_OK;
	const uint8_t *at;

	/* Quotes inside a string are escaped, so the name before a colon is that of a member. */
	while (!has_seq && text.size > 0 &&
	       (at = memmem(text.data, text.size, name.data, name.size)) != NULL) {
		text = ary_bytes_skip(text, (size_t)(at - text.data) + name.size);
		has_seq = ary_bytes_start_with(ary_bytes_skip_space(text), ary_bytes_of(":"));
	}
	ary_transcode_release(&transcoder);
	return has_seq;
}

enum ary_step ary_proxied_body_send_lines(struct ary_api *api, struct ary_call *call,
					  const struct ary_placement *owner)
{
	enum ary_step step;

	free_work(call);
	call->action = &unchecked_lines;
	step = ary_proxy_to(api, call, owner);
	call->is_streamed = false;
	call->chunk_bytes = ary_max_u64(call->chunk_bytes, call->body.size);
	if (step != ARY_STEP_GO_ON)
		return step;
	struct ary_upstream_request *outgoing = call->work;

	outgoing->grant = call->proxied_grant;
	return ary_throttle_proxy(call, outgoing);
}
