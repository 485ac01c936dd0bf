/* SPDX-License-Identifier: MIT */
/* Promise: GET /changes is understood as documented, also as a browser asks; and a browser never
 * gets a status that would make it give up, however busy the server is. */
/* Tier: tsan_soak */
#include <string.h>

#include "lib/http/api_fixture.h"
#include "lib/test.h"
#include "store/feed/feed.h"

GROUP(api_fixture_setup, api_fixture_teardown);

#define EVENTS "text/event-stream"

/* Sends a GET of TARGET with the header NAME (NULL: none), which must answer 200. */
static struct ary_changes ask(struct api_fixture *fixture, const char *target, const char *name,
			      const char *value)
{
	struct api_request request;
	struct ary_changes changes;

	api_request_init(&request, "GET", target);
	if (name != NULL)
		api_request_header(&request, name, value);
	assert_int_equal(api_request_send(fixture, &request), 200);
	changes = request.call.changes;
	assert_ptr_equal(changes.store, fixture->store);
	assert_string_equal(api_request_field(&request, "Cache-Control"), "no-store");
	changes.prefix = (struct ary_bytes){NULL, changes.prefix.size};
	api_request_release(&request);
	return changes;
}

TEST(feed_parameters_and_prefer_wait_are_parsed)
{
	struct api_fixture *fixture = *state;
	struct ary_changes changes = ask(fixture, "/changes", NULL, NULL);

	assert_int_equal(changes.after, 0);
	assert_int_equal(changes.prefix.size, 0);
	assert_false(changes.follows || changes.is_sse);
	assert_int_equal(api_put(fixture, "/keys/a", "1"), 201);
	assert_int_equal(ask(fixture, "/changes?after=now", NULL, NULL).after,
			 ary_visibility_seq(fixture->store));
	changes = ask(fixture, "/changes?after=12&prefix=a%2Fb&follow", "Prefer", "wait=3");
	assert_int_equal(changes.after, 12);
	assert_int_equal(changes.prefix.size, 3);
	assert_true(changes.follows);
	assert_int_equal(changes.wait_ms, 0);
	assert_int_equal(ask(fixture, "/changes", "Prefer", "wait=3").wait_ms, 3000);
	assert_int_equal(ask(fixture, "/changes", "Prefer", "wait=300").wait_ms, 50000);
	assert_int_equal(ask(fixture, "/changes", "Prefer", "wait=2.5").wait_ms, 3000);
	assert_int_equal(ask(fixture, "/changes", "Prefer", "wait=30s").wait_ms, 30000);
	assert_int_equal(ask(fixture, "/changes", "Prefer", "wait=soon").wait_ms, 0);
}

TEST(event_stream_accept_and_last_event_id_are_parsed)
{
	struct api_fixture *fixture = *state;
	struct ary_changes changes = ask(fixture, "/changes", "Accept", EVENTS);

	assert_true(changes.follows && changes.is_sse);
	assert_false(ask(fixture, "/changes", "Accept", "*/*").is_sse);
	assert_int_equal(ask(fixture, "/changes?after=5", "Last-Event-ID", "7").after, 7);
	assert_int_equal(ask(fixture, "/changes?after=5", "Last-Event-ID", "").after, 5);
	assert_int_equal(ask(fixture, "/changes?after=5&lastEventId=7", "Accept", EVENTS).after, 7);
	assert_int_equal(ask(fixture, "/changes?after=5&lastEventId=", "Accept", EVENTS).after, 5);
	assert_int_equal(ask(fixture, "/changes?lastEventId=7", "Last-Event-ID", "8").after, 8);
	/* No store has got there, so the client begins anew. */
	assert_int_equal(ask(fixture, "/changes", "Last-Event-ID", "x").after, ARY_SEQ_MAX);
}

TEST(client_allows_a_full_resync_only_by_accept_event_stream_with_resync_allowed)
{
	assert_true(ask(*state, "/changes", "Accept", EVENTS "; resync=allowed").allows_resync);
	assert_false(ask(*state, "/changes", "Accept", EVENTS ";resync=no").allows_resync);
	assert_false(ask(*state, "/changes", "Accept", "*/*;resync=allowed").allows_resync);
	assert_false(ask(*state, "/changes", "Accept", EVENTS).allows_resync);
}

/* Sends a GET that a browser would send, and one of another client, which gets SLUG. */
static void expect_browser_retries(struct api_fixture *fixture, const char *slug)
{
	struct api_request request;

	api_request_init(&request, "GET", "/changes?follow");
	api_request_send(fixture, &request);
	api_request_expect_problem(&request, slug);
	api_request_release(&request);
	api_request_init(&request, "GET", "/changes");
	api_request_header(&request, "Accept", EVENTS);
	assert_int_equal(api_request_send(fixture, &request), 200);
	assert_string_equal(api_request_field(&request, "Content-Type"), EVENTS);
	assert_memory_equal(request.call.response.body.data, "retry: ", 7);
	api_request_release(&request);
}

TEST(unavailable_server_tells_an_event_source_to_retry)
{
	struct api_fixture fixture;

	api_fixture_create(&fixture, NULL);
	expect_browser_retries(&fixture, "starting");
	api_fixture_serve(&fixture);
	assert_true(ary_budget_take(ary_api_watchers(fixture.api), 1));
	expect_browser_retries(&fixture, "too-many-watchers");
	ary_budget_give(ary_api_watchers(fixture.api), 1);
	ary_api_set_draining(fixture.api);
	expect_browser_retries(&fixture, "shutting-down");
	api_fixture_destroy(&fixture);
}
