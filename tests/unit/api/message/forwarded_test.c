/* SPDX-License-Identifier: MIT */
/* Promise: links have the path prefix that a reverse proxy announces. A prefix that is not a plain
 * path is ignored. Pages show the requested URL if it is safe to paste, and never another client's
 * URL. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>

#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

#define PREFIX "X-Forwarded-Prefix"

/* Sends METHOD TARGET with PREFIX, unless that is NULL. */
static unsigned ask(struct api_fixture *fixture, struct api_request *request, const char *method,
		    const char *target, const char *prefix)
{
	api_request_init(request, method, target);
	if (prefix != NULL)
		api_request_header(request, PREFIX, prefix);
	return api_request_send(fixture, request);
}

/* Whether caches are told that the answer depends on the prefix. */
static bool varies(const struct api_request *request)
{
	const struct ary_response *response = &request->call.response;
	bool found = false;

	for (size_t i = 0; i < response->field_count; i++) {
		const struct ary_response_field *field = ary_response_at(response, i);

		found |= strcmp(ary_response_name(response, field), "Vary") == 0 &&
			 strcmp(ary_response_value(response, field), PREFIX) == 0;
	}
	return found;
}

/* Field NAME of the answer begins with PLAIN, and with BEHIND_PATH behind the path /kv. */
static void expect(struct api_fixture *fixture, const char *method, const char *target,
		   const char *name, const char *plain, const char *behind_path)
{
	static const char *const prefixes[] = {NULL, "/kv"};

	for (size_t i = 0; i < 2; i++) {
		struct api_request request;
		const char *expected = i > 0 ? behind_path : plain;
		const char *found;

		assert_in_range(ask(fixture, &request, method, target, prefixes[i]), 200, 202);
		found = api_request_field(&request, name);
		assert_non_null(found);
		if (strncmp(found, expected, strlen(expected)) != 0)
			fail_msg("%s %s: %s is %s, not %s", method, target, name, found, expected);
		assert_int_equal(varies(&request), i > 0);
		api_request_release(&request);
		if (strcmp(method, "PUT") == 0)
			(void)api_send(fixture, "DELETE", target);
	}
}

TEST(location_and_link_headers_begin_with_the_forwarded_prefix)
{
	struct api_fixture *fixture = *state;

	expect(fixture, "PUT", "/keys/a%2Fb", "Location", "/keys/a/b", "/kv/keys/a/b");
	expect(fixture, "PUT", "/keys-b64/YS9i", "Location", "/keys-b64/YS9i", "/kv/keys-b64/YS9i");
	expect(fixture, "POST", "/keys?prefix=q/", "Location", "/keys/q/0", "/kv/keys/q/0");
	assert_int_equal(api_put(fixture, "/keys/a", "1"), 201);
	assert_int_equal(api_put(fixture, "/keys/b", "2"), 201);
	expect(fixture, "GET", "/keys?limit=1", "Link",
	       "</keys?limit=1&next=", "</kv/keys?limit=1&next=");
	expect(fixture, "GET", "/keys/%62", "Content-Location", "/keys/b", "/kv/keys/b");
	expect(fixture, "GET", "/", "Link",
	       "</openapi.json>; rel=\"service-desc\", </docs>; rel=\"service-doc\"",
	       "</kv/openapi.json>; rel=\"service-desc\", </kv/docs>; rel=\"service-doc\"");
}

TEST(compaction_location_has_the_forwarded_prefix)
{
	struct api_request request;

	api_request_init(&request, "POST", "/compact");
	api_request_header(&request, "Prefer", "respond-async");
	api_request_header(&request, PREFIX, "/kv/");
	assert_int_equal(api_request_send(*state, &request), 202);
	assert_string_equal(api_request_field(&request, "Location"), "/kv/compact?run=1");
	api_request_release(&request);
}

/* What identifies a problem is the same everywhere: clients compare it. */
TEST(problem_type_does_not_get_the_forwarded_prefix)
{
	struct api_request request;
	const struct ary_bytes *body = &request.call.response.body;

	assert_int_equal(ask(*state, &request, "GET", "/keys/none", "/kv"), 404);
	assert_non_null(memmem(body->data, body->size, "\"/problems/key-not-found\"", 25));
	api_request_release(&request);
}

TEST(prefix_that_is_not_a_plain_path_is_ignored)
{
	char longest[129], too_long[130];
	const struct {
		const char *sent;
		const char *location;
	} rows[] = {
		{"/kv", "/kv/keys/k"},
		{" /kv/ ", "/kv/keys/k"},
		{"/a/b-c_d.e~f/9", "/a/b-c_d.e~f/9/keys/k"},
		{longest, NULL},
		{too_long, "/keys/k"},
		{"", "/keys/k"},
		{"/", "/keys/k"},
		{"//", "/keys/k"},
		{"kv", "/keys/k"},
		{"//evil.example", "/keys/k"},
		{"/kv//", "/keys/k"},
		{"/\\evil.example", "/keys/k"},
		{"https://evil.example/kv", "/keys/k"},
		{"/..", "/keys/k"},
		{"/kv/../x", "/keys/k"},
		{"/./kv", "/keys/k"},
		{"/%2e%2e", "/keys/k"},
		{"/a, /b", "/keys/k"},
		{"/a b", "/keys/k"},
		{"/a?b", "/keys/k"},
		{"/a#b", "/keys/k"},
		{"/a>; rel=x", "/keys/k"},
		{"/a\"b", "/keys/k"},
		{"/a\tb", "/keys/k"},
		{"/a\r\nSet-Cookie: x", "/keys/k"},
		{"/\xc3\xa9", "/keys/k"},
	};

	(void)snprintf(longest, sizeof(longest), "/%0127d", 0);
	(void)snprintf(too_long, sizeof(too_long), "/%0128d", 0);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct api_request request;
		const char *location;

		assert_int_equal(ask(*state, &request, "PUT", "/keys/k", rows[i].sent), 201);
		location = api_request_field(&request, "Location");
		if (rows[i].location != NULL)
			assert_string_equal(location, rows[i].location);
		else
			assert_int_equal(strlen(location), 128 + strlen("/keys/k"));
		api_request_release(&request);
		assert_int_equal(api_send(*state, "DELETE", "/keys/k"), 204);
	}
}

/* Two proxies that say something each: which one is meant is not known. */
TEST(repeated_prefix_header_is_ignored)
{
	struct api_request request;

	api_request_init(&request, "PUT", "/keys/k");
	api_request_header(&request, PREFIX, "/a");
	api_request_header(&request, PREFIX, "/b");
	assert_int_equal(api_request_send(*state, &request), 201);
	assert_string_equal(api_request_field(&request, "Location"), "/keys/k");
	api_request_release(&request);
}

/* Asks for TARGET as a client of HOST does, and expects URL in the answer; its tag is in ETAG. */
static void expect_url(struct api_fixture *fixture, const char *target, const char *const said[3],
		       const char *url, char etag[64])
{
	struct api_request request;
	const struct ary_bytes *body = &request.call.response.body;

	api_request_init(&request, "GET", target);
	if (said[0] != NULL)
		api_request_header(&request, "Host", said[0]);
	if (said[1] != NULL)
		api_request_header(&request, PREFIX, said[1]);
	if (said[2] != NULL)
		api_request_header(&request, "X-Forwarded-Proto", said[2]);
	assert_int_equal(api_request_send(fixture, &request), 200);
	if (memmem(body->data, body->size, url, strlen(url)) == NULL)
		fail_msg("%s with %s lacks %s", target, said[0], url);
	assert_int_equal(memmem(body->data, body->size, "//HOST", 6) != NULL,
			 strstr(url, "//HOST") != NULL);
	(void)snprintf(etag, 64, "%s", api_request_field(&request, "ETag"));
	api_request_release(&request);
}

TEST(curl_examples_in_pages_use_the_request_host_unless_it_is_unsafe)
{
	static const struct {
		const char *said[3];
		const char *url;
	} rows[] = {
		{{NULL, NULL, NULL}, "curl http://HOST/keys/greeting"},
		{{"kv.example:8080", NULL, NULL}, "curl http://kv.example:8080/keys/greeting"},
		{{"[::1]:8080", NULL, NULL}, "curl http://[::1]:8080/keys/greeting"},
		{{"kv.example", "/kv/", "https"}, "curl https://kv.example/kv/keys/greeting"},
		{{"kv.example", "/a b", "ftp"}, "curl http://kv.example/keys/greeting"},
		{{"$(reboot)", NULL, NULL}, "curl http://HOST/keys/greeting"},
		{{"a;reboot", "/kv", NULL}, "curl http://HOST/keys/greeting"},
		{{"a&lt", NULL, NULL}, "curl http://HOST/keys/greeting"},
		{{"a'b", NULL, NULL}, "curl http://HOST/keys/greeting"},
	};
	static const char *const targets[] = {"/", "/docs"};
	char etags[4][64] = {""};
	char etag[64] = "";

	for (size_t of = 0; of < 2; of++) {
		for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
			expect_url(*state, targets[of], rows[i].said, rows[i].url,
				   i < 4 ? etags[i] : etag);
			for (size_t other = 0; other < i && i < 4; other++)
				assert_string_not_equal(etags[i], etags[other]);
		}
	}
}

/* A client that is generated from it calls the server where it is. */
TEST(openapi_server_url_has_the_forwarded_prefix)
{
	static const struct {
		const char *target;
		const char *prefix;
		const char *words;
	} rows[] = {
		{"/openapi.json", NULL, "\"servers\":[{\"url\":\"/\","},
		{"/openapi.json", "/kv/", "\"servers\":[{\"url\":\"/kv\","},
		{"/openapi.yaml", NULL, "\n  - url: /\n"},
		{"/openapi.yaml", "/kv/", "\n  - url: /kv\n"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct api_request request;
		const struct ary_bytes *body = &request.call.response.body;
		const char *words = rows[i].words;

		assert_int_equal(ask(*state, &request, "GET", rows[i].target, rows[i].prefix), 200);
		assert_non_null(memmem(body->data, body->size, words, strlen(words)));
		assert_int_equal(varies(&request), rows[i].prefix != NULL);
		api_request_release(&request);
	}
}

/* A cache that has one client's page asks whether it is another's. */
TEST(page_etag_depends_on_the_forwarded_prefix)
{
	static const char *const said[3] = {"kv.example", "/kv", NULL};
	struct api_request request;
	char etag[64];

	expect_url(*state, "/docs", said, "http://kv.example/kv/keys", etag);
	for (unsigned same = 0; same < 2; same++) {
		api_request_init(&request, "GET", "/docs");
		api_request_header(&request, "Host", "kv.example");
		api_request_header(&request, PREFIX, same ? "/kv" : "/other");
		api_request_header(&request, "If-None-Match", etag);
		assert_int_equal(api_request_send(*state, &request), same ? 304 : 200);
		assert_true(varies(&request));
		api_request_release(&request);
	}
}
