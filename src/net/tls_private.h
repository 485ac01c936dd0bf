/* SPDX-License-Identifier: MIT */
/* What the files of the thread that ends TLS share. Others use net/tls_terminator.h. */
#ifndef ARY_NET_TLS_PRIVATE_H
#define ARY_NET_TLS_PRIVATE_H

#include <gnutls/gnutls.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/attr.h"
#include "base/bytes.h"
#include "net/peer_address.h"
#include "net/poller.h"
#include "net/tls_credentials.h"

/* Makes a session for a client. Returns 0 and *OUT (owned), or an error of GnuTLS. CREDENTIALS must
 * live as long as the session. */
ARY_MUST_CHECK int ary_tls_credentials_new_session(struct ary_tls_credentials *credentials,
						   gnutls_session_t *out);

/* What a connection is doing. */
enum ary_tls_state {
	ARY_TLS_HANDSHAKE, /* the handshake is not complete */
	ARY_TLS_READY,	   /* it is, but the server has no room for the connection yet */
	ARY_TLS_OPEN,	   /* the server has the other end */
	ARY_TLS_BLOCKED,   /* as OPEN, but the client must first take what it was sent */
	ARY_TLS_CLOSING,   /* the server has ended it, and the client is to close its side */
	ARY_TLS_GONE,	   /* nothing is left to do */
	ARY_TLS_STATES,
};

/* One of the two sockets of a connection. */
struct ary_tls_side {
	struct ary_tls_connection *connection;
	int fd;		 /* -1: there is none */
	unsigned wants;	 /* what the thread waits for */
	bool is_watched; /* the thread waits for events of it */
};

struct ary_tls_connection {
	TAILQ_ENTRY(ary_tls_connection) link; /* in the list of its state */
	enum ary_tls_state state;
	uint64_t deadline_ms;	    /* of `state`; 0: none */
	struct ary_tls_side client; /* encrypted */
	/* of the client; the system forgets it when it goes */
	char address[ARY_PEER_ADDRESS_BYTES];
	struct ary_tls_side server; /* plain; closed when the server has closed its own */
	/* owned, as `session`; NULL until a byte has come */
	struct ary_tls_credentials *credentials;
	gnutls_session_t session;
	gnutls_packet_t packet; /* from the client; NULL: the server has taken all */
	size_t packet_offset;	/* bytes of `packet` that the server has taken */
	struct ary_buf unsent;	/* for the client, from GnuTLS: it had no room */
	size_t unsent_from;	/* what comes before that in `unsent` is sent */
	uint64_t key_bytes;	/* sent with the present key */
	uint64_t key_bytes_max; /* then there is a new one */
	bool is_corked;		/* records go to `unsent`, although there may be room */
	bool has_client_ended;	/* the client sends nothing more */
	bool has_server_ended;	/* the server sends nothing more */
	bool has_close_notify;	/* the client is being told that the server has ended */
	bool is_write_shut;	/* the client knows it */
	int refusal;		/* GnuTLS's reason to refuse the client; 0: none */
};

/* A connection to the client at socket FD (taken), which gets a new key after each KEY_BYTES_MAX.
 * Returns owned. NULL: out of memory, and FD is closed. */
ARY_MUST_CHECK struct ary_tls_connection *ary_tls_connection_create(int fd, uint64_t key_bytes_max);

/* Takes CONNECTION, and closes its sockets. */
void ary_tls_connection_destroy(struct ary_tls_connection *connection);

/* Goes on with the handshake. A client that speaks HTTP without TLS gets PLAIN_REPLY. Returns the
 * next state. */
ARY_MUST_CHECK enum ary_tls_state ary_tls_connection_handshake(
	struct ary_tls_connection *connection, struct ary_tls_credentials *credentials,
	struct ary_bytes plain_reply);

enum { ARY_TLS_REASON_BYTES = 256 };

/* Writes to OUT why ary_tls_connection_handshake has ended CONNECTION. */
void ary_tls_connection_reason(const struct ary_tls_connection *connection,
			       char out[ARY_TLS_REASON_BYTES]);

/* Passes on what it can after EVENT, whose context is an end of CONNECTION. Returns the next
 * state. */
ARY_MUST_CHECK enum ary_tls_state ary_tls_connection_relay(struct ary_tls_connection *connection,
							   const struct ary_poller_event *event);

/* What CONNECTION waits for at its ends, for ary_poller_want. */
unsigned ary_tls_connection_client_wants(const struct ary_tls_connection *connection);
unsigned ary_tls_connection_server_wants(const struct ary_tls_connection *connection);

#endif
