/* SPDX-License-Identifier: MIT */
/* Promise: a warm GET of a small value makes no allocation of ours, whether the reply cache has it
 * or not. The reused buffers show nothing of an earlier request, and stay small. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/alloc.h"
#include "lib/http/service.h"
#include "lib/test.h"
#include "store/core/read.h"

enum { TURN_MS = 2, MESSAGE_BYTES = 16384 };

static struct service service;
static int fd;

/* Sends a request, and turns the loop until the reply has STATUS and ends with the body EXPECTED.
 * Returns the allocations of the loop. HEAD is the request up to its last line end. */
static unsigned long long exchange(const char *head, const char *body, const char *status,
				   const char *expected)
{
	static char text[MESSAGE_BYTES];
	unsigned long long before = ary_alloc_count();
	int size = snprintf(text, sizeof(text), "%s\r\nHost: h\r\nContent-Length: %zu\r\n\r\n%s",
			    head, strlen(body), body);
	time_t end = time(NULL) + SERVICE_TIMEOUT_MS / 1000;
	const char *head_end = NULL;
	size_t received = 0;

	assert_int_equal(send(fd, text, (size_t)size, MSG_NOSIGNAL), size);
	while (head_end == NULL || strlen(head_end + 4) < strlen(expected)) {
		assert_true(time(NULL) < end);
		ary_loop_turn(service.loop, TURN_MS);
		ssize_t got = recv(fd, text + received, sizeof(text) - 1 - received, MSG_DONTWAIT);

		received += got > 0 ? (size_t)got : 0;
		text[received] = '\0';
		head_end = strstr(text, "\r\n\r\n");
	}
	assert_memory_equal(text + strlen("HTTP/1.1 "), status, 3);
	assert_string_equal(head_end + 4, expected);
	for (int i = 0; i < ARY_WAITERS_RUNS; i++)
		ary_loop_turn(service.loop, 0);
	assert_int_equal(ary_budget_used(ary_api_flight_bytes(service.api)), 0);
	return ary_alloc_count() - before;
}

static void put(int key, const char *value)
{
	char head[64];

	snprintf(head, sizeof(head), "PUT /keys/%d HTTP/1.1", key);
	(void)exchange(head, value, "201", "");
}

static unsigned long long get(int key, const char *value)
{
	char head[64];

	snprintf(head, sizeof(head), "GET /keys/%d HTTP/1.1", key);
	return exchange(head, "", "200", value);
}

static const char *const values[] = {"{\"escaped\":\"the longest value of all\"}", "plain",
				     "binary \xff", ""};

static int setup(void **state)
{
	const struct service_options options = {.slots = 1,
						.connections_max = 1,
						.flight_bytes_max = 1 << 20,
						.hot_bytes_max = 1 << 20};

	(void)state;
	service_start(&service, &options);
	fd = service_connect(&service);
	for (int i = 0; i < 4; i++)
		put(i, values[i]);
	assert_true(get(0, values[0]) > 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	assert_int_equal(close(fd), 0);
	for (time_t end = time(NULL) + SERVICE_TIMEOUT_MS / 1000;
	     ary_budget_used(&service.slots.used) > 0; ary_loop_turn(service.loop, TURN_MS))
		assert_true(time(NULL) < end);
	service_stop(&service);
	return 0;
}

EACH(setup, teardown);

/* The first round misses the reply cache, the second copies the value into it, the third builds the
 * head, and the fourth reuses that. */
TEST(a_warm_get_allocates_only_the_copy_for_the_reply_cache)
{
	(void)get(0, values[0]);
	for (int round = 0; round < 4; round++)
		for (int i = 0; i < 4; i++)
			assert_int_equal(get(i, values[i]), round == 1 && i > 0);
}

TEST(repeated_range_get_allocates_nothing)
{
	const char *head = "GET /keys/1 HTTP/1.1\r\nRange: bytes=1-3";

	for (int i = 0; i < 2; i++)
		(void)exchange(head, "", "206", "lai");
	assert_int_equal(exchange(head, "", "206", "lai"), 0);
}

TEST(read_buffers_are_kept_for_reuse_only_up_to_a_size_limit)
{
	for (size_t more = 0; more <= 1; more++) {
		struct ary_read_buffers buffers = {0};
		struct ary_value value = {0};

		assert_true(ary_buf_reserve(&value.line, ARY_READ_BUFFERS_BYTES_MAX / 2));
		assert_true(ary_buf_reserve(&value.scratch, ARY_READ_BUFFERS_BYTES_MAX / 2 + more));
		ary_read_buffers_keep(&buffers, &value);
		assert_int_equal(buffers.line.capacity + buffers.scratch.capacity,
				 more == 0 ? ARY_READ_BUFFERS_BYTES_MAX : 0);
		ary_value_release(&value);
		ary_read_buffers_release(&buffers);
	}
}
