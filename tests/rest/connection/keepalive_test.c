/* SPDX-License-Identifier: MIT */
/* Promise: a connection serves one request after another, also after answers that are errors, and
 * behind bodies that are empty or not wanted. */
/* Tier: tsan_soak */
#include <string.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/test.h"

GROUP(rest_setup, rest_teardown);

TEST(connection_stays_open_after_successful_and_error_responses)
{
	static const struct {
		const char *method;
		const char *target;
		const char *body;
		long status;
	} steps[] = {
		{"GET", "/livez", NULL, 200},	   {"GET", "/keys/none", NULL, 404},
		{"POST", "/keys/none", NULL, 405}, {"GET", "/keys/%zz", NULL, 400},
		{"PUT", "/keys/k", "one", 201},	   {"PUT", "/keys/k", "", 204},
		{"GET", "/keys/k", NULL, 200},	   {"HEAD", "/keys/k", NULL, 200},
		{"OPTIONS", "/keys/k", NULL, 204}, {"DELETE", "/keys/k", NULL, 204},
		{"DELETE", "/keys/k", NULL, 404},  {"BREW", "/keys/k", NULL, 501},
		{"GET", "/nowhere", NULL, 404},	   {"GET", "/livez", NULL, 200},
	};
	struct rest *rest = *state;

	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		struct client_request request = {
			.method = steps[i].method,
			.target = steps[i].target,
			.body = steps[i].body,
			.has_body = steps[i].body != NULL,
			.body_size = steps[i].body != NULL ? strlen(steps[i].body) : 0,
		};
		struct client_reply reply;

		assert_int_equal(client_send(rest->client, &request, &reply), steps[i].status);
		if (reply.connections_opened != (i == 0))
			fail_msg("%s %s: %ld new connections", steps[i].method, steps[i].target,
				 reply.connections_opened);
		client_reply_release(&reply);
	}
}

TEST(pipelined_requests_are_answered_in_order)
{
	static const char bytes[] =
		"PUT /keys/p HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\none"
		"GET /keys/p HTTP/1.1\r\nHost: h\r\n\r\n"
		"DELETE /keys/p HTTP/1.1\r\nHost: h\r\n\r\n"
		"GET /keys/p HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n";
	static const int statuses[] = {201, 200, 204, 404};
	struct rest *rest = *state;
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0);
	assert_true(wire_send(fd, bytes, sizeof(bytes) - 1));
	for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
		struct wire_reply reply;

		assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), statuses[i]);
		wire_reply_release(&reply);
	}
	assert_true(wire_is_closed_within(fd, WIRE_TIMEOUT_MS));
	wire_close(fd);
}

/* Gateways send requests without a body as chunked ones (from HTTP/2, they do not know that none
 * will follow). Each is followed by the next on the same connection. */
TEST(empty_chunked_body_counts_as_no_body)
{
#define CHUNKED " HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"
	static const struct {
		const char *request;
		int status;
	} steps[] = {
		{"PUT /keys/c" CHUNKED "3\r\none\r\n0\r\n\r\n", 201},
		{"GET /keys/c" CHUNKED "0\r\n\r\n", 200},
		{"GET /keys/c" CHUNKED "0\r\nX-Trailer: 1\r\n\r\n", 200},
		{"HEAD /keys/c" CHUNKED "0\r\n\r\n", 200},
		{"OPTIONS /keys/c" CHUNKED "0\r\n\r\n", 204},
		{"POST /compact" CHUNKED "0\r\n\r\n", 200},
		{"DELETE /keys/c" CHUNKED "3\r\none\r\n0\r\n\r\n", 400},
		{"GET /keys/c" CHUNKED "1\r\n0\r\n0\r\n\r\n", 400},
		{"GET /keys/c HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n\r\n", 200},
		{"DELETE /keys/c" CHUNKED "0\r\n\r\n", 204},
		{"GET /keys/c" CHUNKED "0\r\n\r\n", 404},
	};
#undef CHUNKED
	struct rest *rest = *state;
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0);
	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++)
		assert_true(wire_send(fd, steps[i].request, strlen(steps[i].request)));
	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		bool is_head = strncmp(steps[i].request, "HEAD", 4) == 0;
		struct wire_reply reply;

		if (wire_receive(fd, !is_head, WIRE_TIMEOUT_MS, &reply) != steps[i].status)
			fail_msg("%s is answered %d", steps[i].request, reply.status);
		if (steps[i].status == 400)
			assert_non_null(strstr(reply.data, "/problems/unexpected-body"));
		wire_reply_release(&reply);
	}
	wire_close(fd);
}
