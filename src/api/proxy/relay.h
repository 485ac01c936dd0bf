/* SPDX-License-Identifier: MIT */
/* Relays the reply of another shard to the client. A long body is streamed. Threads: any. */
#ifndef ARY_API_PROXY_RELAY_H
#define ARY_API_PROXY_RELAY_H

#include "api/proxy/upstream.h"

/* Sets the response to CALL from OUTGOING, its `work`, whose reply has begun or which has failed.
 * If the body is incomplete, the response takes OUTGOING from CALL. */
void ary_relay_respond(struct ary_call *call, struct ary_upstream_request *outgoing);

/* Returns the value of header NAME in the reply to OUTGOING, borrowed from it. Empty: there is
 * none. */
struct ary_bytes ary_proxy_reply_field(const struct ary_upstream_request *outgoing,
				       const char *name);

#endif
