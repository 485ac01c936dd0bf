/* SPDX-License-Identifier: MIT */
/* A JWK set (RFC 7517): the keys with which an issuer signs its JWTs.
 *
 * The key decides the algorithm, never the token: by its type and curve, and for RSA by its `alg`.
 * So no token can have a public key used as an HMAC secret.
 *
 * Threads: a parsed set is immutable. Any thread may use it, and take or drop references. */
#ifndef ARY_API_JWT_JWK_SET_H
#define ARY_API_JWT_JWK_SET_H

#include <stdatomic.h>

#include "api/jwt/ed25519.h"
#include "base/bytes.h"
#include "base/status.h"

/* A provider that rotates daily may publish each key for a month, and several at once. */
enum { ARY_JWK_SET_KEYS_MAX = 256 };

struct ary_jwk {
	const char *algorithm; /* as ary_jwk_find_algorithm returns it */
	struct ary_buf id;     /* `kid`; empty: none */
	struct ary_buf text;   /* the key as JSON, with only the members that verification needs */
	uint8_t ed25519[ARY_ED25519_KEY_BYTES]; /* `x`, if the algorithm is EdDSA */
};

/* The supported algorithm that NAME, an `alg`, stands for; or NULL. "Ed25519" (RFC 9864) is
 * "EdDSA". Returns a static string, the same one for each algorithm. */
const char *ary_jwk_find_algorithm(struct ary_bytes name);

/* Checks that JWS was signed with KEY, by the algorithm of KEY. Fails with DENIED or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_jwk_verify(const struct ary_jwk *key, const struct ary_jws *jws);

/* Reference-counted. */
struct ary_jwk_set {
	_Atomic size_t refs;
	size_t count;
	struct ary_jwk keys[ARY_JWK_SET_KEYS_MAX];
};

/* Told that the key at POSITION (from 1) cannot verify JWTs. REASON is a static string. */
typedef void (*ary_jwk_set_skipped)(void *context, size_t position, const char *reason);

/* Parses TEXT, and returns a reference. Calls SKIPPED (NULL is fine) for each key that it leaves
 * out. Fails with NO_MEMORY, or with INVALID if TEXT is not a JWK set or has too many usable keys.
 * No message quotes TEXT, which may hold secrets. */
ARY_MUST_CHECK enum ary_status ary_jwk_set_parse(struct ary_bytes text, ary_jwk_set_skipped skipped,
						 void *context, struct ary_jwk_set **out,
						 struct ary_error *err);

/* As ary_jwk_set_parse, for a set that anybody can download. Leaves out the keys with which
 * anybody could then sign: shared secrets, and keys with their private part. */
ARY_MUST_CHECK enum ary_status ary_jwk_set_parse_public(struct ary_bytes text,
							ary_jwk_set_skipped skipped, void *context,
							struct ary_jwk_set **out,
							struct ary_error *err);

/* Takes a reference to SET, and returns SET. */
struct ary_jwk_set *ary_jwk_set_ref(struct ary_jwk_set *set);

/* Drops a reference to SET (NULL is fine). Dropping the last one frees SET. */
void ary_jwk_set_unref(struct ary_jwk_set *set);

#endif
