/* SPDX-License-Identifier: MIT */
#include "api/history/undo.h"

#include <stdlib.h>

#include "api/auth/tokens.h"
#include "api/history/query.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "api/proxy/placement.h"
#include "api/rate/rate.h"
#include "base/alloc.h"
#include "base/diag.h"
#include "store/history/undo.h"

/* The maximum number of keys in one page of an undo. */
enum { PAGE_KEYS_MAX = 1000000 };

/* A response body that is produced in chunks. The call owns it until the response begins; then the
 * response owns it. */
struct stream {
	struct ary_history_request request; /* must be first */
	struct ary_history_changes_options options;
	struct ary_buf prefix;
	struct ary_buf next;
	/* a reference to the client's grant; NULL: the client may write all keys */
	struct ary_grant *grant;
	struct ary_history_changes *changes; /* NULL after the last chunk */
	struct ary_undo_reservation reservation;
	struct ary_buf chunk;
	bool is_end;			  /* `chunk` is the last chunk */
	void (*wake)(void *wake_context); /* called when `chunk` is ready */
	void *wake_context;
};

static void close_changes(struct stream *stream)
{
	ary_history_changes_close(stream->changes);
	stream->changes = NULL;
	ary_undo_reserve_give(&stream->reservation);
}

static void free_stream(void *context)
{
	struct stream *stream = context;

	close_changes(stream);
	ary_grant_unref(stream->grant);
	ary_buf_release(&stream->prefix);
	ary_buf_release(&stream->next);
	ary_buf_release(&stream->chunk);
	free(stream);
}

/* ---- The body ---- */

/* Fills `chunk`. Frees the memory of the undo before the client has the last chunk, so that its
 * request for the next page finds that memory. */
static enum ary_status read_changes(struct stream *stream, struct ary_error *err)
{
	enum ary_status status =
		ary_history_changes_next(stream->changes, &stream->chunk, &stream->is_end, err);

	if (stream->is_end)
		close_changes(stream);
	return status;
}

/* Produces the next chunk of the response body. Runs on the history thread. */
static void make_chunk(struct ary_history_query *query, const atomic_bool *stopped,
		       const struct ary_error *err)
{
	struct stream *stream = (struct stream *)(void *)query;

	(void)stopped;
	stream->request.err = *err;
	if (err->status == ARY_OK)
		stream->request.err.status = read_changes(stream, &stream->request.err);
	stream->wake(stream->wake_context);
}

static void prepare(void *context, void (*wake)(void *wake_context), void *wake_context)
{
	struct stream *stream = context;

	stream->chunk.size = 0;
	if (stream->is_end) {
		wake(wake_context);
		return;
	}
	stream->wake = wake;
	stream->wake_context = wake_context;
	stream->request.query.answer = make_chunk;
	stream->request.query.is_continuation = true;
	ary_history_worker_submit(stream->request.store, &stream->request.query);
}

/* Swaps the prepared chunk into OUT. Aborts the response if producing the chunk failed, or if the
 * client's permissions have changed. */
static bool take_chunk(void *context, struct ary_buf *out, bool *is_end_out)
{
	struct stream *stream = context;
	const struct ary_error *err = &stream->request.err;
	struct ary_buf before = *out;

	if (ary_grant_is_revoked(stream->grant))
		return false;
	if (err->status != ARY_OK) {
		/* History is dropped by design, and damage has a log message of its own. */
		ary_diag_failure(err->status == ARY_FORGOTTEN ? ARY_DIAG_WARN : ARY_DIAG_ERROR,
				 "past_cut_off", err);
		return false;
	}
	*out = stream->chunk;
	stream->chunk = before;
	*is_end_out = stream->is_end;
	return true;
}

/* ---- The request ---- */

enum ary_step ary_undo_check_selectors(struct ary_call *call)
{
	if (!ary_query_has(call, "undo") &&
	    (ary_query_has(call, "limit") || ary_query_has(call, "next")))
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "limit and next need undo");
	return ARY_STEP_GO_ON;
}

/* Opens the stream of changes for an undo or a point-in-time export, and produces the first chunk
 * of the response. */
static enum ary_status begin_changes(struct ary_history_request *request,
				     struct ary_history *history, struct ary_error *err)
{
	struct stream *stream = (struct stream *)(void *)request;
	enum ary_status status =
		ary_history_changes_open(history, &stream->options, &stream->changes, err);

	if (status != ARY_OK)
		return status;
	return read_changes(stream, err);
}

static enum ary_step read_options(struct ary_api *api, struct ary_call *call, struct stream *stream)
{
	struct ary_history_changes_options *options = &stream->options;
	enum ary_step step;

	options->is_undo = ary_query_has(call, "undo");
	step = ary_history_request_read_time(api, call, options->is_undo ? "undo" : "at",
					     &options->when);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_text(call, "prefix", &stream->prefix, &options->prefix);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_text(call, "next", &stream->next, &options->next);
	options->is_page = ary_query_has(call, "limit");
	if (step == ARY_STEP_GO_ON && options->is_page)
		step = ary_query_number(call, "limit", 1, PAGE_KEYS_MAX, &options->keys_max);
	if (step != ARY_STEP_GO_ON)
		return step;
	/* Copy the prefix, because the response may outlive the request's headers. */
	if (options->prefix.size > 0 && stream->prefix.size == 0 &&
	    !ary_buf_append(&stream->prefix, options->prefix))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	options->prefix = ary_buf_view(&stream->prefix);
	return step;
}

enum ary_step ary_undo_begin(struct ary_api *api, struct ary_call *call)
{
	struct ary_buf storage = {0};
	struct ary_bytes prefix = {NULL, 0};
	enum ary_step step = ary_query_text(call, "prefix", &storage, &prefix);

	if (step == ARY_STEP_GO_ON)
		step = ary_placement_route_prefix(api, call, prefix);
	ary_buf_release(&storage);
	if (step != ARY_STEP_GO_ON)
		return step;
	struct stream *stream = ary_try_alloc_zeroed(sizeof(*stream));
	if (stream == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	call->work = stream;
	call->free_work = free_stream;
	stream->request.find = begin_changes;
	stream->options.budget = ary_api_flight_bytes(api);
	stream->options.bytes_max = ary_rate_stream_bytes_max(call);
	stream->reservation =
		ary_undo_reserve_take(&api->rate->undo_reserve, call, stream->options.budget->max);
	stream->options.bytes_min = stream->reservation.bytes_min;
	if (call->grant != NULL) {
		stream->grant = ary_grant_ref(call->grant);
		stream->options.only = &stream->grant->keys[ARY_PERMISSION_WRITE];
	}
	step = read_options(api, call, stream);
	return step == ARY_STEP_GO_ON ? ARY_STEP_PARK : step;
}

void ary_undo_finish(struct ary_api *api, struct ary_call *call)
{
	struct stream *stream = call->work;
	struct ary_response *response = &call->response;
	struct ary_error err;

	if (!ary_history_request_succeeded(api, call))
		return;
	if (ary_grant_is_revoked(stream->grant)) {
		(void)ary_fail(&err, ARY_BUSY, "the permissions of the caller have just changed");
		(void)ary_problem_respond_status(call, ARY_BUSY, &err);
		return;
	}
	ary_respond_owned(response, 200, "application/x-ndjson", &stream->chunk);
	ary_response_constant(response, "Cache-Control", "no-store");
	ary_response_constant(response, "X-Accel-Buffering", "no");
	if (stream->is_end)
		return;
	call->work = NULL;
	response->source = (struct ary_body_source){take_chunk, free_stream, stream, prepare};
	response->body.size = ARY_BODY_SIZE_UNKNOWN;
	/* Close after HEAD: the HTTP library sends a final chunk even for HEAD. */
	response->close = call->method == ARY_HEAD;
}
