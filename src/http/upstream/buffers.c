/* SPDX-License-Identifier: MIT */
/* Moves the bytes of a request and its reply between a transfer's buffers and libcurl, and charges
 * their memory. */
#include <stdio.h>
#include <string.h>

#include "api/proxy/identity.h"
#include "api/proxy/proxy_headers.h"
#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/memory/shortage.h"
#include "http/upstream/client_private.h"
#include "net/buffers.h"

enum {
	SHORT_BYTES_MAX = 64 * 1024,
	HELD_BYTES_MAX = 256 * 1024,
	HEAD_BYTES_MAX = 64 * 1024,
	/* A part of a reply is also in libcurl's buffer and in libmicrohttpd's. */
	COPIES = 3,
	/* So many waiters get their replies, whatever other clients take. */
	WAITERS_MIN = 32,
};

/* ---- Memory ---- */

/* While the api layer has its turn, the buffer is its own. */
static size_t held_bytes(const struct ary_upstream_transfer *transfer)
{
	return transfer->turn == ARY_TURN_UPSTREAM ? transfer->request.body.size : 0;
}

void ary_upstream_charge_start(struct ary_upstream_transfer *transfer)
{
	bool is_waiter = transfer->request.is_waiter;

	transfer->loop->waiters += is_waiter;
	ary_clients_charge(&transfer->charged_bytes,
			   is_waiter ? ARY_UPSTREAM_WAITER_BYTES : ARY_UPSTREAM_TRANSFER_BYTES);
}

/* Waiters that wake at once take turns, so their replies may be held for a while. */
void ary_upstream_charge_end(struct ary_upstream_transfer *transfer)
{
	bool is_waiter = transfer->request.is_waiter;

	transfer->loop->waiters -= is_waiter;
	ary_clients_charge(&transfer->charged_bytes, is_waiter ? held_bytes(transfer) : 0);
}

/* Charges TRANSFER for BYTES more of its reply. The charge stays, as the buffers do. False: it is a
 * waiter, and there is no room. Its end frees its socket's buffer too, and its client resumes. */
static bool make_room(struct ary_upstream_transfer *transfer, size_t bytes)
{
	uint64_t needed =
		ary_min_u64(ARY_UPSTREAM_WAITER_BYTES + COPIES * (held_bytes(transfer) + bytes),
			    ARY_UPSTREAM_TRANSFER_BYTES);
	uint64_t more = ary_less_u64(needed, transfer->charged_bytes);

	if (more == 0)
		return true;
	if (transfer->loop->waiters > WAITERS_MIN &&
	    !ary_memory_has_option(ARY_MEMORY_OPTION_CONNECTIONS) &&
	    (ary_clients_room() < more || !ary_pressure_admits(more))) {
		ary_shortage_note(ARY_SHORTAGE_EVICTION);
		return false;
	}
	ary_clients_charge(&transfer->charged_bytes, needed);
	return true;
}

/* ---- libcurl's callbacks ---- */

/* Gives libcurl the next bytes of the body. */
static size_t read_body(char *out, size_t size, size_t count, void *context)
{
	struct ary_upstream_transfer *transfer = ary_upstream_transfer_of(context);
	struct ary_bytes *chunk = &transfer->chunk;
	size_t copied = size * count < chunk->size ? size * count : chunk->size;

	ary_upstream_transfer_touch(transfer);
	if (copied == 0) {
		transfer->is_paused = !transfer->is_last;
		return transfer->is_paused ? CURL_READFUNC_PAUSE : 0;
	}
	memcpy(out, chunk->data, copied);
	*chunk = ary_bytes_skip(*chunk, copied);
	return copied;
}

/* Lets libcurl send the body of a read again, after a keep-alive connection has turned out dead. */
static int rewind_body(void *context, curl_off_t offset, int origin)
{
	struct ary_upstream_transfer *transfer = ary_upstream_transfer_of(context);

	if (!transfer->request.is_read_post || offset != 0 || origin != SEEK_SET)
		return CURL_SEEKFUNC_CANTSEEK;
	transfer->chunk = transfer->request.chunk;
	return CURL_SEEKFUNC_OK;
}

bool ary_upstream_is_misdirected(const struct ary_upstream_request *request)
{
	return request->status == 421 ||
	       (request->status >= 400 &&
		ary_proxy_headers_find(&request->head, ARY_IDENTITY_MISMATCH).size > 0);
}

/* Called when the head of a reply is complete. Discards interim (1xx) replies. */
static void end_head(struct ary_upstream_transfer *transfer)
{
	struct ary_upstream_request *request = &transfer->request;
	curl_off_t length = -1;
	long status = 0;

	curl_easy_getinfo(transfer->handle->curl, CURLINFO_RESPONSE_CODE, &status);
	curl_easy_getinfo(transfer->handle->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
	transfer->has_reply = true;
	if (status >= 200)
		request->status = (unsigned)status;
	else
		request->head.size = 0;
	/* A new connection looks up the shard's name again. */
	if (ary_upstream_is_misdirected(request))
		curl_easy_setopt(transfer->handle->curl, CURLOPT_FORBID_REUSE, 1L);
	transfer->is_short = request->method == ARY_HEAD ||
			     (length >= 0 && length <= SHORT_BYTES_MAX);
}

/* Collects a header line of the reply. Ignores the status line and trailers. */
static size_t write_header(char *data, size_t size, size_t count, void *context)
{
	struct ary_upstream_transfer *transfer = ary_upstream_transfer_of(context);
	struct ary_buf *head = &transfer->request.head;
	struct ary_bytes line = {(const uint8_t *)data, size * count};

	ary_upstream_transfer_touch(transfer);
	if (transfer->request.status != 0 || ary_bytes_start_with(line, ary_bytes_of("HTTP/")))
		return size * count;
	while (line.size > 0 && strchr("\r\n", line.data[line.size - 1]) != NULL)
		line.size--;
	if (line.size == 0)
		end_head(transfer);
	else if (head->size + line.size > HEAD_BYTES_MAX || !ary_buf_append(head, line) ||
		 !ary_buf_append_nul(head))
		return 0;
	return size * count;
}

static size_t write_body(char *data, size_t size, size_t count, void *context)
{
	struct ary_upstream_transfer *transfer = ary_upstream_transfer_of(context);
	struct ary_buf *body = &transfer->request.body;
	struct ary_bytes bytes = {(const uint8_t *)data, size * count};
	size_t held_max = transfer->is_short || !transfer->is_last
				  ? HELD_BYTES_MAX
				  : ary_buffers_fit(HELD_BYTES_MAX);

	ary_upstream_transfer_touch(transfer);
	transfer->lacks_room = !make_room(transfer, bytes.size);
	if (transfer->lacks_room)
		return 0;
	transfer->is_paused = transfer->turn != ARY_TURN_UPSTREAM || body->size >= held_max;
	if (transfer->is_paused)
		return CURL_WRITEFUNC_PAUSE;
	return ary_buf_append(body, bytes) ? bytes.size : 0;
}

void ary_upstream_attach_buffers(struct ary_upstream_handle *handle)
{
	CURL *curl = handle->curl;

	curl_easy_setopt(curl, CURLOPT_READFUNCTION, read_body);
	curl_easy_setopt(curl, CURLOPT_SEEKFUNCTION, rewind_body);
	curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, write_header);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, write_body);
	curl_easy_setopt(curl, CURLOPT_READDATA, handle);
	curl_easy_setopt(curl, CURLOPT_SEEKDATA, handle);
	curl_easy_setopt(curl, CURLOPT_HEADERDATA, handle);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, handle);
}
