/* SPDX-License-Identifier: MIT */
/* Reads and verifies a JSON Web Token (RFC 7519). This folder knows the formats of JOSE, and
 * nothing of permissions; api/auth/issuers.h turns a verified JWT into a grant.
 *
 * Invariants: only a key of the given JWK set verifies a token. `jku`, `jwk` and `x5u` are never
 * read. An error names the check that failed, and never quotes the token.
 * Threads: any, each with its own struct ary_jwt. */
#ifndef ARY_API_JWT_JWT_H
#define ARY_API_JWT_JWT_H

#include <jansson.h>

#include "api/jwt/jwk_set.h"
#include "api/jwt/reason.h"
#include "api/jwt/signature.h"

enum {
	ARY_JWT_BYTES_MAX = 16384,
	/* A forged token without `kid` costs one verification for each key, up to this number. */
	ARY_JWT_TRIES_MAX = 32,
	ARY_JWT_SUBJECT_BYTES_MAX = 255,
	ARY_JWT_NBF_LEEWAY_MS = 60000,
};

struct ary_jwt {
	struct ary_jws parts; /* borrow from the token */
	json_t *header;
	json_t *claims;
	const char *algorithm;	    /* as ary_jwk_find_algorithm returns it */
	bool lacks_key;		    /* after DENIED: a newer JWK set might verify it */
	enum ary_jwt_reason reason; /* after DENIED, also from ary_jwt_init */
	bool takes_numbers; /* set by the caller: ary_jwt_verify calls ary_jwt_quote_numbers */
	/* set by ary_jwt_verify */
	size_t key_index;	  /* the key of the set that has signed the token */
	struct ary_bytes subject; /* borrows from `claims` */
	uint64_t expires_ms;	  /* `exp`, at most the end of the year 9999 */
};

/* Whether TOKEN has exactly two dots, as a signed JWT has. */
bool ary_jwt_has_shape(struct ary_bytes token);

/* Decodes TOKEN (borrowed until release) into JWT, and verifies nothing. Release JWT only after OK.
 * Fails with DENIED if TOKEN is malformed, or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_jwt_init(struct ary_jwt *jwt, struct ary_bytes token,
					    struct ary_error *err);

void ary_jwt_release(struct ary_jwt *jwt);

/* Whether `iss` is ISSUER. */
bool ary_jwt_is_from(const struct ary_jwt *jwt, struct ary_bytes issuer);

bool ary_jwt_has_audience(const struct ary_jwt *jwt);

/* Whether `aud` is or contains AUDIENCE. If there is no `aud`, the claim SUBSTITUTE (empty: none)
 * stands for it. */
bool ary_jwt_is_for(const struct ary_jwt *jwt, struct ary_bytes audience,
		    struct ary_bytes substitute);

/* Checks that JWT is not a logout token or security event, `exp` and `nbf` against NOW_MS, the
 * signature with KEYS (NULL: there is no set), and `sub`. Fails with DENIED or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_jwt_verify(struct ary_jwt *jwt, const struct ary_jwk_set *keys,
					      uint64_t now_ms, struct ary_error *err);

/* Turns each number in the claims that has no fraction and no exponent into the text of its digits,
 * however many there are. As doubles, two users' IDs could be equal. False: out of memory. */
ARY_MUST_CHECK bool ary_jwt_quote_numbers(struct ary_jwt *jwt);

#endif
