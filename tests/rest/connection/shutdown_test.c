/* SPDX-License-Identifier: MIT */
/* Promise: SIGTERM under load ends the server with exit code 0 and in order, and every write that
 * it acknowledged is there when it is started again; from the signal on it is not ready. Uploads
 * that are arriving then are finished. */
/* Tier: tsan */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/http/load.h"
#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/test.h"

enum { ROUNDS = 4, WRITERS = 16, ENOUGH_WRITES = 200, GIVE_UP_MS = 60000 };

TEST(graceful_shutdown_under_load_loses_no_write)
{
	static const char *const options[] = {"--rotate-bytes", "65536", "--compact-stale-bytes",
					      "65536", NULL};

	for (int round = 0; round < ROUNDS; round++) {
		struct rest *rest = rest_start(options);
		struct load *load = load_start(rest->server->port, WRITERS);

		load_await(load, ENOUGH_WRITES);
		assert_int_equal(server_stop(rest->server), 0);
		load_stop(load);
		server_restart(rest->server);
		load_check(load, rest->server->port);
		load_destroy(load);
		assert_int_equal(server_stop(rest->server), 0);
		rest_end(rest);
	}
}

TEST(readiness_fails_after_sigterm)
{
	static const char *const options[] = {"--shutdown-delay-ms", "1500", NULL};
	static const char ask[] = "GET /readyz HTTP/1.1\r\nHost: h\r\n\r\n";
	struct rest *rest = rest_start(options);
	long long end = test_now_ms() + GIVE_UP_MS;
	int status;

	server_terminate(rest->server);
	do {
		struct wire_reply reply;

		status = wire_ask(rest->server->port, ask, sizeof(ask) - 1, &reply);
		wire_reply_release(&reply);
		assert_true(test_now_ms() < end);
	} while (status == 200);
	/* The server is not ready, or no longer listens if the host was too slow to see that. */
	assert_true(status == 503 || status == 0);
	assert_int_equal(server_wait(rest->server), 0);
	rest_end(rest);
}

TEST(open_connections_do_not_delay_shutdown)
{
	struct rest *rest = rest_start(NULL);
	int idle = wire_open(rest->server->port);
	int half = wire_open(rest->server->port);

	assert_true(idle >= 0 && half >= 0);
	assert_true(wire_send(half, "PUT /keys/ha", 12));
	rest_expect(rest, "GET", "/livez", 200);
	assert_int_equal(server_stop(rest->server), 0);
	assert_true(wire_is_closed_within(idle, WIRE_TIMEOUT_MS));
	assert_true(wire_is_closed_within(half, WIRE_TIMEOUT_MS));
	wire_close(idle);
	wire_close(half);
	rest_end(rest);
}

/* A close would race with the client's next write, whose outcome would be unknown. */
TEST(keep_alive_connection_in_use_stays_open_for_its_next_request)
{
	enum { QUIET_MS = 100, CLOCK_STEP_MS = 10 };
	static const char ask[] = "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n";
	struct rest *rest = rest_start(NULL);
	long long begin_ms = test_now_ms();
	int fd = wire_open(rest->server->port);
	struct wire_reply reply;

	assert_true(wire_send(fd, ask, sizeof(ask) - 1));
	assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), 200);
	wire_reply_release(&reply);
	server_terminate(rest->server);
	assert_true(wire_is_closed_within(fd, WIRE_TIMEOUT_MS));
	assert_true(test_now_ms() - begin_ms >= QUIET_MS - CLOCK_STEP_MS);
	wire_close(fd);
	assert_int_equal(server_wait(rest->server), 0);
	rest_end(rest);
}

/* The close of the port would reset them, and each write would have an unknown outcome. */
TEST(writes_in_the_listen_backlog_are_answered_at_shutdown)
{
	enum { CLIENTS = 100 };
	static const char *const options[] = {"--threads", "1", NULL};
	static const char put[] = "PUT /keys/k HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\nv";
	struct rest *rest = rest_start(options);
	int fds[CLIENTS];

	assert_int_equal(kill(rest->server->pid, SIGSTOP), 0);
	for (size_t i = 0; i < CLIENTS; i++) {
		fds[i] = wire_open(rest->server->port);
		assert_true(wire_send(fds[i], put, sizeof(put) - 1));
	}
	server_terminate(rest->server);
	assert_int_equal(kill(rest->server->pid, SIGCONT), 0);
	for (size_t i = 0; i < CLIENTS; i++) {
		struct wire_reply reply;

		assert_int_not_equal(wire_receive(fds[i], true, WIRE_TIMEOUT_MS, &reply), 0);
		wire_reply_release(&reply);
		wire_close(fds[i]);
	}
	assert_int_equal(server_wait(rest->server), 0);
	rest_end(rest);
}

/* They leave with their bodies half sent; the time for requests under way is not for those. */
TEST(abandoned_uploads_do_not_delay_shutdown)
{
	static const char *const options[] = {"--shutdown-timeout-ms", "600000", NULL};
	static const char head[] =
		"PUT /keys/left HTTP/1.1\r\nHost: h\r\nContent-Length: 4\r\n\r\nle";
	struct rest *rest = rest_start(options);

	for (int i = 0; i < 50; i++) {
		int fd = wire_open(rest->server->port);

		assert_true(fd >= 0);
		assert_true(wire_send(fd, head, sizeof(head) - 1));
		wire_close(fd);
	}
	rest_expect(rest, "GET", "/keys/left", 404);
	assert_int_equal(server_stop(rest->server), 0);
	rest_end(rest);
}

/* ---- Uploads that arrive while the server stops ---- */

enum { CHUNKS = 8, CHUNK_BYTES = 300 * 1024, CHUNK_MS = 100 };

/* Begins a request, and returns its socket when the server has admitted it. */
static int begin_upload(struct rest *rest, const char *line, const char *framing)
{
	struct wire_reply reply;
	char head[200];
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0);
	snprintf(head, sizeof(head), "%s HTTP/1.1\r\nHost: h\r\n%s\r\nExpect: 100-continue\r\n\r\n",
		 line, framing);
	assert_true(wire_send(fd, head, strlen(head)));
	assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), 100);
	wire_reply_release(&reply);
	return fd;
}

/* Sends SIGTERM, and waits until the port is closed. */
static void begin_stop(struct rest *rest)
{
	int fd;

	server_terminate(rest->server);
	while ((fd = wire_open(rest->server->port)) >= 0) {
		wire_close(fd);
		usleep(1000);
	}
}

static void expect_reply(int fd, int status)
{
	struct wire_reply reply;

	assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), status);
	wire_reply_release(&reply);
	wire_close(fd);
}

/* The uploads arrive in fragments: a short value, a long one, one of unknown length, and lines. */
TEST(uploads_in_progress_complete_during_a_graceful_shutdown)
{
	static char chunk[CHUNK_BYTES];
	static const char line[] = "{\"cmd\":\"Set\",\"key\":\"line\",\"value\":\"v\"}\n";
	struct rest *rest = rest_start(NULL);
	char text[100];

	memset(chunk, 'v', sizeof(chunk));
	int small = begin_upload(rest, "PUT /keys/small", "Content-Length: 8");
	snprintf(text, sizeof(text), "Content-Length: %d", CHUNKS * CHUNK_BYTES);
	int large = begin_upload(rest, "PUT /keys/large", text);
	int chunked = begin_upload(rest, "PUT /keys/chunked", "Transfer-Encoding: chunked");
	snprintf(text, sizeof(text), "Content-Length: %zu", CHUNKS * (sizeof(line) - 1));
	int lines = begin_upload(rest, "POST /changes", text);
	begin_stop(rest);
	for (int i = 0; i < CHUNKS; i++) {
		assert_true(wire_send(small, "v", 1));
		assert_true(wire_send(large, chunk, sizeof(chunk)));
		assert_true(wire_send(chunked, "1\r\nv\r\n", 6));
		assert_true(wire_send(lines, line, sizeof(line) - 1));
		usleep(CHUNK_MS * 1000);
	}
	assert_true(wire_send(chunked, "0\r\n\r\n", 5));
	expect_reply(small, 201);
	expect_reply(large, 201);
	expect_reply(chunked, 201);
	expect_reply(lines, 200);
	assert_int_equal(server_wait(rest->server), 0);
	server_restart(rest->server);
	rest_reconnect(rest);
	rest_expect(rest, "GET", "/keys/small", 200);
	rest_expect(rest, "GET", "/keys/large", 200);
	rest_expect(rest, "GET", "/keys/chunked", 200);
	rest_expect(rest, "GET", "/keys/line", 200);
	assert_int_equal(server_stop(rest->server), 0);
	rest_end(rest);
}

/* It is told so, and nothing of it is stored. */
TEST(upload_stalled_at_shutdown_gets_503_and_is_not_stored)
{
	static const char *const options[] = {"--shutdown-timeout-ms", "300", NULL};
	struct rest *rest = rest_start(options);
	int fd = begin_upload(rest, "PUT /keys/late", "Content-Length: 8");

	assert_true(wire_send(fd, "v", 1));
	server_terminate(rest->server);
	expect_reply(fd, 503);
	assert_int_equal(server_wait(rest->server), 0);
	server_restart(rest->server);
	rest_reconnect(rest);
	rest_expect(rest, "GET", "/keys/late", 404);
	assert_int_equal(server_stop(rest->server), 0);
	rest_end(rest);
}

/* The server's last read may have bytes, and no EOF. */
TEST(uploads_still_sending_at_the_shutdown_timeout_get_503)
{
	enum { UPLOADS = 4 };
	static char empty_lines[CHUNK_BYTES];
	static const char *const options[] = {"--shutdown-timeout-ms", "100", NULL};
	struct rest *rest = rest_start(options);
	int fds[UPLOADS];

	for (size_t i = 0; i < UPLOADS; i++)
		fds[i] = begin_upload(rest, "POST /changes", "Content-Length: 100000000000");
	memset(empty_lines, '\n', sizeof(empty_lines));
	server_terminate(rest->server);
	for (size_t i = 0; wire_send_on(fds[i], empty_lines, sizeof(empty_lines));)
		i = (i + 1) % UPLOADS;
	for (size_t i = 0; i < UPLOADS; i++)
		expect_reply(fds[i], 503);
	assert_int_equal(server_wait(rest->server), 0);
	rest_end(rest);
}

/* The refusal waits for the end of the body, which does not come before the stop. */
TEST(invalid_request_with_an_unfinished_body_gets_its_400_at_shutdown)
{
	static const char *const options[] = {"--threads", "1", NULL};
	static const char *const requests[] = {
		"PUT /keys/k?ttl=x HTTP/1.1\r\nHost: h\r\nContent-Length: 8\r\n\r\nv",
		"PUT /keys/k?ttl=x HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n",
		"POST /changes HTTP/1.1\r\nHost: h\r\nContent-Length: 80\r\n\r\n{bad}\n{",
	};
	struct rest *rest = rest_start(options);
	int fds[3];

	for (size_t i = 0; i < 3; i++) {
		fds[i] = wire_open(rest->server->port);
		assert_true(wire_send(fds[i], requests[i], strlen(requests[i])));
	}
	/* The only loop reads these requests before it finishes that of a later connection. */
	int later = begin_upload(rest, "PUT /keys/later", "Content-Length: 1");
	assert_true(wire_send(later, "v", 1));
	expect_reply(later, 201);
	assert_int_equal(server_stop(rest->server), 0);
	for (size_t i = 0; i < 3; i++)
		expect_reply(fds[i], 400);
	rest_end(rest);
}

/* Each loop has some. They are given up together, not one loop after the other. */
TEST(stalled_uploads_do_not_delay_shutdown)
{
	static const char *const options[] = {"--threads", "64", "--shutdown-timeout-ms", "600000",
					      NULL};
	struct rest *rest = rest_start(options);
	int fds[64];

	for (size_t i = 0; i < 64; i++)
		fds[i] = begin_upload(rest, "PUT /keys/still", "Content-Length: 8");
	server_terminate(rest->server);
	for (size_t i = 0; i < 64; i++)
		expect_reply(fds[i], 503);
	assert_int_equal(server_wait(rest->server), 0);
	rest_end(rest);
}
