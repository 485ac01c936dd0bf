/* SPDX-License-Identifier: MIT */
/* Checks that a connection has enough memory left for the head of a reply.
 *
 * The head of a request and the head of its reply share the memory of the connection. If the
 * reply's head does not fit, libmicrohttpd closes the connection, and the client does not learn the
 * outcome of its write. So the space is checked before a write is carried out. The check counts all
 * of a request's head, except empty lines before the request line.
 * Threads: the loop's. */
#ifndef ARY_HTTP_HEADER_SPACE_H
#define ARY_HTTP_HEADER_SPACE_H

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>

#include "api/message/call.h"
#include "http/server.h"

/* Upper bound of the bytes that libmicrohttpd itself adds to the head of a reply. */
enum { ARY_HEADER_SPACE_LIBRARY_BYTES = 256 };

/* Returns the memory that a connection needs for a request head within the limits of OPTIONS, plus
 * the head of its reply. In rare cases that is too little: all limits are reached, and the target
 * has a long authority or query. The ary_header_space_fits* functions detect this. */
size_t ary_header_space_total(const struct ary_server_options *options);

/* Of the TOTAL bytes of CONNECTION's memory, returns how many remain for the head of the reply.
 * CONNECTION has just received the head of REQUEST. ENTRY_COUNT is how many fields and
 * cookies libmicrohttpd has parsed from it. */
size_t ary_header_space_after_head(struct MHD_Connection *connection,
				   const struct ary_request *request, size_t entry_count,
				   size_t total);

/* BYTES were left for the head of the reply. Returns how many remain now that CONNECTION has
 * received the request's trailers.
 * IS_TESTED: this version of libmicrohttpd is known to keep trailers where they were received, so
 * the white space between them can be counted. */
size_t ary_header_space_after_trailers(struct MHD_Connection *connection, bool is_tested,
				       size_t bytes);

/* Whether BYTES of connection memory are enough for the head of any possible reply to CALL, an
 * admitted write. Returns true if CALL is not a write, because its actual reply can be checked just
 * before it is sent. */
bool ary_header_space_fits_write(const struct ary_call *call, size_t bytes);

/* Whether BYTES are enough for the head of RESPONSE. */
bool ary_header_space_fits(const struct ary_response *response, size_t bytes);

#endif
