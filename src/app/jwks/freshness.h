/* SPDX-License-Identifier: MIT */
/* How long a fetched JWK set is fresh, by the headers Cache-Control and Age (RFC 9111).
 * Threads: any. */
#ifndef ARY_APP_JWKS_FRESHNESS_H
#define ARY_APP_JWKS_FRESHNESS_H

#include "base/bytes.h"

enum {
	/* The pause between two fetches, whatever causes them. */
	ARY_FRESHNESS_MS_MIN = 10 * 1000,
	ARY_FRESHNESS_MS_DEFAULT = 60 * 1000,
	/* The longest that a withdrawn key counts while its provider is up. */
	ARY_FRESHNESS_MS_MAX = 60 * 60 * 1000,
};

/* The time until the next fetch: `max-age` less AGE, within the bounds above. It is the default if
 * CACHE_CONTROL has no `max-age`, or forbids caching. An empty header is a missing one. */
uint64_t ary_freshness_ms(struct ary_bytes cache_control, struct ary_bytes age);

#endif
