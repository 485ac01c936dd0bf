/* SPDX-License-Identifier: MIT */
/* Sends requests to other stores, and brings back their replies.
 *
 * One thread drives all transfers. It begins with the first request, so a store whose keys all live
 * here has none. A reply of at most 64 KiB is collected. Of a longer one, and of a body in between,
 * at most 256 KiB are in memory.
 *
 * libcurl sends a request again if an old connection turns out to be dead. This may be too late to
 * know that the other store has not got it, so a write is never sent twice.
 * Threads: any may give requests; the others belong to one thread. */
#ifndef ARY_HTTP_UPSTREAM_CLIENT_H
#define ARY_HTTP_UPSTREAM_CLIENT_H

#include "api/proxy/upstream.h"

/* Returns owned. TLS_CA: a file with the certificates that other stores may have (borrowed until
 * the stop); NULL: those of the system. BUSY: no more descriptors. */
ARY_MUST_CHECK enum ary_status ary_upstream_start(const char *tls_ca, struct ary_upstream **out,
						  struct ary_error *err);

/* Breaks off what may last for ever, now and later. With EVERYTHING, all that is under way. */
void ary_upstream_cancel(struct ary_upstream *upstream, bool everything);

/* Takes UPSTREAM (NULL is fine). All requests must be over or broken off. */
void ary_upstream_stop(struct ary_upstream *upstream);

#endif
