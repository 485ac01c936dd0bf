/* SPDX-License-Identifier: MIT */
/* Promise: GET /changes returns each change once and in order, as lines or as events, after the
 * revision that the client names. Every complete response ends with a Mark. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>

#include "lib/http/changes.h"
#include "lib/http/load.h"
#include "lib/http/wire.h"
#include "lib/test.h"

GROUP(rest_setup, rest_teardown);

TEST(feed_from_the_start_lists_the_live_keys_and_ends_with_a_progress_mark)
{
	struct rest *rest = rest_start(NULL);
	struct stream stream;
	unsigned long long seq;

	changes_open(rest, "/changes", &stream);
	assert_int_equal(changes_expect(&stream, "Mark", NULL), 0);
	changes_expect_end(&stream);
	changes_put(rest, "a", "1");
	changes_put(rest, "b", "2");
	rest_expect(rest, "DELETE", "/keys/a", 204);
	changes_open(rest, "/changes", &stream);
	assert_non_null(strstr(stream.head, "Content-Type: application/x-ndjson\r"));
	assert_non_null(strstr(stream.head, "Cache-Control: no-store\r"));
	seq = changes_expect(&stream, "Set", "b");
	assert_true(changes_expect(&stream, "Mark", NULL) > seq);
	changes_expect_end(&stream);
	rest_end(rest);
}

TEST(feed_with_after_now_returns_only_a_progress_mark_under_write_load)
{
	struct rest *rest = rest_start(NULL);
	struct load *load = load_start(rest->server->port, 4);
	struct stream stream;

	load_await(load, 10);
	/* The load also counts deletes of missing keys, which use no seq. */
	for (unsigned i = 0; i < 10; i++)
		changes_put(rest, "own", "1");
	for (unsigned i = 0; i < 200; i++) {
		changes_open(rest, "/changes?after=now", &stream);
		assert_true(changes_expect(&stream, "Mark", NULL) >= 10);
		changes_expect_end(&stream);
	}
	load_stop(load);
	load_destroy(load);
	rest_end(rest);
}

TEST(feed_resumes_after_the_given_revision)
{
	struct rest *rest = *state;
	struct stream stream;
	char target[64];
	unsigned long long seq;

	changes_put(rest, "on/a", "1");
	changes_open(rest, "/changes?prefix=on/", &stream);
	changes_expect(&stream, "Set", "on/a");
	seq = changes_expect(&stream, "Mark", NULL);
	changes_expect_end(&stream);
	changes_put(rest, "on/b", "1");
	changes_put(rest, "off", "1");
	rest_expect(rest, "DELETE", "/keys/on/a", 204);
	snprintf(target, sizeof(target), "/changes?prefix=on/&after=%llu", seq);
	changes_open(rest, target, &stream);
	changes_expect(&stream, "Set", "on/b");
	seq = changes_expect(&stream, "Rm", "on/a");
	assert_int_equal(changes_expect(&stream, "Mark", NULL), seq);
	changes_expect_end(&stream);
	changes_open(rest, "/changes?after=now", &stream);
	assert_int_equal(changes_expect(&stream, "Mark", NULL), seq);
	changes_expect_end(&stream);
}

/* A seq that the store does not know is from another store, or was lost in a power failure. */
TEST(feed_after_an_unknown_revision_sends_a_reset_and_all_current_keys)
{
	struct rest *rest = *state;
	struct stream stream;

	changes_put(rest, "new/a", "1");
	changes_open(rest, "/changes?prefix=new/&after=123456789", &stream);
	assert_int_equal(changes_expect(&stream, "Reset", NULL), 0);
	changes_expect(&stream, "Set", "new/a");
	changes_expect(&stream, "Mark", NULL);
	changes_expect_end(&stream);
}

/* nginx asks that way if nobody tells it otherwise. */
TEST(feed_over_http_1_0_is_sent_without_chunked_encoding)
{
	struct rest *rest = *state;
	struct stream stream;

	changes_put(rest, "old/a", "1");
	stream_open_with(&stream, rest->server->port,
			 "GET /changes?prefix=old/ HTTP/1.0\r\nHost: localhost\r\n\r\n");
	assert_int_equal(stream.status, 200);
	assert_false(stream.is_chunked);
	changes_expect(&stream, "Set", "old/a");
	changes_expect(&stream, "Mark", NULL);
	changes_expect_end(&stream);
}

/* The connection ends after the reply, so the second request gets none. It must not break the
 * first. */
TEST(pipelined_request_does_not_break_the_feed)
{
	struct rest *rest = *state;
	struct stream stream;

	changes_put(rest, "two/a", "1");
	stream_open_with(&stream, rest->server->port,
			 "GET /changes?prefix=two/ HTTP/1.1\r\nHost: localhost\r\n\r\n"
			 "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n");
	changes_expect(&stream, "Set", "two/a");
	changes_expect(&stream, "Mark", NULL);
	assert_null(stream_next(&stream, WIRE_TIMEOUT_MS));
	assert_true(stream.is_complete);
	assert_true(wire_is_closed_within(stream.fd, WIRE_TIMEOUT_MS));
	stream_close(&stream);
}

TEST(half_closed_client_gets_the_whole_feed)
{
	struct rest *rest = *state;
	struct stream stream;

	changes_put(rest, "half/a", "1");
	stream_open_half(&stream, rest->server->port,
			 "GET /changes?prefix=half/ HTTP/1.1\r\nHost: localhost\r\n\r\n");
	changes_expect(&stream, "Set", "half/a");
	changes_expect(&stream, "Mark", NULL);
	changes_expect_end(&stream);
}

TEST(feed_with_an_invalid_or_unknown_parameter_gets_400)
{
	struct rest *rest = *state;

	rest_expect(rest, "GET", "/changes?after=yesterday", 400);
	rest_expect(rest, "GET", "/changes?after=-1", 400);
	rest_expect(rest, "GET", "/changes?follow=perhaps", 400);
	rest_expect(rest, "GET", "/changes?since=1", 400);
	rest_expect(rest, "HEAD", "/changes", 200);
	rest_expect(rest, "GET", "/changes", 200);
}
