/* SPDX-License-Identifier: MIT */
/* Promise: with little memory, the largest requests work one at a time. Beside others they get 503
 * for their working memory, and small requests go on. All memory comes back. */
/* Tier: asan */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/bytes.h"
#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/socket.h"

enum { MIB = 1024 * 1024, UPLOADS = 5 };

static void add(struct ary_buf *text, const char *words, size_t count)
{
	for (size_t i = 0; i < count; i++)
		assert_true(ary_buf_append(text, ary_bytes_of(words)));
}

/* Appends a Set of the key "k" and NUMBER, whose value has BYTES. */
static void add_set(struct ary_buf *text, int number, int bytes)
{
	assert_true(ary_buf_printf(text, "{\"cmd\":\"Set\",\"key\":\"k%d\",\"value\":\"%*s\"}",
				   number, bytes, ""));
}

static struct ary_buf transaction(int count, int value_bytes)
{
	struct ary_buf text = {0};

	for (int i = 0; i < count; i++) {
		add(&text, i == 0 ? "[" : ",", 1);
		add_set(&text, i, value_bytes);
	}
	add(&text, "]", 1);
	return text;
}

static struct ary_buf line(int value_bytes)
{
	struct ary_buf text = {0};

	add_set(&text, 0, value_bytes);
	return text;
}

static struct ary_buf document(unsigned members)
{
	struct ary_buf text = {0};

	for (unsigned i = 0; i < members; i++)
		assert_true(ary_buf_printf(&text, "%c\"%x\":1", i == 0 ? '{' : ',', i));
	add(&text, "}", 1);
	return text;
}

/* Takes BODY, and returns the status. */
static long ask(struct rest *rest, const char *method, const char *target, struct ary_buf body)
{
	static const char *const headers[] = {"Content-Type: application/json", NULL};
	const struct client_request request = {.method = method,
					       .target = target,
					       .headers = headers,
					       .body = body.data,
					       .body_size = body.size,
					       .has_body = true};
	struct client_reply reply;
	long status = client_send(rest->client, &request, &reply);

	client_reply_release(&reply);
	ary_buf_release(&body);
	return status;
}

/* Beside these keys, the budget of requests is just below 11 MiB. It follows the keys in whole MiB,
 * so they are far from such a step. With two event loops, the one that runs late would have the
 * youngest connections, whenever they were opened. */
static int setup(void **state)
{
	static const char *const options[] = {"--memory-bytes=16M", "--durability=never",
					      "--threads=1", NULL};
	struct ary_buf text = {0};

	*state = rest_start(options);
	for (int i = 0; i < 3600; i++)
		assert_true(ary_buf_printf(
			&text, "{\"cmd\":\"Set\",\"key\":\"%01000d\",\"value\":\"\"}\n", i));
	assert_int_equal(ask(*state, "POST", "/changes", text), 200);
	return 0;
}

GROUP(setup, rest_teardown);

/* Lets uploads that send nothing hold a MiB each. */
static void hold(struct rest *rest, int fds[UPLOADS])
{
	static const char head[] =
		"PUT /keys/held HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 9000000\r\n\r\n";

	rest_expect_flight(rest, 0);
	for (int i = 0; i < UPLOADS; i++) {
		fds[i] = wire_open(rest->server->port);
		assert_true(wire_send(fds[i], head, strlen(head)));
	}
	rest_expect_flight(rest, (uint64_t)UPLOADS * MIB);
}

TEST(largest_requests_succeed_alone_and_get_503_while_uploads_hold_the_memory)
{
	static const char *const reads[] = {"/keys/k0", "/keys?prefix=k0", "/keys?key=k0"};
	struct rest *rest = *state;
	int fds[UPLOADS];

	assert_int_equal(ask(rest, "PUT", "/keys/doc", document(110000)), 201);
	assert_int_equal(ask(rest, "POST", "/changes", transaction(1, 4 * MIB - 40)), 200);
	hold(rest, fds);
	for (size_t i = 0; i < sizeof(reads) / sizeof(reads[0]); i++)
		rest_expect(rest, "GET", reads[i], 503);
	rest_expect(rest, "POST", "/keys/k0?incr", 503);
	assert_int_equal(ask(rest, "PATCH", "/keys/doc", document(110000)), 503);
	assert_int_equal(ask(rest, "POST", "/changes", transaction(1, 2 * MIB)), 503);
	rest_expect_put(rest, "/keys/small", "1", 1, 201);
	for (int i = 0; i < UPLOADS; i++)
		wire_close(fds[i]);
	rest_expect_flight(rest, 0);
	for (size_t i = 0; i < sizeof(reads) / sizeof(reads[0]); i++)
		rest_expect(rest, "GET", reads[i], 200);
	assert_int_equal(ask(rest, "PATCH", "/keys/doc", document(110000)), 200);
	assert_int_equal(ask(rest, "POST", "/changes", transaction(10000, 380)), 200);
	rest_expect(rest, "GET", "/changes?undo=1&prefix=k", 200);
	rest_expect(rest, "DELETE", "/keys?prefix=k", 200);
	rest_expect_flight(rest, 0);
}

TEST(prefix_delete_succeeds_while_stalled_uploads_fill_the_budget)
{
	static const char head[] =
		"PUT /keys/held HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 1048576\r\n\r\n";
	static char body[MIB - 1];
	struct rest *rest = *state;
	int fds[2 * UPLOADS];

	rest_expect_put(rest, "/keys/gone", "1", 1, 201);
	hold(rest, fds);
	for (int i = UPLOADS; i < 2 * UPLOADS; i++) {
		fds[i] = wire_open(rest->server->port);
		assert_true(wire_send(fds[i], head, strlen(head)));
		assert_true(wire_send(fds[i], body, sizeof(body)));
	}
	rest_expect_flight(rest, (uint64_t)2 * UPLOADS * MIB);
	assert_int_equal(ask(rest, "POST", "/changes", line(MIB)), 503);
	rest_expect(rest, "DELETE", "/keys?prefix=gone", 200);
	rest_expect(rest, "GET", "/keys/gone", 404);
	for (int i = 0; i < 2 * UPLOADS; i++)
		wire_close(fds[i]);
	rest_expect_flight(rest, 0);
}

TEST(slow_download_of_a_long_record_leaves_memory_for_writes)
{
	static const char head[] = "GET /keys/k0 HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
	struct rest *rest = *state;
	char byte;

	assert_int_equal(ask(rest, "POST", "/changes", transaction(1, 4 * MIB - 40)), 200);
	int fd = wire_open(rest->server->port);
	assert_true(wire_send(fd, head, strlen(head)));
	assert_int_equal(recv(fd, &byte, 1, 0), 1);
	assert_int_equal(ask(rest, "POST", "/changes", transaction(1, MIB)), 200);
	wire_close(fd);
	rest_expect_flight(rest, 0);
}

TEST(point_in_time_read_of_a_long_value_keeps_its_content_type)
{
	struct rest *rest = *state;
	struct ary_buf text = document(20000);
	struct client_reply reply;
	char header[CLIENT_HEADER_BYTES], target[64];

	assert_int_equal(client_put(rest->client, "/keys/old", text.data, text.size,
				    "Content-Type: a/b", &reply),
			 201);
	assert_non_null(client_header(&reply, "ETag", header));
	(void)snprintf(target, sizeof(target), "/keys/old?at=%llu", strtoull(header + 1, NULL, 10));
	client_reply_release(&reply);
	rest_expect(rest, "DELETE", "/keys/old", 204);
	rest_expect_value(rest, target, text.data, text.size);
	assert_int_equal(client_ask(rest->client, "GET", target, NULL, &reply), 200);
	assert_string_equal(client_header(&reply, "Content-Type", header), "a/b");
	client_reply_release(&reply);
	ary_buf_release(&text);
}

TEST(posted_change_line_of_4_mib_is_accepted_and_of_8_mib_gets_503)
{
	struct rest *rest = *state;

	assert_int_equal(ask(rest, "POST", "/changes", line(4 * MIB - 100)), 200);
	assert_int_equal(ask(rest, "POST", "/changes", line(8 * MIB)), 503);
	rest_expect_flight(rest, 0);
}

/* The server reads nothing during a long poll, so the rest stays in its TCP buffers. The very last
 * client may find the room that those before it have lost. */
TEST(newer_connections_are_closed_when_many_clients_fill_their_tcp_buffers)
{
	enum { CLIENTS = 300 };
	static const char request[128 * 1024] = "GET /keys/polled HTTP/1.1\r\nHost: 127.0.0.1\r\n"
						"Prefer: wait=60\r\nIf-None-Match: *\r\n\r\n";
	struct rest *rest = *state;
	struct pollfd polls[CLIENTS];
	size_t sent;

	rest_expect_put(rest, "/keys/polled", "1", 1, 201);
	for (int i = 0; i < CLIENTS; i++) {
		polls[i] = (struct pollfd){wire_open(rest->server->port), POLLRDHUP, 0};
		assert_true(ary_net_send_some(polls[i].fd, request, sizeof(request), &sent));
	}
	assert_true(poll(polls + CLIENTS / 2, CLIENTS / 2, WIRE_TIMEOUT_MS) > 0);
	assert_false(ary_net_is_readable(polls[0].fd));
	for (int i = 0; i < CLIENTS; i++)
		ary_net_reset(polls[i].fd);
}

TEST(transaction_whose_log_records_exceed_the_memory_budget_gets_503)
{
	for (int count = 20; count <= 40; count += 20) {
		struct ary_buf text = {0};

		/* Each value takes 288,000 bytes in the log. */
		for (int i = 0; i < count; i++) {
			add(&text, i == 0 ? "[" : ",", 1);
			assert_true(ary_buf_printf(
				&text, "{\"cmd\":\"Set\",\"key\":\"k%d\",\"value_b64\":\"", i));
			add(&text, "AQEB", 16000);
			add(&text, "\"}", 1);
		}
		add(&text, "]", 1);
		assert_int_equal(ask(*state, "POST", "/changes", text), count == 20 ? 200 : 503);
	}
}

TEST(posted_change_whose_parsed_json_needs_too_much_memory_gets_503)
{
	for (size_t count = 1000; count <= 100000; count *= 100) {
		struct ary_buf text = {0};

		add(&text, "{\"cmd\":\"Rm\",\"key\":\"k\",\"notes\":[", 1);
		add(&text, "{},", count);
		add(&text, "{}]}", 1);
		assert_int_equal(ask(*state, "POST", "/changes", text), count == 1000 ? 200 : 503);
	}
}
