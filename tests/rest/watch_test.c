/* SPDX-License-Identifier: MIT */
/* Promise: a client that watches GET /changes gets each change soon and from where it was, as lines
 * or as events for a browser. A client that reads nothing, a full table and a stop end its stream
 * as documented, and nothing is kept for it afterwards. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/changes.h"
#include "lib/http/wire.h"
#include "lib/test.h"

GROUP(rest_setup, rest_teardown);

#define AS_BROWSER "Accept: text/event-stream\r\n"

static void open_events(struct rest *rest, const char *target, const char *headers,
			struct stream *stream)
{
	stream_open(stream, rest->server->port, target, headers);
	assert_int_equal(stream->status, 200);
	assert_non_null(strstr(stream->head, "Content-Type: text/event-stream\r"));
	assert_non_null(strstr(stream->head, "X-Accel-Buffering: no\r"));
	/* No empty line follows: that would end an event without data. */
	assert_memory_equal(stream_next(stream, WIRE_TIMEOUT_MS), "retry: ", 7);
}

TEST(watcher_gets_the_changes_of_its_prefix)
{
	struct rest *rest = *state;
	struct stream stream;
	unsigned long long seq;

	changes_put(rest, "live/a", "1");
	changes_open(rest, "/changes?prefix=live/&follow", &stream);
	changes_expect(&stream, "Set", "live/a");
	changes_expect(&stream, "Mark", NULL);
	changes_put(rest, "other", "1");
	assert_null(stream_next(&stream, CHANGES_SILENCE_MS));
	changes_put(rest, "live/a", "2");
	seq = changes_expect(&stream, "Set", "live/a");
	assert_int_equal(changes_expect(&stream, "Mark", NULL), seq);
	rest_expect(rest, "DELETE", "/keys/live/a", 204);
	changes_expect(&stream, "Rm", "live/a");
	changes_expect(&stream, "Mark", NULL);
	stream_close(&stream);
}

TEST(watcher_gets_an_expire_event)
{
	struct rest *rest = *state;
	struct stream stream;

	changes_open(rest, "/changes?prefix=brief/&follow&after=now", &stream);
	changes_expect(&stream, "Mark", NULL);
	rest_expect_put(rest, "/keys/brief/a?ttl=1", "1", 1, 201);
	changes_expect(&stream, "Set", "brief/a");
	/* If the server was busy for a second, one Mark follows both. */
	const char *line = stream_next(&stream, WIRE_TIMEOUT_MS);
	if (line != NULL && strstr(line, "\"cmd\":\"Mark\"") != NULL)
		line = stream_next(&stream, WIRE_TIMEOUT_MS);
	assert_non_null(line);
	assert_non_null(strstr(line, "\"cmd\":\"Expire\""));
	assert_non_null(strstr(line, "\"key\":\"brief/a\""));
	changes_expect(&stream, "Mark", NULL);
	stream_close(&stream);
}

TEST(event_stream_resumes_from_last_event_id)
{
	struct rest *rest = *state;
	struct stream stream;
	unsigned long long id;
	char headers[100];

	changes_put(rest, "page/a", "1");
	open_events(rest, "/changes?prefix=page/", AS_BROWSER, &stream);
	id = changes_expect_event(&stream, "Set", "page/a");
	assert_true(id > 0);
	assert_true(changes_expect_event(&stream, "Mark", NULL) >= id);
	changes_put(rest, "page/b", "1");
	assert_true(changes_expect_event(&stream, "Set", "page/b") > id);
	changes_expect_event(&stream, "Mark", NULL);
	stream_close(&stream);
	/* The browser repeats the address, and its last id is worth more. */
	snprintf(headers, sizeof(headers), AS_BROWSER "Last-Event-ID: %llu\r\n", id);
	open_events(rest, "/changes?prefix=page/&after=0", headers, &stream);
	changes_expect_event(&stream, "Set", "page/b");
	stream_close(&stream);
	open_events(rest, "/changes?prefix=page/", AS_BROWSER "Last-Event-ID: else\r\n", &stream);
	assert_int_equal(changes_expect_event(&stream, "Reset", NULL), 0);
	changes_expect_event(&stream, "Set", "page/a");
	stream_close(&stream);
}

/* A browser gets long values by another request. Lines have them whole, in parts if the log has. */
TEST(long_value_is_omitted_from_sse_events_but_sent_in_ndjson)
{
	enum { LONG = 65537, LARGE = 3 << 20 };
	struct rest *rest = *state;
	struct stream events, lines;
	char *value = malloc(LARGE);
	int parts = 0;
	const char *line;

	assert_non_null(value);
	memset(value, 'x', LARGE);
	open_events(rest, "/changes?prefix=long/&after=now", AS_BROWSER, &events);
	changes_expect_event(&events, "Mark", NULL);
	changes_open(rest, "/changes?prefix=long/&after=now&follow", &lines);
	changes_expect(&lines, "Mark", NULL);
	rest_expect_put(rest, "/keys/long/a", value, LONG, 201);
	changes_expect_event(&events, "Set", "long/a");
	assert_null(strstr(events.line, "\"value"));
	changes_expect_event(&events, "Mark", NULL);
	changes_expect(&lines, "Set", "long/a");
	assert_non_null(strstr(lines.line, "\"value"));
	changes_expect(&lines, "Mark", NULL);
	rest_expect_put(rest, "/keys/long/b", value, LARGE, 201);
	changes_expect_event(&events, "Set", "long/b");
	assert_null(strstr(events.line, "\"value"));
	while ((line = stream_next(&lines, WIRE_TIMEOUT_MS)) != NULL &&
	       strstr(line, "\"cmd\":\"Part\"") != NULL)
		parts++;
	assert_non_null(line);
	assert_non_null(strstr(line, "\"key\":\"long/b\""));
	assert_int_equal(changes_number(line, "count"), parts);
	changes_expect(&lines, "Mark", NULL);
	stream_close(&events);
	stream_close(&lines);
	free(value);
}

/* Waits until the server has noticed that a watcher has gone, and nobody is left. */
static void wait_for_slot(struct rest *rest)
{
	long status;

	do
		status = client_status(rest->client, "GET", "/changes?prefix=none");
	while (status == 503);
	assert_int_equal(status, 200);
}

/* EventSource gives up for good if it gets any other status than 200. */
TEST(watcher_over_the_watcher_limit_gets_503_but_an_sse_client_gets_200)
{
	static const char *const options[] = {"--watchers-max", "1", NULL};
	struct rest *rest = rest_start(options);
	struct stream first, second;

	changes_open(rest, "/changes?follow", &first);
	changes_expect(&first, "Mark", NULL);
	stream_open(&second, rest->server->port, "/changes", "");
	assert_int_equal(second.status, 503);
	assert_non_null(strstr(second.head, "\nRetry-After: "));
	stream_close(&second);
	stream_open(&second, rest->server->port, "/changes", AS_BROWSER);
	assert_int_equal(second.status, 200);
	assert_memory_equal(second.head + strlen("HTTP/1.1 200 OK\r"), "\n", 1);
	stream_close(&second);
	stream_close(&first);
	wait_for_slot(rest);
	rest_end(rest);
}

TEST(shutdown_ends_streams_cleanly)
{
	struct rest *rest = rest_start(NULL);
	struct stream lines, events;

	changes_open(rest, "/changes?follow", &lines);
	changes_expect(&lines, "Mark", NULL);
	open_events(rest, "/changes", AS_BROWSER, &events);
	changes_expect_event(&events, "Mark", NULL);
	changes_put(rest, "last", "1");
	rest_end(rest);
	changes_expect(&lines, "Set", "last");
	while (stream_next(&lines, WIRE_TIMEOUT_MS) != NULL)
		assert_non_null(strstr(lines.line, "\"cmd\":\"Mark\""));
	assert_true(lines.is_complete);
	changes_expect_event(&events, "Set", "last");
	while (stream_next(&events, WIRE_TIMEOUT_MS) != NULL)
		continue;
	assert_true(events.is_complete);
	stream_close(&lines);
	stream_close(&events);
}

/* Data that the client does not read stays in the socket buffers. The server holds at most one
 * chunk. */
TEST(watcher_that_reads_nothing_is_disconnected_and_frees_its_slot)
{
	enum { SIZE = 256 * 1024, VALUES = 64 };
	static const char *const options[] = {
		"--reply-timeout-ms", "3000", "--durability", "never", "--watchers-max", "1", NULL};
	struct rest *rest = rest_start(options);
	struct stream stream;
	char *value = malloc(SIZE);

	assert_non_null(value);
	memset(value, 'x', SIZE);
	changes_open(rest, "/changes?follow", &stream);
	changes_expect(&stream, "Mark", NULL);
	for (int i = 0; i < VALUES; i++) {
		char target[32];

		snprintf(target, sizeof(target), "/keys/%d", i);
		rest_expect_put(rest, target, value, SIZE, 201);
		assert_true(rest_flight_bytes(rest) < 4 * SIZE);
	}
	rest_expect_flight(rest, 0);
	wait_for_slot(rest);
	while (stream_next(&stream, WIRE_TIMEOUT_MS) != NULL)
		continue;
	assert_false(stream.is_complete);
	stream_close(&stream);
	free(value);
	rest_end(rest);
}
