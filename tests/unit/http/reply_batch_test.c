/* SPDX-License-Identifier: MIT */
/* Promise: GETs that arrive together each get their own value, although a busy loop sends most of
 * their replies one turn later. Clients may leave or half-close in between. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "lib/http/service.h"
#include "lib/test.h"

enum { CLIENTS = 6, TURN_MS = 2, REPLY_BYTES = 2048 };

static struct service service;
static int fds[CLIENTS];

/* Turns the loop until CONDITION holds. */
#define AWAIT(condition) \
	for (time_t end = time(NULL) + SERVICE_TIMEOUT_MS / 1000; !(condition); \
	     ary_loop_turn(service.loop, TURN_MS)) \
	assert_true(time(NULL) < end)

/* CLIENT sends METHOD for its own key. The value of that key is "value-CLIENT". */
static void ask(int client, const char *method)
{
	bool is_put = strcmp(method, "PUT") == 0;
	char text[256];
	int size = snprintf(text, sizeof(text),
			    "%s /keys/%d HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n\r\nvalue-%d",
			    method, client, is_put ? 7 : 0, client);

	size -= is_put ? 0 : 7;
	assert_int_equal(send(fds[client], text, (size_t)size, MSG_NOSIGNAL), size);
}

/* Whether CLIENT has received TEXT. Takes nothing from its socket. */
static bool has_received(int client, const char *text)
{
	char bytes[REPLY_BYTES];
	ssize_t got = recv(fds[client], bytes, sizeof(bytes), MSG_PEEK);

	return got > 0 && memmem(bytes, (size_t)got, text, strlen(text)) != NULL;
}

static bool has_value(int client)
{
	char text[32];

	snprintf(text, sizeof(text), "\r\n\r\nvalue-%d", client);
	return has_received(client, text);
}

static int count_replies(void)
{
	int count = 0;

	for (int i = 0; i < CLIENTS; i++)
		count += has_received(i, " 200 ");
	return count;
}

/* All clients store their values and ask for them. Returns when the first one has a reply. */
static int setup(void **state)
{
	const struct service_options options = {.slots = CLIENTS,
						.connections_max = CLIENTS,
						.flight_bytes_max = 1 << 20};

	(void)state;
	service_start(&service, &options);
	for (int i = 0; i < CLIENTS; i++) {
		fds[i] = service_connect(&service);
		ask(i, "PUT");
		AWAIT(has_received(i, " 201 "));
	}
	for (int i = 0; i < ARY_WAITERS_RUNS; i++)
		ary_loop_turn(service.loop, 0);
	for (int i = 0; i < CLIENTS; i++)
		ask(i, "GET");
	AWAIT(count_replies() > 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (int i = 0; i < CLIENTS; i++)
		assert_int_equal(close(fds[i]), 0);
	AWAIT(ary_budget_used(&service.slots.used) == 0);
	service_stop(&service);
	return 0;
}

EACH(setup, teardown);

TEST(batched_get_responses_give_each_client_its_own_value)
{
	for (int i = 0; i < CLIENTS; i++)
		AWAIT(has_value(i));
}

TEST(half_closed_clients_get_their_batched_responses)
{
	for (int i = 0; i < CLIENTS; i++)
		assert_int_equal(shutdown(fds[i], SHUT_WR), 0);
	for (int i = 0; i < CLIENTS; i++)
		AWAIT(has_value(i));
}

/* The teardown closes the connections, and finds what would be left. */
TEST(disconnect_before_a_batched_response_leaks_nothing)
{
	bool batches = ary_loop_library_of(MHD_get_version()).is_tested;

	assert_int_equal(count_replies(), batches ? 1 : CLIENTS);
}
