/* SPDX-License-Identifier: MIT */
/* Promise: by way of real HTTP, a value of any bytes comes back under a key of any bytes, and each
 * reply has the length that it states. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/rest.h"
#include "lib/test.h"

GROUP(rest_setup, rest_teardown);

TEST(get_returns_binary_and_special_values_byte_for_byte)
{
	static const struct {
		const char *bytes;
		size_t size;
	} values[] = {
		{"", 0},
		{"\0", 1},
		{"a\0b", 3},
		{"\"quoted\" and \\back\\slashed", 26},
		{"line\nline\r\n\ttab", 15},
		{"\xe2\x80\xa8 and \xe2\x80\xa9", 11},
		{"\xff\xfe\x80\xc0\xaf", 5},
		{"{\"cmd\":\"Rm\",\"key\":\"x\",\"crc\":\"00000000\"}\n", 41},
	};
	struct rest *rest = *state;

	for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
		char target[32];

		snprintf(target, sizeof(target), "/keys/value-%zu", i);
		rest_expect_put(rest, target, values[i].bytes, values[i].size, 201);
		rest_expect_value(rest, target, values[i].bytes, values[i].size);
	}
}

TEST(value_of_1_mib_round_trips_through_put_and_get)
{
	struct rest *rest = *state;
	size_t size = 1024 * 1024;
	unsigned char *value = malloc(size);
	uint32_t random = 1;

	assert_non_null(value);
	for (size_t i = 0; i < size; i++) {
		random = random * 1664525u + 1013904223u;
		value[i] = (unsigned char)(random >> 24);
	}
	rest_expect_put(rest, "/keys/large", value, size, 201);
	rest_expect_value(rest, "/keys/large", value, size);
	free(value);
}

TEST(escaped_nul_does_not_end_a_key)
{
	struct rest *rest = *state;

	rest_expect_put(rest, "/keys/a", "prefix", 6, 201);
	rest_expect_put(rest, "/keys/a%00b", "whole", 5, 201);
	rest_expect_put(rest, "/keys/a%00", "nul", 3, 201);
	rest_expect_value(rest, "/keys/a", "prefix", 6);
	rest_expect_value(rest, "/keys/a%00b", "whole", 5);
	rest_expect_value(rest, "/keys/a%00", "nul", 3);
}

TEST(keys_with_special_bytes_do_not_collide)
{
	static const char *const targets[] = {
		"/keys/%FF", "/keys/+",	  "/keys/%20",	  "/keys/%0A", "/keys/%25", "/keys/%2525",
		"/keys/%3F", "/keys/%23", "/keys/%C3%A9", "/keys/%22", "/keys/%5C", "/keys/a=b&c",
	};
	size_t count = sizeof(targets) / sizeof(targets[0]);
	struct rest *rest = *state;

	for (size_t i = 0; i < count; i++)
		rest_expect_put(rest, targets[i], targets[i], strlen(targets[i]), 201);
	for (size_t i = 0; i < count; i++)
		rest_expect_value(rest, targets[i], targets[i], strlen(targets[i]));
	rest_expect_put(rest, "/keys/%2B", "plus", 4, 204);
	rest_expect_value(rest, "/keys/+", "plus", 4);
}

TEST(head_answers_as_get_without_a_body)
{
	struct rest *rest = *state;
	struct client_reply reply;
	char text[CLIENT_HEADER_BYTES];

	rest_expect_put(rest, "/keys/h", "12345", 5, 201);
	assert_int_equal(client_ask(rest->client, "HEAD", "/keys/h", NULL, &reply), 200);
	assert_int_equal(reply.body_size, 0);
	assert_string_equal(client_header(&reply, "Content-Length", text), "5");
	assert_non_null(client_header(&reply, "ETag", text));
	assert_non_null(client_header(&reply, "Date", text));
	client_reply_release(&reply);
	rest_expect(rest, "HEAD", "/keys/missing", 404);
	rest_expect(rest, "GET", "/keys/h", 200);
}

TEST(second_delete_gets_404)
{
	struct rest *rest = *state;
	struct client_reply reply;
	char text[CLIENT_HEADER_BYTES];

	rest_expect_put(rest, "/keys/gone", "x", 1, 201);
	assert_int_equal(client_ask(rest->client, "DELETE", "/keys/gone", NULL, &reply), 204);
	assert_null(client_header(&reply, "Content-Length", text));
	client_reply_release(&reply);
	rest_expect(rest, "GET", "/keys/gone", 404);
	rest_expect(rest, "DELETE", "/keys/gone", 404);
	rest_expect_put(rest, "/keys/gone", "again", 5, 201);
}
