/* SPDX-License-Identifier: MIT */
/* Promise: GET /changes streams on a connection that is hijacked from the HTTP library. If
 * descriptors or memory run out, the client gets an error. This holds for the installed HTTP
 * library, and in the fallback mode for unknown versions. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"
#include "lib/http/service.h"
#include "lib/test.h"

enum { TURN_MS = 5, REPLY_BYTES = 16384, FAILURES = 24 };

#define ASK_ONCE "GET /changes HTTP/1.1\r\nHost: h\r\n\r\n"
#define ASK_FOR_MORE "GET /changes?follow HTTP/1.1\r\nHost: h\r\n\r\n"

struct client {
	int fd;
	char text[REPLY_BYTES]; /* all that has come, terminated */
	size_t size;
	bool is_closed;
};

static void ask(struct service *service, struct client *client, const char *request)
{
	memset(client, 0, sizeof(*client));
	client->fd = service_connect(service);
	assert_int_equal(send(client->fd, request, strlen(request), 0), strlen(request));
}

/* Lets the service work for a moment, and takes what has come. */
static void turn(struct service *service, struct client *client)
{
	ssize_t got;

	ary_loop_turn(service->loop, TURN_MS);
	got = recv(client->fd, client->text + client->size, REPLY_BYTES - 1 - client->size, 0);
	if (got == 0)
		client->is_closed = true;
	if (got > 0)
		client->size += (size_t)got;
}

/* Waits for TEXT; NULL: for the end of the connection. */
static void await(struct service *service, struct client *client, const char *text)
{
	for (int i = 0; i < SERVICE_TIMEOUT_MS / TURN_MS; i++) {
		if (text != NULL ? strstr(client->text, text) != NULL : client->is_closed)
			return;
		turn(service, client);
	}
	fail_msg("\"%s\" did not come, but: %s", text ? text : "the end", client->text);
}

/* Waits until the library has COUNT connections that are served. */
static void await_slots(struct service *service, uint64_t count)
{
	for (int i = 0; i < SERVICE_TIMEOUT_MS / TURN_MS; i++) {
		if (ary_budget_used(&service->slots.used) == count)
			return;
		ary_loop_turn(service->loop, TURN_MS);
	}
	fail_msg("there are not %llu connections", (unsigned long long)count);
}

static void start(struct service *service, bool is_library_unknown)
{
	const struct service_options options = {.slots = 4,
						.flight_bytes_max = 1 << 20,
						.watchers_max = 2,
						.is_library_unknown = is_library_unknown};

	service_start(service, &options);
}

static void leave(struct service *service, struct client *client)
{
	assert_int_equal(close(client->fd), 0);
	await_slots(service, 0);
}

static void check_streams(bool is_library_unknown)
{
	struct service service;
	struct client client;

	start(&service, is_library_unknown);
	ask(&service, &client, ASK_ONCE);
	await(&service, &client, "0\r\n\r\n");
	await(&service, &client, NULL);
	assert_memory_equal(client.text, "HTTP/1.1 200 OK\r\n", 17);
	assert_non_null(strstr(client.text, "\"Mark\""));
	leave(&service, &client);
	ask(&service, &client, ASK_FOR_MORE);
	await(&service, &client, "\"Mark\"");
	await_slots(&service, is_library_unknown ? 1 : 0);
	leave(&service, &client);
	service_stop(&service);
}

/* Otherwise the client would hold a slot until its wait times out. */
TEST(disconnect_during_a_long_poll_frees_its_slot)
{
	struct service service;
	struct client client;

	start(&service, false);
	ask(&service, &client, "GET /keys/none HTTP/1.1\r\nHost: h\r\nPrefer: wait=50\r\n\r\n");
	for (int i = 0; i < 10; i++)
		turn(&service, &client);
	assert_int_equal(client.size, 0);
	leave(&service, &client);
	service_stop(&service);
}

TEST(hijacked_connection_delivers_the_change_feed)
{
	check_streams(false);
	check_streams(true);
}

/* The connection then serves the next request. */
TEST(change_feed_request_gets_503_when_out_of_file_descriptors)
{
	struct rlimit before, none;
	struct service service;
	struct client client;
	int next;

	start(&service, false);
	ask(&service, &client, ASK_ONCE);
	next = dup(client.fd);
	assert_true(next >= 0);
	assert_int_equal(close(next), 0);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
	none = (struct rlimit){.rlim_cur = (rlim_t)next, .rlim_max = before.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
	await(&service, &client, "/problems/overloaded");
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
	assert_memory_equal(client.text, "HTTP/1.1 503 ", 13);
	client.size = 0;
	memset(client.text, 0, sizeof(client.text));
	assert_int_equal(send(client.fd, ASK_ONCE, strlen(ASK_ONCE), 0), strlen(ASK_ONCE));
	await(&service, &client, "\"Mark\"");
	leave(&service, &client);
	service_stop(&service);
}

/* Each try to get memory fails once. The client gets a stream, or an error, or the end. */
TEST(change_feed_request_leaks_nothing_when_out_of_memory)
{
	struct service service;
	struct client client;

	start(&service, false);
	for (unsigned i = 1; i <= FAILURES; i++) {
		ary_alloc_fail_at(i, false);
		ask(&service, &client, ASK_ONCE);
		while (!client.is_closed && strstr(client.text, "Mark") == NULL &&
		       strstr(client.text, "HTTP/1.1 503") == NULL)
			turn(&service, &client);
		ary_alloc_fail_at(0, false);
		leave(&service, &client);
	}
	ask(&service, &client, ASK_ONCE);
	await(&service, &client, "\"Mark\"");
	leave(&service, &client);
	service_stop(&service);
}
