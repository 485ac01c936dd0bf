/* SPDX-License-Identifier: MIT */
/* Promise: a value of any size within the limit round-trips in the memory of a few chunks, with any
 * body framing. Refusals come early. An aborted upload leaks nothing.
 *
 * $LARGE_TEST_MIB is the size of the largest value, 96 MiB where it is not set. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/sanitizer.h"
#include "lib/settings.h"
#include "lib/test.h"

enum { MIB = 1024 * 1024, CHUNK = MIB, TIMEOUT_MS = 60000 };

static int setup(void **state)
{
	static const char *const options[] = {"--max-value-bytes", "1GiB", "--threads", "2", NULL};

	*state = rest_start(options);
	return 0;
}

GROUP(setup, rest_teardown);

static size_t largest_bytes(void)
{
	return (size_t)number_from("LARGE_TEST_MIB", 96) * MIB + 7;
}

/* Bytes of a value that follow from where they are; as text, printable ones. They repeat after a
 * prime number of bytes: to make each one takes long under a sanitizer. */
static void fill(unsigned char *out, size_t size, uint64_t offset, bool is_text)
{
	enum { PERIOD = 65537 };
	static unsigned char patterns[2][PERIOD];
	unsigned char *pattern = patterns[is_text];

	for (uint64_t i = 0; pattern[PERIOD - 1] == 0 && i < PERIOD; i++) {
		uint64_t mixed = ((i + 1) * UINT64_C(0x9e3779b97f4a7c15)) >> 33;
		pattern[i] = (unsigned char)(is_text ? 'a' + mixed % 26 : mixed);
	}
	for (size_t count; size > 0; out += count, offset += count, size -= count) {
		size_t from = (size_t)(offset % PERIOD);

		count = size < PERIOD - from ? size : PERIOD - from;
		memcpy(out, pattern + from, count);
	}
}

static unsigned char *make_value(size_t size, bool is_text)
{
	unsigned char *value = malloc(size);

	assert_non_null(value);
	fill(value, size, 0, is_text);
	return value;
}

static int begin_put(struct rest *rest, const char *key, const char *fields)
{
	char head[512];
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0);
	snprintf(head, sizeof(head), "PUT /keys/%s HTTP/1.1\r\nHost: h\r\n%s\r\n", key, fields);
	assert_true(wire_send(fd, head, strlen(head)));
	return fd;
}

static int begin_sized(struct rest *rest, const char *key, size_t size)
{
	char field[64];

	snprintf(field, sizeof(field), "Content-Length: %zu\r\n", size);
	return begin_put(rest, key, field);
}

/* Sends the bytes FROM to TO - 1 of a value. False: the server takes no more. */
static bool send_bytes(int fd, size_t from, size_t to, bool is_text)
{
	static unsigned char block[256 * 1024];

	while (from < to) {
		size_t size = to - from < sizeof(block) ? to - from : sizeof(block);

		fill(block, size, from, is_text);
		if (!wire_send(fd, block, size))
			return false;
		from += size;
	}
	return true;
}

static void expect_answer(int fd, int status)
{
	struct wire_reply reply;

	assert_int_equal(wire_receive(fd, true, TIMEOUT_MS, &reply), status);
	wire_reply_release(&reply);
}

/* Reads SIZE bytes of a value from FD, after the head of the answer. */
static void expect_bytes(int fd, size_t size, bool is_text)
{
	static unsigned char got[256 * 1024], wanted[256 * 1024];
	size_t at = 0;
	size_t head = 0;

	/* A byte at a time, up to the empty line. */
	while (head < 4) {
		char byte;

		assert_int_equal(recv(fd, &byte, 1, 0), 1);
		head = byte == (head % 2 ? '\n' : '\r') ? head + 1 : 0;
	}
	while (at < size) {
		size_t most = size - at < sizeof(got) ? size - at : sizeof(got);
		ssize_t count = recv(fd, got, most, 0);

		assert_true(count > 0);
		fill(wanted, (size_t)count, at, is_text);
		assert_memory_equal(got, wanted, (size_t)count);
		at += (size_t)count;
	}
}

static void get_all(struct rest *rest, const char *key, size_t size, bool is_text)
{
	char head[256];
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0);
	snprintf(head, sizeof(head), "GET /keys/%s HTTP/1.1\r\nHost: h\r\n\r\n", key);
	assert_true(wire_send(fd, head, strlen(head)));
	expect_bytes(fd, size, is_text);
	wire_close(fd);
}

static long memory_kib(const struct server *server)
{
	char path[64], line[256];
	long kib = 0;
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/status", (int)server->pid);
	file = fopen(path, "r");
	assert_non_null(file);
	while (fgets(line, sizeof(line), file) != NULL)
		if (strncmp(line, "VmHWM:", 6) == 0)
			kib = strtol(line + 6, NULL, 10);
	fclose(file);
	assert_true(kib > 0);
	return kib;
}

/* A sanitizer's own memory is not ours to bound. */
TEST(put_and_get_of_the_largest_value_use_under_64_mib_of_memory)
{
	struct rest *rest = *state;
	size_t size = largest_bytes();
	long before;

	rest_expect_put(rest, "/keys/warm", "up", 2, 201);
	before = memory_kib(rest->server);
	for (int is_text = 0; is_text < 2; is_text++) {
		const char *key = is_text ? "text" : "binary";
		int fd = begin_sized(rest, key, size);

		assert_true(send_bytes(fd, 0, size, is_text));
		expect_answer(fd, 201);
		wire_close(fd);
		get_all(rest, key, size, is_text);
	}
	if (!SANITIZED)
		assert_true(memory_kib(rest->server) - before < 64 * 1024);
	rest_expect_flight(rest, 0);
}

static long put(struct rest *rest, const char *target, size_t size, bool is_chunked,
		const char *field)
{
	const char *const headers[] = {field, NULL};
	unsigned char *body = make_value(size, false);
	struct client_request request = {.method = "PUT",
					 .target = target,
					 .body = body,
					 .body_size = size,
					 .has_body = true,
					 .is_chunked = is_chunked,
					 .headers = headers};
	struct client_reply reply;
	long status = client_send(rest->client, &request, &reply);

	client_reply_release(&reply);
	free(body);
	return status;
}

TEST(values_of_every_size_round_trip)
{
	static const size_t sizes[] = {CHUNK - 1, CHUNK,	 CHUNK + 1,	 2 * CHUNK - 1,
				       2 * CHUNK, 2 * CHUNK + 1, 5 * CHUNK + 100};
	struct rest *rest = *state;

	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		unsigned char *value = make_value(sizes[i], false);

		for (int is_chunked = 0; is_chunked < 2; is_chunked++) {
			assert_int_equal(put(rest, "/keys/sized", sizes[i], is_chunked, NULL),
					 i + (size_t)is_chunked == 0 ? 201 : 204);
			rest_expect_value(rest, "/keys/sized", value, sizes[i]);
		}
		free(value);
	}
	server_kill(rest->server);
	server_restart(rest->server);
	rest_reconnect(rest);
	get_all(rest, "sized", sizes[6], false);
}

/* A large value is a resource as others are. */
TEST(large_value_supports_head_preconditions_and_delete)
{
	enum { SIZE = 3 * CHUNK + 5 };
	struct rest *rest = *state;
	struct client_reply reply;
	char text[CLIENT_HEADER_BYTES], condition[CLIENT_HEADER_BYTES + 16];
	unsigned char last;

	assert_int_equal(put(rest, "/keys/is", SIZE, false, "Content-Type: image/x"), 201);
	assert_int_equal(client_ask(rest->client, "HEAD", "/keys/is", NULL, &reply), 200);
	assert_string_equal(client_header(&reply, "Content-Length", text), "3145733");
	assert_string_equal(client_header(&reply, "Content-Type", text), "image/x");
	assert_non_null(client_header(&reply, "ETag", text));
	client_reply_release(&reply);
	fill(&last, 1, SIZE - 1, false);
	assert_int_equal(client_ask(rest->client, "GET", "/keys/is", "Range: bytes=-1", &reply),
			 206);
	assert_int_equal(reply.body_size, 1);
	assert_int_equal(reply.body[0], last);
	client_reply_release(&reply);
	assert_int_equal(put(rest, "/keys/is", SIZE, false, "If-None-Match: *"), 412);
	assert_int_equal(put(rest, "/keys/is", SIZE, true, "If-Match: \"1\""), 412);
	snprintf(condition, sizeof(condition), "If-Match: %s", text);
	assert_int_equal(put(rest, "/keys/is", SIZE + CHUNK, false, condition), 204);
	assert_int_equal(put(rest, "/keys/is", SIZE, false, condition), 412);
	assert_int_equal(put(rest, "/keys/is", SIZE, false, "Prefer: return=representation"), 200);
	rest_expect(rest, "DELETE", "/keys/is", 204);
	rest_expect(rest, "GET", "/keys/is", 404);
}

TEST(posted_large_value_gets_a_generated_key)
{
	struct rest *rest = *state;
	unsigned char *body = make_value(2 * CHUNK + 3, false);
	struct client_request request = {.method = "POST",
					 .target = "/keys?prefix=large/",
					 .body = body,
					 .body_size = 2 * CHUNK + 3,
					 .has_body = true};
	struct client_reply reply;
	char location[CLIENT_HEADER_BYTES];

	assert_int_equal(client_send(rest->client, &request, &reply), 201);
	assert_non_null(client_header(&reply, "Location", location));
	client_reply_release(&reply);
	rest_expect_value(rest, location, body, 2 * CHUNK + 3);
	free(body);
}

/* ---- Limits ---- */

static struct rest *start_with_limit(void)
{
	static const char *const options[] = {"--max-value-bytes", "3MiB", NULL};

	return rest_start(options);
}

TEST(put_at_the_value_size_limit_succeeds_and_one_byte_more_gets_413)
{
	struct rest *rest = start_with_limit();

	for (int is_chunked = 0; is_chunked < 2; is_chunked++) {
		assert_int_equal(put(rest, "/keys/edge", 3 * MIB, is_chunked, NULL),
				 is_chunked ? 204 : 201);
		assert_int_equal(put(rest, "/keys/edge", 3 * MIB + 1, is_chunked, NULL), 413);
	}
	rest_expect(rest, "HEAD", "/keys/edge", 200);
	rest_end(rest);
}

TEST(content_length_over_the_value_size_limit_is_refused_before_the_body)
{
	struct rest *rest = start_with_limit();
	int fd = begin_sized(rest, "over", 1000 * (size_t)MIB);

	expect_answer(fd, 413);
	assert_true(wire_is_closed_within(fd, TIMEOUT_MS));
	wire_close(fd);
	rest_expect_flight(rest, 0);
	rest_end(rest);
}

/* Many clients look for an answer only when all is sent. */
TEST(refused_upload_is_drained_so_that_the_client_gets_the_error)
{
	static const struct {
		const char *key;
		int status;
	} cases[] = {{"over", 413}, {"over?colour=red", 400}};
	struct rest *rest = start_with_limit();

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		int fd = begin_sized(rest, cases[i].key, 20 * (size_t)MIB);

		assert_true(send_bytes(fd, 0, 20 * (size_t)MIB, false));
		expect_answer(fd, cases[i].status);
		wire_close(fd);
	}
	rest_expect_flight(rest, 0);
	rest_end(rest);
}

/* The body timeout applies to each MiB. The whole body takes longer than that, but each MiB is so
 * fast that the test also passes on a busy host. */
TEST(slow_refused_upload_is_drained_beyond_the_body_timeout_and_gets_400)
{
	static const char *const options[] = {"--body-timeout-ms", "4000", NULL};
	struct rest *rest = rest_start(options);
	int fd = begin_sized(rest, "slow?colour=red", 30 * (size_t)MIB);

	for (size_t i = 0; i < 30; i++) {
		assert_true(send_bytes(fd, i * MIB, (i + 1) * MIB, false));
		test_sleep_ms(150);
	}
	expect_answer(fd, 400);
	wire_close(fd);
	rest_end(rest);
}

/* Sends COUNT chunks of 64 KiB by SEND. False: the server takes no more. */
static bool send_chunks(int fd, size_t count, bool (*send)(int fd, const void *data, size_t size))
{
	static char chunk[7 + 65536 + 2];

	memcpy(chunk, "10000\r\n", 7);
	memset(chunk + 7, 'c', 65536);
	memcpy(chunk + 7 + 65536, "\r\n", 2);
	for (size_t i = 0; i < count; i++)
		if (!send(fd, chunk, sizeof(chunk)))
			return false;
	return true;
}

/* The client waits for nothing: it is told although it goes on sending, and is cut off in the
 * end. */
TEST(chunked_body_over_the_value_size_limit_gets_413_before_it_ends)
{
	struct rest *rest = start_with_limit();
	struct wire_reply reply;
	char text[64];
	int fd = begin_put(rest, "over", "Transfer-Encoding: chunked\r\n");

	assert_true(send_chunks(fd, 3 * 16 + 1, wire_send));
	assert_int_equal(wire_receive(fd, true, TIMEOUT_MS, &reply), 413);
	assert_string_equal(wire_header(&reply, "Connection", text, sizeof(text)), "close");
	assert_non_null(wire_header(&reply, "Date", text, sizeof(text)));
	assert_non_null(strstr(reply.data + reply.head_size, "\"/problems/value-too-large\""));
	wire_reply_release(&reply);
	assert_false(send_chunks(fd, 100000, wire_send_on));
	wire_close(fd);
	rest_expect_flight(rest, 0);
	rest_expect(rest, "GET", "/keys/over", 404);
	rest_end(rest);
}

/* What is wrong with its head is told however long the body gets, whose length nobody knows. */
TEST(endless_chunked_upload_with_a_bad_parameter_gets_400)
{
	struct rest *rest = *state;
	struct wire_reply reply;
	int fd = begin_put(rest, "over?colour=red", "Transfer-Encoding: chunked\r\n");

	assert_true(send_chunks(fd, 2, wire_send));
	assert_int_equal(wire_receive(fd, true, TIMEOUT_MS, &reply), 400);
	assert_non_null(strstr(reply.data + reply.head_size, "\"/problems/unknown-parameter\""));
	wire_reply_release(&reply);
	assert_false(send_chunks(fd, 100000, wire_send_on));
	wire_close(fd);
	rest_expect_flight(rest, 0);
}

/* ---- Clients that leave ---- */

static void reset(int fd)
{
	struct linger linger = {.l_onoff = 1, .l_linger = 0};

	setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger));
	wire_close(fd);
}

static unsigned long long read_stat(struct rest *rest, const char *name)
{
	struct client_reply reply;
	char member[64];
	const char *at;
	unsigned long long value;

	assert_int_equal(client_ask(rest->client, "GET", "/stats", NULL, &reply), 200);
	snprintf(member, sizeof(member), "\"%s\":", name);
	at = strstr((const char *)reply.body, member);
	assert_non_null(at);
	value = strtoull(at + strlen(member), NULL, 10);
	client_reply_release(&reply);
	return value;
}

/* The client leaves at each point of an upload: before the body, within a chunk, at the end of one,
 * between two, before the last byte. Nothing of the upload is visible, its memory is freed, and a
 * compaction drops its parts. This needs a server without other values. */
TEST_WITH(aborted_upload_leaks_no_key_memory_or_disk_space, setup, rest_teardown)
{
	static const size_t offsets[] = {0,	    1,	       CHUNK - 1,     CHUNK,
					 CHUNK + 1, 2 * CHUNK, 3 * CHUNK + 9, 5 * CHUNK - 1};
	struct rest *rest = *state;
	long long end = test_now_ms() + TIMEOUT_MS;

	for (int round = 0; round < 2; round++) {
		for (size_t i = 0; i < sizeof(offsets) / sizeof(offsets[0]); i++) {
			int fd = begin_sized(rest, "left", 5 * CHUNK);

			assert_true(send_bytes(fd, 0, offsets[i], false));
			if (round)
				reset(fd);
			else
				wire_close(fd);
		}
	}
	rest_expect_flight(rest, 0);
	rest_expect(rest, "GET", "/keys/left", 404);
	do {
		rest_expect(rest, "POST", "/compact?full", 200);
		assert_true(test_now_ms() < end);
	} while (read_stat(rest, "live_bytes") > 0 || read_stat(rest, "stale_bytes") > 0);
	assert_int_equal(put(rest, "/keys/left", 5 * CHUNK, false, NULL), 201);
}

TEST(upload_that_trickles_is_cut_off)
{
	static const char *const options[] = {"--body-timeout-ms", "2000", NULL};
	struct rest *rest = rest_start(options);
	int fd = begin_sized(rest, "slow", 5 * CHUNK);
	bool is_closed = false;

	assert_true(send_bytes(fd, 0, 2 * CHUNK + 10, false));
	for (int i = 0; i < 1000 && !is_closed; i++) {
		(void)wire_send(fd, "x", 1);
		is_closed = wire_is_closed_within(fd, 50);
	}
	assert_true(is_closed);
	wire_close(fd);
	rest_expect_flight(rest, 0);
	rest_end(rest);
}

/* The body timeout applies to each chunk, and not to the whole upload. */
TEST(steady_upload_outlasts_the_body_timeout)
{
	static const char *const options[] = {"--body-timeout-ms", "6000", NULL};
	struct rest *rest = rest_start(options);
	int fd = begin_sized(rest, "steady", 6 * CHUNK);

	for (size_t i = 0; i < 6; i++) {
		assert_true(send_bytes(fd, i * CHUNK, (i + 1) * CHUNK, false));
		test_sleep_ms(1400);
	}
	expect_answer(fd, 201);
	wire_close(fd);
	rest_end(rest);
}

TEST(shutdown_during_uploads_stores_no_partial_value)
{
	static const char *const options[] = {"--max-value-bytes", "1GiB", NULL};
	struct rest *rest = rest_start(options);
	int fds[8];

	for (size_t i = 0; i < 8; i++) {
		fds[i] = begin_sized(rest, "cut", 100 * (size_t)MIB);
		assert_true(send_bytes(fds[i], 0, i * CHUNK / 2, false));
	}
	server_terminate(rest->server);
	for (size_t i = 0; i < 8; i++)
		(void)send_bytes(fds[i], i * CHUNK / 2, 2 * (size_t)CHUNK + i * CHUNK / 2, false);
	assert_int_equal(server_wait(rest->server), 0);
	for (size_t i = 0; i < 8; i++)
		wire_close(fds[i]);
	server_restart(rest->server);
	rest_reconnect(rest);
	rest_expect(rest, "GET", "/keys/cut", 404);
	rest_end(rest);
}

/* ---- Many at once ---- */

enum { UPLOADS = 64, UPLOAD_BYTES = 3 * CHUNK + 1 };

/* More than there is room for: those let in go on to their end, the others are told to come later
 * before they send a thing, and small writes go on beside them. */
TEST(concurrent_uploads_stay_within_the_memory_budget)
{
	static const char *const options[] = {"--flight-bytes-max", "32MiB", NULL};
	static const char *const held = "16777216 of 16777216 bytes for long bodies are in use";
	struct rest *rest = rest_start(options);
	int fds[UPLOADS];
	int taken = 0, later = 0;
	char key[32];

	for (int i = 0; i < UPLOADS; i++) {
		struct wire_reply reply;
		char head[256];
		int status;

		snprintf(head, sizeof(head),
			 "PUT /keys/many-%d HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n"
			 "Expect: 100-continue\r\n\r\n",
			 i, UPLOAD_BYTES);
		fds[i] = wire_open(rest->server->port);
		assert_true(fds[i] >= 0 && wire_send(fds[i], head, strlen(head)));
		status = wire_receive(fds[i], true, TIMEOUT_MS, &reply);
		assert_true(status == 100 || status == 503);
		if (status == 503) {
			assert_non_null(wire_header(&reply, "Retry-After", key, sizeof(key)));
			assert_non_null(strstr(reply.data, held));
			wire_close(fds[i]);
			fds[i] = -1;
			later++;
		}
		wire_reply_release(&reply);
	}
	for (size_t at = 0; at < UPLOAD_BYTES; at += CHUNK / 2) {
		size_t to = at + CHUNK / 2 < UPLOAD_BYTES ? at + CHUNK / 2 : UPLOAD_BYTES;

		for (int i = 0; i < UPLOADS; i++)
			assert_true(fds[i] < 0 || send_bytes(fds[i], at, to, false));
		snprintf(key, sizeof(key), "/keys/small-%zu", at);
		rest_expect_put(rest, key, "small", 5, 201);
		assert_true(rest_flight_bytes(rest) <= 32 * MIB);
	}
	for (int i = 0; i < UPLOADS; i++) {
		if (fds[i] < 0)
			continue;
		expect_answer(fds[i], 201);
		wire_close(fds[i]);
		snprintf(key, sizeof(key), "many-%d", i);
		get_all(rest, key, UPLOAD_BYTES, false);
		taken++;
	}
	assert_int_equal(taken, 16);
	assert_int_equal(taken + later, UPLOADS);
	rest_expect_flight(rest, 0);
	rest_end(rest);
}
