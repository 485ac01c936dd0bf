/* SPDX-License-Identifier: MIT */
/* Passes requests on to the store where their keys live (store/placement/placement.h), and their
 * replies back.
 *
 * Both stores check the request (api/auth/proxy_access.h). The client's connection stays open, and
 * the body and a long reply go through piece by piece. This store sends its own X-Request-Id, and
 * the headers for pages of other origins.
 *
 * A write is sent once. If its reply is lost, the client gets `outcome-unknown`. If two stores pass
 * a request to each other, because its key moves just now, it ends after some passes. */
#ifndef ARY_API_PROXY_PROXY_H
#define ARY_API_PROXY_PROXY_H

#include "api/api.h"
#include "api/proxy/upstream.h"
#include "store/placement/placement.h"

/* Passes CALL on if it is about one key, `tail`, and that lives elsewhere. Called before the body
 * arrives. GO_ON: also if CALL has another action now, which passes it on. RESPOND: it cannot be
 * passed on. */
enum ary_step ary_proxy_key(struct ary_api *api, struct ary_call *call);

/* As ary_proxy_key, for a request about all keys that begin with PREFIX. If they live in several
 * stores, a removal is refused, and anything else is about this store only. */
enum ary_step ary_proxy_prefix(struct ary_api *api, struct ary_call *call, struct ary_bytes prefix);

/* Refuses CALL, because it cannot be about keys of several stores at once. Names those that have
 * keys with PREFIX. */
enum ary_step ary_proxy_refuse_cross_shard(struct ary_call *call,
					   const struct ary_placements *placements,
					   struct ary_bytes prefix);

/* Whether KEY, which is in the body of CALL, lives here. Changes that belong to a move need not.
 * False: ERR says where it lives. */
bool ary_proxy_is_local(struct ary_api *api, const struct ary_call *call, struct ary_bytes key,
			struct ary_error *err);

/* As ary_proxy_key, for a request whose keys are at PLACEMENT. */
enum ary_step ary_proxy_to(struct ary_api *api, struct ary_call *call,
			   const struct ary_placement *placement);

/* Whether CALL is passed on. */
bool ary_proxy_is_active(const struct ary_call *call);

/* Appends the headers of CALL to OUT, as another store gets them, except for those whose bits are
 * in SKIPPED. False: out of memory. */
ARY_MUST_CHECK bool ary_proxy_request_fields(struct ary_call *call, uint64_t skipped,
					     struct ary_buf *out);

/* Makes OUTGOING a GET of TARGET at PLACEMENT. False: out of memory. */
ARY_MUST_CHECK bool ary_proxy_address(struct ary_upstream_request *outgoing,
				      const struct ary_placement *placement,
				      struct ary_bytes target);

/* Returns the value of header NAME in the reply to OUTGOING, borrowed from it. Empty: there is
 * none. */
struct ary_bytes ary_proxy_reply_field(const struct ary_upstream_request *outgoing,
				       const char *name);

#endif
