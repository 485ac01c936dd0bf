/* SPDX-License-Identifier: MIT */
#include "api/keys/long_poll.h"

#include "api/auth/authorize.h"
#include "api/keys/kv.h"
#include "api/message/context.h"
#include "api/message/negotiate.h"

static bool is_unchanged(const struct ary_call *call)
{
	unsigned status = call->response.status;

	return status == 304 || (status == 404 && !ary_call_has(call, ARY_FIELD_IF_NONE_MATCH));
}

/* Whether CALL asks for a long poll that has not timed out. Sets the deadline the first time. */
static bool may_wait(struct ary_api *api, struct ary_call *call)
{
	uint64_t *until_ms = &call->long_poll.until_ms;

	if (!ary_call_has(call, ARY_FIELD_PREFER) || call->await_key == NULL)
		return false;
	uint64_t now_ms = ary_monotonic_ms(api->options.env);

	if (*until_ms == 0) {
		uint64_t wait_ms = ary_prefer_wait_ms(call);

		if (wait_ms == 0)
			return false;
		*until_ms = now_ms + wait_ms;
	}
	return now_ms < *until_ms && ary_api_phase(api) == ARY_PHASE_SERVING;
}

/* Reads the key's seq before its value, so that a change between the read and the wait is not
 * missed. */
enum ary_step ary_long_poll_get(struct ary_api *api, struct ary_call *call)
{
	bool waits = may_wait(api, call);

	if (waits) {
		call->long_poll.store = ary_api_store(api);
		call->long_poll.seq = ary_store_seq_of(call->long_poll.store, call->key);
	}
	if (ary_kv_get(api, call) == ARY_STEP_PARK)
		return ARY_STEP_PARK;
	if (!waits || !is_unchanged(call))
		return ARY_STEP_RESPOND;
	ary_response_release(&call->response);
	call->is_waiter = true;
	return ARY_STEP_PARK;
}

void ary_long_poll_launch(struct ary_api *api, struct ary_call *call)
{
	(void)api;
	call->await_key(call);
}

/* Authorizes again, because the caller's token may have been revoked during the wait. */
void ary_long_poll_finish(struct ary_api *api, struct ary_call *call)
{
	if (ary_access_recheck(api, call) == ARY_STEP_GO_ON)
		(void)ary_long_poll_get(api, call);
}
