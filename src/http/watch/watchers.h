/* SPDX-License-Identifier: MIT */
/* The clients that read changes, and the requests that wait until a key changes.
 *
 * One thread sends to all of them, on sockets that the HTTP library has no part in any more
 * (http/hijack.h). So a client that waits for changes takes about a KiB of memory and no time.
 *
 * One feed follows the store for all clients that are up to date. A client that is behind, because
 * it is new, slow or a backup, has a feed of its own, and joins the others when it has caught up.
 * If a socket does not take everything, the thread keeps at most one piece for it, and reads the
 * log again later. A client that takes nothing for `reply_timeout_ms` is cut off, and so is one for
 * whose piece there is no memory.
 * Threads: any may take, await and end; start and stop belong to one thread. */
#ifndef ARY_HTTP_WATCH_WATCHERS_H
#define ARY_HTTP_WATCH_WATCHERS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "api/message/call.h"
#include "base/budget.h"
#include "base/bytes.h"
#include "base/status.h"
#include "http/watch/timer_wheel.h"

struct ary_watchers;
struct ary_topic;

struct ary_watchers_options {
	struct ary_budget *slots;	 /* borrowed until stop; each client gives one back */
	struct ary_budget *flight_bytes; /* borrowed until stop: counts what is kept for clients */
	uint64_t reply_timeout_ms;
};

/* Starts the thread. Returns owned. BUSY, IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_watchers_start(const struct ary_watchers_options *options,
						  struct ary_watchers **out, struct ary_error *err);

/* A request for changes, with its hijacked connection, on its way to the watchers thread. */
struct ary_subscription {
	struct ary_subscription *next; /* private */
	int fd;			       /* taken: the socket; nothing of the reply was sent */
	bool is_chunked;	       /* else the end of the connection ends the reply */
	struct ary_changes changes;    /* `store` is borrowed until stop, `permit` is held */
	struct ary_buf head;	       /* taken: of the reply */
	/* Called when the connection is not used any more, after `fd` was closed. NULL: nothing. */
	void (*on_end)(void *context);
	void *end_context;
	uint8_t prefix[]; /* private: what `changes` borrows */
};

/* Makes a subscription to CHANGES, without a socket. Returns owned. NULL: no memory. */
ARY_MUST_CHECK struct ary_subscription *ary_subscription_create(const struct ary_changes *changes);

/* Takes SUBSCRIPTION (NULL is fine), which was not passed on. Does not close its socket. */
void ary_subscription_destroy(struct ary_subscription *subscription);

/* Takes SUBSCRIPTION, and sends what it wants. */
void ary_watchers_subscribe(struct ary_watchers *watchers, struct ary_subscription *subscription);

/* A request that waits until a key changes. Its memory belongs to the caller; all fields are
 * private. */
struct ary_key_wait {
	bool is_key_wait; /* true: see struct ary_watcher */
	bool has_events;  /* the thread is told if the client leaves */
	int fd;
	LIST_ENTRY(ary_key_wait) link; /* in `waits` of the watchers, then of its topic */
	struct ary_timer timer;
	struct ary_topic *topic;
	struct ary_call *call;
};

/* Calls CALL's `wake` as soon as its key may have another value than `patience` of CALL says, or
 * when the time that it names has come. If the client at socket FD leaves, or if there is no memory
 * to wait, the time is over.
 * Borrows all three until then. */
void ary_watchers_await_key(struct ary_watchers *watchers, struct ary_key_wait *wait,
			    struct ary_call *call, int fd);

/* Cuts off the clients whose permits are over. Returns at once. */
void ary_watchers_check_grants(struct ary_watchers *watchers);

/* Ends all streams in order: each client gets everything up to the last write, and then the end of
 * the reply. Waits for that, for at most TIMEOUT_MS, and cuts off the clients that are left.
 * Clients that come later are treated the same way. Requests that wait for a key are woken, now and
 * later. False: some clients were cut off. */
bool ary_watchers_drain(struct ary_watchers *watchers, uint64_t timeout_ms);

/* Takes WATCHERS (NULL is fine), which must have ended. No call may come any more. */
void ary_watchers_stop(struct ary_watchers *watchers);

#endif
