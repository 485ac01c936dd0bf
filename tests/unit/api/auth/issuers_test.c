/* SPDX-License-Identifier: MIT */
/* Promise: only a JWT that an issuer's key has signed, and whose claims are valid, gets a grant. A
 * refusal names the check. Claims give each user prefixes that no other claim reaches. A reload
 * revokes a user's grant only if its key or its lines have changed. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "api/auth/user.h"
#include "api/jwt/jwt.h"
#include "base/alloc.h"
#include "lib/jwt.h"
#include "lib/settings.h"
#include "lib/sim/fault_env.h"
#include "lib/test.h"

#if defined(HAVE_JOSE)

#define DIGEST "5ee0edd3fcff46a85d0e51a3d2dfee9d9bdb15a34e4aefb1d6a4e1f3e5a4a2a0"
#define USERS "app write jwt users/{sub}/\n"
#define TEAMS "app read jwt teams/{groups}/\n"
#define LINES JWT_ISSUER_LINE USERS TEAMS
#define ANN JWT_FAR_EXP ",\"sub\":\"ann\""
#define CLAIMS "{" JWT_FROM_APP "," ANN "}"
#define OTHER_JWK "{\"kty\":\"oct\",\"k\":\"AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE\"}"

enum { NOW_S = 2000000000, TEXT_BYTES = 4096 };

static struct fault_env *clock_env;

static int set_clock(void **state)
{
	(void)state;
	clock_env = fault_env_create(ary_env_posix());
	fault_env_set_wall_ms(clock_env, NOW_S * UINT64_C(1000));
	return 0;
}

static int end_clock(void **state)
{
	(void)state;
	fault_env_destroy(clock_env);
	return 0;
}

EACH(set_clock, end_clock);

static struct ary_tokens *parse(const char *text, const char *jwks)
{
	struct ary_tokens *tokens = NULL;
	struct ary_error err;

	if (jwt_parse_tokens(text, jwks, &tokens, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return tokens;
}

static enum ary_status verify(const struct ary_tokens *tokens, const char *token,
			      struct ary_grant **out, struct ary_error *err)
{
	struct ary_user_verdict verdict;
	enum ary_status status = ary_user_verify(ary_tokens_issuers(tokens), ary_bytes_of(token),
						 fault_env_env(clock_env), &verdict, err);

	if (status == ARY_OK)
		*out = verdict.grant;
	return status;
}

/* Returns the grant of TOKEN (taken). */
static struct ary_grant *admit(const struct ary_tokens *tokens, char *token)
{
	struct ary_grant *grant = NULL;
	struct ary_error err;

	if (verify(tokens, token, &grant, &err) != ARY_OK)
		fail_msg("%s: %s", token, err.text);
	free(token);
	return grant;
}

/* TOKEN (taken) is refused with a message that has REASON; or is valid, if REASON is NULL. */
static void expect(const struct ary_tokens *tokens, char *token, const char *reason)
{
	struct ary_grant *grant;
	struct ary_error err = {.text = "it is valid"};

	if (reason == NULL) {
		ary_grant_unref(admit(tokens, token));
		return;
	}
	if (verify(tokens, token, &grant, &err) != ARY_DENIED || strstr(err.text, reason) == NULL)
		fail_msg("%s: '%s' is not about '%s'", token, err.text, reason);
	free(token);
}

static bool may(const struct ary_grant *grant, enum ary_permission permission, const char *key)
{
	return ary_prefixes_contain(&grant->keys[permission], ary_bytes_of(key));
}

/* ---- Signatures ---- */

/* No change of one character makes another valid token from TOKEN (taken). */
static void expect_rigid(const struct ary_tokens *tokens, char *token)
{
	static const char letters[] = "ABCDQgw09-_=.+/ ";
	size_t size = strlen(token);

	for (size_t at = size - 1; at < size; at -= one_in()) {
		/* The last character has unused bits. */
		for (size_t i = 0; i < (at == size - 1 ? sizeof(letters) - 1 : 1); i++) {
			char *changed = ary_strdup(token);

			changed[at] = letters[(at + i) % (sizeof(letters) - 1)];
			expect(tokens, changed, changed[at] == token[at] ? NULL : "JWT");
		}
	}
	free(token);
}

TEST(jwt_verifies_only_with_a_configured_key_that_matches_its_alg)
{
	struct jwt_key *rsa = jwt_key_create(2048), *ec = jwt_key_create(0);
	struct jwt_key *stranger = jwt_key_create(0);
	char *r = jwt_key_jwk(rsa, ",\"kid\":\"r\""), *e = jwt_key_jwk(ec, "");
	char *s = jwt_key_jwk(stranger, "");
	char text[TEXT_BYTES];
	struct ary_tokens *tokens;

	snprintf(text, sizeof(text), "{\"keys\":[%s,%s]}", r, e);
	tokens = parse(LINES, text);
	expect_rigid(tokens, jwt_key_sign(rsa, "{\"alg\":\"RS256\",\"kid\":\"r\"}", CLAIMS));
	expect_rigid(tokens, jwt_key_sign(ec, "{\"alg\":\"ES256\",\"kid\":\"any\"}", CLAIMS));
	expect(tokens, jwt_key_sign(rsa, "{\"alg\":\"RS256\"}", CLAIMS), NULL);
	expect(tokens, jwt_key_sign(rsa, "{\"alg\":\"RS256\",\"kid\":\"x\"}", CLAIMS), "no key");
	expect(tokens, jwt_key_sign(rsa, "{\"alg\":\"ES256\",\"kid\":\"r\"}", CLAIMS), "is wrong");
	expect(tokens, jwt_key_sign(rsa, "{\"alg\":\"PS256\"}", CLAIMS), "no key");
	expect(tokens, jwt_sign("{\"alg\":\"HS256\",\"kid\":\"r\"}", CLAIMS, r), "no key");
	snprintf(text, sizeof(text), "{\"alg\":\"ES256\",\"jwk\":%s}", s);
	expect(tokens, jwt_key_sign(stranger, text, CLAIMS), "is wrong");
	expect(tokens, jwt_key_sign(ec, text, CLAIMS), NULL);
	ary_tokens_destroy(tokens);
	free(r);
	free(e);
	free(s);
	jwt_key_destroy(rsa);
	jwt_key_destroy(ec);
	jwt_key_destroy(stranger);
}

TEST(refused_jwt_names_the_failed_check)
{
	static const struct {
		const char *header, *claims, *reason;
	} rows[] = {
		{"{\"alg\":\"none\"}", CLAIMS, "alg must be"},
		{"{\"alg\":\"HS256\\u0000\"}", CLAIMS, "alg must be"},
		{"{}", CLAIMS, "alg must be"},
		{"{\"alg\":\"HS256\",\"crit\":[]}", CLAIMS, "crit"},
		{"{\"alg\":\"HS256\",\"kid\":1}", CLAIMS, "kid"},
		{"{\"alg\":\"none\",\"alg\":\"HS256\"}", CLAIMS, "header repeats"},
		{"[]", CLAIMS, "header is not a JSON object"},
		{"", CLAIMS, "no header"},
		{JWT_HS256, "", "no payload"},
		{JWT_HS256, CLAIMS "x", "payload is not a JSON object"},
		{JWT_HS256, "{" JWT_FROM_APP "," ANN ",\"s\\u0075b\":\"b\"}", "payload repeats"},
		{JWT_HS256, "{\"aud\":\"" JWT_AUDIENCE "\"," ANN "}", "iss"},
		{JWT_HS256, "{\"iss\":\"https://id.example\"," ANN "}", "iss"},
		{JWT_HS256, "{\"iss\":[\"" JWT_ISSUER "\"]," ANN "}", "iss"},
		{JWT_HS256, "{\"iss\":\"" JWT_ISSUER "\\u0000\"," ANN "}", "iss"},
		{JWT_HS256, "{\"iss\":\"" JWT_ISSUER "\"," ANN "}", "aud"},
		{JWT_HS256, "{\"iss\":\"" JWT_ISSUER "\",\"aud\":[\"my\",1]," ANN "}", "aud"},
		{JWT_HS256, "{\"iss\":\"" JWT_ISSUER "\",\"aud\":[1,\"my-audience\"]," ANN "}",
		 NULL},
		{JWT_HS256, "{" JWT_FROM_APP "," ANN ",\"id\":123456789012345678901234}", NULL},
	};
	struct ary_tokens *tokens = parse(LINES, JWT_SECRET_SET);
	char *token = jwt_for("ann");
	char text[TEXT_BYTES];

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect(tokens, jwt_sign(rows[i].header, rows[i].claims, JWT_SECRET),
		       rows[i].reason);
	expect(tokens, jwt_sign(JWT_HS256, CLAIMS, "another secret"), "signature is wrong");
	snprintf(text, sizeof(text), "%s=", token);
	expect(tokens, ary_strdup(text), "without padding");
	strrchr(text, '.')[1] = '\0';
	expect(tokens, ary_strdup(text), "no signature");
	expect_rigid(tokens, token);
	ary_tokens_destroy(tokens);
}

TEST(jwt_exp_nbf_sub_and_token_size_are_checked_at_their_limits)
{
	struct ary_tokens *tokens = parse(LINES, JWT_SECRET_SET);
	bool has_longest = false;

	expect(tokens, jwt_with("\"sub\":\"a\",\"exp\":%d.5", NOW_S), NULL);
	expect(tokens, jwt_with("\"sub\":\"a\",\"exp\":253402300799"), NULL);
	expect(tokens, jwt_with("\"sub\":\"a\",\"exp\":%d000", NOW_S), "must count seconds");
	expect(tokens, jwt_with("\"sub\":\"a\",\"exp\":1e300"), "must count seconds");
	expect(tokens, jwt_with("\"sub\":\"a\",\"exp\":%d", NOW_S), "expired");
	expect(tokens, jwt_with("\"sub\":\"a\",\"exp\":-1"), "expired");
	expect(tokens, jwt_with("\"sub\":\"a\",\"exp\":\"4102444800\""), "exp is missing");
	expect(tokens, jwt_with("\"sub\":\"a\""), "exp is missing");
	expect(tokens, jwt_with(ANN ",\"nbf\":%d", NOW_S + 60), NULL);
	expect(tokens, jwt_with(ANN ",\"nbf\":%d", NOW_S + 61), "not valid yet");
	expect(tokens, jwt_with(ANN ",\"nbf\":null"), "nbf is not a number");
	expect(tokens, jwt_with(JWT_FAR_EXP ",\"sub\":\"%0255d\"", 0), NULL);
	expect(tokens, jwt_with(JWT_FAR_EXP ",\"sub\":\"%0256d\"", 0), "sub must be");
	expect(tokens, jwt_for(""), "sub must be");
	expect(tokens, jwt_with(JWT_FAR_EXP ",\"sub\":7"), "sub must be");
	expect(tokens, jwt_with(JWT_FAR_EXP), "sub must be");
	for (int padding = 12144; padding < 12164; padding++) {
		char *token = jwt_with(ANN ",\"x\":\"%0*d\"", padding, 0);

		has_longest = has_longest || strlen(token) == ARY_JWT_BYTES_MAX;
		expect(tokens, token, strlen(token) > ARY_JWT_BYTES_MAX ? "16384 bytes" : NULL);
	}
	assert_true(has_longest);
	ary_tokens_destroy(tokens);
}

TEST(aud_selects_between_two_issuers_with_the_same_iss)
{
	struct ary_tokens *tokens = parse(LINES "issuer two " JWT_ISSUER
						" second f\ntwo write jwt two/{sub}/\n",
					  JWT_SECRET_SET);
	struct ary_grant *grant =
		admit(tokens,
		      jwt_sign(JWT_HS256, "{\"iss\":\"" JWT_ISSUER "\",\"aud\":\"second\"," ANN "}",
			       JWT_SECRET));

	assert_true(ary_bytes_equal(ary_grant_name(grant), ary_bytes_of("two.ann")));
	assert_true(may(grant, ARY_PERMISSION_WRITE, "two/ann/"));
	assert_false(may(grant, ARY_PERMISSION_GET, "users/ann/"));
	expect(tokens,
	       jwt_sign(JWT_HS256,
			"{\"iss\":\"" JWT_ISSUER "\",\"aud\":[\"second\",\"my-audience\"]," ANN "}",
			JWT_SECRET),
	       "two issuer lines");
	ary_grant_unref(grant);
	ary_tokens_destroy(tokens);
}

/* ---- Lines and claims ---- */

TEST(invalid_issuer_and_jwt_lines_are_refused_with_line_number_and_reason)
{
	static const char *const rows[][2] = {
		{"app admin jwt a/", "admin"},
		{"app write jwt", "needs a prefix"},
		{"app write jwt - keys=1", "needs a prefix"},
		{"app write jwt keys=1", "needs a prefix"},
		{"app write jwt a/{sub}", "whole segment"},
		{"app write jwt a{sub}/", "whole segment"},
		{"app write jwt a/{sub}x/", "whole segment"},
		{"app write jwt a/{sub}/{b}/", "one {CLAIM}"},
		{"app write jwt a/{}/", "one {CLAIM}"},
		{"app write jwt a/{sub/", "one {CLAIM}"},
		{"app write jwt a/sub}/", "one {CLAIM}"},
		{"app write jwt a/{{sub}/", "one {CLAIM}"},
		{"app write jwt a/{%2}/", "hexadecimal"},
		{"app write jwt a/ keys=100001", "100000"},
		{"app read jwt a/ keys=1", "write or admin"},
		{"other write jwt a/", "no issuer line"},
		{"anyone write jwt a/", "must be -"},
		{"app write jwt a/ keys=100000 keys=1", "each once"},
		{"app write jwt a/ value=1x", "value= takes"},
		{"app write jwt a/ value=10MB", "write 10M instead"},
		{"app write jwt a/ writes=0", "writes= takes"},
		{"app write jwt a/ writes=1000001", "writes= takes"},
		{"app write jwt a/ keys=1 # few", "a comment"},
		{"anyone write - keys=5 value=1k", "before the limits"},
		{"anyone write - - more", "may follow"},
		{"issuer two a b c ca=ca.pem", "at a URL"},
		{"issuer two a b https://id.example/ ca=", "may follow"},
		{"issuer two a b https://id.example/ ca=a ca=b", "each once"},
		{"issuer two a b c audience-claim", "may follow"},
		{"issuer two a b c numbers=yes", "true or false"},
		{"issuer two a b c # ours", "a comment"},
		{"issuer two a b", "five words"},
		{"issuer two a b c d", "five words"},
		{"issuer anyone a b c", "name"},
		{"issuer t/o a b c", "name"},
		{"issuer x" DIGEST " a b c", "64 bytes"},
		{"issuer app a b c", "same name"},
		{"issuer two " JWT_ISSUER " " JWT_AUDIENCE " c", "same iss"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_tokens *tokens;
		struct ary_error err = {.text = "is taken"};
		char text[TEXT_BYTES];

		snprintf(text, sizeof(text), JWT_ISSUER_LINE "%s\n", rows[i][0]);
		if (jwt_parse_tokens(text, JWT_SECRET_SET, &tokens, &err) != ARY_INVALID ||
		    strncmp(err.text, "line 2: ", 8) != 0 || strstr(err.text, rows[i][1]) == NULL)
			fail_msg("%s: %s", rows[i][0], err.text);
	}
}

TEST(jwt_with_a_kid_searches_256_keys_and_one_without_only_the_first_32)
{
	static const size_t positions[] = {32, 33, 256};
	static const char claims[] = "{" JWT_FROM_APP "," JWT_FAR_EXP ",\"sub\":\"ann\"}";

	for (size_t row = 0; row < sizeof(positions) / sizeof(positions[0]); row++) {
		struct ary_buf set = {0};
		struct ary_tokens *tokens;

		assert_true(ary_buf_printf(&set, "{\"keys\":["));
		for (size_t i = 1; i < positions[row]; i++)
			assert_true(ary_buf_printf(
				&set, "{\"kty\":\"oct\",\"kid\":\"%zu\",\"k\":\"%044zu\"},", i, i));
		assert_true(ary_buf_printf(&set, JWT_SECRET_JWK "]}") && ary_buf_append_nul(&set));
		tokens = parse(JWT_ISSUER_LINE, (const char *)set.data);
		expect(tokens, jwt_sign("{\"alg\":\"HS256\",\"kid\":\"last\"}", claims, JWT_SECRET),
		       NULL);
		expect(tokens, jwt_sign(JWT_HS256, claims, JWT_SECRET),
		       row == 0 ? NULL : "first 32 keys");
		ary_tokens_destroy(tokens);
		ary_buf_release(&set);
	}
}

TEST(token_file_with_more_than_32_issuers_is_refused)
{
	struct ary_tokens *tokens;
	char text[TEXT_BYTES];
	size_t size = 0;

	for (int i = 0; i < ARY_ISSUERS_MAX; i++)
		size += (size_t)snprintf(text + size, sizeof(text) - size, "issuer %064d %d a f\n",
					 i, i);
	ary_tokens_destroy(parse(text, JWT_SECRET_SET));
	snprintf(text + size, sizeof(text) - size, JWT_ISSUER_LINE);
	assert_int_equal(jwt_parse_tokens(text, JWT_SECRET_SET, &tokens, NULL), ARY_INVALID);
}

TEST(jwt_user_gets_the_permissions_of_its_issuer_and_the_anonymous_ones)
{
	struct ary_tokens *tokens = parse("anyone write - {sub}/ writes=9\n" USERS
					  "app write jwt {a%2Fb/c}/x keys=5 writes=3\n"
					  "app write jwt {none}/ writes=7\napp get jwt %7Bnews%7D\n"
					  "app write " DIGEST " own/\n" JWT_ISSUER_LINE,
					  JWT_SECRET_SET);
	struct ary_grant *grant =
		admit(tokens, jwt_with(JWT_FAR_EXP ",\"sub\":\"auth0|5f\",\"a/b/c\":\"..\""));
	const struct ary_limits limits[] = {ARY_NO_LIMITS, {10000, 1 << 20}, {5, 1 << 20}};
	const char *const prefixes[] = {"{sub}/", "users/auth0~7C5f/", "~2E~2E/x"};

	assert_true(ary_bytes_equal(ary_grant_name(grant), ary_bytes_of("app.auth0~7C5f")));
	assert_true(grant->is_user && grant->has_limits);
	assert_int_equal(grant->writes_per_second, 3);
	assert_int_equal(grant->quota_count, 3);
	assert_int_equal(grant->keys[ARY_PERMISSION_WRITE].count, 3);
	for (size_t i = 0; i < 3; i++) {
		assert_true(may(grant, ARY_PERMISSION_WRITE, prefixes[i]));
		assert_true(ary_bytes_equal(ary_buf_view(&grant->quotas[i].prefix),
					    ary_bytes_of(prefixes[i])));
		assert_true(ary_limits_equal(grant->quotas[i].limits, limits[i]));
	}
	assert_true(may(grant, ARY_PERMISSION_GET, "{news}"));
	assert_false(may(grant, ARY_PERMISSION_READ, "{news}"));
	assert_int_equal(grant->keys[ARY_PERMISSION_ADMIN].count, 0);
	ary_grant_unref(grant);
	ary_tokens_destroy(tokens);
}

/* How many prefixes the claim `groups` with the JSON value VALUE gives. */
static size_t count_teams(const struct ary_tokens *tokens, const char *value)
{
	struct ary_grant *grant = admit(tokens, jwt_with(ANN ",\"groups\":%s", value));
	size_t count = grant->keys[ARY_PERMISSION_READ].count - 1;

	assert_false(may(grant, ARY_PERMISSION_READ, "teams//"));
	ary_grant_unref(grant);
	return count;
}

TEST(only_jwt_claims_that_are_strings_or_string_arrays_expand_to_key_prefixes)
{
	static const char *const nothing[] = {"\"\"", "[]",	   "7",		"null",
					      "true", "[[\"a\"]]", "[\"a\",1]", "{\"a\":\"b\"}"};
	struct ary_tokens *tokens = parse(LINES, JWT_SECRET_SET);
	char text[TEXT_BYTES] = "[\"0\"";
	size_t size = strlen(text);

	for (size_t i = 0; i < sizeof(nothing) / sizeof(nothing[0]); i++)
		assert_int_equal(count_teams(tokens, nothing[i]), 0);
	assert_int_equal(count_teams(tokens, "\"a\""), 1);
	assert_int_equal(count_teams(tokens, "[\"a\",\"\",\"a\",\"a/b\",\"a\\u0000\"]"), 3);
	for (int count = 2; count <= ARY_CLAIM_TEXTS_MAX + 1; count++) {
		size += (size_t)snprintf(text + size, sizeof(text) - size, ",\"%d\"]", count) - 1;
		assert_int_equal(count_teams(tokens, text),
				 count <= ARY_CLAIM_TEXTS_MAX ? count : 0);
	}
	ary_tokens_destroy(tokens);
}

/* Subjects of few parts, which often are equal, nested, or each other's escapes. */
static void draw_subject(unsigned *seed, char out[TEXT_BYTES])
{
	static const char *const parts[] = {"a", "A", "/", ".", "~", "~2F", "%2F", "\\u0000", "é"};
	size_t size = 0;

	for (int left = 1 + rand_r(seed) % 3; left > 0; left--)
		size += (size_t)snprintf(
			out + size, TEXT_BYTES - size, "%s",
			parts[(size_t)rand_r(seed) % (sizeof(parts) / sizeof(*parts))]);
}

TEST(different_jwt_subjects_never_share_a_key_prefix_or_a_user_name)
{
	struct ary_tokens *tokens = parse(LINES, JWT_SECRET_SET);
	unsigned seed = (unsigned)number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));

	print_message("ARYAVARTH_SEED=%u\n", seed);
	for (unsigned left = 2000 / one_in(); left > 0; left--) {
		char first[TEXT_BYTES], second[TEXT_BYTES];
		struct ary_grant *a, *b;
		struct ary_bytes prefix;

		draw_subject(&seed, first);
		draw_subject(&seed, second);
		a = admit(tokens, jwt_for(first));
		b = admit(tokens, jwt_for(second));
		prefix = ary_buf_view(&a->keys[ARY_PERMISSION_WRITE].items[0].text);
		assert_int_equal(ary_prefixes_overlap(&b->keys[ARY_PERMISSION_GET], prefix),
				 strcmp(first, second) == 0);
		assert_int_equal(ary_bytes_equal(ary_grant_name(a), ary_grant_name(b)),
				 strcmp(first, second) == 0);
		assert_null(memchr(prefix.data, '.', prefix.size));
		assert_null(memchr(prefix.data, '%', prefix.size));
		ary_grant_unref(a);
		ary_grant_unref(b);
	}
	ary_tokens_destroy(tokens);
}

/* ---- The end of a grant ---- */

TEST(jwt_permissions_end_at_exp_even_if_the_clock_then_goes_back)
{
	struct ary_tokens *tokens = parse(LINES, JWT_SECRET_SET);
	struct ary_grant *grant = admit(tokens, jwt_with("\"sub\":\"a\",\"exp\":%d", NOW_S + 1));
	struct ary_grant *narrowed = ary_grant_create();

	narrowed->parent = grant;
	fault_env_set_wall_ms(clock_env, NOW_S * UINT64_C(1000) + 999);
	assert_false(ary_grant_is_revoked(narrowed));
	fault_env_set_wall_ms(clock_env, NOW_S * UINT64_C(1000) + 1000);
	assert_true(ary_grant_is_revoked(narrowed));
	fault_env_set_wall_ms(clock_env, 1);
	assert_true(ary_grant_is_revoked(grant));
	ary_grant_unref(narrowed);
	ary_tokens_destroy(tokens);
}

/* Replaces *TOKENS, and returns whether the fingerprint is the same. */
static bool reload(struct ary_tokens **tokens, const char *text, const char *jwks)
{
	struct ary_tokens *next = parse(text, jwks);
	bool is_same = memcmp(ary_tokens_fingerprint(*tokens), ary_tokens_fingerprint(next),
			      ARY_SHA256_BYTES) == 0;

	ary_tokens_replace(*tokens, next);
	ary_tokens_destroy(*tokens);
	*tokens = next;
	return is_same;
}

TEST(token_reload_revokes_a_jwt_only_if_its_rules_or_signing_key_change)
{
	static const struct {
		const char *text, *jwks;
		bool stays, has_same_fingerprint;
	} rows[] = {
		{"# a comment\n" TEAMS USERS JWT_ISSUER_LINE, " " JWT_SECRET_SET, true, true},
		{LINES, "{\"keys\":[{\"use\":\"enc\"}," JWT_SECRET_JWK "]}", true, true},
		{LINES, "{\"keys\":[" OTHER_JWK "," JWT_SECRET_JWK "]}", true, false},
		{LINES, "{\"keys\":[" JWT_SECRET_JWK "," JWT_SECRET_JWK "]}", true, false},
		{LINES "web read " DIGEST "\n", JWT_SECRET_SET, true, false},
		{"issuer two a b f\ntwo read jwt a\n" LINES, JWT_SECRET_SET, true, false},
		{LINES, "{\"keys\":[" OTHER_JWK "]}", false, false},
		{LINES, "{\"keys\":[]}", false, false},
		{JWT_ISSUER_LINE USERS, JWT_SECRET_SET, false, false},
		{JWT_ISSUER_LINE USERS "app read jwt teams/{roles}/\n", JWT_SECRET_SET, false,
		 false},
		{JWT_ISSUER_LINE TEAMS "app write jwt users/{sub}/ keys=1\n", JWT_SECRET_SET, false,
		 false},
		{LINES "anyone read - public/\n", JWT_SECRET_SET, false, false},
		{"issuer app " JWT_ISSUER " other f\n" USERS TEAMS, JWT_SECRET_SET, false, false},
		{"issuer new " JWT_ISSUER " " JWT_AUDIENCE " f\nnew write jwt users/{sub}/\n"
		 "new read jwt teams/{groups}/\n",
		 JWT_SECRET_SET, false, true},
		{"", "", false, false},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_tokens *tokens = parse(LINES, JWT_SECRET_SET);
		struct ary_grant *grant = admit(tokens, jwt_for("ann"));

		if (reload(&tokens, rows[i].text, rows[i].jwks) != rows[i].has_same_fingerprint ||
		    ary_grant_is_revoked(grant) == rows[i].stays)
			fail_msg("row %zu", i);
		/* What has ended stays so, and what has stayed can still be ended. */
		(void)reload(&tokens, LINES, JWT_SECRET_SET);
		assert_int_equal(ary_grant_is_revoked(grant), !rows[i].stays);
		(void)reload(&tokens, LINES, "{\"keys\":[]}");
		assert_true(ary_grant_is_revoked(grant));
		ary_tokens_destroy(tokens);
		ary_grant_unref(grant);
	}
}

TEST(parsing_and_verification_report_out_of_memory)
{
	char *token = jwt_with(ANN ",\"groups\":[\"a\",\"b\"]");
	bool has_failed = true;

	for (unsigned long n = 1; has_failed; n++) {
		struct ary_tokens *tokens = NULL;
		struct ary_grant *grant = NULL;
		struct ary_error err;
		enum ary_status status;

		ary_alloc_fail_at(n, 0);
		status = jwt_parse_tokens(LINES, JWT_SECRET_SET, &tokens, &err);
		if (status == ARY_OK)
			status = verify(tokens, token, &grant, &err);
		has_failed = ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		assert_int_equal(status, has_failed ? ARY_NO_MEMORY : ARY_OK);
		ary_grant_unref(grant);
		ary_tokens_destroy(tokens);
	}
	free(token);
}

#else

TEST(issuers_are_refused_without_libjose)
{
	struct ary_tokens *tokens;
	struct ary_error err;

	assert_int_equal(jwt_parse_tokens(JWT_ISSUER_LINE, JWT_SECRET_SET, &tokens, &err),
			 ARY_INVALID);
	assert_non_null(strstr(err.text, "without libjose"));
}

#endif
