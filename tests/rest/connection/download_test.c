/* SPDX-License-Identifier: MIT */
/* Promise: the response timeout applies to each part of a large value. A slow but steady client
 * gets the whole value. A stalled client is disconnected, and its memory is freed. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/program.h"
#include "lib/test.h"

/* More parts than the system takes off the server's hands, each taken in far less than the time for
 * it, and all of them in more. */
enum {
	REPLY_MS = 4000,
	PAUSE_MS = 300,
	TAKEN_BYTES = 1024 * 1024,
	TIMES = 20,
	VALUE_BYTES = TIMES * TAKEN_BYTES,
	STEP_BYTES = 64 * 1024,
	BUFFER_BYTES = 128 * 1024,
};

static char byte_at(size_t offset)
{
	return (char)('a' + (offset * 7 + offset / 1000) % 26);
}

/* Puts the value behind the server's back. */
static void put_value(struct rest *rest)
{
	char *text = malloc(VALUE_BYTES + 1);
	const char *const words[] = {"set", "--dir", rest->server->store, "big", "-", NULL};
	struct program program;

	assert_non_null(text);
	for (size_t i = 0; i < VALUE_BYTES; i++)
		text[i] = byte_at(i);
	text[VALUE_BYTES] = '\0';
	assert_int_equal(server_stop(rest->server), 0);
	program_run(&program, text, words);
	assert_int_equal(program.status, 0);
	program_release(&program);
	free(text);
	server_restart(rest->server);
	rest_reconnect(rest);
}

/* Asks for the value; little of it is taken without being read. */
static int ask(struct rest *rest)
{
	static const char text[] = "GET /keys/big HTTP/1.1\r\nHost: h\r\n\r\n";
	int bytes = BUFFER_BYTES;
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0);
	assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes)), 0);
	assert_true(wire_send(fd, text, sizeof(text) - 1));
	return fd;
}

/* What was taken of an answer. */
struct taken {
	size_t head_bytes; /* 0: the head is not complete */
	size_t body_bytes;
	size_t matched; /* of the empty line that ends the head */
	bool wrong;
	char step[STEP_BYTES];
};

static void take_byte(struct taken *taken, char byte)
{
	static const char end[] = "\r\n\r\n";

	if (taken->head_bytes > 0) {
		taken->wrong = taken->wrong || byte != byte_at(taken->body_bytes);
		taken->body_bytes++;
		return;
	}
	taken->matched = byte == end[taken->matched] ? taken->matched + 1 : byte == '\r';
	if (taken->matched == 4)
		taken->head_bytes = 1;
}

/* Takes up to SIZE bytes more. False: the connection ended. */
static bool take(struct taken *taken, int fd, size_t size)
{
	while (size > 0) {
		size_t wanted = size < STEP_BYTES ? size : STEP_BYTES;
		ssize_t got = recv(fd, taken->step, wanted, 0);

		if (got <= 0)
			return false;
		for (ssize_t i = 0; i < got; i++)
			take_byte(taken, taken->step[i]);
		size -= (size_t)got;
		if (taken->body_bytes >= VALUE_BYTES)
			return true;
	}
	return true;
}

TEST(slow_download_completes_and_stalled_download_is_disconnected)
{
	static struct taken slow;
	static struct taken stopped;
	struct rest *rest = *state;
	long long begun_ms = test_now_ms();
	int stopped_fd, slow_fd;

	put_value(rest);
	stopped_fd = ask(rest);
	assert_true(take(&stopped, stopped_fd, TAKEN_BYTES));
	slow_fd = ask(rest);
	for (int time = 0; time < TIMES; time++) {
		assert_true(take(&slow, slow_fd, TAKEN_BYTES));
		test_sleep_ms(PAUSE_MS);
	}
	assert_true(test_now_ms() - begun_ms > REPLY_MS);
	assert_true(take(&slow, slow_fd, TAKEN_BYTES));
	assert_int_equal(slow.body_bytes, VALUE_BYTES);
	assert_false(slow.wrong);
	wire_close(slow_fd);
	rest_expect_flight(rest, 0);
	/* What the system had of it still comes, and then the end. */
	while (take(&stopped, stopped_fd, TAKEN_BYTES))
		assert_true(stopped.body_bytes < VALUE_BYTES);
	assert_true(stopped.body_bytes < VALUE_BYTES);
	assert_false(stopped.wrong);
	wire_close(stopped_fd);
	rest_expect(rest, "GET", "/livez", 200);
}

static int setup(void **state)
{
	static const char *const options[] = {"--reply-timeout-ms", "4000", "--threads", "1", NULL};

	*state = rest_start(options);
	return 0;
}

EACH(setup, rest_teardown);
