/* SPDX-License-Identifier: MIT */
/* OpenID Connect Discovery 1.0: finds the JWK set in a provider's `openid-configuration`.
 * Threads: any. */
#ifndef ARY_API_JWT_DISCOVERY_H
#define ARY_API_JWT_DISCOVERY_H

#include "base/bytes.h"
#include "base/status.h"

/* Appends the `jwks_uri` of TEXT, the configuration of the issuer ISS, and a terminator to OUT.
 * Fails with NOT_FOUND if TEXT is not a configuration, with INVALID if it is another issuer's or
 * its `jwks_uri` is not printable text, or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_discovery_read(struct ary_bytes text, struct ary_bytes iss,
						  struct ary_buf *out, struct ary_error *err);

#endif
