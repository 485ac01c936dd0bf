/* SPDX-License-Identifier: MIT */
/* Proxies POST /changes to the shard that owns its keys. The keys are in the body, so this shard
 * learns the owner only after it has read the whole array, or the first change of JSON lines. The
 * owner gets the body as the client sent it, and decides.
 *
 * Limits: lines are proxied only if their first change ends within ary_store_batch_bytes_max. That
 * much is charged to ary_api_flight_bytes. Later lines travel in chunks, like a long value. */
#ifndef ARY_API_CHANGES_PROXIED_BODY_H
#define ARY_API_CHANGES_PROXIED_BODY_H

#include "api/api.h"
#include "store/placement/placement.h"

/* Proxies CALL, whose `body` has the array of a transaction, to the other shard that OWNER names.
 * Frees the `work` of CALL. Returns PARK or RESPOND. */
enum ary_step ary_proxied_body_send_batch(struct ary_api *api, struct ary_call *call,
					  const struct ary_placement *owner);

/* Appends BYTES, which an importer has consumed, to the `body` of CALL, for the owner. Returns
 * false, and forgets the body, if the limit or the memory budget is exceeded. */
ARY_MUST_CHECK bool ary_proxied_body_keep(struct ary_api *api, struct ary_call *call,
					  struct ary_bytes bytes);

/* Frees what ary_proxied_body_keep has kept. */
void ary_proxied_body_forget(struct ary_api *api, struct ary_call *call);

/* Whether the lines in the `body` of CALL begin like a backup or feed: with a member `seq`.
 * True in doubt. */
bool ary_proxied_body_has_seq(const struct ary_call *call);

/* Proxies CALL, whose `body` has all bytes of its lines so far, to the other shard that OWNER
 * names. Frees the `work` of CALL. Returns GO_ON or RESPOND, as ary_proxy_to does. */
enum ary_step ary_proxied_body_send_lines(struct ary_api *api, struct ary_call *call,
					  const struct ary_placement *owner);

#endif
