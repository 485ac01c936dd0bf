/* SPDX-License-Identifier: MIT */
#include "http/upstream/pool.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "net/buffers.h"
#include "net/meter.h"
#include "net/socket.h"

struct ary_pool_socket {
	struct ary_upstream_socket polled; /* must be first */
	LIST_ENTRY(ary_pool_socket) link;  /* in `by_port` or `connecting`, while `is_listed` */
	/* False for a closed socket, and for one that is not a connection, such as the
	 * resolver's. */
	bool is_listed;
	uint16_t port;
	bool is_unbounded; /* a new connection, whose buffers have no bounds yet */
	bool is_polled;
	bool is_idle;		/* `is_polled`, although libcurl does not wait for it */
	unsigned wants;		/* while `is_polled` */
	struct ary_meter meter; /* open once the socket is connected */
	uint64_t added_wait;	/* the pool's `waits` when `is_polled` was set */
};

static struct ary_pool_socket *socket_of(struct ary_pool *pool, int fd)
{
	size_t at = (size_t)fd;

	if (at >= pool->count) {
		size_t count = 2 * at + 1;
		struct ary_pool_socket **sockets =
			ary_alloc(count * sizeof(struct ary_pool_socket *));

		for (size_t i = 0; i < pool->count; i++)
			sockets[i] = pool->sockets[i];
		free(pool->sockets);
		pool->sockets = sockets;
		pool->count = count;
	}
	if (pool->sockets[at] == NULL) {
		pool->sockets[at] = ARY_NEW(struct ary_pool_socket);
		pool->sockets[at]->polled.fd = fd;
	}
	return pool->sockets[at];
}

/* ---- Polling ---- */

static void stop_polling(struct ary_pool *pool, struct ary_pool_socket *socket)
{
	if (socket->is_polled)
		ary_poller_forget(pool->poller, socket->polled.fd);
	socket->is_polled = false;
	socket->is_idle = false;
}

void ary_pool_watch(struct ary_pool *pool, int fd, int what, bool has_replied)
{
	struct ary_pool_socket *socket = socket_of(pool, fd);
	unsigned wants = ((what & CURL_POLL_IN) != 0 ? ARY_WANT_READ : 0U) |
			 ((what & CURL_POLL_OUT) != 0 ? ARY_WANT_WRITE : 0U);

	if (what == CURL_POLL_REMOVE) {
		/* Any other socket may be closed without a call of close_socket. */
		socket->is_idle = has_replied && socket->is_listed && socket->is_polled;
		if (!socket->is_idle)
			stop_polling(pool, socket);
		return;
	}
	/* libcurl reads once it is connected. Only then is the round-trip time known. */
	if (socket->is_unbounded && (wants & ARY_WANT_READ) != 0) {
		ary_buffers_bound_tcp(fd);
		ary_meter_open(&socket->meter, fd, false);
		socket->is_unbounded = false;
	}
	socket->is_idle = false;
	if (socket->is_polled && socket->wants == wants)
		return;
	if (!ary_poller_want(pool->poller, fd, socket, wants, socket->is_polled))
		return;
	if (!socket->is_polled)
		socket->added_wait = pool->waits;
	socket->is_polled = true;
	socket->wants = wants;
}

bool ary_pool_accept_event(struct ary_pool *pool, const struct ary_poller_event *event)
{
	struct ary_pool_socket *socket = event->context;

	if (socket->is_idle)
		stop_polling(pool, socket);
	/* If the socket was added after the wait, EVENT may be of a closed socket that had the same
	 * descriptor. If not, the next wait reports EVENT again. */
	return socket->is_polled && socket->added_wait != pool->waits;
}

/* ---- Connections ---- */

static void forget_socket(struct ary_pool *pool, struct ary_pool_socket *socket)
{
	stop_polling(pool, socket);
	ary_meter_close(&socket->meter);
	if (socket->is_listed)
		LIST_REMOVE(socket, link);
	socket->is_listed = false;
}

static int add_socket(void *context, curl_socket_t fd, curlsocktype purpose)
{
	struct ary_pool *pool = context;
	struct ary_pool_socket *socket = socket_of(pool, fd);

	(void)purpose;
	/* libcurl 7.88 closes a socket that is still connecting without calling close_socket. */
	forget_socket(pool, socket);
	socket->is_listed = true;
	socket->is_unbounded = true;
	ary_buffers_bound_first_window(fd);
	LIST_INSERT_HEAD(&pool->connecting, socket, link);
	return CURL_SOCKOPT_OK;
}

static int close_socket(void *context, curl_socket_t fd)
{
	forget_socket(context, socket_of(context, fd));
	ary_net_close(fd);
	return 0;
}

void ary_pool_release(struct ary_pool *pool)
{
	for (size_t i = 0; i < pool->count; i++) {
		if (pool->sockets[i] != NULL)
			ary_meter_close(&pool->sockets[i]->meter);
		free(pool->sockets[i]);
	}
	free(pool->sockets);
	*pool = (struct ary_pool){.poller = pool->poller};
}

void ary_pool_attach(struct ary_pool *pool, CURL *curl)
{
	curl_easy_setopt(curl, CURLOPT_SOCKOPTFUNCTION, add_socket);
	curl_easy_setopt(curl, CURLOPT_SOCKOPTDATA, pool);
	curl_easy_setopt(curl, CURLOPT_CLOSESOCKETFUNCTION, close_socket);
	curl_easy_setopt(curl, CURLOPT_CLOSESOCKETDATA, pool);
}

/* Empties `connecting`. libcurl connects a socket right after add_socket, so one that has no port
 * by now is closed. */
static void find_ports(struct ary_pool *pool)
{
	struct ary_pool_socket *socket;

	while ((socket = LIST_FIRST(&pool->connecting)) != NULL) {
		LIST_REMOVE(socket, link);
		socket->port = ary_net_local_port(socket->polled.fd);
		LIST_INSERT_HEAD(&pool->by_port[socket->port % ARY_POOL_BUCKETS], socket, link);
	}
}

bool ary_pool_is_stale(struct ary_pool *pool, CURL *curl, int our_port)
{
	long new_connections = 0;

	/* A new connection may have input too: the session tickets of TLS 1.3. */
	curl_easy_getinfo(curl, CURLINFO_NUM_CONNECTS, &new_connections);
	if (new_connections > 0)
		return false;
	find_ports(pool);
	for (const struct ary_pool_socket *socket =
		     LIST_FIRST(&pool->by_port[(unsigned)our_port % ARY_POOL_BUCKETS]);
	     socket != NULL; socket = LIST_NEXT(socket, link))
		if (socket->port == our_port && ary_net_is_readable(socket->polled.fd))
			return true;
	return false;
}
