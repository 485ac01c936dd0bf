/* SPDX-License-Identifier: MIT */
/* Promise: while memory is short, few transfers load the system's CAs at once, and watches leave
 * some of them to other requests. */
/* Tier: tsan */
#include "base/memory/memory.h"
#include "env/thread.h"
#include "http/upstream/client.h"
#include "lib/test.h"
#include "net/socket.h"

enum { TIMEOUT_MS = 20000, REQUESTS = 8 };

static void wake(void *context)
{
	ary_wait_group_leave(context);
}

/* Sends REQUESTS at once to a port that never answers. Returns how many lacked memory. */
static int count_refused(bool is_endless)
{
	const struct ary_address address = {.host = "127.0.0.1"};
	struct ary_upstream_request *requests[REQUESTS];
	struct ary_upstream *upstream;
	struct ary_wait_group pending;
	struct ary_address bound;
	struct ary_budget slots;
	int listen_fd, refused = 0;

	ary_budget_init(&slots, 1);
	ary_wait_group_init(&pending);
	assert_int_equal(ary_net_listen(&address, &listen_fd, &bound, NULL), ARY_OK);
	assert_int_equal(ary_upstream_start(&slots, &upstream, NULL), ARY_OK);
	for (int i = 0; i < REQUESTS; i++) {
		struct ary_upstream_request *request = requests[i] = upstream->create(upstream);

		assert_true(ary_buf_printf(&request->url, "https://127.0.0.1:%d%c", bound.port, 0));
		assert_true(ary_buf_printf(&request->target, "/%c", 0));
		assert_true(ary_buf_printf(&request->fields, "Expect:%c", 0));
		request->method = ARY_GET;
		request->timeout_ms = TIMEOUT_MS;
		request->is_endless = is_endless;
		request->is_last = true;
		request->wake = wake;
		request->wake_context = &pending;
		ary_wait_group_enter(&pending);
		upstream->submit(request);
	}
	ary_upstream_cancel(upstream, true);
	assert_true(ary_wait_group_wait(&pending, TIMEOUT_MS));
	for (int i = 0; i < REQUESTS; i++) {
		refused += requests[i]->error.status == ARY_NO_MEMORY;
		upstream->destroy(requests[i]);
	}
	ary_upstream_stop(upstream);
	ary_net_close(listen_fd);
	ary_wait_group_release(&pending);
	return refused;
}

TEST(copies_of_the_cas_follow_the_cap)
{
	assert_int_equal(count_refused(false), 0);
	ary_memory_set_limit(64 << 20, 0);
	(void)ary_memory_set_index_bytes(33 << 20);
	assert_int_equal(count_refused(false), REQUESTS - 6);
	assert_int_equal(count_refused(true), REQUESTS - 4);
}
