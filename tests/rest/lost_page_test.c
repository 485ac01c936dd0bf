/* SPDX-License-Identifier: MIT */
/* Promise: if a segment loses pages under a running server, only reads of the values in those pages
 * fail. The server keeps running. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>

#include "lib/http/rest.h"
#include "lib/store/files.h"
#include "lib/test.h"

EACH(rest_setup, rest_teardown);

enum {
	KEYS = 20,
	VALUE_BYTES = 4000,
	KEPT_BYTES = 8192, /* of the log: a key, and some of the third at most */
	FIRST_LOST = 3,
};

static void name_key(int n, char target[32])
{
	snprintf(target, 32, "/keys/k%02d", n);
}

/* Reads the last value too, so that its page is there when it goes. */
static void fill(struct rest *rest)
{
	char value[VALUE_BYTES];
	char target[32];

	memset(value, 'v', sizeof(value));
	for (int i = 0; i < KEYS; i++) {
		name_key(i, target);
		rest_expect_put(rest, target, value, sizeof(value), 201);
	}
	rest_expect_value(rest, target, value, sizeof(value));
}

TEST(truncated_segment_fails_reads_of_the_lost_values_only)
{
	struct rest *rest = *state;
	char target[32];

	fill(rest);
	file_truncate(rest->server->store, "0.log", KEPT_BYTES);
	/* HEAD reads the log each time, where GET may have the answer that it has sent before. */
	for (int round = 0; round < 2; round++) {
		rest_expect(rest, "HEAD", "/keys/k00", 200);
		for (int i = FIRST_LOST; i < KEYS; i++) {
			name_key(i, target);
			rest_expect(rest, "HEAD", target, 500);
		}
	}
	rest_expect(rest, "GET", "/readyz", 200);
}

/* These reads copy from a memory map once their keys are hot, and so meet SIGBUS. */
static void expect_pages_to_fail_after_truncation(struct rest *rest, const char *lost,
						  const char *kept)
{
	fill(rest);
	for (int i = 0; i < 20; i++)
		rest_expect(rest, "GET", lost, 200);
	file_truncate(rest->server->store, "0.log", KEPT_BYTES);
	for (int i = 0; i < 20; i++) {
		rest_expect(rest, "GET", lost, 500);
		rest_expect(rest, "GET", kept, 200);
	}
	rest_expect(rest, "GET", "/readyz", 200);
}

TEST(truncated_segment_fails_a_hot_list_and_not_the_server)
{
	expect_pages_to_fail_after_truncation(*state, "/keys?include=value&start=k10",
					      "/keys?include=value&limit=1");
}

TEST(truncated_segment_fails_a_hot_multiget_and_not_the_server)
{
	expect_pages_to_fail_after_truncation(*state, "/keys?key=k00&key=k19&key=k07",
					      "/keys?key=k00");
}

TEST(segment_that_ends_within_a_mapped_page_is_reported_as_truncated)
{
	struct rest *rest = *state;
	struct client_reply reply;

	fill(rest);
	for (int i = 0; i < 20; i++)
		rest_expect(rest, "GET", "/keys?key=k00", 200);
	file_truncate(rest->server->store, "0.log", VALUE_BYTES / 2);
	assert_int_equal(client_ask(rest->client, "GET", "/keys?key=k00", NULL, &reply), 500);
	assert_non_null(memmem(reply.body, reply.body_size, "ends at", strlen("ends at")));
	client_reply_release(&reply);
}
