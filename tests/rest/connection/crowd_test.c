/* SPDX-License-Identifier: MIT */
/* Promise: a connection beyond --connections-max is refused at once and closed, on any event loop,
 * but its probes are answered. The slots of closed and of idle connections are reused. */
/* Tier: tsan */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/test.h"

enum { SLOTS = 8, WAITING = 30, SURPLUS = 64, TIMEOUT_MS = 20000 };

static const char live[] = "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n";
static const char get[] = "GET /keys/crowd HTTP/1.1\r\nHost: h\r\n\r\n";

/* A server, and as many connections as it serves. */
struct crowd {
	struct server *server;
	int fds[SLOTS];
};

static int ask_on(int fd, const char *request, struct wire_reply *reply)
{
	assert_true(fd >= 0);
	wire_send(fd, request, strlen(request));
	return wire_receive(fd, true, WIRE_TIMEOUT_MS, reply);
}

static int ask(int port, const char *request)
{
	struct wire_reply reply;
	int status = wire_ask(port, request, strlen(request), &reply);

	wire_reply_release(&reply);
	return status;
}

/* Begins a request, so that FD is not idle however long the test takes. */
static int keep_busy(int fd)
{
	static const char line[] = "GET /livez HTTP/1.1\r\n";

	wire_send(fd, line, strlen(line));
	return fd;
}

/* Ends the request that keep_busy has begun. */
static void expect_live(int fd)
{
	struct wire_reply reply;

	assert_int_equal(ask_on(fd, "Host: h\r\n\r\n", &reply), 200);
	wire_reply_release(&reply);
}

/* Returns a connection that is served, as soon as a slot is free. REPLY is its first response. */
static int take_slot(int port, struct wire_reply *reply)
{
	long long deadline_ms = test_now_ms() + TIMEOUT_MS;
	int fd;

	for (;;) {
		fd = wire_open(port);
		if (ask_on(fd, get, reply) == 200)
			return keep_busy(fd);
		wire_reply_release(reply);
		wire_close(fd);
		if (test_now_ms() > deadline_ms)
			fail_msg("the free place was not taken");
		test_sleep_ms(5);
	}
}

static void begin(struct crowd *crowd)
{
	static const char *const options[] = {"--connections-max",
					      "8",
					      "--threads",
					      "4",
					      "--idle-timeout-ms",
					      "600000",
					      "--header-timeout-ms",
					      "600000",
					      "--body-timeout-ms",
					      "600000",
					      NULL};

	crowd->server = server_start(options);
	assert_int_equal(ask(crowd->server->port, "PUT /keys/crowd HTTP/1.1\r\nHost: h\r\n"
						  "Content-Length: 3\r\n\r\nold"),
			 201);
	for (int i = 0; i < SLOTS; i++) {
		struct wire_reply reply;

		/* The slot of a connection that has just ended may not be free yet. */
		crowd->fds[i] = take_slot(crowd->server->port, &reply);
		wire_reply_release(&reply);
	}
}

static void end(struct crowd *crowd)
{
	for (int i = 0; i < SLOTS; i++)
		wire_close(crowd->fds[i]);
	assert_int_equal(server_stop(crowd->server), 0);
	server_destroy(crowd->server);
}

/* Fails unless REQUEST is turned away as one connection too many. */
static void expect_turned_away(int port, const char *request)
{
	struct wire_reply reply;
	int fd = wire_open(port);
	char text[64];

	if (ask_on(fd, request, &reply) != 503)
		fail_msg("answered %d: %s", reply.status, request);
	assert_non_null(wire_header(&reply, "Retry-After", text, sizeof(text)));
	assert_string_equal(wire_header(&reply, "Connection", text, sizeof(text)), "close");
	assert_non_null(strstr(reply.data + reply.head_size, "\"/problems/too-many-connections\""));
	assert_true(wire_is_closed_within(fd, TIMEOUT_MS));
	wire_reply_release(&reply);
	wire_close(fd);
}

static void expect_served_soon(int port)
{
	long long deadline_ms = test_now_ms() + TIMEOUT_MS;

	while (ask(port, get) != 200) {
		if (test_now_ms() > deadline_ms)
			fail_msg("the free place was not taken");
		test_sleep_ms(5);
	}
}

TEST(connection_over_the_connection_limit_is_refused_except_for_health_probes)
{
	static const char *const probes[] = {"/livez", "/readyz", "/healthz", "/readyz?verbose"};
	struct crowd crowd;
	int port;

	begin(&crowd);
	port = crowd.server->port;
	for (int i = 0; i < 3; i++) {
		expect_turned_away(port, get);
		expect_turned_away(port, "PUT /keys/crowd HTTP/1.1\r\nHost: h\r\n"
					 "Content-Length: 3\r\n\r\nnew");
		expect_turned_away(port, "PUT /keys/crowd HTTP/1.1\r\nHost: h\r\n"
					 "Content-Length: 3\r\nExpect: 100-continue\r\n\r\n");
		expect_turned_away(port, "DELETE /keys/crowd HTTP/1.1\r\nHost: h\r\n\r\n");
		expect_turned_away(port, "GET /stats HTTP/1.1\r\nHost: h\r\n\r\n");
	}
	for (size_t i = 0; i < sizeof(probes) / sizeof(probes[0]); i++) {
		char request[128];

		snprintf(request, sizeof(request), "GET %s HTTP/1.1\r\nHost: h\r\n\r\n", probes[i]);
		assert_int_equal(ask(port, request), 200);
	}
	for (int i = 0; i < SLOTS; i++)
		expect_live(crowd.fds[i]);
	end(&crowd);
}

/* None of them keeps its connection for as long as it would take to read its body away. */
TEST(uploads_over_the_connection_limit_do_not_block_probes)
{
	enum { UPLOADS = 80 };
	static const char *const heads[] = {
		"PUT /keys/crowd HTTP/1.1\r\nHost: h\r\nContent-Length: 20000000\r\n\r\n",
		"POST /keys HTTP/1.1\r\nHost: h\r\nContent-Length: 20000000\r\n\r\nbegun",
	};
	struct crowd crowd;
	int fds[UPLOADS];

	begin(&crowd);
	for (int i = 0; i < UPLOADS; i++) {
		fds[i] = wire_open(crowd.server->port);
		(void)wire_send(fds[i], heads[i % 2], strlen(heads[i % 2]));
	}
	assert_int_equal(ask(crowd.server->port, "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n"), 200);
	for (int i = 0; i < UPLOADS; i++) {
		assert_true(wire_is_closed_within(fds[i], TIMEOUT_MS));
		wire_close(fds[i]);
	}
	end(&crowd);
}

TEST(slot_of_a_closed_connection_is_reused)
{
	struct crowd crowd;
	struct wire_reply reply;

	begin(&crowd);
	expect_turned_away(crowd.server->port, get);
	wire_close(crowd.fds[3]);
	crowd.fds[3] = take_slot(crowd.server->port, &reply);
	assert_memory_equal(reply.data + reply.head_size, "old", 3);
	wire_reply_release(&reply);
	expect_turned_away(crowd.server->port, get);
	end(&crowd);
}

TEST(idle_connection_is_evicted_for_a_new_one)
{
	static const char refused[] =
		"PUT /nothing HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\n";
	struct wire_reply reply;
	struct crowd crowd;
	int fd;

	begin(&crowd);
	expect_live(crowd.fds[5]);
	/* A connection that only waits for a refused body is idle too. */
	expect_live(crowd.fds[6]);
	wire_send(crowd.fds[6], refused, strlen(refused));
	fd = take_slot(crowd.server->port, &reply);
	wire_reply_release(&reply);
	expect_served_soon(crowd.server->port);
	assert_true(wire_is_closed_within(crowd.fds[6], TIMEOUT_MS));
	wire_close(fd);
	assert_true(wire_is_closed_within(crowd.fds[5], TIMEOUT_MS));
	for (int i = 0; i < SLOTS; i++) {
		if (i != 5 && i != 6)
			expect_live(crowd.fds[i]);
	}
	end(&crowd);
}

/* A connection that was accepted as surplus is served like any other once a slot is free, and stays
 * open. */
TEST(surplus_connection_is_served_once_a_slot_is_free)
{
	struct crowd crowd;
	struct wire_reply reply;
	int waiting[WAITING];
	int first = 0;

	begin(&crowd);
	for (int i = 0; i < WAITING; i++)
		waiting[i] = wire_open(crowd.server->port);
	expect_turned_away(crowd.server->port, get);
	wire_close(crowd.fds[0]);
	/* A connection that sends its request before the server has noticed the free slot is
	 * refused. */
	while (first < WAITING && ask_on(waiting[first], get, &reply) != 200) {
		wire_reply_release(&reply);
		wire_close(waiting[first++]);
		test_sleep_ms(50 * first);
	}
	assert_true(first < WAITING);
	wire_reply_release(&reply);
	assert_int_equal(ask_on(waiting[first], get, &reply), 200);
	wire_reply_release(&reply);
	crowd.fds[0] = keep_busy(waiting[first]);
	for (int i = first + 1; i < WAITING; i++)
		wire_close(waiting[i]);
	expect_turned_away(crowd.server->port, get);
	end(&crowd);
}

/* Beyond the surplus they wait, and are served when it is their turn. */
TEST(server_recovers_from_a_flood_of_silent_connections)
{
	struct crowd crowd;
	int silent[SURPLUS + SLOTS];

	begin(&crowd);
	for (size_t i = 0; i < sizeof(silent) / sizeof(silent[0]); i++) {
		silent[i] = wire_open(crowd.server->port);
		assert_true(silent[i] >= 0);
	}
	for (size_t i = 0; i < sizeof(silent) / sizeof(silent[0]); i++)
		wire_close(silent[i]);
	assert_int_equal(ask(crowd.server->port, live), 200);
	wire_close(crowd.fds[1]);
	crowd.fds[1] = -1;
	expect_served_soon(crowd.server->port);
	end(&crowd);
}

/* libmicrohttpd misses an EOF that arrives with the request. The server does not wait for the
 * second after which it would look for such connections. */
TEST(half_closed_clients_free_their_slots)
{
	static const char *const options[] = {"--connections-max=100", "--threads=2", NULL};
	struct server *server = server_start(options);

	for (int i = 0; i < 1000; i++) {
		int fd = wire_open(server->port);
		struct wire_reply reply;

		/* TCP_CORK holds the request back, so that it travels with the FIN. */
		assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_CORK, &(int){1}, sizeof(int)), 0);
		assert_true(wire_send(fd, get, strlen(get)));
		assert_int_equal(shutdown(fd, SHUT_WR), 0);
		assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), 404);
		wire_reply_release(&reply);
		wire_close(fd);
	}
	assert_int_equal(server_stop(server), 0);
	server_destroy(server);
}
