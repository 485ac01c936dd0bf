/* SPDX-License-Identifier: MIT */
/* Ends TLS in front of a server that knows only plain sockets.
 *
 * A thread accepts the clients. After the handshake, the server gets a socket of its own for the
 * connection, and the thread passes bytes between the two sockets. It reads from one only if the
 * other one has taken everything, so it buffers little. Whatever clients do before and during the
 * handshake takes nothing from the server. If too many stop in the middle of it, the oldest one has
 * to go. With the TLS of the HTTP library, each such client would keep a processor busy.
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
	 * caller's. Called on the thread, until ary_tls_terminator_quiesce. */
	bool (*take)(void *context, int fd);
	/* Tells why the client with the numeric address CLIENT (empty: unknown) was refused; NULL:
	 * nobody wants to know. Called on the thread. */
	void (*refused)(const char *client, const char *reason);
	void *context;
	struct ary_bytes plain_reply;  /* to clients that speak HTTP without TLS; borrowed */
	unsigned handshakes_max;       /* at once */
	unsigned connections_max;      /* besides those in a handshake */
	uint64_t handshake_timeout_ms; /* from accept to the end of the handshake */
	uint64_t reply_timeout_ms;     /* for a client to take more of what it was sent */
	uint64_t key_bytes_max;	       /* to a client with one key; 0: 64 GiB. Java asks for a
					     * new one after 128 GiB */
};

/* Starts the thread. Returns owned. BUSY, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_tls_terminator_start(
	const struct ary_tls_terminator_options *options, struct ary_tls_terminator **out,
	struct ary_error *err);

/* New handshakes use CREDENTIALS (taken). Threads: any. */
void ary_tls_terminator_set_credentials(struct ary_tls_terminator *tls,
					struct ary_tls_credentials *credentials);

/* Accepts no more clients, and drops those that the server has not taken. */
void ary_tls_terminator_quiesce(struct ary_tls_terminator *tls);

/* Takes TLS (NULL is fine), which must have been quiesced. The server must have closed all its
 * sockets. Waits until the clients have taken what it sent, for at most TIMEOUT_MS. */
void ary_tls_terminator_stop(struct ary_tls_terminator *tls, uint64_t timeout_ms);

#endif
