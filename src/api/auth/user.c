/* SPDX-License-Identifier: MIT */
#include "api/auth/user.h"

#include "api/auth/issuers_private.h"
#include "api/jwt/jwt.h"
#include "base/number.h"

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
		fault = "the JWT's aud lacks the server's audience";
		if (!ary_jwt_is_for(jwt, ary_buf_view(&issuer->audience)))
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

/* Gives GRANT what RULE allows the user of JWT. False: out of memory. */
static bool apply_rule(struct ary_grant *grant, const struct ary_issuer_rule *rule,
		       const struct ary_jwt *jwt)
{
	struct ary_bytes texts[ARY_JWT_CLAIM_TEXTS_MAX] = {{NULL, 0}};
	size_t count = rule->claim.size > 0 ? ary_jwt_claim(jwt, ary_buf_view(&rule->claim), texts)
					    : 1;
	struct ary_buf prefix = {0};
	bool fits = true;

	for (size_t i = 0; fits && i < count; i++) {
		prefix.size = 0;
		fits = ary_buf_append(&prefix, ary_buf_view(&rule->prefix)) &&
		       ary_jwt_escape(texts[i], &prefix) &&
		       ary_buf_append(&prefix, ary_buf_view(&rule->suffix)) &&
		       ary_grant_add(grant, rule->permission, ary_buf_view(&prefix), rule->limits);
		grant->writes_per_second =
			ary_max_u64(grant->writes_per_second, rule->writes_per_second);
	}
	ary_buf_release(&prefix);
	return fits;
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
	       ary_jwt_escape(jwt->subject, &grant->name);
	for (size_t i = 0; fits && i < issuer->rule_count; i++)
		fits = apply_rule(grant, &issuer->rules[i], jwt);
	if (fits)
		return grant;
	ary_grant_unref(grant);
	return NULL;
}

enum ary_status ary_user_verify(const struct ary_issuers *issuers, struct ary_bytes token,
				struct ary_env *env, struct ary_verdict *out, struct ary_error *err)
{
	const struct ary_issuer *issuer;
	struct ary_jwt jwt;
	enum ary_status status = ary_jwt_init(&jwt, token, err);

	*out = (struct ary_verdict){.reason = jwt.reason};
	if (status != ARY_OK)
		return status;
	issuer = find_issuer(issuers, &jwt, err);
	status = issuer != NULL ? ary_jwt_verify(&jwt, issuer->keys.set, ary_wall_ms(env), err)
				: ARY_DENIED;
	if (status == ARY_OK)
		out->grant = make_grant(issuer, &jwt, env);
	out->reason = jwt.reason;
	if (issuer != NULL) {
		out->issuer = ary_buf_view(&issuer->name);
		out->fetched_from = issuer->is_fetched ? issuer->keys.source : NULL;
	}
	ary_jwt_release(&jwt);
	return status == ARY_OK && out->grant == NULL
		       ? ary_fail(err, ARY_NO_MEMORY, "no memory for the JWT")
		       : status;
}
