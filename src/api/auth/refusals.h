/* SPDX-License-Identifier: MIT */
/* Counts the accepted and the refused JWTs of each issuer, and logs refusals at a limited rate.
 *
 * An issuer is known by its name, so its counts outlast a reload. The empty name stands for tokens
 * that fit no issuer line. A refusal is *suspect* if it may mean that users are locked out.
 *
 * Threads: any. Limits: a new name beyond ARY_ISSUERS_MAX replaces the least recently used one. */
#ifndef ARY_API_AUTH_REFUSALS_H
#define ARY_API_AUTH_REFUSALS_H

#include "api/api.h"
#include "api/jwt/reason.h"

struct ary_refusals;

/* Numbers of requests. */
struct ary_jwt_counts {
	uint64_t accepted; /* for the empty name: of all issuers */
	uint64_t refused[ARY_JWT_REASON_COUNT];
};

struct ary_refusals_summary {
	struct ary_jwt_counts total;
	struct ary_jwt_counts recent; /* in the last five minutes */
	uint64_t suspect;	      /* of the recent refusals */
	uint64_t suspect_in_a_row;    /* of those, the ones since the last accepted JWT */
};

/* Returns owned. */
struct ary_refusals *ary_refusals_create(void);
void ary_refusals_destroy(struct ary_refusals *refusals);

/* Notes that a JWT was refused for REASON. ISSUER is the name of its issuer line, or empty. DETAIL
 * is the message for the client. */
void ary_refusals_note(struct ary_api *api, enum ary_jwt_reason reason, struct ary_bytes issuer,
		       const char *detail);

/* Notes a request with a valid JWT of ISSUER. */
void ary_refusals_note_accepted(struct ary_api *api, struct ary_bytes issuer);

struct ary_refusals_summary ary_refusals_summarize(struct ary_api *api, struct ary_bytes issuer);

#endif
