/* SPDX-License-Identifier: MIT */
#include "http/body.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/charge.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "env/env.h"
#include "http/reply.h"

/* Returns the new capacity of BODY: double the old one, so that appending n bytes costs O(n). The
 * result is at most BYTES_MAX, and at least NEEDED. */
static size_t next_capacity(const struct ary_buf *body, size_t needed, uint64_t bytes_max)
{
	uint64_t capacity = 2 * (uint64_t)body->capacity;

	if (capacity > bytes_max)
		capacity = bytes_max;
	return capacity > needed ? (size_t)capacity : needed;
}

static enum ary_status grow(struct ary_buf *body, size_t capacity, struct ary_budget *flight_bytes)
{
	size_t more = capacity - body->capacity;
	uint8_t *data;

	if (capacity > ARY_CHARGE_SMALL_BYTES && !ary_pressure_admits(more))
		return ARY_BUSY;
	if (!ary_budget_take(flight_bytes, more)) {
		if (!ary_charge_is_exempt(flight_bytes, capacity))
			return ARY_BUSY;
		ary_budget_charge(flight_bytes, more);
	}
	data = ary_try_realloc(body->data, capacity);
	if (data == NULL) {
		ary_budget_give(flight_bytes, more);
		return ARY_NO_MEMORY;
	}
	body->data = data;
	body->capacity = capacity;
	return ARY_OK;
}

enum ary_status ary_body_memory_add(struct ary_buf *body, struct ary_bytes data, uint64_t bytes_max,
				    struct ary_budget *flight_bytes)
{
	size_t needed = body->size + data.size;
	enum ary_status status = ARY_OK;

	ARY_CHECK(needed <= bytes_max);
	if (needed > body->capacity)
		status = grow(body, next_capacity(body, needed, bytes_max), flight_bytes);
	if (status != ARY_OK || data.size == 0)
		return status;
	memcpy(body->data + body->size, data.data, data.size);
	body->size = needed;
	return ARY_OK;
}

enum ary_status ary_body_memory_reserve(struct ary_buf *body, size_t size,
					struct ary_budget *flight_bytes)
{
	ARY_CHECK(body->size == 0 && body->capacity == 0);
	return grow(body, size, flight_bytes);
}

void ary_body_memory_release(struct ary_buf *body, struct ary_budget *flight_bytes)
{
	ary_budget_give(flight_bytes, body->capacity);
	ary_buf_release(body);
}

/* After refusing a request body, the server still reads and discards up to twice the body's size
 * limit. That amount is clamped to this range. */
enum { DRAIN_BYTES_MIN = 64 * 1024, DRAIN_BYTES_MAX = 8 * 1024 * 1024 };

/* Lingering close: if the server replies before the request body is complete, it discards at most
 * this many more bytes. This is the largest possible --max-value-bytes. */
enum { LINGER_BYTES_MAX = 1024 * 1024 * 1024 };

void ary_body_begin(struct ary_body *body, struct ary_api *api, struct ary_call *call)
{
	*body = (struct ary_body){.api = api, .call = call};
}

void ary_body_track(struct ary_body *body, struct ary_inbound_bodies *inbound)
{
	if (!body->call->request.has_body)
		return;
	ary_wait_group_enter(&inbound->bodies);
	body->inbound = inbound;
}

/* IS_HELD: the body now waits for the server, not for its client. */
static void note_progress(struct ary_body *body, bool is_held)
{
	if (body->inbound == NULL)
		return;
	atomic_store_explicit(&body->inbound->last_ms, ary_monotonic_ms(ary_env_posix()),
			      memory_order_relaxed);
	if (is_held != body->is_held)
		body->inbound->held_count += is_held ? 1 : -1;
	body->is_held = is_held;
}

static bool is_long(const struct ary_call *call)
{
	return call->chunk_bytes > 0 && call->request.has_length &&
	       call->request.length > call->chunk_bytes;
}

static enum ary_status reserve_chunk(struct ary_body *body)
{
	struct ary_call *call = body->call;

	if (!ary_budget_take(ary_api_long_body_bytes(body->api), call->chunk_bytes))
		return ARY_BUSY;
	body->reserved_bytes = call->chunk_bytes;
	return ary_body_memory_reserve(&call->body, (size_t)call->chunk_bytes,
				       ary_api_flight_bytes(body->api));
}

enum ary_status ary_body_make_room(struct ary_body *body)
{
	const struct ary_request *request = &body->call->request;
	uint64_t bytes_min = request->has_length ? request->length : 1;

	if (!request->has_body || body->call->body_bytes_max == 0 || body->call->is_streamed)
		return ARY_OK;
	if (is_long(body->call))
		return reserve_chunk(body);
	const struct ary_budget *budget = ary_api_flight_bytes(body->api);

	return ary_budget_fits(budget, bytes_min) || ary_charge_is_exempt(budget, bytes_min)
		       ? ARY_OK
		       : ARY_BUSY;
}

void ary_body_release(struct ary_body *body)
{
	ary_body_memory_release(&body->call->body, ary_api_flight_bytes(body->api));
	ary_budget_give(ary_api_long_body_bytes(body->api), body->reserved_bytes);
	body->reserved_bytes = 0;
	body->drained_bytes = 0;
	if (body->is_held)
		note_progress(body, false);
	if (body->inbound != NULL)
		ary_wait_group_leave(&body->inbound->bodies);
	body->inbound = NULL;
}

void ary_body_end(struct ary_body *body)
{
	if (body->call != NULL)
		ary_body_release(body);
	memset(body, 0, sizeof(*body));
}

enum ary_step ary_body_stream(struct ary_body *body, struct ary_bytes *data)
{
	size_t size = data->size;
	enum ary_step step = ary_api_take(body->api, body->call, data);

	note_progress(body, data->size > 0);
	body->received_bytes += size - data->size;
	return step;
}

unsigned ary_body_abort(struct ary_body *body, int fd, bool is_refused)
{
	if (!is_refused && body->call->is_streamed)
		ary_api_abort_body(body->api, body->call);
	else if (!is_refused)
		ary_api_refuse_body(body->api, body->call, ARY_SHUTDOWN);
	unsigned status = body->call->response.status;
	/* A failed send does not matter: the client has gone. */
	bool is_sent =
		ary_reply_send_early(fd, &body->call->response, ary_reply_is_size_only(body->call));
	(void)is_sent;
	return status;
}

/* Returns the size limit of the whole request body, not only of the chunk that is in memory. */
static uint64_t body_bytes_max(const struct ary_call *call)
{
	return call->request.has_length ? call->request.length : call->body_bytes_max;
}

static uint64_t buffer_bytes_max(const struct ary_call *call)
{
	uint64_t bytes_max = body_bytes_max(call);

	return call->chunk_bytes > 0 ? ary_min_u64(bytes_max, call->chunk_bytes) : bytes_max;
}

enum ary_status ary_body_buffer(struct ary_body *body, struct ary_bytes *data)
{
	struct ary_call *call = body->call;
	uint64_t bytes_max = body_bytes_max(call);
	struct ary_bytes front = *data;
	enum ary_status status;

	/* `received_bytes` may exceed the limit already, because ary_body_stream has no limit. */
	if (body->received_bytes > bytes_max || data->size > bytes_max - body->received_bytes)
		return ARY_TOO_LARGE;
	front.size = (size_t)ary_min_u64(front.size, buffer_bytes_max(call) - call->body.size);
	status = ary_body_memory_add(&call->body, front, buffer_bytes_max(call),
				     ary_api_flight_bytes(body->api));
	if (status != ARY_OK)
		return status;
	body->received_bytes += front.size;
	*data = (struct ary_bytes){data->data + front.size, data->size - front.size};
	note_progress(body, data->size > 0 || (is_long(call) && body->received_bytes == bytes_max));
	return ARY_OK;
}

static uint64_t drain_bytes_max(const struct ary_call *call)
{
	uint64_t limit = ary_min_u64(call->body_bytes_max, DRAIN_BYTES_MAX / 2);

	return 2 * limit > DRAIN_BYTES_MIN ? 2 * limit : DRAIN_BYTES_MIN;
}

bool ary_body_drain(struct ary_body *body, struct ary_bytes data, bool has_replied)
{
	body->drained_bytes += data.size;
	return body->drained_bytes <=
	       (has_replied ? LINGER_BYTES_MAX : drain_bytes_max(body->call));
}

bool ary_body_is_last(const struct ary_body *body, struct ary_bytes data)
{
	const struct ary_request *request = &body->call->request;

	return request->has_length && request->length - body->received_bytes == data.size;
}

bool ary_body_is_short(const struct ary_body *body)
{
	const struct ary_request *request = &body->call->request;

	return !request->has_body ||
	       (request->has_length &&
		request->length - body->received_bytes <= drain_bytes_max(body->call));
}
