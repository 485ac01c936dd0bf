/* SPDX-License-Identifier: MIT */
/* Promise: a small memory limit lowers the limits of connections and watchers to what the log and
 * the metrics say, unless options set them. Clients then take turns, and probes are answered. */
/* Tier: tsan_soak */
#include <stdlib.h>
#include <string.h>

#include "lib/http/wire.h"
#include "lib/server_process.h"
#include "lib/test.h"

#define END " HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"

enum { CLIENTS_MAX = 400, PER_MIB = 28 };

static const char *const small[] = {"--memory-bytes", "17MiB", NULL};

static struct server *server;
static int fds[CLIENTS_MAX];
static int count;
static struct wire_reply reply; /* the last one */

static int open_client(void)
{
	assert_true(count < CLIENTS_MAX);
	fds[count] = wire_open(server->port);
	return fds[count++];
}

static int stop(void **state)
{
	(void)state;
	while (count > 0)
		wire_close(fds[--count]);
	server_destroy(server);
	return 0;
}

EACH(NULL, stop);

static int ask(int fd, const char *request)
{
	wire_reply_release(&reply);
	assert_true(wire_send(fd, request, strlen(request)));
	return wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply);
}

static int number_after(const char *text, size_t size, const char *name)
{
	const char *at = memmem(text, size, name, strlen(name));

	assert_non_null(at);
	return (int)strtol(at + strlen(name), NULL, 10);
}

static int metric(int fd, const char *name)
{
	assert_int_equal(ask(fd, "GET /metrics" END), 200);
	return number_after(reply.data, reply.head_size + reply.body_size, name);
}

/* Opens a connection that holds a slot, because the server waits for its body. False: it is
 * refused. */
static bool hold_slot(void)
{
	return ask(open_client(), "PUT /keys/b HTTP/1.1\r\nHost: 127.0.0.1\r\n"
				  "Expect: 100-continue\r\nContent-Length: 1\r\n\r\n") == 100;
}

TEST(memory_limit_caps_connections_but_probes_are_answered)
{
	server = server_start(small);
	int first = open_client();
	assert_int_equal(ask(first, "PUT /keys/hot" END), 201);
	int max = metric(first, "\naryavarth_connections_max ");
	char *messages = server_read_messages(server);

	assert_in_range(number_after(messages, strlen(messages), "connections_max="), max - 1,
			max + PER_MIB);
	free(messages);
	while (metric(first, "\naryavarth_connections ") > 1)
		test_sleep_ms(10);
	do {
		assert_true(hold_slot());
		assert_int_equal(ask(first, "GET /keys/hot" END), 200);
	} while (strstr(reply.data, "Connection: close") == NULL);
	assert_in_range(count, max - 2 * PER_MIB, max - PER_MIB / 2);
	assert_true(wire_is_closed_within(first, WIRE_TIMEOUT_MS));
	while (hold_slot())
		continue;
	assert_int_equal(reply.status, 503);
	assert_in_range(count, max - PER_MIB, max + 3);
	assert_int_equal(ask(open_client(), "GET /livez" END), 200);
}

TEST(explicit_options_override_the_limits_derived_from_memory)
{
	static const char *const options[] = {"--memory-bytes=17MiB", "--connections-max=500",
					      "--watchers-max=200", NULL};

	server = server_start(options);
	assert_int_equal(metric(open_client(), "\naryavarth_connections_max "), 500);
	assert_int_equal(metric(open_client(), "\naryavarth_watchers_max "), 200);
}
