/* SPDX-License-Identifier: MIT */
/* Promise: the result of a merge patch is in the memory budget before the patch is stored. */
/* Tier: tsan_soak */
#include <stdio.h>

#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

static void patch(struct api_fixture *fixture, struct api_request *request)
{
	api_request_init(request, "PATCH", "/keys/doc");
	api_request_body(request, ary_bytes_of("{\"b\":1}"));
	(void)api_request_send(fixture, request);
}

TEST(patch_whose_result_exceeds_the_memory_budget_is_refused_and_not_stored)
{
	struct api_fixture *fixture = *state;
	struct ary_budget *budget = ary_api_flight_bytes(fixture->api);
	const uint64_t used = API_FLIGHT_BYTES_MAX - 500;
	struct api_request request;
	char value[600];

	(void)snprintf(value, sizeof(value), "{\"a\":\"%500s\"}", "");
	assert_int_equal(api_put(fixture, "/keys/doc", value), 201);
	uint64_t seq = ary_store_seq_of(fixture->store, ary_bytes_of("doc"));
	ary_budget_charge(budget, used);
	patch(fixture, &request);
	api_request_expect_problem(&request, "too-many-bytes");
	api_request_release(&request);
	assert_int_equal(ary_store_seq_of(fixture->store, ary_bytes_of("doc")), seq);
	ary_budget_give(budget, used);
	patch(fixture, &request);
	assert_int_equal(request.call.response.status, 200);
	assert_int_equal(ary_budget_used(budget), 0);
	api_request_release(&request);
}
