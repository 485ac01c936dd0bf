/* SPDX-License-Identifier: MIT */
#include "http/reply.h"

#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>

#include "api/api.h"
#include "api/message/date.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "base/memory/charge.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "env/env.h"
#include "net/buffers.h"
#include "net/socket.h"
#include "store/core/read_pool.h"
#include "store/core/upload.h"

/* ---- Replies ---- */

/* A generated response (not a stored value) up to this size is never refused for lack of memory. */
enum { COMPOSED_BYTES = 64 * 1024 };

/* Holds a streamed body while libmicrohttpd sends it: a large value, or a body with a source. */
struct held {
	struct ary_buf owned;
	struct ary_value value;
	bool has_value;
	struct ary_body_source source;
	struct ary_budget *flight_bytes;
	uint64_t charged_bytes;
	/* For a large value: `body_offset` is where the body begins in the value (for a Range
	 * request). `part` was read last, and begins at `part_offset`. */
	uint64_t body_offset;
	struct ary_bytes part;
	uint64_t part_offset;
	bool is_preparing;	 /* another thread prepares the next part, or has done so */
	bool is_part_lost;	 /* the part could not be read */
	struct ary_read_job job; /* reads a part that is not in the page cache */
	struct ary_reply_progress progress;
};

/* How much of a streamed body libmicrohttpd asks for at a time; it has a buffer of this size. */
enum { BLOCK_BYTES = 64 * 1024 };

/* Returns libmicrohttpd's buffer size for BODY, a range of the large VALUE. The buffer holds a
 * whole part, so that one system call sends it. */
static size_t block_bytes_of(const struct ary_value *value, struct ary_bytes body)
{
	return (size_t)ary_max_u64(ary_min_u64(value->large.part_bytes, body.size), 1);
}

static void release_held(void *context)
{
	struct held *held = context;

	if (held->has_value)
		ary_value_release(&held->value);
	if (held->source.destroy != NULL)
		held->source.destroy(held->source.context);
	ary_buf_release(&held->owned);
	ary_budget_give(held->flight_bytes, held->charged_bytes);
	free(held);
}

static void free_nothing(void *context)
{
	(void)context;
}

/* Returns how much memory RESPONSE's body takes. A stored value counts with its whole log
 * record. */
static uint64_t held_bytes(const struct ary_response *response)
{
	uint64_t bytes = response->owned.capacity;

	if (response->has_value)
		bytes += ary_value_memory_bytes(&response->value);
	if (response->has_value && ary_value_is_large(&response->value))
		bytes += block_bytes_of(&response->value, response->body);
	return bytes;
}

bool ary_reply_is_size_only(const struct ary_call *call)
{
	return call->response.status == 304 || call->method == ARY_HEAD;
}

void ary_reply_drop_body(struct ary_response *response)
{
	if (!response->has_value && response->owned.data == NULL && response->source.next == NULL)
		return;
	if (response->source.destroy != NULL)
		response->source.destroy(response->source.context);
	response->source = (struct ary_body_source){0};
	if (response->has_value)
		ary_value_release(&response->value);
	response->has_value = false;
	ary_buf_release(&response->owned);
	response->body.data = NULL;
}

bool ary_reply_charge(const struct ary_response *response, bool is_read,
		      struct ary_budget *flight_bytes)
{
	uint64_t bytes = held_bytes(response);

	if (is_read && (response->has_value || bytes > COMPOSED_BYTES))
		return ary_charge_take(flight_bytes, bytes);
	ary_budget_charge(flight_bytes, bytes);
	return true;
}

void ary_reply_discharge(const struct ary_response *response, struct ary_budget *flight_bytes)
{
	ary_budget_give(flight_bytes, held_bytes(response));
}

static uint64_t library_size(size_t size)
{
	return size == ARY_BODY_SIZE_UNKNOWN ? MHD_SIZE_UNKNOWN : size;
}

/* The body callback of a reply that only states its size (HEAD, 304). Never called: libmicrohttpd
 * reads only bodies that it sends. */
static ssize_t refuse_to_read(void *context, uint64_t position, char *data, size_t size)
{
	(void)context;
	(void)position;
	(void)data;
	(void)size;
	return MHD_CONTENT_READER_END_WITH_ERROR;
}

/* Makes a libmicrohttpd response for a RESPONSE whose body is whole in memory, or omitted. The
 * result borrows the body. */
static struct MHD_Response *make_plain_body(const struct ary_response *response)
{
	union {
		const void *constant;
		void *data;
	} body = {.constant = response->body.data};

	if (body.data == NULL && response->body.size > 0)
		return MHD_create_response_from_callback(library_size(response->body.size), 1,
							 refuse_to_read, NULL, NULL);
	return MHD_create_response_from_buffer_with_free_callback_cls(response->body.size,
								      body.data, free_nothing,
								      NULL);
}

/* Reads the part at `part_offset` of HELD's value. False: the read would block, so a reader thread
 * must do it. */
static bool read_part(struct held *held, bool may_block, struct ary_span target)
{
	struct ary_error err;
	enum ary_status status =
		may_block ? ary_value_read(&held->value, held->part_offset, &held->part, &err)
			  : ary_value_read_cached(&held->value, held->part_offset, target,
						  &held->part, &err);

	if (status == ARY_WOULD_BLOCK)
		return false;
	held->is_part_lost = status != ARY_OK;
	if (held->is_part_lost)
		ary_diag_cut_off(ARY_DIAG_ERROR, "value_cut_off", &err);
	return true;
}

/* Reads a part of a large value that is not in the page cache. Runs on a reader thread. The part's
 * memory is already charged to the budget of the requests in flight. */
static void read_cold_part(void *context)
{
	struct held *held = context;

	/* During a shutdown, give up instead of reading. The connection waits for this read, and
	 * its event loop cannot end before that. */
	if (ary_api_are_reads_cancelled(held->progress.api))
		held->is_part_lost = true;
	else
		(void)read_part(held, true, (struct ary_span){NULL, 0});
	ary_read_job_finish(&held->job);
	held->progress.wake(held->progress.context);
}

/* Loads the part of HELD's large value that contains the byte at OFFSET, unless it is loaded
 * already. Returns false if this takes a cold read; the connection is suspended until a reader
 * thread has done it. */
static bool load_part(struct held *held, uint64_t offset, struct ary_span target)
{
	const struct ary_reply_progress *progress = &held->progress;

	if (held->is_preparing) {
		held->is_preparing = false;
		progress->next_part(progress->context);
		return true;
	}
	if (offset >= held->part_offset && offset - held->part_offset < held->part.size)
		return true;
	progress->next_part(progress->context);
	held->part.size = 0;
	held->part_offset = offset;
	if (read_part(held, false, target))
		return true;
	held->is_preparing = true;
	held->job = (struct ary_read_job){.run = read_cold_part,
					  .context = held,
					  .class = ARY_READ_RECORD};
	progress->wait(progress->context);
	ary_read_job_submit(ary_value_store(&held->value), &held->job);
	return false;
}

/* Reports that the reply body in HELD has ended: completely if IS_WHOLE, otherwise with an error.
 * Returns the matching result for libmicrohttpd's content reader callback. */
static ssize_t end_body(const struct held *held, bool is_whole)
{
	held->progress.end(held->progress.context, is_whole);
	return is_whole ? MHD_CONTENT_READER_END_OF_STREAM : MHD_CONTENT_READER_END_WITH_ERROR;
}

/* Gives libmicrohttpd the next bytes of a large value. If they cannot be read, the connection is
 * closed, because the client was already told the size. */
static ssize_t read_large(void *context, uint64_t position, char *data, size_t size)
{
	struct held *held = context;
	uint64_t offset = held->body_offset + position;

	if (!load_part(held, offset, (struct ary_span){(uint8_t *)data, size}))
		return 0;
	if (held->is_part_lost)
		return end_body(held, false);
	ary_waiters_note_work(held->progress.waiters);
	size_t skipped = (size_t)(offset - held->part_offset);
	size_t left = held->part.size - skipped;

	if (size > left)
		size = left;
	if (held->part.data != (uint8_t *)data)
		memcpy(data, held->part.data + skipped, size);
	/* Frees the part at once, so that the next part of any client reuses its buffers while they
	 * are in the CPU cache. */
	if (size == left) {
		held->part.size = 0;
		ary_value_release_part(&held->value);
	}
	return (ssize_t)size;
}

/* Charges the buffer that the source of HELD has just filled, which may be larger than its first.
 * The response has begun, so it cannot be refused. */
static void recharge(struct held *held)
{
	ary_budget_charge(held->flight_bytes, held->owned.capacity);
	ary_budget_give(held->flight_bytes, held->charged_bytes);
	held->charged_bytes = held->owned.capacity;
}

/* Whether another thread must first prepare the next part of the response body in HELD. If so,
 * starts that work, and suspends the connection until the part is ready. */
static bool must_prepare(struct held *held)
{
	const struct ary_reply_progress *progress = &held->progress;

	if (held->source.prepare == NULL)
		return false;
	held->is_preparing = !held->is_preparing;
	/* A proxied watch may wait for hours. */
	if (held->is_preparing && ary_memory_is_short()) {
		ary_buf_release(&held->owned);
		recharge(held);
	}
	if (held->is_preparing) {
		progress->wait(progress->context);
		held->source.prepare(held->source.context, progress->wake, progress->context);
	}
	return held->is_preparing;
}

/* Gives libmicrohttpd the next bytes of a body that is made while it is sent. */
static ssize_t read_source(void *context, uint64_t position, char *data, size_t size)
{
	struct held *held = context;
	bool is_end = false;

	(void)position;
	if (held->part.size == 0 && must_prepare(held))
		return 0;
	if (held->part.size == 0) {
		held->progress.next_part(held->progress.context);
		if (ary_api_are_reads_cancelled(held->progress.api) ||
		    !held->source.next(held->source.context, &held->owned, &is_end))
			return end_body(held, false);
		recharge(held);
		held->part = ary_buf_view(&held->owned);
	}
	if (held->part.size == 0 && is_end)
		return end_body(held, true);
	ary_waiters_note_work(held->progress.waiters);
	if (size > held->part.size)
		size = held->part.size;
	if (size > 0)
		memcpy(data, held->part.data, size);
	held->part = (struct ary_bytes){held->part.data + size, held->part.size - size};
	return (ssize_t)size;
}

static bool is_streamed(const struct ary_response *response)
{
	return response->source.next != NULL ||
	       (response->has_value && ary_value_is_large(&response->value));
}

/* Moves the memory of RESPONSE's body to *OUT, and with it the charge to the budget. */
static void hold(struct ary_response *response, struct held *out)
{
	out->charged_bytes = held_bytes(response);
	out->owned = response->owned;
	out->value = response->value;
	out->has_value = response->has_value;
	out->source = response->source;
	out->body_offset = response->body_offset;
	response->owned = (struct ary_buf){0};
	response->has_value = false;
	response->source = (struct ary_body_source){0};
}

/* Makes a libmicrohttpd response that takes the streamed body of RESPONSE. */
static struct MHD_Response *make_streamed_body(struct ary_response *response,
					       struct ary_budget *flight_bytes,
					       const struct ary_reply_progress *progress)
{
	struct held *held = ary_try_alloc(sizeof(*held));
	struct ary_bytes body = response->body;
	struct MHD_Response *made;

	if (held == NULL)
		return NULL;
	*held = (struct held){.flight_bytes = flight_bytes, .progress = *progress};
	hold(response, held);
	if (held->source.next != NULL) {
		/* A chunked body does not use the block. */
		size_t block_bytes = body.size == ARY_BODY_SIZE_UNKNOWN
					     ? ary_buffers_fit(BLOCK_BYTES)
					     : BLOCK_BYTES;

		held->part = ary_buf_view(&held->owned);
		made = MHD_create_response_from_callback(library_size(body.size), block_bytes,
							 read_source, held, release_held);
	} else {
		made = MHD_create_response_from_callback(body.size,
							 block_bytes_of(&held->value, body),
							 read_large, held, release_held);
	}
	if (made == NULL)
		release_held(held);
	return made;
}

static bool add_fields(struct MHD_Response *made, const struct ary_response *response)
{
	for (size_t i = 0; i < response->field_count; i++) {
		const struct ary_response_field *field = ary_response_at(response, i);
		const char *name = ary_response_name(response, field);

		if (MHD_add_response_header(made, name, ary_response_value(response, field)) !=
		    MHD_YES)
			return false;
	}
	return !response->close ||
	       MHD_add_response_header(made, MHD_HTTP_HEADER_CONNECTION, "close") == MHD_YES;
}

static enum MHD_Result queue_made(struct MHD_Connection *connection, unsigned status,
				  struct MHD_Response *made)
{
	enum MHD_Result result = MHD_queue_response(connection, status, made);

	MHD_destroy_response(made);
	return result;
}

/* Queues an empty 500, when the real response could not be made. */
static enum MHD_Result queue_bare(struct MHD_Connection *connection)
{
	struct MHD_Response *made =
		MHD_create_response_from_buffer_with_free_callback_cls(0, NULL, free_nothing, NULL);

	if (made == NULL)
		return MHD_NO;
	if (MHD_add_response_header(made, MHD_HTTP_HEADER_CONNECTION, "close") != MHD_YES) {
		MHD_destroy_response(made);
		return MHD_NO;
	}
	return queue_made(connection, MHD_HTTP_INTERNAL_SERVER_ERROR, made);
}

/* The request id in the response, or "-". */
static const char *request_id(const struct ary_response *response)
{
	for (size_t i = 0; i < response->field_count; i++) {
		const struct ary_response_field *field = ary_response_at(response, i);

		if (strcmp(ary_response_name(response, field), "X-Request-Id") == 0)
			return ary_response_value(response, field);
	}
	return "-";
}

/* Whether the head of RESPONSE may go into the reply cache: the body is the value that LOOKUP has
 * found there. A response with `Connection: close` cannot be reused on another connection. */
static bool is_cacheable(const struct ary_response *response,
			 const struct ary_reply_cache_lookup *lookup)
{
	const struct ary_value *cached = ary_reply_cache_value(lookup, response->value.seq);

	return response->head_variant != 0 && !response->close && cached != NULL &&
	       cached->value.data == response->body.data;
}

/* The memory that libmicrohttpd takes for RESPONSE without its body: a struct, and three blocks for
 * each header. */
static uint32_t head_bytes(const struct ary_response *response)
{
	enum { RESPONSE_BYTES = 256, FIELD_BYTES = 112 };
	size_t bytes = RESPONSE_BYTES;

	for (size_t i = 0; i < response->field_count; i++) {
		const struct ary_response_field *field = ary_response_at(response, i);

		bytes += FIELD_BYTES + strlen(ary_response_name(response, field)) +
			 strlen(ary_response_value(response, field));
	}
	return (uint32_t)bytes;
}

enum MHD_Result ary_reply_queue(struct MHD_Connection *connection, struct ary_response *response,
				struct ary_budget *flight_bytes,
				const struct ary_reply_cache_lookup *lookup,
				struct ary_reply_progress progress)
{
	struct MHD_Response *made = NULL;

	if (response->status != 0)
		made = is_streamed(response) ? make_streamed_body(response, flight_bytes, &progress)
					     : make_plain_body(response);
	if (made == NULL || !add_fields(made, response)) {
		if (made != NULL)
			MHD_destroy_response(made);
		ary_diag(ARY_DIAG_ERROR, "reply_failed", "request_id=%s status=%u",
			 request_id(response), response->status);
		return queue_bare(connection);
	}
	if (!is_cacheable(response, lookup))
		return queue_made(connection, response->status, made);
	enum MHD_Result result = MHD_queue_response(connection, response->status, made);

	ary_reply_cache_put_head(lookup, (struct ary_reply_cache_head){made, response->head_variant,
								       head_bytes(response)});
	return result;
}

enum MHD_Result ary_reply_queue_cached(struct MHD_Connection *connection,
				       const struct ary_response *response,
				       const struct ary_reply_cache_lookup *lookup)
{
	return MHD_queue_response(connection, response->status,
				  ary_reply_cache_find_head(lookup, response->head_variant));
}

/* ---- Replies that bypass libmicrohttpd ---- */

static bool write_line(struct ary_buf *out, const char *name, const char *value)
{
	return ary_buf_printf(out, "%s: %s\r\n", name, value);
}

static bool write_fields(struct ary_buf *out, const struct ary_response *response)
{
	for (size_t i = 0; i < response->field_count; i++) {
		const struct ary_response_field *field = ary_response_at(response, i);

		if (!write_line(out, ary_response_name(response, field),
				ary_response_value(response, field)))
			return false;
	}
	return true;
}

static bool write_status(struct ary_buf *out, const struct ary_response *response)
{
	char date[ARY_DATE_BYTES];

	ary_date_format(ary_wall_ms(ary_env_posix()), date);
	return ary_buf_printf(out, "HTTP/1.1 %u %s\r\n", response->status,
			      MHD_get_reason_phrase_for(response->status)) &&
	       write_line(out, "Date", date) && write_line(out, "Connection", "close");
}

static bool write_head(struct ary_buf *out, const struct ary_response *response)
{
	return write_status(out, response) &&
	       ary_buf_printf(out, "Content-Length: %zu\r\n", response->body.size) &&
	       write_fields(out, response) && ary_buf_append(out, ary_bytes_of("\r\n"));
}

bool ary_reply_write_stream_head(const struct ary_response *response, bool is_chunked,
				 struct ary_buf *out)
{
	return write_status(out, response) &&
	       (!is_chunked || write_line(out, "Transfer-Encoding", "chunked")) &&
	       write_fields(out, response) && ary_buf_append(out, ary_bytes_of("\r\n"));
}

bool ary_reply_send_early(int fd, struct ary_response *response, bool is_size_only)
{
	struct ary_buf text = {0};
	size_t sent = 0;
	bool is_sent = write_head(&text, response) &&
		       (is_size_only || ary_buf_append(&text, response->body)) &&
		       ary_net_send_some(fd, text.data, text.size, &sent) && sent == text.size;

	ary_response_release(response);
	ary_buf_release(&text);
	if (is_sent)
		ary_net_shutdown_write(fd);
	return is_sent;
}
