/* SPDX-License-Identifier: MIT */
/* TLS termination in front of a server that knows only plain sockets.
 *
 * Several threads share the clients, the limits and the credentials, and so the session tickets. A
 * client stays with the thread that has accepted it. After the handshake, the server gets one end
 * of a socketpair, and the thread relays bytes between the pair and the client. It reads from one
 * side only if the other side has taken everything, so it buffers little. Handshakes cost the
 * server no resources. If too many clients stall in a handshake, the oldest one is dropped. With
 * libmicrohttpd's own TLS, each such client would cause a busy loop.
 *
 * While memory is short, fewer handshakes run at once. Further clients wait in the listen backlog
 * until a handshake ends, or has stalled for three seconds.
 *
 * Each thread alternates between handshakes and open connections, so a burst of new clients does
 * not stall requests.
 *
 * Threads: the start and the steps of a stop belong to one thread. */
#ifndef ARY_NET_TLS_TERMINATOR_H
#define ARY_NET_TLS_TERMINATOR_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "net/tls/credentials.h"

/* What a connection is charged (base/memory/clients.h): with its session and its socket pair, or
 * after the end of its session. */
enum { ARY_TLS_SESSION_BYTES = 17 * 1024, ARY_TLS_CLOSING_BYTES = 2 * 1024 };

struct ary_tls_terminator;

struct ary_tls_terminator_options {
	int listen_fd;				 /* borrowed while clients are accepted */
	struct ary_tls_credentials *credentials; /* borrowed until start returns */
	/* Hands FD, a non-blocking socket, to the server. Returns false if the server has no room
	 * now; the caller then still owns FD. Called on one TLS thread at a time, until
	 * ary_tls_terminator_quiesce. */
	bool (*take)(void *context, int fd);
	/* Reports why the client with the numeric address CLIENT (empty: unknown) was refused. May
	 * be NULL. Called on any TLS thread. */
	void (*refused)(const char *client, const char *reason);
	/* Returns how many connections fit into memory now, without handshakes. May be NULL. Called
	 * on one TLS thread at a time, until ary_tls_terminator_quiesce. */
	uint64_t (*sessions_max)(void *context);
	void *context;
	/* Gets the wait in the listen backlog (ary_net_backlog_ms). May be NULL. Borrowed until
	 * ary_tls_terminator_quiesce. */
	_Atomic uint64_t *backlog_ms;
	struct ary_bytes plain_reply;  /* sent to clients that speak HTTP without TLS; borrowed */
	unsigned threads;	       /* at least 1 */
	unsigned handshakes_max;       /* most handshakes in progress at once */
	unsigned connections_max;      /* most connections, not counting handshakes */
	uint64_t handshake_timeout_ms; /* from accept to the end of the handshake */
	uint64_t reply_timeout_ms; /* how long a client may go without reading any of its reply */
	/* How many bytes are sent to a client before a TLS key update. 0 selects 64 GiB, which is
	 * below the 128 GiB after which Java clients ask for an update themselves. */
	uint64_t key_bytes_max;
};

/* Starts the TLS terminator and its threads. The caller owns *OUT. Fails with BUSY or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_tls_terminator_start(
	const struct ary_tls_terminator_options *options, struct ary_tls_terminator **out,
	struct ary_error *err);

/* New handshakes use CREDENTIALS (taken). Threads: any. */
void ary_tls_terminator_set_credentials(struct ary_tls_terminator *tls,
					struct ary_tls_credentials *credentials);

/* Stops accepting clients. The handshakes in progress go on. */
void ary_tls_terminator_stop_accepting(struct ary_tls_terminator *tls);

/* A handshake counts until its connection was offered to the HTTP server. */
bool ary_tls_terminator_has_handshakes(const struct ary_tls_terminator *tls);

/* Stops accepting clients, and drops the connections that were not yet handed to the HTTP
 * server. */
void ary_tls_terminator_quiesce(struct ary_tls_terminator *tls);

/* Stops and frees TLS (NULL is fine). Call ary_tls_terminator_quiesce first, and let the HTTP
 * server close all its sockets. Waits at most TIMEOUT_MS for the clients to read the server's last
 * bytes. */
void ary_tls_terminator_stop(struct ary_tls_terminator *tls, uint64_t timeout_ms);

#endif
