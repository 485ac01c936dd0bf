/* SPDX-License-Identifier: MIT */
#include "http/upstream/pool.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "net/socket.h"

struct ary_pool_socket {
	LIST_ENTRY(ary_pool_socket) link;
	int fd;
	uint16_t port; /* the local port; 0: not known yet, as a socket gets it when it connects */
};

static void forget_socket(struct ary_pool *pool, int fd)
{
	struct ary_pool_socket *socket = LIST_FIRST(&pool->sockets);

	while (socket != NULL && socket->fd != fd)
		socket = LIST_NEXT(socket, link);
	if (socket != NULL)
		LIST_REMOVE(socket, link);
	free(socket);
}

static int add_socket(void *context, curl_socket_t fd, curlsocktype purpose)
{
	struct ary_pool *pool = context;
	struct ary_pool_socket *socket = ARY_NEW(struct ary_pool_socket);

	(void)purpose;
	/* libcurl 7.88 closes a socket that is still connecting without calling close_socket. */
	forget_socket(pool, fd);
	socket->fd = fd;
	LIST_INSERT_HEAD(&pool->sockets, socket, link);
	return CURL_SOCKOPT_OK;
}

static int close_socket(void *context, curl_socket_t fd)
{
	forget_socket(context, fd);
	ary_net_close(fd);
	return 0;
}

void ary_pool_release(struct ary_pool *pool)
{
	struct ary_pool_socket *next;

	for (struct ary_pool_socket *socket = LIST_FIRST(&pool->sockets); socket != NULL;
	     socket = next) {
		next = LIST_NEXT(socket, link);
		free(socket);
	}
	LIST_INIT(&pool->sockets);
}

void ary_pool_attach(struct ary_pool *pool, CURL *curl)
{
	curl_easy_setopt(curl, CURLOPT_SOCKOPTFUNCTION, add_socket);
	curl_easy_setopt(curl, CURLOPT_SOCKOPTDATA, pool);
	curl_easy_setopt(curl, CURLOPT_CLOSESOCKETFUNCTION, close_socket);
	curl_easy_setopt(curl, CURLOPT_CLOSESOCKETDATA, pool);
}

bool ary_pool_is_stale(struct ary_pool *pool, CURL *curl, int our_port)
{
	long new_connections = 0;

	/* A new connection may have input too: the session tickets of TLS 1.3. */
	curl_easy_getinfo(curl, CURLINFO_NUM_CONNECTS, &new_connections);
	if (new_connections > 0)
		return false;
	for (struct ary_pool_socket *socket = LIST_FIRST(&pool->sockets); socket != NULL;
	     socket = LIST_NEXT(socket, link)) {
		if (socket->port == 0)
			socket->port = ary_net_local_port(socket->fd);
		if (socket->port == our_port && ary_net_is_readable(socket->fd))
			return true;
	}
	return false;
}
