/* SPDX-License-Identifier: MIT */
/* Receives the body of one request: keeps up to one piece of it, refuses it if it is too long, or
 * discards it.
 *
 * The exchange decides what happens to a piece. If a body is announced as longer than one piece,
 * room for a piece is reserved before the client is asked for any of it. So such a body is refused
 * for lack of room at that moment or never.
 *
 * The memory of a body grows with the bytes that have arrived, not with the length that the client
 * announced. It counts among the bytes in flight of all connections.
 * Threads: the loop's; all loops share the budgets. */
#ifndef ARY_HTTP_BODY_H
#define ARY_HTTP_BODY_H

#include "api/api.h"
#include "base/budget.h"
#include "base/bytes.h"
#include "base/status.h"
#include "env/thread.h"

/* The bodies that are arriving at one loop. */
struct ary_inbound_bodies {
	struct ary_flight bodies;
	_Atomic uint64_t last_ms; /* when the last piece of any of them came */
};

/* All zero: no body is being received. */
struct ary_body {
	struct ary_api *api;
	struct ary_call *call;
	uint64_t received_bytes;	    /* bytes of the body that were kept */
	uint64_t drained_bytes;		    /* bytes of it that were discarded */
	uint64_t reserved_bytes;	    /* taken from the budget for pieces */
	struct ary_inbound_bodies *inbound; /* the body counts there; NULL: nowhere */
};

/* Begins the body of CALL, which may have been refused already. Borrows CALL until
 * ary_body_end. */
void ary_body_begin(struct ary_body *body, struct ary_api *api, struct ary_call *call);

/* Checks that there is room for the body of an admitted call, so that a body without a chance is
 * refused before the client sends it. Reserves room only if the body is announced as longer than a
 * piece. Otherwise nothing is reserved, because it costs a client nothing to announce a body. OK,
 * BUSY, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_body_make_room(struct ary_body *body);

/* Counts the body in INBOUND (borrowed), until its request has a reply, or the body is refused. */
void ary_body_track(struct ary_body *body, struct ary_inbound_bodies *inbound);

/* Frees the memory of the body and gives back what was reserved. The rest of the body is not kept;
 * the count of discarded bytes starts again at 0. */
void ary_body_release(struct ary_body *body);

/* As ary_body_release, whatever became of the body, and forgets the call. */
void ary_body_end(struct ary_body *body);

/* Keeps the front of DATA, the next bytes of the body, and removes it from DATA. If DATA is not
 * empty afterwards, the call's body is a whole piece, and more of the body follows. OK; TOO_LARGE;
 * BUSY or NO_MEMORY, only for a body that was not announced as longer than a piece. */
ARY_MUST_CHECK enum ary_status ary_body_buffer(struct ary_body *body, struct ary_bytes *data);

/* As ary_api_take, for DATA, the next bytes of the body. */
enum ary_step ary_body_stream(struct ary_body *body, struct ary_bytes *data);

/* Tells the client at the other end of socket FD why the body ends before its time. The connection
 * ends with this reply. Returns its status. */
unsigned ary_body_abort(struct ary_body *body, int fd);

/* Discards DATA, the next bytes of the body. False: the discard limit is exceeded.
 *
 * The limit is low while the reply waits for the end of the body. HAS_REPLIED: the reply was sent
 * already. The limit is then the largest value that any server accepts, because many clients send
 * all of a body before they read the reply. Beyond it, the connection must be ended. */
ARY_MUST_CHECK bool ary_body_drain(struct ary_body *body, struct ary_bytes data, bool has_replied);

/* Whether DATA, the next bytes of the body, are known to be its last ones. */
bool ary_body_is_last(const struct ary_body *body, struct ary_bytes data);

/* Whether the rest of the body is known to be short enough to be discarded. */
bool ary_body_is_short(const struct ary_body *body);

/* The memory of a body. Its capacity is what the body takes of the budget, so only the functions
 * below may change it. */

/* Copies DATA to the end of BODY, which must not get longer than SIZE_MAX bytes. BUSY: its memory
 * does not fit into FLIGHT_BYTES. NO_MEMORY. BODY is unchanged on failure. */
ARY_MUST_CHECK enum ary_status ary_body_memory_add(struct ary_buf *body, struct ary_bytes data,
						   uint64_t size_max,
						   struct ary_budget *flight_bytes);

/* Reserves SIZE bytes for BODY, which must be empty and without memory. BODY need not grow up to
 * that size then. BUSY: they do not fit into FLIGHT_BYTES. NO_MEMORY. BODY is unchanged on
 * failure. */
ARY_MUST_CHECK enum ary_status ary_body_memory_reserve(struct ary_buf *body, size_t size,
						       struct ary_budget *flight_bytes);

/* Frees BODY's memory and gives it back to FLIGHT_BYTES. BODY is empty and can be used again. */
void ary_body_memory_release(struct ary_buf *body, struct ary_budget *flight_bytes);

#endif
