/* SPDX-License-Identifier: MIT */
/* Which headers a proxying shard forwards, and how (RFC 9110 section 7.6).
 *
 * Hop-by-hop headers are not forwarded. Paths in a reply are rewritten, because a gateway may serve
 * each of the two shards below its own path prefix. Threads: any. */
#ifndef ARY_API_PROXY_PROXY_HEADERS_H
#define ARY_API_PROXY_PROXY_HEADERS_H

#include "api/proxy/upstream.h"

/* How often a request may be proxied. The limit ends loops: while a key migrates, two shards may
 * each take the other for its owner. */
enum { ARY_PROXY_HOPS_MAX = 4 };

/* How often CALL has been proxied already. A malformed count is taken as the hop limit. */
uint64_t ary_proxy_headers_hops(const struct ary_call *call);

/* Returns the value of header NAME in LINES, which are NUL-terminated. Borrowed from LINES. Empty:
 * there is none. */
struct ary_bytes ary_proxy_headers_find(const struct ary_buf *lines, const char *name);

/* Returns the path of URL, a shard's base URL, without a slash at either end. */
struct ary_bytes ary_proxy_headers_path(struct ary_bytes url);

/* Whether FIELD of CALL's request is a hop-by-hop header, which a proxy does not pass on. A header
 * that this program knows never counts as hop-by-hop, even if the Connection header lists it.
 * Otherwise If-Match could be dropped, which would make a write unconditional. */
bool ary_proxy_headers_is_hop(const struct ary_call *call, const struct ary_field *field);

/* OUTGOING is the request that was proxied for CALL. Copies the headers of its reply into CALL's
 * response. OWNER_PATH is the path of the owning shard's URL, without a slash at either end. Sets
 * *LENGTH to the Content-Length, if there is one. Returns false if there are too many headers, or
 * memory runs out. */
ARY_MUST_CHECK bool ary_proxy_headers_copy(struct ary_call *call,
					   const struct ary_upstream_request *outgoing,
					   struct ary_bytes owner_path, uint64_t *length);

#endif
