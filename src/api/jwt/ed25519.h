/* SPDX-License-Identifier: MIT */
/* Verifies EdDSA signatures on Ed25519 (RFC 8037) with GnuTLS, because libjose has no EdDSA.
 * Threads: any. */
#ifndef ARY_API_JWT_ED25519_H
#define ARY_API_JWT_ED25519_H

#include "api/jwt/signature.h"

enum { ARY_ED25519_KEY_BYTES = 32 };

/* Whether the public KEY is a point of small order. Anybody can sign for such a key. */
bool ary_ed25519_has_small_order(const uint8_t key[ARY_ED25519_KEY_BYTES]);

/* Checks that JWS was signed for the public KEY. Fails with DENIED or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_ed25519_verify(const struct ary_jws *jws,
						  const uint8_t key[ARY_ED25519_KEY_BYTES]);

#endif
