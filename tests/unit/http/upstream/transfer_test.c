/* SPDX-License-Identifier: MIT */
/* Promise: while memory is short, few transfers load the system's CAs at once, and watches leave
 * some of them to other requests. */
/* Tier: tsan */
#include "base/memory/memory.h"
#include "env/thread.h"
#include "http/upstream/client.h"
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
