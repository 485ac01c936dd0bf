/* SPDX-License-Identifier: MIT */
#include "api/keys/cold_read.h"

#include "api/auth/authorize.h"
#include "api/auth/tokens.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/rate/shed.h"
#include "base/memory/shortage.h"
#include "store/core/listed.h"

enum ary_status ary_cold_read_get(struct ary_store *store, struct ary_call *call,
				  struct ary_bytes key, struct ary_value *out,
				  struct ary_error *err)
{
	static const struct ary_read_reuse nothing;

	return call->cold.has_slot
		       ? ary_listed_get_charged(store, key, &call->cold.charge, out, err)
		       : ary_read_reuse_get(store, key, &nothing, out, err);
}

enum ary_step ary_cold_read_defer(struct ary_call *call, enum ary_read_class class,
				  enum ary_step (*resume)(struct ary_api *api,
							  struct ary_call *call))
{
	if (!ary_cold_read_is_deferred(call))
		call->cold.was_brief = call->is_brief;
	/* During a wait that `is_brief`, the connection may be freed. RESUME still reads the
	 * request, so that must not happen here. */
	call->is_brief = false;
	call->cold.resume = resume;
	call->cold.job.class = class;
	return ARY_STEP_PARK;
}

/* Whether to skip the cold read for CALL because its client has disconnected. A half-closed client
 * that still waits for its reply also looks disconnected. So a cheap read, that of a single record,
 * is never skipped. */
static bool is_abandoned(const struct ary_call *call)
{
	const struct ary_cold *cold = &call->cold;
	uint64_t waited_ms = ary_monotonic_ms(cold->api->options.env) - cold->launched_ms;

	return cold->job.class != ARY_READ_RECORD && ary_call_is_abandoned(call, waited_ms);
}

/* The job that a reader thread runs for the deferred call CONTEXT. */
static void run(void *context)
{
	struct ary_call *call = context;
	struct ary_cold *cold = &call->cold;
	struct ary_api *api = cold->api;
	struct ary_error err;

	cold->has_slot = true;
	call->is_brief = cold->was_brief;
	if (ary_api_are_reads_cancelled(api))
		(void)ary_problem_respond_status(call, ARY_SHUTDOWN, NULL);
	else if (is_abandoned(call))
		(void)ary_problem_respond_status(
			call, ary_fail(&err, ARY_BUSY, "the client has disconnected"), &err);
	else if (!ary_shed_applies(call) || ary_shed_check_cold(api, call) == ARY_STEP_GO_ON)
		(void)cold->resume(api, call);
	if (cold->charge.was_refused && call->response.status == 503) {
		ary_shortage_note(ARY_SHORTAGE_REQUEST);
		if (ary_shed_applies(call))
			ary_shed_note(api, "memory");
	}
	call->wake(call);
}

void ary_cold_read_launch(struct ary_api *api, struct ary_call *call)
{
	struct ary_cold *cold = &call->cold;

	cold->api = api;
	cold->charge = (struct ary_charge){.budget = ary_api_capped_bytes(api),
					   .other_bytes = call->body.capacity};
	cold->launched_ms = ary_monotonic_ms(api->options.env);
	cold->job.run = run;
	cold->job.context = call;
	ary_read_job_submit(ary_api_store(api), &cold->job);
}

void ary_cold_read_release(struct ary_call *call)
{
	ary_charge_lower(&call->cold.charge, 0);
	ary_read_job_finish(&call->cold.job);
}

void ary_cold_read_finish(struct ary_api *api, struct ary_call *call)
{
	const struct ary_cold cold = call->cold;

	ary_cold_read_release(call);
	call->cold = (struct ary_cold){.resume = NULL};
	if (!ary_grant_is_revoked(call->grant) || ary_access_recheck(api, call) != ARY_STEP_GO_ON ||
	    call->response.status == 0)
		return;
	/* The caller's permissions changed during the read. Build the response again, because it
	 * may show keys that are now forbidden. */
	ary_response_release(&call->response);
	(void)cold.resume(api, call);
}
