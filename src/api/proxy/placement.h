/* SPDX-License-Identifier: MIT */
/* GET and PUT /places: the placement map, which says which shard owns each prefix, and the steps of
 * a migration, which moves a prefix to another shard. */
#ifndef ARY_API_PROXY_PLACEMENT_H
#define ARY_API_PROXY_PLACEMENT_H

#include "api/api.h"

/* The handlers of GET and PUT /places; see struct ary_action. */
enum ary_step ary_placement_get(struct ary_api *api, struct ary_call *call);
enum ary_step ary_placement_put(struct ary_api *api, struct ary_call *call);
void ary_placement_launch_put(struct ary_api *api, struct ary_call *call);
void ary_placement_finish_put(struct ary_api *api, struct ary_call *call);

/* Checks the placement of CALL's key again after a read. Returns GO_ON if this shard still owns the
 * key. Otherwise the new owner may have a newer value, so the response is dropped, and CALL is
 * proxied (PARK) or refused (RESPOND). */
enum ary_step ary_placement_route_key(struct ary_api *api, struct ary_call *call);

/* Routes a request for the keys that begin with PREFIX. Returns GO_ON if this shard answers it.
 * Otherwise CALL is proxied (PARK) or refused (RESPOND). */
enum ary_step ary_placement_route_prefix(struct ary_api *api, struct ary_call *call,
					 struct ary_bytes prefix);

/* The query parameter `move` marks the writes of a migration. Refuses CALL if it has that
 * parameter, unless the caller may write all keys. */
enum ary_step ary_placement_check_move(struct ary_call *call);

/* Reads the parameter `move` into OUT: the number of the migration that CALL's changes belong to.
 * Refuses CALL if this node does not know that migration. */
enum ary_step ary_placement_read_move(struct ary_api *api, struct ary_call *call, uint64_t *out);

/* Whether CALL may be for a cache: this store is one, or another shard owns the key of CALL. That
 * shard then decides itself whether to accept what only a cache accepts. */
bool ary_placement_may_be_cache(struct ary_api *api, const struct ary_call *call);

#endif
