/* SPDX-License-Identifier: MIT */
/* Promise: a key is an HTTP resource. A value round-trips byte for byte with its type, ETags
 * distinguish versions, preconditions are honoured, and a missing key gets 404. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

enum { ETAG_BYTES = 32 };

/* Sends LINE, "METHOD TARGET", with the header NAME (NULL: none) and its VALUE. A method that
 * begins with P gets a body. */
static unsigned send_with(struct api_fixture *fixture, struct api_request *request,
			  const char *line, const char *name, const char *value)
{
	const char *space = strchr(line, ' ');

	api_request_init(request, "", space + 1);
	request->call.request.method =
		(struct ary_bytes){(const uint8_t *)line, (size_t)(space - line)};
	if (name != NULL)
		api_request_header(request, name, value);
	if (line[0] == 'P')
		api_request_body(request, ary_bytes_of("body"));
	return api_request_send(fixture, request);
}

static unsigned status_with(struct api_fixture *fixture, const char *line, const char *name,
			    const char *value)
{
	struct api_request request;
	unsigned status = send_with(fixture, &request, line, name, value);

	api_request_release(&request);
	return status;
}

/* Puts a value at /keys/k; its entity tag is ETAG_OUT. */
static void put_tagged(struct api_fixture *fixture, char etag_out[ETAG_BYTES])
{
	struct api_request request;

	(void)send_with(fixture, &request, "PUT /keys/k", NULL, NULL);
	(void)snprintf(etag_out, ETAG_BYTES, "%s", api_request_field(&request, "ETag"));
	api_request_release(&request);
}

static const struct {
	const char *bytes;
	size_t size;
} values[] = {
	{"", 0},
	{"hello", 5},
	{"\"quoted\" \\ back\nline\r\t", 22},
	{"\0", 1},
	{"a\0b", 3},
	{"\xff\xfe\x80", 3},
	{"\xe2\x80\xa8\xe2\x80\xa9", 6},
	{"{\"crc\":\"00000000\"}\n", 19},
};

TEST(get_returns_the_value_of_a_put_byte_for_byte)
{
	for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
		struct ary_bytes value = {(const uint8_t *)values[i].bytes, values[i].size};
		struct api_request request;

		api_request_init(&request, "PUT", "/keys/k");
		api_request_body(&request, value);
		assert_int_equal(api_request_send(*state, &request), i == 0 ? 201 : 204);
		api_request_release(&request);
		api_request_init(&request, "GET", "/keys/k");
		assert_int_equal(api_request_send(*state, &request), 200);
		assert_true(ary_bytes_equal(request.call.response.body, value));
		api_request_release(&request);
	}
}

static const char *const distinct_keys[] = {
	"/keys/a",	 "/keys/a%00", "/keys/a%00b", "/keys/%00",   "/keys/%FF",
	"/keys/a/b",	 "/keys/a//b", "/keys/a+b",   "/keys/a%20b", "/keys/%25",
	"/keys/%2525",	 "/keys/A",    "/keys/a%0A",  "/keys//",     "/keys/%C3%BC",
	"/keys/u%CC%88", "/keys/...",  "/keys/*",     "/keys/%3F",   "/keys/%23",
};
enum { DISTINCT_COUNT = sizeof(distinct_keys) / sizeof(distinct_keys[0]) };

TEST(similar_but_distinct_keys_keep_separate_values)
{
	for (size_t i = 0; i < DISTINCT_COUNT; i++)
		if (api_put(*state, distinct_keys[i], distinct_keys[i]) != 201)
			fail_msg("%s", distinct_keys[i]);
	for (size_t i = 0; i < DISTINCT_COUNT; i++) {
		struct api_request request;

		api_request_init(&request, "GET", distinct_keys[i]);
		assert_int_equal(api_request_send(*state, &request), 200);
		assert_true(ary_bytes_equal(request.call.response.body,
					    ary_bytes_of(distinct_keys[i])));
		api_request_release(&request);
	}
}

TEST(different_percent_encodings_address_the_same_key)
{
	assert_int_equal(api_put(*state, "/keys/a%2Fb%41", "v"), 201);
	assert_int_equal(api_put(*state, "/keys/a/bA", "v"), 204);
	assert_int_equal(api_put(*state, "/keys/%61%2fb%41", "v"), 204);
	assert_int_equal(api_put(*state, "http://host:1/keys/a/bA", "v"), 204);
	assert_int_equal(api_send(*state, "DELETE", "/keys/a%2fbA"), 204);
	assert_int_equal(api_put(*state, "/keys/\xc3\xbc", "v"), 201);
	assert_int_equal(api_put(*state, "/keys/%C3%bc", "v"), 204);
}

TEST(put_of_a_new_key_returns_a_location_in_canonical_percent_encoding)
{
	struct api_request request;

	(void)send_with(*state, &request, "PUT /keys/%61%2Fb%00%ff+%20~", NULL, NULL);
	assert_int_equal(request.call.response.status, 201);
	assert_string_equal(api_request_field(&request, "Location"), "/keys/a/b%00%FF%2B%20~");
	api_request_release(&request);
	(void)send_with(*state, &request, "PUT /keys/a/b%00%FF%2B%20~", NULL, NULL);
	assert_int_equal(request.call.response.status, 204);
	assert_null(api_request_field(&request, "Location"));
	api_request_release(&request);
}

TEST(get_returns_the_content_type_etag_and_security_headers)
{
	struct api_request put, get;

	assert_int_equal(send_with(*state, &put, "PUT /keys/k", "Content-Type",
				   "text/html; charset=\"utf-8\""),
			 201);
	assert_int_equal(send_with(*state, &get, "GET /keys/k", NULL, NULL), 200);
	assert_string_equal(api_request_field(&get, "Content-Type"),
			    "text/html; charset=\"utf-8\"");
	assert_string_equal(api_request_field(&get, "ETag"), api_request_field(&put, "ETag"));
	assert_string_equal(api_request_field(&get, "Cache-Control"), "no-cache");
	assert_string_equal(api_request_field(&get, "X-Content-Type-Options"), "nosniff");
	assert_string_equal(api_request_field(&get, "Content-Security-Policy"), "sandbox");
	assert_string_equal(api_request_field(&get, "Accept-Ranges"), "bytes");
	api_request_release(&put);
	api_request_release(&get);
}

/* A GET at NOW_MS must have the Last-Modified MODIFIED ("": none). */
static void expect_modified(struct api_fixture *fixture, uint64_t now_ms, const char *modified)
{
	struct api_request get;
	const char *field;

	fault_env_set_wall_ms(fixture->faults, now_ms);
	assert_int_equal(send_with(fixture, &get, "GET /keys/k", NULL, NULL), 200);
	field = api_request_field(&get, "Last-Modified");
	assert_string_equal(field != NULL ? field : "", modified);
	api_request_release(&get);
}

/* Written at 08:49:37, and read until an hour later, also by a clock that was set back. */
TEST(last_modified_is_sent_only_after_the_second_of_the_write)
{
	const uint64_t second_ms = UINT64_C(784111777000);
	struct api_fixture *fixture = *state;

	fault_env_set_wall_ms(fixture->faults, second_ms + 20);
	assert_int_equal(status_with(fixture, "PUT /keys/k", NULL, NULL), 201);
	expect_modified(fixture, second_ms + 20, "");
	expect_modified(fixture, second_ms + 1019, "");
	expect_modified(fixture, second_ms + 1020, "Sun, 06 Nov 1994 08:49:38 GMT");
	expect_modified(fixture, second_ms + 3600000, "Sun, 06 Nov 1994 08:49:38 GMT");
	expect_modified(fixture, second_ms - 3600000, "");
}

TEST(value_without_a_type_is_served_as_octet_stream)
{
	struct api_request get;

	assert_int_equal(status_with(*state, "PUT /keys/k", "Content-Type", "text/plain"), 201);
	assert_int_equal(status_with(*state, "PUT /keys/k", NULL, NULL), 204);
	assert_int_equal(send_with(*state, &get, "GET /keys/k", NULL, NULL), 200);
	assert_string_equal(api_request_field(&get, "Content-Type"), "application/octet-stream");
	api_request_release(&get);
}

TEST(head_returns_the_headers_of_get)
{
	struct api_request get, head;

	assert_int_equal(status_with(*state, "PUT /keys/k", NULL, NULL), 201);
	api_fixture_skip_a_minute(*state);
	assert_int_equal(send_with(*state, &get, "GET /keys/k", NULL, NULL), 200);
	assert_int_equal(send_with(*state, &head, "HEAD /keys/k", NULL, NULL), 200);
	assert_non_null(api_request_field(&head, "Last-Modified"));
	assert_int_equal(head.call.response.field_count, get.call.response.field_count);
	assert_int_equal(head.call.response.body.size, get.call.response.body.size);
	assert_string_equal(api_request_field(&head, "ETag"), api_request_field(&get, "ETag"));
	api_request_release(&get);
	api_request_release(&head);
	assert_int_equal(status_with(*state, "HEAD /keys/missing", NULL, NULL), 404);
}

TEST(put_with_an_overlong_or_unprintable_content_type_gets_400)
{
	char type[300];

	memset(type, 'x', sizeof(type));
	type[255] = '\0';
	assert_int_equal(status_with(*state, "PUT /keys/k", "Content-Type", type), 201);
	type[255] = 'x';
	type[256] = '\0';
	assert_int_equal(status_with(*state, "PUT /keys/k", "Content-Type", type), 400);
	assert_int_equal(status_with(*state, "PUT /keys/k", "Content-Type", "a\tb"), 400);
	assert_int_equal(status_with(*state, "PUT /keys/k", "Content-Type", "a\x7f"), 400);
	assert_int_equal(status_with(*state, "PUT /keys/k", "Content-Type", "\xc3\xbc"), 400);
}

TEST(put_with_a_content_range_gets_400)
{
	struct api_request put;

	(void)send_with(*state, &put, "PUT /keys/k", "Content-Range", "bytes 0-3/9");
	assert_int_equal(put.call.response.status, 400);
	api_request_expect_problem(&put, "content-range");
	api_request_release(&put);
}

TEST(reads_honor_etag_preconditions)
{
	struct api_request get;
	char etag[ETAG_BYTES], weak[ETAG_BYTES + 2];

	put_tagged(*state, etag);
	(void)snprintf(weak, sizeof(weak), "W/%s", etag);
	assert_int_equal(send_with(*state, &get, "GET /keys/k", "If-None-Match", etag), 304);
	assert_string_equal(api_request_field(&get, "ETag"), etag);
	assert_string_equal(api_request_field(&get, "Cache-Control"), "no-cache");
	api_request_release(&get);
	assert_int_equal(status_with(*state, "HEAD /keys/k", "If-None-Match", etag), 304);
	assert_int_equal(status_with(*state, "GET /keys/k", "If-None-Match", weak), 304);
	assert_int_equal(status_with(*state, "GET /keys/k", "If-None-Match", "*"), 304);
	assert_int_equal(status_with(*state, "GET /keys/k", "If-None-Match", "\"0\""), 200);
	assert_int_equal(status_with(*state, "GET /keys/k", "If-Match", etag), 200);
	assert_int_equal(status_with(*state, "GET /keys/k", "If-Match", "*"), 200);
	assert_int_equal(status_with(*state, "GET /keys/k", "If-Match", weak), 200);
	assert_int_equal(status_with(*state, "GET /keys/k", "If-Match", "\"x\""), 412);
	assert_int_equal(status_with(*state, "GET /keys/k", "If-Match", "x"), 400);
	/* A missing key is missing, whatever is asked of its value. */
	assert_int_equal(status_with(*state, "GET /keys/none", "If-Match", "*"), 404);
	assert_int_equal(status_with(*state, "GET /keys/none", "If-None-Match", "*"), 404);
}

/* RFC 9110 section 13.2.2: If-Match goes first. */
TEST(if_match_takes_precedence_over_if_none_match)
{
	struct api_request get;
	char etag[ETAG_BYTES];

	put_tagged(*state, etag);
	api_request_init(&get, "GET", "/keys/k");
	api_request_header(&get, "If-None-Match", etag);
	api_request_header(&get, "If-Match", "\"0\"");
	assert_int_equal(api_request_send(*state, &get), 412);
	api_request_expect_problem(&get, "precondition-failed");
	api_request_release(&get);
}

TEST(writes_honor_etag_preconditions)
{
	char first[ETAG_BYTES], second[ETAG_BYTES];

	assert_int_equal(status_with(*state, "PUT /keys/k", "If-Match", "*"), 412);
	assert_int_equal(status_with(*state, "PUT /keys/k", "If-Match", "\"1\""), 412);
	assert_int_equal(status_with(*state, "DELETE /keys/k", "If-Match", "*"), 412);
	assert_int_equal(status_with(*state, "GET /keys/k", NULL, NULL), 404);
	assert_int_equal(status_with(*state, "PUT /keys/k", "If-None-Match", "*"), 201);
	assert_int_equal(status_with(*state, "PUT /keys/k", "If-None-Match", "*"), 412);
	put_tagged(*state, first);
	put_tagged(*state, second);
	assert_string_not_equal(first, second);
	assert_int_equal(status_with(*state, "PUT /keys/k", "If-Match", first), 412);
	assert_int_equal(status_with(*state, "DELETE /keys/k", "If-Match", first), 412);
	assert_int_equal(status_with(*state, "DELETE /keys/k", "If-None-Match", second), 412);
	assert_int_equal(status_with(*state, "DELETE /keys/k", "If-Match", second), 204);
	assert_int_equal(status_with(*state, "GET /keys/k", NULL, NULL), 404);
	assert_int_equal(status_with(*state, "PUT /keys/k", "If-Match", "17"), 400);
}

/* So that the client knows whether to read the value again. */
TEST(failed_precondition_reports_the_current_etag)
{
	char etag[ETAG_BYTES], quoted[2 * ETAG_BYTES];
	const char *expected[] = {"\"detail\":\"the key has no value\"", quoted};

	for (size_t i = 0; i < 2; i++) {
		struct api_request put;
		const struct ary_bytes *body = &put.call.response.body;

		api_request_init(&put, "PUT", "/keys/k");
		api_request_header(&put, "If-Match", "\"0\"");
		assert_int_equal(api_request_send(*state, &put), 412);
		assert_non_null(memmem(body->data, body->size, expected[i], strlen(expected[i])));
		api_request_release(&put);
		put_tagged(*state, etag);
		(void)snprintf(quoted, sizeof(quoted), "ETag \\\"%.*s\\\"", (int)strlen(etag) - 2,
			       etag + 1);
	}
}

/* Read-modify-write, with the ETag as a proxy may have changed it. */
TEST(etag_changed_by_a_proxy_still_matches)
{
	static const char *const forms[] = {
		"W/\"%s\"",    "\"%s-gzip\"", "\"%s--gzip\"",  "\"%s-br\"",
		"\"%s;gzip\"", "\"%s/gzip\"", "W/\"%s-gzip\"", "\"0\", W/\"%s-zstd\"",
	};

	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		char etag[ETAG_BYTES], changed[2 * ETAG_BYTES];
		const char *at = strstr(forms[i], "%s");

		put_tagged(*state, etag);
		(void)snprintf(changed, sizeof(changed), "%.*s%.*s%s", (int)(at - forms[i]),
			       forms[i], (int)strlen(etag) - 2, etag + 1, at + 2);
		assert_int_equal(status_with(*state, "GET /keys/k", "If-None-Match", changed), 304);
		assert_int_equal(status_with(*state, "PUT /keys/k", "If-Match", changed), 204);
		assert_int_equal(status_with(*state, "PUT /keys/k", "If-Match", changed), 412);
		assert_int_equal(status_with(*state, "DELETE /keys/k", "If-Match", changed), 412);
	}
}

TEST(key_recreated_after_a_delete_gets_a_new_etag)
{
	char first[ETAG_BYTES], second[ETAG_BYTES];

	put_tagged(*state, first);
	assert_int_equal(status_with(*state, "DELETE /keys/k", NULL, NULL), 204);
	put_tagged(*state, second);
	assert_string_not_equal(first, second);
	assert_int_equal(status_with(*state, "GET /keys/k", "If-Match", first), 412);
}

TEST(delete_of_a_missing_key_gets_404)
{
	struct api_request request;

	assert_int_equal(send_with(*state, &request, "DELETE /keys/none", NULL, NULL), 404);
	api_request_expect_problem(&request, "key-not-found");
	api_request_release(&request);
}
