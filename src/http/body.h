/* SPDX-License-Identifier: MIT */
/* Receives the body of one request: buffers up to one chunk of it, refuses it if it is too long, or
 * discards it. A chunk here is the unit in which a long body is stored, not an HTTP chunk.
 *
 * The exchange (http/exchange.h) decides what happens to a full chunk. If Content-Length exceeds
 * one chunk, memory for a chunk is reserved before the client is asked for the body. So such a body
 * cannot run out of memory halfway.
 *
 * The buffer of a body grows with the bytes that have arrived, not with the length that the client
 * announced. The buffer is charged to the budget of bytes in flight: the memory limit for all
 * request and reply bodies together.
 * Threads: the loop's; all loops share the budgets. */
#ifndef ARY_HTTP_BODY_H
#define ARY_HTTP_BODY_H

#include "api/api.h"
#include "base/budget.h"
#include "base/bytes.h"
#include "base/status.h"
#include "env/thread.h"

/* Tracks the request bodies that one event loop is receiving, so that a shutdown can wait for
 * them. */
struct ary_inbound_bodies {
	struct ary_wait_group bodies;
	_Atomic uint64_t last_ms; /* when bytes of any of these bodies last arrived */
	atomic_int held_count;	  /* of the bodies with `is_held` */
};

/* All zero: no body is being received. */
struct ary_body {
	struct ary_api *api;
	struct ary_call *call;
	uint64_t received_bytes; /* bytes of the body that were accepted */
	uint64_t drained_bytes;	 /* bytes of the body that were discarded */
	/* Bytes that this body has reserved in the budget for long bodies
	 * (ary_api_long_body_bytes). */
	uint64_t reserved_bytes;
	/* the event loop's counter of arriving bodies, which includes this one; or NULL */
	struct ary_inbound_bodies *inbound;
	bool is_held; /* a chunk is being stored, so the client's silence is not a stall */
};

/* Begins the body of CALL, which may have been refused already. Borrows CALL until
 * ary_body_end. */
void ary_body_begin(struct ary_body *body, struct ary_api *api, struct ary_call *call);

/* Checks that there is memory for the body of an admitted call, so that a body that cannot fit is
 * refused before the client sends it. Reserves memory only if Content-Length exceeds one chunk.
 * Shorter bodies get no reservation, because clients could use up the memory by merely announcing
 * bodies. Fails with BUSY or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_body_make_room(struct ary_body *body);

/* Adds BODY to INBOUND (borrowed), the count of arriving bodies that a shutdown waits for. BODY
 * stays counted until its request has a reply or the body is refused. */
void ary_body_track(struct ary_body *body, struct ary_inbound_bodies *inbound);

/* Frees the buffer of the body, and gives its reserved memory back to the budget. The rest of the
 * body is not buffered. The count of discarded bytes starts again at 0. */
void ary_body_release(struct ary_body *body);

/* Ends the request's body: calls ary_body_release if a body was begun, and zeroes BODY, so that it
 * no longer refers to the call. */
void ary_body_end(struct ary_body *body);

/* Moves the front of DATA, the next bytes of the body, into the call's buffer. If DATA is not empty
 * afterwards, the buffer holds a full chunk, and more of the body follows. Fails with TOO_LARGE.
 * Also fails with BUSY or NO_MEMORY, but only if no chunk was reserved for the body. */
ARY_MUST_CHECK enum ary_status ary_body_buffer(struct ary_body *body, struct ary_bytes *data);

/* Passes DATA, the next bytes of a streamed body, to ary_api_take, and returns its result. */
enum ary_step ary_body_stream(struct ary_body *body, struct ary_bytes *data);

/* Aborts an unfinished body, after a timeout or at shutdown: sends an error reply on socket FD. The
 * connection ends with this reply. IS_REFUSED: the call has its error reply already. Returns the
 * HTTP status of the reply. */
unsigned ary_body_abort(struct ary_body *body, int fd, bool is_refused);

/* Discards DATA, the next bytes of the body. False: the discard limit is exceeded.
 *
 * The limit is low while the reply waits for the end of the body. If the reply was sent already
 * (HAS_REPLIED), the limit is the largest possible --max-value-bytes, because many clients send all
 * of a body before they read the reply. Beyond that limit, the caller must end the connection. */
ARY_MUST_CHECK bool ary_body_drain(struct ary_body *body, struct ary_bytes data, bool has_replied);

/* Whether DATA, the next bytes of the body, are known to be its last ones. */
bool ary_body_is_last(const struct ary_body *body, struct ary_bytes data);

/* Whether the rest of the body is known to be short enough to be discarded. */
bool ary_body_is_short(const struct ary_body *body);

/* The buffer of a body. Its capacity is charged to the budget of bytes in flight, so only the
 * ary_body_memory_* functions may change the capacity. */

/* Appends DATA to BODY, which must not get longer than BYTES_MAX. Fails with BUSY if the budget
 * FLIGHT_BYTES has no room, or with NO_MEMORY. BODY is unchanged on failure. */
ARY_MUST_CHECK enum ary_status ary_body_memory_add(struct ary_buf *body, struct ary_bytes data,
						   uint64_t bytes_max,
						   struct ary_budget *flight_bytes);

/* Allocates SIZE bytes in advance for BODY, which must be empty and without memory. Fails with BUSY
 * if the budget FLIGHT_BYTES has no room, or with NO_MEMORY. BODY is unchanged on failure. */
ARY_MUST_CHECK enum ary_status ary_body_memory_reserve(struct ary_buf *body, size_t size,
						       struct ary_budget *flight_bytes);

/* Frees BODY's memory and gives it back to FLIGHT_BYTES. BODY is empty and can be used again. */
void ary_body_memory_release(struct ary_buf *body, struct ary_budget *flight_bytes);

#endif
