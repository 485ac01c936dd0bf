/* SPDX-License-Identifier: MIT */
/* The sockets of libcurl's connection pool: polls them, and finds the stale ones.
 *
 * libcurl has a socket polled at the start of each request, and no longer at its end. That would
 * cost two system calls, so an idle keep-alive connection stays in the poller until it has an
 * event.
 *
 * libcurl 7.88 takes a connection for alive if a byte can be read from it. So it reuses one that
 * the server has closed with last words: TLS's close_notify, or a gateway's 408. A write on such a
 * connection would have an unknown outcome. libcurl names the connection of a request only by its
 * ports, so this module has a hash table of the sockets by port.
 *
 * A shard may come back under its name with a new IP address. So a connection is reused for at
 * most five minutes, and never after another store has answered on it.
 *
 * Threads: one. */
#ifndef ARY_HTTP_UPSTREAM_POOL_H
#define ARY_HTTP_UPSTREAM_POOL_H

#include <curl/curl.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "net/poller.h"

/* The context of each event of the upstream client's poller: one of libcurl's sockets, or the
 * socket of the client whose request is proxied. */
struct ary_upstream_socket {
	int fd;
	struct ary_upstream_transfer *transfer; /* set for a client's socket; NULL for libcurl's */
};

enum { ARY_POOL_BUCKETS = 256 };

/* The caller allocates this, zeroed, and sets `poller`. */
struct ary_pool {
	struct ary_poller *poller; /* borrowed */
	uint64_t waits;		   /* the caller counts its calls of ary_poller_wait here */
	/* By descriptor; NULL: libcurl has never had it. An entry outlives its socket, because a
	 * pending event may point to it. */
	struct ary_pool_socket **sockets;
	size_t count;
	LIST_HEAD(ary_pool_socket_list, ary_pool_socket) by_port[ARY_POOL_BUCKETS];
	/* Their ports are not known yet, as a socket gets its port when it connects. */
	struct ary_pool_socket_list connecting;
};

/* Call this after libcurl has closed its connections. */
void ary_pool_release(struct ary_pool *pool);

/* Makes CURL report its sockets to POOL, which is borrowed until they are closed. */
void ary_pool_attach(struct ary_pool *pool, CURL *curl);

/* Polls FD for WHAT, a CURL_POLL_ value of libcurl's socket callback. HAS_REPLIED: FD is a
 * connection on which a reply has arrived. If epoll cannot add FD, its transfer times out. */
void ary_pool_watch(struct ary_pool *pool, int fd, int what, bool has_replied);

/* Whether libcurl must handle EVENT, which is of one of its sockets. */
bool ary_pool_accept_event(struct ary_pool *pool, const struct ary_poller_event *event);

/* Whether CURL has got a reused connection that the server has closed or written to. Call this
 * before the request is sent. OUR_PORT is the local port of the connection. Connections to
 * different servers may share a port, so a sound connection may rarely count as stale. */
bool ary_pool_is_stale(struct ary_pool *pool, CURL *curl, int our_port);

#endif
