/* SPDX-License-Identifier: MIT */
/* Promise: /livez says only that the process responds. /readyz says whether requests are served,
 * and why not, from before the log replay until shutdown. */
/* Tier: tsan */
#include "lib/http/api_fixture.h"
#include "lib/test.h"

static void expect(struct api_fixture *fixture, const char *target, unsigned status,
		   const char *text)
{
	struct api_request request;

	api_request_init(&request, "GET", target);
	assert_int_equal(api_request_send(fixture, &request), status);
	assert_string_equal(api_request_field(&request, "Content-Type"),
			    "text/plain; charset=utf-8");
	assert_string_equal(api_request_field(&request, "Cache-Control"), "no-store");
	assert_int_equal(api_request_field(&request, "Retry-After") != NULL, status == 503);
	if (!ary_bytes_equal(request.call.response.body, ary_bytes_of(text)))
		fail_msg("%s: %.*s", target, (int)request.call.response.body.size,
			 (const char *)request.call.response.body.data);
	api_request_release(&request);
}

TEST(livez_is_200_while_starting_serving_and_stopping)
{
	struct api_fixture fixture;

	api_fixture_create(&fixture, NULL);
	expect(&fixture, "/livez", 200, "ok\n");
	api_fixture_serve(&fixture);
	expect(&fixture, "/livez?verbose", 200, "[+]process ok\nok\n");
	ary_api_set_draining(fixture.api);
	expect(&fixture, "/livez", 200, "ok\n");
	api_fixture_destroy(&fixture);
}

TEST(readyz_reports_replay_progress)
{
	struct api_fixture fixture;

	api_fixture_create(&fixture, NULL);
	expect(&fixture, "/readyz", 503,
	       "[-]replay failed: 0.0 % of 0 bytes are read\nnot ready\n");
	ary_api_set_progress(fixture.api, 250, 1000);
	expect(&fixture, "/readyz", 503,
	       "[-]replay failed: 25.0 % of 1000 bytes are read\nnot ready\n");
	expect(&fixture, "/healthz?verbose", 503,
	       "[-]replay failed: 25.0 % of 1000 bytes are read\n[+]drain ok\nnot ready\n");
	ary_api_set_progress(fixture.api, 2000, 1000);
	expect(&fixture, "/readyz", 503,
	       "[-]replay failed: 100.0 % of 1000 bytes are read\nnot ready\n");
	api_fixture_serve(&fixture);
	expect(&fixture, "/readyz", 200, "ok\n");
	api_fixture_destroy(&fixture);
}

TEST(readyz_lists_its_checks_only_with_the_verbose_parameter)
{
	static const char all[] = "[+]replay ok\n[+]log ok\n[+]disk ok\n[+]drain ok\nok\n";
	struct api_fixture fixture;

	api_fixture_create(&fixture, NULL);
	api_fixture_serve(&fixture);
	expect(&fixture, "/readyz?verbose", 200, all);
	expect(&fixture, "/healthz?verbose=1", 200, all);
	expect(&fixture, "/healthz", 200, "ok\n");
	api_fixture_destroy(&fixture);
}

TEST(readyz_for_reads_is_503_during_replay_and_shutdown)
{
	struct api_fixture fixture;

	api_fixture_create(&fixture, NULL);
	expect(&fixture, "/readyz?reads", 503,
	       "[-]replay failed: 0.0 % of 0 bytes are read\nnot ready\n");
	api_fixture_serve(&fixture);
	expect(&fixture, "/healthz?reads&verbose", 200, "[+]replay ok\n[+]drain ok\nok\n");
	ary_api_set_draining(fixture.api);
	expect(&fixture, "/readyz?reads", 503,
	       "[-]drain failed: the server is stopping\nnot ready\n");
	api_fixture_destroy(&fixture);
}

TEST(ready_fails_while_stopping)
{
	struct api_fixture fixture;

	api_fixture_create(&fixture, NULL);
	api_fixture_serve(&fixture);
	ary_api_set_draining(fixture.api);
	expect(&fixture, "/readyz", 503, "[-]drain failed: the server is stopping\nnot ready\n");
	api_fixture_destroy(&fixture);
}
