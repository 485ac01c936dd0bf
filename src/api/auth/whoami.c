/* SPDX-License-Identifier: MIT */
#include "api/auth/whoami.h"

#include "api/auth/authorize.h"
#include "api/auth/describe.h"
#include "api/message/date.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"

/* Returns PREFIX as a JSON string, percent-encoded as in the token file. */
static json_t *encode(struct ary_bytes prefix)
{
	struct ary_buf text = {0};
	json_t *string = NULL;

	if (prefix.size == 0)
		return json_string("");
	if (ary_percent_encode(prefix, &text))
		string = json_stringn((const char *)text.data, text.size);
	ary_buf_release(&text);
	return string;
}

/* Returns the prefixes in KEYS as a JSON array. NULL KEYS means all keys. */
static json_t *describe(const struct ary_prefixes *keys)
{
	json_t *array = json_array();

	if (keys == NULL)
		ary_json_append(&array, json_string(""));
	for (size_t i = 0; keys != NULL && i < keys->count; i++)
		ary_json_append(&array, encode(ary_buf_view(&keys->items[i].text)));
	return array;
}

/* No detail quotes the JWT. */
static const struct {
	const char *reason;
	const char *detail;
} faults[ARY_CLAIM_FAULT_COUNT] = {
	[ARY_CLAIM_MISSING] = {"missing", "the JWT has no such claim; a nested claim is written as "
					  "a JSON pointer, such as {/a/b}"},
	[ARY_CLAIM_OVERAGE] = {"overage",
			       "the provider has left the claim out, as Entra does above 200 "
			       "groups; let it send only the groups of this application"},
	[ARY_CLAIM_EMPTY] = {"empty", "the claim is empty, or has only empty strings"},
	[ARY_CLAIM_NUMBER] = {"number",
			      "the claim has a number, which counts only with numbers=true on the "
			      "issuer line, and only without fraction and exponent"},
	[ARY_CLAIM_OBJECT] = {"object", "the claim has an object; name one of its members with a "
					"JSON pointer, such as {/a/b}"},
	[ARY_CLAIM_WRONG_TYPE] = {"wrong_type",
				  "the claim has true, false, null or a nested "
				  "array; it must be a string or an array of strings"},
	[ARY_CLAIM_TOO_MANY] = {"too_many", "the claim has more than 200 values"},
};

/* Returns the list that begins with CLAIM as a JSON array. */
static json_t *describe_claims(const struct ary_unused_claim *claim)
{
	json_t *array = json_array();

	for (; claim != NULL; claim = claim->next) {
		json_t *item = json_object();

		ary_json_set(&item, "claim",
			     encode((struct ary_bytes){claim->name, claim->name_size}));
		ary_json_set(&item, "reason", json_string(faults[claim->fault].reason));
		ary_json_set(&item, "detail", json_string(faults[claim->fault].detail));
		ary_json_append(&array, item);
	}
	return array;
}

/* Adds `sub`, `expires` and `unused_claims` of USER to *ROOT. The subject follows the last dot of
 * the name, because its own dots are escaped. */
static void describe_user(json_t **root, const struct ary_grant *user)
{
	struct ary_bytes name = ary_grant_name(user);
	char date[ARY_DATE_RFC3339_BYTES];
	size_t start = name.size;

	while (start > 0 && name.data[start - 1] != '.')
		start--;
	ary_json_set(root, "sub", json_stringn((const char *)name.data + start, name.size - start));
	ary_date_format_rfc3339(user->expires_ms, date);
	ary_json_set(root, "expires", json_string(date));
	if (user->unused_claims != NULL)
		ary_json_set(root, "unused_claims", describe_claims(user->unused_claims));
}

static void respond(struct ary_call *call, struct ary_bytes name)
{
	json_t *root = json_object();

	ary_json_set(&root, "name",
		     name.size > 0 ? json_stringn((const char *)name.data, name.size)
				   : json_null());
	if (call->grant != NULL && ary_grant_root(call->grant)->is_user)
		describe_user(&root, ary_grant_root(call->grant));
	for (unsigned permission = ARY_PERMISSION_COUNT; permission-- > 0;)
		ary_json_set(&root, ary_permission_name((enum ary_permission)permission),
			     describe(ary_access_keys(call, (enum ary_permission)permission)));
	if (call->grant != NULL && ary_grant_root(call->grant)->has_limits)
		ary_json_set(&root, "quotas", ary_describe_quotas(ary_grant_root(call->grant)));
	ary_respond_json(&call->response, 200, ARY_TYPE_JSON, root);
	ary_response_constant(&call->response, "Cache-Control", "no-store");
}

bool ary_whoami_signs_in(const struct ary_call *call)
{
	return call->route != NULL && call->route->actions[ARY_GET].begin == ary_whoami_get &&
	       ary_query_is_set(call, "required");
}

enum ary_step ary_whoami_get(struct ary_api *api, struct ary_call *call)
{
	struct ary_bytes name = ary_grant_name(call->grant);
	bool is_required = false;

	(void)api;
	if (ary_query_flag(call, "required", &is_required) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	if (is_required && call->grant != NULL && name.size == 0)
		return ary_problem_respond(call, ARY_PROBLEM_TOKEN_REQUIRED, "%s",
					   "the request has no token");
	respond(call, name);
	return ARY_STEP_RESPOND;
}
