/* SPDX-License-Identifier: MIT */
/* Promise: disk faults are reported accurately. No uncertain write is acknowledged, reads continue,
 * and /readyz and /stats give the cause. */
/* Tier: tsan_soak */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

static int setup(void **state)
{
	struct api_fixture *fixture = ARY_NEW(struct api_fixture);

	api_fixture_create(fixture, NULL);
	api_fixture_serve(fixture);
	assert_int_equal(api_put(fixture, "/keys/old", "value"), 201);
	*state = fixture;
	return 0;
}

EACH(setup, api_fixture_teardown);

static void expect_problem(struct api_fixture *fixture, const char *method, const char *target,
			   unsigned status, const char *slug)
{
	struct api_request request;

	api_request_init(&request, method, target);
	assert_int_equal(api_request_send(fixture, &request), status);
	api_request_expect_problem(&request, slug);
	api_request_release(&request);
}

static void expect_body_has(struct api_fixture *fixture, const char *target, unsigned status,
			    const char *text)
{
	struct api_request request;
	struct ary_buf body = {0};

	api_request_init(&request, "GET", target);
	assert_int_equal(api_request_send(fixture, &request), status);
	assert_true(ary_buf_append(&body, request.call.response.body));
	assert_true(ary_buf_append(&body, (struct ary_bytes){(const uint8_t *)"", 1}));
	if (strstr((const char *)body.data, text) == NULL)
		fail_msg("%s: %s", target, (const char *)body.data);
	ary_buf_release(&body);
	api_request_release(&request);
}

TEST(failed_fsync_gets_500_outcome_unknown_and_makes_the_store_read_only)
{
	struct api_fixture *fixture = *state;
	struct api_request request;

	fault_env_fail(fixture->faults, (struct fault){.kind = FAULT_FILE_SYNC, .nth = 1});
	expect_problem(fixture, "PUT", "/keys/new", 500, "outcome-unknown");
	expect_problem(fixture, "PUT", "/keys/new", 503, "read-only");
	expect_problem(fixture, "DELETE", "/keys/old", 503, "read-only");
	expect_problem(fixture, "POST", "/compact", 503, "read-only");
	api_request_init(&request, "POST", "/compact");
	api_request_header(&request, "Prefer", "respond-async");
	assert_int_equal(api_request_send(fixture, &request), 503);
	api_request_expect_problem(&request, "read-only");
	assert_string_equal(api_request_field(&request, "Retry-After"), "60");
	api_request_release(&request);
	assert_int_equal(api_send(fixture, "GET", "/keys/old"), 200);
	assert_int_equal(api_send(fixture, "GET", "/livez"), 200);
	expect_body_has(fixture, "/readyz", 503, "[-]log failed: ");
	expect_body_has(fixture, "/readyz?verbose", 503, "[+]disk ok\n");
	assert_int_equal(api_send(fixture, "GET", "/readyz?reads"), 200);
	expect_body_has(fixture, "/stats", 200, "\"read_only\":true");
	expect_body_has(fixture, "/stats", 200, "\"fault\":\"");
}

TEST(write_that_finds_the_disk_full_is_not_stored)
{
	struct api_fixture *fixture = *state;

	fault_env_fail(fixture->faults,
		       (struct fault){.kind = FAULT_FILE_WRITE, .nth = 1, .os_errno = ENOSPC});
	expect_problem(fixture, "PUT", "/keys/new", 507, "no-space");
	assert_int_equal(api_send(fixture, "GET", "/keys/new"), 404);
	assert_int_equal(api_send(fixture, "GET", "/keys/old"), 200);
	assert_int_equal(api_put(fixture, "/keys/new", "value"), 201);
}

TEST_WITH(full_disk_shows_in_readiness_and_stats, NULL, NULL)
{
	struct api_fixture fixture;

	api_fixture_create(&fixture, NULL);
	fault_env_set_space(fixture.faults, 0, 1000);
	api_fixture_serve(&fixture);
	expect_body_has(&fixture, "/readyz", 503, "[-]disk failed: ");
	expect_body_has(&fixture, "/metrics", 200, "\naryavarth_ready 0\n");
	expect_problem(&fixture, "PUT", "/keys/new", 507, "no-space");
	assert_int_equal(api_send(&fixture, "GET", "/keys/new"), 404);
	expect_body_has(&fixture, "/readyz", 503, "[-]disk failed: ");
	expect_body_has(&fixture, "/readyz?verbose", 503, "[+]log ok\n");
	assert_int_equal(api_send(&fixture, "GET", "/readyz?reads"), 200);
	assert_int_equal(api_send(&fixture, "GET", "/readyz?reads=false"), 503);
	expect_body_has(&fixture, "/stats", 200, "\"disk_full\":true");
	expect_body_has(&fixture, "/stats", 200, "\"disk_free_bytes\":0");
	api_fixture_destroy(&fixture);
}

TEST(read_error_gets_500_and_not_404)
{
	struct api_fixture *fixture = *state;

	fault_env_fail(fixture->faults, (struct fault){.kind = FAULT_FILE_READ, .nth = 1});
	expect_problem(fixture, "GET", "/keys/old", 500, "io-error");
	assert_int_equal(api_send(fixture, "GET", "/keys/old"), 200);
}

TEST(failed_compaction_is_reported_and_loses_no_data)
{
	struct api_fixture *fixture = *state;

	assert_int_equal(api_put(fixture, "/keys/old", "value"), 204);
	fault_env_fail(fixture->faults, (struct fault){.kind = FAULT_FILE_WRITE,
						       .name = "0.log.tmp",
						       .nth = 1,
						       .os_errno = ENOSPC});
	expect_problem(fixture, "POST", "/compact", 507, "no-space");
	expect_body_has(fixture, "/compact", 200, "\"result\":\"no-space\"");
	expect_body_has(fixture, "/compact", 200, "\"error\":\"");
	assert_int_equal(api_send(fixture, "GET", "/keys/old"), 200);
	assert_int_equal(api_send(fixture, "POST", "/compact"), 200);
	expect_body_has(fixture, "/compact", 200, "\"result\":\"ok\"");
	assert_int_equal(api_send(fixture, "GET", "/keys/old"), 200);
}
