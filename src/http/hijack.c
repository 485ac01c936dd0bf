/* SPDX-License-Identifier: MIT */
#include "http/hijack.h"

#include "base/alloc.h"
#include "http/reply.h"
#include "net/socket.h"

/* What the end of a watcher needs to resume the library's connection. */
struct leash {
	struct ary_waiting *waiting;
	struct ary_spot *spot;
};

/* Called on the thread of the watchers. */
static void resume(void *context)
{
	struct leash leash = *(struct leash *)context;

	free(context);
	ary_waiting_wake(leash.waiting, leash.spot);
}

/* Makes the subscription complete, except for its socket. */
static struct ary_subscription *prepare(const struct ary_hand_over *what,
					const struct ary_call *call)
{
	struct ary_subscription *subscription = ary_subscription_create(&call->changes);

	if (subscription == NULL)
		return NULL;
	subscription->is_chunked = what->is_chunked;
	if (ary_reply_write_stream_head(&call->response, what->is_chunked, &subscription->head))
		return subscription;
	ary_subscription_destroy(subscription);
	return NULL;
}

bool ary_hand_over(const struct ary_hand_over *what, const struct ary_call *call)
{
	struct ary_exchanges *shared = what->shared;
	struct ary_subscription *subscription = prepare(what, call);
	struct leash *leash = ary_try_alloc(sizeof(*leash));
	int fd = subscription != NULL && leash != NULL ? ary_net_duplicate(what->fd) : -1;

	if (fd < 0) {
		ary_subscription_destroy(subscription);
		free(leash);
		return false;
	}
	*leash = (struct leash){&shared->waiting, what->spot};
	subscription->fd = fd;
	ary_waiting_take(&shared->waiting, what->spot, what->connection, false);
	if (shared->library.is_tested && ary_net_replace(what->fd, shared->dead_fd)) {
		resume(leash);
	} else {
		subscription->on_end = resume;
		subscription->end_context = leash;
	}
	ary_watchers_take(shared->watchers, subscription);
	return true;
}
