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
	ARY_JWT_BYTES_MAX = 8192,
	ARY_JWT_SUBJECT_BYTES_MAX = 255,
	ARY_JWT_CLAIM_TEXTS_MAX = 100,
	ARY_JWT_NBF_LEEWAY_MS = 60000,
};

struct ary_jwt {
	struct ary_jws parts; /* borrow from the token */
	json_t *header;
	json_t *claims;
	const char *algorithm;	    /* as ary_jwk_find_algorithm returns it */
	enum ary_jwt_reason reason; /* after DENIED, also from ary_jwt_init */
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

/* Whether `aud` is or contains AUDIENCE. */
bool ary_jwt_is_for(const struct ary_jwt *jwt, struct ary_bytes audience);

/* Checks `exp` and `nbf` against NOW_MS, the signature with KEYS (NULL: there is no set), and
 * `sub`. Fails with DENIED or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_jwt_verify(struct ary_jwt *jwt, const struct ary_jwk_set *keys,
					      uint64_t now_ms, struct ary_error *err);

/* Writes the texts of the top-level claim NAME to OUT, and returns their number. The claim is a
 * text, or an array of up to ARY_JWT_CLAIM_TEXTS_MAX texts. Any other claim has none. Empty texts
 * are left out. The texts borrow from JWT. */
size_t ary_jwt_claim(const struct ary_jwt *jwt, struct ary_bytes name,
		     struct ary_bytes out[ARY_JWT_CLAIM_TEXTS_MAX]);

/* Appends TEXT as one segment of a key. Bytes other than letters, digits, `-` and `_` become ~XX.
 * So different texts give different segments, and a URL needs no further encoding. False: out of
 * memory. */
ARY_MUST_CHECK bool ary_jwt_escape(struct ary_bytes text, struct ary_buf *out);

#endif
