/* SPDX-License-Identifier: MIT */
/* Promise: every method of every target responds as the API description says: with its own status,
 * 405 with the right Allow, 501 for an unknown method, or 404 for an unknown target. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>

#include "api/message/route.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

static const char *const methods[] = {"GET",   "HEAD",	"PUT",	   "POST", "DELETE", "OPTIONS",
				      "PATCH", "TRACE", "CONNECT", "BREW", "get",    "GETS"};
enum { METHOD_COUNT = sizeof(methods) / sizeof(methods[0]) };

struct row {
	const char *target;
	const char *allow;
	unsigned statuses[METHOD_COUNT];
};

#define KEY_ALLOW "GET, HEAD, PUT, POST, DELETE, OPTIONS, PATCH"
#define GET_ALLOW "GET, HEAD, OPTIONS"
#define KEYS_ALLOW "GET, HEAD, POST, DELETE, OPTIONS"
#define KEYS_ROW {200, 200, 405, 201, 400, 204, 405, 405, 405, 501, 501, 501}
#define GET_ROW {200, 200, 405, 405, 405, 204, 405, 405, 405, 501, 501, 501}
#define NO_ROW {404, 404, 404, 404, 404, 404, 404, 404, 404, 501, 501, 501}

/* In the order of `methods`, each request sent on its own: PUT makes the key, DELETE removes it. */
static const struct row rows[] = {
	{"/keys/k", KEY_ALLOW, {404, 404, 201, 405, 204, 204, 400, 405, 405, 501, 501, 501}},
	{"/keys/a/b", KEY_ALLOW, {404, 404, 201, 405, 204, 204, 400, 405, 405, 501, 501, 501}},
	{"/keys/%00", KEY_ALLOW, {404, 404, 201, 405, 204, 204, 400, 405, 405, 501, 501, 501}},
	{"/%6beys%2Fx", KEY_ALLOW, {404, 404, 201, 405, 204, 204, 400, 405, 405, 501, 501, 501}},
	{"http://h/keys/x",
	 KEY_ALLOW,
	 {404, 404, 201, 405, 204, 204, 400, 405, 405, 501, 501, 501}},
	{"/keys-b64/_w", KEY_ALLOW, {404, 404, 201, 405, 204, 204, 400, 405, 405, 501, 501, 501}},
	{"/keys-b64/", NULL, NO_ROW},
	{"/keys-b64", NULL, NO_ROW},
	{"/keys//", KEY_ALLOW, {404, 404, 201, 405, 204, 204, 400, 405, 405, 501, 501, 501}},
	{"/compact",
	 "GET, HEAD, POST, DELETE, OPTIONS",
	 {200, 200, 405, 200, 200, 204, 405, 405, 405, 501, 501, 501}},
	{"/multiget",
	 "POST, OPTIONS",
	 {405, 405, 405, 400, 405, 204, 405, 405, 405, 501, 501, 501}},
	{"/history", GET_ALLOW, GET_ROW},
	{"/stats", GET_ALLOW, GET_ROW},
	{"/metrics", GET_ALLOW, GET_ROW},
	/* The store is not replicated. */
	{"/cluster",
	 "GET, HEAD, POST, OPTIONS",
	 {404, 404, 405, 404, 405, 204, 405, 405, 405, 501, 501, 501}},
	{"/livez", GET_ALLOW, GET_ROW},
	{"/readyz", GET_ALLOW, GET_ROW},
	{"/healthz", GET_ALLOW, GET_ROW},
	{"/readyz?verbose", GET_ALLOW, GET_ROW},
	{"/compact?full",
	 "GET, HEAD, POST, DELETE, OPTIONS",
	 {400, 400, 405, 200, 400, 204, 405, 405, 405, 501, 501, 501}},
	{"/", GET_ALLOW, GET_ROW},
	{"http://h", GET_ALLOW, GET_ROW},
	{"/openapi.yaml", GET_ALLOW, GET_ROW},
	{"/openapi.json", GET_ALLOW, GET_ROW},
	{"/docs", GET_ALLOW, GET_ROW},
	{"/browse", GET_ALLOW, GET_ROW},
	{"/whoami", GET_ALLOW, GET_ROW},
	{"/whoami?required", GET_ALLOW, GET_ROW},
	{"/style.css", GET_ALLOW, GET_ROW},
	{"/aryavarth.js", GET_ALLOW, GET_ROW},
	{"/problems", GET_ALLOW, GET_ROW},
	{"/problems/key-not-found", GET_ALLOW, GET_ROW},
	{"*", KEY_ALLOW, {400, 400, 400, 400, 400, 204, 400, 400, 400, 501, 501, 501}},
	{"/keys", KEYS_ALLOW, KEYS_ROW},
	{"/keys/", KEYS_ALLOW, KEYS_ROW},
	{"/keys?", KEYS_ALLOW, KEYS_ROW},
	{"/%6beys%2F", KEYS_ALLOW, KEYS_ROW},
	{"/keys?limit=1", KEYS_ALLOW, {200, 200, 405, 400, 400, 204, 405, 405, 405, 501, 501, 501}},
	{"/keys?prefix=a",
	 KEYS_ALLOW,
	 {200, 200, 405, 201, 200, 204, 405, 405, 405, 501, 501, 501}},
	{"/keysx", NULL, NO_ROW},
	{"/key/x", NULL, NO_ROW},
	{"/Keys/x", NULL, NO_ROW},
	{"//keys/x", NULL, NO_ROW},
	{"/stats/", NULL, NO_ROW},
	{"/statsx", NULL, NO_ROW},
	{"/stat", NULL, NO_ROW},
	{"/livez/x", NULL, NO_ROW},
	{"/compact/", NULL, NO_ROW},
	{"/problems/", NULL, NO_ROW},
	{"/openapi.yaml%00", NULL, NO_ROW},
	{"/docs/", NULL, NO_ROW},
	{"/index.html", NULL, NO_ROW},
	{"//", NULL, NO_ROW},
};

static void expect_allow(const struct api_request *request, const struct row *row, unsigned status)
{
	const char *allow = api_request_field(request, "Allow");

	if (status != 405 && status != 204) {
		assert_null(allow);
		return;
	}
	/* 204 is OPTIONS's, or that of a DELETE. */
	if (allow == NULL)
		assert_true(ary_bytes_equal(request->call.request.method, ary_bytes_of("DELETE")));
	else
		assert_string_equal(allow, row->allow);
}

static void expect_row(struct api_fixture *fixture, const struct row *row)
{
	for (size_t i = 0; i < METHOD_COUNT; i++) {
		struct api_request request;
		unsigned status;

		api_request_init(&request, methods[i], row->target);
		status = api_request_send(fixture, &request);
		if (status != row->statuses[i])
			fail_msg("%s %s: %u", methods[i], row->target, status);
		expect_allow(&request, row, status);
		if (status == 501)
			api_request_expect_problem(&request, "unknown-method");
		if (status == 405)
			api_request_expect_problem(&request, "method-not-allowed");
		bool is_missing = row->allow == NULL || strcmp(row->target, "/cluster") == 0;
		if (status == 404 && is_missing)
			api_request_expect_problem(&request, "no-such-resource");
		if (status == 404 && !is_missing)
			api_request_expect_problem(&request, "key-not-found");
		api_request_release(&request);
	}
}

TEST(each_method_on_each_route_gets_its_expected_status)
{
	struct api_fixture fixture;

	api_fixture_create(&fixture, NULL);
	api_fixture_serve(&fixture);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_row(&fixture, &rows[i]);
	api_fixture_destroy(&fixture);
}

/* What needs the store is 503 before it is open; everything else answers as ever. */
TEST(only_routes_that_need_the_store_get_503_during_startup)
{
	struct api_fixture fixture;
	struct api_request request;

	api_fixture_create(&fixture, NULL);
	assert_int_equal(api_send(&fixture, "GET", "/"), 200);
	assert_int_equal(api_send(&fixture, "GET", "/openapi.yaml"), 200);
	assert_int_equal(api_send(&fixture, "GET", "/problems/starting"), 200);
	assert_int_equal(api_send(&fixture, "GET", "/livez"), 200);
	assert_int_equal(api_send(&fixture, "GET", "/metrics"), 200);
	assert_int_equal(api_send(&fixture, "GET", "/readyz"), 503);
	assert_int_equal(api_send(&fixture, "OPTIONS", "/keys/k"), 204);
	assert_int_equal(api_send(&fixture, "POST", "/keys/k"), 405);
	assert_int_equal(api_send(&fixture, "GET", "/stats"), 503);
	assert_int_equal(api_send(&fixture, "GET", "/compact"), 503);
	assert_int_equal(api_send(&fixture, "POST", "/compact"), 503);
	assert_int_equal(api_put(&fixture, "/keys/k", "v"), 503);
	assert_int_equal(api_send(&fixture, "DELETE", "/keys/k"), 503);
	api_request_init(&request, "GET", "/keys/k");
	assert_int_equal(api_request_send(&fixture, &request), 503);
	api_request_expect_problem(&request, "starting");
	assert_string_equal(api_request_field(&request, "Retry-After"), "1");
	api_request_release(&request);
	api_fixture_serve(&fixture);
	assert_int_equal(api_send(&fixture, "GET", "/keys/k"), 404);
	api_fixture_destroy(&fixture);
}

static const struct {
	const char *target;
	const char *slug;
} bad_targets[] = {
	{"/keys/%zz", "bad-percent-encoding"},
	{"/keys/a%4", "bad-percent-encoding"},
	{"/%", "bad-percent-encoding"},
	{"/keys/a b", "bad-target"},
	{"/keys/a#b", "bad-target"},
	{"keys/a", "bad-target"},
	{"/keys/.", "dot-segment"},
	{"/keys/..", "dot-segment"},
	{"/keys/a/../b", "dot-segment"},
	{"/keys/%2e%2E", "dot-segment"},
	{"/keys/a%2F.%2Fb", "dot-segment"},
	{"/keys-b64/+w", "bad-key-encoding"},
	{"/keys-b64/_", "bad-key-encoding"},
	{"/keys-b64/_w=", "bad-key-encoding"},
	{"/keys-b64/==", "bad-key-encoding"},
	{"/keys-b64/a/b", "bad-key-encoding"},
	{"/keys-b64/_w?att", "unknown-parameter"},
	{"/keys/a?ttl=1", "unknown-parameter"},
	{"/keys?t=1766359000", "unknown-parameter"},
	{"/changes?t=1766359000", "unknown-parameter"},
	{"/whoami?requird", "unknown-parameter"},
	{"/whoami?required&required", "repeated-parameter"},
	{"/whoami?%72equired", "unknown-parameter"},
	{"/whoami?=", "unknown-parameter"},
	{"/compact?full", "unknown-parameter"},
};

TEST(malformed_target_gets_400_with_its_problem)
{
	struct api_fixture fixture;

	api_fixture_create(&fixture, NULL);
	api_fixture_serve(&fixture);
	for (size_t i = 0; i < sizeof(bad_targets) / sizeof(bad_targets[0]); i++) {
		struct api_request request;

		api_request_init(&request, "GET", bad_targets[i].target);
		if (api_request_send(&fixture, &request) != 400)
			fail_msg("%s", bad_targets[i].target);
		assert_true(request.refused);
		api_request_expect_problem(&request, bad_targets[i].slug);
		api_request_release(&request);
	}
	assert_int_equal(api_send(&fixture, "GET", "/whoami?"), 200);
	assert_int_equal(api_send(&fixture, "GET", "/whoami?&"), 200);
	api_fixture_destroy(&fixture);
}

/* Monitors add parameters so that no cache answers them, and other sites add them to links. */
TEST(health_stats_and_static_routes_ignore_unknown_query_parameters)
{
	static const char *const paths[] = {
		"/livez",   "/readyz",	  "/healthz",	   "/metrics",		 "/stats",
		"/cluster", "/",	  "/openapi.yaml", "/openapi.json",	 "/docs",
		"/browse",  "/style.css", "/problems",	   "/problems/no-space", "/aryavarth.js",
	};
	static const char *const queries[] = {"t=1766359000", "t=1&t=2", "verbose=2&=&%", "x"};
	struct api_fixture fixture;
	char target[64];

	api_fixture_create(&fixture, NULL);
	api_fixture_serve(&fixture);
	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
		unsigned status = strcmp(paths[i], "/cluster") == 0 ? 404 : 200;

		for (size_t j = 0; j < sizeof(queries) / sizeof(queries[0]); j++) {
			(void)snprintf(target, sizeof(target), "%s?%s", paths[i], queries[j]);
			assert_int_equal(api_send(&fixture, "GET", target), status);
			assert_int_equal(api_send(&fixture, "HEAD", target), status);
			assert_int_equal(api_send(&fixture, "OPTIONS", target), 204);
		}
	}
	assert_int_equal(api_send(&fixture, "POST", "/cluster?ad=1"), 400);
	api_fixture_destroy(&fixture);
}
