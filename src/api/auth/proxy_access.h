/* SPDX-License-Identifier: MIT */
/* Makes a proxying store's own tokens hold at the owner of the keys, which may have wider tokens or
 * none.
 *
 * The proxying store decides a request for one key by itself. A request for a prefix leaves out the
 * keys that the caller has no permission for, and only the owner can do that. So the request names
 * the caller's permissions in `Aryavarth-Permissions: read=a/, write=a/b/`, and the owner grants
 * the intersection with its own. The header can only take permissions away, so any client may send
 * it.
 *
 * If the prefix has keys that the caller must not touch, the query also begins with `limited&`. An
 * owner that does not know the header, or did not get it, refuses that as an unknown parameter.
 * Threads: any. */
#ifndef ARY_API_AUTH_PROXY_ACCESS_H
#define ARY_API_AUTH_PROXY_ACCESS_H

#include "api/api.h"

#define ARY_PROXY_LIMITED "limited&"

/* Whether the query that proxies CALL must begin with ARY_PROXY_LIMITED. */
bool ary_proxy_access_is_limited(const struct ary_call *call);

/* Appends the header with the permissions of CALL and a terminator to OUT, if the owner needs them.
 * False: out of memory. */
ARY_MUST_CHECK bool ary_proxy_access_append(const struct ary_call *call, struct ary_buf *out);

/* At the owner: limits the permit of CALL, which has the header, to what that names. Takes
 * ARY_PROXY_LIMITED off the query. RESPOND: the header is malformed, or memory ran out. */
enum ary_step ary_proxy_access_narrow(struct ary_call *call);

#endif
