/* SPDX-License-Identifier: MIT */
/* Promise: requests with a JWT are authenticated like those with a token of the file. The cache
 * keeps verified tokens across reloads and floods of forged ones, and never admits a token whose
 * grant has ended. Threads may verify while keys are rotated. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>

#include "api/auth/authorize.h"
#include "base/base64.h"
#include "lib/http/api_rows.h"
#include "lib/jwt.h"
#include "lib/settings.h"
#include "lib/test.h"

#if !defined(HAVE_JOSE)
SKIP_FILE("built without libjose");
#endif

#define LINES JWT_ISSUER_LINE "app write jwt users/{sub}/\n"
#define AUTH "Authorization"

enum { FIELD_BYTES = 600, THREADS = 3 };

static void set_tokens(struct api_fixture *fixture, const char *text, const char *jwks)
{
	struct ary_tokens *tokens;

	assert_int_equal(jwt_parse_tokens(text, jwks, &tokens, NULL), ARY_OK);
	ary_api_set_tokens(fixture->api, tokens);
}

static int setup(void **state)
{
	(void)api_fixture_setup_without_syncs(state);
	set_tokens(*state, LINES, JWT_SECRET_SET);
	return 0;
}

EACH(setup, api_fixture_teardown);

/* Writes the value of Authorization for TOKEN (taken) to OUT, and returns OUT. */
static const char *bearer(char *token, char out[FIELD_BYTES])
{
	snprintf(out, FIELD_BYTES, "Bearer %s", token);
	free(token);
	return out;
}

TEST(whoami_shows_the_user_of_a_jwt_sent_as_bearer_or_basic_auth)
{
	static const char shown[] = "{\"name\":\"app.a~2Eb\",\"sub\":\"a~2Eb\",\"expires\":\"2100-"
				    "01-01T00:00:00.000Z\",\"stats\":[\"users/a~2Eb/\"]";
	char field[FIELD_BYTES], basic[FIELD_BYTES] = "Basic ";

	(void)bearer(jwt_for("a.b"), field);
	API_EXPECT(*state, {"GET", "/whoami", 200, shown, AUTH, field},
		   {"GET", "/keys/users/a~2Eb/x", 404, NULL, AUTH, field},
		   {"GET", "/keys/users/a.b/x", 403, NULL, AUTH, field},
		   {"GET", "/whoami", 200, "{\"name\":null,\"stats\"", API_PLAIN},
		   {"GET", "/whoami", 401, "does not know the token", AUTH, "Bearer a.b"},
		   {"GET", "/whoami", 401, "does not know the token", AUTH, "Bearer a.b.c.d.e"},
		   {"GET", "/whoami", 401, "has no header", AUTH, "Bearer .."});
	field[strlen("Bearer")] = ':';
	ary_base64_encode(ary_bytes_of(field), (uint8_t *)basic + strlen(basic));
	API_EXPECT(*state, {"GET", "/whoami", 200, shown, AUTH, basic});
}

TEST(jwt_listed_in_the_token_file_authenticates_as_a_static_token)
{
	char field[FIELD_BYTES];
	uint8_t digest[ARY_SHA256_BYTES];
	struct ary_buf text = {0};

	ary_sha256(ary_bytes_skip(ary_bytes_of(bearer(jwt_for("ann"), field)), strlen("Bearer ")),
		   digest);
	API_EXPECT(*state, {"GET", "/whoami", 200, "\"app.ann\"", AUTH, field});
	assert_true(
		ary_tokens_append_line(&text, &(struct ary_new_line){ary_bytes_of("issuer"),
								     ARY_PERMISSION_READ, digest,
								     ary_bytes_of(""), 0}) &&
		ary_buf_printf(&text, "%s", LINES) && ary_buf_append_nul(&text));
	set_tokens(*state, (const char *)text.data, JWT_SECRET_SET);
	API_EXPECT(*state, {"GET", "/whoami", 200, "{\"name\":\"issuer\",\"stats\"", AUTH, field});
	set_tokens(*state, "", "");
	API_EXPECT(*state, {"GET", "/whoami", 401, "does not know the token", AUTH, field});
	ary_buf_release(&text);
}

TEST(cached_jwt_loses_access_after_a_rule_change_key_removal_or_expiry)
{
	struct api_fixture *fixture = *state;
	char field[FIELD_BYTES];
	struct api_request request;

	(void)bearer(jwt_for("ann"), field);
	API_EXPECT(fixture, {"GET", "/keys/users/ann/x", 404, NULL, AUTH, field});
	set_tokens(fixture, JWT_ISSUER_LINE "app read jwt news/\n", JWT_SECRET_SET);
	API_EXPECT(fixture, {"GET", "/keys/users/ann/x", 403, NULL, AUTH, field});
	set_tokens(fixture, LINES, "{\"keys\":[]}");
	API_EXPECT(fixture, {"GET", "/keys/users/ann/x", 401, "no key", AUTH, field});
	set_tokens(fixture, LINES, JWT_SECRET_SET);
	API_EXPECT(fixture, {"GET", "/keys/users/ann/x", 404, NULL, AUTH, field});
	fault_env_set_wall_ms(fixture->faults, UINT64_C(4102444800000));
	api_request_init(&request, "GET", "/keys/users/ann/x");
	api_request_header(&request, AUTH, field);
	assert_int_equal(api_request_send(fixture, &request), 401);
	api_request_expect_problem(&request, "token-required");
	assert_string_equal(api_request_field(&request, "WWW-Authenticate"),
			    "Bearer error=\"invalid_token\"");
	api_request_release(&request);
}

/* Returns a reference to the grant for the Authorization FIELD, or NULL if it is refused. */
static struct ary_grant *authenticate(struct api_fixture *fixture, const char *field)
{
	struct ary_grant *grant = NULL;
	struct api_request request;

	api_request_init(&request, "GET", "/whoami");
	api_request_header(&request, AUTH, field);
	request.call.request.fields = request.fields;
	request.call.request.field_count = request.field_count;
	if (ary_api_admit(fixture->api, &request.call) == ARY_STEP_GO_ON)
		grant = ary_grant_ref(request.call.grant);
	api_request_release(&request);
	return grant;
}

TEST(cached_jwt_survives_forged_tokens_and_a_reload_without_changes)
{
	char good[FIELD_BYTES], field[FIELD_BYTES];
	struct ary_grant *first = authenticate(*state, bearer(jwt_for("ann"), good)), *again;

	for (unsigned i = 0; i < 1000; i++) {
		char claims[FIELD_BYTES];

		snprintf(claims, sizeof(claims),
			 "{" JWT_FROM_APP "," JWT_FAR_EXP ",\"sub\":\"%u\"}", i);
		assert_null(authenticate(*state, bearer(jwt_sign(JWT_HS256, claims, "no"), field)));
	}
	for (size_t at = strlen("Bearer "); at < strlen(good); at++) {
		memcpy(field, good, sizeof(field));
		field[at] = good[at] == 'A' ? 'Q' : 'A';
		assert_null(authenticate(*state, field));
	}
	set_tokens(*state, "# a comment\n" LINES, JWT_SECRET_SET);
	again = authenticate(*state, good);
	assert_ptr_equal(again, first);
	assert_false(ary_grant_is_revoked(first));
	ary_grant_unref(first);
	ary_grant_unref(again);
}

struct race {
	struct api_fixture *fixture;
	char field[FIELD_BYTES]; /* with a token of the key that comes and goes */
	atomic_uint running;
	atomic_uint faults;
};

static void ask_often(void *context)
{
	struct race *race = context;

	for (unsigned i = 0; i < 300 / one_in(); i++) {
		char field[FIELD_BYTES], subject[16];
		struct ary_grant *grant;

		snprintf(subject, sizeof(subject), "%u", i / 2);
		grant = authenticate(race->fixture, bearer(jwt_for(subject), field));
		if (grant == NULL || ary_grant_is_revoked(grant) ||
		    !ary_bytes_equal(ary_bytes_skip(ary_grant_name(grant), strlen("app.")),
				     ary_bytes_of(subject)))
			race->faults++;
		ary_grant_unref(grant);
		ary_grant_unref(authenticate(race->fixture, race->field));
	}
	race->running--;
}

TEST(removed_signing_key_is_refused_at_once_despite_concurrent_verification)
{
	struct race race = {.fixture = *state, .running = THREADS};
	struct jwt_key *key = jwt_key_create(0);
	char *jwk = jwt_key_jwk(key, "");
	struct ary_thread threads[THREADS];
	char both[FIELD_BYTES];

	snprintf(both, sizeof(both), "{\"keys\":[%s," JWT_SECRET_JWK "]}", jwk);
	(void)bearer(jwt_key_sign(key, "{\"alg\":\"ES256\"}",
				  "{" JWT_FROM_APP "," JWT_FAR_EXP ",\"sub\":\"ann\"}"),
		     race.field);
	for (size_t i = 0; i < THREADS; i++)
		assert_int_equal(ary_thread_start(&threads[i], "user", ask_often, &race, NULL),
				 ARY_OK);
	while (race.running > 0) {
		set_tokens(*state, LINES, both);
		set_tokens(*state, LINES, JWT_SECRET_SET);
		race.faults += authenticate(*state, race.field) != NULL;
	}
	for (size_t i = 0; i < THREADS; i++)
		ary_thread_join(&threads[i]);
	assert_int_equal(race.faults, 0);
	free(jwk);
	jwt_key_destroy(key);
}
