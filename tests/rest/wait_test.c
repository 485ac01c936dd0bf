/* SPDX-License-Identifier: MIT */
/* Promise: with `Prefer: wait`, a reply that would say "nothing new" comes when there is something
 * new, or when the time is over. Any other reply comes at once. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>

#include "env/thread.h"
#include "lib/http/changes.h"
#include "lib/http/wire.h"
#include "lib/test.h"

GROUP(rest_setup, rest_teardown);

/* Sends a GET of TARGET that wants to wait for SECONDS. */
static int ask(struct rest *rest, const char *target, int seconds, const char *headers)
{
	int fd = wire_open(rest->server->port);
	char request[300];

	assert_true(fd >= 0);
	snprintf(request, sizeof(request),
		 "GET %s HTTP/1.1\r\nHost: localhost\r\nPrefer: wait=%d\r\n%s\r\n", target, seconds,
		 headers);
	assert_true(wire_send(fd, request, strlen(request)));
	return fd;
}

/* The reply must not be there yet. */
static void expect_silence(int fd)
{
	struct wire_reply reply;

	assert_int_equal(wire_receive(fd, true, CHANGES_SILENCE_MS, &reply), 0);
	assert_false(reply.is_closed);
	wire_reply_release(&reply);
}

/* The reply must come now, with STATUS and BODY (NULL: any). */
static void expect_reply(int fd, int status, const char *body)
{
	struct wire_reply reply;

	assert_int_equal(wire_receive(fd, status != 304, WIRE_TIMEOUT_MS, &reply), status);
	if (body != NULL)
		assert_string_equal(reply.data + reply.head_size, body);
	wire_reply_release(&reply);
	wire_close(fd);
}

/* OUT gets the condition that a client sends which knows what METHOD of TARGET answers. */
static void take_tag(struct rest *rest, const char *method, const char *target, int status,
		     char out[64])
{
	struct client_reply reply;
	char tag[CLIENT_HEADER_BYTES];

	assert_int_equal(client_ask(rest->client, method, target, NULL, &reply), status);
	assert_non_null(client_header(&reply, "ETag", tag));
	snprintf(out, 64, "If-None-Match: %.32s\r\n", tag);
	client_reply_release(&reply);
}

static void if_none_match(struct rest *rest, const char *key, char out[64])
{
	char target[32];

	snprintf(target, sizeof(target), "/keys/%s", key);
	take_tag(rest, "GET", target, 200, out);
}

TEST(long_poll_returns_when_a_missing_key_is_created)
{
	struct rest *rest = *state;
	int fd = ask(rest, "/keys/result", 50, "");

	expect_silence(fd);
	changes_put(rest, "results", "another key");
	expect_silence(fd);
	changes_put(rest, "result", "42");
	expect_reply(fd, 200, "42");
	expect_reply(ask(rest, "/keys/result", 50, ""), 200, "42");
}

TEST(long_poll_returns_when_the_value_changes_or_is_deleted)
{
	struct rest *rest = *state;
	char known[64];
	int fd;

	changes_put(rest, "known", "1");
	if_none_match(rest, "known", known);
	fd = ask(rest, "/keys/known", 50, known);
	expect_silence(fd);
	changes_put(rest, "known", "2");
	expect_reply(fd, 200, "2");
	expect_reply(ask(rest, "/keys/known", 50, known), 200, "2");
	if_none_match(rest, "known", known);
	fd = ask(rest, "/keys/known", 50, known);
	expect_silence(fd);
	rest_expect(rest, "DELETE", "/keys/known", 204);
	expect_reply(fd, 404, NULL);
	expect_reply(ask(rest, "/keys/known", 50, known), 404, NULL);
}

/* A proxy that compresses the reply changes its tag. */
TEST(long_poll_accepts_an_etag_changed_by_a_proxy)
{
	struct rest *rest = *state;
	char known[64], changed[80];
	int fd;

	changes_put(rest, "zipped", "1");
	if_none_match(rest, "zipped", known);
	snprintf(changed, sizeof(changed), "%.*s-gzip\"\r\n", (int)strcspn(known, "\r") - 1, known);
	fd = ask(rest, "/keys/zipped", 50, changed);
	expect_silence(fd);
	changes_put(rest, "zipped", "2");
	expect_reply(fd, 200, "2");
}

TEST(long_poll_times_out_with_304_or_404)
{
	struct rest *rest = *state;
	char known[64];

	changes_put(rest, "same", "1");
	if_none_match(rest, "same", known);
	expect_reply(ask(rest, "/keys/same", 1, known), 304, NULL);
	expect_reply(ask(rest, "/keys/none", 1, ""), 404, NULL);
	expect_reply(ask(rest, "/keys/none", 0, ""), 404, NULL);
}

/* An expired value is gone although its record is still in the log. */
TEST(long_poll_returns_404_when_the_key_expires)
{
	struct rest *rest = *state;
	char known[64];

	take_tag(rest, "PUT", "/keys/brief?ttl=1", 201, known);
	expect_reply(ask(rest, "/keys/brief", 50, known), 404, NULL);
}

TEST(long_poll_of_the_feed_returns_on_a_change_or_timeout)
{
	struct rest *rest = *state;
	struct stream stream;

	stream_open(&stream, rest->server->port, "/changes?after=now&prefix=job/",
		    "Prefer: wait=50\r\n");
	assert_int_equal(stream.status, 200);
	changes_put(rest, "other", "1");
	assert_null(stream_next(&stream, CHANGES_SILENCE_MS));
	changes_put(rest, "job/1", "1");
	changes_expect(&stream, "Set", "job/1");
	changes_expect(&stream, "Mark", NULL);
	changes_expect_end(&stream);
	stream_open(&stream, rest->server->port, "/changes?after=now", "Prefer: wait=1\r\n");
	changes_expect(&stream, "Mark", NULL);
	changes_expect_end(&stream);
	stream_open(&stream, rest->server->port, "/changes?prefix=job/", "Prefer: wait=50\r\n");
	changes_expect(&stream, "Set", "job/1");
	changes_expect(&stream, "Mark", NULL);
	changes_expect_end(&stream);
}

/* Writes KEY again and again, on a connection of its own. */
struct writer {
	struct ary_thread thread;
	int port;
	_Atomic bool ends;
	unsigned long writes;
};

static void write_on(void *context)
{
	static const char request[] = "PUT /keys/busy HTTP/1.1\r\nHost: localhost\r\n"
				      "Content-Length: 1\r\n\r\nx";
	struct writer *writer = context;
	int fd = wire_open(writer->port);

	while (!atomic_load(&writer->ends) && wire_send(fd, request, sizeof(request) - 1)) {
		struct wire_reply reply;

		if (wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply) / 100 == 2)
			writer->writes++;
		wire_reply_release(&reply);
	}
	wire_close(fd);
}

TEST(long_poll_of_a_prefix_is_not_woken_by_writes_to_other_keys)
{
	struct rest *rest = *state;
	struct writer writer = {.port = rest->server->port};
	struct stream stream;

	assert_int_equal(ary_thread_start(&writer.thread, "writer", write_on, &writer, NULL),
			 ARY_OK);
	for (int i = 0; i < 8; i++) {
		stream_open(&stream, rest->server->port, "/changes?after=now&prefix=quiet/",
			    "Prefer: wait=50\r\n");
		assert_null(stream_next(&stream, CHANGES_SILENCE_MS));
		changes_put(rest, "quiet/1", "1");
		changes_expect(&stream, "Set", "quiet/1");
		changes_expect(&stream, "Mark", NULL);
		changes_expect_end(&stream);
	}
	atomic_store(&writer.ends, true);
	ary_thread_join(&writer.thread);
	assert_true(writer.writes > 10);
}

TEST(shutdown_ends_a_long_poll)
{
	struct rest *rest = rest_start(NULL);
	int fd = ask(rest, "/keys/none", 50, "");

	expect_silence(fd);
	rest_end(rest);
	expect_reply(fd, 404, NULL);
}
