/* SPDX-License-Identifier: MIT */
/* TLS termination in front of a server that knows only plain sockets.
 *
 * One thread accepts the clients. After the handshake, the server gets one end of a socketpair, and
 * the thread relays bytes between the pair and the client. It reads from one side only if the other
 * side has taken everything, so it buffers little. Handshakes cost the server no resources. If too
 * many clients stall in a handshake, the oldest one is dropped. With libmicrohttpd's own TLS, each
 * such client would cause a busy loop.
 * Threads: start, quiesce and stop belong to one thread. */
#ifndef ARY_NET_TLS_TERMINATOR_H
#define ARY_NET_TLS_TERMINATOR_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "net/tls_credentials.h"

struct ary_tls_terminator;

struct ary_tls_terminator_options {
	int listen_fd;				 /* borrowed until ary_tls_terminator_quiesce */
	struct ary_tls_credentials *credentials; /* borrowed until start returns */
	/* Gives the server a non-blocking socket. False: there is no room now, and FD stays the
	 * caller's. Called on the TLS thread, until ary_tls_terminator_quiesce. */
	bool (*take)(void *context, int fd);
	/* Reports why the client with the numeric address CLIENT (empty: unknown) was refused. May
	 * be NULL. Called on the TLS thread. */
	void (*refused)(const char *client, const char *reason);
	void *context;
	struct ary_bytes plain_reply;  /* sent to clients that speak HTTP without TLS; borrowed */
	unsigned handshakes_max;       /* most handshakes in progress at once */
	unsigned connections_max;      /* most connections, not counting handshakes */
	uint64_t handshake_timeout_ms; /* from accept to the end of the handshake */
	uint64_t reply_timeout_ms;     /* how long a client may stall before it reads more */
	/* Bytes sent to a client before a TLS key update; 0: 64 GiB. Java asks for an update after
	 * 128 GiB. */
	uint64_t key_bytes_max;
};

/* Starts the thread. Returns owned. BUSY, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_tls_terminator_start(
	const struct ary_tls_terminator_options *options, struct ary_tls_terminator **out,
	struct ary_error *err);

/* New handshakes use CREDENTIALS (taken). Threads: any. */
void ary_tls_terminator_set_credentials(struct ary_tls_terminator *tls,
					struct ary_tls_credentials *credentials);

/* Stops accepting clients, and drops the connections that the server has not taken yet. */
void ary_tls_terminator_quiesce(struct ary_tls_terminator *tls);

/* Takes TLS (NULL is fine), which must have been quiesced. The server must have closed all its
 * sockets. Waits until the clients have taken the server's last bytes, for at most TIMEOUT_MS. */
void ary_tls_terminator_stop(struct ary_tls_terminator *tls, uint64_t timeout_ms);

#endif
