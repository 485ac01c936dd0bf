/* SPDX-License-Identifier: MIT */
/* Promise: request bodies and values being sent hold at most --flight-bytes-max, to the byte. A
 * request that does not fit gets 503, and others are served. The budget is released however a
 * request ends. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/test.h"

enum { MIB = 1024 * 1024, CHUNK = MIB, CHUNKS = 8, FLIGHT_MAX = CHUNKS * CHUNK };
enum { TIMEOUT_MS = 20000, BODY_TIMEOUT_MS = 60000 };

/* One event loop, so that the /stats response is no longer in flight itself when the next bytes
 * come in. No reply cache, because cached responses do not count as in flight. */
static int setup(void **state)
{
	static const char *const options[] = {"--flight-bytes-max", "8MiB", "--threads", "1",
					      "--hot-bytes",	    "0",    NULL};

	*state = rest_start(options);
	return 0;
}

GROUP(setup, rest_teardown);

/* Announces SIZE bytes of KEY and sends SENT of them. */
static int upload(struct rest *rest, const char *key, size_t size, size_t sent)
{
	char *bytes = calloc(1, sent + 256);
	int head;
	int fd = wire_open(rest->server->port);

	assert_non_null(bytes);
	assert_true(fd >= 0);
	head = snprintf(bytes, 256,
			"PUT /keys/%s HTTP/1.1\r\nHost: h\r\nContent-Length: %zu\r\n\r\n", key,
			size);
	memset(bytes + head, 'u', sent);
	assert_true(wire_send(fd, bytes, (size_t)head + sent));
	free(bytes);
	return fd;
}

/* Sends the last byte of an upload; it must be stored. */
static void finish(int fd)
{
	struct wire_reply reply;

	assert_true(wire_send(fd, "u", 1));
	assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), 201);
	wire_reply_release(&reply);
	wire_close(fd);
}

static void reset(int fd)
{
	struct linger linger = {.l_onoff = 1, .l_linger = 0};

	setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger));
	wire_close(fd);
}

/* Fails unless REQUEST is told to come later, and as its first answer. */
static void expect_later(struct rest *rest, const char *request)
{
	struct wire_reply reply;
	char text[64];

	if (wire_ask(rest->server->port, request, strlen(request), &reply) != 503)
		fail_msg("answered %d: %s", reply.status, request);
	assert_non_null(wire_header(&reply, "Retry-After", text, sizeof(text)));
	assert_non_null(strstr(reply.data + reply.head_size, "\"/problems/too-many-bytes\""));
	wire_reply_release(&reply);
}

static void expect_status(struct rest *rest, const char *request, int status)
{
	struct wire_reply reply;

	if (wire_ask(rest->server->port, request, strlen(request), &reply) != status)
		fail_msg("answered %d, not %d: %s", reply.status, status, request);
	wire_reply_release(&reply);
}

static void expect_bodies_later(struct rest *rest)
{
	expect_later(rest, "PUT /keys/two HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nab");
	expect_later(rest, "PUT /keys/two HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n"
			   "Expect: 100-continue\r\n\r\n");
	expect_later(rest, "PUT /keys/two HTTP/1.1\r\nHost: h\r\nContent-Length: 4194304\r\n"
			   "Expect: 100-continue\r\n\r\n");
	expect_later(rest, "PUT /keys/two HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"
			   "2\r\nab\r\n0\r\n\r\n");
	expect_later(rest, "GET /keys/small HTTP/1.1\r\nHost: h\r\n\r\n");
}

static void expect_rest_goes_on(struct rest *rest)
{
	struct client_reply reply;
	char etag[CLIENT_HEADER_BYTES];
	char condition[CLIENT_HEADER_BYTES + 32];

	rest_expect(rest, "GET", "/livez", 200);
	rest_expect(rest, "GET", "/readyz", 200);
	rest_expect(rest, "GET", "/keys/two", 404);
	rest_expect(rest, "DELETE", "/keys/two", 404);
	rest_expect(rest, "DELETE", "/keys/gone", 204);
	rest_expect_put(rest, "/keys/empty", "", 0, 201);
	assert_int_equal(client_ask(rest->client, "HEAD", "/keys/small", NULL, &reply), 200);
	assert_string_equal(client_header(&reply, "Content-Length", etag), "5");
	assert_non_null(client_header(&reply, "ETag", etag));
	client_reply_release(&reply);
	snprintf(condition, sizeof(condition), "If-None-Match: %s", etag);
	assert_int_equal(client_ask(rest->client, "GET", "/keys/small", condition, &reply), 304);
	client_reply_release(&reply);
}

/* As many as there is room for, of which the last lacks LESS bytes; of each all but a byte. */
static void upload_all(struct rest *rest, int fds[CHUNKS], size_t less)
{
	char key[32];

	for (size_t i = 0; i < CHUNKS; i++) {
		size_t size = i < CHUNKS - 1 ? CHUNK : CHUNK - less;

		snprintf(key, sizeof(key), "upload-%zu", i);
		fds[i] = upload(rest, key, size, size - 1);
	}
}

static void finish_all(const int fds[CHUNKS])
{
	for (size_t i = 0; i < CHUNKS; i++)
		finish(fds[i]);
}

TEST(body_that_fits_the_memory_budget_is_stored_and_a_byte_more_gets_503)
{
	struct rest *rest = *state;
	int fds[CHUNKS];

	rest_expect_put(rest, "/keys/small", "small", 5, 201);
	rest_expect_put(rest, "/keys/gone", "gone", 4, 201);
	upload_all(rest, fds, 1);
	rest_expect_flight(rest, FLIGHT_MAX - 1);
	expect_bodies_later(rest);
	expect_rest_goes_on(rest);
	rest_expect_flight(rest, FLIGHT_MAX - 1);
	rest_expect_put(rest, "/keys/one", "1", 1, 201);
	finish_all(fds);
	rest_expect_flight(rest, 0);
	rest_expect_value(rest, "/keys/small", "small", 5);
	rest_expect(rest, "GET", "/keys/two", 404);
}

/* A body that was let in, and finds the room taken as it grows. */
TEST(body_that_outgrows_the_budget_gets_503)
{
	static char more[CHUNK];
	struct rest *rest = *state;
	struct wire_reply reply;
	int late = upload(rest, "late", CHUNK, 1000);
	int fds[CHUNKS];

	rest_expect_flight(rest, 1000);
	upload_all(rest, fds, 1000);
	rest_expect_flight(rest, FLIGHT_MAX);
	assert_true(wire_send(late, more, CHUNK - 1000));
	assert_int_equal(wire_receive(late, true, WIRE_TIMEOUT_MS, &reply), 503);
	assert_non_null(strstr(reply.data + reply.head_size, "\"/problems/too-many-bytes\""));
	wire_reply_release(&reply);
	wire_close(late);
	for (size_t i = 0; i < CHUNKS; i++)
		wire_close(fds[i]);
	rest_expect_flight(rest, 0);
	rest_expect(rest, "GET", "/keys/late", 404);
}

/* Announcing a body reserves no bytes in flight, unless the body is longer than a chunk. */
TEST(content_length_of_a_short_body_reserves_no_memory)
{
	struct rest *rest = *state;
	int fds[64];

	for (size_t i = 0; i < sizeof(fds) / sizeof(fds[0]); i++)
		fds[i] = upload(rest, "announced", CHUNK, 0);
	rest_expect_flight(rest, 0);
	rest_expect_put(rest, "/keys/beside", "beside", 6, 201);
	for (size_t i = 0; i < sizeof(fds) / sizeof(fds[0]); i++)
		wire_close(fds[i]);
}

/* Each long body reserves one chunk, within half of the limit for bytes in flight. A further long
 * body is refused before it is sent. Short bodies still have the other half. */
TEST(large_uploads_get_at_most_half_of_the_memory_budget_and_small_puts_still_succeed)
{
	static const char one_more[] = "PUT /keys/two HTTP/1.1\r\nHost: h\r\n"
				       "Content-Length: 60000000\r\n\r\n";
	static const char asks[] = "PUT /keys/two HTTP/1.1\r\nHost: h\r\n"
				   "Content-Length: 1048577\r\nExpect: 100-continue\r\n\r\n";
	struct rest *rest = *state;
	int fds[CHUNKS / 2];

	for (size_t i = 0; i < CHUNKS / 2; i++)
		fds[i] = upload(rest, "announced", CHUNK + 1, 0);
	rest_expect_flight(rest, FLIGHT_MAX / 2);
	expect_later(rest, one_more);
	expect_later(rest, asks);
	rest_expect_put(rest, "/keys/beside", "beside", 6, 204);
	rest_expect_flight(rest, FLIGHT_MAX / 2);
	for (size_t i = 0; i < CHUNKS / 2; i++)
		wire_close(fds[i]);
	rest_expect_flight(rest, 0);
}

TEST(budget_is_released_when_a_client_disconnects)
{
	struct rest *rest = *state;
	int fds[CHUNKS];

	upload_all(rest, fds, 0);
	rest_expect_flight(rest, FLIGHT_MAX);
	expect_bodies_later(rest);
	for (size_t i = 0; i < CHUNKS / 2; i++)
		wire_close(fds[i]);
	rest_expect_flight(rest, FLIGHT_MAX / 2);
	for (size_t i = CHUNKS / 2; i < CHUNKS; i++)
		reset(fds[i]);
	rest_expect_flight(rest, 0);
}

/* The end comes with the last bytes, which hides it from the library. */
TEST(budget_is_released_when_eof_arrives_with_a_partial_body)
{
	struct rest *rest = *state;
	long long begin = test_now_ms();

	for (int i = 0; i < 32; i++)
		wire_close(upload(rest, "cut", 200000, 100000));
	/* Accepted after those, so that they are known by now. */
	expect_status(rest, "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n", 200);
	rest_expect_flight(rest, 0);
	assert_true(test_now_ms() - begin < BODY_TIMEOUT_MS / 2);
	rest_expect(rest, "GET", "/keys/cut", 404);
}

/* A client that has sent everything and ended its side is answered, and not waited for after. */
TEST(half_closed_client_gets_its_response)
{
	static const char ask[] = "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n";
	struct rest *rest = *state;

	for (int i = 0; i < 2; i++) {
		struct wire_reply reply;
		int fd = wire_open(rest->server->port);

		assert_true(fd >= 0);
		assert_true(wire_send(fd, ask, sizeof(ask) - 1));
		assert_int_equal(shutdown(fd, SHUT_WR), 0);
		assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), 200);
		wire_reply_release(&reply);
		assert_true(wire_is_closed_within(fd, TIMEOUT_MS));
		wire_close(fd);
	}
}

TEST(budget_is_released_after_a_body_timeout)
{
	static const char *const options[] = {
		"--flight-bytes-max", "8MiB", "--body-timeout-ms", "3000", "--threads", "1", NULL};
	struct rest *rest = rest_start(options);
	int fds[CHUNKS];

	upload_all(rest, fds, 0);
	rest_expect_flight(rest, 0);
	for (size_t i = 0; i < CHUNKS; i++) {
		assert_true(wire_is_closed_within(fds[i], WIRE_TIMEOUT_MS));
		wire_close(fds[i]);
	}
	rest_expect_put(rest, "/keys/slow", "now", 3, 201);
	rest_end(rest);
}

/* A response counts with its log record, so three of nearly 1 MiB leave no room for a fourth. */
enum { DOWNLOADS = 3 };

/* Fills the budget with responses that are not read. A narrow socket cannot take a whole response,
 * so the server holds each from its first byte on. */
static void fill_with_replies(struct rest *rest, int fds[DOWNLOADS])
{
	static const char ask[] = "GET /keys/big HTTP/1.1\r\nHost: h\r\n\r\n";
	char byte;

	for (unsigned i = 0; i < DOWNLOADS; i++) {
		fds[i] = wire_open_narrow(rest->server->port);
		assert_true(fds[i] >= 0);
		assert_true(wire_send(fds[i], ask, sizeof(ask) - 1));
		assert_int_equal(recv(fds[i], &byte, 1, MSG_PEEK), 1);
		assert_in_range(rest_flight_bytes(rest), (i + 1) * 2 * MIB, FLIGHT_MAX);
	}
	expect_later(rest, ask);
}

TEST(budget_is_released_after_a_response_is_read_or_reset)
{
	struct rest *rest = *state;
	size_t size = MIB - 1000;
	char *value = calloc(1, size);
	int fds[DOWNLOADS];

	assert_non_null(value);
	rest_expect_put(rest, "/keys/big", value, size, 201);
	rest_expect(rest, "GET", "/keys/big", 200);
	fill_with_replies(rest, fds);
	expect_status(rest, "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n", 200);
	for (int i = 0; i < DOWNLOADS; i++) {
		struct wire_reply reply;

		assert_int_equal(wire_receive(fds[i], true, WIRE_TIMEOUT_MS, &reply), 200);
		assert_int_equal(reply.body_size, size);
		wire_reply_release(&reply);
	}
	rest_expect_flight(rest, 0);
	for (int i = 0; i < DOWNLOADS; i++)
		wire_close(fds[i]);
	rest_expect_value(rest, "/keys/big", value, size);
	fill_with_replies(rest, fds);
	for (int i = 0; i < DOWNLOADS; i++)
		reset(fds[i]);
	rest_expect_flight(rest, 0);
	rest_expect_value(rest, "/keys/big", value, size);
	free(value);
}

/* One of: an upload given up in the middle; a write whose client does not wait for it; an upload
 * past the limit; a value asked for and not read. */
static void disturb(struct rest *rest, int round)
{
	static const char ask[] = "GET /keys/mixed-0 HTTP/1.1\r\nHost: h\r\n\r\n";
	static const size_t sent[] = {50000, 100000, 1, 100000};
	char key[32];
	int fd;

	snprintf(key, sizeof(key), "mixed-%d", round % 7);
	fd = upload(rest, key, round % 4 == 3 ? 4 * MIB : 100000, sent[round % 4]);
	/* The server may have refused and closed it by now. */
	if (round % 5 == 0)
		(void)wire_send(fd, ask, sizeof(ask) - 1);
	reset(fd);
	fd = wire_open(rest->server->port);
	assert_true(fd >= 0);
	assert_true(wire_send(fd, ask, sizeof(ask) - 1));
	reset(fd);
}

TEST(aborted_uploads_and_unread_responses_leak_none_of_the_memory_budget)
{
	static const char *const options[] = {"--flight-bytes-max", "8MiB", "--threads", "4", NULL};
	struct rest *rest = rest_start(options);
	char *value = calloc(1, 200000);
	int stored = 0;

	assert_non_null(value);
	memset(value, 'v', 199999);
	for (int round = 0; round < 200; round++) {
		disturb(rest, round);
		if (round % 8 != 0)
			continue;
		/* 503: a slow server may not have noticed yet that the others have gone. */
		long status = client_put_status(rest->client, "/keys/mixed-0", value);
		assert_true(status < 300 || status == 503);
		stored += status < 300;
	}
	assert_true(stored > 0);
	rest_expect_flight(rest, 0);
	free(value);
	rest_expect_put(rest, "/keys/after", "after", 5, 201);
	rest_end(rest);
}
