/* SPDX-License-Identifier: MIT */
/* Promise: while the disk hangs, /readyz fails and every kind of write gets 503 at once. Reads,
 * /livez, /stats and /metrics go on. */
/* Tier: tsan */
#include "lib/http/api_fixture.h"
#include "lib/test.h"
#include "store/core/state.h"

EACH(api_fixture_setup, api_fixture_teardown);

#define SET "{\"cmd\":\"Set\",\"key\":\"b\",\"value\":\"1\"}"

static const struct {
	const char *method, *target, *type, *body;
} writes[] = {
	{"PUT", "/keys/a", "text/plain", "2"},
	{"DELETE", "/keys/a", NULL, NULL},
	{"DELETE", "/keys?prefix=a", NULL, NULL},
	{"POST", "/keys/a?incr=1", NULL, NULL},
	{"PATCH", "/keys/a", "application/merge-patch+json", "{}"},
	{"POST", "/keys?prefix=n/", "text/plain", "1"},
	{"POST", "/changes", "application/json", "[" SET "]"},
	{"POST", "/changes", "application/x-ndjson", SET "\n"},
	{"POST", "/compact", NULL, NULL},
};

TEST(hung_disk_gives_writes_503_while_reads_succeed)
{
	static const char *const reads[] = {"/keys/a",	     "/keys",  "/livez",
					    "/readyz?reads", "/stats", "/metrics"};
	struct api_fixture *fixture = *state;
	struct api_request request;

	assert_int_equal(api_put(fixture, "/keys/a", "1"), 201);
	atomic_store(&fixture->store->hung_call, UINT64_MAX);
	assert_int_equal(api_send(fixture, "GET", "/readyz"), 503);
	for (size_t i = 0; i < sizeof(writes) / sizeof(writes[0]); i++) {
		api_request_init(&request, writes[i].method, writes[i].target);
		if (writes[i].body != NULL) {
			api_request_header(&request, "Content-Type", writes[i].type);
			api_request_body(&request, ary_bytes_of(writes[i].body));
		}
		if (api_request_send(fixture, &request) != 503)
			fail_msg("write %zu got %u", i, request.call.response.status);
		api_request_expect_problem(&request, "read-only");
		api_request_release(&request);
	}
	for (size_t i = 0; i < sizeof(reads) / sizeof(reads[0]); i++)
		assert_int_equal(api_send(fixture, "GET", reads[i]), 200);
	atomic_store(&fixture->store->hung_call, 0);
	assert_int_equal(api_send(fixture, "GET", "/readyz"), 200);
	assert_int_equal(api_put(fixture, "/keys/a", "2"), 204);
}
