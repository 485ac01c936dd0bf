/* SPDX-License-Identifier: MIT */
#include "api/changes/import.h"

#include <stdlib.h>
#include <string.h>

#include "api/auth/authorize.h"
#include "api/changes/batch.h"
#include "api/changes/proxied_body.h"
#include "api/keys/form.h"
#include "api/keys/kv.h"
#include "api/message/await_data.h"
#include "api/message/conditional.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/placement.h"
#include "api/proxy/proxy.h"
#include "api/quota/quota.h"
#include "api/rate/rate.h"
#include "api/rate/throttle.h"
#include "base/alloc.h"
#include "base/number.h"
#include "store/core/visibility.h"

struct import_job {
	struct ary_api *api;
	struct ary_call *call;	       /* the call that owns this struct as its `work` */
	struct ary_error shard_error;  /* set if a change was for a key of another shard */
	struct ary_importer *importer; /* owned */
	/* the grant whose memory quota this import uses; holds a reference. NULL: no quota
	 * applies */
	struct ary_grant *charged;
	/* No change has been accepted yet, and the `body` of the call has all bytes so far. */
	bool can_proxy;
	/* If `can_proxy`, and another shard owns the first key: that shard, and a reference to the
	 * table that says so. Else NULL. */
	const struct ary_placement *owner;
	struct ary_placements *placements;
	bool is_too_large; /* a value has exceeded the caller's quota */
	bool awaits_data;  /* the store does, and no line of a restore has come yet */
	bool has_begun;	   /* the body has had a byte other than white space */
	/* the memory budget for long bodies, if this import has taken `base_bytes` from
	 * it; else NULL */
	struct ary_budget *long_bodies;
	uint64_t base_bytes;
	_Atomic uint64_t user_bytes; /* the importer's memory, if the caller is a user; else 0 */
	uint64_t counted_bytes;	     /* `user_bytes` as of the last count_memory */
};

/* Counts the importer's memory for its user. Returns as ary_rate_resize_import. */
static bool count_memory(struct import_job *job)
{
	uint64_t before = job->counted_bytes;

	job->counted_bytes = atomic_load(&job->user_bytes);
	return ary_rate_resize_import(job->call, before, job->counted_bytes);
}

static void free_job(void *work)
{
	struct import_job *job = work;

	ary_importer_close(job->importer);
	(void)count_memory(job);
	ary_grant_unref(job->charged);
	ary_placements_release(job->placements);
	if (job->long_bodies != NULL)
		ary_budget_give(job->long_bodies, job->base_bytes);
	free(job);
}

enum ary_step ary_changes_check_post(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_conditional_refuse(
		call, "an import takes no precondition; use if_seq on a change in a batch");

	call->is_streamed = true;
	if (step == ARY_STEP_GO_ON)
		step = ary_form_refuse(api, call);
	if (step == ARY_STEP_GO_ON)
		step = ary_placement_check_move(call);
	return step == ARY_STEP_GO_ON ? ary_kv_check_durability(call) : step;
}

/* Proposes a write of the importer of the call CONTEXT. */
static void propose(void *context, struct ary_write *write)
{
	const struct ary_call *call = context;

	ary_rate_charge_write(call);
	ary_replica_propose(atomic_load(&call->usage.api->replica), write);
}

static bool allows(void *context, struct ary_bytes key)
{
	struct import_job *job = context;

	if (!ary_access_has(job->call, ARY_PERMISSION_WRITE, key))
		return false;
	if (ary_proxy_is_local(job->api, job->call, key, &job->shard_error)) {
		job->can_proxy = false;
		return true;
	}
	if (job->can_proxy && job->placements == NULL) {
		job->placements = ary_placements_hold(ary_api_store(job->api));
		job->owner = ary_placements_find(job->placements, key);
	}
	return false;
}

static bool allows_all(void *context)
{
	const struct import_job *job = context;

	return ary_access_has_all(job->call, ARY_PERMISSION_WRITE);
}

static enum ary_status admit(void *context, const struct ary_change *line, uint64_t loose_bytes,
			     struct ary_bytes *quota_out, struct ary_error *err)
{
	struct import_job *job = context;
	struct ary_buf *rules = &job->call->quota;

	job->awaits_data = job->awaits_data &&
			   !(allows_all(job) && ary_await_data_is_ended_by(line));
	if (job->awaits_data && !ary_await_data_admits(job->api, line, allows_all(job)))
		return ary_fail(err, ARY_UNPLACED,
				"only the lines of a backup are accepted, with a "
				"token that may write all keys");
	enum ary_status status = ary_quota_check_line(job->call, line, loose_bytes, rules, err);
	job->is_too_large = status == ARY_TOO_LARGE;
	*quota_out = ary_buf_view(rules);
	return status;
}

/* Sets a memory quota for a token that may write only some prefixes, because its imports may stay
 * open for days. All imports of one such token share 7/16 of the memory budget. That is less than
 * the half of the budget that all long request bodies share, so one token cannot use up that half.
 * With the default budget, the quota has room for the longest line. A user may have many tokens, so
 * its imports count in its own share instead, which long lines may overdraw by as much again. */
static void limit_memory(struct import_job *job, struct ary_importer_options *options)
{
	struct ary_grant *grant = job->call->grant;
	uint64_t bytes_max = ary_rate_import_bytes_max(job->call);

	if (options->budget == NULL || (bytes_max == 0 && allows_all(job)))
		return;
	if (bytes_max > 0) {
		options->caller_bytes = &job->user_bytes;
		options->keeps_window = true; /* a full share of all users would end the import */
	} else {
		/* A grant that the client has narrowed is new for each request. */
		job->charged = ary_grant_ref(grant->parent != NULL ? grant->parent : grant);
		options->caller_bytes = &job->charged->import_bytes;
		/* Where memory is short, a token's only import may still have long lines. */
		bytes_max = atomic_load(options->caller_bytes) == 0
				    ? options->budget->max
				    : ary_budget_max(options->budget);
		bytes_max = bytes_max / 16 * 7;
	}
	options->caller_bytes_max = ary_max_u64(bytes_max, 2 * ary_importer_base_bytes_max());
}

struct ary_importer_options ary_changes_importer_options(struct ary_api *api, struct ary_call *call)
{
	bool deletes = call->method == ARY_DELETE;

	return (struct ary_importer_options){
		.budget = deletes ? ary_api_delete_bytes(api) : ary_api_flight_bytes(api),
		.loan_budget = deletes ? ary_api_loan_bytes(api) : NULL,
		.store = ary_api_store(api),
		.submit = propose,
		.submit_context = call,
		/* An earlier run of the server may have allowed longer keys than this one does. */
		.key_bytes_max = deletes ? UINT64_MAX : api->options.key_bytes_max,
		.value_bytes_max = api->options.value_bytes_max,
		.durability = call->write.durability,
		.by = ary_grant_name(call->grant),
	};
}

/* Opens an importer as the `work` of CALL. */
static enum ary_step begin(struct ary_api *api, struct ary_call *call)
{
	struct ary_importer_options options = ary_changes_importer_options(api, call);
	struct import_job *job = ary_try_alloc_zeroed(sizeof(*job));
	struct ary_error err;
	enum ary_status status;

	if (job == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	enum ary_step step = ary_placement_read_move(api, call, &options.move);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_flag(call, "restoring", &options.may_set_restoring);
	if (step != ARY_STEP_GO_ON) {
		free(job);
		return step;
	}
	job->api = api;
	job->call = call;
	job->awaits_data = ary_await_data_refuses_keys(api);
	options.allows = allows;
	options.allows_all = allows_all;
	options.admit = admit;
	options.allows_context = job;
	limit_memory(job, &options);
	call->work = job;
	call->free_work = free_job;
	status = ary_importer_open(&options, &job->importer, &err);
	if (status == ARY_BUSY)
		return ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_BYTES, "%s", err.text);
	return status == ARY_OK ? ARY_STEP_GO_ON : ary_problem_respond_status(call, status, &err);
}

/* Opens an importer for the request body of CALL. Also charges the importer's fixed memory to the
 * budget for long bodies, which is only a part of the whole budget. So many idle imports cannot use
 * up the memory that other requests need. */
static enum ary_step begin_body(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_rate_check_bytes(call);
	struct import_job *job;

	if (step == ARY_STEP_GO_ON)
		step = begin(api, call);
	if (step != ARY_STEP_GO_ON)
		return step;
	job = call->work;
	job->base_bytes = ary_importer_first_base_bytes();
	if (!ary_budget_take(ary_api_long_body_bytes(api), job->base_bytes))
		return ary_problem_respond(
			call, ARY_PROBLEM_TOO_MANY_BYTES,
			"large request bodies already use their part of --flight-bytes-max");
	job->long_bodies = ary_api_long_body_bytes(api);
	(void)count_memory(job);
	job->can_proxy = ary_placements_exist(ary_api_store(api));
	return ARY_STEP_GO_ON;
}

/* ---- The response ---- */

/* Returns the kind of problem that reports ERR to the client of CALL. */
static enum ary_problem_kind kind_of(const struct ary_call *call, const struct ary_error *err)
{
	const struct import_job *job = call->work;

	/* What is too large for a cache or a quota gets 413, by whichever request it comes. */
	if (err->status == ARY_TOO_LARGE &&
	    (job->is_too_large || job->api->options.cache_bytes > 0))
		return ARY_PROBLEM_VALUE_TOO_LARGE;
	if (err->status == ARY_UNPLACED && job->awaits_data)
		return ARY_PROBLEM_AWAITING_DATA;
	switch (err->status) {
	/* On an owning shard without tokens, even a caller with a token has no name. */
	case ARY_DENIED:
		return ary_call_has(call, ARY_FIELD_AUTHORIZATION) ? ARY_PROBLEM_NOT_ALLOWED
								   : ary_access_problem(call);
	case ARY_INVALID:
	case ARY_TOO_LARGE:
	case ARY_CORRUPT:
	case ARY_UNSUPPORTED:
		return ARY_PROBLEM_BAD_CHANGE;
	case ARY_BUSY:
		return ARY_PROBLEM_TOO_MANY_BYTES;
	/* CONFLICT is not a failed precondition here. It means a backup that cannot be restored
	 * into this store. */
	case ARY_CONFLICT:
		return ARY_PROBLEM_FOREIGN_BACKUP;
	default:
		return ary_problem_of(err->status);
	}
}

static enum ary_step respond_failed(struct ary_call *call, const struct ary_importer_report *report)
{
	const struct ary_problem_change change = {.line = report->line};
	const struct import_job *job = call->work;

	if (job->shard_error.status != ARY_OK)
		return ary_problem_respond_change(call, ARY_PROBLEM_CROSS_SHARD, &change,
						  job->shard_error.text);
	return ary_problem_respond_change(call, kind_of(call, &report->error), &change,
					  report->error.text);
}

/* Responds with ROOT, the import's JSON summary, and takes ownership of it. Adds the `partial` flag
 * and the durability from REPORT. */
static enum ary_step respond_with(struct ary_call *call, json_t *root,
				  const struct ary_importer_report *report)
{
	if (report->is_partial)
		ary_json_set(&root, "partial", json_true());
	ary_respond_json(&call->response, 200, ARY_TYPE_JSON, root);
	ary_response_constant(&call->response, "Cache-Control", "no-store");
	if (report->seq > 0) {
		call->write.seq = report->seq;
		call->write.durability = report->durability;
		ary_kv_add_durability(call);
	}
	return ARY_STEP_RESPOND;
}

static enum ary_step respond_done(struct ary_api *api, struct ary_call *call,
				  const struct ary_importer_report *report)
{
	json_t *root = json_object();
	uint64_t seq = report->seq > 0 ? report->seq : ary_visibility_seq(ary_api_store(api));

	ary_json_number(&root, "sets", report->sets);
	ary_json_number(&root, "removes", report->removes + report->swept);
	if (report->conditions > 0)
		ary_json_number(&root, "conflicts", report->conflicts);
	ary_json_number(&root, "seq", seq);
	return respond_with(call, root, report);
}

/* Whether the import that has failed with REPORT goes to another shard, which owns its first key.
 * A backup or feed does not, nor do lines that begin with a Reset. They are about one store: they
 * could delete the keys of a shard that the client has not named. */
static bool is_for_owner(const struct import_job *job, const struct ary_importer_report *report)
{
	return job->can_proxy && job->owner != NULL && job->owner->at.size > 0 &&
	       report->error.status == ARY_DENIED && report->sets + report->removes == 1 &&
	       !ary_proxied_body_has_seq(job->call);
}

/* Proxies the lines of CALL, and frees its job. Returns GO_ON or RESPOND. */
static enum ary_step send_to_owner(struct ary_call *call)
{
	struct import_job *job = call->work;
	struct ary_placements *placements = job->placements;
	enum ary_step step;

	job->placements = NULL;
	step = ary_proxied_body_send_lines(job->api, call, job->owner);
	ary_placements_release(placements);
	return step;
}

/* Maps the importer's STATE to a step: GO_ON if it consumed all input, PARK if it is full
 * (backpressure), RESPOND if it failed. Also GO_ON if CALL is proxied from here on. */
static enum ary_step step_of(struct ary_call *call, enum ary_importer_state state)
{
	const struct import_job *job = call->work;
	struct ary_importer_report report;

	if (state != ARY_IMPORTER_FAILED)
		return state == ARY_IMPORTER_FULL ? ARY_STEP_PARK : ARY_STEP_GO_ON;
	ary_importer_report(job->importer, &report);
	return is_for_owner(job, &report) ? send_to_owner(call) : respond_failed(call, &report);
}

/* ---- The steps of POST ---- */

/* Whether the body of CALL is a JSON array. An array is buffered, whereas lines are streamed. */
static bool is_batch(const struct ary_call *call)
{
	return !call->is_streamed;
}

/* Frees the job of CALL, if it has one. */
static void end_job(struct ary_call *call)
{
	if (call->work == NULL || call->free_work != free_job)
		return;
	free_job(call->work);
	call->work = NULL;
}

/* Whether DATA begins a request body that is a JSON array. If white space came before DATA, an
 * importer for JSON lines may be open already; for an array, this closes it. */
static bool begins_array(struct ary_call *call, struct ary_bytes data)
{
	const struct import_job *job = call->work;

	if ((job != NULL && job->has_begun) || !ary_batch_is_array(data))
		return false;
	end_job(call);
	return true;
}

/* Returns how many lines the importer of CALL has read. */
static uint64_t lines_of(const struct ary_call *call)
{
	const struct import_job *job = call->work;
	struct ary_importer_report report = {.lines = 0};

	if (job != NULL)
		ary_importer_report(job->importer, &report);
	return report.lines;
}

/* Gives the importer of CALL, which it opens if necessary, as much of DATA as it takes. */
static enum ary_step take_lines(struct ary_api *api, struct ary_call *call, struct ary_bytes *data)
{
	const struct ary_bytes given = *data;
	enum ary_step step = ARY_STEP_GO_ON;
	enum ary_importer_state state;
	struct import_job *job;

	if (call->work == NULL)
		step = begin_body(api, call);
	job = call->work;
	if (step != ARY_STEP_GO_ON)
		return step;
	job->has_begun = job->has_begun || ary_bytes_skip_space(*data).size > 0;
	state = ary_importer_push(job->importer, data);
	if (job->can_proxy)
		job->can_proxy = ary_proxied_body_keep(
			api, call, (struct ary_bytes){given.data, given.size - data->size});
	else if (call->body.capacity > 0)
		ary_proxied_body_forget(api, call);
	if (state == ARY_IMPORTER_TAKEN && !count_memory(job))
		return ary_problem_respond_change(
			call, ARY_PROBLEM_TOO_MANY_BYTES,
			&(struct ary_problem_change){.line = lines_of(call) + 1},
			"the caller's share of the memory, or that of all users, is in use");
	return step_of(call, state);
}

enum ary_step ary_changes_take(struct ary_api *api, struct ary_call *call, struct ary_bytes *data)
{
	enum ary_step step;

	if (begins_array(call, *data))
		return ary_await_data_refuses_keys(api) ? ary_await_data_refuse(api, call)
							: ary_batch_collect(api, call);
	do {
		struct ary_bytes front = *data;

		step = ary_throttle_check(api, call, lines_of(call));
		if (step != ARY_STEP_GO_ON)
			break;
		front.size = ary_throttle_step_bytes(call, *data);
		step = take_lines(api, call, &front);
		*data = ary_bytes_skip(*data, (size_t)(front.data - data->data));
	} while (step == ARY_STEP_GO_ON && call->is_streamed && data->size > 0);
	/* The response may wait long for the rest of the body, and needs no importer. */
	if (step == ARY_STEP_RESPOND)
		end_job(call);
	return step;
}

/* Signals end of input to the importer, and responds. Returns PARK while writes are still in
 * flight. */
static enum ary_step finish_import(struct ary_api *api, struct ary_call *call)
{
	const struct import_job *job = call->work;
	enum ary_step step = step_of(call, ary_importer_finish(job->importer));
	struct ary_importer_report report;

	if (step != ARY_STEP_GO_ON)
		return step;
	if (ary_proxy_is_active(call))
		return call->action->begin(api, call);
	ary_importer_report(job->importer, &report);
	return respond_done(api, call, &report);
}

enum ary_step ary_changes_post(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step;

	if (is_batch(call))
		return ary_batch_begin(api, call);
	step = call->work == NULL ? begin_body(api, call) : ARY_STEP_GO_ON;
	return step == ARY_STEP_GO_ON ? finish_import(api, call) : step;
}

void ary_changes_launch_post(struct ary_api *api, struct ary_call *call)
{
	const struct import_job *job = call->work;

	if (is_batch(call))
		ary_batch_launch(api, call);
	else
		ary_importer_await(job->importer, ary_call_wake, call);
}

/* Finishes a batch or an import after `wake`. While writes are still in flight, sets no response,
 * so that the call parks again. */
void ary_changes_finish_post(struct ary_api *api, struct ary_call *call)
{
	if (is_batch(call))
		ary_batch_finish(api, call);
	else if (ary_access_recheck(api, call) == ARY_STEP_GO_ON)
		(void)finish_import(api, call);
}

/* ---- The steps of DELETE ----
 * A prefix delete is imported as an empty snapshot of the prefix: a Reset with no keys after it. */

enum ary_step ary_changes_check_remove(struct ary_api *api, struct ary_call *call)
{
	bool confirmed = false;
	struct ary_buf storage = {0};
	struct ary_bytes prefix = {NULL, 0};
	enum ary_step step = ary_query_flag(call, "confirm", &confirmed);

	(void)api;
	if (step == ARY_STEP_GO_ON)
		step = ary_kv_check_durability(call);
	if (step == ARY_STEP_GO_ON)
		step = ary_conditional_refuse(call, "a delete by prefix takes no precondition");
	if (step == ARY_STEP_GO_ON)
		step = ary_placement_check_move(call);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_text(call, "prefix", &storage, &prefix);
	if (step == ARY_STEP_GO_ON && !ary_query_has(call, "prefix"))
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "prefix is missing; it selects the keys to delete");
	else if (step == ARY_STEP_GO_ON && prefix.size == 0 && !confirmed)
		step = ary_problem_respond(
			call, ARY_PROBLEM_INVALID_PARAMETER,
			"an empty prefix deletes all keys; to do that, add the parameter confirm");
	ary_buf_release(&storage);
	return step;
}

/* Feeds the importer of CALL an empty snapshot of PREFIX, which removes its keys. The snapshot is a
 * Reset for each part of PREFIX that the caller may write, and a closing Mark. */
static enum ary_importer_state add_resets(const struct ary_call *call, struct ary_bytes prefix)
{
	const struct import_job *job = call->work;
	const struct ary_prefixes *allowed = ary_access_keys(call, ARY_PERMISSION_WRITE);
	const struct ary_change mark = {
		.op = ARY_CHANGE_MARK,
		.partial = !ary_access_has(call, ARY_PERMISSION_WRITE, prefix),
	};
	struct ary_change part = {.op = ARY_CHANGE_RESET, .key = prefix};
	enum ary_importer_state state = ARY_IMPORTER_TAKEN;
	size_t at = 0;

	if (allowed == NULL)
		state = ary_importer_push_change(job->importer, &part);
	while (allowed != NULL && state == ARY_IMPORTER_TAKEN &&
	       ary_prefixes_next_below(allowed, prefix, &at, &part.key))
		state = ary_importer_push_change(job->importer, &part);
	return state == ARY_IMPORTER_TAKEN ? ary_importer_push_change(job->importer, &mark) : state;
}

/* One step of a prefix delete: removes the next keys. Returns PARK while removals are in flight.
 * Responds once no keys are left. */
static enum ary_step remove_next(struct ary_call *call)
{
	const struct import_job *job = call->work;
	enum ary_importer_state state = ary_importer_finish(job->importer);
	struct ary_importer_report report;
	json_t *root;

	if (state == ARY_IMPORTER_FULL)
		return ARY_STEP_PARK;
	ary_importer_report(job->importer, &report);
	if (state == ARY_IMPORTER_FAILED)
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

	/* Check the placement only now, after the ReadIndex wait. Otherwise the delete could
	 * silently miss keys that have moved to another shard. A migration (`move`) skips the
	 * check, because it deletes this shard's old copy of such keys. */
	if (step == ARY_STEP_GO_ON && !ary_query_has(call, "move"))
		step = ary_placement_route_prefix(api, call, prefix);
	if (step == ARY_STEP_GO_ON)
		step = begin(api, call);
	/* The keys are deleted by importing Reset lines for the prefix. If that has failed already,
	 * remove_next reports the error. */
	if (step == ARY_STEP_GO_ON)
		step = add_resets(call, prefix) == ARY_IMPORTER_FAILED ? remove_next(call)
								       : ARY_STEP_PARK;
	ary_buf_release(&storage);
	return step;
}

void ary_changes_launch_remove(struct ary_api *api, struct ary_call *call)
{
	const struct import_job *job = call->work;

	(void)api;
	ary_importer_await(job->importer, ary_call_wake, call);
}

/* Continues a prefix delete after `wake`. While keys are left, sets no response, so that the call
 * parks again. */
void ary_changes_finish_remove(struct ary_api *api, struct ary_call *call)
{
	if (ary_access_recheck(api, call) == ARY_STEP_GO_ON)
		(void)remove_next(call);
}
