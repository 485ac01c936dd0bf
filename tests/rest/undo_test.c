/* SPDX-License-Identifier: MIT */
/* Promise: while many clients write the same keys, an undo brings back the others, and takes no
 * acknowledged write back. A server that stops breaks off a long reply to a history query, so that
 * nobody takes it for complete. */
/* Tier: tsan */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/test.h"

/* Only the first half of the keys has writers. */
enum { KEYS = 2000, WRITERS = 12, ENOUGH_WRITES = 100 };

/* Clients that write keys until they are stopped. */
struct crowd {
	int port;
	atomic_bool wants_stop;
	atomic_int writes;
	atomic_bool is_written[KEYS];
};

static void *run_writer(void *context)
{
	struct crowd *crowd = context;
	struct client *client = client_create(crowd->port);
	unsigned random = (unsigned)atomic_fetch_add(&crowd->writes, 1);
	char target[32];

	while (client != NULL && !atomic_load(&crowd->wants_stop)) {
		unsigned key = (unsigned)rand_r(&random) % (KEYS / 2);

		snprintf(target, sizeof(target), "/keys/notes/%u", key);
		if (client_put_status(client, target, "mine") >= 300)
			break;
		atomic_store(&crowd->is_written[key], true);
		atomic_fetch_add(&crowd->writes, 1);
	}
	client_destroy(client);
	return NULL;
}

static void await_writes(struct crowd *crowd, int more)
{
	int enough = atomic_load(&crowd->writes) + more;

	while (atomic_load(&crowd->writes) < enough)
		usleep(1000);
}

static void post(struct rest *rest, const void *lines, size_t size)
{
	struct client_reply reply;
	const struct client_request request = {.method = "POST",
					       .target = "/changes",
					       .body = lines,
					       .body_size = size,
					       .has_body = true};

	if (client_send(rest->client, &request, &reply) != 200)
		fail_msg("%s", reply.body);
	client_reply_release(&reply);
}

/* Stores `old` in all keys. */
static void fill(struct rest *rest)
{
	static char lines[KEYS * 60];
	size_t size = 0;

	for (int i = 0; i < KEYS; i++)
		size += (size_t)snprintf(lines + size, sizeof(lines) - size,
					 "{\"cmd\":\"Set\",\"key\":\"notes/%d\","
					 "\"value\":\"old\"}\n",
					 i);
	post(rest, lines, size);
}

/* Returns the number of the last change. */
static unsigned long long last_change(struct rest *rest)
{
	struct client_reply reply;
	unsigned long long seq = 0;

	assert_int_equal(client_ask(rest->client, "GET", "/changes?after=now", NULL, &reply), 200);
	assert_int_equal(sscanf((const char *)reply.body, "{\"seq\":%llu", &seq), 1);
	client_reply_release(&reply);
	return seq;
}

TEST_WITH(undo_keeps_concurrent_acknowledged_writes, rest_setup, rest_teardown)
{
	struct rest *rest = *state;
	struct crowd *crowd = calloc(1, sizeof(*crowd));
	pthread_t threads[WRITERS];
	struct client_reply back;
	char target[64];

	assert_non_null(crowd);
	crowd->port = rest->server->port;
	fill(rest);
	snprintf(target, sizeof(target), "/changes?undo=%llu", last_change(rest));
	rest_expect(rest, "DELETE", "/keys?prefix=notes/", 200);
	assert_int_equal(client_ask(rest->client, "GET", target, NULL, &back), 200);
	for (int i = 0; i < WRITERS; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, run_writer, crowd), 0);
	await_writes(crowd, ENOUGH_WRITES);
	post(rest, back.body, back.body_size);
	await_writes(crowd, ENOUGH_WRITES);
	client_reply_release(&back);
	atomic_store(&crowd->wants_stop, true);
	for (int i = 0; i < WRITERS; i++)
		pthread_join(threads[i], NULL);
	for (int i = 0; i < KEYS; i++) {
		const char *expected = atomic_load(&crowd->is_written[i]) ? "mine" : "old";
		snprintf(target, sizeof(target), "/keys/notes/%d", i);
		rest_expect_value(rest, target, expected, strlen(expected));
	}
	free(crowd);
}

enum { LARGE_COUNT = 100, LARGE_BYTES = 256 * 1024 };

/* The sockets do not take all of it at once, and the client does not read. */
TEST(shutdown_aborts_a_long_undo_response_without_its_final_progress_mark)
{
	static const char *const options[] = {"--shutdown-timeout-ms", "300", NULL};
	static char bytes[LARGE_BYTES + 1];
	struct rest *rest = rest_start(options);
	char text[100];
	size_t total = 0;
	ssize_t size;

	memset(bytes, 'v', LARGE_BYTES);
	for (int i = 0; i < LARGE_COUNT; i++) {
		snprintf(text, sizeof(text), "/keys/large/%d", i);
		rest_expect_put(rest, text, bytes, LARGE_BYTES, 201);
	}
	snprintf(text, sizeof(text), "GET /changes?undo=%llu HTTP/1.1\r\nHost: h\r\n\r\n",
		 last_change(rest));
	rest_expect(rest, "DELETE", "/keys?prefix=large/", 200);
	int fd = wire_open(rest->server->port);
	assert_true(fd >= 0 && wire_send(fd, text, strlen(text)));
	assert_int_equal(read(fd, text, 15), 15);
	assert_memory_equal(text, "HTTP/1.1 200 OK", 15);
	assert_int_equal(server_stop(rest->server), 0);
	while ((size = read(fd, bytes, LARGE_BYTES)) > 0) {
		total += (size_t)size;
		bytes[size] = '\0';
		assert_null(strstr(bytes, "\"cmd\":\"Mark\""));
		assert_true(size < 5 || memcmp(bytes + size - 5, "0\r\n\r\n", 5) != 0);
	}
	assert_true(total < (size_t)LARGE_COUNT * LARGE_BYTES);
	wire_close(fd);
	rest_end(rest);
}
