/* SPDX-License-Identifier: MIT */
/* The state of the issuers (api/auth/issuers.h), for this folder only. */
#ifndef ARY_API_AUTH_ISSUERS_PRIVATE_H
#define ARY_API_AUTH_ISSUERS_PRIVATE_H

#include "api/auth/issuers.h"
#include "api/jwt/jwk_set.h"

/* A copy of a `jwt` or `anyone` line (struct ary_token_line). */
struct ary_issuer_rule {
	enum ary_permission permission;
	struct ary_buf prefix;
	struct ary_buf claim;
	struct ary_buf suffix;
	struct ary_limits limits;
	uint64_t writes_per_second;
};

struct ary_issuer {
	struct ary_buf name;
	struct ary_buf iss;
	struct ary_buf audience;
	struct ary_buf audience_claim; /* empty: none */
	bool takes_numbers;
	struct ary_buf location; /* of the JWK set: a file, or a URL */
	bool is_fetched;
	struct ary_issuer_rule *rules;
	size_t rule_count;
	struct ary_summary summary; /* of all that decides what a JWT allows, except the keys */
	struct ary_issuer_keys keys;
	/* A reference for each key. Its name is the issuer's, and its digest is the summary of the
	 * issuer and the key. */
	struct ary_grant *origins[ARY_JWK_SET_KEYS_MAX];
};

struct ary_issuers {
	_Atomic size_t refs;
	size_t count;
	struct ary_issuer items[ARY_ISSUERS_MAX];
};

static inline size_t ary_issuer_count_keys(const struct ary_issuer *issuer)
{
	return issuer->keys.set != NULL ? issuer->keys.set->count : 0;
}

#endif
