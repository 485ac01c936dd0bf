/* SPDX-License-Identifier: MIT */
/* Promise: GET /metrics answers at any time in the format of Prometheus, has each series once, and
 * its statistics are correct, also if several threads answer requests. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "api/admin/request_stats.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

/* The metrics now; owned. */
static char *scrape(struct api_fixture *fixture)
{
	struct api_request request;
	char *text;

	api_request_init(&request, "GET", "/metrics");
	assert_int_equal(api_request_send(fixture, &request), 200);
	assert_string_equal(api_request_field(&request, "Content-Type"),
			    "text/plain; version=0.0.4; charset=utf-8");
	assert_string_equal(api_request_field(&request, "Cache-Control"), "no-store");
	text = malloc(request.call.response.body.size + 1);
	assert_non_null(text);
	memcpy(text, request.call.response.body.data, request.call.response.body.size);
	text[request.call.response.body.size] = '\0';
	api_request_release(&request);
	return text;
}

/* Fails unless LINE is in the metrics now, once. */
static void expect_line(struct api_fixture *fixture, const char *line)
{
	char wanted[256];
	char *text = scrape(fixture);
	const char *at;

	snprintf(wanted, sizeof(wanted), "\n%s\n", line);
	at = strstr(text, wanted);
	if (at == NULL || strstr(at + 1, wanted) != NULL)
		fail_msg("not once: %s in\n%s", line, text);
	free(text);
}

TEST(metrics_count_writes_and_compactions)
{
	struct api_fixture *fixture = *state;

	assert_int_equal(api_put(fixture, "/keys/a", "1"), 201);
	assert_int_equal(api_put(fixture, "/keys/a", "2"), 204);
	assert_int_equal(api_put(fixture, "/keys/b", "3"), 201);
	assert_int_equal(api_send(fixture, "DELETE", "/keys/a"), 204);
	assert_int_equal(api_send(fixture, "POST", "/compact"), 200);
	expect_line(fixture, "aryavarth_build_info{version=\"1.2.3\"} 1");
	expect_line(fixture, "aryavarth_ready 1");
	expect_line(fixture, "aryavarth_read_only 0");
	expect_line(fixture, "aryavarth_disk_hung 0");
	expect_line(fixture, "aryavarth_keys 1");
	expect_line(fixture, "aryavarth_writes_total{op=\"set\"} 3");
	expect_line(fixture, "aryavarth_writes_total{op=\"remove\"} 1");
	expect_line(fixture, "aryavarth_writes_total{op=\"expire\"} 0");
	expect_line(fixture, "aryavarth_compactions_total{result=\"ok\"} 1");
	expect_line(fixture, "aryavarth_compactions_total{result=\"failed\"} 0");
	expect_line(fixture, "aryavarth_watchers 0");
}

static unsigned long long number(const char *text, const char *name)
{
	const char *at = strstr(text, name);

	assert_non_null(at);
	return strtoull(at + strlen(name), NULL, 10);
}

TEST(sync_duration_histogram_counts_every_fsync)
{
	char *text;

	assert_int_equal(api_put(*state, "/keys/a", "1"), 201);
	text = scrape(*state);
	assert_true(number(text, "\naryavarth_syncs_total ") > 0);
	assert_int_equal(number(text, "\naryavarth_sync_duration_seconds_count "),
			 number(text, "\naryavarth_syncs_total "));
	free(text);
}

/* Counts a request as a thread of http does. */
static void answer(struct api_fixture *fixture, struct ary_request_stats *traffic,
		   const char *method, const char *target, uint64_t duration_ns)
{
	struct api_request request;
	struct ary_outcome outcome = {.duration_ns = duration_ns};

	api_request_init(&request, method, target);
	outcome.status = api_request_send(fixture, &request);
	ary_request_stats_count(traffic, &request.call, &outcome);
	api_request_release(&request);
}

TEST(requests_of_all_threads_are_summed)
{
	struct api_fixture *fixture = *state;
	struct ary_request_stats *one = ary_request_stats_add_thread(fixture->api);
	struct ary_request_stats *other = ary_request_stats_add_thread(fixture->api);

	assert_int_equal(api_put(fixture, "/keys/a", "1"), 201);
	answer(fixture, one, "GET", "/keys/a", 1000000);
	answer(fixture, other, "GET", "/keys/a", 1000001);
	answer(fixture, other, "GET", "/keys/none", 20000000000);
	answer(fixture, one, "GET", "/keys-b64/bm9uZQ", 0);
	answer(fixture, one, "BREW", "/keys/a", 0);
	answer(fixture, one, "GET", "/problems/no-space", 0);
	answer(fixture, other, "GET", "/no\"thing", 0);
	ary_request_stats_set_connections(one, 3);
	ary_request_stats_set_connections(other, 4);
#define REQUESTS(labels, count) "aryavarth_http_requests_total{" labels "} " count
	expect_line(fixture, REQUESTS("method=\"GET\",route=\"/keys/{key}\",code=\"200\"", "2"));
	expect_line(fixture, REQUESTS("method=\"GET\",route=\"/keys/{key}\",code=\"404\"", "1"));
	expect_line(fixture,
		    REQUESTS("method=\"GET\",route=\"/keys-b64/{key64}\",code=\"404\"", "1"));
	expect_line(fixture, REQUESTS("method=\"other\",route=\"other\",code=\"501\"", "1"));
	expect_line(fixture,
		    REQUESTS("method=\"GET\",route=\"/problems/{slug}\",code=\"200\"", "1"));
	expect_line(fixture, REQUESTS("method=\"GET\",route=\"other\",code=\"404\"", "1"));
	expect_line(fixture, "aryavarth_connections 7");
#define BUCKET(bound, count) \
	"aryavarth_http_request_duration_seconds_bucket{le=\"" bound "\"} " count
	expect_line(fixture, BUCKET("0.0005", "4"));
	expect_line(fixture, BUCKET("0.001", "5"));
	expect_line(fixture, BUCKET("0.0025", "6"));
	expect_line(fixture, BUCKET("10", "6"));
	expect_line(fixture, BUCKET("+Inf", "7"));
	expect_line(fixture, "aryavarth_http_request_duration_seconds_count 7");
	expect_line(fixture, "aryavarth_http_request_duration_seconds_sum 20.002000001");
}

/* http refuses malformed requests before they are admitted. */
TEST(request_refused_before_routing_still_has_its_method_parsed_for_the_metrics_label)
{
	struct api_fixture *fixture = *state;
	struct ary_call call;

	ary_call_init(&call);
	call.request.method = ary_bytes_of("POST");
	call.request.target = ary_bytes_of("/keys");
	ary_api_refuse(fixture->api, &call, 431, "headers-too-large", "");
	assert_int_equal(call.method, ARY_POST);
	ary_api_release_call(&call);
}

TEST_WITH(metrics_are_served_during_startup_and_shutdown, NULL, NULL)
{
	struct api_fixture fixture;
	char *text;

	api_fixture_create(&fixture, NULL);
	expect_line(&fixture, "aryavarth_ready 0");
	text = scrape(&fixture);
	assert_null(strstr(text, "aryavarth_keys"));
	free(text);
	api_fixture_serve(&fixture);
	expect_line(&fixture, "aryavarth_ready 1");
	ary_api_set_draining(fixture.api);
	expect_line(&fixture, "aryavarth_ready 0");
	api_fixture_destroy(&fixture);
}

TEST(process_metrics_report_memory_open_files_and_cpu_time)
{
	const char *cpu = "\nprocess_cpu_seconds_total ";
	double before = (double)clock() / CLOCKS_PER_SEC;
	char *text = scrape(*state);
	double after = (double)clock() / CLOCKS_PER_SEC;

	assert_true(number(text, "\nprocess_resident_memory_bytes ") > 100000);
	assert_true(number(text, "\nprocess_virtual_memory_bytes ") >
		    number(text, "\nprocess_resident_memory_bytes "));
	assert_in_range(number(text, "\nprocess_open_fds "), 3, 1000);
	assert_true(number(text, "\nprocess_max_fds ") >= number(text, "\nprocess_open_fds "));
	assert_true(number(text, "\nprocess_start_time_seconds ") > 1000000000);
	assert_non_null(strstr(text, cpu));
	double told = strtod(strstr(text, cpu) + strlen(cpu), NULL);
	/* The system may count in hundredths of a second. */
	assert_true(told > before - 0.02 && told < after + 0.02);
	free(text);
}
