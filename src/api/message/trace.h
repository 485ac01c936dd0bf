/* SPDX-License-Identifier: MIT */
/* What a client needs to follow one request: its id and its timing.
 *
 * The client, this server and the proxies between them refer to a request by its X-Request-Id. The
 * client sends the id, or this server generates one. Server-Timing (W3C) tells a client that asks
 * for it how long the steps of its request took. The clock is not read for other requests.
 *
 * Threads: any. Generated ids have numbers from one atomic counter. */
#ifndef ARY_API_MESSAGE_TRACE_H
#define ARY_API_MESSAGE_TRACE_H

#include <stdatomic.h>

#include "api/api.h"
#include "api/message/call.h"
#include "env/env.h"

enum {
	ARY_REQUEST_ID_BYTES_MAX = 128, /* of an id that a client sends */
	ARY_RUN_ID_BYTES = 16,
};

/* Generates ids: random digits that are the same for the whole run, a dash, and a number. */
struct ary_request_ids {
	uint8_t run[ARY_RUN_ID_BYTES];
	_Atomic uint64_t count;
};

/* Takes the digits of the run from ENV's random bytes. If the system has none, takes them from its
 * clock. */
void ary_request_ids_init(struct ary_request_ids *ids, struct ary_env *env);

/* Notes the id that CALL's head has. An id must be 1 to 128 letters, digits and -._~:@+=, because
 * it appears in responses and messages. Any other id is replaced by a new one, and so are several
 * ids. */
void ary_request_id_take(struct ary_request_ids *ids, struct ary_call *call);

/* The id of CALL. Generates one if CALL has none. Empty if the head of CALL was not read yet.
 * Returns borrowed until the call ends. */
struct ary_bytes ary_request_id(struct ary_call *call);

/* Begins to measure CALL if it has `Prefer: server-timing`. Its fields must have been noted. */
void ary_timing_begin(struct ary_api *api, struct ary_call *call);

/* Adds the times that were measured so far to the response of CALL, which is measured. */
void ary_timing_add_field(struct ary_api *api, struct ary_call *call);

#endif
