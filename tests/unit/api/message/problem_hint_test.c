/* SPDX-License-Identifier: MIT */
/* Promise: the response to a probably mistaken request suggests the right command, with a URL that
 * can be pasted. */
/* Tier: tsan_soak */
#include <string.h>

#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

TEST(mistaken_request_gets_a_hint_with_the_right_command)
{
	static const struct {
		const char *method, *target, *host;
		unsigned status;
		const char *detail;
	} rows[] = {
		{"PUT", "/keys/", "localhost", 405,
		 "the name of the key is missing; use: curl -T FILE http://localhost/keys/NAME\""},
		{"PUT", "/keys", "localhost", 405, "http://localhost/keys/NAME\""},
		{"POST", "/keys/a%20b", "localhost:80", 405,
		 "use: curl -X PUT --data-binary VALUE http://localhost:80/keys/a%20b\""},
		{"POST", "/keys-b64/YQ", "localhost", 405, "http://localhost/keys-b64/YQ\""},
		{"PUT", "/changes", "localhost", 405,
		 "use: curl -X POST -T FILE http://localhost/changes\""},
		{"PUT", "/notes.txt", "localhost", 404,
		 "keys are below /keys/; use: curl -T FILE http://localhost/keys/notes.txt\""},
		{"PUT", "/notes.txt", "", 404, "use: curl -T FILE URL/keys/notes.txt\""},
		{"GET", "/notes.txt", "localhost", 404, "GET / lists the resources"},
		{"POST", "/greeting?ttl=1m", "localhost", 404,
		 "use: curl -X PUT -d VALUE http://localhost/keys/greeting\""},
		{"DELETE", "/$(a)/b;c", "localhost", 404,
		 "use: curl -X DELETE http://localhost/keys/%24%28a%29/b%3Bc\""},
		{"GET", "/a//b", "localhost", 404, "use: curl http://localhost/keys/a//b\""},
		{"GET", "//keys/a", "localhost", 404, "begins with two slashes; leave out one\""},
		{"POST", "//changes", "", 404, "begins with two slashes; leave out one\""},
		{"POST", "/stats", "localhost", 405, "allowed: GET, HEAD, OPTIONS"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct api_request request;
		const struct ary_bytes *body = &request.call.response.body;

		api_request_init(&request, rows[i].method, rows[i].target);
		api_request_header(&request, "Host", rows[i].host);
		assert_int_equal(api_request_send(*state, &request), rows[i].status);
		if (memmem(body->data, body->size, rows[i].detail, strlen(rows[i].detail)) == NULL)
			fail_msg("%s %s: %.*s", rows[i].method, rows[i].target, (int)body->size,
				 (const char *)body->data);
		if (rows[i].status == 405)
			assert_non_null(api_request_field(&request, "Allow"));
		api_request_release(&request);
	}
}
