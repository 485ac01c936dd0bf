/* SPDX-License-Identifier: MIT */
/* Promise: /metrics and /stats count accepted and refused JWTs by issuer and reason, and show the
 * state of each JWK set, to callers with `stats` alone. The counts outlast a reload, and /stats has
 * those of five minutes. A flood of one reason logs once a minute, and hides no other reason. */
/* Tier: tsan */
#include "api/auth/refusals.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "api/auth/authorize.h"
#include "api/auth/issuers.h"
#include "base/diag.h"
#include "lib/http/api_rows.h"
#include "lib/jwt.h"
#include "lib/test.h"

#if !defined(HAVE_JOSE)
SKIP_FILE("built without libjose");
#endif

#define LINES JWT_ISSUER_LINE "app write jwt users/{sub}/ keys=3\napp read jwt news/\n"
#define OPEN_LINES LINES "anyone stats -\n"
#define AUTH "Authorization"
#define APP ary_bytes_of("app")

enum { FIELD_BYTES = 600, MINUTE_MS = 60000, THREADS = 3, ROUNDS = 1000 };

static void set_tokens(struct api_fixture *fixture, const char *text, const char *jwks)
{
	struct ary_tokens *tokens;

	assert_int_equal(jwt_parse_tokens(text, jwks, &tokens, NULL), ARY_OK);
	ary_api_set_tokens(fixture->api, tokens);
}

static int setup(void **state)
{
	(void)api_fixture_setup_without_syncs(state);
	fault_env_hold_clock(((struct api_fixture *)*state)->faults, true);
	set_tokens(*state, OPEN_LINES, JWT_SECRET_SET);
	return 0;
}

EACH(setup, api_fixture_teardown);

static void pass_ms(struct api_fixture *fixture, uint64_t ms)
{
	fault_env_pass_time(fixture->faults, ms * 1000000);
}

/* Sends TOKEN (taken) COUNT times to TARGET. Each response must have STATUS and TEXT. */
static void send_token(struct api_fixture *fixture, char *token, unsigned count, struct api_row row)
{
	char field[FIELD_BYTES];

	snprintf(field, sizeof(field), "Bearer %s", token);
	free(token);
	row.header = AUTH;
	row.value = field;
	for (unsigned i = 0; i < count; i++)
		api_rows_expect(fixture, &row, 1);
}

static const struct api_row accepted = {"GET", "/whoami", 200, NULL, API_PLAIN};
static const struct api_row refused = {"GET", "/whoami", 401, NULL, API_PLAIN};

static char *forge(void)
{
	return jwt_sign(JWT_HS256, "{" JWT_FROM_APP "," JWT_FAR_EXP ",\"sub\":\"ann\"}", "guessed");
}

static void expect_text(struct api_fixture *fixture, const char *target, const char *text)
{
	API_EXPECT(fixture, {"GET", target, 200, text, API_PLAIN});
}

TEST(accepted_and_refused_jwts_are_counted_by_issuer_and_reason)
{
	send_token(*state, forge(), 1, refused);
	send_token(*state, jwt_for("ann"), 3, accepted);
	send_token(*state, forge(), 2, refused);
	send_token(*state, jwt_with("\"sub\":\"ann\",\"exp\":1"), 4, refused);
	send_token(*state, jwt_sign(JWT_HS256, "{\"iss\":\"other\"}", JWT_SECRET), 5, refused);
	API_EXPECT(*state, {"GET", "/whoami", 401, NULL, AUTH, "Bearer junk"});
	set_tokens(*state, OPEN_LINES "app read jwt more/\n", JWT_SECRET_SET);
	expect_text(*state, "/metrics", "\naryavarth_jwt_accepted_total{issuer=\"app\"} 3\n");
	expect_text(*state, "/metrics", "_refusals_total{issuer=\"app\",reason=\"signature\"} 3\n");
	expect_text(*state, "/metrics", "_refusals_total{issuer=\"app\",reason=\"type\"} 0\n");
	expect_text(*state, "/metrics", "_refusals_total{issuer=\"\",reason=\"issuer\"} 5\n");
	expect_text(*state, "/stats",
		    "\"requests\":{\"accepted\":3,\"refused\":{\"signature\":3,\"expired\":4},"
		    "\"suspect\":3,\"suspect_in_a_row\":2}");
	expect_text(*state, "/stats",
		    "\"unmatched\":{\"accepted\":3,\"refused\":{\"opaque\":1,\"issuer\":5},"
		    "\"suspect\":5,\"suspect_in_a_row\":5}");
}

TEST(jwt_recheck_passes_still_narrowed_by_the_request_header_and_counts_as_accepted_once)
{
	struct api_fixture *fixture = *state;
	struct api_request request;
	char field[FIELD_BYTES], *token = jwt_for("ann");

	snprintf(field, sizeof(field), "Bearer %s", token);
	free(token);
	api_request_init(&request, "GET", "/keys?prefix=news/");
	api_request_header(&request, AUTH, field);
	api_request_header(&request, "Aryavarth-Permissions", "read=news/");
	assert_int_equal(api_request_send(fixture, &request), 200);
	set_tokens(fixture, OPEN_LINES "app read jwt more/\n", JWT_SECRET_SET);
	assert_true(ary_grant_is_revoked(request.call.grant));
	assert_int_equal(ary_access_recheck(fixture->api, &request.call), ARY_STEP_GO_ON);
	assert_true(ary_access_has(&request.call, ARY_PERMISSION_READ, ary_bytes_of("news/")));
	assert_false(ary_access_has(&request.call, ARY_PERMISSION_READ, ary_bytes_of("more/")));
	api_request_release(&request);
	assert_int_equal(ary_refusals_summarize(fixture->api, APP).total.accepted, 1);
}

TEST(jwt_refusals_leave_stats_after_five_minutes_but_stay_in_metrics)
{
	send_token(*state, forge(), 2, refused);
	pass_ms(*state, 4 * MINUTE_MS + MINUTE_MS / 2);
	expect_text(*state, "/stats", "{\"signature\":2},\"suspect\":2,\"suspect_in_a_row\":2}");
	pass_ms(*state, MINUTE_MS / 2);
	expect_text(*state, "/stats", "\"suspect\":0,\"suspect_in_a_row\":0},\"quotas\"");
	send_token(*state, forge(), 1, refused);
	expect_text(*state, "/stats", "{\"signature\":1},\"suspect\":1,\"suspect_in_a_row\":1}");
	expect_text(*state, "/metrics", "{issuer=\"app\",reason=\"signature\"} 3\n");
}

TEST(stats_and_metrics_show_the_jwks_key_count_of_an_issuer_and_stats_its_quotas)
{
	expect_text(*state, "/metrics", "\naryavarth_jwks_keys{issuer=\"app\"} 1\n");
	expect_text(*state, "/metrics", "\naryavarth_jwks_age_seconds{issuer=\"app\"} ");
	expect_text(*state, "/stats", "{\"name\":\"app\",\"jwks\":\"app.jwks\",\"keys\":1,");
	expect_text(
		*state, "/stats",
		"\"quotas\":[{\"prefix\":\"users/{sub}/\",\"keys\":3,\"value_bytes\":1048576}]");
	set_tokens(*state, OPEN_LINES, "{\"keys\":[]}");
	expect_text(*state, "/metrics", "\naryavarth_jwks_keys{issuer=\"app\"} 0\n");
}

TEST(whoami_shows_a_jwt_user_its_own_quota_and_stats_gets_403)
{
	set_tokens(*state, LINES "anyone write - {open}/\n", JWT_SECRET_SET);
	send_token(
		*state, jwt_for("a.b"), 1,
		(struct api_row){"GET", "/whoami", 200,
				 "{\"prefix\":\"users/a~2Eb/\",\"keys\":3,\"value_bytes\":1048576}",
				 API_PLAIN});
	send_token(*state, jwt_for("ann"), 1,
		   (struct api_row){"GET", "/whoami", 200, "{\"prefix\":\"%7Bopen%7D/\"}",
				    API_PLAIN});
	send_token(*state, jwt_for("ann"), 1,
		   (struct api_row){"GET", "/stats", 403, NULL, API_PLAIN});
	expect_text(*state, "/whoami", "\"admin\":[]}");
}

TEST(counters_of_a_new_issuer_evict_the_least_recently_used)
{
	struct api_fixture *fixture = *state;
	char name[ARY_ISSUER_NAME_BYTES_MAX + 1];

	ary_refusals_note_accepted(fixture->api, APP);
	for (unsigned i = 1; i <= ARY_ISSUERS_MAX; i++) {
		if (i == ARY_ISSUERS_MAX)
			ary_refusals_note_accepted(fixture->api, APP);
		snprintf(name, sizeof(name), "%0*u", ARY_ISSUER_NAME_BYTES_MAX, i);
		ary_refusals_note_accepted(fixture->api, ary_bytes_of(name));
	}
	assert_int_equal(ary_refusals_summarize(fixture->api, APP).total.accepted, 2);
	for (unsigned i = ARY_ISSUERS_MAX; i > 0; i--) {
		snprintf(name, sizeof(name), "%0*u", ARY_ISSUER_NAME_BYTES_MAX, i);
		assert_int_equal(
			ary_refusals_summarize(fixture->api, ary_bytes_of(name)).total.accepted,
			i > 1);
	}
}

static void accept_many(void *api)
{
	for (unsigned i = 0; i < ROUNDS; i++)
		ary_refusals_note_accepted(api, APP);
}

TEST(concurrent_threads_lose_no_accepted_jwt_count_of_a_new_issuer)
{
	struct api_fixture *fixture = *state;
	struct ary_thread threads[THREADS];

	for (size_t i = 0; i < THREADS; i++)
		assert_int_equal(ary_thread_start(&threads[i], "accept", accept_many, fixture->api,
						  NULL),
				 ARY_OK);
	for (size_t i = 0; i < THREADS; i++)
		ary_thread_join(&threads[i]);
	const struct ary_refusals_summary summary = ary_refusals_summarize(fixture->api, APP);

	assert_int_equal(summary.total.accepted, THREADS * ROUNDS);
	assert_int_equal(summary.recent.accepted, THREADS * ROUNDS);
}

static void flood(void *api)
{
	for (unsigned i = 0; i < ROUNDS; i++)
		ary_refusals_note(api, ARY_JWT_SIGNATURE, APP, "wrong");
}

TEST(jwt_refusals_log_once_a_minute_per_issuer_and_reason_with_a_skip_count)
{
	struct api_fixture *fixture = *state;
	struct ary_thread threads[THREADS];
	char text[1000] = "";
	int saved = dup(STDERR_FILENO);
	FILE *file = tmpfile();

	assert_non_null(file);
	assert_int_equal(dup2(fileno(file), STDERR_FILENO), STDERR_FILENO);
	ary_diag_set_level(ARY_DIAG_INFO);
	for (size_t i = 0; i < THREADS; i++)
		assert_int_equal(ary_thread_start(&threads[i], "flood", flood, fixture->api, NULL),
				 ARY_OK);
	for (size_t i = 0; i < THREADS; i++)
		ary_thread_join(&threads[i]);
	ary_refusals_note(fixture->api, ARY_JWT_EXPIRED, APP, "a\"\nb");
	ary_refusals_note(fixture->api, ARY_JWT_SIGNATURE, ary_bytes_of("other"), "wrong");
	ary_refusals_note(fixture->api, ARY_JWT_OPAQUE, ary_bytes_of(""), "junk");
	pass_ms(fixture, MINUTE_MS - 1);
	ary_refusals_note(fixture->api, ARY_JWT_SIGNATURE, APP, "early");
	pass_ms(fixture, 1);
	ary_refusals_note(fixture->api, ARY_JWT_SIGNATURE, APP, "due");
	ary_diag_set_level(ARY_DIAG_ERROR);
	assert_int_equal(dup2(saved, STDERR_FILENO), STDERR_FILENO);
	close(saved);
	assert_true(pread(fileno(file), text, sizeof(text) - 1, 0) > 0);
	fclose(file);
	assert_string_equal(
		text,
		"level=warn event=jwt_refused reason=signature issuer=app omitted=0 "
		"detail=\"wrong\"\n"
		"level=info event=jwt_refused reason=expired issuer=app omitted=0 "
		"detail=\"a\\x22\\x0ab\"\n"
		"level=warn event=jwt_refused reason=signature issuer=other omitted=0 "
		"detail=\"wrong\"\n"
		"level=info event=jwt_refused reason=opaque issuer=- omitted=0 detail=\"junk\"\n"
		"level=warn event=jwt_refused reason=signature issuer=app omitted=3000 "
		"detail=\"due\"\n");
}
