/* SPDX-License-Identifier: MIT */
/* Promise: no bytes are a valid JWT unless the issuer's key has signed them. Whatever claims it has
 * signed, a user gets only whole, escaped segments below the prefixes of the issuer's lines.
 *
 * The input is tried as a token. It is also a header, a newline and claims, which are signed. */
/* Tier: asan */
#include <string.h>

#include "api/auth/user.h"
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

static bool is_valid(const struct ary_tokens *tokens, struct ary_bytes token)
{
	struct ary_verdict verdict;
	struct ary_error err = {.status = ARY_OK};

	if (ary_user_verify(ary_tokens_issuers(tokens), token, ary_env_posix(), &verdict, &err) !=
	    ARY_OK) {
		ARY_CHECK(err.status == ARY_DENIED && strstr(err.text, "JWT") != NULL);
		return false;
	}
	check_grant(verdict.grant);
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
	free(right);
	free(forged);
	ary_buf_release(&header);
	ary_buf_release(&claims);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct ary_tokens *tokens;

	/* A program without libjose has no issuers. */
	if (tokens == NULL &&
	    jwt_parse_tokens(JWT_ISSUER_LINE
			     "app write jwt users/{sub}/\napp read jwt teams/{groups}/\n",
			     JWT_SECRET_SET, &tokens, NULL) != ARY_OK)
		return 0;
	ARY_CHECK(!is_valid(tokens, (struct ary_bytes){data, size}));
	try_signed(tokens, (struct ary_bytes){data, size});
	return 0;
}
