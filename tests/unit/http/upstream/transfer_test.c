/* SPDX-License-Identifier: MIT */
/* Promise: while memory is short, few transfers load the system's CAs at once, and watches leave
 * some of them to other requests. A waiter is charged for its reply as that comes. */
/* Tier: tsan */
#include <stdio.h>

#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "env/thread.h"
#include "http/upstream/client.h"
#include "lib/http/stub.h"
#include "lib/test.h"
#include "net/socket.h"

enum { TIMEOUT_MS = 60000, REQUESTS = 8 };

struct burst {
	struct ary_upstream *upstream;
	struct ary_address bound;
	struct ary_upstream_request *requests[REQUESTS];
	struct ary_wait_group pending;
};

static void leave(void *context)
{
	struct burst *burst = context;

	ary_wait_group_leave(&burst->pending);
}

/* Runs on the upstream thread, which therefore starts all requests in one turn. Otherwise the first
 * could time out, and free their CAs, before the last begins. */
static void submit_all(void *context)
{
	struct burst *burst = context;

	for (int i = 0; i < REQUESTS; i++)
		burst->upstream->submit(burst->requests[i]);
	leave(burst);
}

static struct ary_upstream_request *make_request(struct burst *burst, void (*wake)(void *))
{
	struct ary_upstream_request *request = burst->upstream->create(burst->upstream);

	assert_true(ary_buf_printf(&request->url, "https://127.0.0.1:%d%c", burst->bound.port, 0));
	assert_true(ary_buf_printf(&request->target, "/%c", 0));
	assert_true(ary_buf_printf(&request->fields, "Expect:%c", 0));
	request->method = ARY_GET;
	request->timeout_ms = TIMEOUT_MS;
	request->is_last = true;
	request->wake = wake;
	request->wake_context = burst;
	ary_wait_group_enter(&burst->pending);
	return request;
}

/* Sends REQUESTS at once to a port that never answers. Returns how many lacked memory. */
static int count_refused(bool is_endless)
{
	const struct ary_address address = {.host = "127.0.0.1"};
	struct burst burst;
	int listen_fd, refused = 0;

	ary_wait_group_init(&burst.pending);
	assert_int_equal(ary_net_listen(&address, &listen_fd, &burst.bound, NULL), ARY_OK);
	assert_int_equal(ary_upstream_start(&burst.upstream, NULL), ARY_OK);
	for (int i = 0; i < REQUESTS; i++) {
		burst.requests[i] = make_request(&burst, leave);
		burst.requests[i]->is_endless = is_endless;
	}
	struct ary_upstream_request *trigger = make_request(&burst, submit_all);
	/* From now on, each turn ends the transfers that it has started. */
	ary_upstream_cancel(burst.upstream, true);
	burst.upstream->submit(trigger);
	assert_true(ary_wait_group_wait(&burst.pending, TIMEOUT_MS));
	burst.upstream->destroy(trigger);
	for (int i = 0; i < REQUESTS; i++) {
		refused += burst.requests[i]->error.status == ARY_NO_MEMORY;
		burst.upstream->destroy(burst.requests[i]);
	}
	ary_upstream_stop(burst.upstream);
	ary_net_close(listen_fd);
	ary_wait_group_release(&burst.pending);
	return refused;
}

TEST(low_memory_limits_concurrent_https_requests_that_load_ca_certificates)
{
	assert_int_equal(count_refused(false), 0);
	ary_memory_set_limit(64 << 20, 0);
	(void)ary_memory_set_index_bytes(33 << 20);
	assert_int_equal(count_refused(false), REQUESTS - 6);
	assert_int_equal(count_refused(true), REQUESTS - 4);
}

/* ---- Waiters ---- */

enum { WAITERS_MIN = 32 };

static void answer_long(void *context, const struct stub_request *request, struct stub_reply *reply)
{
	(void)context;
	(void)request;
	snprintf(reply->text, sizeof(reply->text), "HTTP/1.1 200 OK\r\n\r\n");
	reply->filler_bytes = 1 << 20;
}

/* Returns an owned waiter that has got the first bytes of its reply, or has failed. */
static struct ary_upstream_request *await_reply(struct burst *burst)
{
	struct ary_upstream_request *request = make_request(burst, leave);

	request->url.size = 0;
	assert_true(ary_buf_printf(&request->url, "http://127.0.0.1:%d%c", burst->bound.port, 0));
	request->is_waiter = true;
	for (;;) {
		burst->upstream->submit(request);
		assert_true(ary_wait_group_wait(&burst->pending, TIMEOUT_MS));
		if (request->is_done || request->body.size > 0)
			return request;
		ary_wait_group_enter(&burst->pending);
	}
}

TEST(waiter_beyond_the_first_32_ends_if_its_reply_finds_no_room)
{
	struct stub *stub = stub_start(answer_long, NULL);
	struct burst burst = {.bound.port = (uint16_t)stub_port(stub)};
	struct ary_upstream_request *waiters[WAITERS_MIN + 2];
	uint32_t others_bytes = 0;

	ary_memory_set_limit(1 << 30, 0);
	ary_clients_charge(&others_bytes, 1 << 30);
	ary_wait_group_init(&burst.pending);
	assert_int_equal(ary_upstream_start(&burst.upstream, NULL), ARY_OK);
	for (int i = 0; i < WAITERS_MIN + 2; i++) {
		waiters[i] = await_reply(&burst);
		assert_int_equal(waiters[i]->error.status,
				 i == WAITERS_MIN ? ARY_NO_MEMORY : ARY_OK);
		if (i == WAITERS_MIN)
			ary_clients_charge(&others_bytes, 0);
	}
	assert_true(ary_clients_bytes() > (uint64_t)(WAITERS_MIN + 1) * ARY_UPSTREAM_WAITER_BYTES);
	for (int i = 0; i < WAITERS_MIN + 2; i++)
		burst.upstream->destroy(waiters[i]);
	ary_upstream_stop(burst.upstream);
	assert_int_equal(ary_clients_bytes(), 0);
	stub_end(stub);
	ary_wait_group_release(&burst.pending);
}
