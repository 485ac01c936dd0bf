/* SPDX-License-Identifier: MIT */
/* Quotas across shards. Only the owner of a key can count, but its token file may allow more than
 * that of the proxying shard, or the owner may have none. So a proxied write carries the caller's
 * limits as items of Aryavarth-Permissions (api/auth/proxy_access.h):
 *
 * - `limit=SOURCE:KEYS:BYTES:PREFIX` is one line of a token file. SOURCE numbers the proxying
 *   shards from 0. An empty KEYS or BYTES means no limit. Further lines with the same limits add
 *   only a space and their PREFIX, because a JWT may have a line for each of many groups.
 * - `limit=SOURCE:jwt` says that the caller has a JWT.
 *
 * The owner enforces each source besides its own limits, so any client may send these items. An
 * owner that does not know them refuses the request.
 * Threads: as the call. */
#ifndef ARY_API_QUOTA_PROXY_LIMITS_H
#define ARY_API_QUOTA_PROXY_LIMITS_H

#include "api/api.h"
#include "api/auth/grant.h"

/* The most lines that one request may carry. Each group of a JWT counts once for each line and
 * for each proxying shard. */
enum { ARY_PROXY_LIMITS_LINES_MAX = 1024 };

/* Source number I of CALL's limits, up to and including `proxy_grant_count`. The last is the
 * caller's own grant, or NULL. Returns borrowed. */
static inline const struct ary_grant *ary_proxy_limits_source(const struct ary_call *call, size_t i)
{
	return i < call->proxy_grant_count ? call->proxy_grants[i] : ary_grant_root(call->grant);
}

/* Whether GRANT (NULL is fine) has limits, and no line without limits covers NAME, a key or a
 * prefix. */
bool ary_proxy_limits_cover(const struct ary_grant *grant, struct ary_bytes name);

/* Whether the caller has a JWT, here or for a proxying shard. */
bool ary_proxy_limits_are_of_user(const struct ary_call *call);

/* Whether the owning shard must enforce limits for CALL. */
bool ary_proxy_limits_exist(const struct ary_call *call);

/* Appends the items for the owning shard to OUT, each after a comma. False: out of memory. */
ARY_MUST_CHECK bool ary_proxy_limits_append(const struct ary_call *call, struct ary_buf *out);

/* Reads the limits among ITEMS, from ary_proxy_access_narrow, into the `proxy_grants` of CALL.
 * Returns GO_ON or RESPOND. */
enum ary_step ary_proxy_limits_read(struct ary_call *call, struct ary_bytes items);

#endif
