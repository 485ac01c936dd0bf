/* SPDX-License-Identifier: MIT */
/* Proxies POST /changes to the shard that owns its keys. The keys are in the body, so this shard
 * learns the owner only after it has read the whole array, or the first change of JSON lines. The
 * owner gets the body as the client sent it, and decides.
 *
 * Limits: lines are proxied only if their first change ends within ary_store_batch_bytes_max. That
 * much is charged to ary_api_flight_bytes. Later lines travel in chunks, like a long value. */
#ifndef ARY_API_CHANGES_RELAY_H
#define ARY_API_CHANGES_RELAY_H

#include "api/api.h"
#include "store/placement/placement.h"

/* Proxies CALL, whose `body` has the array of a transaction, to the other shard that OWNER names.
 * Frees the `work` of CALL. Returns PARK or RESPOND. */
enum ary_step ary_relay_batch(struct ary_api *api, struct ary_call *call,
			      const struct ary_placement *owner);

/* Appends BYTES, which an importer has consumed, to the `body` of CALL, for ary_relay_lines.
 * Returns false, and forgets the body, if the limit or the memory budget is exceeded. */
ARY_MUST_CHECK bool ary_relay_keep(struct ary_api *api, struct ary_call *call,
				   struct ary_bytes bytes);

/* Frees what ary_relay_keep has kept. */
void ary_relay_forget(struct ary_api *api, struct ary_call *call);

/* Whether the lines that ary_relay_keep has kept begin like a backup or feed: with a member `seq`.
 * True in doubt. */
bool ary_relay_has_seq(const struct ary_call *call);

/* Proxies CALL, whose `body` has all bytes of its lines so far, to the other shard that OWNER
 * names. Frees the `work` of CALL. Returns GO_ON or RESPOND, as ary_proxy_to does. */
enum ary_step ary_relay_lines(struct ary_api *api, struct ary_call *call,
			      const struct ary_placement *owner);

#endif
