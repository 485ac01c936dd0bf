/* SPDX-License-Identifier: MIT */
/* Promise: a value whose response is cached is not read again. Only a plain GET, with nothing
 * specific to its client, uses the cache. */
/* Tier: tsan_soak */
#include <stdlib.h>

#include "base/alloc.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

static int setup(void **state)
{
	struct api_fixture *fixture = ARY_NEW(struct api_fixture);

	api_fixture_create(fixture, "http://there");
	api_fixture_serve(fixture);
	assert_int_equal(api_put(fixture, "/keys/a", "value"), 201);
	*state = fixture;
	return 0;
}

EACH(setup, api_fixture_teardown);

static uint64_t asked_seq;
static uint64_t asked_ms;
static bool answer;

static bool find_cached(struct ary_call *call, uint64_t seq, uint64_t now_ms)
{
	(void)call;
	asked_seq = seq;
	asked_ms = now_ms;
	return answer;
}

/* Sends METHOD /keys/a with HEADER (NULL: none) and its VALUE. Release REQUEST. */
static unsigned ask(struct api_fixture *fixture, struct api_request *request, const char *method,
		    const char *header, const char *value)
{
	asked_seq = 0;
	api_request_init(request, method, "/keys/a");
	if (header != NULL)
		api_request_header(request, header, value);
	request->call.find_cached = find_cached;
	return api_request_send(fixture, request);
}

TEST(cache_hit_does_not_read_the_log)
{
	struct api_fixture *fixture = *state;
	struct api_request request;

	answer = true;
	fault_env_fail(fixture->faults,
		       (struct fault){.kind = FAULT_FILE_READ, .nth = 1, .forever = true});
	assert_int_equal(ask(fixture, &request, "GET", NULL, NULL), 200);
	assert_true(request.call.response.is_cached);
	assert_true(asked_seq != 0);
	assert_true(request.call.response.value_seq == asked_seq);
	assert_null(request.call.response.body.data);
	api_request_release(&request);
	answer = false;
	assert_int_equal(ask(fixture, &request, "GET", NULL, NULL), 500);
	api_request_release(&request);
}

TEST(cache_miss_gives_a_cacheable_response)
{
	struct api_request request;

	answer = false;
	assert_int_equal(ask(*state, &request, "GET", NULL, NULL), 200);
	assert_false(request.call.response.is_cached);
	assert_true(request.call.response.value_seq == asked_seq);
	assert_true(request.call.response.modified_ms > 0);
	assert_true(request.call.response.modified_ms <= asked_ms + 1000);
	assert_true(ary_bytes_equal(request.call.response.body, ary_bytes_of("value")));
	api_request_release(&request);
}

TEST(head_conditional_and_client_specific_requests_bypass_the_cache)
{
	static const struct {
		const char *method;
		const char *header;
		const char *value;
		unsigned status;
	} rows[] = {
		{"HEAD", NULL, NULL, 200},
		{"GET", "Origin", "http://there", 200},
		{"GET", "X-Request-Id", "a", 200},
		{"GET", "Prefer", "server-timing", 200},
		{"GET", "If-None-Match", "\"0\"", 200},
		{"GET", "If-None-Match", "*", 304},
		{"GET", "If-Match", "*", 200},
		{"GET", "If-Match", "\"0\"", 412},
	};

	answer = true;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct api_request request;

		assert_int_equal(ask(*state, &request, rows[i].method, rows[i].header,
				     rows[i].value),
				 rows[i].status);
		assert_int_equal(asked_seq, 0);
		assert_false(request.call.response.is_cached);
		assert_int_equal(request.call.response.value_seq, 0);
		api_request_release(&request);
	}
}

/* The answer says that the connection ends, which no kept one does. */
/* The answer would be another one at that time, although the seq is the same. */
TEST(value_with_a_ttl_is_not_cached)
{
	struct api_fixture *fixture = *state;
	struct api_request request;
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of("a"),
		.attributes.expires_ms = ary_wall_ms(ary_env_posix()) + 86400000,
	};

	/* Nor is it asked for: it would be said to be there. */
	answer = true;
	assert_int_equal(ary_store_write(fixture->store, &write), ARY_OK);
	assert_int_equal(ask(fixture, &request, "GET", NULL, NULL), 200);
	assert_true(asked_seq == 0);
	assert_false(request.call.response.is_cached);
	assert_true(request.call.response.value_seq == 0);
	api_request_release(&request);
}

/* http must know which of the two answers it has kept. */
TEST(cacheable_response_records_whether_it_has_last_modified)
{
	struct api_fixture *fixture = *state;
	uint64_t written_ms = ary_wall_ms(ary_env_posix()) / 1000 * 1000 + 60000;
	struct api_request request;

	answer = false;
	fault_env_set_wall_ms(fixture->faults, written_ms);
	assert_int_equal(api_put(fixture, "/keys/a", "later"), 204);
	assert_int_equal(ask(fixture, &request, "GET", NULL, NULL), 200);
	assert_true(request.call.response.value_seq == asked_seq);
	assert_false(request.call.response.has_last_modified);
	assert_null(api_request_field(&request, "Last-Modified"));
	api_request_release(&request);
	fault_env_set_wall_ms(fixture->faults, written_ms + 2000);
	assert_int_equal(ask(fixture, &request, "GET", NULL, NULL), 200);
	assert_true(request.call.response.value_seq == asked_seq);
	assert_true(request.call.response.has_last_modified);
	assert_true(request.call.response.modified_ms == written_ms + 1000);
	assert_non_null(api_request_field(&request, "Last-Modified"));
	api_request_release(&request);
	fault_env_reset(fixture->faults);
}

TEST(cache_is_bypassed_during_shutdown)
{
	struct api_fixture *fixture = *state;
	struct api_request request;

	answer = true;
	ary_api_set_draining(fixture->api);
	assert_int_equal(ask(fixture, &request, "GET", NULL, NULL), 200);
	assert_int_equal(asked_seq, 0);
	assert_true(request.call.response.close);
	assert_int_equal(request.call.response.value_seq, 0);
	api_request_release(&request);
}
