/* SPDX-License-Identifier: MIT */
/* The end of a request: its response becomes final, and the request is counted and gets its line in
 * the access log. Each request is counted once.
 * Threads: the loop's. */
#ifndef ARY_HTTP_FINALIZE_H
#define ARY_HTTP_FINALIZE_H

#include "http/exchange.h"
#include "http/request.h"

/* Notes who has sent REQUEST on socket FD, if that is wanted. */
void ary_finalize_note_client(const struct ary_exchanges *shared, struct ary_http_request *request,
			      int fd);

/* The body of REQUEST has ended, perhaps with trailers. They are accepted if they leave enough room
 * for the head of the reply. */
ARY_MUST_CHECK bool ary_finalize_trailers(const struct ary_exchanges *shared,
					  struct ary_http_request *request,
					  struct MHD_Connection *connection);

/* Refuses REQUEST, whose head leaves no room for the head of the reply. */
void ary_finalize_refuse_head(struct ary_exchanges *shared, struct ary_http_request *request);

/* Looks for a cached reply to REQUEST, as `find_cached` of struct ary_call. */
bool ary_finalize_find_cached(const struct ary_exchanges *shared, struct ary_http_request *request,
			      uint64_t seq, uint64_t now_ms);

/* Reply batching: whether REQUEST, which has its response, waits for the next run of the library.
 * A busy loop first reads the small values of all its ready requests, and then sends their replies
 * one after the other. So the code of each stage stays in the processor's caches, and a client with
 * several connections is woken less often. The first read of a turn never waits. */
bool ary_finalize_defer(struct ary_exchanges *shared, const struct ary_http_request *request);

/* Makes the response to REQUEST final, for the library to send, and counts REQUEST. A response that
 * does not fit into a limit is replaced. The memory of the body is charged to the api's flight
 * bytes, unless the response is a kept one. */
void ary_finalize_response(struct ary_exchanges *shared, struct ary_http_request *request);

/* Counts REQUEST, whose response is final and is sent by this program. */
void ary_finalize_count(struct ary_exchanges *shared, struct ary_http_request *request);

/* REQUEST is over. Counts it if it had no response, because its client has gone. */
void ary_finalize_end(struct ary_exchanges *shared, struct ary_http_request *request);

#endif
