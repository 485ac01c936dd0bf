/* SPDX-License-Identifier: MIT */
/* Turns an ary_response into a response of libmicrohttpd, and queues it.
 *
 * The headers are copied. libmicrohttpd borrows a body that is whole in memory, until the request
 * ends. It takes a streamed body. Either is charged to the budget of bytes in flight meanwhile. A
 * value from the reply cache counts against that cache's size instead.
 * Threads: the loop's. */
#ifndef ARY_HTTP_REPLY_H
#define ARY_HTTP_REPLY_H

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/message/call.h"
#include "base/budget.h"
#include "http/reply_cache.h"
#include "http/suspend.h"

/* Whether the reply to CALL states the size of the body but omits the body (HEAD, or 304). */
bool ary_reply_is_size_only(const struct ary_call *call);

/* Frees RESPONSE's body and keeps its size, for a reply that states the size and sends no body (to
 * a HEAD, or a 304). Such a reply holds almost no memory, however slowly the client reads it. */
void ary_reply_drop_body(struct ary_response *response);

/* Charges the memory of RESPONSE's body to the budget FLIGHT_BYTES. False: the budget has no room,
 * and nothing was charged. This can fail only for a read (IS_READ) that returns a stored value, or
 * a listing page of more than 64 KiB.
 *
 * All other replies are charged even beyond the limit. Refusing a small reply would only replace it
 * by another small one, and a write has already happened. */
ARY_MUST_CHECK bool ary_reply_charge(const struct ary_response *response, bool is_read,
				     struct ary_budget *flight_bytes);

/* Gives back to FLIGHT_BYTES the charge for the memory that RESPONSE still holds. */
void ary_reply_discharge(const struct ary_response *response, struct ary_budget *flight_bytes);

/* Callbacks on the loop's thread while a large value, or a body of unknown size, is sent. The body
 * is read in parts, with backpressure: the next part is read only after the client has taken the
 * previous one. */
struct ary_reply_progress {
	void (*next_part)(void *context); /* called before the next part is read */
	struct ary_waiters *waiters;	  /* the loop's waiters; borrowed */
	void *context;			  /* borrowed until the connection ends */
	/* Makes the connection wait until `wake` is called. Needed for a body that another thread
	 * prepares. */
	void (*wait)(void *context);
	void (*wake)(void *context); /* any thread may call this */
	/* Called before libmicrohttpd learns that the body is complete (IS_WHOLE) or has failed. */
	void (*end)(void *context, bool is_whole);
	struct ary_api *api; /* borrowed; says whether a shutdown has cancelled reads */
};

/* Queues RESPONSE on CONNECTION, and borrows its body until the request ends. A response that
 * cannot be sent is replaced by a bare 500. Returns MHD_NO if nothing could be queued; the
 * connection must then be closed. The value that LOOKUP has found in the reply cache may keep
 * the head.
 *
 * The caller has charged the memory of RESPONSE to the budget FLIGHT_BYTES, and calls
 * ary_reply_discharge when the request ends. A streamed body moves out of RESPONSE, with its
 * charge. */
enum MHD_Result ary_reply_queue(struct MHD_Connection *connection, struct ary_response *response,
				struct ary_budget *flight_bytes,
				const struct ary_reply_cache_lookup *lookup,
				struct ary_reply_progress progress);

/* Queues the head that LOOKUP has for RESPONSE, which `is_cached`. Returns MHD_NO if the connection
 * must be closed. The reply never has `Connection: close`, even if a shutdown has begun
 * meanwhile. */
enum MHD_Result ary_reply_queue_cached(struct MHD_Connection *connection,
				       const struct ary_response *response,
				       const struct ary_reply_cache_lookup *lookup);

/* Sends RESPONSE before the end of a request's body, which libmicrohttpd cannot do. A client that
 * sends 1 GiB should learn at once that the server does not want it (RFC 9110 section 10.1.1, RFC
 * 9112 section 9.3). FD must be a plain socket, without TLS.
 *
 * Writes RESPONSE, with `Connection: close`, to socket FD, and then ends the sending direction of
 * FD. libmicrohttpd must have nothing to send on FD. IS_SIZE_ONLY: states the size of the body, but
 * does not send the body. Takes the memory of RESPONSE, which is empty afterwards. False: not all
 * of RESPONSE could be sent, and the connection is of no more use.
 *
 * After this, the caller reads on for a while: closing a socket with unread bytes could destroy the
 * reply before the client has read it. */
ARY_MUST_CHECK bool ary_reply_send_early(int fd, struct ary_response *response, bool is_size_only);

/* Appends to OUT the head of RESPONSE, for a streamed reply: it has no Content-Length, and the
 * connection ends after it. False: out of memory. */
ARY_MUST_CHECK bool ary_reply_write_stream_head(const struct ary_response *response,
						bool is_chunked, struct ary_buf *out);

#endif
