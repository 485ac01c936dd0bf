/* SPDX-License-Identifier: MIT */
#include "api/update/update.h"

#include <inttypes.h>
#include <stdlib.h>

#include "api/auth/authorize.h"
#include "api/keys/digest.h"
#include "api/keys/kv.h"
#include "api/keys/pin.h"
#include "api/keys/value_headers.h"
#include "api/message/conditional.h"
#include "api/message/context.h"
#include "api/message/negotiate.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/charge.h"
#include "base/number.h"
#include "change/merge_patch.h"
#include "store/update/update.h"

/* The `work` of a call. */
struct work {
	struct ary_update update;
	/* For the result, until the http layer counts the response. A short patch can have a long
	 * result. */
	struct ary_charge charge;
};

static void free_work(void *context)
{
	struct work *work = context;

	ary_charge_lower(&work->charge, 0);
	ary_buf_release(&work->update.result);
	free(work);
}

/* ---- The request ---- */

/* Checks what increments and patches have in common, and gives CALL its work. */
static enum ary_step check(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_kv_check(api, call);

	if (step != ARY_STEP_GO_ON)
		return step;
	if (ary_call_has(call, ARY_FIELD_IF_UNMODIFIED_SINCE) &&
	    ary_conditional_needs_time(call, ary_wall_ms(api->options.env)))
		return ary_problem_respond(call, ARY_PROBLEM_BAD_CONDITION,
					   "this request cannot depend on a date; use If-Match");
	if (ary_call_has(call, ARY_FIELD_META))
		return ary_problem_respond(call, ARY_PROBLEM_BAD_METADATA,
					   "the value keeps its metadata; only a PUT sets it");
	struct work *work = ary_try_alloc_zeroed(sizeof(*work));
	if (work == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	work->charge.budget = ary_api_flight_bytes(api);
	call->work = work;
	call->free_work = free_work;
	call->write.update = &work->update;
	step = ary_value_headers_check_ttl(call, &work->update.sets_ttl);
	if (step == ARY_STEP_GO_ON)
		step = ary_kv_check_durability(call);
	return step == ARY_STEP_GO_ON ? ary_pin_check(call) : step;
}

/* Reads the parameter NAME as a signed number. With IS_FLAG it may lack its value, which leaves
 * *OUT as it is. */
static enum ary_step read_number(struct ary_call *call, const char *name, bool is_flag,
				 int64_t *out)
{
	struct ary_buf storage = {0};
	struct ary_bytes text = {NULL, 0};

	if (!ary_query_has(call, name))
		return ARY_STEP_GO_ON;
	enum ary_step step = ary_query_text(call, name, &storage, &text);
	if (step == ARY_STEP_GO_ON && !(is_flag && text.size == 0) &&
	    !ary_update_parse_counter(text, out))
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "%s must be an integer from %" PRId64 " to %" PRId64,
					   name, INT64_MIN, INT64_MAX);
	ary_buf_release(&storage);
	return step;
}

enum ary_step ary_update_check_increment(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = check(api, call);
	struct ary_update *update = call->write.update;

	if (step != ARY_STEP_GO_ON)
		return step;
	if (!update->sets_ttl)
		ary_value_headers_default_ttl(api, call);
	*update = (struct ary_update){.kind = ARY_UPDATE_INCREMENT,
				      .delta = 1,
				      .min = INT64_MIN,
				      .max = INT64_MAX};
	if (ary_call_has(call, ARY_FIELD_PREFER) && ary_prefer_is(call, "counter", "json"))
		call->write.attributes.type = ary_bytes_of(ARY_TYPE_JSON);
	step = read_number(call, "incr", true, &update->delta);
	if (step == ARY_STEP_GO_ON)
		step = read_number(call, "min", false, &update->min);
	if (step == ARY_STEP_GO_ON)
		step = read_number(call, "max", false, &update->max);
	if (step == ARY_STEP_GO_ON && update->min > update->max)
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER, "min is above max");
	return step;
}

/* Whether a body of TYPE, a Content-Type, is a merge patch. curl sends the last type by default. */
static bool is_patch_type(struct ary_bytes type)
{
	type = ary_bytes_trim(ary_bytes_cut(type, ';', &type));
	return ary_bytes_are_caseless(type, ARY_TYPE_MERGE_PATCH) ||
	       ary_bytes_are_caseless(type, ARY_TYPE_JSON) ||
	       ary_bytes_are_caseless(type, ARY_TYPE_FORM);
}

/* Checks the headers that describe the body of a PATCH. */
static enum ary_step check_patch_type(struct ary_call *call)
{
	const struct ary_bytes *type = ary_call_field(call, ARY_FIELD_CONTENT_TYPE);
	const struct ary_bytes *encoding = ary_call_field(call, ARY_FIELD_CONTENT_ENCODING);
	const char *detail = NULL;

	if (ary_call_field_count(call, ARY_FIELD_CONTENT_TYPE) > 1)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_CONTENT_TYPE,
					   "there is more than one Content-Type");
	if (type != NULL && !is_patch_type(*type))
		detail = "send a JSON object with Content-Type: " ARY_TYPE_MERGE_PATCH;
	else if (encoding != NULL && !ary_bytes_are_caseless(ary_bytes_trim(*encoding), "identity"))
		detail = "send the patch without a Content-Encoding";
	if (detail == NULL)
		return ARY_STEP_GO_ON;
	(void)ary_problem_respond(call, ARY_PROBLEM_UNSUPPORTED_PATCH, "%s", detail);
	ary_response_constant(&call->response, "Accept-Patch", ARY_TYPE_MERGE_PATCH);
	return ARY_STEP_RESPOND;
}

enum ary_step ary_update_check_patch(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = check(api, call);

	if (step == ARY_STEP_GO_ON)
		step = ary_digest_check(call);
	/* A chunked body may turn out to be empty, so its type is checked when it is complete. */
	if (step == ARY_STEP_GO_ON && call->request.has_length && call->request.length > 0)
		step = check_patch_type(call);
	return step;
}

enum ary_step ary_update_increment(struct ary_api *api, struct ary_call *call)
{
	if (!ary_buf_reserve(&call->write.update->result, ARY_COUNTER_BYTES_MAX + sizeof("\n")))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	return ary_kv_prepare(api, call, ARY_WRITE_UPDATE);
}

/* Checks the body of CALL as a merge patch, and takes room for the result from the budget. */
static enum ary_step check_merge(struct ary_api *api, struct ary_call *call)
{
	struct work *work = call->work;
	struct ary_error err;

	if (check_patch_type(call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	struct ary_bytes patch = call->write.value;
	uint64_t stored_bytes = ary_update_expected_bytes(ary_api_store(api), call->key);
	uint64_t result_bytes = ary_min_u64(stored_bytes + patch.size, ARY_UPDATE_BYTES_MAX);
	uint64_t check_bytes = ary_merge_patch_work_bytes((struct ary_bytes){NULL, 0}, patch);

	/* The store charges the document later. Without room for it now, waiting patches could fill
	 * the budget, and none could be applied. */
	work->charge.other_bytes = call->body.capacity;
	if (ary_charge_raise(&work->charge,
			     result_bytes + check_bytes + ARY_UPDATE_DOCUMENT_COPIES * stored_bytes,
			     &err) != ARY_OK)
		return ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_BYTES, "%s", err.text);
	enum ary_status status = ary_merge_patch_check(patch, &err);
	ary_charge_lower(&work->charge, result_bytes);
	if (status == ARY_INVALID)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_PATCH, "%s", err.text);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	return ARY_STEP_GO_ON;
}

enum ary_step ary_update_patch(struct ary_api *api, struct ary_call *call)
{
	struct ary_update *update = call->write.update;

	if (call->body.size == 0 && !update->sets_ttl)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_PATCH,
					   "send a JSON object as the body, or a new TTL as ttl=");
	if (ary_digest_compare(call, NULL) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	update->kind = call->body.size > 0 ? ARY_UPDATE_MERGE : ARY_UPDATE_TOUCH;
	call->write.value = ary_buf_view(&call->body);
	if (update->kind == ARY_UPDATE_MERGE && check_merge(api, call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	return ary_kv_prepare(api, call, ARY_WRITE_UPDATE);
}

void ary_update_launch(struct ary_api *api, struct ary_call *call)
{
	ary_access_propose(api, call, &call->write);
}

/* ---- The response ---- */

static void respond_refused(struct ary_call *call)
{
	static const enum ary_problem_kind problems[ARY_UPDATE_REFUSALS] = {
		[ARY_UPDATE_NOT_A_NUMBER] = ARY_PROBLEM_NOT_A_NUMBER,
		[ARY_UPDATE_OUT_OF_RANGE] = ARY_PROBLEM_OUT_OF_RANGE,
		[ARY_UPDATE_NOT_JSON] = ARY_PROBLEM_NOT_JSON,
	};
	const struct ary_write *write = &call->write;

	(void)ary_problem_respond(call, problems[write->update->refusal], "%s", write->error.text);
	/* The client of a rate limit learns when its counter begins anew. */
	if (write->update->refusal == ARY_UPDATE_OUT_OF_RANGE)
		ary_value_headers_add_expires(&call->response, write->attributes.expires_ms);
}

static void respond_stored(struct ary_call *call)
{
	struct ary_response *response = &call->response;
	const struct ary_write *write = &call->write;
	struct ary_update *update = write->update;
	bool is_counter = update->kind == ARY_UPDATE_INCREMENT;

	response->status = update->kind == ARY_UPDATE_TOUCH ? 204 : 200;
	/* With the ETag, an earlier update of the round could overwrite what it has not seen. */
	if (update->is_last)
		ary_response_add_etag(response, write->seq);
	ary_value_headers_add_expires(response, write->attributes.expires_ms);
	ary_kv_add_durability(call);
	if (update->kind == ARY_UPDATE_TOUCH)
		return;
	/* ary_update_increment has reserved the byte. */
	if (is_counter)
		ARY_CHECK(ary_buf_append(&update->result, ary_bytes_of("\n")));
	response->owned = update->result;
	response->body = ary_buf_view(&response->owned);
	update->result = (struct ary_buf){0};
	/* cppcheck-suppress knownConditionTrueFalse ; it thinks that ARY_CHECK never returns */
	ary_response_constant(response, "Content-Type", is_counter ? ARY_TYPE_TEXT : ARY_TYPE_JSON);
	ary_response_constant(response, "X-Content-Type-Options", "nosniff");
}

void ary_update_finish(struct ary_api *api, struct ary_call *call)
{
	const struct ary_write *write = &call->write;
	struct work *work = call->work;

	if (ary_pin_retry(api, call))
		return;
	ary_charge_lower(&work->charge, 0);
	if (write->status == ARY_INVALID && write->update->refusal != ARY_UPDATE_NOT_REFUSED)
		respond_refused(call);
	else if (write->status == ARY_UNSUPPORTED)
		(void)ary_problem_respond(call, ARY_PROBLEM_LEADER_TOO_OLD, "%s",
					  write->error.text);
	else if (!ary_kv_respond_failed(call))
		respond_stored(call);
}
