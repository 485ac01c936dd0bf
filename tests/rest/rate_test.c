/* SPDX-License-Identifier: MIT */
/* Promise: a user with a JWT can hold only a few streams, requests and large bodies, and write only
 * at its rate. Beyond that it gets 429, and other users get no error. What it holds comes back when
 * its client leaves. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/http/changes.h"
#include "lib/http/wire.h"
#include "lib/jwt.h"
#include "lib/test.h"

#ifndef HAVE_JOSE
SKIP_FILE("built without libjose");
#endif

enum { FIELD_BYTES = 1024, STREAMS = 2, REQUESTS = 16 * STREAMS, MIB = 1 << 20 };

#define WAIT "Prefer: wait=60\r\n"
#define OPERATOR_DIGEST "06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23"
#define AWAITS_BODY "Expect: 100-continue\r\nContent-Length: "

static struct tmpdir dir;
static struct rest *rest;
static char tokens_path[TMPDIR_PATH_BYTES];
static int fds[REQUESTS + 1];
static size_t fd_count;
static struct ary_buf body;

static int setup(void **state)
{
	/* A user's share of the memory is 2 MiB. */
	static const char *const options[] = {
		"--tokens",	   tokens_path,	  "--user-writes=1",	    "--user-streams=2",
		"--cors-origin=*", "--threads=2", "--flight-bytes-max=32M", NULL};

	(void)state;
	tmpdir_create(&dir);
	jwt_write_file(&dir, "app.jwks", JWT_SECRET_SET);
	jwt_write_file(&dir, "tokens",
		       JWT_ISSUER_LINE "app write jwt u/{sub}/ value=64M\n"
				       "app write jwt fast/{fast}/ writes=1000 value=64M\n"
				       "app write jwt slow/{slow}/ writes=30\n"
				       "anyone stats -\n"
				       "operator write " OPERATOR_DIGEST "\n");
	assert_true(snprintf(tokens_path, sizeof(tokens_path), "%s/tokens", dir.path) <
		    (int)sizeof(tokens_path));
	rest = rest_start(options);
	return 0;
}

static void close_all(void)
{
	while (fd_count > 0)
		wire_close(fds[--fd_count]);
}

static int teardown(void **state)
{
	(void)state;
	close_all();
	ary_buf_release(&body);
	rest_end(rest);
	tmpdir_remove(&dir);
	return 0;
}

EACH(setup, teardown);

/* Sends LINE, the header lines FIELDS and TEXT on a new connection, with a new token of USER. The
 * users `fast` and `slow` have lines of their own. Returns the socket, which close_all closes. */
static int send_as(const char *user, const char *line, const char *fields, struct ary_bytes text)
{
	static unsigned tokens;
	char *token = jwt_with("\"sub\":\"%s\",\"%s\":\"1\",\"jti\":\"%u\"," JWT_FAR_EXP, user,
			       user, tokens++);
	struct ary_buf request = {0};
	int fd = fds[fd_count++] = wire_open(rest->server->port);

	assert_true(ary_buf_printf(
		&request, "%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n%s", line,
		token, fields));
	if (text.size > 0 && strstr(fields, "Content-Length") == NULL)
		assert_true(ary_buf_printf(&request, "Content-Length: %zu\r\n", text.size));
	assert_true(ary_buf_printf(&request, "\r\n") && ary_buf_append(&request, text));
	assert_true(wire_send(fd, request.data, request.size));
	ary_buf_release(&request);
	free(token);
	return fd;
}

static int open_as(const char *user, const char *line, const char *fields)
{
	return send_as(user, line, fields, ary_bytes_of(""));
}

/* The next response on FD has STATUS, and TEXT in its head or body. */
static void expect(int fd, int status, const char *text)
{
	struct wire_reply reply;

	assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), status);
	if (memmem(reply.data, reply.head_size + 1 + reply.body_size, text, strlen(text)) == NULL)
		fail_msg("no '%s' in %s", text, reply.data);
	wire_reply_release(&reply);
}

/* As expect, and closes FD, the newest connection. */
static void expect_last(int fd, int status, const char *text)
{
	expect(fd, status, text);
	wire_close(fds[--fd_count]);
}

/* Waits until the response on FD begins, and checks that it is a 200. Leaves it unread. */
static void expect_begin(int fd)
{
	char line[sizeof("HTTP/1.1 200")] = "";

	assert_true(recv(fd, line, sizeof(line) - 1, MSG_PEEK | MSG_WAITALL) > 0);
	assert_string_equal(line, "HTTP/1.1 200");
}

static void await_metric(const char *name, unsigned value)
{
	long long end_ms = test_now_ms() + WIRE_TIMEOUT_MS;
	bool is_there = false;
	char line[100];

	(void)snprintf(line, sizeof(line), "\naryavarth_%s %u\n", name, value);
	while (!is_there) {
		struct client_reply reply;

		assert_int_equal(client_ask(rest->client, "GET", "/metrics", NULL, &reply), 200);
		is_there = strstr((const char *)reply.body, line) != NULL;
		client_reply_release(&reply);
		if (test_now_ms() > end_ms)
			fail_msg("never:%s", line);
	}
}

/* Returns COUNT changes below PREFIX, as a batch or as lines; borrowed until the next call. */
static struct ary_bytes changes(const char *prefix, unsigned count, bool is_batch)
{
	body.size = 0;
	for (unsigned i = 0; i < count; i++)
		assert_true(ary_buf_printf(&body,
					   "%s{\"cmd\":\"Set\",\"key\":\"%s%u\",\"value\":\"\"}\n",
					   !is_batch ? ""
					   : i == 0  ? "["
						     : ",",
					   prefix, i));
	assert_true(!is_batch || ary_buf_printf(&body, "]"));
	return ary_buf_view(&body);
}

/* Leaves ann without an allowance for a quarter of an hour. */
static void overdraw(void)
{
	expect_last(send_as("ann", "POST /changes", "", changes("u/ann/", 1000, true)), 200, "");
}

TEST(rate_limited_user_gets_429_with_retry_after_even_with_a_new_jwt)
{
	overdraw();
	expect_last(open_as("ann", "PUT /keys/u/ann/k", ""), 429, "1 writes a second");
	expect_last(open_as("ann", "PUT /keys/u/ann/k", "Origin: https://app.example\r\n"), 429,
		    "Repr-Digest, Retry-After");
	expect_last(open_as("ann", "PUT /keys/u/ann/k", AWAITS_BODY "9\r\n"), 429, "Retry-After: ");
	expect_last(open_as("ann", "GET /keys/u/ann/1", ""), 200, "");
	expect_last(open_as("bob", "PUT /keys/u/bob/k", ""), 201, "");
	await_metric("rate_refusals_total{limit=\"writes\"}", 3);
}

TEST(delayed_requests_of_a_rate_limited_user_all_get_their_responses)
{
	overdraw();
	for (int round = 0; round < 6; round++) {
		for (int i = 0; i < REQUESTS - 8; i++)
			(void)send_as("ann", "PUT /keys/u/ann/1", "", ary_bytes_of("refused"));
		expect_last(open_as("ann", "GET /keys/u/ann/1?history", ""), 200, "u/ann/1");
		expect_last(send_as("ann", "POST /changes", "", changes("u/ann/", 1, true)), 429,
			    "");
		while (fd_count > 0)
			expect_last(fds[fd_count - 1], 429, "1 writes a second");
	}
	expect_last(open_as("bob", "PUT /keys/u/bob/k", ""), 201, "");
	await_metric("user_streams", 0);
}

TEST(ndjson_upload_is_throttled_to_the_write_rate_of_its_jwt_rule)
{
	long long begin_ms = test_now_ms();

	expect_last(send_as("fast", "POST /changes", "", changes("fast/1/", 1200, false)), 200,
		    "\"sets\":1200");
	assert_true(test_now_ms() - begin_ms >= 199);
	await_metric("user_streams", 0);
}

TEST(watches_long_polls_and_uploads_count_toward_the_user_stream_limit)
{
	const struct ary_bytes line = ary_bytes_of("{\"cmd\":\"Rm\",\"key\":\"u/ann/1\"}\n");

	overdraw();
	for (unsigned kind = 0; kind < 3; kind++) {
		for (unsigned i = 0; i < STREAMS; i++) {
			if (kind == 0)
				(void)open_as("ann", "GET /changes?follow", "");
			else if (kind == 1)
				(void)open_as("ann", "GET /keys/u/ann/none", WAIT);
			else
				(void)send_as("ann", "POST /changes", "", line);
		}
		await_metric("user_streams", STREAMS);
		expect_last(open_as("ann", "GET /changes", ""), 429, "2 streams");
		expect_last(open_as("ann", "GET /keys/u/ann/k.lock", WAIT), 429, "Retry-After: 1");
		expect_last(open_as("ann", "GET /keys/u/ann/1?history", ""), 429, "");
		expect_last(open_as("ann", "GET /keys/u/ann/1?at=1", ""), 429, "");
		expect_last(open_as("ann", "GET /changes?undo=1", ""), 429, "");
		expect_last(send_as("ann", "POST /changes", "", line), 429, "2 streams");
		expect_last(open_as("ann", "GET /changes", "Accept: text/event-stream\r\n"), 200,
			    "retry: 2000");
		expect_last(open_as("bob", "GET /keys/u/bob/1?history", ""), 200, "");
		close_all();
		await_metric("user_streams", 0);
		expect_last(open_as("ann", "GET /keys/u/ann/1", ""), 200, "");
	}
}

TEST(user_with_32_finished_but_unclosed_feed_connections_gets_429)
{
	for (unsigned i = 0; i < REQUESTS; i++) {
		int fd = open_as("ann", "GET /changes", "");

		expect_begin(fd);
		assert_true(wire_is_closed_within(fd, WIRE_TIMEOUT_MS));
	}
	expect_last(open_as("ann", "GET /changes", ""), 429, "32 open requests");
}

TEST(user_write_and_stream_limits_of_zero_mean_unlimited)
{
	const char *const options[] = {"--tokens", tokens_path, "--user-writes=0",
				       "--user-streams=0", NULL};

	rest_end(rest);
	rest = rest_start(options);
	overdraw();
	expect_last(open_as("ann", "PUT /keys/u/ann/k", ""), 201, "");
	for (unsigned i = 0; i < REQUESTS; i++) {
		if (i < 10)
			expect_begin(open_as("ann", "GET /changes?follow", ""));
		else
			expect(open_as("ann", "PUT /keys/u/ann/k", AWAITS_BODY "9000000\r\n"), 100,
			       "");
	}
}

TEST(shutdown_ends_a_rate_limited_import_with_503_and_a_line_number)
{
	int fd = send_as("slow", "POST /changes", "", changes("slow/1/", 1500, false));

	await_metric("user_streams", 1);
	server_terminate(rest->server);
	expect_last(fd, 503, "\"line\":");
	assert_int_equal(server_wait(rest->server), 0);
	server_restart(rest->server);
}

TEST(user_with_32_requests_awaiting_bodies_gets_429)
{
	for (unsigned i = 0; i < REQUESTS; i++)
		expect(open_as("ann", "PUT /keys/u/ann/k", AWAITS_BODY "1\r\n"), 100, "");
	expect_last(open_as("ann", "GET /keys/u/ann/k", ""), 429, "32 open requests");
	expect_last(open_as("bob", "GET /keys/u/bob/k", ""), 404, "");
	int fd = open_as("ann", "PUT /keys/u/ann/k", "Content-Length: 1\r\n");

	expect(fd, 429, "32 open requests");
	assert_true(wire_is_closed_within(fd, WIRE_TIMEOUT_MS));
}

TEST(user_whose_pending_uploads_fill_its_memory_quota_gets_429)
{
	for (unsigned i = 0; i < 2; i++)
		expect(open_as("ann", "PUT /keys/u/ann/k", AWAITS_BODY "9000000\r\n"), 100, "");
	expect_last(open_as("ann", "PUT /keys/u/ann/k", AWAITS_BODY "65537\r\n"), 429, "2097152");
	expect_last(open_as("ann", "PUT /keys/u/ann/k", AWAITS_BODY "65536\r\n"), 100, "");
	expect_last(send_as("ann", "POST /changes", "", changes("u/ann/", 2000, true)), 429,
		    "2097152");
	expect_last(send_as("ann", "POST /changes", "", changes("u/ann/", 1, false)), 429,
		    "2097152");
	expect_last(open_as("bob", "PUT /keys/u/bob/k", AWAITS_BODY "9000000\r\n"), 100, "");
	close_all();
	rest_expect_flight(rest, 0);
	expect_last(open_as("ann", "PUT /keys/u/ann/k", AWAITS_BODY "9000000\r\n"), 100, "");
}

TEST(body_of_a_multi_get_counts_toward_the_user_memory_quota_until_its_response)
{
	static const char line[] = "POST /multiget?include=value";

	body.size = 0;
	assert_true(ary_buf_printf(&body, "%*s", MIB / 2, ""));
	expect_last(send_as("ann", "PUT /keys/u/ann/k", "", ary_buf_view(&body)), 201, "");
	body.size = 0;
	assert_true(ary_buf_printf(&body, "%*s", 2 * MIB, "[\"u/ann/k\"]"));
	expect_last(send_as("ann", line, "", ary_buf_view(&body)), 200, "\"size\":524288");
	expect(open_as("bob", line, AWAITS_BODY "2097152\r\n"), 100, "");
	expect_last(open_as("bob", line, AWAITS_BODY "65537\r\n"), 429, "2097152");
}

TEST(second_open_ndjson_upload_exceeds_the_user_memory_quota_with_429)
{
	(void)send_as("ann", "POST /changes", "Content-Length: 999\r\n",
		      changes("u/ann/", 1, false));
	await_metric("keys", 1);
	expect_last(send_as("ann", "POST /changes", "", changes("u/ann/", 1, false)), 429,
		    "2097152");
	expect_last(send_as("bob", "POST /changes", "", changes("u/bob/", 1, false)), 200, "");
}

/* All users together have 12 MiB, and an upload of lines takes 4 MiB. */
TEST(uploads_of_many_users_leave_memory_for_small_requests)
{
	for (unsigned i = 0; i < 12; i++) {
		char user[8], prefix[16];

		(void)snprintf(user, sizeof(user), "u%u", i);
		(void)snprintf(prefix, sizeof(prefix), "u/%s/", user);
		(void)send_as(user, "POST /changes", "Content-Length: 999\r\n",
			      changes(prefix, 1, false));
		if (i < 3)
			await_metric("keys", i + 1);
	}
	await_metric("rate_refusals_total{limit=\"bytes\"}", 9);
	expect_last(open_as("bob", "PUT /keys/u/bob/k", AWAITS_BODY "65537\r\n"), 503, "all users");
	expect_last(send_as("bob", "PUT /keys/u/bob/k", "", ary_bytes_of("v")), 201, "");
	expect_last(open_as("bob", "GET /keys/u/bob/k", ""), 200, "");
	close_all();
	rest_expect_flight(rest, 0);
	expect_last(send_as("bob", "POST /changes", "", changes("u/bob/", 1, false)), 200, "");
}

TEST(upload_that_outgrows_the_user_memory_quota_gets_503)
{
	int fd = send_as("ann", "POST /changes", "Content-Length: 99999999\r\n",
			 changes("u/ann/", 1, false));

	await_metric("keys", 1);
	/* Each value that has begun takes 257 KiB. */
	body.size = 0;
	for (unsigned i = 1; i <= 20; i++)
		assert_true(ary_buf_printf(
			&body, "{\"cmd\":\"Part\",\"upload\":%u,\"part\":0,\"value\":\"v\"}\n", i));
	assert_true(wire_send(fd, body.data, body.size));
	expect(fd, 503, "too-many-bytes");
	rest_expect_flight(rest, 0);
}

/* Returns an owned token of user NUMBER. These users share the keys of the user `fast`. */
static char *fast_token(unsigned number)
{
	return jwt_with("\"sub\":\"fast%u\",\"fast\":\"1\"," JWT_FAR_EXP, number);
}

/* Returns how many keys the undo at TARGET deletes. Takes TOKEN. */
static unsigned count_undone(char *token, const char *target)
{
	struct client_reply reply;
	char field[FIELD_BYTES];
	unsigned count = 0;

	(void)snprintf(field, sizeof(field), "Authorization: Bearer %s", token);
	assert_int_equal(client_ask(rest->client, "GET", target, field, &reply), 200);
	for (const char *at = (const char *)reply.body; (at = strstr(at, "\"Rm\"")) != NULL; at++)
		count++;
	client_reply_release(&reply);
	free(token);
	return count;
}

/* Each stream may hold 1 MiB, and a changed key takes twice its length. A page is one pass. */
TEST(undo_page_is_shortened_to_fit_the_user_memory_quota)
{
	char prefix[1000];

	(void)snprintf(prefix, sizeof(prefix), "fast/1/%0990d", 0);
	expect_last(send_as("fast", "POST /changes", "", changes(prefix, 600, false)), 200, "");
	assert_in_range(count_undone(fast_token(0), "/changes?undo=0&limit=600"), 400, MIB / 2000);
	assert_int_equal(count_undone(fast_token(0), "/changes?undo=0"), 600);
}

/* Begins the undo at TARGET for user NUMBER, and leaves it unread. Returns whether it gets 200. */
static bool stall_undo(unsigned number, const char *target)
{
	char *token = fast_token(number);
	int fd = fds[fd_count++] = wire_open(rest->server->port);
	char line[sizeof("HTTP/1.1 200")] = "";

	body.size = 0;
	assert_true(ary_buf_printf(
		&body, "GET %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n\r\n",
		target, token));
	free(token);
	assert_true(wire_send(fd, body.data, body.size));
	assert_true(recv(fd, line, sizeof(line) - 1, MSG_PEEK | MSG_WAITALL) > 0);
	if (strcmp(line, "HTTP/1.1 200") == 0)
		return true;
	expect_last(fd, 503, "the memory for the changed keys");
	return false;
}

/* Each stalled undo holds 1 MiB of keys, and begins with a value that is larger than the buffers of
 * a connection. */
TEST(stalled_undos_of_users_leave_memory_for_the_operator_and_other_users)
{
	char prefix[1000], target[64];
	struct client_reply reply;
	unsigned users = 0;

	body.size = 0;
	for (unsigned i = 0; i < 12; i++)
		assert_true(ary_buf_printf(&body, "%*s", MIB, ""));
	expect_last(send_as("fast", "PUT /keys/fast/1/-", "", ary_buf_view(&body)), 201, "");
	assert_int_equal(client_ask(rest->client, "GET", "/stats", NULL, &reply), 200);
	(void)snprintf(target, sizeof(target), "/changes?undo=%llu",
		       changes_number((const char *)reply.body, "seq"));
	client_reply_release(&reply);
	expect_last(open_as("fast", "DELETE /keys/fast/1/-", ""), 204, "");
	(void)snprintf(prefix, sizeof(prefix), "fast/1/%0990d", 0);
	expect_last(send_as("fast", "POST /changes", "", changes(prefix, 600, false)), 200, "");

	do {
		assert_in_range(++users, 1, 9);
		assert_true(stall_undo(users, target));
	} while (stall_undo(users, target));
	assert_int_equal(count_undone(strdup("operator"), "/changes?undo=0&limit=601"), 600);
	assert_int_equal(count_undone(fast_token(0), "/changes?undo=0"), 600);
	/* Both have given their reserve back. */
	assert_int_equal(count_undone(strdup("operator"), "/changes?undo=0"), 600);
	assert_int_equal(count_undone(fast_token(0), "/changes?undo=0"), 600);
	close_all();
	rest_expect_flight(rest, 0);
}

TEST(refused_upload_holds_no_memory_while_its_body_is_missing)
{
	(void)send_as("ann", "POST /changes", "Content-Length: 999\r\n",
		      changes("u/ann/", 1, false));
	await_metric("keys", 1);
	assert_true(wire_send(fds[0], "?\n", 2));
	rest_expect_flight(rest, 0);
}

/* The value is larger than the buffers of a connection. */
TEST(user_whose_unread_responses_fill_its_memory_quota_gets_429)
{
	char status[4] = "200";

	body.size = 0;
	for (unsigned i = 0; i < 12; i++)
		assert_true(ary_buf_printf(&body, "%*s", MIB, ""));
	expect_last(send_as("ann", "PUT /keys/u/ann/k", "", ary_buf_view(&body)), 201, "");
	while (strcmp(status, "200") == 0 && fd_count < REQUESTS / 2) {
		char line[sizeof("HTTP/1.1 200")] = "";

		assert_true(recv(open_as("ann", "GET /keys/u/ann/k", ""), line, sizeof(line) - 1,
				 MSG_PEEK | MSG_WAITALL) > 0);
		memcpy(status, line + strlen("HTTP/1.1 "), sizeof(status));
	}
	expect_last(fds[fd_count - 1], 429, "2097152");
	expect_last(open_as("ann", "GET /keys?prefix=u/ann/", ""), 200, "");
}
