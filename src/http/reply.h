/* SPDX-License-Identifier: MIT */
/* Turns an ary_response into a response of the library, and queues it.
 *
 * The headers are copied. The memory of the body is handed over, and is counted while the library
 * has it. The reply cache has a limit of its own, and is not counted here.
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

/* Whether only the size of the body is sent to CALL, and not the body. */
bool ary_reply_is_size_only(const struct ary_call *call);

/* Frees RESPONSE's body and keeps its size, for a reply that states the size and sends no body (to
 * a HEAD, or a 304). Such a reply holds almost no memory, however slowly the client reads it. */
void ary_reply_drop_body(struct ary_response *response);

/* Counts the memory that holds RESPONSE's body among the bytes in FLIGHT_BYTES. False: it does not
 * fit beside what others hold, and nothing was counted. This happens only to a stored value, or to
 * a page of a listing of more than 64 KiB. Other replies are small and are always counted, even
 * beyond the limit: a refusal would only replace one of them by another. So are all that do not
 * answer a read (IS_READ), because a write has happened by now. */
ARY_MUST_CHECK bool ary_reply_charge(const struct ary_response *response, bool is_read,
				     struct ary_budget *flight_bytes);

/* Called on the loop's thread while a large value is sent, or a body whose size is not known. It is
 * read in parts: each one when the client has taken the one before. */
struct ary_reply_progress {
	void (*next_part)(void *context); /* before the next part is read */
	struct ary_waiters *waiters; /* borrowed; is told when the library gets more of a part */
	void *context;		     /* borrowed until the connection ends */
	/* Makes the connection wait until `wake` is called. Needed for a body that another thread
	 * prepares. */
	void (*wait)(void *context);
	void (*wake)(void *context); /* any thread may call this */
	/* Before the library learns that the body has ended, or that the rest is lost. */
	void (*end)(void *context, bool is_whole);
	struct ary_api *api; /* borrowed; says when a stop ends such bodies */
};

/* Queues RESPONSE, which was charged to FLIGHT_BYTES, on CONNECTION. Takes the memory of RESPONSE,
 * on failure too: it is empty afterwards. The charge is given back when that memory is freed, after
 * the client has taken the reply or has gone. If REPLIES keeps the reply, the charge is given back
 * at once. A response that cannot be sent is replaced by a bare 500. MHD_NO: nothing could be
 * queued, and the connection must be closed. */
enum MHD_Result ary_reply_queue(struct MHD_Connection *connection, struct ary_response *response,
				struct ary_budget *flight_bytes, struct ary_reply_cache *replies,
				struct ary_reply_progress progress);

/* Queues KEPT (borrowed), the cached reply that RESPONSE stands for. RESPONSE is not changed.
 * MHD_NO: as above. KEPT never says `Connection: close`, even if the program has begun to end
 * meanwhile. */
enum MHD_Result ary_reply_queue_cached(struct MHD_Connection *connection,
				       struct ary_response *response, struct MHD_Response *cached);

/* Sends RESPONSE before the end of a request's body, which the library cannot do. A client that
 * sends 1 GiB should learn at once that the server does not want it (RFC 9110 section 10.1.1, RFC
 * 9112 section 9.3). Only for connections that are not encrypted.
 *
 * Writes RESPONSE, with `Connection: close`, to socket FD, and then ends the sending direction of
 * FD. The library must have nothing to send on FD. IS_SIZE_ONLY: states the size of the body, but
 * does not send the body. Takes the memory of RESPONSE, which is empty afterwards. False: not all
 * of RESPONSE could be sent, and the connection is of no more use.
 *
 * After this, the caller reads on for a while: closing a socket with unread bytes could destroy the
 * reply before the client has read it. */
ARY_MUST_CHECK bool ary_reply_send_early(int fd, struct ary_response *response, bool is_size_only);

/* Appends to OUT the head of RESPONSE, a stream: its size is not known, and the connection ends
 * after it. False: out of memory. */
ARY_MUST_CHECK bool ary_reply_write_stream_head(const struct ary_response *response,
						bool is_chunked, struct ary_buf *out);

#endif
