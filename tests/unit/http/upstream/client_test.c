/* SPDX-License-Identifier: MIT */
/* Promise: a request to another shard arrives as it was composed, and its reply comes back,
 * whatever their size. A write is sent once. If it fails, the result says whether it may have been
 * carried out. */
/* Tier: tsan */
#include "http/upstream/client.h"

#include <dlfcn.h>
#include <netdb.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "api/proxy/identity.h"
#include "base/alloc.h"
#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "env/env.h"
#include "env/thread.h"
#include "lib/http/stub.h"
#include "lib/test.h"

enum { TIMEOUT_MS = 20000, LONG_BYTES = 3000000 };

/* What the test says about the other store, and what that has got. */
struct scene {
	struct ary_upstream *upstream;
	struct stub *stub;
	struct ary_mutex lock;
	struct ary_cond woken;
	bool is_awake;
	struct stub_reply reply;
	unsigned closes_from; /* request number from which there is no reply; 0: there always is */
	bool closes_reused;   /* only the first request of each connection gets a reply */
	unsigned connections;
	char head[STUB_HEAD_BYTES];
	char body[100]; /* its beginning */
};

static void answer(void *context, const struct stub_request *request, struct stub_reply *reply)
{
	struct scene *scene = context;

	*reply = scene->reply;
	scene->connections += request->on_connection == 1;
	if ((scene->closes_from > 0 && request->number >= scene->closes_from) ||
	    (scene->closes_reused && request->on_connection > 1))
		*reply = (struct stub_reply){.closes = true};
	memcpy(scene->head, request->head, sizeof(scene->head));
	memcpy(scene->body, request->body, sizeof(scene->body));
}

static void begin(struct scene *scene)
{
	*scene = (struct scene){.is_awake = false};
	ary_mutex_init(&scene->lock);
	ary_cond_init(&scene->woken);
	scene->stub = stub_start(answer, scene);
	assert_int_equal(ary_upstream_start(&scene->upstream, NULL), ARY_OK);
}

static void end(struct scene *scene)
{
	ary_upstream_stop(scene->upstream);
	assert_int_equal(ary_clients_bytes(), 0);
	stub_end(scene->stub);
	ary_cond_release(&scene->woken);
	ary_mutex_release(&scene->lock);
}

static void wake(void *context)
{
	struct scene *scene = context;

	ary_mutex_lock(&scene->lock);
	assert_false(scene->is_awake);
	scene->is_awake = true;
	ary_cond_signal(&scene->woken);
	ary_mutex_unlock(&scene->lock);
}

static void put(struct ary_buf *out, const char *text)
{
	assert_true(
		ary_buf_append(out, (struct ary_bytes){(const uint8_t *)text, strlen(text) + 1}));
}

static struct ary_upstream_request *compose(struct scene *scene, enum ary_method method)
{
	struct ary_upstream_request *outgoing = scene->upstream->create(scene->upstream);
	char url[64];

	assert_non_null(outgoing);
	snprintf(url, sizeof(url), "http://127.0.0.1:%d", stub_port(scene->stub));
	put(&outgoing->url, url);
	put(&outgoing->target, "/keys/a%2fb?x=%20");
	put(&outgoing->fields, "X-One: 1");
	put(&outgoing->fields, "X-Empty;");
	put(&outgoing->fields, "Expect:");
	outgoing->method = method;
	outgoing->timeout_ms = TIMEOUT_MS;
	outgoing->wake = wake;
	outgoing->wake_context = scene;
	outgoing->is_last = true;
	return outgoing;
}

static void carry(struct scene *scene, struct ary_upstream_request *outgoing)
{
	scene->is_awake = false;
	stub_sync(scene->stub);
	scene->upstream->submit(outgoing);
	ary_mutex_lock(&scene->lock);
	while (!scene->is_awake)
		assert_true(ary_cond_wait_ms(&scene->woken, &scene->lock, TIMEOUT_MS));
	ary_mutex_unlock(&scene->lock);
	stub_sync(scene->stub);
}

/* Sends a request with METHOD and, unless that is NULL, with BODY. It must end with STATUS. */
static void ask(struct scene *scene, enum ary_method method, const char *body,
		enum ary_status status)
{
	struct ary_upstream_request *outgoing = compose(scene, method);

	outgoing->has_body = body != NULL;
	outgoing->is_read_post = body != NULL && body[0] == '[';
	if (body != NULL)
		outgoing->chunk = ary_bytes_of(body);
	outgoing->body_bytes = outgoing->chunk.size;
	carry(scene, outgoing);
	assert_true(outgoing->is_done);
	assert_int_equal(outgoing->error.status, status);
	scene->upstream->destroy(outgoing);
}

TEST(request_and_response_are_relayed_unchanged)
{
	struct scene scene;
	struct ary_upstream_request *outgoing;

	begin(&scene);
	stub_respond(&scene.reply, "404 Not Found", "X-Two:  2 \r\n", "gone");
	outgoing = compose(&scene, ARY_GET);
	carry(&scene, outgoing);
	assert_true(outgoing->is_done);
	assert_int_equal(outgoing->status, 404);
	assert_int_equal(outgoing->body.size, 4);
	assert_memory_equal(outgoing->body.data, "gone", 4);
	assert_non_null(memmem(outgoing->head.data, outgoing->head.size, "X-Two: ", 7));
	scene.upstream->destroy(outgoing);
	assert_ptr_equal(strstr(scene.head, "GET /keys/a%2fb?x=%20 HTTP/1.1\r\n"), scene.head);
	assert_non_null(strstr(scene.head, "\r\nX-One: 1\r\n"));
	assert_non_null(strstr(scene.head, "\r\nX-Empty:\r\n"));
	assert_null(strstr(scene.head, "Expect"));
	ask(&scene, ARY_PUT, "value", ARY_OK);
	assert_string_equal(scene.body, "value");
	ask(&scene, ARY_PUT, "", ARY_OK);
	assert_non_null(strstr(scene.head, "Content-Length: 0\r\n"));
	ask(&scene, ARY_DELETE, NULL, ARY_OK);
	assert_ptr_equal(strstr(scene.head, "DELETE "), scene.head);
	end(&scene);
}

TEST(upstream_request_keeps_its_method_with_or_without_a_body)
{
	static const char *const lines[] = {
		[ARY_GET] = "GET /",   [ARY_HEAD] = "HEAD /",	  [ARY_PUT] = "PUT /",
		[ARY_POST] = "POST /", [ARY_DELETE] = "DELETE /",
	};
	struct scene scene;

	begin(&scene);
	stub_respond(&scene.reply, "200 OK", "", "");
	for (enum ary_method method = ARY_GET; method <= ARY_DELETE; method++) {
		ask(&scene, method, "", ARY_OK);
		assert_ptr_equal(strstr(scene.head, lines[method]), scene.head);
		ask(&scene, method, NULL, ARY_OK);
		assert_ptr_equal(strstr(scene.head, lines[method]), scene.head);
	}
	end(&scene);
}

/* Sends a request with METHOD, a body and a token, whose connection and handle are then reused. */
static void ask_with_secrets(struct scene *scene, enum ary_method method)
{
	struct ary_upstream_request *outgoing = compose(scene, method);

	put(&outgoing->fields, "Authorization: Bearer secret");
	put(&outgoing->fields, "Range: bytes=0-1");
	for (int i = 0; i < 10 * (int)method; i++)
		put(&outgoing->fields, "X-More: secret");
	outgoing->has_body = true;
	outgoing->chunk = ary_bytes_of(method == ARY_HEAD ? "" : "secret");
	outgoing->body_bytes = outgoing->chunk.size;
	carry(scene, outgoing);
	assert_int_equal(outgoing->status, 200);
	assert_non_null(strstr(scene->head, "Bearer secret"));
	scene->upstream->destroy(outgoing);
}

/* Sends a GET to the stub of TO, with the upstream client of SCENE. Nothing else may arrive. */
static void expect_plain_get(struct scene *scene, struct scene *to)
{
	struct ary_upstream_request *outgoing = compose(scene, ARY_GET);
	char text[200];

	outgoing->url.size = outgoing->target.size = outgoing->fields.size = 0;
	snprintf(text, sizeof(text), "http://127.0.0.1:%d", stub_port(to->stub));
	put(&outgoing->url, text);
	put(&outgoing->target, "/b");
	put(&outgoing->fields, "Accept: a/b");
	stub_respond(&to->reply, "200 OK", "", "b");
	stub_sync(to->stub);
	carry(scene, outgoing);
	stub_sync(to->stub);
	snprintf(text, sizeof(text), "GET /b HTTP/1.1\r\nHost: 127.0.0.1:%d\r\nAccept: a/b\r\n\r\n",
		 stub_port(to->stub));
	assert_string_equal(to->head, text);
	assert_true(ary_bytes_equal(ary_buf_view(&outgoing->body), ary_bytes_of("b")));
	assert_null(memmem(outgoing->head.data, outgoing->head.size, "secret", 6));
	scene->upstream->destroy(outgoing);
}

TEST(reused_client_leaks_no_headers_or_cookies_into_the_next_request)
{
	struct scene scene, other;

	begin(&scene);
	begin(&other);
	for (enum ary_method method = ARY_GET; method <= ARY_DELETE; method++) {
		for (int i = 0; i < 2; i++) {
			stub_respond(&scene.reply, "200 OK", "Set-Cookie: secret=1\r\n",
				     method == ARY_HEAD ? "" : "secret");
			ask_with_secrets(&scene, method);
			expect_plain_get(&scene, i == 0 ? &scene : &other);
			expect_plain_get(&scene, &scene);
		}
	}
	assert_int_equal(scene.connections, 1);
	end(&other);
	end(&scene);
}

/* The stub speaks no TLS, and a zone makes an IPv4 address invalid. */
TEST(request_with_a_bad_url_fails_and_is_not_sent_to_the_previous_url)
{
	static const char *const hosts[] = {"https://127.0.0.1", "http://[",
					    "http://[127.0.0.1%lo]"};
	struct scene scene;

	begin(&scene);
	stub_respond(&scene.reply, "200 OK", "", "");
	for (unsigned i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
		ask(&scene, ARY_GET, NULL, ARY_OK);
		struct ary_upstream_request *outgoing = compose(&scene, ARY_GET);
		outgoing->url.size = 0;
		assert_true(ary_buf_printf(&outgoing->url, "%s:%d%c", hosts[i],
					   stub_port(scene.stub), '\0'));
		outgoing->timeout_ms = 1;
		carry(&scene, outgoing);
		assert_int_equal(outgoing->error.status, ARY_IO);
		assert_true(outgoing->is_unsent);
		scene.upstream->destroy(outgoing);
	}
	end(&scene);
}

static atomic_int poll_changes, polled_sockets;

/* Replaces the function of the C library, and counts. */
int epoll_ctl(int poller, int operation, int fd, struct epoll_event *event)
{
	atomic_fetch_add(&poll_changes, 1);
	atomic_fetch_add(&polled_sockets,
			 (operation == EPOLL_CTL_ADD) - (operation == EPOLL_CTL_DEL));
	return (int)syscall(SYS_epoll_ctl, poller, operation, fd, event);
}

/* The reply of SCENE has a pause, so that libcurl waits for its socket. */
static void respond_slowly(struct scene *scene)
{
	scene->reply = (struct stub_reply){.text = "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n",
					   .drips = 1,
					   .drip_ms = 2};
}

TEST(request_on_a_reused_connection_needs_no_allocation_or_poller_change)
{
	struct scene scene;

	begin(&scene);
	respond_slowly(&scene);
	ask(&scene, ARY_GET, NULL, ARY_OK);
	atomic_store(&poll_changes, 0);
	ary_alloc_fail_at(1, true);
	for (int i = 0; i < 20; i++)
		ask(&scene, ARY_GET, NULL, ARY_OK);
	assert_false(ary_alloc_failed());
	ary_alloc_fail_at(0, false);
	/* If the first reply has come before libcurl had to wait for it, the socket was polled for
	 * its connect only. It is then removed, and added again. */
	assert_in_range(atomic_load(&poll_changes), 0, 2);
	end(&scene);
}

/* Its EOF would wake the thread again and again. */
TEST(idle_connection_closed_by_the_server_is_removed_from_the_poller)
{
	uint64_t end_ms = ary_monotonic_ms(ary_env_posix()) + TIMEOUT_MS;
	struct scene scene;

	begin(&scene);
	respond_slowly(&scene);
	scene.reply.closes = true;
	atomic_store(&polled_sockets, 0);
	for (int i = 0; i < 3; i++) {
		ask(&scene, ARY_GET, NULL, ARY_OK);
		while (atomic_load(&polled_sockets) > 0) {
			assert_true(ary_monotonic_ms(ary_env_posix()) < end_ms);
			ary_thread_sleep(1);
		}
	}
	end(&scene);
}

TEST(body_of_unknown_length_is_streamed_in_chunks)
{
	struct scene scene;
	struct ary_upstream_request *outgoing;

	begin(&scene);
	stub_respond(&scene.reply, "201 Created", "", "");
	outgoing = compose(&scene, ARY_PUT);
	outgoing->has_body = true;
	outgoing->body_bytes = ARY_LENGTH_UNKNOWN;
	outgoing->is_last = false;
	for (const char *chunk = "abc"; *chunk != '\0'; chunk++) {
		outgoing->chunk = (struct ary_bytes){(const uint8_t *)chunk, 1};
		outgoing->is_last = chunk[1] == '\0';
		carry(&scene, outgoing);
		assert_int_equal(outgoing->is_done, outgoing->is_last);
	}
	assert_int_equal(outgoing->status, 201);
	assert_string_equal(scene.body, "abc");
	scene.upstream->destroy(outgoing);

	/* The other store gets no end of a body that is broken off. */
	outgoing = compose(&scene, ARY_PUT);
	outgoing->has_body = true;
	outgoing->body_bytes = ARY_LENGTH_UNKNOWN;
	outgoing->is_last = false;
	outgoing->chunk = ary_bytes_of("half");
	carry(&scene, outgoing);
	scene.upstream->destroy(outgoing);
	ask(&scene, ARY_PUT, "whole", ARY_OK);
	assert_int_equal(stub_requests(scene.stub), 2);
	end(&scene);
}

TEST(long_response_arrives_in_64_kib_parts_and_counts_against_a_cap_on_low_memory)
{
	struct scene scene;
	struct ary_upstream_request *outgoing;
	size_t size = 0;

	begin(&scene);
	snprintf(scene.reply.text, sizeof(scene.reply.text),
		 "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n", LONG_BYTES);
	scene.reply.filler_bytes = LONG_BYTES;
	ary_memory_set_limit(64 << 20, 0);
	outgoing = compose(&scene, ARY_GET);
	do {
		outgoing->body.size = 0;
		carry(&scene, outgoing);
		assert_int_equal(outgoing->status, 200);
		assert_true(outgoing->body.size <= 64 * 1024);
		assert_true(size > 0 || ary_clients_bytes() >= ARY_UPSTREAM_TRANSFER_BYTES);
		size += outgoing->body.size;
	} while (!outgoing->is_done);
	assert_int_equal(outgoing->error.status, ARY_OK);
	assert_int_equal(size, LONG_BYTES);
	ary_memory_set_limit(0, 0);
	scene.upstream->destroy(outgoing);
	end(&scene);
}

TEST(write_on_a_broken_connection_is_not_retried_and_has_an_unknown_outcome)
{
	struct scene scene;

	begin(&scene);
	stub_respond(&scene.reply, "204 No Content", "", "");
	ask(&scene, ARY_PUT, "1", ARY_OK);
	/* libcurl would send it again, because the connection is an old one. */
	scene.closes_from = 2;
	ask(&scene, ARY_PUT, "2", ARY_UNCERTAIN);
	assert_int_equal(stub_requests(scene.stub), 2);
	ask(&scene, ARY_DELETE, NULL, ARY_UNCERTAIN);
	ask(&scene, ARY_GET, NULL, ARY_IO);
	end(&scene);
}

TEST(requests_succeed_after_a_write_whose_connection_broke)
{
	struct scene scene;

	begin(&scene);
	stub_respond(&scene.reply, "204 No Content", "", "");
	ask(&scene, ARY_PUT, "1", ARY_OK);
	scene.closes_from = 2;
	ask(&scene, ARY_PUT, "2", ARY_UNCERTAIN);
	scene.closes_from = 0;
	ask(&scene, ARY_GET, NULL, ARY_OK);
	ask(&scene, ARY_PUT, "3", ARY_OK);
	assert_string_equal(scene.body, "3");
	end(&scene);
}

/* libcurl gives up when it has retried five times with one handle. */
TEST(read_is_retried_on_a_dead_connection_even_20_times_in_a_row)
{
	struct scene scene;

	begin(&scene);
	stub_respond(&scene.reply, "200 OK", "", "value");
	scene.closes_reused = true;
	for (int i = 0; i < 20; i++)
		ask(&scene, ARY_GET, NULL, ARY_OK);
	for (int i = 0; i < 20; i++)
		ask(&scene, ARY_POST, "[\"k\"]", ARY_OK);
	assert_string_equal(scene.body, "[\"k\"]");
	end(&scene);
}

TEST(refused_connection_is_an_io_error_that_names_the_address)
{
	struct scene scene;
	struct ary_upstream_request *outgoing;

	begin(&scene);
	outgoing = compose(&scene, ARY_PUT);
	outgoing->url.size = 0;
	/* No server can have this port. */
	put(&outgoing->url, "http://127.0.0.1:0");
	outgoing->has_body = true;
	carry(&scene, outgoing);
	assert_true(outgoing->is_done);
	assert_int_equal(outgoing->error.status, ARY_IO);
	assert_non_null(strstr(outgoing->error.text, "http://127.0.0.1:0: "));
	scene.upstream->destroy(outgoing);
	end(&scene);
}

TEST(request_to_a_silent_server_ends_by_timeout_or_shutdown)
{
	struct scene scene;
	struct ary_upstream_request *outgoing;

	begin(&scene);
	scene.reply.hangs = true;
	outgoing = compose(&scene, ARY_GET);
	outgoing->timeout_ms = 1;
	carry(&scene, outgoing);
	assert_int_equal(outgoing->error.status, ARY_IO);
	scene.upstream->destroy(outgoing);
	/* When the server stops, what may last for ever ends first. */
	outgoing = compose(&scene, ARY_GET);
	outgoing->is_endless = true;
	ary_upstream_cancel(scene.upstream, false);
	carry(&scene, outgoing);
	assert_int_equal(outgoing->error.status, ARY_SHUTDOWN);
	scene.upstream->destroy(outgoing);
	ary_upstream_cancel(scene.upstream, true);
	ask(&scene, ARY_GET, NULL, ARY_SHUTDOWN);
	end(&scene);
}

#define SLOW_NAME "slow.invalid"
#define MOVING_NAME "moving.invalid"

static sem_t lookup_begun, lookup_released;
static atomic_uint moving_lookups;

/* Replaces the resolver of the C library. A lookup of SLOW_NAME lasts until the test ends it. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
		struct addrinfo **out)
{
	union {
		void *symbol;
		int (*call)(const char *, const char *, const struct addrinfo *,
			    struct addrinfo **);
	} real = {.symbol = dlsym(RTLD_NEXT, "getaddrinfo")};

	if (name != NULL && strcmp(name, MOVING_NAME) == 0) {
		atomic_fetch_add(&moving_lookups, 1);
		return real.call("127.0.0.1", service, hints, out);
	}
	if (name == NULL || strcmp(name, SLOW_NAME) != 0)
		return real.call(name, service, hints, out);
	sem_post(&lookup_begun);
	sem_wait(&lookup_released);
	return EAI_AGAIN;
}

TEST(slow_dns_lookup_blocks_neither_other_requests_nor_shutdown)
{
	struct scene scene;
	struct ary_upstream_request *outgoing;

	sem_init(&lookup_begun, 0, 0);
	sem_init(&lookup_released, 0, 0);
	begin(&scene);
	stub_respond(&scene.reply, "200 OK", "", "value");
	outgoing = compose(&scene, ARY_GET);
	outgoing->url.size = 0;
	put(&outgoing->url, "http://" SLOW_NAME);
	outgoing->timeout_ms = 1;
	carry(&scene, outgoing);
	assert_int_equal(outgoing->error.status, ARY_IO);
	scene.upstream->destroy(outgoing);
	sem_wait(&lookup_begun);
	ask(&scene, ARY_GET, NULL, ARY_OK);
	/* The stop does not wait for the lookup either. */
	end(&scene);
	sem_post(&lookup_released);
}

TEST(connection_is_not_reused_after_a_421_response)
{
	struct scene scene;

	begin(&scene);
	scene.closes_reused = true;
	stub_respond(&scene.reply, "421 Misdirected Request", "", "");
	ask(&scene, ARY_PUT, "1", ARY_OK);
	ask(&scene, ARY_PUT, "2", ARY_OK);
	end(&scene);
}

/* The stub keeps its connection open, and libcurl would keep the address for a minute. */
TEST(dns_lookup_is_repeated_after_a_store_id_mismatch)
{
	uint64_t end_ms = ary_monotonic_ms(ary_env_posix()) + TIMEOUT_MS;
	struct scene scene;

	begin(&scene);
	stub_respond(&scene.reply, "503 Service Unavailable", ARY_IDENTITY_MISMATCH ": 85\r\n", "");
	while (atomic_load(&moving_lookups) < 2) {
		struct ary_upstream_request *outgoing = compose(&scene, ARY_GET);

		outgoing->url.size = 0;
		assert_true(ary_buf_printf(&outgoing->url, "http://" MOVING_NAME ":%d%c",
					   stub_port(scene.stub), '\0'));
		carry(&scene, outgoing);
		assert_int_equal(outgoing->status, 503);
		scene.upstream->destroy(outgoing);
		assert_true(ary_monotonic_ms(ary_env_posix()) < end_ms);
		ary_thread_sleep(100);
	}
	end(&scene);
}

static atomic_int skipped_seconds;

/* Replaces the clocks of the C library, by which libcurl finds the age of a connection. */
int clock_gettime(clockid_t clock, struct timespec *out)
{
	int result = (int)syscall(SYS_clock_gettime, clock, out);

	if (result == 0)
		out->tv_sec += atomic_load(&skipped_seconds);
	return result;
}

/* Each step is too short for the connection to count as idle. */
TEST(connection_in_constant_use_is_replaced_after_five_minutes)
{
	enum { STEP_SECONDS = 5 };
	struct scene scene;

	begin(&scene);
	stub_respond(&scene.reply, "200 OK", "", "");
	for (int seconds = 0; seconds <= 310; seconds += STEP_SECONDS) {
		ask(&scene, ARY_PUT, "1", ARY_OK);
		assert_true(scene.connections == 1 || seconds > 200);
		atomic_fetch_add(&skipped_seconds, STEP_SECONDS);
	}
	assert_int_equal(scene.connections, 2);
	end(&scene);
	atomic_store(&skipped_seconds, 0);
}
