/* SPDX-License-Identifier: MIT */
/* Promise: a request that names another store is refused before its body is read, and only a caller
 * with permission learns which store this is. */
/* Tier: tsan_soak */
#include "api/proxy/identity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/auth/tokens.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

static void read_id(struct api_fixture *fixture, char out[32])
{
	struct api_request request;

	api_request_init(&request, "GET", "/places");
	assert_int_equal(api_request_send(fixture, &request), 200);
	snprintf(out, 32, "%s", api_request_field(&request, "Aryavarth-Store"));
	api_request_release(&request);
}

static bool says(const struct api_request *request, const char *text)
{
	struct ary_bytes body = request->call.response.body;

	return memmem(body.data, body.size, text, strlen(text)) != NULL;
}

/* Returns the status of GET /stats with these headers. NULL: without that header. */
static unsigned ask(struct api_fixture *fixture, const char *store, const char *store_passes,
		    const char *passes)
{
	struct api_request request;
	unsigned status;

	api_request_init(&request, "GET", "/stats");
	api_request_header(&request, "Aryavarth-Store", store);
	if (store_passes != NULL)
		api_request_header(&request, "Aryavarth-Store-Passes", store_passes);
	if (passes != NULL)
		api_request_header(&request, "Aryavarth-Passes", passes);
	status = api_request_send(fixture, &request);
	api_request_release(&request);
	return status;
}

TEST(wrong_store_id_gets_503_on_every_store_route)
{
	static const char *const rows[][2] = {
		{"PUT", "/keys/a"},   {"GET", "/keys/a"},   {"DELETE", "/keys?prefix=a"},
		{"GET", "/keys"},     {"POST", "/changes"}, {"GET", "/changes"},
		{"GET", "/places"},   {"PUT", "/places"},   {"GET", "/stats"},
		{"POST", "/compact"},
	};
	struct api_request request;
	char id[32];

	read_id(*state, id);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		api_request_init(&request, rows[i][0], rows[i][1]);
		api_request_header(&request, "Aryavarth-Store", "77");
		api_request_header(&request, "Accept", "text/event-stream, */*");
		assert_int_equal(api_request_send(*state, &request), 503);
		assert_true(request.refused);
		api_request_expect_problem(&request, "place-unknown");
		assert_string_equal(api_request_field(&request, ARY_IDENTITY_MISMATCH), "77");
		assert_true(says(&request, id) && says(&request, "not shard 77"));
		api_request_release(&request);
	}
	assert_int_equal(api_send(*state, "GET", "/keys/a"), 404);
	assert_int_equal(ask(*state, id, NULL, NULL), 200);
}

TEST(livez_and_options_ignore_a_wrong_store_id_header)
{
	static const char *const rows[][2] = {{"GET", "/livez"}, {"OPTIONS", "/keys/a"}};
	struct api_request request;

	for (size_t i = 0; i < 2; i++) {
		api_request_init(&request, rows[i][0], rows[i][1]);
		api_request_header(&request, "Aryavarth-Store", "77");
		assert_in_range(api_request_send(*state, &request), 200, 204);
		api_request_release(&request);
	}
}

TEST(store_id_header_meant_for_an_earlier_proxy_hop_is_ignored)
{
	/* A store without a placement map refuses every proxied request. */
	assert_int_equal(api_put(*state, "/places",
				 "{\"a\":{\"state\":\"here\",\"to\":\"http://b\"}}"),
			 204);
	assert_int_equal(ask(*state, "77", "1", "1"), 503);
	assert_int_equal(ask(*state, "77", "0", NULL), 503);
	assert_int_equal(ask(*state, "77", "0", "1"), 200);
	assert_int_equal(ask(*state, "77", "1", NULL), 200);
}

TEST(malformed_store_id_header_gets_400)
{
	static const char *const rows[] = {"", "0", "x", "-1", "1, 2", "18446744073709551616"};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		assert_int_equal(ask(*state, rows[i], NULL, NULL), 400);
	assert_int_equal(ask(*state, "77", "x", NULL), 400);
}

TEST(unauthorized_caller_does_not_learn_the_store_id)
{
	struct api_fixture *fixture = *state;
	struct api_request request;
	struct ary_tokens *tokens;
	char id[32];

	read_id(fixture, id);
	assert_int_equal(ary_tokens_parse(ary_bytes_of("anyone read - a/\n"), &tokens, NULL),
			 ARY_OK);
	ary_api_set_tokens(fixture->api, tokens);
	api_request_init(&request, "GET", "/keys/b");
	api_request_header(&request, "Aryavarth-Store", "77");
	assert_int_equal(api_request_send(fixture, &request), 401);
	assert_string_equal(api_request_field(&request, ARY_IDENTITY_MISMATCH), "77");
	assert_false(says(&request, id));
	api_request_release(&request);
	assert_int_equal(ask(fixture, "x", NULL, NULL), 401);
}
