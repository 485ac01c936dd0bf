/* SPDX-License-Identifier: MIT */
#include "api/changes/import.h"

#include <stdlib.h>
#include <string.h>

#include "api/auth/authorize.h"
#include "api/changes/batch.h"
#include "api/keys/form.h"
#include "api/keys/kv.h"
#include "api/message/conditional.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "api/proxy/placement.h"
#include "api/proxy/proxy.h"
#include "base/alloc.h"
#include "base/number.h"
#include "store/feed/feed.h"
#include "store/import/importer.h"

struct changes {
	struct ary_api *api;
	const struct ary_call *call;	/* whose work this is */
	struct ary_error elsewhere;	/* OK: no change was for a key of another store */
	struct ary_intake *intake;	/* owned */
	struct ary_permit *charged;	/* held; counts the intake's memory. NULL: none does */
	bool has_begun;			/* a byte has come that is no blank */
	struct ary_budget *long_bodies; /* has reserved the intake's own bytes; NULL: it has not */
};

static void end_changes(void *work)
{
	struct changes *changes = work;

	ary_intake_close(changes->intake);
	ary_permit_leave(changes->charged);
	if (changes->long_bodies != NULL)
		ary_budget_give(changes->long_bodies, ARY_INTAKE_OWN_BYTES);
	free(changes);
}

enum ary_step ary_changes_check_post(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step =
		ary_conditions_refuse(call, "only a change in a batch has a condition: its if_seq");

	call->is_streamed = true;
	if (step == ARY_STEP_GO_ON)
		step = ary_form_refuse(api, call);
	if (step == ARY_STEP_GO_ON)
		step = ary_places_check_move(call);
	return step == ARY_STEP_GO_ON ? ary_durability_check(call) : step;
}

/* Queues a write of the intake. */
static void propose(void *context, struct ary_write *write)
{
	struct ary_api *api = context;

	ary_replica_propose(atomic_load(&api->replica), write);
}

static bool allows(void *context, struct ary_bytes key)
{
	struct changes *changes = context;

	return ary_access_has(changes->call, ARY_RIGHT_WRITE, key) &&
	       ary_pass_on_is_own(changes->api, changes->call, key, &changes->elsewhere);
}

static bool allows_all(void *context)
{
	const struct changes *changes = context;

	return ary_access_has_all(changes->call, ARY_RIGHT_WRITE);
}

/* An intake may stay open for days. So the intakes of a token for a prefix get only a part of the
 * budget. The part is below the half for long bodies, and by default has room for the longest
 * line. */
static void limit_memory(struct changes *changes, struct ary_intake_options *options)
{
	if (options->budget == NULL || allows_all(changes))
		return;
	changes->charged = ary_permit_hold(changes->call->permit);
	options->caller_bytes = &changes->charged->intake_bytes;
	options->caller_bytes_max =
		ary_max_u64(options->budget->max / 16 * 7, UINT64_C(2) * ARY_INTAKE_OWN_BYTES);
}

/* Opens an intake as the work of CALL. BUDGET: where its memory counts; NULL: nowhere. */
static enum ary_step begin(struct ary_api *api, struct ary_call *call, struct ary_budget *budget,
			   uint64_t key_bytes_max)
{
	struct ary_intake_options options = {
		.store = ary_api_store(api),
		.submit = propose,
		.submit_context = api,
		.budget = budget,
		.key_bytes_max = key_bytes_max,
		.value_bytes_max = api->options.value_bytes_max,
		.durability = call->write.durability,
		.by = ary_permit_who(call->permit),
	};
	struct changes *changes = ary_try_alloc_zeroed(sizeof(*changes));
	struct ary_error err;
	enum ary_status status;
	enum ary_step step;

	if (changes == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	step = ary_places_read_move(api, call, &options.move);
	if (step != ARY_STEP_GO_ON) {
		free(changes);
		return step;
	}
	changes->api = api;
	changes->call = call;
	options.allows = allows;
	options.allows_all = allows_all;
	options.allows_context = changes;
	limit_memory(changes, &options);
	call->work = changes;
	call->end_work = end_changes;
	status = ary_intake_open(&options, &changes->intake, &err);
	if (status == ARY_BUSY)
		return ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_BYTES, "%s", err.text);
	return status == ARY_OK ? ARY_STEP_GO_ON : ary_problem_respond_status(call, status, &err);
}

/* As `begin`, for a body. Followers that are quiet must leave room for others. */
static enum ary_step begin_body(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step =
		begin(api, call, ary_api_flight_bytes(api), api->options.key_bytes_max);
	struct changes *changes = call->work;

	if (step != ARY_STEP_GO_ON)
		return step;
	if (!ary_budget_take(ary_api_piece_bytes(api), ARY_INTAKE_OWN_BYTES))
		return ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_BYTES,
					   "long bodies already use their half of the bytes");
	changes->long_bodies = ary_api_piece_bytes(api);
	return ARY_STEP_GO_ON;
}

/* ---- The response ---- */

/* The problem that tells the client of CALL about ERR. */
static enum ary_problem_kind kind_of(const struct ary_call *call, const struct ary_error *err)
{
	switch (err->status) {
	case ARY_DENIED:
		return ary_access_problem(call);
	case ARY_INVALID:
	case ARY_TOO_LARGE:
	case ARY_CORRUPT:
	case ARY_UNSUPPORTED:
		return ARY_PROBLEM_BAD_CHANGE;
	case ARY_BUSY:
		return ARY_PROBLEM_TOO_MANY_BYTES;
	/* Lines have no conditions. */
	case ARY_CONFLICT:
		return ARY_PROBLEM_FOREIGN_BACKUP;
	default:
		return ary_problem_of(err->status);
	}
}

static enum ary_step respond_failed(struct ary_call *call, const struct ary_intake_report *report)
{
	const struct ary_problem_change change = {.line = report->line};
	const struct changes *changes = call->work;

	if (changes->elsewhere.status != ARY_OK)
		return ary_problem_respond_change(call, ARY_PROBLEM_LIVES_ELSEWHERE, &change,
						  changes->elsewhere.text);
	return ary_problem_respond_change(call, kind_of(call, &report->error), &change,
					  report->error.text);
}

/* Responds with ROOT (taken), which says what was done, and with what REPORT says besides. */
static enum ary_step respond_with(struct ary_call *call, json_t *root,
				  const struct ary_intake_report *report)
{
	if (report->is_partial)
		ary_json_set(&root, "partial", json_true());
	ary_respond_json(&call->response, 200, ARY_TYPE_JSON, root);
	ary_response_constant(&call->response, "Cache-Control", "no-store");
	if (report->seq > 0) {
		call->write.seq = report->seq;
		call->write.durability = report->durability;
		ary_durability_tell(call);
	}
	return ARY_STEP_RESPOND;
}

static enum ary_step respond_done(struct ary_api *api, struct ary_call *call,
				  const struct ary_intake_report *report)
{
	json_t *root = json_object();
	uint64_t seq = report->seq > 0 ? report->seq : ary_feed_last_seq(ary_api_store(api));

	ary_json_number(&root, "sets", report->sets);
	ary_json_number(&root, "removes", report->removes + report->swept);
	if (report->conditions > 0)
		ary_json_number(&root, "conflicts", report->conflicts);
	ary_json_number(&root, "seq", seq);
	return respond_with(call, root, report);
}

/* What follows from STATE, in which the intake is. GO_ON: it has taken everything. */
static enum ary_step step_of(struct ary_call *call, enum ary_intake_state state)
{
	const struct changes *changes = call->work;
	struct ary_intake_report report;

	if (state != ARY_INTAKE_FAILED)
		return state == ARY_INTAKE_FULL ? ARY_STEP_PARK : ARY_STEP_GO_ON;
	ary_intake_report(changes->intake, &report);
	return respond_failed(call, &report);
}

/* ---- The steps of POST ---- */

/* Whether the body of CALL is an array, and was collected. Lines are taken as they arrive. */
static bool is_batch(const struct ary_call *call)
{
	return !call->is_streamed;
}

/* Whether DATA begins an array. Blanks may have come before it. */
static bool begins_array(struct ary_call *call, struct ary_bytes data)
{
	const struct changes *changes = call->work;

	if ((changes != NULL && changes->has_begun) || !ary_batch_is_array(data))
		return false;
	if (changes != NULL)
		end_changes(call->work);
	call->work = NULL;
	return true;
}

enum ary_step ary_changes_take(struct ary_api *api, struct ary_call *call, struct ary_bytes *data)
{
	enum ary_step step = ARY_STEP_GO_ON;
	struct changes *changes;

	if (begins_array(call, *data))
		return ary_batch_collect(api, call);
	if (call->work == NULL)
		step = begin_body(api, call);
	changes = call->work;
	if (step != ARY_STEP_GO_ON)
		return step;
	changes->has_begun = changes->has_begun || ary_bytes_skip_space(*data).size > 0;
	return step_of(call, ary_intake_take(changes->intake, data));
}

/* Ends the intake. PARK: it has writes in progress. */
static enum ary_step end(struct ary_api *api, struct ary_call *call)
{
	const struct changes *changes = call->work;
	enum ary_step step = step_of(call, ary_intake_end(changes->intake));
	struct ary_intake_report report;

	if (step != ARY_STEP_GO_ON)
		return step;
	ary_intake_report(changes->intake, &report);
	return respond_done(api, call, &report);
}

enum ary_step ary_changes_post(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step;

	if (is_batch(call))
		return ary_batch_begin(api, call);
	step = call->work == NULL ? begin_body(api, call) : ARY_STEP_GO_ON;
	return step == ARY_STEP_GO_ON ? end(api, call) : step;
}

void ary_changes_launch_post(struct ary_api *api, struct ary_call *call)
{
	const struct changes *changes = call->work;

	if (is_batch(call))
		ary_batch_launch(api, call);
	else
		ary_intake_await(changes->intake, ary_call_wake, call);
}

/* If writes are still in progress, there is no response yet, and the call parks again. */
void ary_changes_finish_post(struct ary_api *api, struct ary_call *call)
{
	if (is_batch(call))
		ary_batch_finish(api, call);
	else if (ary_access_renew(api, call) == ARY_STEP_GO_ON)
		(void)end(api, call);
}

/* ---- The steps of DELETE ----
 * For an intake, the removal of a prefix is a Reset of it, and no content. */

enum ary_step ary_changes_check_remove(struct ary_api *api, struct ary_call *call)
{
	bool confirmed = false;
	struct ary_buf storage = {0};
	struct ary_bytes prefix = {NULL, 0};
	enum ary_step step = ary_query_flag(call, "confirm", &confirmed);

	(void)api;
	if (step == ARY_STEP_GO_ON)
		step = ary_durability_check(call);
	if (step == ARY_STEP_GO_ON)
		step = ary_conditions_refuse(call, "a removal of many keys takes no condition");
	if (step == ARY_STEP_GO_ON)
		step = ary_places_check_move(call);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_text(call, "prefix", &storage, &prefix);
	if (step == ARY_STEP_GO_ON && !ary_query_has(call, "prefix"))
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "prefix is missing; it selects the keys to remove");
	else if (step == ARY_STEP_GO_ON && prefix.size == 0 && !confirmed)
		step = ary_problem_respond(
			call, ARY_PROBLEM_INVALID_PARAMETER,
			"an empty prefix removes all keys; to do that, add the parameter confirm");
	ary_buf_release(&storage);
	return step;
}

/* Gives the intake of CALL a Reset of each part of PREFIX that the caller may change, and a Mark
 * that ends the content. */
static enum ary_intake_state reset(const struct ary_call *call, struct ary_bytes prefix)
{
	const struct changes *changes = call->work;
	const struct ary_prefixes *allowed = ary_access_keys(call, ARY_RIGHT_WRITE);
	const struct ary_change mark = {
		.op = ARY_CHANGE_MARK,
		.partial = !ary_access_has(call, ARY_RIGHT_WRITE, prefix),
	};
	struct ary_change part = {.op = ARY_CHANGE_RESET, .key = prefix};
	enum ary_intake_state state = ARY_INTAKE_TAKEN;
	size_t at = 0;

	if (allowed == NULL)
		state = ary_intake_add(changes->intake, &part);
	while (allowed != NULL && state == ARY_INTAKE_TAKEN &&
	       ary_prefixes_next_below(allowed, prefix, &at, &part.key))
		state = ary_intake_add(changes->intake, &part);
	return state == ARY_INTAKE_TAKEN ? ary_intake_add(changes->intake, &mark) : state;
}

/* Removes the next keys. PARK: these removals are in progress. */
static enum ary_step go_on_removing(struct ary_call *call)
{
	const struct changes *changes = call->work;
	enum ary_intake_state state = ary_intake_end(changes->intake);
	struct ary_intake_report report;
	json_t *root;

	if (state == ARY_INTAKE_FULL)
		return ARY_STEP_PARK;
	ary_intake_report(changes->intake, &report);
	if (state == ARY_INTAKE_FAILED)
		return ary_problem_respond_deleted(call, report.error.status, report.swept,
						   &report.error);
	root = json_object();
	ary_json_number(&root, "deleted", report.swept);
	return respond_with(call, root, &report);
}

enum ary_step ary_changes_remove(struct ary_api *api, struct ary_call *call)
{
	struct ary_buf storage = {0};
	struct ary_bytes prefix = {NULL, 0};
	enum ary_step step = ary_query_text(call, "prefix", &storage, &prefix);

	/* This comes after a cluster has confirmed the read, because the sweep finds no key that
	 * has moved. A move removes its old copy, whose keys live elsewhere. */
	if (step == ARY_STEP_GO_ON && !ary_query_has(call, "move"))
		step = ary_places_follow_prefix(api, call, prefix);
	/* An earlier run of the server may have allowed longer keys. */
	if (step == ARY_STEP_GO_ON)
		step = begin(api, call, NULL, UINT64_MAX);
	/* If it has failed, the next step finds out. */
	if (step == ARY_STEP_GO_ON)
		step = reset(call, prefix) == ARY_INTAKE_FAILED ? go_on_removing(call)
								: ARY_STEP_PARK;
	ary_buf_release(&storage);
	return step;
}

void ary_changes_launch_remove(struct ary_api *api, struct ary_call *call)
{
	const struct changes *changes = call->work;

	(void)api;
	ary_intake_await(changes->intake, ary_call_wake, call);
}

/* If there are keys left, there is no response yet, and the call parks again. */
void ary_changes_finish_remove(struct ary_api *api, struct ary_call *call)
{
	if (ary_access_renew(api, call) == ARY_STEP_GO_ON)
		(void)go_on_removing(call);
}
