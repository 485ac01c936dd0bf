/* SPDX-License-Identifier: MIT */
/* Finds the stale keep-alive connections in libcurl's connection pool.
 *
 * libcurl 7.88 takes a connection for alive if a byte can be read from it. So it reuses one that
 * the server has closed with last words: TLS's close_notify, or a gateway's 408. A write on such a
 * connection would have an unknown outcome. libcurl names the connection of a request only by its
 * ports, so this module keeps a list of libcurl's sockets.
 * Threads: one. */
#ifndef ARY_HTTP_UPSTREAM_POOL_H
#define ARY_HTTP_UPSTREAM_POOL_H

#include <curl/curl.h>
#include <stdbool.h>
#include <sys/queue.h>

/* The caller allocates this, zeroed. It has at most one socket for each descriptor. */
struct ary_pool {
	LIST_HEAD(ary_pool_socket_list, ary_pool_socket) sockets;
};

/* Call this after libcurl has closed its connections. */
void ary_pool_release(struct ary_pool *pool);

/* Makes CURL report its sockets to POOL, which is borrowed until they are closed. */
void ary_pool_attach(struct ary_pool *pool, CURL *curl);

/* Whether CURL has got a reused connection that the server has closed or written to. Call this
 * before the request is sent. OUR_PORT is the local port of the connection. Connections to
 * different servers may share a port, so a sound connection may rarely count as stale. */
bool ary_pool_is_stale(struct ary_pool *pool, CURL *curl, int our_port);

#endif
