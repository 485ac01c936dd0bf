/* SPDX-License-Identifier: MIT */
/* Promise: Server-Timing belongs to the request that asked for it. No cached response has that
 * header. */
/* Tier: tsan_soak */
#include <string.h>

#include "lib/http/rest.h"
#include "lib/test.h"

GROUP(rest_setup, rest_teardown);

static void expect(struct rest *rest, const char *method, const char *header, long status,
		   const char *begins)
{
	char found[CLIENT_HEADER_BYTES] = "";
	struct client_reply reply;

	if (strcmp(method, "PUT") == 0)
		client_put(rest->client, "/keys/k", "value", 5, header, &reply);
	else
		client_ask(rest->client, method, "/keys/k", header, &reply);
	assert_int_equal(reply.status, status);
	(void)client_header(&reply, "Server-Timing", found);
	if (begins != NULL)
		assert_int_equal(strncmp(found, begins, strlen(begins)), 0);
	else
		assert_string_equal(found, "");
	client_reply_release(&reply);
}

TEST(server_timing_does_not_leak_into_later_responses)
{
	static const char prefer[] = "Prefer: server-timing";
	struct rest *rest = *state;

	expect(rest, "PUT", prefer, 201, "queue;dur=");
	for (int i = 0; i < 3; i++) {
		expect(rest, "GET", prefer, 200, "total;dur=");
		expect(rest, "GET", NULL, 200, NULL);
		expect(rest, "HEAD", prefer, 200, "total;dur=");
		expect(rest, "PUT", NULL, 204, NULL);
		expect(rest, "PUT", prefer, 204, "queue;dur=");
	}
}
