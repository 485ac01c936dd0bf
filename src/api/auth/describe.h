/* SPDX-License-Identifier: MIT */
/* Describes the expiries, issuers and quotas of the token file, for /stats, /metrics and /whoami.
 * Threads: any. */
#ifndef ARY_API_AUTH_DESCRIBE_H
#define ARY_API_AUTH_DESCRIBE_H

#include <jansson.h>

#include "api/api.h"
#include "api/auth/issuers.h"

struct ary_issuer_status {
	struct ary_bytes name;
	size_t keys;	 /* the usable ones of its JWK set */
	uint64_t age_ms; /* see struct ary_jwks_state */
};

/* As ary_tokens_count_expiry, for the tokens of API. */
size_t ary_describe_count_tokens(struct ary_api *api, enum ary_token_expiry expiry);

/* Returns a reference to the issuers of API, or NULL if there are none. */
struct ary_issuers *ary_describe_ref_issuers(struct ary_api *api);

/* Writes the status of each of ISSUERS to OUT, which borrows from them. Returns their number. */
size_t ary_describe_statuses(const struct ary_issuers *issuers,
			     struct ary_issuer_status out[ARY_ISSUERS_MAX]);

/* Returns the member `jwt` of /stats as owned JSON. NULL: out of memory. */
json_t *ary_describe_issuers(struct ary_api *api, const struct ary_issuers *issuers);

/* Returns the lines of GRANT that allow writes, with their limits, as an owned JSON array. NULL:
 * out of memory. */
json_t *ary_describe_quotas(const struct ary_grant *grant);

#endif
