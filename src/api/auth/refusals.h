/* SPDX-License-Identifier: MIT */
/* Tells the operator about refused JWTs. Threads: any. */
#ifndef ARY_API_AUTH_REFUSALS_H
#define ARY_API_AUTH_REFUSALS_H

#include "api/api.h"
#include "api/jwt/reason.h"

/* Notes that a JWT was refused for REASON. ISSUER is the name of its issuer line, or empty. DETAIL
 * is the message for the client. */
void ary_refusals_note(struct ary_api *api, enum ary_jwt_reason reason, struct ary_bytes issuer,
		       const char *detail);

#endif
