/* SPDX-License-Identifier: MIT */
/* Turns a JWT into the grant of a user, by the rules of its issuer (api/auth/issuers.h).
 * Threads: any. */
#ifndef ARY_API_AUTH_USER_H
#define ARY_API_AUTH_USER_H

#include "api/auth/issuers.h"
#include "api/jwt/reason.h"

/* The result of a verification. `issuer` and `fetched_from` borrow from the issuers. */
struct ary_user_verdict {
	struct ary_grant *grant;    /* after OK: a reference to a new grant, without its `digest` */
	enum ary_jwt_reason reason; /* after DENIED */
	struct ary_bytes issuer;    /* the name of the JWT's issuer line; empty: it has none */
	/* After DENIED: the source from which a fetch may bring the JWT's key, or NULL. */
	struct ary_jwks_source *fetched_from;
};

/* Verifies TOKEN by the clock of ENV, which the grant borrows. Sets *OUT also after a failure.
 * Fails with DENIED and a message for the client, or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_user_verify(const struct ary_issuers *issuers,
					       struct ary_bytes token, struct ary_env *env,
					       struct ary_user_verdict *out, struct ary_error *err);

#endif
