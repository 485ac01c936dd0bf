/* SPDX-License-Identifier: MIT */
/* Authorization across shards. When a shard proxies a request to the shard that owns the keys (the
 * owner), the caller must not gain permissions. The owner's token file may allow more, or the owner
 * may have none.
 *
 * The proxying shard authorizes a single-key request by itself. A prefix request must leave out the
 * keys that the caller has no permission for, and only the owner can filter them. So the request
 * carries the caller's permissions in `Aryavarth-Permissions: read=a/, write=a/b/`, and the owner
 * grants the intersection with its own. The header can only take permissions away, so any client
 * may send it.
 *
 * If the prefix has keys that the caller must not touch, the query also begins with `limited&`.
 * This fails closed: an owner that does not know the header, or did not get it, refuses `limited`
 * as an unknown parameter.
 *
 * A JWT with many groups leaves no room for a header that repeats them. The header then begins with
 * `ranges=CHECKSUM`, and refers to the texts of the JWT (api/jwt/ranges.h). An owner that does not
 * know this form, or got another token, refuses the request.
 * Threads: any. */
#ifndef ARY_API_AUTH_PROXY_ACCESS_H
#define ARY_API_AUTH_PROXY_ACCESS_H

#include "api/api.h"

#define ARY_PROXY_LIMITED "limited&"

/* The name of the header's items that are not permissions, but quotas
 * (api/quota/proxy_limits.h). */
#define ARY_PROXY_LIMIT "limit"

/* Whether CALL asks for a prefix, but the caller has the needed permission for only some of its
 * keys. The query of the proxied request must then begin with ARY_PROXY_LIMITED. */
bool ary_proxy_access_is_limited(const struct ary_call *call);

/* Appends the NUL-terminated Aryavarth-Permissions header for CALL to OUT, if the owning shard must
 * filter the keys, or if there are LIMITS: further items, each after a comma. OUT has the other
 * headers of the request. False: out of memory. */
ARY_MUST_CHECK bool ary_proxy_access_append(const struct ary_call *call, struct ary_bytes limits,
					    struct ary_buf *out);

/* Runs on the shard that receives a proxied CALL with the header Aryavarth-Permissions. Narrows
 * call->grant to the permissions in that header. Removes the marker ARY_PROXY_LIMITED, which the
 * proxying shard has added, from the query. Returns RESPOND if the header is malformed or memory
 * ran out.
 *
 * *ITEMS_OUT is the value of the header, with its ranges expanded. It borrows from CALL or from the
 * empty STORAGE, which the caller releases. */
enum ary_step ary_proxy_access_narrow(struct ary_call *call, struct ary_buf *storage,
				      struct ary_bytes *items_out);

#endif
