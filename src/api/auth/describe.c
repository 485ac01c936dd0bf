/* SPDX-License-Identifier: MIT */
#include "api/auth/describe.h"

#include "api/auth/issuers_private.h"
#include "api/auth/jwks_source.h"
#include "api/auth/refusals.h"
#include "api/message/context.h"
#include "api/message/response.h"
#include "api/message/uri.h"

size_t ary_describe_count_tokens(struct ary_api *api, enum ary_token_expiry expiry)
{
	ary_mutex_lock(&api->tokens_lock);
	size_t count = api->tokens != NULL ? ary_tokens_count_expiry(api->tokens, expiry) : 0;
	ary_mutex_unlock(&api->tokens_lock);
	return count;
}

/* ---- Quotas ---- */

static void add_limit(json_t **root, const char *name, uint64_t limit)
{
	if (limit != ARY_UNLIMITED)
		ary_json_number(root, name, limit);
}

/* Returns the prefix of RULE as the token file has it, such as `users/{sub}/`. */
static json_t *describe_prefix(const struct ary_issuer_rule *rule)
{
	struct ary_buf text = {0};
	json_t *string = NULL;
	bool fits = ary_percent_encode(ary_buf_view(&rule->prefix), &text);

	if (rule->claim.size > 0)
		fits = fits && ary_buf_append(&text, ary_bytes_of("{")) &&
		       ary_percent_encode(ary_buf_view(&rule->claim), &text) &&
		       ary_buf_append(&text, ary_bytes_of("}")) &&
		       ary_percent_encode(ary_buf_view(&rule->suffix), &text);
	if (fits && ary_buf_append_nul(&text))
		string = json_string((const char *)text.data);
	ary_buf_release(&text);
	return string;
}

static json_t *describe_quota(const struct ary_issuer_rule *rule)
{
	json_t *root = json_object();

	ary_json_set(&root, "prefix", describe_prefix(rule));
	add_limit(&root, "keys", rule->limits.keys_max);
	add_limit(&root, "value_bytes", rule->limits.value_bytes_max);
	return root;
}

json_t *ary_describe_quotas(const struct ary_grant *grant)
{
	json_t *quotas = json_array();

	for (size_t i = 0; i < grant->quota_count; i++) {
		const struct ary_issuer_rule rule = {.prefix = grant->quotas[i].prefix,
						     .limits = grant->quotas[i].limits};

		ary_json_append(&quotas, describe_quota(&rule));
	}
	return quotas;
}

/* ---- Issuers ---- */

struct ary_issuers *ary_describe_ref_issuers(struct ary_api *api)
{
	struct ary_issuers *issuers = NULL;

	ary_mutex_lock(&api->tokens_lock);
	if (api->tokens != NULL && ary_tokens_issuers(api->tokens) != NULL)
		issuers = ary_issuers_ref(ary_tokens_issuers(api->tokens));
	ary_mutex_unlock(&api->tokens_lock);
	return issuers;
}

size_t ary_describe_statuses(const struct ary_issuers *issuers,
			     struct ary_issuer_status out[ARY_ISSUERS_MAX])
{
	for (size_t i = 0; i < issuers->count; i++) {
		const struct ary_issuer *issuer = &issuers->items[i];

		out[i] = (struct ary_issuer_status){
			.name = ary_buf_view(&issuer->name),
			.keys = ary_issuer_count_keys(issuer),
			.age_ms = ary_jwks_source_state(issuer->keys.source).age_ms,
		};
	}
	return issuers->count;
}

/* Returns the recent requests with JWTs of the issuer NAME. */
static json_t *describe_requests(struct ary_api *api, struct ary_bytes name)
{
	const struct ary_refusals_summary summary = ary_refusals_summarize(api, name);
	json_t *root = json_object();
	json_t *refused = json_object();

	for (unsigned reason = 0; reason < ARY_JWT_REASON_COUNT; reason++) {
		if (summary.recent.refused[reason] > 0)
			ary_json_number(&refused, ary_reason_name((enum ary_jwt_reason)reason),
					summary.recent.refused[reason]);
	}
	ary_json_number(&root, "accepted", summary.recent.accepted);
	ary_json_set(&root, "refused", refused);
	ary_json_number(&root, "suspect", summary.suspect);
	ary_json_number(&root, "suspect_in_a_row", summary.suspect_in_a_row);
	return root;
}

/* As ary_json_text, for WORD of the token file. */
static void add_word(json_t **root, const char *name, const struct ary_buf *word)
{
	struct ary_buf text = {0};

	if (ary_buf_append(&text, ary_buf_view(word)) && ary_buf_append_nul(&text))
		ary_json_text(root, name, (const char *)text.data);
	else
		ary_json_set(root, name, NULL);
	ary_buf_release(&text);
}

static json_t *describe_issuer(struct ary_api *api, const struct ary_issuer *issuer)
{
	const struct ary_jwks_state state = ary_jwks_source_state(issuer->keys.source);
	json_t *root = json_object();
	json_t *quotas = json_array();

	add_word(&root, "name", &issuer->name);
	add_word(&root, "jwks", &issuer->location);
	ary_json_number(&root, "keys", ary_issuer_count_keys(issuer));
	ary_json_set(&root, "age_ms",
		     issuer->keys.set != NULL ? json_integer((json_int_t)state.age_ms)
					      : json_null());
	if (state.failure.status != ARY_OK)
		ary_json_text(&root, "error", state.failure.text);
	ary_json_set(&root, "requests", describe_requests(api, ary_buf_view(&issuer->name)));
	for (size_t i = 0; i < issuer->rule_count; i++) {
		if (issuer->rules[i].permission <= ARY_PERMISSION_WRITE)
			ary_json_append(&quotas, describe_quota(&issuer->rules[i]));
	}
	ary_json_set(&root, "quotas", quotas);
	return root;
}

json_t *ary_describe_issuers(struct ary_api *api, const struct ary_issuers *issuers)
{
	json_t *root = json_object();
	json_t *items = json_array();

	for (size_t i = 0; i < issuers->count; i++)
		ary_json_append(&items, describe_issuer(api, &issuers->items[i]));
	ary_json_set(&root, "issuers", items);
	ary_json_set(&root, "unmatched", describe_requests(api, ary_bytes_of("")));
	return root;
}
