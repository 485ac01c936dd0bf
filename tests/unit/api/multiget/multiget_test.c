/* SPDX-License-Identifier: MIT */
/* Promise: GET /keys?key= answers as a list does, with the named keys in their order. So does
 * POST /multiget. Both need the permission `get` for each key, also if that changes during a cold
 * read, and do not answer for keys that have moved away meanwhile. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/api_rows.h"
#include "lib/test.h"

static int setup(void **state)
{
	int result = api_fixture_setup(state);

	assert_int_equal(api_put(*state, "/keys/p/a", "1"), 201);
	assert_int_equal(api_put(*state, "/keys/p/b%20c", "22"), 201);
	assert_int_equal(api_put(*state, "/keys/%FB%FF", "333"), 201);
	return result;
}

EACH(setup, api_fixture_teardown);

#define TEXT "Accept", "text/plain"
#define KEY_40 "0123456789012345678901234567890123456789"

TEST(multi_get_returns_the_existing_keys_in_the_format_of_a_list)
{
	API_EXPECT(*state,
		   {"GET", "/keys?key=p/b+c&key=none&key=p/a&key=p%2Fb%20c&include=value", 200,
		    "{\"keys\":[{\"key\":\"p/b c\",\"seq\":3,\"size\":2,\"value\":\"22\"},"
		    "{\"key\":\"p/a\",\"seq\":2,\"size\":1,\"value\":\"1\"}],"
		    "\"prefixes\":[],\"next\":null}\n",
		    API_PLAIN},
		   {"GET", "/keys/?key=p/a", 200, "[{\"key\":\"p/a\",\"seq\":2,\"size\":1}]",
		    API_PLAIN},
		   {"GET", "/keys?key=p/a&include=meta", 200, "\"modified\":", API_PLAIN},
		   {"GET", "/keys?key=none", 200, "{\"keys\":[],\"prefixes\":[],\"next\":null}",
		    API_PLAIN},
		   {"GET", "/keys?key=p/a", 200, "\"size\":1}\n{\"next\":null}\n", "Accept",
		    "application/x-ndjson"},
		   {"GET", "/keys?key_b64=-_8&key=p/a&key_b64=cC9h", 200, "%FB%FF\np/a\n", TEXT},
		   {"GET", "/keys?key_b64=+/8=", 200, "\"key_b64\":\"+/8=\"", API_PLAIN},
		   {"GET", "/keys?key_b64=%2B%2F8%3D&consistency=stale", 200, "%FB%FF\n", TEXT},
		   {"GET", "/keys?key=" KEY_40, 200, NULL, API_PLAIN},
		   {"HEAD", "/keys?key=p/a", 200, NULL, API_PLAIN},
		   {"OPTIONS", "/keys?key=a&key=b&key_b64=YQ&include=value", 204, NULL, API_PLAIN});
}

TEST(multi_get_refuses_invalid_keys_and_list_parameters)
{
	static const char *const of_lists[] = {"prefix=p", "start=a", "after=a",
					       "end=z",	   "count",   "delimiter=/",
					       "limit=1",  "next=x",  "reverse"};
	char target[64];

	for (size_t i = 0; i < sizeof(of_lists) / sizeof(of_lists[0]); i++) {
		(void)snprintf(target, sizeof(target), "/keys?%s&key%s=YQ", of_lists[i],
			       i % 2 == 0 ? "" : "_b64");
		API_EXPECT(*state, {"GET", target, 400, "cannot be combined with key", API_PLAIN});
	}
	API_EXPECT(*state, {"GET", "/keys?key=a&key=", 400, "key number 2 is empty", API_PLAIN},
		   {"GET", "/keys?limit=1&key=a&start=a&count", 400, "start is for", API_PLAIN},
		   {"GET", "/keys?key=a&include=by", 400, "include must be", API_PLAIN},
		   {"GET", "/keys?key=a&include=bytes", 400, "include must be", API_PLAIN},
		   {"GET", "/keys?key", 400, "key number 1 is empty", API_PLAIN},
		   {"GET", "/keys?key=%4", 400, "bad-percent-encoding", API_PLAIN},
		   {"GET", "/keys?key_b64=a", 400, "not valid base64", API_PLAIN},
		   {"GET", "/keys?key=a&key=x" KEY_40, 414, "key number 2 has 41 bytes", API_PLAIN},
		   {"GET", "/keys?key=a&include=all", 400, "include must be", API_PLAIN},
		   {"GET", "/keys?key=a&include=meta&include=value", 400, "repeated", API_PLAIN},
		   {"GET", "/keys?key=a&consistency=some", 400, "consistency must be", API_PLAIN},
		   {"GET", "/keys?key=a&at=1", 400, "unknown-parameter", API_PLAIN},
		   {"DELETE", "/keys?key=p/a", 400, "unknown-parameter", API_PLAIN});
}

TEST(multi_get_needs_the_get_permission_for_every_key)
{
	api_rows_allow(*state, "get", "p/");
	API_EXPECT(*state,
		   {"GET", "/keys?key=p/a&key=p/none&include=value", 200, "\"1\"", API_TOKEN},
		   {"GET", "/keys?prefix=p/", 403, NULL, API_TOKEN},
		   {"GET", "/keys?key=p/a&key=none", 403, "only below other prefixes", API_TOKEN},
		   {"GET", "/keys?key=p/a&key_b64=-_8", 403, NULL, API_TOKEN},
		   {"GET", "/keys?key_b64=cC9h", 200, "p/a", API_TOKEN},
		   {"GET", "/keys?key=p/a&key=%", 400, NULL, API_TOKEN},
		   {"GET", "/keys?key=p/a", 401, NULL, API_PLAIN},
		   {"GET", "/keys?key=%", 401, NULL, API_PLAIN});
	api_rows_allow(*state, "write", "arya");
	API_EXPECT(*state, {"GET", "/keys?key=aryavarth:places", 403, NULL, API_TOKEN});
	api_rows_allow(*state, "stats", "");
	API_EXPECT(*state, {"GET", "/keys?key=p/a", 403, "the permission get", API_TOKEN});
}

/* Sends a multi-get whose records are cold. MEANWHILE runs after the first snapshot. */
static void read_cold(struct api_fixture *fixture, void (*meanwhile)(void *fixture),
		      struct api_request *request)
{
	fault_env_set_cold(fixture->faults, true);
	api_request_init(request, "GET", "/keys?key=p/a&key=%FB%FF&include=value");
	api_request_header(request, API_TOKEN);
	request->before_launch = meanwhile;
	request->before_launch_context = fixture;
	(void)api_request_send(fixture, request);
}

static void narrow_token(void *fixture)
{
	api_rows_allow(fixture, "get", "p/");
}

TEST(multi_get_rechecks_permissions_after_waiting_for_the_disk)
{
	struct api_fixture *fixture = *state;
	struct api_request request;
	struct ary_stats stats;

	api_rows_allow(fixture, "get", "");
	read_cold(fixture, NULL, &request);
	assert_int_equal(request.call.response.status, 200);
	api_request_release(&request);
	ary_store_stats(fixture->store, &stats);
	assert_int_equal(stats.cold_reads, 1);
	assert_int_equal(stats.reads, 2);
	read_cold(fixture, narrow_token, &request);
	api_request_expect_problem(&request, "not-allowed");
	api_request_release(&request);
}

TEST(multi_get_with_a_read_error_gets_500_that_names_the_key)
{
	struct api_fixture *fixture = *state;

	fault_env_set_cold(fixture->faults, true);
	fault_env_fail(fixture->faults, (struct fault){.kind = FAULT_FILE_READ, .nth = 2});
	API_EXPECT(fixture, {"GET", "/keys?key=p/b+c&key=p/a", 500, "\"key\":\"p/a\"", API_PLAIN});
}

/* ---- POST /multiget ---- */

static void begin_post(struct api_request *request, const char *body)
{
	api_request_init(request, "POST", "/multiget?include=value");
	api_request_header(request, API_TOKEN);
	api_request_body(request, ary_bytes_of(body));
}

/* Sends REQUEST and releases it. The response must have STATUS, and TEXT in its body. */
static void expect_response(struct api_fixture *fixture, struct api_request *request,
			    unsigned status, const char *text)
{
	unsigned found = api_request_send(fixture, request);
	struct ary_bytes body = request->call.response.body;

	if (found != status || memmem(body.data, body.size, text, strlen(text)) == NULL)
		fail_msg("%u %.*s instead of %u %s", found, (int)body.size, body.data, status,
			 text);
	api_request_release(request);
}

static void expect_post(struct api_fixture *fixture, const char *body, unsigned status,
			const char *text)
{
	struct api_request request;

	begin_post(&request, body);
	expect_response(fixture, &request, status, text);
}

TEST(posted_keys_are_strings_or_objects_and_come_in_their_order)
{
	expect_post(*state,
		    "\xef\xbb\xbf [ {\"key\" : \"p\\/b\\u0020c\"},\r\n\"none\", \"p/a\" ]\n", 200,
		    "\"value\":\"22\"},{\"key\":\"p/a\",\"seq\":2,\"size\":1,\"value\":\"1\"}]");
	expect_post(*state, "[{\"key_b64\":\"+/8=\"},{\"key_b64\":\"-_8\"}]", 200, "\"333\"}]");
	expect_post(*state, "[]", 200, "{\"keys\":[],");
}

TEST(malformed_body_gets_400_that_names_the_cause)
{
	static const char *const rows[][2] = {
		{"", "send a JSON array"},
		{"key=a", "must be a JSON array"},
		{"{\"keys\":[\"a\"]}", "must be a JSON array"},
		{"[\"a\",]", "key number 2 must be a string"},
		{"[\"a\",7]", "key number 2 must be a string"},
		{"[{\"key\":\"a\",\"seq\":1}]", "only key or key_b64"},
		{"[{\"name\":\"a\"}]", "only key or key_b64"},
		{"[\"a\"", "must follow key number 1"},
		{"[\"a\"][]", "something follows"},
		{"[\"a\",\"\"]", "key number 2 is empty"},
		{"[\"\xff\"]", "send other bytes as"},
		{"[\"\\u0000\"]", "send other bytes as"},
		{"[{\"key_b64\":\"a\"}]", "not valid base64"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_post(*state, rows[i][0], 400, rows[i][1]);
	expect_post(*state, "[\"x" KEY_40 "\"]", 414, "key number 1 has 41 bytes");
	API_EXPECT(*state, {"POST", "/multiget?key=p/a", 400, "unknown-parameter", API_PLAIN},
		   {"PUT", "/multiget", 405, "allowed: POST, OPTIONS", API_PLAIN});
}

TEST(every_posted_key_needs_the_get_permission_also_after_a_cold_read)
{
	static const char both[] = "[\"p/a\",{\"key_b64\":\"-_8\"}]";
	struct api_fixture *fixture = *state;
	struct api_request request;

	api_rows_allow(fixture, "stats", "");
	expect_post(fixture, "[]", 403, "the permission get");
	api_rows_allow(fixture, "get", "p/");
	API_EXPECT(fixture, {"POST", "/multiget", 401, NULL, API_PLAIN});
	expect_post(fixture, "[\"p/a\",\"p/none\"]", 200, "\"value\":\"1\"");
	expect_post(fixture, both, 403, "only below other prefixes");

	api_rows_allow(fixture, "get", "");
	fault_env_set_cold(fixture->faults, true);
	expect_post(fixture, both, 200, "\"333\"");
	begin_post(&request, both);
	request.before_launch = narrow_token;
	request.before_launch_context = fixture;
	expect_response(fixture, &request, 403, "only below other prefixes");
}

TEST(post_from_a_foreign_origin_is_answered_like_a_get)
{
	struct api_request request;

	begin_post(&request, "[\"p/a\"]");
	api_request_header(&request, "Sec-Fetch-Site", "cross-site");
	expect_response(*state, &request, 200, "p/a");
}

/* ---- A move that ends during the read ---- */

static unsigned long take_step(struct api_fixture *fixture, const char *body)
{
	struct api_request request;
	unsigned long number;

	api_request_init(&request, "PUT", "/places");
	api_request_body(&request, ary_bytes_of(body));
	assert_int_equal(api_request_send(fixture, &request), 204);
	number = strtoul(api_request_field(&request, "ETag") + 1, NULL, 10);
	api_request_release(&request);
	return number;
}

static void move_at_read(void *context, enum fault_kind kind, const char *name)
{
	struct api_fixture *fixture = context;
	unsigned long move;
	char body[200];

	(void)name;
	if (kind != FAULT_FILE_READ)
		return;
	fault_env_set_hook(fixture->faults, NULL, NULL);
	move = take_step(fixture, "{\"p/\":{\"state\":\"here\",\"to\":\"http://b:1\"}}");
	(void)snprintf(body, sizeof(body),
		       "{\"p/\":{\"state\":\"away\",\"at\":\"http://b:1\",\"move\":%lu,"
		       "\"copied\":%lu}}",
		       move, move);
	(void)take_step(fixture, body);
}

TEST(multi_get_gets_409_if_a_key_moves_to_another_shard_during_the_read)
{
	struct api_fixture *fixture = *state;

	fault_env_set_hook(fixture->faults, move_at_read, fixture);
	API_EXPECT(fixture, {"GET", "/keys?key=%FB%FF&key=p/a", 409,
			     "owned by this shard, but key number 2 by http://b:1", API_PLAIN});
}

TEST(multi_get_succeeds_while_other_keys_move_to_another_shard)
{
	struct api_fixture *fixture = *state;

	fault_env_set_hook(fixture->faults, move_at_read, fixture);
	API_EXPECT(fixture, {"GET", "/keys?key=%FB%FF&include=value", 200, "\"value\":\"333\"}],",
			     API_PLAIN});
}
