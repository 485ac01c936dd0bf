/* SPDX-License-Identifier: MIT */
/* The HTTP server: epoll event loops on libmicrohttpd. src/http owns the connections, with their
 * timeouts and memory limits; the api layer decides what requests mean. Only src/http may include
 * <microhttpd.h>. Invariants: a connection never moves to another loop, and no loop waits for the
 * disk. The "head" of a request or reply is its first line plus its header fields.
 *
 * The server has N loops with about the same number of connections each. A loop is our own thread
 * that drives libmicrohttpd, because libmicrohttpd's epoll thread can stall (http/loop.h).
 *
 * Load shedding: a connection beyond `connections_max` is called surplus. Its requests get 503,
 * except health probes, and it is closed after the reply. Probes are answered so that an overloaded
 * server is not taken for a dead one. Beyond `surplus_max`, new connections wait in the backlog
 * until one ends. Both limits are lower while memory is short (http/slots.h).
 *
 * With TLS, N threads in front of the loops terminate TLS (net/tls/terminator.h). The loops get
 * plain sockets from these threads.
 *
 * Graceful shutdown:
 *   1. ary_server_quiesce: no new connections.
 *   2. ary_server_await_quiet and ary_server_await_bodies: wait for what clients still send.
 *   3. ary_replica_drain: waits until no request waits for a write any more.
 *   4. ary_server_drain: waits until the requests that have arrived are answered.
 *   5. ary_server_stop.
 * Threads: start, quiesce and stop belong to one thread. */
#ifndef ARY_HTTP_SERVER_H
#define ARY_HTTP_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "api/api.h"
#include "base/status.h"
#include "net/socket.h"
#include "net/tls/credentials.h"

struct ary_server;

struct ary_server_options {
	struct ary_address listen;
	unsigned loops;		  /* number of event loop threads; at least 1 */
	unsigned connections_max; /* served at once, by all loops together */
	unsigned surplus_max; /* accepted beyond that: for probes, and the reserve (http/slots.h) */
	unsigned lingering_max;	    /* closed sockets that may keep a descriptor (net/meter.h) */
	uint64_t cache_bytes_max;   /* size of each loop's reply cache */
	uint64_t header_timeout_ms; /* from accept, or the request line, to the end of the head */
	uint64_t body_timeout_ms;   /* time limit to receive a body, or each MiB of a long one */
	/* time for the client to receive a reply, or one part of a large one */
	uint64_t reply_timeout_ms;
	uint64_t idle_timeout_ms; /* between requests of one connection */
	/* Limits of a request head. The http layer uses them only to size each connection's memory,
	 * with some slack. So a head that is slightly too large still reaches the api layer, which
	 * enforces the limits. */
	uint64_t target_bytes_max;
	uint64_t header_bytes_max;
	uint64_t header_fields_max;
	/* the longest key; a reply's head needs room for one in its Location header */
	uint64_t key_bytes_max;
	bool has_access_log; /* each request gets a line on standard error */
	/* The TLS certificate and key; borrowed until ary_server_start returns. NULL: HTTP without
	 * TLS. */
	struct ary_tls_credentials *credentials;
	unsigned handshakes_max;      /* with TLS: most clients in a handshake at once */
	unsigned tls_connections_max; /* with TLS: most open connections, including watchers */
};

/* Listens and serves API (borrowed). *BOUND_OUT is the address in use. Without BOUND_OUT, the
 * server does not listen, and only ary_server_connect reaches it. Returns owned. */
ARY_MUST_CHECK enum ary_status ary_server_start(const struct ary_server_options *options,
						struct ary_api *api, struct ary_address *bound_out,
						struct ary_server **out, struct ary_error *err);

/* Returns one end of a socket pair, owned, whose other end is a client of SERVER. -1: no room. */
int ary_server_connect(struct ary_server *server);

/* How many connections are served at once, with the memory that there is now. */
unsigned ary_server_connections_max(const struct ary_server *server);

/* New TLS connections use CREDENTIALS (taken). The server must have been started with TLS. */
void ary_server_set_credentials(struct ary_server *server, struct ary_tls_credentials *credentials);

/* The proxy verifies other shards with the CAs in PEM, as ary_upstream_set_ca describes. */
ARY_MUST_CHECK bool ary_server_set_ca(struct ary_server *server, struct ary_bytes pem);

/* Refuses new connections, accepts those in the backlog, and closes the port. Requests on open
 * connections are still answered. */
void ary_server_quiesce(struct ary_server *server);

/* Waits a moment, and at most TIMEOUT_MS, while clients still use their connections. A response
 * can announce the close. Otherwise a write on its way has an unknown outcome. */
void ary_server_await_quiet(struct ary_server *server, uint64_t timeout_ms);

/* Waits at most TIMEOUT_MS until the request bodies that are still arriving are complete, and their
 * requests are answered. Does not wait for stalled bodies. */
void ary_server_await_bodies(struct ary_server *server, uint64_t timeout_ms);

/* Disconnects the watchers whose grants were revoked. Call after ary_api_set_tokens. */
void ary_server_check_grants(struct ary_server *server);

/* Ends the change feeds, and waits until every request that has arrived completely is answered.
 * Returns BUSY if that takes longer than TIMEOUT_MS. */
ARY_MUST_CHECK enum ary_status ary_server_drain(struct ary_server *server, uint64_t timeout_ms);

/* Takes SERVER (NULL is fine): closes every connection and ends the loops. Blocks until every
 * parked request has its reply, so the threads that make these replies must still run. */
void ary_server_stop(struct ary_server *server);

#endif
