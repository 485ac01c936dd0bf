/* SPDX-License-Identifier: MIT */
/* The memory that a request needs while it is in progress, apart from the connection's own.
 *
 * A loop keeps free objects, and hands out the one that was given back last, because that one is
 * still in the processor's cache. An object per connection would have left the cache before the
 * connection's next request, because the library overwrites the connection's memory after each one.
 * Threads: the loop's; while a request waits for its reply, its call belongs to other threads. */
#ifndef ARY_HTTP_REQUEST_H
#define ARY_HTTP_REQUEST_H

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/message/call.h"
#include "http/body.h"
#include "http/watch/watchers.h"
#include "net/peer_address.h"

struct ary_http_request {
	struct ary_http_request *next;	     /* private */
	char client[ARY_PEER_ADDRESS_BYTES]; /* its address, for the access log */
	struct ary_buf target;		     /* empty after ary_request_pool_get */
	const char *target_start;	     /* where the library has the target; not to be read */
	bool has_target;
	bool has_call;		  /* `call` is initialised */
	bool is_counted;	  /* see http/finalize.h */
	unsigned abort_status;	  /* of a reply after the end of the connection's input; or 0 */
	uint64_t arrived_ns;	  /* when all of it had arrived, or it was refused; 0: not yet */
	struct ary_field *fields; /* private: those of the call's request */
	size_t field_capacity;	  /* private */
	size_t room_bytes;	  /* left for the head of the reply */
	bool accepts_chunked;	  /* the client speaks HTTP/1.1 */
	struct ary_key_wait key_wait; /* while the call waits for a key */
	struct MHD_Response *cached; /* borrowed: the cached reply, if the response stands for it */
	struct ary_body body;	     /* of the body */
	struct ary_call call;
};

/* The free objects of a loop; all zero: none. */
struct ary_request_pool {
	struct ary_http_request *first;
	size_t count;
};

/* A request without target and call. NULL: out of memory. Returns owned. */
struct ary_http_request *ary_request_pool_get(struct ary_request_pool *pool);

/* Takes REQUEST (NULL is fine), whose call must have been released. */
void ary_request_pool_put(struct ary_request_pool *pool, struct ary_http_request *request);

/* Copies TARGET, which must be where the library received it. If memory is out, REQUEST has no
 * target. */
void ary_http_request_set_target(struct ary_http_request *request, const char *target);

/* Gives REQUEST's call the fields (borrowed) of the head that CONNECTION has received, and notes
 * how many of ROOM_BYTES the head leaves for the head of the reply. False: out of memory. */
ARY_MUST_CHECK bool ary_http_request_set_fields(struct ary_http_request *request,
						struct MHD_Connection *connection,
						size_t room_bytes);

/* Removes the white space around the values of REQUEST's fields, which is not part of them (RFC
 * 9110 section 5.5). Some versions of the library leave it at the end of a value. */
void ary_http_request_trim_fields(struct ary_http_request *request);

/* Frees all free objects. */
void ary_request_pool_release(struct ary_request_pool *pool);

#endif
