/* SPDX-License-Identifier: MIT */
/* libmicrohttpd (MHD) calls on_target for the request line and on_completed at the end of a
 * request. In between, it calls on_request for the head, for each read of the body, at the end of
 * the body, after a suspension, and at each MHD_run while the request is held (suspend.h).
 *
 * If a response is queued in the callback for the head, MHD closes the connection afterwards. So
 * requests are answered in a later callback, unless the client must not send the body at all. */
#include "http/exchange.h"

#include <stdlib.h>
#include <string.h>

#include "api/proxy/proxy.h"
#include "base/check.h"
#include "base/memory/activity.h"
#include "http/exchange_private.h"
#include "http/finalize.h"
#include "http/header_space.h"
#include "http/hijack.h"
#include "http/reply.h"
#include "http/request.h"
#include "http/request_check.h"
#include "http/upstream/client.h"

/* ---- The end of a request ---- */

/* Counts the request as in flight, once it has fully arrived or is refused. Until then, its body
 * counts in `inbound`. A shutdown waits until both counts are zero. */
static void enter_flight(struct exchange *exchange)
{
	if (exchange->is_in_flight)
		return;
	exchange->is_in_flight = true;
	exchange->request->arrived_ns = exchange->shared->now_ns;
	ary_wait_group_enter(exchange->shared->flight);
}

/* Restarts the reply timeout for each part of a response body. */
static void begin_part(void *context)
{
	struct exchange *exchange = context;

	/* Resets the waiter, in case the connection was suspended until this part was ready. */
	ARY_CHECK(ary_waiters_poll(&exchange->shared->waiters, &exchange->waiter));
	set_deadline(exchange, ARY_DEADLINE_REPLY);
}

/* Suspends the connection until another thread has prepared the next part of its reply. */
static void wait_for_part(void *context)
{
	struct exchange *exchange = context;

	ary_deadline_clear(&exchange->shared->deadlines, &exchange->deadline);
	ary_waiters_add(&exchange->shared->waiters, &exchange->waiter, exchange->connection, false);
}

/* Resumes the waiting exchange, from any thread. The caller must not touch it afterwards. */
static void end_wait(void *context)
{
	struct exchange *exchange = context;

	ary_waiters_wake(&exchange->shared->waiters, &exchange->waiter);
}

/* Ends a streamed reply. MHD frees the connection, unless the reply was chunked and complete. */
static void end_stream(void *context, bool is_whole)
{
	struct exchange *exchange = context;

	if (!is_whole || !exchange->request->accepts_chunked)
		ary_waiters_reap(&exchange->shared->waiters, exchange->connection);
}

/* Queues the response. Frees the request body first, so only the reply stays in memory while it is
 * sent. A value is read before its memory is charged to the bytes in flight, so each loop may
 * briefly exceed that budget by one value. */
static enum MHD_Result reply(struct exchange *exchange)
{
	struct ary_budget *flight_bytes = ary_api_flight_bytes(exchange->shared->api);
	struct ary_call *call = &exchange->request->call;

	enter_flight(exchange);
	ary_waiters_note_work(&exchange->shared->waiters);
	exchange->state = STATE_REPLY;
	exchange->deadline.keeps_output = false;
	set_deadline(exchange, ARY_DEADLINE_REPLY);
	ary_body_end(&exchange->request->body);
	if (call->is_waiter && !ary_slot_wake(exchange->shared->slots.all, &exchange->slot))
		call->response.close = true;
	ary_meter_expect(&exchange->slot.meter,
			 ary_finalize_response(exchange->shared, exchange->request));
	if (call->response.is_cached)
		return ary_reply_queue_cached(exchange->connection, &call->response,
					      &exchange->request->lookup);
	return ary_reply_queue(exchange->connection, &call->response, flight_bytes,
			       &exchange->request->lookup,
			       (struct ary_reply_progress){begin_part, &exchange->shared->waiters,
							   exchange, wait_for_part, end_wait,
							   end_stream, exchange->shared->api});
}

/* Replies without reading the body. This ends the connection, because the body would be taken for
 * the next request. */
static enum MHD_Result reply_early(struct exchange *exchange)
{
	exchange->request->call.response.close = true;
	return reply(exchange);
}

/* The api layer calls this when the reply to a parked call is ready. */
static void wake(struct ary_call *call)
{
	end_wait(call->http_context);
}

/* The api layer calls this when a parked call starts to wait for a key to change (long poll). */
static void await_key(struct ary_call *call)
{
	struct exchange *exchange = call->http_context;

	ary_watchers_await_key(exchange->shared->watchers, &exchange->request->key_wait, call,
			       exchange->deadline.fd, &exchange->slot.meter);
}

/* Parks the request until its result is ready. In the middle of a request body, this suspends the
 * connection, or libmicrohttpd would keep calling us with the unconsumed bytes. */
static enum MHD_Result park(struct exchange *exchange, enum state state)
{
	struct ary_call *call = &exchange->request->call;

	if (state == STATE_PARKED && call->is_brief)
		exchange->waiter.kind = ARY_WAIT_BRIEF;
	else if (state != STATE_ADMIT && ary_api_may_abort(call))
		exchange->waiter.kind = state == STATE_PARKED ? ARY_WAIT_STEP : ARY_WAIT_CHUNK;
	if (exchange->slot.is_waiter)
		exchange->waiter.is_paced = ary_slots_follow_memory(exchange->shared->slots.all);
	/* A long poll would keep the value that it did not want in memory. */
	ary_reply_cache_unref(&exchange->request->lookup);
	exchange->state = state;
	ary_deadline_clear(&exchange->shared->deadlines, &exchange->deadline);
	call->wake = wake;
	ary_waiters_add(&exchange->shared->waiters, &exchange->waiter, exchange->connection,
			exchange->waiter.kind == ARY_WAIT_BRIEF &&
				exchange->shared->library.is_tested);
	ary_api_launch(exchange->shared->api, call);
	return MHD_YES;
}

/* Hands the connection to the watchers thread, or refuses the request if that is not possible. */
static enum MHD_Result hijack(struct exchange *exchange)
{
	struct ary_exchanges *shared = exchange->shared;
	const struct ary_hijack args = {
		.shared = shared,
		.connection = exchange->connection,
		.fd = exchange->deadline.fd,
		.waiter = &exchange->waiter,
		.is_chunked = exchange->request->accepts_chunked,
	};

	if (!ary_hijack(&args, &exchange->request->call))
		return reply(exchange);
	ary_finalize_count(shared, exchange->request);
	ary_deadline_clear(&shared->deadlines, &exchange->deadline);
	ary_waiters_note_work(&shared->waiters);
	exchange->state = STATE_REPLIED;
	return MHD_YES;
}

/* Parks a request that begins to wait for a change, or refuses it. */
static enum MHD_Result park_waiter(struct exchange *exchange)
{
	struct ary_exchanges *shared = exchange->shared;
	struct ary_call *call = &exchange->request->call;
	uint64_t proxy_bytes = ary_proxy_is_active(call) ? ARY_UPSTREAM_WAITER_BYTES : 0;

	if (ary_slot_wait(shared->slots.all, &exchange->slot,
			  shared->room_bytes - exchange->request->room_bytes, proxy_bytes))
		return park(exchange, STATE_PARKED);
	ary_api_refuse_waiter(shared->api, call);
	return reply(exchange);
}

static enum MHD_Result handle_step(struct exchange *exchange, enum ary_step step)
{
	if (step == ARY_STEP_PARK)
		return exchange->request->call.is_waiter && !exchange->slot.is_waiter
			       ? park_waiter(exchange)
			       : park(exchange, STATE_PARKED);
	if (step == ARY_STEP_HIJACK)
		return hijack(exchange);
	return reply(exchange);
}

static enum MHD_Result begin(struct exchange *exchange)
{
	enter_flight(exchange);
	if (!ary_finalize_trailers(exchange->shared, exchange->request, exchange->connection)) {
		ary_finalize_refuse_head(exchange->shared, exchange->request);
		return reply(exchange);
	}
	enum ary_step step = ary_api_begin(exchange->shared->api, &exchange->request->call);

	if (step != ARY_STEP_RESPOND || !ary_finalize_defer(exchange->shared, exchange->request))
		return handle_step(exchange, step);
	exchange->state = STATE_DRAIN;
	return MHD_YES;
}

static enum MHD_Result finish(struct exchange *exchange)
{
	exchange->state = STATE_REPLY;
	return handle_step(exchange,
			   ary_api_finish(exchange->shared->api, &exchange->request->call));
}

/* ---- The head ---- */

void *ary_exchange_on_target(void *context, const char *target, struct MHD_Connection *connection)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
	struct exchange *exchange = info != NULL ? info->socket_context : NULL;

	(void)context;
	if (exchange == NULL || !ary_slot_use(&exchange->shared->slots, &exchange->slot))
		return NULL;
	ary_activity_note();
	if (exchange->deadline.kind != ARY_DEADLINE_HEADER)
		set_deadline(exchange, ARY_DEADLINE_HEADER);
	if (exchange->request == NULL)
		exchange->request = ary_request_pool_get(&exchange->shared->pool);
	if (exchange->request != NULL)
		ary_http_request_set_target(exchange->request, target != NULL ? target : "");
	return exchange;
}

/* Discards the rest of a refused body in STATE. The connection counts as idle meanwhile. */
static enum MHD_Result discard(struct exchange *exchange, enum state state)
{
	exchange->state = state;
	ary_slot_idle(&exchange->shared->slots, &exchange->slot, exchange->shared->now_ms);
	return MHD_YES;
}

/* Writes the reply to the socket before the body has ended, which MHD cannot do. Lingering close:
 * the body is then discarded, because closing with unread data resets the connection, and could
 * lose the reply. A connection over the limit closes at once, to leave room for probes. */
static enum MHD_Result reply_directly(struct exchange *exchange)
{
	struct ary_call *call = &exchange->request->call;

	ary_finalize_count(exchange->shared, exchange->request);
	bool is_sent = ary_reply_send_early(exchange->deadline.fd, &call->response,
					    ary_reply_is_size_only(call));
	exchange->state = STATE_REPLIED;
	return is_sent && !call->is_over_limit ? discard(exchange, STATE_REPLIED) : MHD_NO;
}

/* Sends the error for a request whose head was refused. A body that is short or of unknown length
 * is discarded first, to keep the connection, unless the client awaits `100 Continue`. */
static enum MHD_Result refuse(struct exchange *exchange)
{
	const struct ary_call *call = &exchange->request->call;
	bool is_long = call->request.has_length && !ary_body_is_short(&exchange->request->body);

	ary_body_release(&exchange->request->body);
	if (call->request.has_body && (exchange->request->expects_continue ||
				       (is_long && call->is_over_limit) || call->usage.is_excess))
		return reply_early(exchange);
	return is_long ? reply_directly(exchange) : discard(exchange, STATE_DRAIN);
}

/* Goes on with STEP, the result of the admission. */
static enum MHD_Result admit(struct exchange *exchange, enum ary_step step)
{
	struct ary_call *call = &exchange->request->call;
	struct ary_api *api = exchange->shared->api;

	if (step == ARY_STEP_PARK)
		return park(exchange, STATE_ADMIT);
	ary_body_begin(&exchange->request->body, api, call);
	if (call->request.has_body)
		set_deadline(exchange, ARY_DEADLINE_BODY);
	if (exchange->request->expects_continue)
		ary_waiters_note_work(&exchange->shared->waiters);
	if (step != ARY_STEP_GO_ON)
		return refuse(exchange);
	enum ary_status status = ary_body_make_room(&exchange->request->body);
	if (status != ARY_OK) {
		ary_api_refuse_body(api, call, status);
		return refuse(exchange);
	}
	if (!ary_header_space_fits_write(call, exchange->request->room_bytes)) {
		ary_finalize_refuse_head(exchange->shared, exchange->request);
		return refuse(exchange);
	}
	ary_body_track(&exchange->request->body, &exchange->shared->inbound);
	exchange->state = STATE_BODY;
	return MHD_YES;
}

static const struct ary_value *find_value(void *context, uint64_t seq)
{
	struct exchange *exchange = context;

	return ary_reply_cache_find(exchange->shared->replies, seq, &exchange->request->lookup);
}

static bool has_head(void *context, uint64_t seq, uint32_t variant)
{
	struct exchange *exchange = context;

	return ary_finalize_has_head(exchange->shared, exchange->request, seq, variant);
}

static const struct ary_call_cache reply_cache = {find_value, has_head};

static enum MHD_Result handle_head(struct exchange *exchange, const char *method,
				   const char *version)
{
	struct ary_request_framing framing;
	struct ary_request_error error;
	struct ary_http_request *request = exchange->request;

	if (exchange->shared->is_closing || request == NULL || !request->has_target)
		return MHD_NO;
	struct ary_call *call = &request->call;
	atomic_store_explicit(&exchange->shared->requested_ms, exchange->shared->now_ms,
			      memory_order_relaxed);
	ary_call_init(call);
	call->http_context = exchange;
	call->spares = &request->spares;
	call->queue = &exchange->shared->queue;
	atomic_init(&call->client_fd, exchange->deadline.fd);
	call->cache = &reply_cache;
	call->await_key = exchange->shared->watchers != NULL ? await_key : NULL;
	request->has_call = true;
	request->accepts_chunked = strcmp(version, MHD_HTTP_VERSION_1_0) != 0;
	call->is_over_limit =
		!ary_slot_admits(exchange->shared->slots.all, &exchange->slot, method);
	call->is_for_probes = exchange->shared->is_for_probes;
	call->request.method = ary_bytes_of(method);
	call->request.target = ary_buf_view(&request->target);
	bool has_fields = ary_http_request_set_fields(request, exchange->connection,
						      exchange->shared->room_bytes);
	ary_finalize_note_client(exchange->shared, request, exchange->deadline.fd);
	if (!has_fields) {
		ary_api_refuse_body(exchange->shared->api, call, ARY_NO_MEMORY);
		return reply_early(exchange);
	}
	struct ary_request_layout layout = {&call->request, request->target_start,
					    ary_bytes_of(version)};
	if (ary_request_check(&call->request, layout.version, &framing, &error) &&
	    (exchange->shared->library.is_strict || ary_request_check_layout(&layout, &error))) {
		ary_http_request_accept_head(request, &framing);
		return admit(exchange, ary_api_admit(exchange->shared->api, call));
	}
	ary_api_refuse(exchange->shared->api, call, error.status, error.slug, error.detail);
	return reply_early(exchange);
}

/* ---- The body ---- */

/* Replies to a request that failed in the middle of its body. If the rest of the body is known to
 * be short, it is discarded first, and the connection stays open. */
static enum MHD_Result reply_in_body(struct exchange *exchange)
{
	ary_body_release(&exchange->request->body);
	if (ary_body_is_short(&exchange->request->body))
		return discard(exchange, STATE_DRAIN);
	return reply_directly(exchange);
}

/* Stores a full chunk of the body, and suspends the connection meanwhile. libmicrohttpd must hold
 * bytes of the next chunk already, or it would not call back at once after the resume. */
static enum MHD_Result store_chunk(struct exchange *exchange)
{
	if (ary_api_begin_chunk(exchange->shared->api, &exchange->request->call) == ARY_STEP_PARK)
		return park(exchange, STATE_STORING);
	return reply_in_body(exchange);
}

/* Passes DATA of a streamed body to the api layer. Each newline restarts the body timeout. */
static enum MHD_Result stream(struct exchange *exchange, struct ary_bytes *data)
{
	struct ary_bytes before = *data;
	enum ary_step step = ary_body_stream(&exchange->request->body, data);

	exchange->deadline.keeps_output = step == ARY_STEP_GO_ON;
	if (memchr(before.data, '\n', before.size - data->size) != NULL)
		set_deadline(exchange, ARY_DEADLINE_BODY);
	if (step == ARY_STEP_PARK)
		return park(exchange, STATE_STORING);
	return step == ARY_STEP_RESPOND ? reply_in_body(exchange) : MHD_YES;
}

/* Buffers DATA, and stores each full chunk. Each MiB restarts the body timeout. */
static enum MHD_Result buffer_body(struct exchange *exchange, struct ary_bytes *data)
{
	struct ary_call *call = &exchange->request->call;
	struct ary_body *body = &exchange->request->body;
	uint64_t before = body->received_bytes >> 20;
	enum ary_status status = ary_body_buffer(body, data);

	if (body->received_bytes >> 20 != before)
		set_deadline(exchange, ARY_DEADLINE_BODY);
	if (status == ARY_OK)
		return data->size > 0 ? store_chunk(exchange) : MHD_YES;
	ary_api_refuse_body(exchange->shared->api, call, status);
	if (call->body_bytes_max > 0)
		return reply_in_body(exchange);
	/* This request must not have a body. Discards the body as if the head had been refused. */
	return discard(exchange, STATE_DRAIN);
}

/* Discards DATA, bytes of a refused body. If a body without Content-Length turns out too long to
 * discard, replies before it ends. After the reply, each MiB restarts the body timeout. */
static enum MHD_Result drain(struct exchange *exchange, struct ary_bytes *data)
{
	struct ary_body *body = &exchange->request->body;
	bool has_replied = exchange->state == STATE_REPLIED;
	uint64_t before = body->drained_bytes >> 20;
	bool goes_on = ary_body_drain(body, *data, has_replied);

	data->size = 0;
	if (has_replied && body->drained_bytes >> 20 != before)
		set_deadline(exchange, ARY_DEADLINE_BODY);
	if (goes_on)
		return MHD_YES;
	return has_replied ? MHD_NO : reply_in_body(exchange);
}

/* Consumes body bytes from DATA. libmicrohttpd passes the unconsumed rest again next time.
 * A stop aborts the body here, because MHD can miss an EOF that comes with bytes. */
static enum MHD_Result handle_body(struct exchange *exchange, struct ary_bytes *data)
{
	enum MHD_Result result = MHD_YES;

	if (exchange->shared->is_closing && exchange->state != STATE_REPLIED)
		return MHD_NO;
	exchange->deadline.progress_ms = exchange->shared->now_ms;
	if (!ary_body_is_last(&exchange->request->body, *data))
		ary_waiters_note_work(&exchange->shared->waiters);
	if (exchange->request->call.is_streamed && exchange->state == STATE_BODY)
		result = stream(exchange, data);
	if (exchange->state == STATE_BODY && data->size > 0)
		result = buffer_body(exchange, data);
	if (result == MHD_YES && exchange->state != STATE_BODY && exchange->state != STATE_STORING)
		result = drain(exchange, data);
	return result;
}

/* Continues with the body after a chunk was stored, and restarts the body timeout. */
static enum MHD_Result resume_body(struct exchange *exchange)
{
	exchange->state = STATE_BODY;
	set_deadline(exchange, ARY_DEADLINE_BODY);
	if (ary_api_finish_chunk(exchange->shared->api, &exchange->request->call) == ARY_STEP_GO_ON)
		return MHD_YES;
	return reply_in_body(exchange);
}

static enum MHD_Result end_body(struct exchange *exchange)
{
	if (exchange->state == STATE_DRAIN)
		return ary_slot_resume(&exchange->shared->slots, &exchange->slot) ? reply(exchange)
										  : MHD_NO;
	if (exchange->state == STATE_REPLIED || exchange->shared->is_closing)
		return MHD_NO;
	ARY_CHECK(exchange->state == STATE_BODY);
	return begin(exchange);
}

enum MHD_Result ary_exchange_on_request(void *context, struct MHD_Connection *connection,
					const char *url, const char *method, const char *version,
					const char *data, size_t *data_size, void **request)
{
	struct exchange *exchange = *request;
	struct ary_bytes input = {(const uint8_t *)data, *data_size};

	(void)context;
	(void)connection;
	(void)url;
	if (exchange == NULL)
		return MHD_NO;
	if (!ary_waiters_poll(&exchange->shared->waiters, &exchange->waiter))
		return exchange->waiter.is_dropped ? MHD_NO : MHD_YES;
	if (exchange->state == STATE_IDLE)
		return handle_head(exchange, method, version);
	if (exchange->state == STATE_ADMIT)
		return admit(exchange,
			     ary_api_finish_admit(exchange->shared->api, &exchange->request->call));
	if (exchange->state == STATE_PARKED)
		return finish(exchange);
	if (exchange->state == STATE_STORING && resume_body(exchange) != MHD_YES)
		return MHD_NO;
	if (input.size == 0)
		return end_body(exchange);
	enum MHD_Result result = handle_body(exchange, &input);
	*data_size = input.size;
	return result;
}
