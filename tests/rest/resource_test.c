/* SPDX-License-Identifier: MIT */
/* Promise: on the wire, each range of a value has its own bytes and length, and as much metadata as
 * there can be comes back. tests/unit/api has the rest of what HTTP describes. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>

#include "lib/http/rest.h"
#include "lib/test.h"

GROUP(rest_setup, rest_teardown);

/* The value is large enough to come in many chunks. Each range must have exactly its bytes. */
TEST(each_range_returns_exactly_its_bytes)
{
	enum { VALUE_BYTES = 300001, PART_BYTES = 65537 };
	static unsigned char value[VALUE_BYTES];
	struct rest *rest = *state;
	struct client_reply reply;
	char range[128], text[CLIENT_HEADER_BYTES];

	for (size_t i = 0; i < VALUE_BYTES; i++)
		value[i] = (unsigned char)(i * 7 + i / 251);
	rest_expect_put(rest, "/keys/parts", value, VALUE_BYTES, 201);
	for (size_t first = 0; first < VALUE_BYTES; first += PART_BYTES) {
		size_t left = VALUE_BYTES - first;
		size_t size = left < PART_BYTES ? left : PART_BYTES;

		snprintf(range, sizeof(range), "Range: bytes=%zu-%zu", first,
			 first + PART_BYTES - 1);
		assert_int_equal(client_ask(rest->client, "GET", "/keys/parts", range, &reply),
				 206);
		assert_int_equal(reply.body_size, size);
		assert_memory_equal(reply.body, value + first, size);
		snprintf(range, sizeof(range), "bytes %zu-%zu/%d", first, first + size - 1,
			 VALUE_BYTES);
		assert_string_equal(client_header(&reply, "Content-Range", text), range);
		snprintf(range, sizeof(range), "%zu", size);
		assert_string_equal(client_header(&reply, "Content-Length", text), range);
		client_reply_release(&reply);
	}
}

TEST(unsatisfiable_range_gets_416_and_ranges_bypass_the_cache)
{
	struct rest *rest = *state;
	struct client_reply reply;
	char text[CLIENT_HEADER_BYTES];

	rest_expect_put(rest, "/keys/short", "0123456789", 10, 201);
	client_ask(rest->client, "GET", "/keys/short", "Range: bytes=10-", &reply);
	assert_int_equal(reply.status, 416);
	assert_string_equal(client_header(&reply, "Content-Range", text), "bytes */10");
	client_reply_release(&reply);
	client_ask(rest->client, "HEAD", "/keys/short", "Range: bytes=2-3", &reply);
	assert_int_equal(reply.status, 200);
	assert_string_equal(client_header(&reply, "Content-Length", text), "10");
	assert_string_equal(client_header(&reply, "Accept-Ranges", text), "bytes");
	client_reply_release(&reply);
	/* An answer that was kept is not mistaken for that of a part. */
	rest_expect_value(rest, "/keys/short", "0123456789", 10);
	rest_expect_value(rest, "/keys/short", "0123456789", 10);
	client_ask(rest->client, "GET", "/keys/short", "Range: bytes=-3", &reply);
	assert_int_equal(reply.status, 206);
	assert_memory_equal(reply.body, "789", 3);
	client_reply_release(&reply);
	rest_expect_value(rest, "/keys/short", "0123456789", 10);
}

/* As many names as there can be, and as many bytes: `"n000":"",` beside each value, and a brace. */
enum { NAMES = 64, VALUE_BYTES = (4096 - 1) / NAMES - 10, LAST_BYTES = VALUE_BYTES + 63 };

static void fill_names(char fields[NAMES][160], const char *headers[NAMES + 1])
{
	for (int i = 0; i < NAMES; i++) {
		int size = i == NAMES - 1 ? LAST_BYTES : VALUE_BYTES;
		int at = snprintf(fields[i], 160, "Aryavarth-Meta-n%03d: ", i);

		memset(fields[i] + at, 'a' + i % 26, (size_t)size);
		fields[i][at + size] = '\0';
		headers[i] = fields[i];
	}
	headers[NAMES] = NULL;
}

static void expect_names(const struct client_reply *reply, char fields[NAMES][160])
{
	char text[CLIENT_HEADER_BYTES];
	char name[32];

	for (int i = 0; i < NAMES; i++) {
		snprintf(name, sizeof(name), "Aryavarth-Meta-n%03d", i);
		assert_string_equal(client_header(reply, name, text), strchr(fields[i], ' ') + 1);
	}
}

/* The head of the answer is longer than most; the connection serves what comes after it, too. */
TEST(metadata_at_the_size_limit_round_trips)
{
	struct rest *rest = *state;
	const char *headers[NAMES + 1];
	static char fields[NAMES][160];
	struct client_request put = {
		.method = "PUT",
		.target = "/keys/said",
		.headers = headers,
		.body = "v",
		.body_size = 1,
		.has_body = true,
	};
	struct client_reply reply;

	fill_names(fields, headers);
	assert_int_equal(client_send(rest->client, &put, &reply), 201);
	client_reply_release(&reply);
	for (int i = 0; i < 3; i++) {
		const char *method = i == 1 ? "HEAD" : "GET";

		assert_int_equal(client_ask(rest->client, method, "/keys/said", NULL, &reply), 200);
		assert_int_equal(reply.connections_opened, 0);
		expect_names(&reply, fields);
		client_reply_release(&reply);
	}
	/* A field that is empty could not be sent back. */
	assert_int_equal(client_put(rest->client, "/keys/said", "v", 1, "Aryavarth-Meta-None;",
				    &reply),
			 400);
	client_reply_release(&reply);
	/* One byte more is too much, and leaves the value as it was. */
	fields[0][strlen(fields[0])] = 'x';
	assert_int_equal(client_send(rest->client, &put, &reply), 431);
	client_reply_release(&reply);
	fields[0][strlen(fields[0]) - 1] = '\0';
	assert_int_equal(client_ask(rest->client, "GET", "/keys/said", NULL, &reply), 200);
	expect_names(&reply, fields);
	client_reply_release(&reply);
}
