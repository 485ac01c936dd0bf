/* SPDX-License-Identifier: MIT */
/* Promise: a change feed is gzip only for a client that allows it in Accept. That client gets the
 * same lines, each as soon as without gzip, and a trailer only if the feed ends in order. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/changes.h"
#include "lib/http/wire.h"
#include "lib/program.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

#define GZIP "Accept-Encoding: gzip\r\n"
#define LINES_IN_GZIP GZIP "Accept: */*;compress=allowed\r\n"
#define EVENTS_IN_GZIP GZIP "Accept: text/event-stream;compress=allowed;resync=allowed\r\n"

enum { KEYS = 1000, VALUE_BYTES = 400, LARGE_BYTES = 3 << 20 };

static char filler[LARGE_BYTES];

/* Starts a server with the keys todo/0 to todo/999, whose revisions end near 1000. */
static struct rest *start_filled(const char *const *options)
{
	struct rest *rest = rest_start(options);
	struct client_request request = {.method = "POST", .target = "/changes", .has_body = true};
	struct client_reply reply;
	struct ary_buf lines = {0};

	memset(filler, 'x', sizeof(filler));
	for (int i = 0; i < KEYS; i++)
		assert_true(ary_buf_printf(
			&lines, "{\"cmd\":\"Set\",\"key\":\"todo/%d\",\"value\":\"%.*s\"}\n", i,
			VALUE_BYTES, filler));
	request.body = lines.data;
	request.body_size = lines.size;
	assert_int_equal(client_send(rest->client, &request, &reply), 200);
	client_reply_release(&reply);
	ary_buf_release(&lines);
	return rest;
}

static int setup(void **state)
{
	*state = start_filled(NULL);
	return 0;
}

GROUP(setup, rest_teardown);

static void expect_gzip(const struct stream *stream)
{
	assert_int_equal(stream->status, 200);
	assert_non_null(stream->gunzip);
	assert_non_null(strstr(stream->head, "Accept-Encoding"));
}

static void open_gzip(struct rest *rest, const char *target, const char *headers,
		      struct stream *stream)
{
	stream_open(stream, rest->server->port, target, headers);
	expect_gzip(stream);
}

/* Reads up to the next Mark. Returns the size of the text. */
static size_t read_to_mark(struct stream *stream)
{
	size_t size = 0;

	do {
		assert_non_null(stream_next(stream, WIRE_TIMEOUT_MS));
		size += strlen(stream->line) + 1;
	} while (strstr(stream->line, "\"cmd\":\"Mark\"") == NULL);
	return size;
}

static void expect_compressed_first_sync(struct stream *stream)
{
	assert_true(read_to_mark(stream) > (size_t)KEYS * VALUE_BYTES);
	assert_true(stream->body_bytes < KEYS * VALUE_BYTES / 8);
}

/* Reads the rest of STREAM, which must end with a valid trailer. Closes STREAM. */
static void expect_trailer(struct stream *stream)
{
	while (stream_next(stream, WIRE_TIMEOUT_MS) != NULL)
		continue;
	assert_true(stream->is_complete);
	assert_true(ary_gunzip_is_complete(stream->gunzip));
	stream_close(stream);
}

/* TARGET must have the same changes with gzip as without. */
static void expect_same_changes(struct rest *rest, const char *target)
{
	struct stream plain, packed;

	changes_open(rest, target, &plain);
	open_gzip(rest, target, LINES_IN_GZIP, &packed);
	for (;;) {
		assert_non_null(stream_next(&plain, WIRE_TIMEOUT_MS));
		if (strstr(plain.line, "\"cmd\":\"Mark\"") != NULL)
			break;
		assert_non_null(stream_next(&packed, WIRE_TIMEOUT_MS));
		assert_true(strcmp(packed.line, plain.line) == 0);
	}
	changes_expect(&packed, "Mark", NULL);
	expect_trailer(&packed);
	stream_close(&plain);
}

TEST(feed_is_plain_unless_both_headers_allow_gzip)
{
	static const char *const headers[] = {
		GZIP,
		GZIP "Accept: text/event-stream;resync=allowed\r\n",
		GZIP "Accept: */*;compress=never\r\n",
		GZIP "Accept: text/event-stream, */*;compress=allowed;q=0.5\r\n",
		"Accept: */*;compress=allowed\r\n",
		"Accept: */*;compress=allowed\r\nAccept-Encoding: br, gzip;q=0\r\n",
	};
	struct rest *rest = *state;
	struct stream stream;

	for (size_t i = 0; i < sizeof(headers) / sizeof(headers[0]); i++) {
		stream_open(&stream, rest->server->port, "/changes?prefix=todo/", headers[i]);
		assert_null(strstr(stream.head, "Content-Encoding"));
		read_to_mark(&stream);
		stream_close(&stream);
	}
}

TEST(feed_is_plain_if_gzip_is_off)
{
	struct rest *rest = start_filled((const char *const[]){"--gzip-bytes-min", "0", NULL});
	struct stream stream;

	for (int i = 0; i < 2; i++) {
		stream_open(&stream, rest->server->port, i == 0 ? "/changes" : "/changes?at=1000",
			    LINES_IN_GZIP);
		assert_null(strstr(stream.head, "Content-Encoding"));
		read_to_mark(&stream);
		stream_close(&stream);
	}
	rest_end(rest);
}

TEST(feed_that_ends_is_compressed_and_has_a_trailer_in_both_http_versions)
{
	static const char *const requests[] = {
		"GET /changes?prefix=todo/ HTTP/1.1\r\nHost: localhost\r\n" LINES_IN_GZIP "\r\n",
		"GET /changes?prefix=todo/ HTTP/1.0\r\n" LINES_IN_GZIP "\r\n",
		"GET /changes?at=1000 HTTP/1.1\r\nHost: localhost\r\n" LINES_IN_GZIP "\r\n",
		"GET /changes?at=1000 HTTP/1.0\r\n" LINES_IN_GZIP "\r\n",
	};
	struct rest *rest = *state;
	struct stream stream;

	for (size_t i = 0; i < sizeof(requests) / sizeof(requests[0]); i++) {
		stream_open_with(&stream, rest->server->port, requests[i]);
		expect_gzip(&stream);
		expect_compressed_first_sync(&stream);
		expect_trailer(&stream);
	}
	rest_expect_flight(rest, 0);
}

TEST(gzip_feed_has_the_same_changes_also_with_large_values_or_none)
{
	struct rest *rest = *state;

	rest_expect_put(rest, "/keys/large/a", filler, LARGE_BYTES, 201);
	rest_expect_put(rest, "/keys/large/b", filler, 200000, 201);
	expect_same_changes(rest, "/changes");
	expect_same_changes(rest, "/changes?prefix=none/");
	expect_same_changes(rest, "/changes?at=1000");
	expect_same_changes(rest, "/changes?at=3");
	expect_same_changes(rest, "/changes?undo=1000");
}

TEST(head_has_the_encoding_of_the_get)
{
	struct rest *rest = *state;
	struct stream stream;

	stream_open_with(&stream, rest->server->port,
			 "HEAD /changes HTTP/1.0\r\n" LINES_IN_GZIP "\r\n");
	expect_gzip(&stream);
	assert_null(stream_next(&stream, WIRE_TIMEOUT_MS));
	assert_int_equal(stream.body_bytes, 0);
	stream_close(&stream);
}

TEST(long_poll_has_a_trailer_after_a_change_and_after_a_timeout)
{
	struct rest *rest = *state;
	struct stream stream;

	open_gzip(rest, "/changes?prefix=poll/&after=now", LINES_IN_GZIP "Prefer: wait=1\r\n",
		  &stream);
	changes_expect(&stream, "Mark", NULL);
	expect_trailer(&stream);
	open_gzip(rest, "/changes?prefix=poll/&after=now", LINES_IN_GZIP "Prefer: wait=50\r\n",
		  &stream);
	changes_put(rest, "poll/a", "1");
	changes_expect(&stream, "Set", "poll/a");
	changes_expect(&stream, "Mark", NULL);
	expect_trailer(&stream);
}

TEST(watches_get_later_changes_at_once_and_stored_and_a_trailer_at_shutdown)
{
	enum { WATCHES = 4, LATER_BYTES = 10000 };
	struct rest *rest = start_filled(NULL);
	struct stream streams[WATCHES], plain;

	changes_open(rest, "/changes?follow", &plain);
	read_to_mark(&plain);
	/* The watches share frames, but each has begun with another text. */
	for (int i = 0; i < WATCHES; i++) {
		open_gzip(rest, "/changes?follow", i % 2 == 0 ? LINES_IN_GZIP : EVENTS_IN_GZIP,
			  &streams[i]);
		expect_compressed_first_sync(&streams[i]);
		rest_expect_put(rest, "/keys/todo/0", filler, LATER_BYTES, 204);
		for (int j = 0; j <= i; j++) {
			size_t before = streams[j].body_bytes;

			assert_true(read_to_mark(&streams[j]) > LATER_BYTES);
			assert_true(streams[j].body_bytes - before > LATER_BYTES);
		}
		assert_true(read_to_mark(&plain) > LATER_BYTES);
	}
	stream_close(&plain);
	/* For a large value, a watch of lines leaves the live feed. */
	rest_expect_put(rest, "/keys/large", filler, LARGE_BYTES, 201);
	for (int i = 0; i < WATCHES; i++) {
		read_to_mark(&streams[i]);
		assert_int_equal(streams[i].body_bytes > LARGE_BYTES, i % 2 == 0);
	}
	rest_expect_flight(rest, 0);
	rest_end(rest);
	for (int i = 0; i < WATCHES; i++)
		expect_trailer(&streams[i]);
}

TEST(first_sync_is_compressed_although_the_server_is_slow)
{
	char library[TMPDIR_PATH_BYTES];
	struct tmpdir folder;
	struct stream stream;

	tmpdir_create(&folder);
	program_link_preload("wrong_clock", tmpdir_join(&folder, "wrong_clock.so", library));
	setenv("LD_PRELOAD", library, 1);
	setenv("WRONG_CLOCK_IS_SLOW", "1", 1);
	struct rest *rest = start_filled(NULL);
	unsetenv("LD_PRELOAD");
	unsetenv("WRONG_CLOCK_IS_SLOW");
	open_gzip(rest, "/changes", LINES_IN_GZIP, &stream);
	expect_compressed_first_sync(&stream);
	expect_trailer(&stream);
	rest_end(rest);
	tmpdir_remove(&folder);
}

TEST(feed_that_is_aborted_has_no_trailer)
{
	struct rest *rest = rest_start(
		(const char *const[]){"--reply-timeout-ms", "200", "--watchers-max", "1", NULL});
	struct stream stream;

	for (int i = 0; i < 4; i++) {
		char target[32];

		snprintf(target, sizeof(target), "/keys/%d", i);
		rest_expect_put(rest, target, filler, LARGE_BYTES, 201);
	}
	open_gzip(rest, "/changes", LINES_IN_GZIP, &stream);
	while (client_status(rest->client, "GET", "/changes?prefix=none") == 503)
		continue;
	while (stream_next(&stream, WIRE_TIMEOUT_MS) != NULL)
		assert_null(strstr(stream.line, "\"cmd\":\"Mark\""));
	assert_false(stream.is_complete);
	assert_false(ary_gunzip_is_complete(stream.gunzip));
	stream_close(&stream);
	rest_end(rest);
}
