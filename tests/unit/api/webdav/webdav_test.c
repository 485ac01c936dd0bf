/* SPDX-License-Identifier: MIT */
/* Promise: a cache answers PROPFIND and MKCOL as sccache needs, and stores nothing for them. Other
 * stores refuse both, and name --cache-bytes. */
/* Tier: tsan_soak */
#include "api/message/context.h"
#include "lib/http/api_rows.h"
#include "lib/test.h"

static int setup(void **state)
{
	int result = api_fixture_setup(state);
	struct api_fixture *fixture = *state;

	fixture->api->options.cache_bytes = 1 << 30;
	return result;
}

EACH(setup, api_fixture_teardown);

TEST(propfind_gets_404_and_mkcol_gets_201)
{
	struct api_request request;

	API_EXPECT(*state, {"MKCOL", "/keys/a/b/", 201, NULL, API_PLAIN},
		   {"MKCOL", "/keys/", 201, NULL, API_PLAIN},
		   {"PROPFIND", "/keys/a/b/", 404, "no-such-resource", "Depth", "0"},
		   {"PROPFIND", "/keys/", 404, NULL, API_PLAIN},
		   {"GET", "/keys?count", 200, "{\"count\":0}", API_PLAIN},
		   {"MKCOL", "/stats", 405, NULL, API_PLAIN},
		   {"MKCOL", "/a/", 404, NULL, API_PLAIN},
		   {"PROPPATCH", "/keys/a", 501, NULL, API_PLAIN});
	api_request_init(&request, "PROPFIND", "/keys/a/");
	api_request_body(&request, ary_bytes_of("<propfind xmlns=\"DAV:\"><allprop/></propfind>"));
	assert_int_equal(api_request_send(*state, &request), 404);
	api_request_release(&request);
}

TEST(token_that_may_write_a_subfolder_may_propfind_and_mkcol_its_parent_folder)
{
	api_rows_allow(*state, "write", "a/b/");
	API_EXPECT(*state, {"PROPFIND", "/keys/a/", 404, NULL, API_TOKEN},
		   {"MKCOL", "/keys/a/", 201, NULL, API_TOKEN},
		   {"PROPFIND", "/keys/a/b/", 401, NULL, API_PLAIN},
		   {"MKCOL", "/keys/a/b/", 401, NULL, API_PLAIN});
	api_rows_allow(*state, "get", "a/b/");
	API_EXPECT(*state, {"PROPFIND", "/keys/a/b/", 404, NULL, API_TOKEN},
		   {"MKCOL", "/keys/a/b/", 403, NULL, API_TOKEN});
}

TEST_WITH(webdav_methods_get_501_with_a_hint_unless_in_cache_mode, api_fixture_setup,
	  api_fixture_teardown)
{
	api_rows_allow(*state, "write", "");
	API_EXPECT(*state, {"PROPFIND", "/keys/a/", 501, "--cache-bytes", API_TOKEN},
		   {"MKCOL", "/keys/a/", 501, "--cache-bytes", API_PLAIN},
		   {"MKCOL", "/nowhere", 501, "--cache-bytes", API_PLAIN},
		   {"PROPFIND", "*", 501, "--cache-bytes", API_PLAIN});
}
