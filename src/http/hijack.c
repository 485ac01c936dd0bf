/* SPDX-License-Identifier: MIT */
#include "http/hijack.h"

#include "base/alloc.h"
#include "http/reply.h"
#include "net/socket.h"

/* The argument of resume(). When a watcher ends, that function resumes its hijacked connection, so
 * that libmicrohttpd can free it. */
struct resumer {
	struct ary_waiters *waiters;
	struct ary_waiter *waiter;
};

/* Resumes the hijacked connection, so that libmicrohttpd frees it. Called on the watchers thread,
 * or directly by ary_hijack. */
static void resume(void *context)
{
	struct resumer resumer = *(struct resumer *)context;

	free(context);
	ary_waiters_wake(resumer.waiters, resumer.waiter);
}

/* Creates the subscription for CALL, with the head of the reply but without a socket. */
static struct ary_subscription *prepare(const struct ary_hijack *args, const struct ary_call *call)
{
	struct ary_subscription *subscription = ary_subscription_create(&call->changes);

	if (subscription == NULL)
		return NULL;
	subscription->is_chunked = args->is_chunked;
	if (ary_reply_write_stream_head(&call->response, args->is_chunked, &subscription->head))
		return subscription;
	ary_subscription_destroy(subscription);
	return NULL;
}

bool ary_hijack(const struct ary_hijack *args, struct ary_call *call)
{
	struct ary_exchanges *shared = args->shared;
	/* The status is 200 unless memory ran out while the response head was built. */
	struct ary_subscription *subscription = call->response.status == 200 ? prepare(args, call)
									     : NULL;
	struct resumer *resumer = ary_try_alloc(sizeof(*resumer));
	int fd = subscription != NULL && resumer != NULL ? ary_net_duplicate(args->fd) : -1;

	if (fd < 0) {
		ary_subscription_destroy(subscription);
		free(resumer);
		ary_budget_give(ary_api_watchers(shared->api), 1);
		ary_api_refuse_watcher(shared->api, call);
		return false;
	}
	*resumer = (struct resumer){&shared->waiters, args->waiter};
	subscription->fd = fd;
	subscription->usage = call->usage;
	call->usage = (struct ary_rate_usage){.subject = NULL};
	ary_waiters_add(&shared->waiters, args->waiter, args->connection, false);
	if (shared->library.is_tested && ary_net_replace(args->fd, shared->dead_fd)) {
		resume(resumer);
	} else {
		subscription->on_end = resume;
		subscription->end_context = resumer;
	}
	ary_watchers_subscribe(shared->watchers, subscription);
	return true;
}
