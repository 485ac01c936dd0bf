/* SPDX-License-Identifier: MIT */
#include "api/rate/throttle.h"

#include <string.h>

#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/proxy/upstream.h"
#include "api/rate/rate.h"
#include "base/number.h"

enum {
	/* Bounds the changes of one step if the objects have no newlines between them. */
	STEP_BYTES_MAX = 4096,
	/* After a pause the token is checked again, so a pause must not outlast it by much. */
	PAUSE_MS_MAX = 5000,
	TARPIT_MS = 500,
	/* The owning shard's socket may hold the lines of hours. */
	PROXY_TIMEOUT_MS = 24 * 3600 * 1000,
};

/* Ends CALL, whose pause was cut short, after LINES lines. */
static enum ary_step abort_upload(struct ary_call *call, uint64_t lines)
{
	const struct ary_problem_change next = {.line = lines + 1};

	if (ary_api_phase(call->usage.api) == ARY_PHASE_DRAINING)
		return ary_problem_respond_change(call, ARY_PROBLEM_SHUTTING_DOWN, &next,
						  "send the lines from this one on again");
	return ary_problem_respond_change(call, ARY_PROBLEM_TOO_MANY_REQUESTS, &next,
					  "the connection was closed while this line had to wait");
}

static enum ary_step pause_call(struct ary_api *api, struct ary_call *call, uint64_t ms)
{
	call->long_poll = (struct ary_long_poll){
		.store = ary_api_store(api),
		.until_ms = ary_monotonic_ms(api->options.env) + ms,
		.is_pause = true,
	};
	call->usage.is_paused = true;
	return ARY_STEP_PARK;
}

enum ary_step ary_throttle_check(struct ary_api *api, struct ary_call *call, uint64_t lines)
{
	uint64_t wait_ms;

	/* An upload may stay open for days, and a reload of the token file may give it a rate. */
	if (call->usage.subject == NULL && ary_rate_admit(api, call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	if (call->long_poll.until_ms == ARY_LONG_POLL_ABANDONED)
		return abort_upload(call, lines);
	wait_ms = ary_rate_wait_ms(call);
	if (wait_ms == 0)
		return ARY_STEP_GO_ON;
	if (call->await_key == NULL || ary_api_phase(api) == ARY_PHASE_DRAINING)
		return abort_upload(call, lines);
	/* An upload is not refused halfway. The user's share of memory bounds such uploads. */
	if (ary_rate_take_stream(call, lines > 0) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	return pause_call(api, call, ary_min_u64(wait_ms, PAUSE_MS_MAX));
}

enum ary_step ary_throttle_tarpit(struct ary_api *api, struct ary_call *call, enum ary_step step)
{
	bool is_plain_read = step == ARY_STEP_GO_ON && !call->usage.is_stream &&
			     ary_call_is_read(call);

	if (is_plain_read || call->usage.is_excess || call->await_key == NULL ||
	    !ary_rate_is_ignored(call))
		return step;
	return pause_call(api, call, TARPIT_MS);
}

size_t ary_throttle_step_bytes(const struct ary_call *call, struct ary_bytes data)
{
	size_t size = (size_t)ary_min_u64(data.size, STEP_BYTES_MAX);
	const uint8_t *newline;

	if (call->usage.subject == NULL || data.size == 0)
		return data.size;
	newline = memchr(data.data, '\n', size);
	return newline != NULL ? (size_t)(newline - data.data) + 1 : size;
}

void ary_throttle_launch(struct ary_call *call)
{
	call->usage.is_paused = false;
	call->await_key(call);
}

enum ary_step ary_throttle_proxy(struct ary_call *call, struct ary_upstream_request *outgoing)
{
	if (call->usage.subject == NULL)
		return ARY_STEP_GO_ON;
	outgoing->timeout_ms = PROXY_TIMEOUT_MS;
	outgoing->is_endless = true;
	outgoing->client_fd = call->client_fd;
	if (ary_rate_take_stream(call, false) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	return ary_rate_take_bytes(call, call->chunk_bytes);
}
