/* SPDX-License-Identifier: MIT */
/* Promise: GET /stats?traffic has the requests for keys of the last five minutes, of all threads,
 * each in the step in which it ended. Older requests never come back when the ring wraps around. */
/* Tier: tsan */
#include "api/admin/traffic.h"

#include <stdlib.h>

#include "api/message/context.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

/* Requests that are counted alike. */
struct requests {
	const char *method;
	const char *target;
	unsigned count;
	uint64_t uptime_ms;
	uint64_t duration_ns; /* 0: not timed */
	unsigned status;      /* 0: that of the response */
};

static void count(struct api_fixture *fixture, struct ary_traffic *ring, struct requests requests)
{
	struct api_request request;

	api_request_init(&request, requests.method, requests.target);
	unsigned status = api_request_send(fixture, &request);
	for (unsigned i = 0; i < requests.count; i++)
		ary_traffic_count(ring, &request.call, requests.status ? requests.status : status,
				  requests.duration_ns > 0 ? &requests.duration_ns : NULL,
				  fixture->api->started_monotonic_ms + requests.uptime_ms);
	api_request_release(&request);
}

static void count_gets(struct api_fixture *fixture, struct ary_traffic *ring, unsigned gets,
		       uint64_t uptime_ms, uint64_t duration_ns)
{
	count(fixture, ring, (struct requests){"GET", "/keys/a", gets, uptime_ms, duration_ns, 0});
}

static json_t *describe(struct api_fixture *fixture, uint64_t uptime_ms)
{
	return ary_traffic_describe(fixture->api, fixture->api->started_monotonic_ms + uptime_ms);
}

static json_int_t reads_of(const json_t *root, size_t step)
{
	const json_t *found = json_array_get(json_object_get(root, "steps"), step);

	assert_non_null(found);
	return json_integer_value(json_object_get(found, "reads"));
}

static void expect_total(struct api_fixture *fixture, uint64_t uptime_ms, const char *wanted)
{
	json_t *root = describe(fixture, uptime_ms);
	char *text = json_dumps(json_object_get(root, "total"), JSON_COMPACT);

	assert_string_equal(text, wanted);
	free(text);
	json_decref(root);
}

#define TOTAL(reads, writes, errors, p50, p99) \
	"{\"reads\":" #reads ",\"writes\":" #writes ",\"errors\":" #errors ",\"p50_us\":" #p50 \
	",\"p99_us\":" #p99 "}"

TEST(traffic_counts_only_data_requests_as_reads_writes_or_errors)
{
	struct api_fixture *fixture = *state;
	struct ary_traffic *ring = ary_traffic_add_thread(fixture->api);
	static const struct requests all[] = {
		{"GET", "/keys/a", 1, 0, 0, 0},	    {"HEAD", "/keys", 2, 0, 0, 0},
		{"GET", "/changes", 4, 0, 0, 0},    {"DELETE", "/keys/a", 8, 0, 0, 0},
		{"PUT", "/keys/a", 16, 0, 0, 499},  {"GET", "/keys/a", 32, 0, 0, 500},
		{"OPTIONS", "/keys/a", 1, 0, 9, 0}, {"GET", "/readyz", 1, 0, 9, 503},
		{"GET", "/stats", 1, 0, 9, 0},	    {"GET", "/places", 1, 0, 9, 0},
		{"GET", "/nothing", 1, 0, 9, 0},    {"POST", "/multiget", 64, 0, 0, 200},
	};

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		count(fixture, ring, all[i]);
	expect_total(fixture, 0, TOTAL(71, 24, 32, null, null));
}

TEST(traffic_buckets_sum_all_threads_and_expire_after_five_minutes)
{
	struct api_fixture *fixture = *state;
	struct ary_traffic *one = ary_traffic_add_thread(fixture->api);
	struct ary_traffic *other = ary_traffic_add_thread(fixture->api);

	count_gets(fixture, one, 1, 0, 0);
	count_gets(fixture, other, 2, 4999, 0);
	count_gets(fixture, one, 4, 5000, 0);
	json_t *root = describe(fixture, 10000);
	assert_int_equal(json_array_size(json_object_get(root, "steps")), 3);
	assert_int_equal(reads_of(root, 0), 3);
	assert_int_equal(reads_of(root, 1), 4);
	assert_int_equal(reads_of(root, 2), 0);
	json_decref(root);
	expect_total(fixture, 299999, TOTAL(7, 0, 0, null, null));
	expect_total(fixture, 300000, TOTAL(4, 0, 0, null, null));
	expect_total(fixture, 305000, TOTAL(0, 0, 0, null, null));
}

TEST(traffic_counts_older_than_five_minutes_do_not_return_when_the_ring_buffer_wraps)
{
	struct api_fixture *fixture = *state;
	struct ary_traffic *busy = ary_traffic_add_thread(fixture->api);
	struct ary_traffic *idle = ary_traffic_add_thread(fixture->api);

	count_gets(fixture, idle, 1000, 0, 1);
	for (uint64_t step = 0; step < 150; step++)
		count_gets(fixture, busy, 1, step * 5000, step < 90 ? 1000000000 : 100000);
	expect_total(fixture, 745000, TOTAL(60, 0, 0, 75, 100));
}

TEST(latency_quantiles_are_interpolated_and_capped_at_the_last_bucket)
{
	struct api_fixture *fixture = *state;
	struct ary_traffic *ring = ary_traffic_add_thread(fixture->api);

	count_gets(fixture, ring, 80, 0, 900000);
	count_gets(fixture, ring, 20, 0, 70000000);
	expect_total(fixture, 0, TOTAL(100, 0, 0, 813, 97500));
	count_gets(fixture, ring, 200, 0, 60000000000);
	expect_total(fixture, 0, TOTAL(300, 0, 0, 10000000, 10000000));
}

TEST(stats_include_traffic_only_with_the_traffic_parameter)
{
	static const char *const targets[] = {"/stats?traffic", "/stats?traffic=0", "/stats"};

	for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++) {
		struct api_request request;
		const struct ary_response *response = &request.call.response;

		api_request_init(&request, "GET", targets[i]);
		assert_int_equal(api_request_send(*state, &request), 200);
		json_t *root =
			json_loadb((const char *)response->body.data, response->body.size, 0, NULL);
		assert_int_equal(json_is_object(json_object_get(root, "traffic")), i == 0);
		json_decref(root);
		api_request_release(&request);
	}
}
