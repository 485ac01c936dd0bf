/* SPDX-License-Identifier: MIT */
/* Finalizes a request: applies the limits to its response, counts it in the metrics, and writes its
 * line in the access log. Each request is counted once.
 * Threads: the loop's. */
#ifndef ARY_HTTP_FINALIZE_H
#define ARY_HTTP_FINALIZE_H

#include "http/exchange.h"
#include "http/request.h"

/* Notes the address of the client that sent REQUEST on socket FD, if the access log is on. */
void ary_finalize_note_client(const struct ary_exchanges *shared, struct ary_http_request *request,
			      int fd);

/* Call when the body of REQUEST has ended. The request's trailers, if any, share the connection's
 * memory with the head of the reply. Returns whether enough of it is left for that head. */
ARY_MUST_CHECK bool ary_finalize_trailers(const struct ary_exchanges *shared,
					  struct ary_http_request *request,
					  struct MHD_Connection *connection);

/* Refuses REQUEST, whose head leaves no room for the head of the reply. */
void ary_finalize_refuse_head(struct ary_exchanges *shared, struct ary_http_request *request);

/* Implements `has_head` of struct ary_call_cache. */
bool ary_finalize_has_head(const struct ary_exchanges *shared,
			   const struct ary_http_request *request, uint64_t seq, uint32_t variant);

/* Reply batching: whether to delay the finished response to REQUEST until the next MHD_run. A busy
 * loop first reads the small values of all its ready requests, and then sends their replies one
 * after the other. So the code of each stage stays in the processor's caches, and a client with
 * several connections is woken less often. The first read in an iteration of the loop is never
 * delayed. */
bool ary_finalize_defer(struct ary_exchanges *shared, const struct ary_http_request *request);

/* Makes the response to REQUEST final, for libmicrohttpd to send, and counts REQUEST in the
 * metrics. A response that exceeds a memory limit is replaced by an error. The memory of the body
 * is charged to the budget of bytes in flight, unless the body is cached. Offers a value that
 * was read to the reply cache. Returns the size of the body, which may be ARY_BODY_SIZE_UNKNOWN. */
uint64_t ary_finalize_response(struct ary_exchanges *shared, struct ary_http_request *request);

/* Counts REQUEST, whose response is final, in the metrics and the access log. Returns as
 * ary_finalize_response. */
uint64_t ary_finalize_count(struct ary_exchanges *shared, struct ary_http_request *request);

/* Call when REQUEST is over. Gives back the charge for its response. If REQUEST was not counted
 * yet, because the client left or the body was aborted, counts it in the metrics and the access
 * log. */
void ary_finalize_end(struct ary_exchanges *shared, struct ary_http_request *request);

#endif
