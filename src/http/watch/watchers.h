/* SPDX-License-Identifier: MIT */
/* Watches: serves the change feed (Server-Sent Events or JSON lines) and long polls for one key. A
 * watcher is a client of the change feed.
 *
 * One thread sends to all watchers, on sockets hijacked from libmicrohttpd (http/hijack.h). So an
 * idle watcher takes about a KiB of memory and no CPU time. The thread never waits for the disk.
 *
 * As in etcd, watchers are synced or unsynced. One reader of the log, the live feed, serves all
 * synced watchers. A watcher that is behind (new, slow, or making a backup) is unsynced: it reads
 * the log through a feed of its own until it has caught up.
 *
 * With gzip, each chunk is compressed by itself (base/gzip.h), so no watcher holds zlib's state.
 * After its first Mark, a watcher gets stored blocks, which cost the fan-out next to nothing.
 *
 * Backpressure: if a socket is full, the thread buffers at most one chunk for it, and reads the log
 * again later. A watcher is disconnected if it takes nothing for `reply_timeout_ms`, or if there is
 * no memory for its chunk, or if another needs that memory. A feed that lacks the memory to read a
 * line pauses, also for at most `reply_timeout_ms`. So do sends while the sockets of all clients
 * hold too much (base/memory/clients.h). The thread itself never waits for memory.
 * Threads: any may subscribe, await a key and drain; start and stop belong to one thread. */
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
#include "net/meter.h"

struct ary_watchers;
struct ary_topic;

struct ary_watchers_options {
	/* limits the number of watchers, each of which returns 1 when it ends; borrowed until
	 * stop */
	struct ary_budget *slots;
	struct ary_budget *flight_bytes; /* borrowed until stop; charged for buffered chunks */
	uint64_t reply_timeout_ms;
	bool is_inner;	    /* as in the API's options: a moved prefix is read as it is */
	bool is_behind_tls; /* the sockets are pairs that lead to the TLS terminator */
};

/* Starts the watchers thread. Returns owned. Fails with BUSY, IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_watchers_start(const struct ary_watchers_options *options,
						  struct ary_watchers **out, struct ary_error *err);

/* A request for changes, with its hijacked connection, on its way to the watchers thread. */
struct ary_subscription {
	struct ary_subscription *next; /* private */
	int fd; /* the client's socket (taken); no byte of the reply was sent yet */
	/* the reply uses chunked encoding; if false, closing the connection ends it */
	bool is_chunked;
	/* The requested changes. `changes.store` is borrowed until stop. The subscription holds a
	 * reference to `changes.grant`. */
	struct ary_changes changes;
	struct ary_buf head; /* the reply's status line and headers; the watcher takes ownership */
	struct ary_rate_usage usage; /* owned; the watcher takes ownership */
	uint32_t charged_bytes;	     /* private */
	/* Called when the watcher has ended, after `fd` was closed. May be NULL. */
	void (*on_end)(void *context);
	void *end_context;
	uint8_t prefix[]; /* private: storage of `changes.prefix` */
};

/* Makes a subscription to CHANGES, without a socket. Returns owned. NULL: no memory. */
ARY_MUST_CHECK struct ary_subscription *ary_subscription_create(const struct ary_changes *changes);

/* Frees SUBSCRIPTION (NULL is fine), which must not have been passed to ary_watchers_subscribe.
 * Does not close its socket. */
void ary_subscription_destroy(struct ary_subscription *subscription);

/* Takes SUBSCRIPTION. The watchers thread then sends the requested changes on its socket. */
void ary_watchers_subscribe(struct ary_watchers *watchers, struct ary_subscription *subscription);

/* A long poll: a request that waits until a key changes. Its memory belongs to the caller; all
 * fields are private. */
struct ary_key_wait {
	bool is_key_wait; /* always true; tells this struct from a struct ary_watcher */
	bool has_events;  /* `fd` is polled for a disconnect */
	int fd;
	struct ary_meter *meter; /* of `fd` */
	/* in watchers->waits until the watchers thread takes it, then in topic->waits */
	LIST_ENTRY(ary_key_wait) link;
	struct ary_timer timer;
	struct ary_topic *topic;
	struct ary_call *call;
};

/* Starts a long poll: calls CALL's `wake` as soon as CALL's key may have changed since the seq that
 * CALL has seen, or at CALL's deadline. The wait counts as timed out if the client at socket FD
 * disconnects, or if there is no memory to wait. Borrows WAIT, CALL, FD and its METER until
 * `wake`. */
void ary_watchers_await_key(struct ary_watchers *watchers, struct ary_key_wait *wait,
			    struct ary_call *call, int fd, struct ary_meter *meter);

/* Disconnects the watchers whose grants were revoked. Returns at once. */
void ary_watchers_check_grants(struct ary_watchers *watchers);

/* Ends all streams gracefully: each watcher gets all changes up to the last write, and then the end
 * of the reply. Waits for at most TIMEOUT_MS, and disconnects the remaining watchers. Later
 * subscriptions are treated the same way. Long polls for a key are woken, now and later. Returns
 * false if any watcher had to be disconnected. */
bool ary_watchers_drain(struct ary_watchers *watchers, uint64_t timeout_ms);

/* Stops the watchers thread and frees WATCHERS (NULL is fine). Call ary_watchers_drain first. No
 * other call may follow. */
void ary_watchers_stop(struct ary_watchers *watchers);

#endif
