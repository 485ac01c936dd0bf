/* SPDX-License-Identifier: MIT */
#include "api/auth/user.h"

#include "api/auth/issuers_private.h"
#include "api/jwt/claim.h"
#include "api/jwt/jwt.h"
#include "base/number.h"

static const char *explain_audience(const struct ary_issuer *issuer, const struct ary_jwt *jwt)
{
	if (ary_jwt_has_audience(jwt))
		return "the JWT's aud lacks the server's audience";
	return issuer->audience_claim.size > 0
		       ? "the JWT has no aud, and its audience-claim lacks the server's audience"
		       : "the JWT has no aud, and the issuer line has no audience-claim";
}

/* Finds the issuer that JWT names. NULL: ERR and its `reason` say why there is none. */
static const struct ary_issuer *find_issuer(const struct ary_issuers *issuers, struct ary_jwt *jwt,
					    struct ary_error *err)
{
	const char *fault = "the JWT's iss is not an issuer that the server knows";
	enum ary_jwt_reason reason = ARY_JWT_ISSUER;
	const struct ary_issuer *found = NULL;

	for (size_t i = 0; i < issuers->count; i++) {
		const struct ary_issuer *issuer = &issuers->items[i];

		if (!ary_jwt_is_from(jwt, ary_buf_view(&issuer->iss)))
			continue;
		reason = ARY_JWT_AUDIENCE;
		fault = explain_audience(issuer, jwt);
		if (!ary_jwt_is_for(jwt, ary_buf_view(&issuer->audience),
				    ary_buf_view(&issuer->audience_claim)))
			continue;
		if (found != NULL) {
			fault = "the JWT's aud has the audiences of two issuer lines";
			found = NULL;
			break;
		}
		found = issuer;
	}
	if (found != NULL)
		return found;
	jwt->reason = reason;
	(void)ary_fail(err, ARY_DENIED, "%s", fault);
	return NULL;
}

/* Gives GRANT what RULE allows on PREFIX. False: out of memory. */
static bool add_prefix(struct ary_grant *grant, const struct ary_issuer_rule *rule,
		       const struct ary_buf *prefix)
{
	grant->writes_per_second = ary_max_u64(grant->writes_per_second, rule->writes_per_second);
	return ary_grant_add(grant, rule->permission, ary_buf_view(prefix), rule->limits);
}

/* Gives GRANT what RULE allows for each text of CLAIM. False: out of memory. */
static bool add_texts(struct ary_grant *grant, const struct ary_issuer_rule *rule,
		      const json_t *claim)
{
	/* A segment ends with the slash with which the suffix begins. */
	struct ary_bytes suffix = ary_bytes_skip(ary_buf_view(&rule->suffix), 1);
	struct ary_prefixes segments = {0};
	struct ary_buf prefix = {0};
	bool fits = ary_claim_segments(claim, &segments);

	for (size_t i = 0; fits && i < segments.count; i++) {
		prefix.size = 0;
		fits = ary_buf_append(&prefix, ary_buf_view(&rule->prefix)) &&
		       ary_buf_append(&prefix, ary_buf_view(&segments.items[i].text)) &&
		       ary_buf_append(&prefix, suffix) && add_prefix(grant, rule, &prefix);
	}
	ary_buf_release(&prefix);
	ary_prefixes_release(&segments);
	return fits;
}

/* Gives GRANT what RULE allows the user of JWT. False: out of memory. */
static bool apply_rule(struct ary_grant *grant, const struct ary_issuer_rule *rule,
		       const struct ary_jwt *jwt)
{
	struct ary_bytes name = ary_buf_view(&rule->claim);
	enum ary_claim_fault fault;

	if (name.size == 0)
		return add_prefix(grant, rule, &rule->prefix);
	fault = ary_claim_check(jwt->claims, name);
	return fault == ARY_CLAIM_USABLE ? add_texts(grant, rule, ary_claim_find(jwt->claims, name))
					 : ary_grant_add_unused(grant, name, fault);
}

/* Makes the grant for JWT, which ISSUER has signed. Returns a reference; NULL: out of memory. */
static struct ary_grant *make_grant(const struct ary_issuer *issuer, const struct ary_jwt *jwt,
				    struct ary_env *env)
{
	struct ary_grant *grant = ary_grant_create();
	bool fits;

	if (grant == NULL)
		return NULL;
	grant->is_user = true;
	grant->expires_ms = jwt->expires_ms;
	grant->clock = env;
	grant->origin = ary_grant_ref(issuer->origins[jwt->key_index]);
	fits = ary_buf_append(&grant->name, ary_buf_view(&issuer->name)) &&
	       ary_buf_append(&grant->name, ary_bytes_of(".")) &&
	       ary_claim_escape(jwt->subject, &grant->name);
	for (size_t i = 0; fits && i < issuer->rule_count; i++)
		fits = apply_rule(grant, &issuer->rules[i], jwt);
	if (fits)
		return grant;
	ary_grant_unref(grant);
	return NULL;
}

enum ary_status ary_user_verify(const struct ary_issuers *issuers, struct ary_bytes token,
				struct ary_env *env, struct ary_user_verdict *out,
				struct ary_error *err)
{
	const struct ary_issuer *issuer;
	struct ary_jwt jwt;
	enum ary_status status = ary_jwt_init(&jwt, token, err);

	*out = (struct ary_user_verdict){.reason = jwt.reason};
	if (status != ARY_OK)
		return status;
	issuer = find_issuer(issuers, &jwt, err);
	jwt.takes_numbers = issuer != NULL && issuer->takes_numbers;
	status = issuer != NULL ? ary_jwt_verify(&jwt, issuer->keys.set, ary_wall_ms(env), err)
				: ARY_DENIED;
	if (status == ARY_OK)
		out->grant = make_grant(issuer, &jwt, env);
	out->reason = jwt.reason;
	if (issuer != NULL) {
		out->issuer = ary_buf_view(&issuer->name);
		out->fetched_from = issuer->is_fetched && jwt.lacks_key ? issuer->keys.source
									: NULL;
	}
	ary_jwt_release(&jwt);
	return status == ARY_OK && out->grant == NULL
		       ? ary_fail(err, ARY_NO_MEMORY, "no memory for the JWT")
		       : status;
}
