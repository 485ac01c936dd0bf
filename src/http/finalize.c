/* SPDX-License-Identifier: MIT */
#include "http/finalize.h"

#include "base/check.h"
#include "env/env.h"
#include "http/header_space.h"
#include "store/core/upload.h"

/* ---- Counting ---- */

void ary_finalize_note_client(const struct ary_exchanges *shared, struct ary_http_request *request,
			      int fd)
{
	const struct ary_request *head = &request->call.request;
	struct ary_bytes forwarded = {NULL, 0};

	if (shared->access_log == NULL)
		return;
	for (size_t i = 0; i < head->field_count; i++)
		if (head->fields[i].id == ARY_FIELD_X_FORWARDED_FOR)
			forwarded = head->fields[i].value;
	ary_client_address_get(fd, forwarded, request->client);
}

static void account(struct ary_exchanges *shared, struct ary_http_request *request,
		    struct ary_outcome *outcome)
{
	request->is_counted = true;
	outcome->client = request->client;
	outcome->end_ms = shared->now_ms;
	outcome->is_partial = request->arrived_ns == 0;
	if (!outcome->is_partial)
		outcome->duration_ns = ary_monotonic_ns(ary_env_posix()) - request->arrived_ns;
	ary_request_stats_count(shared->request_stats, &request->call, outcome);
	if (shared->access_log != NULL)
		ary_access_log_add(shared->access_log, &request->call, outcome);
}

static uint64_t body_bytes(const struct ary_call *call)
{
	return ary_reply_is_size_only(call) ? 0 : call->response.body.size;
}

uint64_t ary_finalize_count(struct ary_exchanges *shared, struct ary_http_request *request)
{
	struct ary_outcome outcome = {
		.status = request->call.response.status,
		.bytes = body_bytes(&request->call),
	};

	account(shared, request, &outcome);
	return outcome.bytes;
}

void ary_finalize_end(struct ary_exchanges *shared, struct ary_http_request *request)
{
	struct ary_outcome outcome = {.status = ARY_STATUS_CLIENT_GONE};

	ary_reply_cache_unref(&request->lookup);
	if (request->is_charged)
		ary_reply_discharge(&request->call.response, ary_api_flight_bytes(shared->api));
	if (request->is_counted)
		return;
	if (request->abort_status > 0)
		outcome.status = request->abort_status;
	/* The request ID may point into the memory of the connection, which is gone. */
	request->call.request_id = (struct ary_bytes){NULL, 0};
	account(shared, request, &outcome);
}

/* ---- Responses ---- */

void ary_finalize_refuse_head(struct ary_exchanges *shared, struct ary_http_request *request)
{
	ary_api_refuse(shared->api, &request->call, 431, "headers-too-large",
		       "the request headers leave no room for the response headers; a cookie "
		       "counts twice");
}

bool ary_finalize_trailers(const struct ary_exchanges *shared, struct ary_http_request *request,
			   struct MHD_Connection *connection)
{
	const struct ary_request *head = &request->call.request;

	if (!head->has_body || head->has_length)
		return true;
	request->room_bytes = ary_header_space_after_trailers(connection, shared->library.is_tested,
							      request->room_bytes);
	return ary_header_space_fits_write(&request->call, request->room_bytes);
}

/* Replaces the response by a 431 if its head does not fit into the connection's memory. This is
 * only done for reads. A write is already committed by now, so the room for its reply was checked
 * before the write. */
static void check_header_space(struct ary_exchanges *shared, struct ary_http_request *request)
{
	const struct ary_call *call = &request->call;

	if (call->response.status < 400 && ary_call_is_read(call) &&
	    !ary_header_space_fits(&call->response, request->room_bytes))
		ary_finalize_refuse_head(shared, request);
}

bool ary_finalize_has_head(const struct ary_exchanges *shared,
			   const struct ary_http_request *request, uint64_t seq, uint32_t variant)
{
	/* A cached head lacks `Connection: close`. */
	if (ary_slots_are_crowded(shared->slots.all) ||
	    request->room_bytes < ARY_REPLY_CACHE_HEAD_BYTES_MAX + ARY_HEADER_SPACE_LIBRARY_BYTES)
		return false;
	return ary_reply_cache_value(&request->lookup, seq) != NULL &&
	       ary_reply_cache_find_head(&request->lookup, variant) != NULL;
}

/* Only a reply with a small value is deferred. Its value is not yet charged to the memory budget,
 * so it must be small compared to the connection's own memory. Deferring also needs a tested
 * version of libmicrohttpd, because only those are known to call the request's callback again. */
bool ary_finalize_defer(struct ary_exchanges *shared, const struct ary_http_request *request)
{
	enum { DEFERRED_BYTES_MAX = 4096 };
	const struct ary_response *response = &request->call.response;

	if (!response->has_value || !shared->library.is_tested ||
	    ary_value_memory_bytes(&response->value) > DEFERRED_BYTES_MAX)
		return false;
	if (!shared->has_read_value) {
		shared->has_read_value = true;
		return false;
	}
	ary_waiters_note_work(&shared->waiters);
	return true;
}

uint64_t ary_finalize_response(struct ary_exchanges *shared, struct ary_http_request *request)
{
	struct ary_budget *flight_bytes = ary_api_flight_bytes(shared->api);
	struct ary_call *call = &request->call;

	if (!call->response.is_cached) {
		if (ary_slots_are_crowded(shared->slots.all))
			call->response.close = true;
		check_header_space(shared, request);
		if (call->response.has_value)
			ary_reply_cache_offer(shared->replies, &request->lookup,
					      &call->response.value);
		if (ary_reply_is_size_only(call))
			ary_reply_drop_body(&call->response);
		if (!ary_reply_charge(&call->response, ary_call_is_read(call), flight_bytes)) {
			ary_api_refuse_body(shared->api, call, ARY_BUSY);
			ARY_CHECK(ary_reply_charge(&call->response, false, flight_bytes));
		}
		request->is_charged = true;
		if (!call->response.has_value)
			ary_reply_cache_unref(&request->lookup);
	}
	return ary_finalize_count(shared, request);
}
