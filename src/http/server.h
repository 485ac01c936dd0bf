/* SPDX-License-Identifier: MIT */
/* The HTTP server: sockets in front of the api layer. Door of <microhttpd.h>.
 *
 * The server has N loops with about the same number of connections each. A loop is a thread that
 * drives an event loop of the library itself, because the library's own epoll thread stalls when
 * exactly k x 128 connections are ready.
 *
 * A connection beyond `connections_max` is surplus: its requests get 503, except probes, and it is
 * closed after the reply. Probes are answered so that an overloaded server is not taken for a dead
 * one. When the surplus is used up too, new connections wait in the backlog until one ends.
 *
 * With TLS, a thread in front of the loops accepts the clients (net/tls_terminator.h). The loops
 * get plain sockets from it.
 *
 * To stop the server:
 *   1. ary_server_quiesce: no new connections.
 *   2. ary_server_await_bodies: what clients are sending still arrives.
 *   3. Drain the replica, so that no request waits for it any more.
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
#include "net/tls_credentials.h"

struct ary_server;

struct ary_server_options {
	struct ary_address listen;
	unsigned loops;		    /* threads; at least 1 */
	unsigned connections_max;   /* served at once, by all loops together */
	unsigned surplus_max;	    /* accepted beyond those; only probes are answered on them */
	uint64_t cache_bytes_max;   /* of replies that each loop keeps, to send them again */
	uint64_t header_timeout_ms; /* from accept, or the request line, to the end of the head */
	uint64_t body_timeout_ms;   /* for a body, or each piece of a long one, to arrive */
	uint64_t reply_timeout_ms;  /* for the client to take a reply, or a part of a large one */
	uint64_t idle_timeout_ms;   /* between requests of one connection */
	/* A head within these limits reaches the api layer, and so does one slightly over them. */
	uint64_t target_bytes_max;
	uint64_t header_bytes_max;
	uint64_t header_fields_max;
	uint64_t key_bytes_max; /* of a key that a reply may have to repeat */
	bool has_access_log;	/* each request gets a line on standard error */
	/* Borrowed until the start returns. NULL: HTTP without TLS. */
	struct ary_tls_credentials *credentials;
	const char *tls_ca;	      /* see http/upstream/client.h; borrowed until the stop */
	unsigned handshakes_max;      /* with `credentials`: clients in a handshake at once */
	unsigned tls_connections_max; /* with `credentials`: clients after it, with those who follow
				       * changes */
};

/* Listens and serves API (borrowed). *BOUND_OUT is the address in use. Returns owned. */
ARY_MUST_CHECK enum ary_status ary_server_start(const struct ary_server_options *options,
						struct ary_api *api, struct ary_address *bound_out,
						struct ary_server **out, struct ary_error *err);

/* New connections use CREDENTIALS (taken). The server must have been started with another one. */
void ary_server_set_credentials(struct ary_server *server, struct ary_tls_credentials *credentials);

/* Accepts no further connection; requests on open ones are still answered. */
void ary_server_quiesce(struct ary_server *server);

/* Waits until no body is arriving any more, and the requests with these bodies have their replies,
 * for at most TIMEOUT_MS. Gives up bodies that stand still. */
void ary_server_await_bodies(struct ary_server *server, uint64_t timeout_ms);

/* Cuts off the streams of clients who may not read what they did, after ary_api_set_tokens. */
void ary_server_check_grants(struct ary_server *server);

/* Ends the streams of changes, and waits until every request that has arrived completely is
 * answered, for at most TIMEOUT_MS. OK or BUSY. */
ARY_MUST_CHECK enum ary_status ary_server_drain(struct ary_server *server, uint64_t timeout_ms);

/* Takes SERVER (NULL is fine): closes every connection and ends the loops. Waits until no request
 * waits for its reply any more, so each of them must still get one. */
void ary_server_stop(struct ary_server *server);

#endif
