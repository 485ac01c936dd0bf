/* SPDX-License-Identifier: MIT */
/* Promise: any bytes are a token file, or are refused with a line number. A reload of the same text
 * revokes nothing. Only `anyone` can give a user the permission admin, or all keys. All lines of
 * a token have its expiry, and other lines have none. */
/* Tier: asan */
#include <string.h>

#include "api/auth/token_lines.h"
#include "api/auth/user.h"
#include "api/jwt/jwk_set.h"
#include "api/message/date.h"
#include "fuzz/fuzz.h"
#include "lib/jwt.h"

const char fuzz_name[] = "tokens";
const unsigned long fuzz_runs = 2000;

static enum ary_status load(void *context, const struct ary_key_location *location,
			    struct ary_issuer_keys *out, struct ary_error *err)
{
	struct ary_bytes name = location->name;

	(void)context;
	ARY_CHECK(name.size > 0 && memchr(name.data, 0, name.size) == NULL);
	ARY_CHECK(location->is_url || location->ca_file.size == 0);
	return ary_jwk_set_parse(ary_bytes_of(JWT_SECRET_SET), NULL, NULL, &out->set, err);
}

/* Returns a reference to the grant of a user of TOKENS, or NULL if they accept none. */
static struct ary_grant *admit_user(const struct ary_tokens *tokens)
{
	const struct ary_grant *anyone = ary_tokens_find(tokens, NULL);
	char *token = jwt_with(JWT_FAR_EXP ",\"sub\":\"ann\",\"groups\":[\"a\",\"\",\"/\"],"
					   "\"o\":{\"id\":7,\"\":[\"b\",{\"~/\":\"c\"}]}");
	struct ary_user_verdict verdict = {.grant = NULL};

	if (ary_tokens_issuers(tokens) != NULL &&
	    ary_user_verify(ary_tokens_issuers(tokens), ary_bytes_of(token), ary_env_posix(),
			    &verdict, NULL) == ARY_OK) {
		const struct ary_grant *user = verdict.grant;

		ARY_CHECK(ary_prefixes_equal(&user->keys[ARY_PERMISSION_ADMIN],
					     &anyone->keys[ARY_PERMISSION_ADMIN]));
		for (unsigned i = 0; i < ARY_PERMISSION_COUNT; i++)
			ARY_CHECK(ary_prefixes_contain(&user->keys[i], ary_bytes_of("")) ==
				  ary_prefixes_contain(&anyone->keys[i], ary_bytes_of("")));
	}
	free(token);
	return verdict.grant;
}

/* Checks that each line of TEXT has the expiry of its grant in TOKENS. */
static void check_expiries(struct ary_bytes text, const struct ary_tokens *tokens)
{
	struct ary_token_lines lines = {.count = 0};

	ARY_CHECK(ary_token_lines_parse(text, &lines, NULL) == ARY_OK);
	for (size_t i = 0; i < lines.count; i++) {
		const struct ary_token_line *line = &lines.items[i];
		const uint8_t *digest = line->kind == ARY_LINE_TOKEN ? line->digest : NULL;

		ARY_CHECK(line->expires_ms == ary_tokens_find(tokens, digest)->expires_ms);
		ARY_CHECK(line->expires_ms <= ARY_DATE_MS_MAX);
	}
	ary_token_lines_release(&lines);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct ary_key_loader keys = {load, NULL};
	const struct ary_bytes text = {data, size};
	struct ary_tokens *first, *second;
	struct ary_grant *user;
	struct ary_error err;

	if (ary_tokens_parse_with_keys(text, &keys, &first, &err) != ARY_OK) {
		ARY_CHECK(err.status == ARY_INVALID && strncmp(err.text, "line ", 5) == 0);
		return 0;
	}
	check_expiries(text, first);
	user = admit_user(first);
	ARY_CHECK(ary_tokens_parse_with_keys(text, &keys, &second, NULL) == ARY_OK);
	ARY_CHECK(memcmp(ary_tokens_fingerprint(first), ary_tokens_fingerprint(second),
			 ARY_SHA256_BYTES) == 0);
	ary_tokens_replace(first, second);
	ARY_CHECK(!ary_grant_is_revoked(user) &&
		  !ary_grant_is_revoked(ary_tokens_find(first, NULL)));
	ary_grant_unref(user);
	ary_tokens_destroy(first);
	ary_tokens_destroy(second);
	return 0;
}
