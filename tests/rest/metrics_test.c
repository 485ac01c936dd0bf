/* SPDX-License-Identifier: MIT */
/* Promise: a running server counts each request once, however it ends, and with --access-log it
 * writes a line for it, which has a time and no secrets. */
/* Tier: tsan */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/test.h"

static int setup(void **state)
{
	static const char *const options[] = {"--access-log", "--body-timeout-ms", "1500", NULL};

	*state = rest_start(options);
	return 0;
}

EACH(setup, rest_teardown);

/* What the server has said; owned. */
/* How often the server has written TEXT, waiting for TIMES of them: a line may come a moment after
 * its reply. */
static unsigned count_lines(const struct rest *rest, const char *text, unsigned times)
{
	unsigned count = 0;

	for (int tries = 0; tries < 1000; tries++) {
		char *messages = server_read_messages(rest->server);

		count = 0;
		for (const char *at = messages; (at = strstr(at, text)) != NULL; at++)
			count++;
		free(messages);
		if (count >= times)
			break;
		test_sleep_ms(10);
	}
	return count;
}

/* The number behind NAME in GET /metrics; 0: it is not there. */
static unsigned long long metric(struct rest *rest, const char *name)
{
	struct client_reply reply;
	unsigned long long number = 0;
	const char *at;

	assert_int_equal(client_ask(rest->client, "GET", "/metrics", NULL, &reply), 200);
	at = strstr((const char *)reply.body, name);
	if (at != NULL)
		number = strtoull(at + strlen(name), NULL, 10);
	client_reply_release(&reply);
	return number;
}

#define KEY_REQUESTS(method, code) \
	"\naryavarth_http_requests_total{method=\"" method "\",route=\"/keys/{key}\",code=\"" code \
	"\"} "

#define MEASURED "\naryavarth_http_request_duration_seconds_count "

TEST(each_request_is_counted_and_logged_once)
{
	struct rest *rest = *state;
	char *messages;

	rest_expect_put(rest, "/keys/a", "hello", 5, 201);
	for (int i = 0; i < 10; i++)
		rest_expect_value(rest, "/keys/a", "hello", 5);
	rest_expect(rest, "HEAD", "/keys/a", 200);
	rest_expect(rest, "GET", "/keys/none", 404);
	assert_int_equal(metric(rest, KEY_REQUESTS("PUT", "201")), 1);
	assert_int_equal(metric(rest, KEY_REQUESTS("GET", "200")), 10);
	assert_int_equal(metric(rest, KEY_REQUESTS("HEAD", "200")), 1);
	assert_int_equal(metric(rest, KEY_REQUESTS("GET", "404")), 1);
	assert_true(metric(rest, "\naryavarth_connections ") >= 1);
	/* The first GET read the value, and the others got the cached reply. */
	assert_int_equal(
		count_lines(rest, "method=GET target=\"/keys/a\" status=200 bytes=5 ms=", 10), 10);
	assert_int_equal(
		count_lines(rest, "method=HEAD target=\"/keys/a\" status=200 bytes=0 ms=", 1), 1);
	assert_int_equal(count_lines(rest, "method=PUT target=\"/keys/a\" status=201 ", 1), 1);
	/* Errors have an id, which the client got. */
	assert_int_equal(count_lines(rest, "id=- who=- method=GET target=\"/keys/none\"", 0), 0);
	messages = server_read_messages(rest->server);
	for (const char *line = messages; *line; line = strchr(line, '\n') + 1)
		assert_int_equal(strncmp(line, "time=20", 7), 0);
	free(messages);
}

/* Sends TEXT and reads the status. */
static int ask(const struct rest *rest, const char *text)
{
	struct wire_reply reply;
	int status = wire_ask(rest->server->port, text, strlen(text), &reply);

	wire_reply_release(&reply);
	return status;
}

TEST(refused_requests_and_change_feeds_are_counted_and_logged)
{
	struct rest *rest = *state;

	assert_int_equal(ask(rest, "PUT /keys/a HTTP/1.1\r\nHost: h\r\n"
				   "Content-Length: 999999999999\r\n\r\n"),
			 413);
	assert_int_equal(ask(rest, "GET /keys/a HTTP/1.1\r\nHost: other\r\n"
				   "Authorization: Bearer secret\r\n\r\n"),
			 421);
	rest_expect(rest, "GET", "/changes", 200);
	assert_int_equal(metric(rest, KEY_REQUESTS("PUT", "413")), 1);
	assert_int_equal(metric(rest, "{method=\"GET\",route=\"other\",code=\"421\"} "), 1);
	/* A stream is counted, and then has its line, when its client may have all of it. */
	assert_int_equal(count_lines(rest, "target=\"/changes\" status=200 ms=", 1), 1);
	assert_int_equal(metric(rest, "{method=\"GET\",route=\"/changes\",code=\"200\"} "), 1);
	assert_int_equal(count_lines(rest, "status=413 ", 1), 1);
	assert_int_equal(count_lines(rest, "secret", 0), 0);
}

/* Its client goes while the request waits for a key. */
TEST(request_of_a_disconnected_client_is_counted_once_as_499_or_404)
{
	static const char text[] = "GET /keys/none HTTP/1.1\r\nHost: h\r\nPrefer: wait=1\r\n"
				   "X-Request-Id: early\r\n\r\n";
	struct rest *rest = *state;
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0 && wire_send_on(fd, text, sizeof(text) - 1));
	test_sleep_ms(100);
	wire_close(fd);
	assert_int_equal(count_lines(rest, "target=\"/keys/none\" status=", 1), 1);
	assert_int_equal(metric(rest, KEY_REQUESTS("GET", "499")) +
				 metric(rest, KEY_REQUESTS("GET", "404")),
			 1);
}

/* The server answers after the library has given the request up. */
TEST(stalled_upload_is_counted_with_its_status_400)
{
	static const char text[] = "POST /changes HTTP/1.1\r\nHost: h\r\n"
				   "Transfer-Encoding: chunked\r\n\r\n5\r\n{\"seq\r\n";
	struct rest *rest = *state;
	struct wire_reply reply;
	unsigned long long measured = metric(rest, MEASURED);
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0 && wire_send(fd, text, sizeof(text) - 1));
	assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), 400);
	wire_reply_release(&reply);
	wire_close(fd);
	assert_int_equal(count_lines(rest, "method=POST target=\"/changes\" status=400 ", 1), 1);
	assert_int_equal(metric(rest, "{method=\"POST\",route=\"/changes\",code=\"400\"} "), 1);
	/* Only the two requests for metrics were. */
	assert_int_equal(metric(rest, MEASURED), measured + 2);
}

TEST(long_polls_are_excluded_from_the_latency_histogram)
{
	struct rest *rest = *state;
	unsigned long long measured = metric(rest, MEASURED);

	assert_int_equal(ask(rest, "GET /keys/none HTTP/1.1\r\nHost: h\r\n"
				   "Prefer: wait=1\r\n\r\n"),
			 404);
	assert_int_equal(metric(rest, MEASURED), measured + 1);
	assert_int_equal(ask(rest, "GET /keys/none HTTP/1.1\r\nHost: h\r\n"
				   "Prefer: server-timing\r\n\r\n"),
			 404);
	assert_int_equal(metric(rest, MEASURED), measured + 3);
}
