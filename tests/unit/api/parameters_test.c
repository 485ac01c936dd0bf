/* SPDX-License-Identifier: MIT */
/* Promise: GET and HEAD of a key, and its PUT on a cache, ignore the parameters that links and
 * tools add. A name that looks like a mistake is refused everywhere, with a hint. */
/* Tier: tsan */
#include <stdio.h>

#include "api/message/context.h"
#include "api/message/route.h"
#include "lib/http/api_rows.h"
#include "lib/test.h"

static int setup(void **state)
{
	int result = api_fixture_setup(state);

	assert_int_equal(api_put(*state, "/keys/a", "value"), 201);
	return result;
}

EACH(setup, api_fixture_teardown);

static void make_cache(struct api_fixture *fixture)
{
	fixture->api->options.cache_bytes = 1 << 30;
}

/* Sends METHOD with QUERY to both paths of the key. */
static void expect(struct api_fixture *fixture, const char *method, const char *query,
		   unsigned status, const char *text)
{
	static const char *const paths[] = {"/keys/a", "/keys-b64/YQ"};
	char target[API_TARGET_BYTES_MAX];

	for (size_t i = 0; i < 2; i++) {
		(void)snprintf(target, sizeof(target), "%s?%s", paths[i], query);
		API_EXPECT(fixture, {method, target, status, text, API_PLAIN});
	}
}

static const char *const harmless[] = {
	"v=2",
	"utm_source=a&utm_source=b",
	"service=git-upload-pack",
	"slug=x&teamId=y",
	"t=1",
	"a",
	"I",
	"1700000000",
	"=x",
	"%zz=%",
	"prefix=p&key=b",
	"histories",
	"a-name-that-is-longer-than-any-parameter",
};

TEST(get_of_a_key_ignores_unknown_parameters_but_writes_and_lists_get_400)
{
	for (size_t i = 0; i < sizeof(harmless) / sizeof(harmless[0]); i++) {
		expect(*state, "GET", harmless[i], 200, "value");
		expect(*state, "HEAD", harmless[i], 200, NULL);
		expect(*state, "OPTIONS", harmless[i], 204, NULL);
		expect(*state, "PUT", harmless[i], 400, "unknown-parameter");
		expect(*state, "DELETE", harmless[i], 400, "unknown-parameter");
	}
	expect(*state, "GET", "id=7", 200, "value");
	API_EXPECT(*state, {"GET", "/keys?v=2", 400, "unknown-parameter", API_PLAIN},
		   {"GET", "/changes?v=2", 400, "unknown-parameter", API_PLAIN});
}

TEST(known_parameters_still_apply_next_to_ignored_unknown_ones)
{
	assert_int_equal(api_put(*state, "/keys/a", "newer"), 204);
	expect(*state, "GET", "v=1&at=2&w=1", 200, "value");
	expect(*state, "GET", "v=1&history", 200, "\"seq\":2");
	expect(*state, "GET", "v=1&at=2&at=3", 400, "repeated-parameter");
	expect(*state, "GET", "v=1&at=2&limit=1", 400, "unknown-parameter");
	expect(*state, "GET", "v=1&history&limt=1", 400, "did you mean limit?");
}

TEST(misspelled_parameter_gets_400_with_a_suggestion)
{
	static const char *const of_at[] = {"att=2h", "ta=2h",	    "et=2h",  "AT=2h",
					    "Att=2h", "v=1&att=2h", "?at=2h", "at+=2h"};

	for (size_t i = 0; i < sizeof(of_at) / sizeof(of_at[0]); i++)
		expect(*state, "GET", of_at[i], 400, "did you mean at?");
	expect(*state, "GET", "histroy", 400, "did you mean history?");
	expect(*state, "HEAD", "histor", 400, NULL);
	expect(*state, "GET", "consistancy=stale", 400, "did you mean consistency?");
	expect(*state, "GET", "%61t=2h", 400, "unknown-parameter");
	expect(*state, "GET", "at%3D2h", 400, "unknown-parameter");
	/* The page must be able to read the error of the real request. */
	expect(*state, "OPTIONS", "att=2h", 204, NULL);
}

TEST(parameters_of_other_methods_are_refused)
{
	struct api_fixture *fixture = *state;
	struct ary_bytes key;
	const struct ary_route *route =
		ary_route_find(fixture->api->routes, ary_bytes_of("/keys/a"), &key);

	make_cache(fixture);
	for (unsigned method = 0; method < ARY_METHOD_COUNT; method++) {
		const char *const *name = route->actions[method].parameters;

		for (; name != NULL && *name != NULL; name++) {
			if (ary_route_parameter(route, ARY_GET, ary_bytes_of(*name)) == NULL)
				expect(fixture, "GET", *name, 400, "not of GET");
			if (ary_route_parameter(route, ARY_PUT, ary_bytes_of(*name)) == NULL)
				expect(fixture, "PUT", *name, 400, "not of PUT");
		}
	}
	expect(fixture, "GET", "incr", 400, "incr is a parameter of POST, not of GET");
	expect(fixture, "PUT", "incr=1", 400, "incr is a parameter of POST, not of PUT");
	expect(fixture, "GET", "lock", 400, "lock is a parameter of PUT and DELETE, not of GET");
	expect(fixture, "PUT", "at=1", 400, "at is a parameter of GET, not of PUT");
}

TEST(etcd_consul_and_redis_style_requests_are_refused_with_a_hint)
{
	make_cache(*state);
	expect(*state, "PUT", "cas=7", 400, "If-Match");
	expect(*state, "GET", "cas=7", 400, "If-Match");
	expect(*state, "GET", "recurse", 400, "/keys?prefix=");
	expect(*state, "DELETE", "recurse", 400, "/keys?prefix=");
	expect(*state, "GET", "wait=true", 400, "Prefer: wait=");
	expect(*state, "GET", "rev=2", 400, "?at=SEQ");
	expect(*state, "GET", "revision=2", 400, "?at=SEQ");
	expect(*state, "GET", "seq=2", 400, "?at=SEQ");
	expect(*state, "PUT", "if_seq=0", 400, "If-Match");
	expect(*state, "PUT", "NX", 400, "If-None-Match");
	expect(*state, "PUT", "prevExist=false", 400, "If-None-Match");
	expect(*state, "PUT", "ex=5", 400, "?ttl=");
	expect(*state, "GET", "Version=2", 400, "?history");
	API_EXPECT(*state, {"GET", "/keys?recurse", 400, "/keys?prefix=", API_PLAIN},
		   {"GET", "/health", 404, "GET /readyz", API_PLAIN},
		   {"PUT", "/txn", 404, "POST /changes with a JSON array", API_PLAIN},
		   {"GET", "/backup", 404, "aryavarth backup FOLDER", API_PLAIN},
		   {"GET", "/watch/a?x", 404, "GET /changes?follow", API_PLAIN},
		   {"GET", "/watches", 404, "/keys/watches", API_PLAIN});
}

TEST(put_in_cache_mode_ignores_unknown_parameters_but_refuses_typos)
{
	make_cache(*state);
	for (size_t i = 0; i < sizeof(harmless) / sizeof(harmless[0]); i++) {
		expect(*state, "PUT", harmless[i], 204, NULL);
		expect(*state, "DELETE", harmless[i], 400, "unknown-parameter");
	}
	expect(*state, "PUT", "slug=x&tll=1m", 400, "did you mean ttl?");
	expect(*state, "PUT", "slug=x&ttl=soon", 400, "ttl must be");
	API_EXPECT(*state, {"POST", "/keys?slug=x", 400, "unknown-parameter", API_PLAIN});
}
