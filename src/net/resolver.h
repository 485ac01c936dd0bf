/* SPDX-License-Identifier: MIT */
/* Asynchronous DNS lookups that serve stale addresses if the name server is slow or down.
 *
 * Each query starts a lookup, or joins the running lookup of its name. A lookup has a thread that
 * nobody waits for, so its answer is kept even if all queries have given up. A query gets the last
 * good addresses if the lookup fails or takes a second. While lookups stay that slow, it waits only
 * a tenth of that. An answer that the name does not exist drops the addresses.
 *
 * Threads: any. The process has one cache.
 * Limits: the cache has the ARY_RESOLVER_NAMES_MAX names that were used last. */
#ifndef ARY_NET_RESOLVER_H
#define ARY_NET_RESOLVER_H

#include <stdint.h>

#include "base/status.h"

enum {
	ARY_RESOLVER_NAME_BYTES = 256,
	ARY_RESOLVER_ADDRESSES_BYTES = 1024,
	ARY_RESOLVER_NAMES_MAX = 512,
	/* Enough for a lookup if one name server is dead: glibc asks the next after 5 seconds. */
	ARY_RESOLVER_LOOKUP_MS = 6000,
};

/* The caller sets `name`, and zeroes the rest. A query needs no release. */
struct ary_resolver_query {
	char name[ARY_RESOLVER_NAME_BYTES];
	uint64_t lookup; /* private: the number of the lookup that it waits for */
};

/* Starts or continues QUERY, and never blocks. BUSY: call again later. After OK, ADDRESSES_OUT is
 * like "192.0.2.1,[2001:db8::1]". It lacks addresses that need an IPv6 zone, so it may be empty.
 * Fails with IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_resolver_poll(struct ary_resolver_query *query,
						 char addresses_out[ARY_RESOLVER_ADDRESSES_BYTES],
						 struct ary_error *err);

#endif
