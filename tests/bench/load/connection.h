/* SPDX-License-Identifier: MIT */
/* A connection of the load generator, with at most one request in flight. For etcd it is a stream
 * of HTTP/2 (grpc.h). Every function ends the process if it fails. */
#ifndef ARY_TESTS_BENCH_LOAD_CONNECTION_H
#define ARY_TESTS_BENCH_LOAD_CONNECTION_H

#include <gnutls/gnutls.h>
#include <sys/epoll.h>

#include "bench/load/load.h"

/* One for each connection of the open loop, because all streams can close at once. */
enum { LOAD_EVENTS_MAX = 2 * LOAD_CONNECTIONS_MAX };

struct load_call {
	size_t sent_bytes;
	bool is_ok;
};

struct load_connection {
	int fd;
	gnutls_session_t tls;  /* NULL without TLS */
	struct load_call call; /* only with gRPC */
	struct load_exchange exchange;
	uint64_t sent_us;
};

/* Returns the monotonic time. */
uint64_t load_now_us(void);

int load_epoll_create(void);

/* Connects to the server of the settings. The `data.ptr` of an event of EPOLL_FD is CONNECTION. */
void load_connect(struct load_connection *connection, int epoll_fd);

void load_disconnect(struct load_connection *connection);

/* Sends the request for the key of `exchange`. */
void load_send(struct load_connection *connection, const struct load_protocol *protocol);

/* Reads what has come. Returns whether the reply is complete. */
bool load_receive(struct load_connection *connection, const struct load_protocol *protocol);

/* Waits for a reply, a signal, or the time UNTIL_US. With 0 for that, a server that stays silent is
 * a failure. Returns the number of EVENTS. */
int load_wait(int epoll_fd, uint64_t until_us, struct epoll_event events[LOAD_EVENTS_MAX]);

#endif
