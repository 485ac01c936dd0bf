/* SPDX-License-Identifier: MIT */
/* Promise: a page of a search scans a bounded number of keys, and all pages together have each
 * match once. The pages do not depend on keys that the caller may not read. A request that cannot
 * filter refuses `contains`. */
/* Tier: tsan_soak */
#include <jansson.h>

#include "api/auth/tokens.h"
#include "base/hash.h"
#include "lib/http/api_rows.h"
#include "lib/list_support.h"
#include "lib/test.h"

EACH(api_fixture_setup_without_syncs, api_fixture_teardown);

enum { MANY = 6000 };

struct result {
	unsigned pages;
	size_t keys;
	uint32_t crc; /* of all bodies, with their `next` */
};

/* Follows TARGET through all its pages. */
static struct result search(struct api_fixture *fixture, const char *target)
{
	struct result result = {0};
	char next[64] = "", link[API_TARGET_BYTES_MAX];

	do {
		struct api_request request;

		(void)snprintf(link, sizeof(link), "%s&next=%s", target, next);
		assert_int_equal(get(fixture, link, NULL, &request), 200);
		struct ary_bytes body = request.call.response.body;
		json_t *page = json_loadb((const char *)body.data, body.size, 0, NULL);
		const char *token = json_string_value(json_object_get(page, "next"));

		result.pages++;
		result.keys += json_array_size(json_object_get(page, "keys"));
		result.crc = ary_crc32c_more(result.crc, body.data, body.size);
		(void)snprintf(next, sizeof(next), "%s", token != NULL ? token : "");
		json_decref(page);
		api_request_release(&request);
	} while (*next != '\0');
	return result;
}

TEST(contains_search_returns_each_match_once_across_scan_limited_pages)
{
	put_numbered(*state, "k/", 4, MANY, 0);
	API_EXPECT(*state, {"GET", "/keys?contains=5999", 200,
			    "{\"keys\":[],\"prefixes\":[],\"next\":\"", API_PLAIN});
	assert_in_range(search(*state, "/keys?contains=none").pages, 2, 3);
	assert_int_equal(search(*state, "/keys?contains=5999").keys, 1);
	assert_int_equal(search(*state, "/keys?contains=999&limit=1").keys, 6);
	assert_int_equal(search(*state, "/keys?contains=K&limit=1000").keys, MANY);
	assert_int_equal(search(*state, "/keys?contains=7&limit=1000&reverse").keys,
			 MANY - 6 * 9 * 9 * 9);
}

TEST(streamed_search_without_matches_stops_when_its_client_disconnects)
{
	struct api_request request;
	const struct ary_body_source *source = &request.call.response.source;
	struct ary_buf chunk = {0};
	bool is_end;

	put_numbered(*state, "k/", 5, 2 * MANY, 0);
	for (int fd = 0; fd >= -1; fd--) {
		assert_int_equal(get(*state, "/keys?contains=x", "text/plain", &request), 200);
		request.call.client_fd = fd;
		assert_int_equal(source->next(source->context, &chunk, &is_end), fd == 0);
		api_request_release(&request);
	}
	ary_buf_release(&chunk);
}

TEST(keys_without_read_permission_do_not_affect_pages)
{
	static const char *const targets[] = {"/keys?contains=none", "/keys?contains=999&limit=2",
					      "/keys?contains=999&reverse",
					      "/keys?contains=2999&delimiter=/"};
	enum { TARGETS = sizeof(targets) / sizeof(targets[0]) };
	struct api_fixture *fixture = *state;
	struct ary_tokens *tokens;
	uint32_t crcs[TARGETS];

	assert_int_equal(ary_tokens_parse(ary_bytes_of("anyone read - b/\nanyone read - d/\n"),
					  &tokens, NULL),
			 ARY_OK);
	ary_api_set_tokens(fixture->api, tokens);
	put_numbered(fixture, "b/", 4, MANY / 2, 0);
	put_numbered(fixture, "d/", 4, MANY / 2, 0);
	for (size_t i = 0; i < TARGETS; i++)
		crcs[i] = search(fixture, targets[i]).crc;
	put_numbered(fixture, "a/none", 3, 1000, 0);
	put_numbered(fixture, "c/none", 3, 1000, 0);
	put_numbered(fixture, "e/none", 3, 1000, 0);
	for (size_t i = 0; i < TARGETS; i++)
		assert_int_equal(search(fixture, targets[i]).crc, crcs[i]);
}

TEST(page_token_of_another_search_is_refused)
{
	struct api_request request;
	char target[API_TARGET_BYTES_MAX];

	put_all(*state, tree());
	assert_int_equal(get(*state, "/keys?contains=a&limit=1", NULL, &request), 200);
	assert_int_equal(sscanf(api_request_field(&request, "Link"), "<%199[^>]", target), 1);
	api_request_release(&request);
	assert_int_equal(api_send(*state, "GET", target), 200);
	target[strlen("/keys?contains=")] = 'b';
	API_EXPECT(*state, {"GET", target, 400, "with the same parameters", API_PLAIN});
}

TEST(contains_parameter_gets_400_on_anything_but_a_key_listing)
{
	assert_int_equal(api_put(*state, "/keys/a", "v"), 201);
	API_EXPECT(*state,
		   {"DELETE", "/keys?prefix=a&contains=x", 400, "unknown-parameter", API_PLAIN},
		   {"DELETE", "/keys?confirm&contains=", 400, "unknown-parameter", API_PLAIN},
		   {"DELETE", "/keys?prefix=a&shards=all&contains=x", 400, "unknown-", API_PLAIN},
		   {"DELETE", "/keys/a?contains=x", 400, "unknown-parameter", API_PLAIN},
		   {"POST", "/keys?contains=x", 400, "unknown-parameter", API_PLAIN},
		   {"GET", "/changes?contains=x", 400, "unknown-parameter", API_PLAIN},
		   {"GET", "/changes?undo=1&contains=x", 400, "unknown-parameter", API_PLAIN},
		   {"GET", "/keys?count&contains=x", 400, "count can be", API_PLAIN},
		   {"GET", "/keys?count&shards=all&contains=x", 400, "count can be", API_PLAIN},
		   {"GET", "/keys?key=a&contains=x", 400, "contains is for lists", API_PLAIN},
		   {"GET", "/keys?contains=A&include=value", 200, "\"value\":\"v\"", API_PLAIN});
}
