/* SPDX-License-Identifier: MIT */
/* Promise: a cached response equals a fresh one, with the same headers. A GET sees the last
 * acknowledged write after any earlier request, including conditional, HEAD and CORS requests. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/settings.h"
#include "lib/test.h"

enum { KEYS = 40, STEPS = 4000 };

static void *start(const char *hot_bytes)
{
	const char *const options[] = {
		"--hot-bytes", hot_bytes,	"--threads", "1", "--durability",
		"never",       "--cors-origin", "*",	     NULL};

	return rest_start(options);
}

/* A cache too small for forty keys, so that values are evicted. Some do not fit at all. */
static int setup_small(void **state)
{
	*state = start("32KiB");
	return 0;
}

static int setup_large(void **state)
{
	*state = start("4MiB");
	return 0;
}

EACH(setup_large, rest_teardown);

static int setup_none(void **state)
{
	*state = start("0");
	return 0;
}

struct model {
	char value[KEYS][6000]; /* empty: not there */
	char etag[KEYS][32];
	uint32_t random;
};

static unsigned draw(struct model *model, unsigned below)
{
	model->random = model->random * 1664525u + 1013904223u;
	return (model->random >> 8) % below;
}

static void put(struct rest *rest, struct model *model, unsigned key, const char *target)
{
	static const unsigned sizes[] = {1, 20, 1500, 2900, 3100, 5900};
	unsigned size = sizes[draw(model, sizeof(sizes) / sizeof(sizes[0]))];
	struct client_reply reply;

	memset(model->value[key], 'a' + (int)draw(model, 26), size);
	model->value[key][size] = '\0';
	client_put(rest->client, target, model->value[key], size, NULL, &reply);
	assert_true(reply.status == 201 || reply.status == 204);
	char header[CLIENT_HEADER_BYTES];
	assert_non_null(client_header(&reply, "ETag", header));
	snprintf(model->etag[key], sizeof(model->etag[key]), "%.31s", header);
	client_reply_release(&reply);
}

static void remove_key(struct rest *rest, struct model *model, unsigned key, const char *target)
{
	bool is_there = model->value[key][0] != '\0';

	assert_int_equal(client_status(rest->client, "DELETE", target), is_there ? 204 : 404);
	model->value[key][0] = '\0';
}

static void expect_head(const struct client_reply *reply, const char *name, const char *value)
{
	char header[CLIENT_HEADER_BYTES];

	assert_non_null(client_header(reply, name, header));
	assert_string_equal(header, value);
}

/* One of the ways to ask for KEY; every one must know the present value. */
static void get(struct rest *rest, struct model *model, unsigned key, const char *target)
{
	static const struct {
		const char *method;
		const char *header;
		long status;
	} ways[] = {
		{"GET", NULL, 200},
		{"GET", NULL, 200},
		{"GET", NULL, 200},
		{"HEAD", NULL, 200},
		{"GET", "Origin: http://there", 200},
		{"GET", "X-Request-Id: there", 200},
		{"GET", "If-None-Match: *", 304},
		{"GET", "If-None-Match: \"1\"", 200},
		{"GET", "If-Match: \"1\"", 412},
	};
	size_t way = draw(model, sizeof(ways) / sizeof(ways[0]));
	bool is_there = model->value[key][0] != '\0';
	struct client_reply reply;

	client_ask(rest->client, ways[way].method, target, ways[way].header, &reply);
	assert_int_equal(reply.status, is_there ? ways[way].status : 404);
	if (is_there && reply.status != 412)
		expect_head(&reply, "ETag", model->etag[key]);
	if (is_there && reply.status == 200 && strcmp(ways[way].method, "GET") == 0)
		assert_string_equal((const char *)reply.body, model->value[key]);
	if (ways[way].header != NULL && strncmp(ways[way].header, "Origin", 6) == 0)
		expect_head(&reply, "Access-Control-Allow-Origin", "*");
	if (ways[way].header != NULL && strncmp(ways[way].header, "X-Request-Id", 12) == 0)
		expect_head(&reply, "X-Request-Id", "there");
	client_reply_release(&reply);
}

static void read_and_write(struct rest *rest)
{
	struct model *model = calloc(1, sizeof(*model));

	assert_non_null(model);
	model->random = 7;
	for (unsigned step = 0; step < sample_of(STEPS); step++) {
		unsigned key = draw(model, KEYS);
		unsigned what = draw(model, 10);
		char target[32];

		snprintf(target, sizeof(target), "/keys/k%u", key);
		if (what == 0)
			put(rest, model, key, target);
		else if (what == 1 && step % 3 == 0)
			remove_key(rest, model, key, target);
		else
			get(rest, model, key, target);
	}
	free(model);
}

TEST_WITH(get_sees_the_last_write_with_a_small_cache, setup_small, rest_teardown)
{
	read_and_write(*state);
}

TEST(get_sees_the_last_write_with_a_large_cache)
{
	read_and_write(*state);
}

TEST_WITH(get_sees_the_last_write_without_a_cache, setup_none, rest_teardown)
{
	read_and_write(*state);
}

/* The head without its Date. */
static void take_head(struct rest *rest, char *out, size_t size)
{
	struct client_reply reply;
	char *date;

	assert_int_equal(client_ask(rest->client, "GET", "/keys/a", NULL, &reply), 200);
	date = strstr(reply.head, "Date: ");
	assert_non_null(date);
	memset(date, 'x', strcspn(date, "\r"));
	snprintf(out, size, "%s", reply.head);
	client_reply_release(&reply);
}

#define HELLO_DIGEST "sha-256=:LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=:"

/* The value has every attribute. */
TEST_WITH(cached_response_has_the_same_headers, rest_setup, rest_teardown)
{
	struct rest *rest = *state;
	struct client_reply reply;
	char first[2048];
	char again[2048];

	client_put(rest->client, "/keys/a?ttl=1h", "hello", 5,
		   "Content-Type: text/x; a=\"b\"\r\nContent-Encoding: br\r\n"
		   "Aryavarth-Meta-Author: ann\r\nContent-Digest: " HELLO_DIGEST,
		   &reply);
	client_reply_release(&reply);
	rest_await_modified(rest, "/keys/a", &reply);
	client_reply_release(&reply);
	take_head(rest, first, sizeof(first));
	assert_non_null(strstr(first, "Repr-Digest: " HELLO_DIGEST "\r\n"));
	assert_non_null(strstr(first, "Content-Encoding: br\r\n"));
	assert_non_null(strcasestr(first, "Aryavarth-Meta-Author: ann\r\n"));
	assert_non_null(strstr(first, "Aryavarth-Expires: "));
	assert_non_null(strstr(first, "Content-Type: text/x; a=\"b\"\r\n"));
	for (int i = 0; i < 5; i++) {
		take_head(rest, again, sizeof(again));
		assert_string_equal(again, first);
	}
}

/* The second of the day that header NAME of REPLY says. */
static int second_of(const struct client_reply *reply, const char *name)
{
	char header[CLIENT_HEADER_BYTES];
	int hour, minute, second;

	assert_non_null(client_header(reply, name, header));
	assert_int_equal(sscanf(header, "%*s %*s %*s %*s %d:%d:%d", &hour, &minute, &second), 3);
	return hour * 3600 + minute * 60 + second;
}

/* The two come of different clocks, and one of them is late when a second begins. That is when a
 * value gets its Last-Modified, also if the reply without it was kept. */
TEST(last_modified_is_never_later_than_date)
{
	enum { VALUES = 3, DAY_SECONDS = 86400 };
	struct rest *rest = *state;

	for (int i = 0; i < VALUES; i++) {
		struct client_reply reply;

		assert_true(client_put_status(rest->client, "/keys/a", "value") < 300);
		rest_await_modified(rest, "/keys/a", &reply);
		int age = (second_of(&reply, "Date") - second_of(&reply, "Last-Modified") +
			   DAY_SECONDS) %
			  DAY_SECONDS;

		assert_in_range(age, 0, DAY_SECONDS / 2);
		client_reply_release(&reply);
	}
}

/* Overwrites VALUE wherever it occurs in the first segment. */
static void damage_log(const struct rest *rest, const char *value)
{
	char path[SERVER_PATH_BYTES + 16];
	static char bytes[65536];
	size_t size;
	FILE *file;
	char *at;

	snprintf(path, sizeof(path), "%s/logs/0.log", rest->server->store);
	file = fopen(path, "r+e");
	assert_non_null(file);
	size = fread(bytes, 1, sizeof(bytes) - 1, file);
	at = memmem(bytes, size, value, strlen(value));
	assert_non_null(at);
	assert_int_equal(fseek(file, at - bytes, SEEK_SET), 0);
	assert_int_equal(fputc('X', file), 'X');
	assert_int_equal(fclose(file), 0);
}

/* Whether answers are kept at all: a value that was read twice does not need the file any more, and
 * one that was read once does. */
TEST(value_read_twice_is_served_from_the_cache)
{
	struct rest *rest = *state;

	rest_expect_put(rest, "/keys/read", "was-read", 8, 201);
	rest_expect_put(rest, "/keys/unread", "was-not-read", 12, 201);
	rest_expect_put(rest, "/keys/once", "read-once", 9, 201);
	rest_expect_value(rest, "/keys/read", "was-read", 8);
	rest_expect_value(rest, "/keys/once", "read-once", 9);
	rest_expect_value(rest, "/keys/read", "was-read", 8);
	damage_log(rest, "was-read");
	damage_log(rest, "was-not-read");
	damage_log(rest, "read-once");
	rest_expect(rest, "GET", "/keys/once", 500);
	rest_expect_value(rest, "/keys/read", "was-read", 8);
	rest_expect(rest, "GET", "/keys/unread", 500);
	rest_expect(rest, "HEAD", "/keys/read", 200);
}

/* The server keeps the value, however little of it the socket takes, and whatever happens to it. */
TEST(slow_client_gets_the_whole_cached_document_although_it_is_overwritten)
{
	enum { BYTES = 400000, GETS = 40 };
	static const char ask[] = "GET /keys/slow HTTP/1.1\r\nHost: h\r\nOrigin: http://a\r\n\r\n";
	static char value[BYTES];
	struct rest *rest = *state;
	int fd = wire_open(rest->server->port);

	memset(value, 'a', BYTES);
	rest_expect_put(rest, "/keys/slow", value, BYTES, 201);
	for (int i = 0; i < GETS; i++)
		assert_true(wire_send(fd, ask, sizeof(ask) - 1));
	for (int i = 0; i < GETS; i++) {
		struct wire_reply reply;

		memset(value, 'A' + i, BYTES);
		rest_expect_put(rest, "/keys/slow", value, BYTES, 204);
		for (int j = 0; j < 4; j++)
			rest_expect_value(rest, "/keys/slow", value, BYTES);
		assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), 200);
		memset(value, reply.data[reply.head_size], BYTES);
		assert_memory_equal(reply.data + reply.head_size, value, BYTES);
		wire_reply_release(&reply);
	}
	wire_close(fd);
}

TEST_WITH(every_get_reads_the_log_without_a_cache, setup_none, rest_teardown)
{
	struct rest *rest = *state;

	rest_expect_put(rest, "/keys/read", "was-read", 8, 201);
	rest_expect_value(rest, "/keys/read", "was-read", 8);
	rest_expect_value(rest, "/keys/read", "was-read", 8);
	damage_log(rest, "was-read");
	rest_expect(rest, "GET", "/keys/read", 500);
}

/* Neither those that stay nor those that went count as being sent. */
TEST_WITH(cached_responses_do_not_count_as_bytes_in_flight, setup_small, rest_teardown)
{
	struct rest *rest = *state;
	unsigned long long before;
	char target[32];

	for (int i = 0; i < KEYS; i++) {
		snprintf(target, sizeof(target), "/keys/k%d", i);
		rest_expect_put(rest, target, "value", 5, 201);
	}
	before = rest_flight_bytes(rest);
	for (int round = 0; round < 3; round++) {
		for (int i = 0; i < KEYS; i++) {
			snprintf(target, sizeof(target), "/keys/k%d", i);
			rest_expect_value(rest, target, "value", 5);
			rest_expect_value(rest, target, "value", 5);
		}
		assert_int_equal(rest_flight_bytes(rest), before);
	}
}

/* Sent at once, on one connection. */
TEST_WITH(pipelined_gets_each_return_their_own_value, rest_setup, rest_teardown)
{
	static const char both[] = "GET /keys/one HTTP/1.1\r\nHost: h\r\n\r\n"
				   "GET /keys/two HTTP/1.1\r\nHost: h\r\n\r\n"
				   "GET /keys/one HTTP/1.1\r\nHost: h\r\n\r\n";
	static const char *const bodies[] = {"1", "22", "1"};
	struct rest *rest = *state;

	rest_expect_put(rest, "/keys/one", "1", 1, 201);
	rest_expect_put(rest, "/keys/two", "22", 2, 201);
	for (int round = 0; round < 3; round++) {
		int fd = wire_open(rest->server->port);

		assert_true(wire_send(fd, both, sizeof(both) - 1));
		for (size_t i = 0; i < 3; i++) {
			struct wire_reply reply;

			assert_int_equal(wire_receive(fd, true, WIRE_TIMEOUT_MS, &reply), 200);
			assert_string_equal(reply.data + reply.head_size, bodies[i]);
			wire_reply_release(&reply);
		}
		wire_close(fd);
	}
}
