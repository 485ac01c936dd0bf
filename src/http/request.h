/* SPDX-License-Identifier: MIT */
/* The memory that a request needs while it is in progress, apart from the connection's own.
 *
 * Each loop has a LIFO pool of these objects, because the object freed last is still in the CPU
 * cache. An object per connection would be cold at the next request: libmicrohttpd zeroes the
 * connection's memory after each request, which evicts other data from the cache.
 * An object keeps the small buffers of its last call (`spares`), at most 5 KiB.
 * Threads: the loop's; while a request waits for its reply, its call belongs to other threads. */
#ifndef ARY_HTTP_REQUEST_H
#define ARY_HTTP_REQUEST_H

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/message/call.h"
#include "http/body.h"
#include "http/reply_cache.h"
#include "http/request_check.h"
#include "http/watch/watchers.h"
#include "net/client_address.h"

struct ary_http_request {
	struct ary_http_request *next;	       /* private: the pool's free list */
	char client[ARY_CLIENT_ADDRESS_BYTES]; /* the client's address, for the access log */
	struct ary_buf target; /* a copy of the request target; empty after ary_request_pool_get */
	/* Address of the request target in libmicrohttpd's buffer. Only compared, never
	 * dereferenced. */
	const char *target_start;
	bool has_target;
	bool has_call;	       /* `call` is initialised */
	bool is_counted;       /* the request has been counted in the metrics (http/finalize.h) */
	bool is_charged;       /* the body of the response counts in the bytes in flight */
	unsigned abort_status; /* HTTP status sent by ary_body_abort; or 0 */
	uint64_t arrived_ns;   /* when the request had fully arrived or was refused; 0: not yet */
	struct ary_field *fields; /* private: the header fields of `call` */
	size_t field_capacity;	  /* private */
	size_t room_bytes;	  /* connection memory that is left for the head of the reply */
	bool accepts_chunked;	  /* the client speaks HTTP/1.1 */
	bool expects_continue;	  /* the client waits for `100 Continue` */
	/* in use while the call is a long poll that waits for its key to change */
	struct ary_key_wait key_wait;
	struct ary_reply_cache_lookup lookup;
	struct ary_body body; /* receives the request body */
	struct ary_call_spares spares;
	struct ary_call call;
};

/* A loop's free list of request objects; all zero: empty. */
struct ary_request_pool {
	struct ary_http_request *first;
	size_t count;
};

/* Gets a blank request object from POOL: it has no target and no call yet. NULL: out of memory.
 * Returns owned. */
struct ary_http_request *ary_request_pool_get(struct ary_request_pool *pool);

/* Takes REQUEST (NULL is fine) back into POOL. Its call must have been released. */
void ary_request_pool_put(struct ary_request_pool *pool, struct ary_http_request *request);

/* Copies TARGET, the request target (path and query), into REQUEST. TARGET must point into
 * libmicrohttpd's receive buffer, where this cuts the query off. If memory runs out, `has_target`
 * of REQUEST stays false. */
void ary_http_request_set_target(struct ary_http_request *request, const char *target);

/* Gives the call in REQUEST the header fields that CONNECTION has received; the call borrows them.
 * ROOM_BYTES is the memory that the connection has for the heads of the request and the reply
 * together. Sets `request->room_bytes` to what is left for the head of the reply. Returns false if
 * out of memory. */
ARY_MUST_CHECK bool ary_http_request_set_fields(struct ary_http_request *request,
						struct MHD_Connection *connection,
						size_t room_bytes);

/* Completes the valid head of REQUEST with its FRAMING. Removes the white space around the values
 * of its fields, which is not part of them (RFC 9110 section 5.5). Some versions of libmicrohttpd
 * leave it at the end of a value. */
void ary_http_request_accept_head(struct ary_http_request *request,
				  const struct ary_request_framing *framing);

/* Frees all request objects in POOL. */
void ary_request_pool_release(struct ary_request_pool *pool);

#endif
