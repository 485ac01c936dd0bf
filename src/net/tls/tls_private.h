/* SPDX-License-Identifier: MIT */
/* Internals of the TLS terminator. Other code uses net/tls/terminator.h. */
#ifndef ARY_NET_TLS_TLS_PRIVATE_H
#define ARY_NET_TLS_TLS_PRIVATE_H

#include <gnutls/gnutls.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/queue.h>

#include "base/attr.h"
#include "base/bytes.h"
#include "net/client_address.h"
#include "net/meter.h"
#include "net/poller.h"
#include "net/sender.h"
#include "net/tls/credentials.h"

/* Wraps BYTES for GnuTLS. GnuTLS only reads them, but its pointer type is not const. */
static inline gnutls_datum_t ary_tls_datum_of(struct ary_bytes bytes)
{
	gnutls_datum_t datum = {.size = (unsigned)bytes.size};

	memcpy(&datum.data, &bytes.data, sizeof(datum.data));
	return datum;
}

/* Makes a session for a client. Returns 0 and *OUT (owned), or an error of GnuTLS. CREDENTIALS must
 * live as long as the session. */
ARY_MUST_CHECK int ary_tls_credentials_new_session(struct ary_tls_credentials *credentials,
						   gnutls_session_t *out);

/* The state of a connection. "The server" is the HTTP server behind the terminator. */
enum ary_tls_state {
	ARY_TLS_HANDSHAKE, /* the handshake is not complete */
	ARY_TLS_READY,	   /* the handshake is complete, but the server has no free slot yet */
	ARY_TLS_OPEN,	   /* relays between the client and the server */
	ARY_TLS_BLOCKED,   /* as OPEN, but the client's socket is full */
	ARY_TLS_CLOSING,   /* half-closed; waits for the client to close */
	ARY_TLS_GONE,	   /* the connection has ended, and can be freed */
	ARY_TLS_STATES,
};

/* One of the two sockets of a TLS connection: the encrypted one to the client, or the plain one to
 * the HTTP server. */
struct ary_tls_side {
	struct ary_tls_connection *connection;
	int fd;		 /* -1: there is none */
	unsigned wants;	 /* the events that the poller waits for on `fd` */
	bool is_watched; /* the socket is in the poller */
};

struct ary_tls_connection {
	TAILQ_ENTRY(ary_tls_connection) link; /* in its worker's list for `state` */
	enum ary_tls_state state;
	uint64_t serial;	    /* how many clients were accepted before this one */
	uint64_t relayed_bytes;	    /* in both directions */
	uint64_t deadline_ms;	    /* when `state` times out, if that state has a timeout */
	struct ary_tls_side client; /* the encrypted socket */
	struct ary_sender sender;   /* of `client` */
	struct ary_meter meter;	    /* of `client` */
	uint32_t charged_bytes;	    /* see base/memory/clients.h */
	/* the client's address; saved here, because the socket forgets it after a disconnect */
	char address[ARY_CLIENT_ADDRESS_BYTES];
	/* the unencrypted socket to our HTTP server; closed when that server has closed its end */
	struct ary_tls_side server;
	/* `credentials` and `session` are owned. Both are NULL until the client's first byte
	 * arrives, and in the state CLOSING. */
	struct ary_tls_credentials *credentials;
	gnutls_session_t session;
	gnutls_packet_t packet; /* decrypted record for the server; NULL: none is pending */
	size_t packet_offset;	/* bytes of `packet` that the server has taken */
	struct ary_buf unsent;	/* encrypted bytes that the client's socket has not taken yet */
	size_t unsent_from;	/* offset of the first byte in `unsent` that is not sent */
	uint64_t key_bytes;	/* bytes sent with the current session key */
	/* the session key is replaced (TLS KeyUpdate) after this many bytes */
	uint64_t key_bytes_max;
	bool is_corked;	       /* records are collected in `unsent`, to be sent together */
	bool has_client_ended; /* the client sends nothing more */
	bool has_server_ended; /* the server sends nothing more */
	bool has_close_notify; /* close_notify was sent or is in `unsent` */
	bool is_write_shut;    /* our sending side of the client's socket is shut down */
	int refusal;	       /* GnuTLS error of the failed handshake; 0: none */
};

/* Creates a connection for the client's socket FD, and takes ownership of FD. The TLS keys are
 * updated each time KEY_BYTES_MAX bytes have been sent. The caller owns the result. If out of
 * memory, closes FD and returns NULL. */
ARY_MUST_CHECK struct ary_tls_connection *ary_tls_connection_create(int fd, uint64_t key_bytes_max);

/* Frees the TLS session and the buffers of CONNECTION, which has nothing more to relay. */
void ary_tls_connection_end_session(struct ary_tls_connection *connection);

/* Charges the memory that CONNECTION holds now. */
void ary_tls_connection_charge(struct ary_tls_connection *connection);

/* Takes CONNECTION, and closes its sockets. */
void ary_tls_connection_destroy(struct ary_tls_connection *connection);

/* Advances the TLS handshake. A client that speaks HTTP without TLS gets PLAIN_REPLY. Returns the
 * next state. */
ARY_MUST_CHECK enum ary_tls_state ary_tls_connection_handshake(
	struct ary_tls_connection *connection, struct ary_tls_credentials *credentials,
	struct ary_bytes plain_reply);

enum { ARY_TLS_REASON_BYTES = 256 };

/* Writes to OUT why ary_tls_connection_handshake has ended CONNECTION. */
void ary_tls_connection_reason(const struct ary_tls_connection *connection,
			       char out[ARY_TLS_REASON_BYTES]);

/* Relays as many bytes as possible after EVENT. The `context` of EVENT is one of the two sockets of
 * CONNECTION (a struct ary_tls_side). Returns the connection's next state. */
ARY_MUST_CHECK enum ary_tls_state ary_tls_connection_relay(struct ary_tls_connection *connection,
							   const struct ary_poller_event *event);

/* The event masks of CONNECTION's two sockets, for ary_poller_want. */
unsigned ary_tls_connection_client_wants(const struct ary_tls_connection *connection);
unsigned ary_tls_connection_server_wants(const struct ary_tls_connection *connection);

#endif
