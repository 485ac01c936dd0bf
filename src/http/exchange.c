/* SPDX-License-Identifier: MIT */
/* The library calls on_target for the request line and on_completed at the end of a request. In
 * between, it calls on_request for the head, for each piece of the body, at the end of the body,
 * after a suspension, and at each run while the request is held.
 *
 * If a response is queued in the call for the head, the library ends the connection after it. So
 * requests are answered in a later call, unless their body must not be sent at all. */
#include "http/exchange.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "http/finalize.h"
#include "http/header_space.h"
#include "http/hijack.h"
#include "http/reply.h"
#include "http/request.h"
#include "http/request_check.h"

enum state {
	STATE_IDLE,    /* between requests; the request line may have arrived */
	STATE_BODY,    /* receives the body, then begins the call */
	STATE_PASSING, /* waits in the middle of the body until a piece of it is stored */
	STATE_DRAIN,   /* the response is set; discards the rest of the body, then replies */
	STATE_SPENT,   /* replied in the middle of the body; discards some of the rest, then ends */
	STATE_PARKED,  /* waits for its reply */
	STATE_REPLY,   /* the library sends the response */
};

struct exchange {
	struct ary_exchanges *shared;
	struct MHD_Connection *connection;
	struct ary_deadline deadline;
	enum state state;
	bool has_place;	   /* counts among the served connections; else it is surplus */
	bool is_under_way; /* counted in the flight */
	bool is_gone;	   /* the connection has ended before its reply was ready */
	struct ary_http_request *request; /* NULL between two requests */
	struct ary_spot spot;
};

static void set_deadline(struct exchange *exchange, enum ary_deadline_kind kind)
{
	ary_deadline_set(&exchange->shared->deadlines, &exchange->deadline, kind,
			 exchange->shared->now_ms);
}

/* ---- Connections ---- */

/* A surplus connection becomes a normal one as soon as there is a place. */
static void take_place(struct exchange *exchange)
{
	if (!exchange->has_place)
		exchange->has_place = ary_budget_take(exchange->shared->places, 1);
}

static struct exchange *create(struct ary_exchanges *shared, struct MHD_Connection *connection)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
	struct exchange *exchange = info != NULL ? ary_try_alloc(sizeof(*exchange)) : NULL;

	if (exchange == NULL)
		return NULL;
	memset(exchange, 0, sizeof(*exchange));
	exchange->shared = shared;
	exchange->connection = connection;
	ary_deadline_init(&exchange->deadline, info->connect_fd);
	set_deadline(exchange, ARY_DEADLINE_HEADER);
	take_place(exchange);
	return exchange;
}

static void reset(struct exchange *exchange)
{
	if (exchange->request != NULL && exchange->request->has_call) {
		ary_settle_end(exchange->shared, exchange->request);
		ary_body_end(&exchange->request->body);
		ary_call_release(&exchange->request->call);
	}
	if (exchange->is_under_way) {
		exchange->is_under_way = false;
		ary_flight_leave(exchange->shared->flight);
	}
	ary_http_requests_give(&exchange->shared->requests, exchange->request);
	exchange->request = NULL;
	exchange->state = STATE_IDLE;
}

static void destroy(struct exchange *exchange)
{
	reset(exchange);
	if (exchange->has_place)
		ary_budget_give(exchange->shared->places, 1);
	free(exchange);
}

/* Handles the end of the connection. Destroys EXCHANGE (NULL is fine), unless its reply is not
 * ready yet. In that case EXCHANGE keeps its place, so that there are never more exchanges than
 * places. */
static void leave(struct exchange *exchange)
{
	if (exchange == NULL)
		return;
	ary_deadline_clear(&exchange->shared->deadlines, &exchange->deadline);
	exchange->is_gone = ary_waiting_abandon(&exchange->shared->waiting, &exchange->spot);
	if (!exchange->is_gone)
		destroy(exchange);
}

void ary_exchange_on_orphan(struct ary_spot *spot)
{
	struct exchange *exchange =
		(struct exchange *)(void *)((char *)spot - offsetof(struct exchange, spot));

	if (exchange->is_gone)
		destroy(exchange);
	else
		reset(exchange);
}

void ary_exchange_on_connection(void *context, struct MHD_Connection *connection, void **socket,
				enum MHD_ConnectionNotificationCode code)
{
	if (code == MHD_CONNECTION_NOTIFY_STARTED) {
		*socket = create(context, connection);
		return;
	}
	leave(*socket);
	*socket = NULL;
	((struct ary_exchanges *)context)->has_changed = true;
}

/* ---- The end of a request ---- */

/* A request counts as in flight once it has arrived completely or is refused. Before that, its body
 * counts among the arrivals. A shutdown waits for both. */
static void enter_flight(struct exchange *exchange)
{
	if (exchange->is_under_way)
		return;
	exchange->is_under_way = true;
	exchange->request->arrived_ns = exchange->shared->now_ns;
	ary_flight_enter(exchange->shared->flight);
}

/* Each part of a body may take as long as a whole reply. */
static void give_time(void *context)
{
	struct exchange *exchange = context;

	/* The connection may have waited for this part. */
	ARY_CHECK(ary_waiting_leave(&exchange->shared->waiting, &exchange->spot));
	set_deadline(exchange, ARY_DEADLINE_REPLY);
}

/* Lets the connection wait for the next part of its reply. */
static void wait_for_part(void *context)
{
	struct exchange *exchange = context;

	ary_deadline_clear(&exchange->shared->deadlines, &exchange->deadline);
	ary_waiting_take(&exchange->shared->waiting, &exchange->spot, exchange->connection, false);
}

/* Called on any thread. The exchange must not be touched afterwards. */
static void end_wait(void *context)
{
	struct exchange *exchange = context;

	ary_waiting_wake(&exchange->shared->waiting, &exchange->spot);
}

/* The connection outlives a streamed body only if its last chunk is sent. */
static void end_stream(void *context, bool is_whole)
{
	struct exchange *exchange = context;

	if (!is_whole || !exchange->request->takes_chunks)
		ary_waiting_reap(&exchange->shared->waiting, exchange->connection);
}

/* Nothing else is left to do with the body of the request, so only the reply stays in memory while
 * the client takes it. A value is read before its size in memory is known, so for a moment each
 * loop may hold one value more than the budget allows. */
static enum MHD_Result reply(struct exchange *exchange)
{
	struct ary_budget *flight_bytes = ary_api_flight_bytes(exchange->shared->api);
	struct ary_call *call = &exchange->request->call;

	enter_flight(exchange);
	ary_waiting_go_on(&exchange->shared->waiting);
	exchange->state = STATE_REPLY;
	exchange->deadline.keeps_output = false;
	set_deadline(exchange, ARY_DEADLINE_REPLY);
	ary_body_end(&exchange->request->body);
	ary_settle_response(exchange->shared, exchange->request);
	if (call->response.is_kept)
		return ary_reply_queue_kept(exchange->connection, &call->response,
					    exchange->request->kept);
	return ary_reply_queue(exchange->connection, &call->response, flight_bytes,
			       exchange->shared->replies,
			       (struct ary_reply_progress){give_time, &exchange->shared->waiting,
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

/* api calls this when the reply to a parked call is ready. */
static void wake(struct ary_call *call)
{
	end_wait(call->host);
}

/* As wake: api calls this when a parked call waits for a key. */
static void await_key(struct ary_call *call)
{
	struct exchange *exchange = call->host;

	ary_watchers_await(exchange->shared->watchers, &exchange->request->key_wait, call,
			   exchange->deadline.fd);
}

/* Parks the request until its result is there; the library reads no more of it in the meantime. In
 * the middle of a body the connection must be suspended, because the library would pass on the rest
 * of the body again and again. */
static enum MHD_Result park(struct exchange *exchange, enum state state)
{
	struct ary_call *call = &exchange->request->call;
	bool briefly = state == STATE_PARKED && call->is_brief &&
		       exchange->shared->library.is_tested;

	exchange->state = state;
	ary_deadline_clear(&exchange->shared->deadlines, &exchange->deadline);
	call->wake = wake;
	ary_waiting_take(&exchange->shared->waiting, &exchange->spot, exchange->connection,
			 briefly);
	ary_api_launch(exchange->shared->api, call);
	return MHD_YES;
}

/* Lets another thread send the reply, or refuses the request if that is not possible. */
static enum MHD_Result hand_over(struct exchange *exchange)
{
	struct ary_exchanges *shared = exchange->shared;
	const struct ary_hand_over what = {
		.shared = shared,
		.connection = exchange->connection,
		.fd = exchange->deadline.fd,
		.spot = &exchange->spot,
		.is_chunked = exchange->request->takes_chunks,
	};

	/* Without memory for the head, the response is an error by now. */
	if (exchange->request->call.response.status != 200 ||
	    !ary_hand_over(&what, &exchange->request->call)) {
		ary_budget_give(ary_api_watchers(shared->api), 1);
		ary_api_refuse_watcher(shared->api, &exchange->request->call);
		return reply(exchange);
	}
	ary_settle_count(shared, exchange->request);
	ary_deadline_clear(&shared->deadlines, &exchange->deadline);
	ary_waiting_go_on(&shared->waiting);
	exchange->state = STATE_SPENT;
	return MHD_YES;
}

static enum MHD_Result take_step(struct exchange *exchange, enum ary_step step)
{
	if (step == ARY_STEP_PARK)
		return park(exchange, STATE_PARKED);
	if (step == ARY_STEP_HAND_OVER)
		return hand_over(exchange);
	return reply(exchange);
}

static enum MHD_Result begin(struct exchange *exchange)
{
	enter_flight(exchange);
	if (!ary_settle_trailers(exchange->shared, exchange->request, exchange->connection)) {
		ary_settle_refuse_head(exchange->shared, exchange->request);
		return reply(exchange);
	}
	enum ary_step step = ary_api_begin(exchange->shared->api, &exchange->request->call);

	if (step != ARY_STEP_RESPOND || !ary_settle_defer(exchange->shared, exchange->request))
		return take_step(exchange, step);
	exchange->state = STATE_DRAIN;
	return MHD_YES;
}

static enum MHD_Result finish(struct exchange *exchange)
{
	exchange->state = STATE_REPLY;
	return take_step(exchange, ary_api_finish(exchange->shared->api, &exchange->request->call));
}

/* ---- The head ---- */

void *ary_exchange_on_target(void *context, const char *target, struct MHD_Connection *connection)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
	struct exchange *exchange = info != NULL ? info->socket_context : NULL;

	(void)context;
	if (exchange == NULL)
		return NULL;
	if (exchange->deadline.kind != ARY_DEADLINE_HEADER)
		set_deadline(exchange, ARY_DEADLINE_HEADER);
	if (exchange->request == NULL)
		exchange->request = ary_http_requests_take(&exchange->shared->requests);
	if (exchange->request != NULL)
		ary_http_request_take_target(exchange->request, target != NULL ? target : "");
	return exchange;
}

/* Sends the reply before or in the middle of a body, which the library cannot do. The connection
 * ends with this reply, but some more of the body is discarded first: closing a socket with unread
 * data resets the connection, and the client could lose the reply. A surplus connection ends at
 * once, because probes need its place. */
static enum MHD_Result tell_at_once(struct exchange *exchange)
{
	struct ary_call *call = &exchange->request->call;

	ary_settle_count(exchange->shared, exchange->request);
	bool is_sent = ary_reply_send_early(exchange->deadline.fd, &call->response,
					    ary_reply_is_size_only(call));
	exchange->state = STATE_SPENT;
	return is_sent && !call->is_surplus ? MHD_YES : MHD_NO;
}

/* A client that waits for `100 Continue` sends no body after a refusal. Otherwise a body that is
 * short or of unknown length is read to its end, and the connection stays open. */
static enum MHD_Result refuse(struct exchange *exchange, const struct ary_request_framing *framing)
{
	const struct ary_call *call = &exchange->request->call;
	bool is_long = call->request.has_length && !ary_body_is_short(&exchange->request->body);

	ary_body_let_go(&exchange->request->body);
	if (call->request.has_body && (framing->expects_continue || (is_long && call->is_surplus)))
		return reply_early(exchange);
	if (is_long)
		return tell_at_once(exchange);
	exchange->state = STATE_DRAIN;
	return MHD_YES;
}

static enum MHD_Result admit(struct exchange *exchange, const struct ary_request_framing *framing)
{
	struct ary_call *call = &exchange->request->call;
	struct ary_api *api = exchange->shared->api;
	enum ary_status status;
	enum ary_step step;

	call->request.has_length = framing->has_length;
	call->request.length = framing->length;
	call->request.has_body = framing->is_chunked || framing->length > 0;
	step = ary_api_admit(api, call);
	ary_body_begin(&exchange->request->body, api, call);
	if (call->request.has_body)
		set_deadline(exchange, ARY_DEADLINE_BODY);
	if (framing->expects_continue)
		ary_waiting_go_on(&exchange->shared->waiting);
	if (step != ARY_STEP_GO_ON)
		return refuse(exchange, framing);
	status = ary_body_make_room(&exchange->request->body);
	if (status != ARY_OK) {
		ary_api_refuse_body(api, call, status);
		return refuse(exchange, framing);
	}
	if (!ary_header_space_fits_write(call, exchange->request->room_bytes)) {
		ary_settle_refuse_head(exchange->shared, exchange->request);
		return refuse(exchange, framing);
	}
	ary_body_await(&exchange->request->body, &exchange->shared->arrivals);
	exchange->state = STATE_BODY;
	return MHD_YES;
}

static bool find_kept(struct ary_call *call, uint64_t seq, uint64_t now_ms)
{
	struct exchange *exchange = call->host;

	return ary_settle_find_cached(exchange->shared, exchange->request, seq, now_ms);
}

static enum MHD_Result take_head(struct exchange *exchange, const char *method, const char *version)
{
	struct ary_request_framing framing;
	struct ary_request_finding finding;
	struct ary_request_layout layout;
	struct ary_http_request *request = exchange->request;
	struct ary_call *call;

	if (exchange->shared->is_closing || request == NULL || !request->has_target)
		return MHD_NO;
	call = &request->call;
	ary_call_init(call);
	call->host = exchange;
	call->client_fd = exchange->deadline.fd;
	call->find_kept = find_kept;
	call->await_key = exchange->shared->watchers != NULL ? await_key : NULL;
	request->has_call = true;
	request->takes_chunks = strcmp(version, MHD_HTTP_VERSION_1_0) != 0;
	take_place(exchange);
	call->is_surplus = !exchange->has_place;
	call->is_for_probes = exchange->shared->is_for_probes;
	call->request.method = ary_bytes_of(method);
	call->request.target = ary_buf_view(&request->target);
	bool has_fields = ary_http_request_take_fields(request, exchange->connection,
						       exchange->shared->room_bytes);
	ary_settle_note_client(exchange->shared, request, exchange->deadline.fd);
	if (!has_fields) {
		ary_api_refuse_body(exchange->shared->api, call, ARY_NO_MEMORY);
		return reply_early(exchange);
	}
	layout = (struct ary_request_layout){&call->request, request->target_start,
					     ary_bytes_of(version)};
	if (ary_request_check(&call->request, layout.version, &framing, &finding) &&
	    (exchange->shared->library.is_strict || ary_request_check_layout(&layout, &finding))) {
		ary_http_request_trim_fields(request);
		return admit(exchange, &framing);
	}
	ary_api_refuse(exchange->shared->api, call, finding.status, finding.slug, finding.detail);
	return reply_early(exchange);
}

/* ---- The body ---- */

/* The response was set in the middle of the body. If the rest is known to be short, it is read to
 * its end, and the connection stays open. */
static enum MHD_Result answer_in_body(struct exchange *exchange)
{
	ary_body_let_go(&exchange->request->body);
	if (ary_body_is_short(&exchange->request->body)) {
		exchange->state = STATE_DRAIN;
		return MHD_YES;
	}
	return tell_at_once(exchange);
}

/* Has a piece of the body stored. The library keeps the bytes of the next piece, and passes them on
 * after the suspension. There must be some: otherwise nothing would happen until the client sends
 * more. */
static enum MHD_Result pass(struct exchange *exchange)
{
	if (exchange->shared->is_closing)
		return MHD_NO;
	if (ary_api_pass(exchange->shared->api, &exchange->request->call) == ARY_STEP_PARK)
		return park(exchange, STATE_PASSING);
	return answer_in_body(exchange);
}

/* Passes on what has come. Each line may take as long as a whole body. */
static enum MHD_Result stream(struct exchange *exchange, struct ary_bytes *data)
{
	struct ary_bytes before = *data;
	enum ary_step step = ary_body_stream(&exchange->request->body, data);

	exchange->deadline.keeps_output = step == ARY_STEP_GO_ON;
	if (memchr(before.data, '\n', before.size - data->size) != NULL)
		set_deadline(exchange, ARY_DEADLINE_BODY);
	if (step == ARY_STEP_PARK)
		return park(exchange, STATE_PASSING);
	return step == ARY_STEP_RESPOND ? answer_in_body(exchange) : MHD_YES;
}

/* Each MiB may take as long as a short body. */
static enum MHD_Result keep(struct exchange *exchange, struct ary_bytes *data)
{
	struct ary_call *call = &exchange->request->call;
	struct ary_body *body = &exchange->request->body;
	uint64_t before = body->received_bytes >> 20;
	enum ary_status status = ary_body_keep(body, data);

	if (body->received_bytes >> 20 != before)
		set_deadline(exchange, ARY_DEADLINE_BODY);
	if (status == ARY_OK)
		return data->size > 0 ? pass(exchange) : MHD_YES;
	ary_api_refuse_body(exchange->shared->api, call, status);
	if (call->body_bytes_max > 0)
		return answer_in_body(exchange);
	/* The request may not have a body. Discards it as if the head had been refused. */
	exchange->state = STATE_DRAIN;
	return MHD_YES;
}

/* Discards DATA. If a refused body has no announced length, it may turn out to be too long to
 * discard. Its reply is then sent before its end. After the reply, each MiB may take as long as a
 * piece of an accepted body. */
static enum MHD_Result drain(struct exchange *exchange, struct ary_bytes *data)
{
	struct ary_body *body = &exchange->request->body;
	bool is_told = exchange->state == STATE_SPENT;
	uint64_t before = body->drained_bytes >> 20;
	bool goes_on = ary_body_drain(body, *data, is_told);

	data->size = 0;
	if (is_told && body->drained_bytes >> 20 != before)
		set_deadline(exchange, ARY_DEADLINE_BODY);
	if (goes_on)
		return MHD_YES;
	return is_told ? MHD_NO : answer_in_body(exchange);
}

/* The library will pass on the rest of DATA again, and more bytes may have arrived by then. */
static enum MHD_Result take_body(struct exchange *exchange, struct ary_bytes *data)
{
	enum MHD_Result result = MHD_YES;

	if (!ary_body_is_last(&exchange->request->body, *data))
		ary_waiting_go_on(&exchange->shared->waiting);
	if (exchange->request->call.is_streamed && exchange->state == STATE_BODY)
		result = stream(exchange, data);
	if (exchange->state == STATE_BODY && data->size > 0)
		result = keep(exchange, data);
	if (result == MHD_YES && exchange->state != STATE_BODY && exchange->state != STATE_PASSING)
		result = drain(exchange, data);
	return result;
}

/* The suspension is over. Each piece may take as long as a whole body. */
static enum MHD_Result resume_body(struct exchange *exchange)
{
	exchange->state = STATE_BODY;
	set_deadline(exchange, ARY_DEADLINE_BODY);
	if (ary_api_passed(exchange->shared->api, &exchange->request->call) == ARY_STEP_GO_ON)
		return MHD_YES;
	return answer_in_body(exchange);
}

static enum MHD_Result end_body(struct exchange *exchange)
{
	if (exchange->state == STATE_DRAIN)
		return reply(exchange);
	if (exchange->state == STATE_SPENT || exchange->shared->is_closing)
		return MHD_NO;
	ARY_CHECK(exchange->state == STATE_BODY);
	return begin(exchange);
}

enum MHD_Result ary_exchange_on_request(void *context, struct MHD_Connection *connection,
					const char *url, const char *method, const char *version,
					const char *data, size_t *data_size, void **request)
{
	struct exchange *exchange = *request;
	struct ary_bytes piece = {(const uint8_t *)data, *data_size};
	enum MHD_Result result;

	(void)context;
	(void)connection;
	(void)url;
	if (exchange == NULL)
		return MHD_NO;
	if (!ary_waiting_leave(&exchange->shared->waiting, &exchange->spot))
		return MHD_YES;
	if (exchange->state == STATE_IDLE)
		return take_head(exchange, method, version);
	if (exchange->state == STATE_PARKED)
		return finish(exchange);
	if (exchange->state == STATE_PASSING && resume_body(exchange) != MHD_YES)
		return MHD_NO;
	if (piece.size == 0)
		return end_body(exchange);
	result = take_body(exchange, &piece);
	*data_size = piece.size;
	return result;
}

void ary_exchange_on_completed(void *context, struct MHD_Connection *connection, void **request,
			       enum MHD_RequestTerminationCode code)
{
	struct exchange *exchange = *request;

	(void)context;
	(void)connection;
	(void)code;
	*request = NULL;
	if (exchange == NULL)
		return;
	ary_waiting_go_on(&exchange->shared->waiting);
	if (ary_waiting_abandon(&exchange->shared->waiting, &exchange->spot))
		return;
	if (exchange->state == STATE_BODY && exchange->deadline.keeps_output)
		exchange->request->told_status =
			ary_body_break_off(&exchange->request->body, exchange->deadline.fd);
	exchange->deadline.keeps_output = false;
	reset(exchange);
	set_deadline(exchange, ARY_DEADLINE_IDLE);
}
