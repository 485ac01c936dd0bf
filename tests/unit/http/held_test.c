/* SPDX-License-Identifier: MIT */
/* Promise: while a write waits for its commit, its event loop serves other requests. A write is
 * applied and leaks nothing, even if its client has disconnected. This holds for the installed HTTP
 * library, and in the fallback mode for unknown versions. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "lib/http/service.h"
#include "lib/test.h"
#include "store/core/state.h"
#include "store/history/worker.h"

enum { TURN_MS = 20, REPLY_BYTES = 16384, STRANGERS = 3 };

#define PUT_OF(key, more) \
	"PUT /keys/" key " HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n" more "\r\nvalue"
#define LINE "{\"cmd\":\"Set\",\"key\":\"line\",\"value\":\"1\"}\n"
#define HEAD_OF(line, length) line " HTTP/1.1\r\nHost: h\r\nContent-Length: " #length "\r\n\r\n"
/* More than one chunk of a large value. */
#define HALF_UPLOAD HEAD_OF("PUT /keys/large", 156) LINE LINE
#define GET_OF(key) "GET /keys/" key " HTTP/1.1\r\nHost: h\r\n\r\n"

/* A write whose answer keeps the commit thread, and so all other writes. */
struct fixture {
	struct ary_history_query history_blocker; /* must be first */
	struct service service;
	struct ary_write blocker;
	struct ary_mutex mutex;
	struct ary_cond changed;
	bool is_blocked;
	bool is_released;
};

static void block(struct ary_write *write)
{
	struct fixture *fixture = write->context;

	ary_mutex_lock(&fixture->mutex);
	fixture->is_blocked = true;
	ary_cond_broadcast(&fixture->changed);
	while (!fixture->is_released)
		ary_cond_wait(&fixture->changed, &fixture->mutex);
	ary_mutex_unlock(&fixture->mutex);
}

static void release(struct fixture *fixture)
{
	ary_mutex_lock(&fixture->mutex);
	fixture->is_released = true;
	ary_cond_broadcast(&fixture->changed);
	ary_mutex_unlock(&fixture->mutex);
}

/* Answers once all writes have to wait. */
static void begin_to_block(struct fixture *fixture)
{
	fixture->is_blocked = false;
	fixture->is_released = false;
	fixture->blocker = (struct ary_write){
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of("blocker"),
		.done = block,
		.context = fixture,
	};
	ary_store_submit(fixture->service.store, &fixture->blocker);
	ary_mutex_lock(&fixture->mutex);
	while (!fixture->is_blocked)
		ary_cond_wait(&fixture->changed, &fixture->mutex);
	ary_mutex_unlock(&fixture->mutex);
}

static int start(void **state, bool is_library_unknown)
{
	static struct fixture fixture;
	const struct service_options options = {
		.slots = 4,
		.part_bytes = 16,
		.flight_bytes_max = 16 << 20,
		.is_library_unknown = is_library_unknown,
	};

	memset(&fixture, 0, sizeof(fixture));
	ary_mutex_init(&fixture.mutex);
	ary_cond_init(&fixture.changed);
	service_start(&fixture.service, &options);
	begin_to_block(&fixture);
	*state = &fixture;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *fixture = *state;

	release(fixture);
	service_stop(&fixture->service);
	ary_cond_release(&fixture->changed);
	ary_mutex_release(&fixture->mutex);
	return 0;
}

static int setup(void **state)
{
	return start(state, false);
}

static int setup_unknown(void **state)
{
	return start(state, true);
}

/* A test that also runs as if the library were one that we do not know. */
#define TEST_TWICE(name)                                                                           \
	static void run_##name(void **state);                                                      \
	TEST_WITH(name, setup, teardown)                                                           \
	{                                                                                          \
		run_##name(state);                                                                 \
	}                                                                                          \
	TEST_WITH(name##_by_an_unknown_library, setup_unknown, teardown)                           \
	{                                                                                          \
		run_##name(state);                                                                 \
	}                                                                                          \
	static void run_##name(void **state)

static void turn(struct fixture *fixture)
{
	ary_loop_turn(fixture->service.loop, TURN_MS);
}

static void send_text(int fd, const char *text)
{
	assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
}

/* What comes on FD until it has WANTED in it. */
static void expect(struct fixture *fixture, int fd, const char *wanted, char reply[REPLY_BYTES])
{
	uint64_t end_ms = ary_monotonic_ms(ary_env_posix()) + SERVICE_TIMEOUT_MS;
	size_t size = 0;

	reply[0] = '\0';
	while (strstr(reply, wanted) == NULL) {
		ssize_t got = recv(fd, reply + size, REPLY_BYTES - 1 - size, 0);

		assert_int_not_equal(got, 0);
		if (got > 0)
			size += (size_t)got;
		reply[size] = '\0';
		if (ary_monotonic_ms(ary_env_posix()) > end_ms)
			fail_msg("\"%s\" did not come: %s", wanted, reply);
		turn(fixture);
	}
}

/* Asks for KEY on a connection of its own. */
static void expect_get(struct fixture *fixture, const char *request, const char *wanted)
{
	char reply[REPLY_BYTES];
	int fd = service_connect(&fixture->service);

	send_text(fd, request);
	expect(fixture, fd, wanted, reply);
	close(fd);
	turn(fixture);
}

/* The write has come in, and waits. */
static int put(struct fixture *fixture, const char *request)
{
	char byte;
	int fd = service_connect(&fixture->service);

	send_text(fd, request);
	for (unsigned i = 0; i < 5; i++)
		turn(fixture);
	assert_int_equal(recv(fd, &byte, 1, 0), -1);
	return fd;
}

TEST_TWICE(reads_are_served_while_a_write_waits_for_its_commit)
{
	struct fixture *fixture = *state;
	char reply[REPLY_BYTES];
	int fd = put(fixture, PUT_OF("waits", ""));

	for (unsigned i = 0; i < STRANGERS; i++)
		expect_get(fixture, GET_OF("waits"), "HTTP/1.1 404 ");
	release(fixture);
	expect(fixture, fd, "HTTP/1.1 201 ", reply);
	expect_get(fixture, GET_OF("waits"), "\r\n\r\nvalue");
	close(fd);
	turn(fixture);
}

TEST_TWICE(put_gets_201_after_a_long_wait_for_its_commit)
{
	struct fixture *fixture = *state;
	char reply[REPLY_BYTES];
	int fd = put(fixture, PUT_OF("long", ""));

	for (unsigned i = 0; i < 200; i++)
		ary_loop_turn(fixture->service.loop, 1);
	release(fixture);
	expect(fixture, fd, "HTTP/1.1 201 ", reply);
	close(fd);
	turn(fixture);
}

/* The library treats its oldest connection differently, so another one is that. */
TEST_TWICE(a_half_closed_client_learns_the_result_of_a_long_write)
{
	struct fixture *fixture = *state;
	char reply[REPLY_BYTES];
	int older = service_connect(&fixture->service);
	int fd = put(fixture, PUT_OF("long", ""));

	assert_int_equal(shutdown(fd, SHUT_WR), 0);
	/* Long enough for several checks for clients that have left. */
	for (unsigned i = 0; i < 100; i++)
		ary_loop_turn(fixture->service.loop, i < 96 ? 1 : 250);
	release(fixture);
	expect(fixture, fd, "HTTP/1.1 201 ", reply);
	close(fd);
	close(older);
	turn(fixture);
}

TEST_TWICE(pipelined_requests_are_answered_in_order)
{
	struct fixture *fixture = *state;
	char reply[REPLY_BYTES];
	int fd = put(fixture, PUT_OF("first", "") PUT_OF("first", "") GET_OF("first"));

	release(fixture);
	expect(fixture, fd, "\r\n\r\nvalue", reply);
	assert_ptr_equal(strstr(reply, "HTTP/1.1 201 "), reply);
	assert_non_null(strstr(reply, "HTTP/1.1 204 "));
	assert_true(strstr(reply, "HTTP/1.1 204 ") < strstr(reply, "HTTP/1.1 200 "));
	close(fd);
	turn(fixture);
}

/* Responses with bodies, one after the other, and a request head that comes in fragments. */
TEST_TWICE(pipelined_reads_complete_while_a_write_waits)
{
	struct fixture *fixture = *state;
	char reply[REPLY_BYTES];
	int waiting = put(fixture, PUT_OF("waits", ""));
	int fd = service_connect(&fixture->service);

	send_text(fd, GET_OF("a") GET_OF("b") GET_OF("c") "HEAD /keys/d HTTP/1.1\r\nHost: h\r\n");
	turn(fixture);
	send_text(fd, "Aryavarth-Note: x\r\n\r\nGET /livez HTTP/1.1\r\nHost: h\r\n\r\n");
	expect(fixture, fd, "HTTP/1.1 200 ", reply);
	for (unsigned i = 0; i < 4; i++) {
		char *found = strstr(reply, "HTTP/1.1 404 ");

		assert_non_null(found);
		found[0] = '-';
	}
	release(fixture);
	expect(fixture, waiting, "HTTP/1.1 201 ", reply);
	close(waiting);
	close(fd);
	turn(fixture);
}

/* What the write says was in the head of its request, whose memory is the next one's. */
TEST_TWICE(put_is_committed_even_if_its_client_disconnects)
{
	struct fixture *fixture = *state;
	int fd = put(fixture, PUT_OF("orphan", "Content-Type: text/orphan\r\n"
					       "Content-Encoding: gzip\r\n"
					       "Aryavarth-Meta-Colour: blue\r\n"));

	close(fd);
	for (unsigned i = 0; i < STRANGERS; i++)
		expect_get(fixture, GET_OF("orphan"), "HTTP/1.1 404 ");
	assert_false(ary_wait_group_wait(&fixture->service.flight, 0));
	release(fixture);
	while (!ary_wait_group_wait(&fixture->service.flight, 0))
		turn(fixture);
	expect_get(fixture, GET_OF("orphan"), "Content-Type: text/orphan\r\n");
	expect_get(fixture, GET_OF("orphan"), "Content-Encoding: gzip\r\n");
	expect_get(fixture, GET_OF("orphan"), ": blue\r\n");
}

/* The loop ends no sooner than the answer has come. */
TEST_TWICE(delete_is_committed_even_if_its_client_disconnects)
{
	struct fixture *fixture = *state;
	int fd = put(fixture, "DELETE /keys/blocker HTTP/1.1\r\nHost: h\r\n\r\n");

	close(fd);
	turn(fixture);
	release(fixture);
	while (!ary_wait_group_wait(&fixture->service.flight, 0))
		turn(fixture);
	expect_get(fixture, GET_OF("blocker"), "HTTP/1.1 404 ");
}

/* Unlike a close of this socket pair, a half-close looks like the close of a TCP client. */
static int put_and_leave(struct fixture *fixture)
{
	int fd = put(fixture, PUT_OF("left", ""));

	assert_int_equal(shutdown(fd, SHUT_WR), 0);
	return fd;
}

static void await_close(struct fixture *fixture, int fd)
{
	uint64_t end_ms = ary_monotonic_ms(ary_env_posix()) + SERVICE_TIMEOUT_MS;
	char byte;

	while (recv(fd, &byte, 1, 0) != 0) {
		assert_true(ary_monotonic_ms(ary_env_posix()) < end_ms);
		turn(fixture);
	}
	close(fd);
	turn(fixture);
}

/* Two writers stay, so with a third, more than half of the four slots are in use. */
TEST_TWICE(new_write_gets_503_once_too_many_writes_of_disconnected_clients_are_pending)
{
	struct fixture *fixture = *state;
	char reply[REPLY_BYTES];
	const int staying[] = {put(fixture, PUT_OF("a", "")), put(fixture, PUT_OF("b", ""))};

	for (unsigned i = 0; i < 2; i++) {
		int first = put_and_leave(fixture);

		await_close(fixture, put_and_leave(fixture));
		await_close(fixture, first);
	}
	expect_get(fixture, GET_OF("left"), "HTTP/1.1 404 ");
	expect_get(fixture, PUT_OF("more", ""), "HTTP/1.1 503 ");
	release(fixture);
	for (unsigned i = 0; i < 2; i++) {
		expect(fixture, staying[i], "HTTP/1.1 201 ", reply);
		close(staying[i]);
	}
	while (!ary_wait_group_wait(&fixture->service.flight, 0))
		turn(fixture);
	expect_get(fixture, PUT_OF("left", ""), "HTTP/1.1 204 ");
}

static void release_and_drain(struct fixture *fixture)
{
	release(fixture);
	while (fixture->service.slots.orphans > 0)
		turn(fixture);
}

TEST_TWICE(disconnected_uploads_free_their_connection_slots)
{
	struct fixture *fixture = *state;
	const int staying[] = {put(fixture, HALF_UPLOAD LINE LINE), put(fixture, PUT_OF("b", ""))};
	const int left[] = {put(fixture, HALF_UPLOAD),
			    put(fixture, HEAD_OF("POST /changes", 39) LINE)};
	char reply[REPLY_BYTES];

	send_text(left[0], "unread");
	for (unsigned i = 0; i < 2; i++)
		assert_int_equal(shutdown(left[i], SHUT_WR), 0);
	for (unsigned i = 0; i < 2; i++)
		await_close(fixture, left[i]);
	assert_int_equal(ary_budget_used(&fixture->service.slots.used), 2);
	release_and_drain(fixture);
	for (unsigned i = 0; i < 2; i++) {
		expect(fixture, staying[i], "HTTP/1.1 201 ", reply);
		close(staying[i]);
	}
	turn(fixture);
}

/* The upload does not half-close: over TCP, its close would be stuck behind its body. */
TEST_TWICE(disconnected_writers_free_connection_slots_on_a_hung_disk)
{
	struct fixture *fixture = *state;
	const int fds[] = {
		put(fixture, HALF_UPLOAD),
		put(fixture, HEAD_OF("DELETE /keys?prefix=b", 0)),
		put(fixture, HEAD_OF("DELETE /keys?prefix=b&shards=all", 0)),
		put(fixture, PUT_OF("a?lock", "")),
	};

	fixture->service.store->hung_call = UINT64_MAX;
	for (unsigned i = 0; i < 4; i++) {
		if (i > 0)
			assert_int_equal(shutdown(fds[i], SHUT_WR), 0);
		await_close(fixture, fds[i]);
		assert_int_equal(ary_budget_used(&fixture->service.slots.used), 3 - i);
	}
	fixture->service.store->hung_call = 0;
	release_and_drain(fixture);
	expect_get(fixture, GET_OF("large"), "HTTP/1.1 404 ");
}

static void block_history(struct ary_history_query *query, const atomic_bool *stopped,
			  const struct ary_error *err)
{
	(void)stopped;
	(void)err;
	block(&((struct fixture *)(void *)query)->blocker);
}

TEST_TWICE(disconnected_undo_request_frees_its_connection_slot)
{
	struct fixture *fixture = *state;

	fixture->history_blocker.answer = block_history;
	ary_history_worker_submit(fixture->service.store, &fixture->history_blocker);
	int fd = put(fixture, HEAD_OF("GET /changes?undo=0", 0));
	assert_int_equal(shutdown(fd, SHUT_WR), 0);
	fixture->service.store->hung_call = UINT64_MAX;
	await_close(fixture, fd);
	assert_int_equal(fixture->service.slots.orphans, 1);
	fixture->service.store->hung_call = 0;
	release_and_drain(fixture);
}

static uint64_t count_keys(struct fixture *fixture)
{
	struct ary_stats stats;

	ary_store_stats(fixture->service.store, &stats);
	return stats.keys;
}

/* It takes two steps. */
TEST_TWICE(prefix_delete_completes_after_its_client_disconnects)
{
	struct fixture *fixture = *state;
	char key[8];
	int fd;

	release(fixture);
	for (unsigned i = 0; i < 200; i++) {
		struct ary_write write = {.op = ARY_WRITE_SET};

		snprintf(key, sizeof(key), "n%03u", i);
		write.key = ary_bytes_of(key);
		assert_int_equal(ary_store_write(fixture->service.store, &write), ARY_OK);
	}
	begin_to_block(fixture);
	fd = put(fixture, "DELETE /keys?prefix=n HTTP/1.1\r\nHost: h\r\n\r\n");
	close(fd);
	turn(fixture);
	release(fixture);
	while (!ary_wait_group_wait(&fixture->service.flight, 0))
		turn(fixture);
	assert_int_equal(count_keys(fixture), 1);
}
