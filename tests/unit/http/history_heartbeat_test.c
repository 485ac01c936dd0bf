/* SPDX-License-Identifier: MIT */
/* Promise: a long undo or export sends heartbeats, also while it is queued behind another one. A
 * later failure ends it without a Mark, and its search stops when the client leaves.
 *
 * The history thread reads only when the test lets it, and the test moves the clock. */
/* Tier: tsan */
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/gzip.h"
#include "lib/gunzip.h"
#include "lib/http/service.h"
#include "lib/test.h"
#include "store/history/worker.h"

enum { KEYS = 6000, VALUE_BYTES = 900, HEARTBEAT_MS = 2000 };

struct client {
	int fd;
	struct ary_buf response;
};

static struct service service;
static atomic_uint reads;     /* that the history thread has begun */
static atomic_uint reads_max; /* further reads wait */

/* Turns the loop until CONDITION holds. */
#define AWAIT(condition) \
	for (time_t end = time(NULL) + SERVICE_TIMEOUT_MS / 1000; !(condition); \
	     ary_loop_turn(service.loop, 1)) \
	assert_true(time(NULL) < end)

static bool is_cached(void *context, uint64_t offset, size_t size)
{
	(void)context;
	(void)offset;
	(void)size;
	return true;
}

static void hold_read(void *context)
{
	char name[16] = "";

	(void)context;
	(void)pthread_getname_np(pthread_self(), name, sizeof(name));
	if (strcmp(name, "past") != 0)
		return;
	for (unsigned number = ++reads; number > reads_max;)
		ary_thread_sleep(1);
}

/* Sends what the socket takes of REST. Returns whether all is sent. */
static bool send_some(int fd, struct ary_bytes *rest)
{
	ssize_t sent = send(fd, rest->data, rest->size, MSG_NOSIGNAL);

	*rest = ary_bytes_skip(*rest, sent > 0 ? (size_t)sent : 0);
	return rest->size == 0;
}

static struct client ask_with(const char *request, const char *headers, const char *body)
{
	struct client client = {.fd = service_connect(&service)};
	struct ary_buf text = {0};

	assert_true(ary_buf_printf(&text,
				   "%s HTTP/1.0\r\nHost: h\r\n%sContent-Length: %zu\r\n\r\n%s",
				   request, headers, strlen(body), body));
	struct ary_bytes rest = ary_buf_view(&text);
	AWAIT(send_some(client.fd, &rest));
	ary_buf_release(&text);
	return client;
}

static struct client ask(const char *request, const char *body)
{
	return ask_with(request, "", body);
}

/* Returns false once the connection has ended. */
static bool receive(struct client *client)
{
	static uint8_t bytes[65536];
	ssize_t got = recv(client->fd, bytes, sizeof(bytes), 0);

	if (got > 0)
		assert_true(
			ary_buf_append(&client->response, (struct ary_bytes){bytes, (size_t)got}));
	return got != 0;
}

static bool has(const struct client *client, const char *text)
{
	const struct ary_buf *response = &client->response;

	return response->size > 0 &&
	       memmem(response->data, response->size, text, strlen(text)) != NULL;
}

static void leave(struct client *client)
{
	assert_int_equal(close(client->fd), 0);
	ary_buf_release(&client->response);
}

/* Lets the disk run freely, and closes CLIENT after its response. Returns whether that has TEXT. */
static bool finish(struct client *client, const char *text)
{
	reads_max = UINT_MAX;
	AWAIT(!receive(client));
	bool is_found = has(client, text);
	leave(client);
	return is_found;
}

/* Lets the history thread do one read, and waits until it begins the next. */
static void step(void)
{
	reads_max++;
	AWAIT(reads > reads_max);
	ary_loop_turn(service.loop, 0);
}

static void make_heartbeat_due(void)
{
	AWAIT(reads > reads_max);
	service.sim.monotonic_ns += HEARTBEAT_MS * UINT64_C(1000000);
}

static void step_until(struct client *client, const char *text)
{
	while (receive(client) && !has(client, text))
		step();
	assert_true(has(client, text));
}

/* Sends REQUEST, and returns after its first heartbeat. */
static struct client begin_slowly(const char *request)
{
	reads = 0;
	reads_max = 0;
	struct client client = ask(request, "");
	make_heartbeat_due();
	step_until(&client, "\r\n\r\n\n");
	assert_true(has(&client, " 200 OK"));
	return client;
}

static int setup(void **state)
{
	static const struct sim_cache cache = {is_cached, hold_read, NULL};
	const struct service_options options = {.slots = 4, .flight_bytes_max = 64 << 20};
	struct ary_buf lines = {0};

	(void)state;
	service_start(&service, &options);
	service.sim.cache = &cache;
	for (int i = 0; i < KEYS; i++)
		assert_true(ary_buf_printf(&lines,
					   "{\"cmd\":\"Set\",\"key\":\"%d\",\"value\":\"%0*d\"}\n",
					   i, VALUE_BYTES, 0));
	assert_true(ary_buf_append_nul(&lines));
	struct client client = ask("POST /changes", (const char *)lines.data);
	assert_true(finish(&client, " 200 OK"));
	ary_buf_release(&lines);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	reads_max = UINT_MAX;
	AWAIT(ary_budget_used(&service.slots.used) == 0);
	service_stop(&service);
	return 0;
}

EACH(setup, teardown);

TEST(history_query_sends_heartbeat_newlines_only_if_it_runs_long)
{
	struct client client = ask("GET /changes?undo=1&prefix=5999", "");

	assert_true(finish(&client, "\r\n\r\n{\"cmd\":\"Rm\""));
	client = begin_slowly("GET /changes?undo=1&prefix=5999");
	step();
	make_heartbeat_due();
	step_until(&client, "\r\n\r\n\n\n");
	assert_true(finish(&client, "\r\n\r\n\n\n{\"cmd\":\"Rm\""));
	client = begin_slowly("GET /changes?at=1&prefix=5999");
	assert_true(finish(&client, "\"Mark\""));
}

TEST(history_stream_sends_heartbeats_while_queued_behind_another_query)
{
	/* The first undo has two chunks, and the second undo runs between them. */
	struct client first = begin_slowly("GET /changes?undo=1");
	struct client second = ask("GET /changes?undo=1&prefix=5999", "");

	for (int i = 0; i < 5; i++)
		step();
	reads_max += 4000;
	step_until(&first, "\"Rm\"");
	while (receive(&first) && !has(&first, "}\n\n")) {
		make_heartbeat_due();
		step();
	}
	assert_true(receive(&second));
	assert_false(has(&second, "\"Mark\""));
	assert_true(finish(&second, "\"Mark\""));
	assert_true(finish(&first, "\"Mark\""));
}

TEST(history_stream_that_fails_midway_ends_without_its_final_progress_mark)
{
	struct client client = begin_slowly("GET /changes?undo=1");

	ary_history_worker_stop(service.store);
	assert_false(finish(&client, "\"Mark\""));
}

/* As begin_slowly, for a client that allows gzip. *BODY_OUT is the offset of the body. */
static struct client begin_slowly_in_gzip(size_t *body_out)
{
	reads = 0;
	reads_max = 0;
	struct client client = ask_with("GET /changes?undo=1",
					"Accept: */*;compress=allowed\r\nAccept-Encoding: gzip\r\n",
					"");
	const struct ary_buf *response = &client.response;

	make_heartbeat_due();
	step_until(&client, "\r\n\r\n\x1f\x8b");
	*body_out = (size_t)((uint8_t *)memmem(response->data, response->size, "\x1f\x8b", 2) -
			     response->data);
	return client;
}

TEST(history_stream_in_gzip_has_its_heartbeats_in_the_one_member)
{
	size_t start;
	struct client client = begin_slowly_in_gzip(&start);

	reads_max = UINT_MAX;
	AWAIT(!receive(&client));
	struct ary_buf text = gunzip(ary_bytes_skip(ary_buf_view(&client.response), start));
	assert_int_equal(text.data[0], '\n');
	assert_non_null(memmem(text.data, text.size, "\"Mark\"", 6));
	assert_true(client.response.size < text.size / 4);
	ary_buf_release(&text);
	leave(&client);
}

TEST(history_stream_in_gzip_that_fails_midway_has_no_trailer)
{
	struct ary_gunzip *decoder = ary_gunzip_open();
	struct ary_bytes text;
	size_t start;
	struct client client = begin_slowly_in_gzip(&start);

	ary_history_worker_stop(service.store);
	reads_max = UINT_MAX;
	AWAIT(!receive(&client));
	struct ary_bytes packed = ary_bytes_skip(ary_buf_view(&client.response), start);
	while (packed.size > 0)
		assert_int_equal(ary_gunzip_inflate(decoder, &packed, &text, NULL), ARY_OK);
	assert_false(ary_gunzip_is_complete(decoder));
	ary_gunzip_close(decoder);
	leave(&client);
}

TEST(history_scan_stops_when_its_client_disconnects)
{
	struct client client = begin_slowly("GET /changes?undo=1");

	leave(&client);
	while (ary_budget_used(&service.slots.used) > 0) {
		service.sim.monotonic_ns += HEARTBEAT_MS * UINT64_C(1000000);
		reads_max++;
		ary_loop_turn(service.loop, 0);
		AWAIT(reads > reads_max || ary_budget_used(&service.slots.used) == 0);
	}
	reads_max = UINT_MAX;
	/* This query runs after the abandoned one has ended. */
	client = ask("GET /changes?undo=999999", "");
	assert_true(finish(&client, " 400 "));
	assert_int_equal(ary_budget_used(ary_api_flight_bytes(service.api)), 0);
	assert_in_range(reads, 1, KEYS / 2);
}
