/* SPDX-License-Identifier: MIT */
/* Promise: no bytes are a valid JWT unless the issuer's key has signed them. Whatever claims it has
 * signed, a user gets only whole, escaped segments below the prefixes of the issuer's lines. A list
 * of them comes back unchanged from its short form with ranges.
 *
 * The input is tried as a token. It is also a header, a newline and claims, which are signed. */
/* Tier: asan */
#include <string.h>

#include "api/auth/user.h"
#include "api/jwt/ranges.h"
#include "fuzz/fuzz.h"
#include "lib/jwt.h"

const char fuzz_name[] = "jwt";
const unsigned long fuzz_runs = 5000;

#define SEGMENT_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_~"

/* Whether TEXT is START, an escaped claim, and END. */
static bool has_form(struct ary_bytes text, const char *start, const char *end)
{
	size_t at = strlen(start);

	if (!ary_bytes_start_with(text, ary_bytes_of(start)))
		return false;
	while (at < text.size && text.data[at] != 0 && strchr(SEGMENT_BYTES, text.data[at]) != NULL)
		at++;
	return at > strlen(start) && ary_bytes_equal(ary_bytes_skip(text, at), ary_bytes_of(end));
}

static void check_grant(const struct ary_grant *grant)
{
	const struct ary_prefixes *writes = &grant->keys[ARY_PERMISSION_WRITE];
	const struct ary_prefixes *reads = &grant->keys[ARY_PERMISSION_READ];

	ARY_CHECK(grant->is_user && has_form(ary_grant_name(grant), "app.", ""));
	ARY_CHECK(grant->keys[ARY_PERMISSION_ADMIN].count == 0 && writes->count == 1);
	ARY_CHECK(has_form(ary_buf_view(&writes->items[0].text), "users/", "/"));
	for (size_t i = 0; i + 1 < reads->count; i++)
		ARY_CHECK(has_form(ary_buf_view(&reads->items[i].text), "teams/", "/"));
}

static void check_ranges(const struct ary_grant *grant, struct ary_bytes token)
{
	const struct ary_prefixes *reads = &grant->keys[ARY_PERMISSION_READ];
	struct ary_buf list = {0}, short_list = {0}, again = {0};
	struct ary_ranges ranges;

	for (size_t i = 0; i < reads->count; i++)
		ARY_CHECK(ary_buf_append(&list, ary_bytes_of(",")) &&
			  ary_buf_append(&list, ary_buf_view(&reads->items[i].text)));
	ARY_CHECK(ary_ranges_init(&ranges, token) &&
		  ary_ranges_shorten(&ranges, ary_buf_view(&list), true, &short_list));
	ARY_CHECK(ary_ranges_expand(&ranges, ary_buf_view(&short_list), &again) == ARY_OK);
	ARY_CHECK(ary_bytes_equal(ary_buf_view(&list), ary_buf_view(&again)));
	ary_ranges_release(&ranges);
	ary_buf_release(&list);
	ary_buf_release(&short_list);
	ary_buf_release(&again);
}

/* Expands LIST, as an owner does with a header that any client may send. */
static void try_ranges(struct ary_bytes token, struct ary_bytes list)
{
	struct ary_buf expanded = {0};
	struct ary_ranges ranges;

	ARY_CHECK(ary_ranges_init(&ranges, token));
	if (ary_ranges_expand(&ranges, list, &expanded) == ARY_OK)
		ARY_CHECK(expanded.size <= ARY_RANGES_BYTES_MAX);
	ary_ranges_release(&ranges);
	ary_buf_release(&expanded);
}

static bool is_valid(const struct ary_tokens *tokens, struct ary_bytes token)
{
	struct ary_user_verdict verdict;
	struct ary_error err = {.status = ARY_OK};

	if (ary_user_verify(ary_tokens_issuers(tokens), token, ary_env_posix(), &verdict, &err) !=
	    ARY_OK) {
		ARY_CHECK(err.status == ARY_DENIED && strstr(err.text, "JWT") != NULL);
		return false;
	}
	check_grant(verdict.grant);
	check_ranges(verdict.grant, token);
	ary_grant_unref(verdict.grant);
	return true;
}

static void try_signed(const struct ary_tokens *tokens, struct ary_bytes input)
{
	struct ary_buf header = {0}, claims = {0};
	char *right, *forged;

	ARY_CHECK(ary_buf_append(&header, ary_bytes_cut(input, '\n', &input)) &&
		  ary_buf_append_nul(&header) && ary_buf_append(&claims, input) &&
		  ary_buf_append_nul(&claims));
	right = jwt_sign((const char *)header.data, (const char *)claims.data, JWT_SECRET);
	forged = jwt_sign((const char *)header.data, (const char *)claims.data, "another secret");
	ARY_CHECK(!is_valid(tokens, ary_bytes_of(right)) ||
		  !is_valid(tokens, ary_bytes_of(forged)));
	try_ranges(ary_bytes_of(right), input);
	free(right);
	free(forged);
	ary_buf_release(&header);
	ary_buf_release(&claims);
}

#define RULES "app write jwt users/{sub}/\napp read jwt teams/{groups}/\n" NESTED_RULE
#define NESTED_RULE "app read jwt teams/{/o/0/a~1b}/\n"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const files[] = {
		JWT_ISSUER_LINE RULES,
		"issuer app " JWT_ISSUER " " JWT_AUDIENCE
		" f numbers=true audience-claim=azp\n" RULES,
	};
	static const char jwks[] = "{\"keys\":[" JWT_SECRET_JWK
				   ",{\"kty\":\"OKP\",\"crv\":\"Ed25519\","
				   "\"x\":\"WGZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmY\"}]}";
	static struct ary_tokens *tokens[2];

	for (size_t i = 0; i < 2; i++) {
		/* A program without libjose has no issuers. */
		if (tokens[i] == NULL &&
		    jwt_parse_tokens(files[i], jwks, &tokens[i], NULL) != ARY_OK)
			return 0;
		ARY_CHECK(!is_valid(tokens[i], (struct ary_bytes){data, size}));
		try_signed(tokens[i], (struct ary_bytes){data, size});
	}
	return 0;
}
