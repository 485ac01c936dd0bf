/* SPDX-License-Identifier: MIT */
#include "api/history/undo.h"

#include <stdlib.h>

#include "api/auth/authorize.h"
#include "api/auth/tokens.h"
#include "api/history/query.h"
#include "api/history/version_json.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "api/rate/rate.h"
#include "base/alloc.h"
#include "base/diag.h"
#include "base/gzip.h"
#include "base/memory/charge.h"
#include "env/thread.h"
#include "store/history/undo.h"

#define TYPE_LINES "application/x-ndjson"

/* The maximum number of keys in one page of an undo. */
enum { PAGE_KEYS_MAX = 1000000 };

/* A client gets a heartbeat after it has waited this long for its next byte. A shard that proxies
 * the request waits only ARY_FAILOVER_TIMEOUT_MS. */
enum { HEARTBEAT_MS = 2000 };

/* The memory of a stream besides its keys and the chunk that is being sent: the next chunk, and a
 * reader of the log. */
enum { STREAM_BYTES = 512 * 1024 };

/* The history thread compresses this much of a chunk. Only a long line makes a chunk longer. */
enum { DEFLATE_BYTES_MAX = 320 * 1024 };

/* Resumes the call or the response that waits for a chunk. All zero: none waits. */
struct waiter {
	void (*wake)(void *context);
	void *context;
};

/* A response body that is produced in chunks. The call owns it until the response begins; then the
 * response owns it. While `is_producing`, only the history thread uses `changes`, `chunk`,
 * `chunk_sum`, `is_end` and the results in `request`. If the owner leaves meanwhile, that thread
 * frees the stream. */
struct stream {
	struct ary_history_request request; /* must be first */
	struct ary_history_changes_options options;
	struct ary_buf prefix;
	struct ary_buf next;
	struct ary_buf excepted; /* for ARY_UNDO_EXCEPT_HEADER; set before the call is woken */
	/* a reference to the client's grant; NULL: the client may write all keys */
	struct ary_grant *grant;
	struct ary_history_changes *changes; /* NULL after the last chunk */
	struct ary_undo_reservation reservation;
	struct ary_charge charge; /* STREAM_BYTES, if memory is short */
	struct ary_buf chunk;
	bool is_gzip; /* each chunk and heartbeat is a gzip frame */
	struct ary_gzip_sum chunk_sum;
	struct ary_gzip_sum taken_sum; /* of all frames that the event loop has taken */
	bool is_end;		       /* `chunk` is the last chunk */
	bool is_taken; /* the event loop has taken `chunk`, and not yet asked for the next one */
	bool has_sent; /* the event loop got some bytes when it was last woken */
	struct ary_mutex lock; /* guards the fields below */
	struct waiter waiter;
	uint64_t heartbeat_ms; /* when the next heartbeat is due, by the monotonic clock */
	bool is_producing;     /* a chunk is being made, or is queued for the history thread */
	bool is_orphaned;      /* the owner has left */
};

static void close_changes(struct stream *stream)
{
	ary_history_changes_close(stream->changes);
	stream->changes = NULL;
	ary_undo_reserve_give(&stream->reservation);
	ary_charge_lower(&stream->charge, 0);
}

static void free_stream(struct stream *stream)
{
	close_changes(stream);
	ary_grant_unref(stream->grant);
	ary_buf_release(&stream->prefix);
	ary_buf_release(&stream->next);
	ary_buf_release(&stream->excepted);
	ary_buf_release(&stream->chunk);
	ary_mutex_release(&stream->lock);
	free(stream);
}

/* Frees the stream in CONTEXT for its owner, or leaves that to end_chunk. */
static void close_stream(void *context)
{
	struct stream *stream = context;

	ary_mutex_lock(&stream->lock);
	bool is_in_use = stream->is_producing;
	stream->is_orphaned = true;
	ary_mutex_unlock(&stream->lock);
	if (!is_in_use)
		free_stream(stream);
}

/* ---- Producing the body, on the history thread ---- */

static void wake_call(void *context)
{
	struct ary_call *call = context;

	call->wake(call);
}

static bool is_heartbeat_due_locked(const struct stream *stream) ARY_REQUIRES(&stream->lock)
{
	return ary_monotonic_ms(stream->request.env) >= stream->heartbeat_ms;
}

/* Wakes the event loop without a chunk, if a heartbeat is due. */
static void request_heartbeat(struct ary_history_query *query)
{
	struct stream *stream = (struct stream *)(void *)query;
	struct waiter waiter = {NULL, NULL};

	ary_mutex_lock(&stream->lock);
	if (is_heartbeat_due_locked(stream)) {
		waiter = stream->waiter;
		stream->waiter = (struct waiter){NULL, NULL};
	}
	ary_mutex_unlock(&stream->lock);
	if (waiter.wake != NULL)
		waiter.wake(waiter.context);
}

/* The abandon check of a stream. Also drives its heartbeats, and yields to queued queries. Once
 * the response has begun, a heartbeat that cannot be sent shows that the client has left. */
static bool is_abandoned(void *context)
{
	struct stream *stream = context;

	ary_history_worker_yield(stream->request.store);
	request_heartbeat(&stream->request.query);
	ary_mutex_lock(&stream->lock);
	bool is_parked = stream->waiter.wake == wake_call;
	bool is_orphaned = stream->is_orphaned;
	ary_mutex_unlock(&stream->lock);
	return is_parked ? ary_history_request_is_abandoned(&stream->request) : is_orphaned;
}

/* Hands `chunk`, or the error in REQUEST, to the event loop. After a refusal, on any thread. */
static void end_chunk(struct ary_history_request *request)
{
	struct stream *stream = (struct stream *)(void *)request;

	ary_mutex_lock(&stream->lock);
	struct waiter waiter = stream->waiter;
	bool is_orphaned = stream->is_orphaned;
	stream->waiter = (struct waiter){NULL, NULL};
	stream->is_producing = false;
	ary_mutex_unlock(&stream->lock);
	if (is_orphaned)
		free_stream(stream);
	if (waiter.wake != NULL)
		waiter.wake(waiter.context);
}

/* Fills `chunk`. Frees the memory of the undo before the client has the last chunk, so that its
 * request for the next page finds that memory. */
static enum ary_status read_changes(struct stream *stream, struct ary_error *err)
{
	ary_history_changes_set_abandon_check(stream->changes, is_abandoned, stream);
	enum ary_status status =
		ary_history_changes_next(stream->changes, &stream->chunk, &stream->is_end, err);

	if (stream->is_end)
		close_changes(stream);
	const struct ary_gzip_limits limits = {DEFLATE_BYTES_MAX, stream->options.budget};

	if (status == ARY_OK && stream->is_gzip &&
	    !ary_gzip_frame(&stream->chunk, 0, limits, &stream->chunk_sum))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a gzip frame");
	return status;
}

/* Produces the next chunk of the response body. */
static void make_chunk(struct ary_history_query *query, const atomic_bool *stopped,
		       const struct ary_error *err)
{
	struct stream *stream = (struct stream *)(void *)query;

	(void)stopped;
	stream->request.err = *err;
	if (err->status == ARY_OK && is_abandoned(stream))
		(void)ary_fail(&stream->request.err, ARY_BUSY, "the client has disconnected");
	else if (err->status == ARY_OK)
		stream->request.err.status = read_changes(stream, &stream->request.err);
	end_chunk(&stream->request);
}

/* ---- Sending the body, on the event loop ---- */

static void prepare(void *context, void (*wake)(void *wake_context), void *wake_context)
{
	struct stream *stream = context;
	struct ary_history_query *query = &stream->request.query;
	bool needs_chunk = stream->is_taken && !stream->is_end;

	ary_mutex_lock(&stream->lock);
	bool must_wait = needs_chunk || stream->is_producing;
	stream->is_producing = must_wait;
	if (must_wait)
		stream->waiter = (struct waiter){wake, wake_context};
	if (stream->has_sent)
		stream->heartbeat_ms = ary_monotonic_ms(stream->request.env) + HEARTBEAT_MS;
	ary_mutex_unlock(&stream->lock);
	if (needs_chunk) {
		stream->is_taken = false;
		query->answer = make_chunk;
		query->is_continuation = true;
		ary_history_worker_submit(stream->request.store, query);
	} else if (!must_wait) {
		wake(wake_context);
	}
}

/* Whether the event loop was woken for a heartbeat, and the chunk is still not ready. */
static bool is_pending(struct stream *stream)
{
	ary_mutex_lock(&stream->lock);
	bool is_producing = stream->is_producing;
	ary_mutex_unlock(&stream->lock);
	return is_producing;
}

/* Appends a heartbeat to OUT. Returns false if there is no memory. */
static bool put_heartbeat(struct stream *stream, struct ary_buf *out)
{
	size_t start = out->size;
	struct ary_gzip_sum sum;

	if (!ary_buf_append(out, ary_bytes_of("\n")))
		return false;
	if (!stream->is_gzip)
		return true;
	if (!ary_gzip_frame(out, start, (struct ary_gzip_limits){0}, &sum))
		return false;
	stream->taken_sum = ary_gzip_sum_add(stream->taken_sum, sum);
	return true;
}

/* Replaces the bytes in OUT with `chunk` if IS_READY. Without any lines, OUT gets a heartbeat if
 * one is due. Returns false if there is no memory. */
static bool take_bytes(struct stream *stream, bool is_ready, struct ary_buf *out)
{
	out->size = 0;
	if (is_ready) {
		struct ary_buf empty = *out;

		/* Do not keep the buffer of a long line. */
		if (empty.capacity > STREAM_BYTES)
			ary_buf_release(&empty);
		*out = stream->chunk;
		stream->chunk = empty;
		stream->is_taken = true;
		stream->taken_sum = ary_gzip_sum_add(stream->taken_sum, stream->chunk_sum);
	}
	ary_mutex_lock(&stream->lock);
	bool needs_heartbeat = out->size == 0 && !(is_ready && stream->is_end) &&
			       is_heartbeat_due_locked(stream);
	ary_mutex_unlock(&stream->lock);
	stream->has_sent = out->size > 0 || needs_heartbeat;
	return !needs_heartbeat || put_heartbeat(stream, out);
}

/* As take_bytes, for the beginning of the body. After a gzip header, take_chunk takes the first
 * chunk. So a response in gzip is always streamed. */
static bool take_beginning(struct stream *stream, bool is_ready, struct ary_buf *out)
{
	if (!stream->is_gzip)
		return take_bytes(stream, is_ready, out);
	stream->has_sent = !is_ready;
	return ary_gzip_put_header(out) && (is_ready || put_heartbeat(stream, out));
}

/* Puts the prepared chunk or a heartbeat into OUT. Aborts the response if producing the chunk
 * failed, or if the client's permissions have changed. */
static bool take_chunk(void *context, struct ary_buf *out, bool *is_end_out)
{
	struct stream *stream = context;
	const struct ary_error *err = &stream->request.err;
	bool is_ready = !is_pending(stream);

	if (ary_grant_is_revoked(stream->grant))
		return false;
	if (is_ready && err->status != ARY_OK) {
		/* History is dropped by design, and damage has a log message of its own. */
		ary_diag_cut_off(err->status == ARY_FORGOTTEN ? ARY_DIAG_WARN : ARY_DIAG_ERROR,
				 "past_cut_off", err);
		return false;
	}
	*is_end_out = is_ready && stream->is_end;
	/* The http layer asks once more after the last chunk. */
	bool needs_trailer = stream->is_gzip && *is_end_out && !stream->is_taken;

	return take_bytes(stream, is_ready, out) &&
	       (!needs_trailer || ary_gzip_put_trailer(stream->taken_sum, out));
}

/* ---- The request ---- */

enum ary_step ary_undo_check_selectors(struct ary_call *call)
{
	const bool is_undo = ary_query_has(call, "undo");
	const bool is_diff = ary_query_has(call, "diff");
	const char *mistake = NULL;

	if (!is_undo && !is_diff && (ary_query_has(call, "limit") || ary_query_has(call, "next")))
		mistake = "limit and next need undo or diff";
	else if (!is_diff && (ary_query_has(call, "until") || ary_query_has(call, "include")))
		mistake = "until and include need diff";
	else if (!is_undo && ary_query_has(call, "deleted"))
		mistake = "deleted needs undo";
	if (mistake != NULL)
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER, "%s", mistake);
	return ARY_STEP_GO_ON;
}

static bool list_prefixes(const struct ary_prefixes *prefixes, struct ary_buf *out)
{
	bool fits = true;

	for (size_t i = 0; fits && i < prefixes->count; i++)
		fits = (i == 0 || ary_buf_append(out, ary_bytes_of(","))) &&
		       ary_percent_encode(ary_buf_view(&prefixes->items[i].text), out);
	return fits;
}

/* Opens the stream of changes for an undo, export or diff, and produces the first chunk
 * of the response. */
static enum ary_status begin_changes(struct ary_history_request *request,
				     struct ary_history *history, struct ary_error *err)
{
	struct stream *stream = (struct stream *)(void *)request;
	enum ary_status status =
		ary_history_changes_open(history, &stream->options, &stream->changes, err);

	if (status != ARY_OK)
		return status;
	if (!list_prefixes(ary_history_changes_excepted(stream->changes), &stream->excepted))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a header");
	ary_mutex_lock(&stream->lock);
	stream->is_producing = true;
	stream->heartbeat_ms = request->launched_ms + HEARTBEAT_MS;
	ary_mutex_unlock(&stream->lock);
	request->query.on_delay = request_heartbeat;
	return read_changes(stream, err);
}

/* Reads the kind of the stream, its points in time, and the parameters of only one kind. */
static enum ary_step read_kind(struct ary_api *api, struct ary_call *call,
			       struct ary_history_changes_options *options)
{
	static const char *const selectors[] = {
		[ARY_HISTORY_EXPORT] = "at",
		[ARY_HISTORY_UNDO] = "undo",
		[ARY_HISTORY_DIFF] = "diff",
	};

	if (!ary_query_has(call, "at"))
		options->kind = ary_query_has(call, "undo") ? ARY_HISTORY_UNDO : ARY_HISTORY_DIFF;
	options->has_until = ary_query_has(call, "until");
	options->put_diff = ary_version_json_diff;
	enum ary_step step =
		ary_history_request_read_time(api, call, selectors[options->kind], &options->when);

	if (step == ARY_STEP_GO_ON && options->has_until)
		step = ary_history_request_read_time(api, call, "until", &options->until);
	if (step == ARY_STEP_GO_ON)
		step = ary_history_request_read_include(call, &options->with_values);
	return step == ARY_STEP_GO_ON ? ary_query_flag(call, "deleted", &options->only_deleted)
				      : step;
}

static enum ary_step read_options(struct ary_api *api, struct ary_call *call, struct stream *stream)
{
	struct ary_history_changes_options *options = &stream->options;
	enum ary_step step = read_kind(api, call, options);

	if (step == ARY_STEP_GO_ON)
		step = ary_query_text(call, "prefix", &stream->prefix, &options->keys.prefix);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_text(call, "next", &stream->next, &options->next);
	options->is_page = ary_query_has(call, "limit");
	if (step == ARY_STEP_GO_ON && options->is_page)
		step = ary_query_number(call, "limit", 1, PAGE_KEYS_MAX, &options->keys_max);
	if (step != ARY_STEP_GO_ON)
		return step;
	/* Copy the prefix, because the response may outlive the request's headers. */
	if (options->keys.prefix.size > 0 && stream->prefix.size == 0 &&
	    !ary_buf_append(&stream->prefix, options->keys.prefix))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	options->keys.prefix = ary_buf_view(&stream->prefix);
	return step;
}

/* Charges STREAM if memory is short. Without a reservation, it must leave half of the budget. */
static enum ary_step charge(struct ary_api *api, struct ary_call *call, struct stream *stream)
{
	struct ary_budget *budget = ary_api_capped_bytes(api);
	bool may_take = budget == NULL || stream->reservation.slot != NULL ||
			ary_budget_fits(budget, ary_budget_max(budget) / 2 + STREAM_BYTES);

	stream->charge.budget = budget;
	if (may_take && ary_charge_raise(&stream->charge, STREAM_BYTES, NULL) == ARY_OK)
		return ARY_STEP_GO_ON;
	return ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_BYTES,
				   "other requests use the memory for undos and exports");
}

enum ary_step ary_undo_begin(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_history_request_route(api, call);

	if (step != ARY_STEP_GO_ON)
		return step;
	struct stream *stream = ary_try_alloc_zeroed(sizeof(*stream));
	if (stream == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	call->work = stream;
	call->free_work = close_stream;
	ary_mutex_init(&stream->lock);
	stream->waiter = (struct waiter){wake_call, call};
	stream->is_gzip = ary_compressor_takes_feed(&api->compressor, call, TYPE_LINES);
	stream->request.query.length = ARY_HISTORY_LENGTH_STREAM;
	stream->request.on_end = end_chunk;
	stream->request.find = begin_changes;
	stream->options.budget = ary_api_flight_bytes(api);
	stream->options.bytes_max = ary_rate_stream_bytes_max(call);
	stream->reservation = ary_undo_reserve_take(&api->rate->undo_reserve, call,
						    ary_budget_max(stream->options.budget));
	stream->options.bytes_min = stream->reservation.bytes_min;
	if (call->grant != NULL) {
		stream->grant = ary_grant_ref(call->grant);
		stream->options.keys.only = &stream->grant->keys[ARY_PERMISSION_WRITE];
	}
	step = read_options(api, call, stream);
	if (step == ARY_STEP_GO_ON)
		step = charge(api, call, stream);
	return step == ARY_STEP_GO_ON ? ARY_STEP_PARK : step;
}

void ary_undo_finish(struct ary_api *api, struct ary_call *call)
{
	struct stream *stream = call->work;
	struct ary_response *response = &call->response;
	struct ary_buf body = {0};
	bool is_ready = !is_pending(stream);

	if (is_ready ? !ary_history_request_succeeded(api, call)
		     : ary_access_recheck(api, call) != ARY_STEP_GO_ON)
		return;
	if (!ary_history_request_keeps_grant(call, stream->grant))
		return;
	if (!take_beginning(stream, is_ready, &body)) {
		ary_buf_release(&body);
		(void)ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
		return;
	}
	ary_respond_owned(response, 200, TYPE_LINES, &body);
	ary_response_constant(response, "Cache-Control", "no-store");
	ary_response_constant(response, "X-Accel-Buffering", "no");
	if (stream->excepted.size > 0)
		ary_response_plain(response, ARY_UNDO_EXCEPT_HEADER,
				   ary_buf_view(&stream->excepted));
	if (stream->is_gzip)
		ary_compressor_label_feed(response);
	else if (is_ready && stream->is_end)
		return;
	call->work = NULL;
	response->source = (struct ary_body_source){take_chunk, close_stream, stream, prepare};
	response->body.size = ARY_BODY_SIZE_UNKNOWN;
	/* Close after HEAD: the HTTP library sends a final chunk even for HEAD. */
	response->close = call->method == ARY_HEAD;
}
