/* SPDX-License-Identifier: MIT */
/* Request routing for sharding: a reverse proxy that sends a request to the shard that owns its
 * keys (store/placement/placement.h), and relays the reply.
 *
 * Both shards authorize the request (api/auth/proxy_access.h). The client's connection stays open,
 * and long bodies are streamed in chunks in both directions. The proxying shard sends its own
 * X-Request-Id and CORS headers.
 *
 * A shard may have several addresses (failover.h). A write that may have arrived is never sent
 * again: if its reply is lost, the client gets `outcome-unknown`. While a key moves, two shards may
 * proxy a request to each other; a hop limit (Aryavarth-Passes) ends that loop. */
#ifndef ARY_API_PROXY_PROXY_H
#define ARY_API_PROXY_PROXY_H

#include "api/api.h"
#include "api/proxy/compose.h"
#include "api/proxy/relay.h"
#include "store/placement/placement.h"

/* Proxies CALL if it is for one key, and another shard owns that key. Called before the body
 * arrives. Proxying replaces call->action by the proxy action. Returns GO_ON for both a local and a
 * proxied key, or RESPOND if CALL cannot be proxied. */
enum ary_step ary_proxy_key(struct ary_api *api, struct ary_call *call);

/* As ary_proxy_key, for a request about all keys that begin with PREFIX. If the keys span several
 * shards, a DELETE is refused. Any other request covers one shard: this one if it owns some of the
 * keys, and else the owner of PREFIX itself. */
enum ary_step ary_proxy_prefix(struct ary_api *api, struct ary_call *call, struct ary_bytes prefix);

/* Refuses CALL with 409, because its keys span several shards. The detail names the other shards
 * that own keys with PREFIX. */
enum ary_step ary_proxy_refuse_cross_shard(struct ary_call *call,
					   const struct ary_placements *placements,
					   struct ary_bytes prefix);

/* Whether this shard may write KEY, which is in the body of CALL. Returns false if another shard
 * owns KEY; ERR then names that shard. The writes of a migration (parameter `move`) always pass. */
bool ary_proxy_is_local(struct ary_api *api, const struct ary_call *call, struct ary_bytes key,
			struct ary_error *err);

/* Proxies CALL if PLACEMENT, the placement of its keys, names another shard. Returns as
 * ary_proxy_key does. */
enum ary_step ary_proxy_to(struct ary_api *api, struct ary_call *call,
			   const struct ary_placement *placement);

/* Whether CALL is being proxied to another shard. */
bool ary_proxy_is_active(const struct ary_call *call);

#endif
