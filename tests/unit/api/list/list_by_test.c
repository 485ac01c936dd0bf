/* SPDX-License-Identifier: MIT */
/* Promise: a list with `include=by` names the writer of each key that the caller may write, and of
 * no other. A count and a multi-get refuse `by`. */
/* Tier: tsan_soak */
#include "lib/http/api_rows.h"
#include "lib/test.h"

EACH(api_fixture_setup_without_syncs, api_fixture_teardown);

TEST(only_a_caller_who_may_write_a_key_sees_its_writer)
{
	assert_int_equal(api_put(*state, "/keys/a/0", ""), 201);
	api_rows_allow(*state, "write", "a/");
	API_EXPECT(*state, {"PUT", "/keys/a/1", 201, NULL, API_TOKEN},
		   {"GET", "/keys?include=by", 200,
		    "\"size\":0},{\"key\":\"a/1\",\"seq\":3,\"size\":0,\"by\":\"ann\"}", API_TOKEN},
		   {"GET", "/keys", 200, "\"seq\":3,\"size\":0}]", API_TOKEN},
		   {"GET", "/keys?count&include=by", 400, "count can be combined", API_TOKEN},
		   {"GET", "/keys?key=a/1&include=by", 400, "in a list, also by", API_TOKEN});
	api_rows_allow(*state, "read", "a/");
	API_EXPECT(*state, {"GET", "/keys?include=by", 200, "\"seq\":3,\"size\":0}]", API_TOKEN});
}
