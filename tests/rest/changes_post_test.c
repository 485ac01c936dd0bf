/* SPDX-License-Identifier: MIT */
/* Promise: POST /changes applies lines as they arrive, for as long as they keep coming. However the
 * upload ends, the earlier lines stay applied, and its memory is freed. */
/* Tier: tsan */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/test.h"

#define HEAD "POST /changes HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"

enum { PAUSE_MS = 1700, REPLY_MS = 20000 };

static int setup(void **state)
{
	static const char *const options[] = {"--batch-bytes-max", "100000", NULL};

	*state = rest_start(options);
	return 0;
}

EACH(setup, rest_teardown);

static int setup_brief(void **state)
{
	static const char *const options[] = {"--body-timeout-ms", "6000", NULL};

	*state = rest_start(options);
	return 0;
}

/* Begins a request. */
static int begin(struct rest *rest)
{
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0);
	assert_true(wire_send(fd, HEAD, strlen(HEAD)));
	return fd;
}

static void send_chunk(int fd, const char *text)
{
	char size[32];

	snprintf(size, sizeof(size), "%zx\r\n", strlen(text));
	assert_true(wire_send(fd, size, strlen(size)));
	assert_true(wire_send(fd, text, strlen(text)));
	assert_true(wire_send(fd, "\r\n", 2));
}

static void send_set(int fd, const char *key, int value)
{
	char line[128];

	snprintf(line, sizeof(line), "{\"cmd\":\"Set\",\"key\":\"%s\",\"value\":\"%d\"}\n", key,
		 value);
	send_chunk(fd, line);
}

/* Reads the answer, which must have STATUS and hold WORD, and closes FD. */
static void expect_answer(int fd, int status, const char *word)
{
	struct wire_reply reply;

	assert_int_equal(wire_receive(fd, true, REPLY_MS, &reply), status);
	if (strstr(reply.data + reply.head_size, word) == NULL)
		fail_msg("'%s' says nothing of '%s'", reply.data + reply.head_size, word);
	wire_reply_release(&reply);
	wire_close(fd);
}

static void expect_soon(struct rest *rest, const char *target, long status)
{
	long long end = test_now_ms() + REPLY_MS;

	while (client_status(rest->client, "GET", target) != status && test_now_ms() < end)
		usleep(10000);
	rest_expect(rest, "GET", target, status);
}

TEST_WITH(each_line_is_applied_as_it_arrives, setup_brief, rest_teardown)
{
	struct rest *rest = *state;
	int fd = begin(rest);

	/* In all, this takes longer than a body may. */
	for (int i = 0; i < 4; i++) {
		send_set(fd, "paced", i);
		expect_soon(rest, "/keys/paced", 200);
		send_chunk(fd, "{\"cmd\":\"Rm\",\"key\":\"paced\"}\n{\"cmd\":");
		expect_soon(rest, "/keys/paced", 404);
		usleep(PAUSE_MS * 1000);
		send_chunk(fd, "\"Get\"}\n");
	}
	assert_true(wire_send(fd, "0\r\n\r\n", 5));
	expect_answer(fd, 200, "{\"sets\":4,\"removes\":4,\"seq\":");
}

/* Also if blanks come first, and by themselves. */
TEST(only_a_leading_bracket_makes_the_body_a_transaction)
{
	struct rest *rest = *state;
	int fd = begin(rest);

	send_chunk(fd, " \n");
	usleep(50000);
	send_chunk(fd, "\n[{\"cmd\":\"Set\",\"key\":\"array\",");
	send_chunk(fd, "\"value\":\"1\"}]");
	assert_true(wire_send(fd, "0\r\n\r\n", 5));
	expect_answer(fd, 200, "{\"seqs\":[");
	rest_expect(rest, "GET", "/keys/array", 200);
	/* A bracket inside a line begins none. */
	fd = begin(rest);
	send_chunk(fd, "{\"cmd\":\"Set\",\"key\":\"line\",\"value\":\"");
	usleep(50000);
	send_chunk(fd, "[1]\"}");
	assert_true(wire_send(fd, "0\r\n\r\n", 5));
	expect_answer(fd, 200, "{\"sets\":1,");
	rest_expect_value(rest, "/keys/line", "[1]", 3);
}

/* Lines may be as many as they like. The blanks among them count once an array follows. */
TEST(leading_whitespace_counts_toward_the_transaction_size_limit)
{
	enum { BYTES = 70000, BEFORE = 2, BEHIND = 3 };
	static char blanks[BYTES + 1];
	struct rest *rest = *state;
	int fd = begin(rest);

	memset(blanks, '\n', BYTES);
	for (int i = 0; i < BEFORE; i++)
		send_chunk(fd, blanks);
	usleep(50000);
	send_chunk(fd, "[");
	for (int i = 0; i < BEHIND; i++)
		send_chunk(fd, blanks);
	assert_true(wire_send(fd, "0\r\n\r\n", 5));
	expect_answer(fd, 413, "/problems/batch-too-large");
	rest_expect(rest, "GET", "/readyz", 200);
	rest_expect_flight(rest, 0);
}

TEST(broken_connection_keeps_the_applied_lines)
{
	struct rest *rest = *state;
	int fd = begin(rest);

	send_set(fd, "before", 1);
	send_chunk(fd, "{\"cmd\":\"Part\",\"upload\":1,\"part\":0,\"value\":\"a\"}\n{\"cmd\":\"S");
	wire_close(fd);
	expect_soon(rest, "/keys/before", 200);
	rest_expect_flight(rest, 0);
}

/* The answer comes although the body has not ended. */
TEST(invalid_line_gets_400_and_earlier_lines_stay)
{
	struct rest *rest = *state;
	int fd = begin(rest);

	send_set(fd, "right", 1);
	send_chunk(fd, "{\"cmd\":\"Set\",\"key\":\"right\"}\n");
	assert_true(wire_send_on(fd, "0\r\n\r\n", 5));
	expect_answer(fd, 400, "\"line\":2");
	rest_expect(rest, "GET", "/keys/right", 200);
	rest_expect_flight(rest, 0);
}

TEST_WITH(stalled_upload_gets_400_and_earlier_lines_stay, setup_brief, rest_teardown)
{
	struct rest *rest = *state;
	int fd = begin(rest);

	send_set(fd, "silent", 1);
	expect_answer(fd, 400, "no line came in time");
	rest_expect(rest, "GET", "/keys/silent", 200);
	rest_expect_flight(rest, 0);
}

/* Sends SIZE bytes. False: the server has ended the connection. */
static bool send_on(int fd, const char *bytes, size_t size)
{
	struct pollfd full = {.fd = fd, .events = POLLOUT};

	while (size > 0) {
		ssize_t sent = send(fd, bytes, size, MSG_DONTWAIT | MSG_NOSIGNAL);

		if (sent >= 0) {
			bytes += sent;
			size -= (size_t)sent;
			continue;
		}
		if (errno != EAGAIN)
			return false;
		/* It takes nothing while it waits for the client. */
		assert_int_equal(poll(&full, 1, REPLY_MS), 1);
	}
	return true;
}

/* The replies are long, and the client reads none of them. */
TEST_WITH(client_that_reads_no_responses_is_disconnected, NULL, NULL)
{
	enum { CHANGES = 10000, CHANGE_BYTES = 39, REQUESTS_MAX = 500, HEAD_BYTES_MAX = 99 };
	static const char change[] = "{\"cmd\":\"Set\",\"key\":\"%05d\",\"value\":\"\"},";
	static const char *const options[] = {"--reply-timeout-ms", "1000", "--durability", "never",
					      NULL};
	struct rest *rest = rest_start(options);
	size_t size = (size_t)CHANGES * CHANGE_BYTES + 1;
	char *request = malloc(size + HEAD_BYTES_MAX);
	int fd = wire_open_narrow(rest->server->port);
	int count = 0;

	assert_true(fd >= 0 && request != NULL);
	size_t end = (size_t)snprintf(request, HEAD_BYTES_MAX,
				      "POST /changes HTTP/1.1\r\n"
				      "Host: h\r\nContent-Length: %zu\r\n\r\n[",
				      size);
	for (int i = 0; i < CHANGES; i++)
		end += (size_t)snprintf(request + end, CHANGE_BYTES + 1, change, i);
	request[end - 1] = ']';
	while (count < REQUESTS_MAX && send_on(fd, request, end))
		count++;
	assert_true(count < REQUESTS_MAX);
	rest_expect_flight(rest, 0);
	wire_close(fd);
	free(request);
	rest_end(rest);
}

TEST(shutdown_gives_503_and_keeps_the_applied_lines)
{
	struct rest *rest = *state;
	int fds[2];

	for (int i = 0; i < 2; i++) {
		fds[i] = begin(rest);
		send_set(fds[i], i == 0 ? "first" : "second", 1);
	}
	expect_soon(rest, "/keys/first", 200);
	expect_soon(rest, "/keys/second", 200);
	assert_int_equal(server_stop(rest->server), 0);
	expect_answer(fds[0], 503, "/problems/shutting-down");
	expect_answer(fds[1], 503, "/problems/shutting-down");
	server_restart(rest->server);
	rest_reconnect(rest);
	rest_expect(rest, "GET", "/keys/first", 200);
	rest_expect(rest, "GET", "/keys/second", 200);
}

/* Each removes what was there before it, and neither what the other one has written. */
TEST(concurrent_restores_keep_the_keys_of_both)
{
	struct rest *rest = *state;
	int fds[2];
	char key[32];

	rest_expect_put(rest, "/keys/r/old", "1", 1, 201);
	for (int i = 0; i < 2; i++) {
		fds[i] = begin(rest);
		send_chunk(fds[i], "{\"cmd\":\"Reset\",\"prefix\":\"r/\"}\n{\"cmd\":\"Set\","
				   "\"key\":\"begun\",\"value\":\"1\"}\n");
		expect_soon(rest, "/keys/begun", 200);
		rest_expect(rest, "DELETE", "/keys/begun", 204);
	}
	for (int i = 0; i < 200; i++) {
		snprintf(key, sizeof(key), "r/%d", i);
		send_set(fds[i % 2], key, i);
	}
	for (int i = 0; i < 2; i++) {
		send_chunk(fds[i], "{\"cmd\":\"Mark\"}\n");
		assert_true(wire_send(fds[i], "0\r\n\r\n", 5));
		expect_answer(fds[i], 200, "{\"sets\":101,");
	}
	rest_expect(rest, "GET", "/keys/r/old", 404);
	for (int i = 0; i < 200; i++) {
		snprintf(key, sizeof(key), "/keys/r/%d", i);
		rest_expect(rest, "GET", key, 200);
	}
}
