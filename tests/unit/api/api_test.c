/* SPDX-License-Identifier: MIT */
/* Promise: every limit is exact, and is checked from the headers where possible. A draining server
 * still responds, and closes the connection. Out of memory gives 503, never a wrong response. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

enum { TEXT_BYTES = 4096 };

/* Writes PREFIX and then FILL up to SIZE bytes in all. */
static const char *filled(char out[TEXT_BYTES], const char *prefix, char fill, size_t size)
{
	assert_true(size < TEXT_BYTES);
	memset(out, fill, size);
	memcpy(out, prefix, strlen(prefix));
	out[size] = '\0';
	return out;
}

static void expect_refused(struct api_fixture *fixture, struct api_request *request,
			   unsigned status, const char *slug)
{
	assert_int_equal(api_request_send(fixture, request), status);
	assert_true(request->refused);
	api_request_expect_problem(request, slug);
	api_request_release(request);
}

TEST(url_at_the_length_limit_is_accepted_and_one_byte_more_gets_414)
{
	struct api_request request;
	char target[TEXT_BYTES];

	/* Empty parameters make a long target of a short path. */
	filled(target, "/livez?", '&', API_TARGET_BYTES_MAX);
	assert_int_equal(api_send(*state, "GET", target), 200);
	filled(target, "/livez?", '&', API_TARGET_BYTES_MAX + 1);
	api_request_init(&request, "GET", target);
	expect_refused(*state, &request, 414, "target-too-long");
}

TEST(key_length_limit_counts_percent_decoded_bytes)
{
	struct api_request request;
	char target[TEXT_BYTES] = "/keys/";

	for (size_t i = 0; i < API_KEY_BYTES_MAX; i++)
		strncat(target, "%FF", 4);
	assert_int_equal(api_put(*state, target, "v"), 201);
	assert_int_equal(api_send(*state, "GET", target), 200);
	strncat(target, "a", 2);
	api_request_init(&request, "GET", target);
	expect_refused(*state, &request, 414, "key-too-long");
	api_request_init(&request, "PUT", target);
	api_request_body(&request, ary_bytes_of("v"));
	expect_refused(*state, &request, 414, "key-too-long");
}

TEST(headers_at_the_size_limit_are_accepted_and_one_byte_more_gets_431)
{
	struct api_request request;
	char value[TEXT_BYTES];

	filled(value, "", 'v', API_HEADER_BYTES_MAX - 2);
	api_request_init(&request, "GET", "/livez");
	api_request_header(&request, "X", value);
	api_request_header(&request, "Y", "");
	assert_int_equal(api_request_send(*state, &request), 200);
	api_request_release(&request);
	api_request_init(&request, "GET", "/livez");
	api_request_header(&request, "X", value);
	api_request_header(&request, "Y", "v");
	expect_refused(*state, &request, 431, "headers-too-large");
}

TEST(put_with_a_content_length_one_byte_over_the_value_limit_gets_413)
{
	struct api_request request;
	char value[TEXT_BYTES];

	filled(value, "", 'v', API_VALUE_BYTES_MAX);
	assert_int_equal(api_put(*state, "/keys/k", value), 201);
	filled(value, "", 'v', API_VALUE_BYTES_MAX + 1);
	api_request_init(&request, "PUT", "/keys/k");
	api_request_body(&request, ary_bytes_of(value));
	expect_refused(*state, &request, 413, "value-too-large");
}

TEST(chunked_put_one_byte_over_the_value_limit_gets_413)
{
	char value[TEXT_BYTES];

	for (size_t over = 0; over < 2; over++) {
		struct api_request request;

		filled(value, "", 'v', API_VALUE_BYTES_MAX + over);
		api_request_init(&request, "PUT", "/keys/k");
		request.chunked = true;
		api_request_body(&request, ary_bytes_of(value));
		assert_int_equal(api_request_send(*state, &request), over == 0 ? 201 : 413);
		assert_false(request.refused);
		assert_int_equal(request.call.body_bytes_max, API_VALUE_BYTES_MAX);
		if (over > 0)
			api_request_expect_problem(&request, "value-too-large");
		api_request_release(&request);
	}
}

TEST(put_with_the_largest_content_length_gets_413)
{
	struct api_request request;

	api_request_init(&request, "PUT", "/keys/k");
	request.call.request.has_body = true;
	request.call.request.has_length = true;
	request.call.request.length = UINT64_MAX;
	expect_refused(*state, &request, 413, "value-too-large");
}

/* Requests that take no body, and their status without one where there is no key. */
static const struct {
	const char *method;
	const char *target;
	unsigned status;
} bodyless[] = {
	{"GET", "/keys/k", 404}, {"HEAD", "/keys/k", 404},  {"DELETE", "/keys/k", 404},
	{"GET", "/stats", 200},	 {"POST", "/compact", 200}, {"OPTIONS", "/keys/k", 204},
	{"OPTIONS", "*", 204},	 {"GET", "/livez", 200},    {"DELETE", "/keys?prefix=k", 200},
};

enum { BODYLESS = sizeof(bodyless) / sizeof(bodyless[0]) };

TEST(unexpected_body_gets_400)
{
	for (size_t i = 0; i < BODYLESS; i++) {
		struct api_request request;

		api_request_init(&request, bodyless[i].method, bodyless[i].target);
		api_request_body(&request, ary_bytes_of("x"));
		expect_refused(*state, &request, 400, "unexpected-body");
		/* That it is not empty shows only when it comes. */
		api_request_init(&request, bodyless[i].method, bodyless[i].target);
		request.chunked = true;
		api_request_body(&request, ary_bytes_of("x"));
		assert_int_equal(api_request_send(*state, &request), 400);
		assert_false(request.refused);
		api_request_expect_problem(&request, "unexpected-body");
		api_request_release(&request);
	}
}

TEST(empty_body_is_accepted_by_routes_that_take_no_body)
{
	for (size_t i = 0; i < BODYLESS; i++) {
		for (int chunked = 0; chunked < 2; chunked++) {
			struct api_request request;

			api_request_init(&request, bodyless[i].method, bodyless[i].target);
			request.chunked = chunked != 0;
			api_request_body(&request, ary_bytes_of(""));
			assert_int_equal(api_request_send(*state, &request), bodyless[i].status);
			api_request_release(&request);
		}
	}
}

TEST(draining_server_responds_and_closes_the_connection)
{
	struct api_fixture *fixture = *state;
	struct api_request request;

	assert_int_equal(api_put(fixture, "/keys/k", "v"), 201);
	ary_api_set_draining(fixture->api);
	api_request_init(&request, "GET", "/keys/k");
	assert_int_equal(api_request_send(fixture, &request), 200);
	assert_true(request.call.response.close);
	api_request_release(&request);
	assert_int_equal(api_put(fixture, "/keys/k", "w"), 204);

	ary_replica_close_gate(fixture->replica);
	api_request_init(&request, "PUT", "/keys/k");
	api_request_body(&request, ary_bytes_of("x"));
	assert_int_equal(api_request_send(fixture, &request), 503);
	assert_true(request.call.response.close);
	api_request_expect_problem(&request, "shutting-down");
	assert_non_null(api_request_field(&request, "Retry-After"));
	api_request_release(&request);
	assert_int_equal(api_send(fixture, "DELETE", "/keys/k"), 503);
	assert_int_equal(api_send(fixture, "POST", "/compact"), 503);
	assert_int_equal(api_send(fixture, "GET", "/keys/k"), 200);
}

TEST_WITH(shutdown_before_the_store_opens_gives_503, NULL, NULL)
{
	struct api_fixture fixture;
	struct api_request request;

	api_fixture_create(&fixture, NULL);
	ary_api_set_draining(fixture.api);
	api_request_init(&request, "GET", "/keys/k");
	assert_int_equal(api_request_send(&fixture, &request), 503);
	api_request_expect_problem(&request, "shutting-down");
	assert_true(request.call.response.close);
	api_request_release(&request);
	api_fixture_destroy(&fixture);
}

/* A read fails at every allocation in turn: 503, or the right answer. */
TEST(read_gets_503_when_out_of_memory)
{
	unsigned status = 503;
	unsigned long n = 0;

	assert_int_equal(api_put(*state, "/keys/a%22b", "v"), 201);
	while (status == 503) {
		struct api_request request;

		assert_true(++n < 100);
		api_request_init(&request, "GET", "/keys/a%22b");
		ary_alloc_fail_at(n, 1);
		status = api_request_send(*state, &request);
		ary_alloc_fail_at(0, 0);
		assert_true(status == 200 || status == 503);
		if (status == 200) {
			assert_true(ary_bytes_equal(request.call.response.body, ary_bytes_of("v")));
			assert_non_null(api_request_field(&request, "Content-Security-Policy"));
		}
		api_request_release(&request);
	}
	assert_true(n > 2);
}

/* A PUT of a new key fails at the N-th allocation, once; answers the status. */
static unsigned put_failing_at(struct api_fixture *fixture, unsigned long n, const char *target)
{
	struct api_request request;
	unsigned status;

	api_request_init(&request, "PUT", target);
	api_request_header(&request, "If-None-Match", "\"1\"");
	api_request_body(&request, ary_bytes_of("value"));
	ary_alloc_fail_at(n, 0);
	status = api_request_send(fixture, &request);
	ary_alloc_fail_at(0, 0);
	if (status == 201) {
		assert_string_equal(api_request_field(&request, "Location"), target);
		assert_non_null(api_request_field(&request, "ETag"));
	}
	api_request_release(&request);
	return status;
}

/* What was answered 201 is there, and what was answered 503 is not, wherever memory ran out. More
 * than one round: buffers that have grown once are not allocated again, so that others are hit. */
TEST(write_status_matches_the_stored_state_when_out_of_memory)
{
	unsigned refused = 0;

	for (unsigned long i = 0; i < 60; i++) {
		char target[64];
		unsigned status;

		(void)snprintf(target, sizeof(target), "/keys/%%FF%%00%lu", i);
		status = put_failing_at(*state, 1 + i % 12, target);
		assert_true(status == 201 || status == 503);
		assert_int_equal(api_send(*state, "GET", target), status == 201 ? 200 : 404);
		refused += status == 503;
	}
	assert_true(refused > 10 && refused < 60);
}
