/* SPDX-License-Identifier: MIT */
/* Promise: each request gets one line, which no request can break, and which holds no parameter
 * that the API does not know. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>

#include "api/admin/access_log.h"
#include "api/auth/tokens.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

/* Fails unless METHOD of TARGET gets a line with WANTED after `event=request `. ID: as sent, or
 * NULL. */
static void expect(struct api_fixture *fixture, const char *method, const char *target,
		   const char *id, const char *wanted)
{
	struct ary_access_log log = {0};
	struct ary_outcome outcome = {.status = 200,
				      .bytes = 5,
				      .duration_ns = 1234567,
				      .client = "192.0.2.7"};
	struct api_request request;
	char line[ARY_ACCESS_LOG_BYTES];

	api_request_init(&request, method, target);
	if (id != NULL)
		api_request_header(&request, "X-Request-Id", id);
	outcome.status = api_request_send(fixture, &request);
	ary_access_log_add(&log, &request.call, &outcome);
	snprintf(line, sizeof(line),
		 "level=info event=request %s bytes=5 ms=1.234 "
		 "client=192.0.2.7\n",
		 wanted);
	log.text[log.size] = '\0';
	assert_string_equal(log.text, line);
	api_request_release(&request);
}

TEST(line_has_the_id_method_target_and_status)
{
	assert_int_equal(api_put(*state, "/keys/a", "value"), 201);
	expect(*state, "GET", "/keys/a", NULL,
	       "id=- who=- method=GET target=\"/keys/a\" status=200");
	expect(*state, "GET", "/keys/a", "the-one",
	       "id=the-one who=- method=GET target=\"/keys/a\" status=200");
	expect(*state, "DELETE", "/keys?prefix=a%2F&confirm", "x",
	       "id=x who=- method=DELETE target=\"/keys?prefix=a%2F&confirm\" status=200");
	expect(*state, "GET", "http://h/keys/a?", "x",
	       "id=x who=- method=GET target=\"/keys/a\" status=200");
}

TEST(unknown_parameters_methods_and_url_passwords_are_not_logged)
{
	expect(*state, "GET", "/keys?prefix=a&token=secret", "x",
	       "id=x who=- method=GET target=\"/keys?prefix=a\" status=400");
	expect(*state, "GET", "/keys?_=secret&limit=1", "x",
	       "id=x who=- method=GET target=\"/keys?limit=1\" status=200");
	expect(*state, "GET", "http://user:secret@h/keys/a", "x",
	       "id=x who=- method=GET target=\"\" status=400");
	expect(*state, "secret", "/stats", "x",
	       "id=x who=- method=other target=\"/stats\" status=501");
}

TEST(quotes_backslashes_and_non_ascii_in_a_target_are_logged_escaped)
{
	expect(*state, "GET", "/keys/\"\\\xc3\xa4", "x",
	       "id=x who=- method=GET target=\"/keys/\\x22\\x5c\\xc3\\xa4\" status=404");
}

TEST(log_line_has_the_name_of_the_callers_token)
{
	const struct ary_outcome outcome = {.status = 200, .bytes = ARY_BODY_SIZE_UNKNOWN};
	struct ary_access_log log = {0};
	struct ary_grant grant = {.refs = 2};
	struct api_request request;

	api_request_init(&request, "GET", "/stats");
	assert_int_equal(api_request_send(*state, &request), 200);
	assert_true(ary_buf_append(&grant.name, ary_bytes_of("web")));
	request.call.grant = &grant;
	ary_access_log_add(&log, &request.call, &outcome);
	log.text[log.size] = '\0';
	assert_string_equal(log.text, "level=info event=request id=- who=web method=GET "
				      "target=\"/stats\" status=200 ms=0.000 client=-\n");
	api_request_release(&request);
	ary_buf_release(&grant.name);
}

/* However long the targets are, the lines fit, and a full log is written before the next line. */
TEST(long_target_is_truncated_to_keep_the_log_line_within_1024_bytes)
{
	const struct ary_outcome outcome = {.status = 200,
					    .bytes = UINT64_MAX - 1,
					    .duration_ns = UINT64_MAX,
					    .client = "1111:2222:3333:4444:5555:6666:7777:8888"};
	struct ary_access_log log = {0};
	struct api_request request;
	char target[API_TARGET_BYTES_MAX * 4];
	char id[129];
	size_t before = 0;
	size_t flushes = 0;

	memset(target, '"', sizeof(target) - 1);
	memcpy(target, "/keys/", 6);
	target[sizeof(target) - 1] = '\0';
	memset(id, 'i', sizeof(id) - 1);
	id[sizeof(id) - 1] = '\0';
	api_request_init(&request, "GET", target);
	api_request_header(&request, "X-Request-Id", id);
	assert_int_equal(api_request_send(*state, &request), 414);
	for (int i = 0; i < 20; i++) {
		ary_access_log_add(&log, &request.call, &outcome);
		assert_true(log.size <= sizeof(log.text));
		assert_int_equal(log.text[log.size - 1], '\n');
		assert_in_range(log.size > before ? log.size - before : log.size, 600, 1024);
		flushes += log.size <= before;
		before = log.size;
	}
	assert_in_range(flushes, 3, 10);
	ary_access_log_flush(&log);
	assert_int_equal(log.size, 0);
	api_request_release(&request);
}
