/* SPDX-License-Identifier: MIT */
#include "api/auth/authorize.h"

#include "api/auth/jwks_source.h"
#include "api/auth/proxy_access.h"
#include "api/auth/refusals.h"
#include "api/auth/user.h"
#include "api/auth/user_cache.h"
#include "api/auth/whoami.h"
#include "api/jwt/jwt.h"
#include "api/message/context.h"
#include "api/message/date.h"
#include "api/message/key_query.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "base/base64.h"
#include "base/diag.h"
#include "store/core/scan_prefixes.h"

/* ---- Permission checks ---- */

enum ary_access ary_access_decide(const struct ary_grant *grant, const struct ary_need *need)
{
	const struct ary_prefixes *keys;
	bool is_in_scope = false;

	if (need->permission == ARY_PERMISSION_NONE)
		return ARY_ACCESS_GRANTED;
	keys = &grant->keys[need->permission];
	if (keys->count == 0)
		return ARY_ACCESS_NO_PERMISSION;
	switch (need->scope) {
	case ARY_SCOPE_ALL:
		is_in_scope = ary_prefixes_contain(keys, (struct ary_bytes){NULL, 0});
		break;
	case ARY_SCOPE_KEY:
	case ARY_SCOPE_NAMED:
		is_in_scope = ary_store_key_in_prefixes(keys, need->name);
		break;
	case ARY_SCOPE_PREFIX:
		is_in_scope = ary_prefixes_contain(keys, need->name);
		break;
	case ARY_SCOPE_FILTERED:
		is_in_scope = ary_prefixes_overlap(keys, need->name);
		break;
	case ARY_SCOPE_BODY:
		is_in_scope = true;
		break;
	}
	return is_in_scope ? ARY_ACCESS_GRANTED : ARY_ACCESS_OUT_OF_SCOPE;
}

bool ary_access_has(const struct ary_call *call, enum ary_permission permission,
		    struct ary_bytes key)
{
	return ary_store_key_in_prefixes(ary_access_keys(call, permission), key);
}

/* ---- Authentication ---- */

static enum ary_step refuse_caller(struct ary_call *call, const char *detail)
{
	return ary_problem_respond(call, ARY_PROBLEM_TOKEN_REQUIRED, "%s", detail);
}

enum ary_status ary_access_read_token(struct ary_bytes field, bool *is_password,
				      struct ary_buf *storage, struct ary_bytes *out)
{
	struct ary_bytes scheme = ary_bytes_cut(ary_bytes_trim(field), ' ', out);
	enum ary_status status = ARY_OK;

	*out = ary_bytes_trim(*out);
	*is_password = ary_bytes_are_caseless(scheme, "Basic");
	if (*is_password) {
		status = ary_base64_decode(*out, storage);
		(void)ary_bytes_cut(ary_buf_view(storage), ':', out);
	} else if (!ary_bytes_are_caseless(scheme, "Bearer")) {
		status = ARY_INVALID;
	}
	return status == ARY_OK && out->size == 0 ? ARY_INVALID : status;
}

/* Returns a reference to the cached grant of the JWT with KEY, or NULL. */
static struct ary_grant *find_user(struct ary_api *api, const uint8_t key[ARY_SHA256_BYTES])
{
	struct ary_grant *grant = NULL;

	ary_mutex_lock(&api->tokens_lock);
	if (ary_tokens_users(api->tokens) != NULL)
		grant = ary_user_cache_find(ary_tokens_users(api->tokens), key);
	/* The token may have been added to the file, which comes first. */
	if (grant != NULL)
		grant = ary_tokens_find(api->tokens, grant->digest) == NULL ? ary_grant_ref(grant)
									    : NULL;
	ary_mutex_unlock(&api->tokens_lock);
	return grant;
}

/* Returns a reference to the grant that the token file has for the token with DIGEST. DIGEST is
 * NULL if the caller has no token. If there is no such grant, returns NULL, and sets *ISSUERS_OUT
 * to a reference to the issuers, if there are any. */
static struct ary_grant *find_grant(struct ary_api *api, const uint8_t *digest,
				    struct ary_issuers **issuers_out)
{
	struct ary_grant *grant;

	ary_mutex_lock(&api->tokens_lock);
	grant = ary_tokens_find(api->tokens, digest);
	if (grant != NULL)
		(void)ary_grant_ref(grant);
	else if (ary_tokens_issuers(api->tokens) != NULL)
		*issuers_out = ary_issuers_ref(ary_tokens_issuers(api->tokens));
	ary_mutex_unlock(&api->tokens_lock);
	return grant;
}

/* Gives CALL the GRANT (taken). */
static enum ary_step attach_grant(struct ary_call *call, struct ary_grant *grant)
{
	ary_grant_unref(call->grant);
	call->grant = grant;
	return ARY_STEP_GO_ON;
}

/* Refuses the JWT of CALL as VERDICT and DETAIL say. */
static enum ary_step refuse_user(struct ary_api *api, struct ary_call *call,
				 const struct ary_user_verdict *verdict, const char *detail)
{
	ary_refusals_note(api, verdict->reason, verdict->issuer, detail);
	if (verdict->reason == ARY_JWT_KEYS_UNAVAILABLE ||
	    verdict->reason == ARY_JWT_TOO_MANY_WAITING)
		return ary_problem_respond_text(call, ARY_PROBLEM_JWKS_UNAVAILABLE, detail);
	return refuse_caller(call, detail);
}

/* Handles a JWT whose key a fetch may bring. Only a fresh set can prove such a JWT wrong. Without
 * one the answer is 503, so that the client keeps its session. */
static enum ary_step await_keys(struct ary_api *api, struct ary_call *call,
				struct ary_user_verdict verdict, const char *detail)
{
	/* Nobody waits for a provider that is down while all its users are locked out. */
	if (verdict.reason == ARY_JWT_KEYS_UNAVAILABLE &&
	    ary_jwks_source_state(verdict.fetched_from).failure.status != ARY_OK)
		call->jwks_wait = ARY_JWKS_WAIT_FAILED;
	else if (call->is_over_limit || call->is_for_probes)
		call->jwks_wait = ARY_JWKS_WAIT_NO_ROOM;
	switch (call->jwks_wait) {
	case ARY_JWKS_WAIT_ALLOWED:
		call->awaited_keys = ary_jwks_source_ref(verdict.fetched_from);
		return ARY_STEP_PARK;
	case ARY_JWKS_WAIT_OVER:
		break;
	case ARY_JWKS_WAIT_FAILED:
		verdict.reason = ARY_JWT_KEYS_UNAVAILABLE;
		detail = "the server lacks the JWT's key, and cannot fetch the issuer's JWK set";
		break;
	case ARY_JWKS_WAIT_NO_ROOM:
		verdict.reason = ARY_JWT_TOO_MANY_WAITING;
		detail = "the server lacks the JWT's key, and too many requests wait for the next "
			 "fetch of the issuer's JWK set";
		break;
	case ARY_JWKS_WAIT_CANCELLED:
		verdict.reason = ARY_JWT_KEYS_UNAVAILABLE;
		detail = "the server lacks the JWT's key, and has not yet fetched the issuer's JWK "
			 "set again";
		break;
	}
	return refuse_user(api, call, &verdict, detail);
}

/* Verifies TOKEN, a JWT with DIGEST, and caches its grant. Holds no lock while it verifies. If a
 * reload withdraws the key meanwhile, the grant is revoked from the start. */
static enum ary_step admit_user(struct ary_api *api, struct ary_call *call,
				const struct ary_issuers *issuers, struct ary_bytes token,
				const uint8_t digest[ARY_SHA256_BYTES])
{
	struct ary_user_verdict verdict;
	struct ary_error err;
	enum ary_status status = ary_user_verify(issuers, token, api->options.env, &verdict, &err);
	struct ary_grant *grant = verdict.grant;

	if (status == ARY_DENIED && verdict.fetched_from != NULL)
		return await_keys(api, call, verdict, err.text);
	if (status == ARY_DENIED)
		return refuse_user(api, call, &verdict, err.text);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, NULL);
	memcpy(grant->digest, digest, sizeof(grant->digest));
	bool has_key = ary_user_cache_key(&api->token_secret, token, grant->cache_key);
	ary_mutex_lock(&api->tokens_lock);
	if (has_key && ary_tokens_users(api->tokens) != NULL)
		ary_user_cache_add(ary_tokens_users(api->tokens), grant);
	ary_mutex_unlock(&api->tokens_lock);
	return attach_grant(call, grant);
}

/* Refuses CALL, whose token has the expired GRANT (taken). */
static enum ary_step refuse_expired(struct ary_call *call, struct ary_grant *grant)
{
	char date[ARY_DATE_RFC3339_BYTES];

	ary_date_format_rfc3339(grant->expires_ms, date);
	ary_grant_unref(grant);
	return ary_problem_respond(call, ARY_PROBLEM_TOKEN_REQUIRED,
				   "the token expired at %s; ask the operator for a new one", date);
}

static enum ary_step admit_token(struct ary_api *api, struct ary_call *call, struct ary_bytes token)
{
	uint8_t key[ARY_SHA256_BYTES], digest[ARY_SHA256_BYTES];
	struct ary_issuers *issuers = NULL;
	struct ary_grant *grant =
		ary_user_cache_key(&api->token_secret, token, key) ? find_user(api, key) : NULL;
	enum ary_step step;

	if (grant == NULL) {
		ary_sha256(token, digest);
		grant = find_grant(api, digest, &issuers);
		if (grant != NULL && ary_grant_has_expired(grant))
			return refuse_expired(call, grant);
	}
	if (grant != NULL)
		return attach_grant(call, grant);
	if (issuers == NULL)
		return refuse_caller(call, "the server does not know the token");
	step = ary_jwt_has_shape(token)
		       ? admit_user(api, call, issuers, token, digest)
		       : refuse_user(
				 api, call, &(struct ary_user_verdict){.reason = ARY_JWT_OPAQUE},
				 "the server does not know the token, and it is not a JWT; if "
				 "it is an opaque access token, ask the provider for a signed JWT");
	ary_issuers_unref(issuers);
	return step;
}

/* The headers by which a reverse proxy shows itself. */
static const uint64_t proxy_fields =
	ARY_FIELD_BIT(ARY_FIELD_FORWARDED) | ARY_FIELD_BIT(ARY_FIELD_VIA) |
	ARY_FIELD_BIT(ARY_FIELD_X_FORWARDED_FOR) | ARY_FIELD_BIT(ARY_FIELD_X_FORWARDED_HOST) |
	ARY_FIELD_BIT(ARY_FIELD_X_FORWARDED_PROTO) | ARY_FIELD_BIT(ARY_FIELD_X_REAL_IP);

/* Warns once if CALL came through a reverse proxy. Without tokens, only the address and client
 * certificates protect the store, and a proxy lends both to all of its clients.
 *
 * Another shard copies these headers from its client, whom that shard has already judged. The port
 * for probes serves no keys. */
static void warn_of_proxy(struct ary_api *api, const struct ary_call *call)
{
	if (!ary_call_has_any(call, proxy_fields) ||
	    ary_call_has(call, ARY_FIELD_ARYAVARTH_PASSES) || call->is_for_probes)
		return;
	/* The load keeps later requests from writing to memory that all threads share. */
	if (atomic_load(&api->has_warned_of_proxy) ||
	    atomic_exchange(&api->has_warned_of_proxy, true))
		return;
	ary_diag(ARY_DIAG_WARN, "proxy_without_tokens", "hint=\"%s\"",
		 "a request came through a proxy, and anyone who can reach that proxy can read "
		 "and change everything; add --tokens FILE, unless the proxy requires a login");
}

enum ary_step ary_access_authenticate(struct ary_api *api, struct ary_call *call)
{
	struct ary_buf storage = {0};
	struct ary_issuers *issuers = NULL;
	struct ary_bytes token;
	enum ary_status status;
	enum ary_step step;

	if (!atomic_load_explicit(&api->has_tokens, memory_order_acquire)) {
		warn_of_proxy(api, call);
		return ARY_STEP_GO_ON;
	}
	if (!ary_call_has(call, ARY_FIELD_AUTHORIZATION))
		return attach_grant(call, find_grant(api, NULL, &issuers));
	if (ary_call_field_count(call, ARY_FIELD_AUTHORIZATION) > 1)
		return refuse_caller(call, "there is more than one Authorization");
	status = ary_access_read_token(*ary_call_field(call, ARY_FIELD_AUTHORIZATION),
				       &call->has_password, &storage, &token);
	if (status == ARY_OK)
		step = admit_token(api, call, token);
	else if (status == ARY_NO_MEMORY)
		step = ary_problem_respond_status(call, status, NULL);
	else
		step = refuse_caller(call, "Authorization has no token, neither as Bearer nor as "
					   "the password of Basic");
	ary_buf_release(&storage);
	return step;
}

/* This challenge makes a browser open its dialog for user name and password. */
#define PASSWORD_CHALLENGE "Basic realm=\"aryavarth\", charset=\"UTF-8\""

const char *ary_access_challenge(const struct ary_call *call)
{
	const struct ary_bytes *given = ary_call_field(call, ARY_FIELD_AUTHORIZATION);
	const struct ary_bytes *mode = ary_call_field(call, ARY_FIELD_SEC_FETCH_MODE);
	struct ary_bytes scheme = {NULL, 0}, rest;

	if (given != NULL)
		scheme = ary_bytes_cut(ary_bytes_trim(*given), ' ', &rest);
	if (ary_whoami_signs_in(call))
		return PASSWORD_CHALLENGE;
	if (ary_bytes_are_caseless(scheme, "Bearer"))
		return "Bearer error=\"invalid_token\"";
	if (mode != NULL && !ary_bytes_equal(*mode, ary_bytes_of("navigate")))
		return "Bearer";
	return PASSWORD_CHALLENGE;
}

/* ---- Authorization of a request ---- */

static enum ary_step refuse(struct ary_call *call, const struct ary_need *need,
			    enum ary_access access)
{
	const char *permission = ary_permission_name(need->permission);

	if (call->grant->name.size == 0)
		return refuse_caller(call, "this needs a token");
	if (access == ARY_ACCESS_NO_PERMISSION)
		return ary_problem_respond(
			call, ARY_PROBLEM_NOT_ALLOWED,
			"this needs the permission %s, which the token does not have", permission);
	return ary_problem_respond(
		call, ARY_PROBLEM_NOT_ALLOWED,
		need->scope == ARY_SCOPE_ALL
			? "this request covers all keys, but the token has the permission '%s' "
			  "only below a prefix"
			: "the token has the permission '%s' only below other prefixes",
		permission);
}

enum ary_problem_kind ary_access_problem(const struct ary_call *call)
{
	return call->grant != NULL && call->grant->name.size == 0 ? ARY_PROBLEM_TOKEN_REQUIRED
								  : ARY_PROBLEM_NOT_ALLOWED;
}

static enum ary_step check_need(struct ary_call *call, const struct ary_need *need)
{
	enum ary_access access = ary_access_decide(call->grant, need);

	return access == ARY_ACCESS_GRANTED ? ARY_STEP_GO_ON : refuse(call, need, access);
}

/* Checks NEED for each key that the multi-get CALL names. */
static enum ary_step check_named_keys(struct ary_call *call, struct ary_need need)
{
	struct ary_key_query named;
	enum ary_step step;

	/* A caller without the permission gets 401 or 403 even if a key is malformed. */
	if (call->grant->keys[need.permission].count == 0)
		return refuse(call, &need, ARY_ACCESS_NO_PERMISSION);
	step = ary_key_query_read(call, &named);
	for (size_t i = 0; i < named.count && step == ARY_STEP_GO_ON; i++) {
		need.name = named.keys[i];
		step = check_need(call, &need);
	}
	ary_key_query_release(&named);
	return step;
}

enum ary_step ary_access_check(struct ary_call *call)
{
	const struct ary_action *action = ary_access_action(call);
	struct ary_need need = {.permission = action->permission, .scope = action->scope};
	struct ary_buf storage = {0};
	enum ary_step step = ARY_STEP_GO_ON;

	if (call->grant == NULL || need.permission == ARY_PERMISSION_NONE)
		return ARY_STEP_GO_ON;
	if (need.scope == ARY_SCOPE_NAMED)
		return check_named_keys(call, need);
	if (need.scope == ARY_SCOPE_KEY)
		need.name = call->key;
	else if (need.scope == ARY_SCOPE_PREFIX || need.scope == ARY_SCOPE_FILTERED)
		step = ary_query_text(call, "prefix", &storage, &need.name);
	if (step == ARY_STEP_GO_ON)
		step = check_need(call, &need);
	ary_buf_release(&storage);
	return step;
}

enum ary_step ary_access_recheck(struct ary_api *api, struct ary_call *call)
{
	struct ary_buf storage = {0};
	struct ary_bytes items;
	enum ary_step step;

	if (!ary_grant_is_revoked(call->grant))
		return ARY_STEP_GO_ON;
	call->jwks_wait = ARY_JWKS_WAIT_OVER;
	step = ary_access_authenticate(api, call);
	if (step == ARY_STEP_GO_ON && ary_call_has(call, ARY_FIELD_ARYAVARTH_PERMISSIONS))
		step = ary_proxy_access_narrow(call, &storage, &items);
	ary_buf_release(&storage);
	return step == ARY_STEP_GO_ON ? ary_access_check(call) : step;
}

void ary_access_propose(struct ary_api *api, const struct ary_call *call, struct ary_write *write)
{
	struct ary_bytes name = ary_grant_name(call->grant);

	for (struct ary_write *each = write; each != NULL; each = each->batch_next)
		each->by = name;
	ary_replica_propose(atomic_load(&api->replica), write);
}

/* ---- Reloading the token table ---- */

void ary_api_set_tokens(struct ary_api *api, struct ary_tokens *tokens)
{
	struct ary_tokens *before;

	/* The cache of users is safe with any secret, so a lack of random bytes stops nothing. */
	if (!atomic_load(&api->has_tokens) && ary_random(api->options.env, &api->token_secret,
							 sizeof(api->token_secret), NULL) != ARY_OK)
		memset(&api->token_secret, 0xa5, sizeof(api->token_secret));
	ary_tokens_set_clock(tokens, api->options.env);
	ary_mutex_lock(&api->tokens_lock);
	before = api->tokens;
	if (before != NULL)
		ary_tokens_replace(before, tokens);
	api->tokens = tokens;
	ary_mutex_unlock(&api->tokens_lock);
	atomic_store_explicit(&api->has_tokens, true, memory_order_release);
	ary_tokens_destroy(before);
}
