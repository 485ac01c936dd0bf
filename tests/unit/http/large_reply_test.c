/* SPDX-License-Identifier: MIT */
/* Promise: the reply with a value in parts is made for each client, however small the parts are. It
 * refers to its connection, so the reply cache must not take it. */
/* Tier: tsan_soak */
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "lib/http/service.h"
#include "lib/test.h"

#define VALUE "a value of more than four parts, each of which has sixteen bytes, or one less"

static struct service service;

/* Sends REQUEST on a new connection, and waits for a reply that contains TEXT. */
static void expect(const char *request, const char *text)
{
	time_t end = time(NULL) + SERVICE_TIMEOUT_MS / 1000;
	int fd = service_connect(&service);
	char reply[2048] = "";

	assert_int_equal(send(fd, request, strlen(request), MSG_NOSIGNAL), strlen(request));
	while (recv(fd, reply, sizeof(reply) - 1, MSG_PEEK) <= 0 || strstr(reply, text) == NULL) {
		assert_true(time(NULL) < end);
		ary_loop_turn(service.loop, 2);
	}
	assert_int_equal(close(fd), 0);
	while (ary_budget_used(&service.slots.used) > 0) {
		assert_true(time(NULL) < end);
		ary_loop_turn(service.loop, 2);
	}
}

TEST(repeated_gets_of_a_multi_part_value_each_return_the_whole_value)
{
	enum { GETS = 4 };
	const struct service_options options = {.slots = 4,
						.flight_bytes_max = 1 << 20,
						.hot_bytes_max = 1 << 20,
						.part_bytes = 16};

	service_start(&service, &options);
	expect("PUT /keys/a HTTP/1.1\r\nHost: h\r\nContent-Length: 77\r\n\r\n" VALUE, " 201 ");
	for (int i = 0; i < GETS; i++)
		expect("GET /keys/a HTTP/1.1\r\nHost: h\r\n\r\n", VALUE);
	service_stop(&service);
}
