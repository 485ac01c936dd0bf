/* SPDX-License-Identifier: MIT */
/* Promise: a client that sends or reads byte by byte, or not at all, is disconnected at the
 * deadline of its current phase. Other clients are served meanwhile. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/test.h"

/* The server's deadlines are 300 ms. CLOSED_WITHIN_MS is far longer, for hosts under load. There,
 * this client can also miss a deadline that it wants to keep, but not in all ATTEMPTS. */
enum { CLOSED_WITHIN_MS = 20000, DRIP_MS = 50, ATTEMPTS = 5 };

static int setup(void **state)
{
	static const char *const options[] = {
		"--header-timeout-ms",
		"300",
		"--body-timeout-ms",
		"3000",
		"--reply-timeout-ms",
		"300",
		"--idle-timeout-ms",
		"300",
		"--max-value-bytes",
		"4MiB",
		NULL,
	};

	*state = rest_start(options);
	return 0;
}

GROUP(setup, rest_teardown);

static int open_with(struct rest *rest, const char *text)
{
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0);
	assert_true(wire_send(fd, text, strlen(text)));
	return fd;
}

static void expect_status(struct rest *rest, const char *target, long status)
{
	for (int i = 1; i < ATTEMPTS; i++) {
		if (client_status(rest->client, "GET", target) == status)
			return;
	}
	rest_expect(rest, "GET", target, status);
}

/* Sends one more byte now and then, which must not help. */
static void expect_cut_off(int fd, const char *drip)
{
	long long end = test_now_ms() + CLOSED_WITHIN_MS;
	bool is_closed = false;

	for (size_t i = 0; !is_closed && test_now_ms() < end; i++) {
		if (drip != NULL)
			wire_send(fd, drip + i % strlen(drip), 1);
		is_closed = wire_is_closed_within(fd, DRIP_MS);
	}
	assert_true(is_closed);
	wire_close(fd);
}

TEST(silent_connection_is_closed)
{
	struct rest *rest = *state;

	expect_cut_off(open_with(rest, ""), NULL);
	expect_cut_off(open_with(rest, "GET /li"), NULL);
}

TEST(client_that_trickles_headers_is_disconnected)
{
	struct rest *rest = *state;

	expect_cut_off(open_with(rest, "GET /livez HTTP/1.1\r\nHost: h\r\n"), "X: y\r\n");
	expect_status(rest, "/livez", 200);
}

TEST(client_that_trickles_a_body_is_disconnected_and_stores_nothing)
{
	struct rest *rest = *state;

	expect_cut_off(open_with(rest, "PUT /keys/slow HTTP/1.1\r\nHost: h\r\n"
				       "Content-Length: 100000\r\n\r\n"),
		       "v");
	expect_cut_off(open_with(rest, "PUT /keys/slow HTTP/1.1\r\nHost: h\r\n"
				       "Transfer-Encoding: chunked\r\n\r\n"),
		       "1\r\nv\r\n");
	expect_status(rest, "/keys/slow", 404);
}

/* Sends an array that takes longer than one body may. Returns the status; 0: it was cut off. */
static int send_long_array(struct rest *rest)
{
	enum { PART_BYTES = 600 * 1024, PARTS = 2, PAUSE_MS = 1800 };
	static char blanks[PART_BYTES];
	struct wire_reply reply = {0};
	char head[100];
	int fd;

	snprintf(head, sizeof(head),
		 "POST /changes HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n\r\n[",
		 PARTS * PART_BYTES + 2);
	fd = open_with(rest, head);
	memset(blanks, ' ', sizeof(blanks));
	for (int i = 0; i < PARTS; i++) {
		wire_send(fd, blanks, sizeof(blanks));
		usleep(PAUSE_MS * 1000);
	}
	wire_send(fd, "]", 1);
	int status = wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply);
	wire_reply_release(&reply);
	wire_close(fd);
	return status;
}

/* Each MiB of a long array has the time of a body. */
TEST(large_transaction_gets_a_longer_body_timeout)
{
	int status = 0;

	for (int i = 0; status != 200 && i < ATTEMPTS; i++)
		status = send_long_array(*state);
	assert_int_equal(status, 200);
}

/* However fast it comes, it does not end. */
TEST(endlessly_trickled_request_line_chunk_size_or_trailer_is_disconnected)
{
	struct rest *rest = *state;

	expect_cut_off(open_with(rest, "PUT /keys/slow HTTP/1.1\r\nHost: h\r\n"
				       "Transfer-Encoding: chunked\r\n\r\n"),
		       "0");
	expect_cut_off(open_with(rest, "PUT /keys/slow HTTP/1.1\r\nHost: h\r\n"
				       "Transfer-Encoding: chunked\r\n\r\n1;a="),
		       "x");
	expect_cut_off(open_with(rest, "PUT /keys/slow HTTP/1.1\r\nHost: h\r\n"
				       "Transfer-Encoding: chunked\r\n\r\n1\r\nv\r\n0\r\n"),
		       "X: y\r\n");
	expect_cut_off(open_with(rest, "\r\n"), "\r\n");
	expect_cut_off(open_with(rest, "GET /keys/"), "k");
	expect_status(rest, "/keys/slow", 404);
}

TEST(idle_connection_is_closed)
{
	struct rest *rest = *state;
	struct wire_reply reply;
	int status = 0;
	int fd = -1;

	for (int i = 0; status != 200 && i < ATTEMPTS; i++) {
		if (fd >= 0)
			wire_close(fd);
		fd = open_with(rest, "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n");
		status = wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply);
		wire_reply_release(&reply);
	}
	assert_int_equal(status, 200);
	expect_cut_off(fd, NULL);
}

/* A narrow socket cannot take the response, so the server holds it until the timeout. */
TEST(unread_response_is_aborted_after_the_timeout)
{
	static const char *const options[] = {"--reply-timeout-ms", "3000", "--max-value-bytes",
					      "4MiB", NULL};
	static const char ask[] = "GET /keys/big HTTP/1.1\r\nHost: h\r\n\r\n";
	struct rest *rest = rest_start(options);
	size_t size = 4 * 1024 * 1024;
	char *value = calloc(1, size);
	size_t taken = 0;
	ssize_t got;

	assert_non_null(value);
	rest_expect_put(rest, "/keys/big", value, size, 201);
	int fd = wire_open_narrow(rest->server->port);
	assert_true(fd >= 0);
	assert_true(wire_send(fd, ask, sizeof(ask) - 1));
	assert_int_equal(recv(fd, value, 12, MSG_WAITALL), 12);
	assert_string_equal(value, "HTTP/1.1 200");
	rest_expect(rest, "GET", "/livez", 200);
	rest_expect_flight(rest, 0);
	while ((got = recv(fd, value, size, 0)) > 0)
		taken += (size_t)got;
	assert_true(taken < size / 2);
	wire_close(fd);
	free(value);
	rest_end(rest);
}

/* All connection slots, and the extra ones for probes, are taken by connections that send
 * nothing. */
TEST(silent_connections_that_fill_all_slots_time_out)
{
	static const char *const options[] = {"--connections-max", "4", "--header-timeout-ms",
					      "300", NULL};
	struct rest *rest = rest_start(options);
	int idle[128];

	for (size_t i = 0; i < sizeof(idle) / sizeof(idle[0]); i++) {
		idle[i] = wire_open(rest->server->port);
		assert_true(idle[i] >= 0);
	}
	expect_status(rest, "/livez", 200);
	for (size_t i = 0; i < sizeof(idle) / sizeof(idle[0]); i++)
		wire_close(idle[i]);
	rest_end(rest);
}
