/* SPDX-License-Identifier: MIT */
/* Composes the upstream request with which a call is proxied to another shard. What depends on the
 * address of that shard is added by failover.h. Threads: any. */
#ifndef ARY_API_PROXY_COMPOSE_H
#define ARY_API_PROXY_COMPOSE_H

#include "api/message/route.h"
#include "api/message/problem.h"
#include "api/proxy/upstream.h"
#include "log/placement_map.h"

/* Builds the upstream request that proxies CALL to the shard of PLACEMENT, and stores it in
 * call->work. Returns GO_ON, or RESPOND if CALL cannot be proxied. */
enum ary_step ary_compose_request(struct ary_api *api, struct ary_call *call,
				  const struct ary_placement *placement);

/* Prepares to send the proxied long poll CALL again, this time without `Prefer: wait`, because its
 * client has closed its side of the connection. Such a half-closed client may still read the reply.
 * So it gets the current state at once, as it would for a key of this shard. Without memory, CALL
 * gets an error response. */
void ary_compose_without_wait(struct ary_call *call);

/* Destroys CONTEXT, an upstream request. */
void ary_compose_destroy(void *context);

/* Appends the headers of the upstream request for CALL to OUT. Leaves out the client's headers in
 * the mask SKIPPED. False: out of memory. */
ARY_MUST_CHECK bool ary_proxy_request_fields(struct ary_call *call, uint64_t skipped,
					     struct ary_buf *out);

/* Returns the problem for a request that has reached the hop limit at the route PLACEMENT, and sets
 * *DETAIL_OUT to a constant text. */
enum ary_problem_kind ary_proxy_explain_loop(struct ary_api *api,
					     const struct ary_placement *placement,
					     const char **detail_out);

/* Makes OUTGOING a GET of TARGET on the shard that PLACEMENT names. OUTGOING must come from the
 * `upstream` of the API. False: out of memory. */
ARY_MUST_CHECK bool ary_proxy_address(struct ary_upstream_request *outgoing,
				      const struct ary_placement *placement,
				      struct ary_bytes target);

/* Whether CALL is an increment or a patch. */
static inline bool ary_proxy_is_update(const struct ary_call *call)
{
	return call->route->has_key && (call->method == ARY_POST || call->method == ARY_PATCH);
}

#endif
