/* SPDX-License-Identifier: MIT */
/* Request tracing: request ids and timing.
 *
 * The client, this server and the proxies between them refer to a request by its X-Request-Id. The
 * client sends the id, or this server generates one. If the client asks, Server-Timing (W3C)
 * reports how long the steps of its request took. The clock is not read for other requests.
 *
 * Threads: any. Generated ids are numbered by one atomic counter. */
#ifndef ARY_API_MESSAGE_TRACE_H
#define ARY_API_MESSAGE_TRACE_H

#include <stdatomic.h>

#include "api/api.h"
#include "api/message/call.h"
#include "env/env.h"

enum {
	ARY_REQUEST_ID_BYTES_MAX = 128, /* limit for a client's own request id */
	ARY_RUN_ID_BYTES = 16,
};

/* The request id generator. An id is a random prefix that is fixed at startup, a dash, and a
 * counter. */
struct ary_request_ids {
	uint8_t run[ARY_RUN_ID_BYTES];
	_Atomic uint64_t count;
};

/* Initializes IDS with a prefix from ENV's random source. Falls back to the wall clock if that
 * source fails. */
void ary_request_ids_init(struct ary_request_ids *ids, struct ary_env *env);

/* Takes the request id of CALL from X-Request-Id. An id must be 1 to 128 letters, digits and
 * -._~:@+=, because it appears in responses and log messages. An invalid or repeated header is
 * replaced by a generated id. */
void ary_request_id_take(struct ary_request_ids *ids, struct ary_call *call);

/* Returns the request id of CALL, borrowed until the call ends. Generates an id if CALL has none.
 * Empty if the request's headers were not read yet. */
struct ary_bytes ary_request_id(struct ary_call *call);

/* Starts timing CALL if it has `Prefer: server-timing`. Call ary_call_note_fields first. */
void ary_timing_begin(struct ary_api *api, struct ary_call *call);

/* Adds Server-Timing, with the durations so far, to the response of CALL. CALL must be timed. */
void ary_timing_add_field(struct ary_api *api, struct ary_call *call);

#endif
