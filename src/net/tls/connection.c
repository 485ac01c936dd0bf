/* SPDX-License-Identifier: MIT */
/* One terminated TLS connection: relays bytes between the client's encrypted socket and the
 * server's plain socket. Nothing here blocks.
 *
 * Backpressure: each side is read only when the other side has taken everything. Besides the
 * kernel's buffers, at most one TLS record from the client and one burst to the client are
 * buffered. */
#include <ctype.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/alloc.h"
#include "base/memory/clients.h"
#include "env/env.h"
#include "net/buffers.h"
#include "net/socket.h"
#include "net/tls/terminator.h"
#include "net/tls/tls_private.h"

enum {
	/* The largest TLS record. */
	RECORD_BYTES_MAX = 16 * 1024,
	/* After a TLS record of at least this size, read again at once: the next record has
	 * probably arrived too. */
	LONG_RECORD_BYTES = 4 * 1024,
	/* After this many records, other connections get their turn. */
	RECORDS_MAX = 8,
	/* A reply is relayed to the client in bursts of this size. One system call reads a burst
	 * from the server, and one sends it. */
	BURST_BYTES = 4 * RECORD_BYTES_MAX,
	/* After this many bytes of a reply, other connections get their turn. */
	TURN_BYTES = ARY_BUFFERS_WIDE_BYTES,
	/* Upper bound of the TLS overhead of a burst, if its records have the usual size. */
	BURST_OVERHEAD_BYTES = 256,
	/* What a socket pair holds by default (net.core.wmem_default). */
	PAIR_BYTES = 208 * 1024,
};

struct ary_tls_connection *ary_tls_connection_create(int fd, uint64_t key_bytes_max)
{
	struct ary_tls_connection *connection = ary_try_alloc_zeroed(sizeof(*connection));

	if (connection == NULL) {
		ary_net_close(fd);
		return NULL;
	}
	connection->key_bytes_max = key_bytes_max;
	connection->client = (struct ary_tls_side){.connection = connection, .fd = fd};
	connection->server = (struct ary_tls_side){.connection = connection, .fd = -1};
	ary_meter_open(&connection->meter, fd, true);
	ary_client_address_get(fd, (struct ary_bytes){NULL, 0}, connection->address);
	return connection;
}

/* Closes the socket of SIDE. The kernel then also removes it from the poller's epoll set. */
static void close_side(struct ary_tls_side *side)
{
	ary_net_close(side->fd);
	side->fd = -1;
	side->is_watched = false;
}

static void drop_packet(struct ary_tls_connection *connection)
{
	gnutls_packet_deinit(connection->packet);
	connection->packet = NULL;
	connection->packet_offset = 0;
}

void ary_tls_connection_end_session(struct ary_tls_connection *connection)
{
	if (connection->packet != NULL)
		drop_packet(connection);
	if (connection->session != NULL)
		gnutls_deinit(connection->session);
	ary_tls_credentials_unref(connection->credentials);
	connection->session = NULL;
	connection->credentials = NULL;
	ary_buf_release(&connection->unsent);
}

/* While one side takes no bytes, the socket pair fills up too. */
void ary_tls_connection_charge(struct ary_tls_connection *connection)
{
	uint64_t bytes = connection->session != NULL ? ARY_TLS_SESSION_BYTES
						     : ARY_TLS_CLOSING_BYTES;

	if (connection->unsent.size > 0)
		bytes += connection->unsent.capacity + ary_buffers_fit(PAIR_BYTES);
	if (connection->packet != NULL)
		bytes += RECORD_BYTES_MAX + ary_buffers_fit(PAIR_BYTES);
	ary_clients_charge(&connection->charged_bytes, bytes);
}

void ary_tls_connection_destroy(struct ary_tls_connection *connection)
{
	/* The reply is cut off anyway, so the kernel need not keep its part for a stalled
	 * client. */
	if (connection->unsent.size > 0)
		ary_net_reset_on_close(connection->client.fd);
	ary_tls_connection_end_session(connection);
	ary_meter_close(&connection->meter);
	ary_clients_charge(&connection->charged_bytes, 0);
	close_side(&connection->client);
	close_side(&connection->server);
	free(connection);
}

/* ---- The handshake ---- */

/* Lingering close: half-closes, and leaves the close to the client. If the server closed first
 * while the client still sends, the reset could cost the client the last bytes of the reply. */
static enum ary_tls_state shut_client(struct ary_tls_connection *connection)
{
	ary_net_shutdown_write(connection->client.fd);
	connection->is_write_shut = true;
	return ARY_TLS_CLOSING;
}

/* GnuTLS's pull function, which hides EOF. Many clients half-close without a TLS close_notify.
 * GnuTLS would take that for a truncation attack, and refuse to send the reply. HTTP frames its
 * requests itself, so a truncated request cannot pass as complete. */
static ssize_t pull(gnutls_transport_ptr_t context, void *out, size_t size)
{
	struct ary_tls_connection *connection = context;
	ssize_t got = recv(connection->client.fd, out, size, 0);

	if (got != 0)
		return got;
	connection->has_client_ended = true;
	errno = EAGAIN;
	return -1;
}

static bool has_unsent(const struct ary_tls_connection *connection)
{
	return connection->unsent.size > 0;
}

static bool send_to_client(struct ary_tls_connection *connection, struct ary_bytes bytes,
			   size_t *sent_out)
{
	if (!ary_sender_send(&connection->sender, connection->client.fd, bytes,
			     ary_monotonic_ms(ary_env_posix()), sent_out))
		return false;
	ary_meter_note_sent(&connection->meter, *sent_out);
	return true;
}

/* GnuTLS's push function: sends DATA to the client, and keeps in `unsent` the bytes that the socket
 * does not take. GnuTLS could buffer these bytes itself, but it loses count of them if the client
 * asks for a key update meanwhile. */
static ssize_t push(gnutls_transport_ptr_t context, const void *data, size_t size)
{
	struct ary_tls_connection *connection = context;
	size_t sent = 0;

	if (!has_unsent(connection) && !connection->is_corked &&
	    !send_to_client(connection, (struct ary_bytes){data, size}, &sent)) {
		errno = EPIPE;
		return -1;
	}
	if (sent == size ||
	    ary_buf_append(&connection->unsent,
			   (struct ary_bytes){(const uint8_t *)data + sent, size - sent}))
		return (ssize_t)size;
	errno = ENOMEM;
	return -1;
}

/* Sends as much of `unsent` as the socket takes. False: the connection is broken. */
static bool flush(struct ary_tls_connection *connection)
{
	struct ary_buf *unsent = &connection->unsent;
	size_t sent = 0;

	if (!has_unsent(connection))
		return true;
	if (!send_to_client(connection,
			    ary_bytes_skip(ary_buf_view(unsent), connection->unsent_from), &sent))
		return false;
	connection->unsent_from += sent;
	if (connection->unsent_from < unsent->size)
		return true;
	ary_buf_release(unsent);
	connection->unsent_from = 0;
	return true;
}

static bool begin_session(struct ary_tls_connection *connection,
			  struct ary_tls_credentials *credentials)
{
	if (ary_tls_credentials_new_session(credentials, &connection->session) != 0)
		return false;
	connection->credentials = ary_tls_credentials_ref(credentials);
	gnutls_transport_set_ptr(connection->session, connection);
	gnutls_transport_set_pull_function(connection->session, pull);
	gnutls_transport_set_push_function(connection->session, push);
	return true;
}

/* Peeks at the first byte to tell plain HTTP from TLS: every HTTP method begins with a capital
 * letter, and no TLS record does. */
static enum ary_tls_state begin(struct ary_tls_connection *connection,
				struct ary_tls_credentials *credentials,
				struct ary_bytes plain_reply)
{
	int fd = connection->client.fd;
	unsigned char first;
	ssize_t got = recv(fd, &first, 1, MSG_PEEK);
	size_t sent;

	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return ARY_TLS_HANDSHAKE;
	if (got <= 0)
		return ARY_TLS_GONE;
	if (isupper(first))
		return ary_net_send_some(fd, plain_reply.data, plain_reply.size, &sent)
			       ? shut_client(connection)
			       : ARY_TLS_GONE;
	/* A client that gave up in the backlog cannot finish the handshake, which is expensive. */
	if (ary_net_has_peer_closed(fd))
		return ARY_TLS_GONE;
	return begin_session(connection, credentials) ? ARY_TLS_HANDSHAKE : ARY_TLS_GONE;
}

/* Acknowledges the client's last handshake message at once. Otherwise the delayed ACK would take 40
 * ms, and some clients hold their request back for as long (Nagle's algorithm). */
static void ack_now(int fd)
{
	const int on = 1;

	(void)setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &on, sizeof(on));
}

enum ary_tls_state ary_tls_connection_handshake(struct ary_tls_connection *connection,
						struct ary_tls_credentials *credentials,
						struct ary_bytes plain_reply)
{
	int code;

	if (connection->session == NULL) {
		enum ary_tls_state state = begin(connection, credentials, plain_reply);

		if (connection->session == NULL)
			return state;
	}
	if (!flush(connection))
		return ARY_TLS_GONE;
	do
		code = gnutls_handshake(connection->session);
	while (code < 0 && code != GNUTLS_E_AGAIN && !gnutls_error_is_fatal(code));
	if (code == GNUTLS_E_AGAIN)
		return connection->has_client_ended ? ARY_TLS_GONE : ARY_TLS_HANDSHAKE;
	if (code == 0) {
		ack_now(connection->client.fd);
		return ARY_TLS_READY;
	}
	connection->refusal = code;
	/* Sends a TLS alert, so that the client can show its user the reason. */
	(void)gnutls_alert_send_appropriate(connection->session, code);
	return shut_client(connection);
}

void ary_tls_connection_reason(const struct ary_tls_connection *connection,
			       char out[ARY_TLS_REASON_BYTES])
{
	gnutls_datum_t text = {NULL, 0};
	struct ary_bytes words;

	if (connection->session == NULL) {
		snprintf(out, ARY_TLS_REASON_BYTES, "it speaks HTTP without TLS");
	} else if (connection->refusal == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR &&
		   gnutls_certificate_verification_status_print(
			   gnutls_session_get_verify_cert_status(connection->session),
			   GNUTLS_CRT_X509, &text, 0) == 0) {
		words = ary_bytes_trim(ary_bytes_of((const char *)text.data));
		snprintf(out, ARY_TLS_REASON_BYTES, "%.*s", (int)words.size,
			 (const char *)words.data);
	} else if (connection->refusal == GNUTLS_E_FATAL_ALERT_RECEIVED) {
		snprintf(out, ARY_TLS_REASON_BYTES, "the client sent an alert: %s",
			 gnutls_alert_get_name(gnutls_alert_get(connection->session)));
	} else {
		snprintf(out, ARY_TLS_REASON_BYTES, "%s", gnutls_strerror(connection->refusal));
	}
	gnutls_free(text.data);
}

/* ---- From the client to the server ---- */

/* Receives the next TLS record from the client. Returns false if there is none yet, if the client
 * has closed, or after an error. An error also sets *IS_BROKEN. */
static bool receive(struct ary_tls_connection *connection, bool *is_broken)
{
	ssize_t got;

	do
		got = gnutls_record_recv_packet(connection->session, &connection->packet);
	while (got == GNUTLS_E_INTERRUPTED || got == GNUTLS_E_WARNING_ALERT_RECEIVED);
	if (got > 0)
		return true;
	connection->packet = NULL;
	if (got == 0)
		connection->has_client_ended = true;
	else if (got != GNUTLS_E_AGAIN)
		*is_broken = true;
	return false;
}

/* Sends the rest of the decrypted record to the server. Returns the record's size, or 0 if the
 * server cannot take all of it now. Drops the record if the server has stopped reading for good. */
static size_t send_to_server(struct ary_tls_connection *connection)
{
	gnutls_datum_t record;
	size_t sent;

	gnutls_packet_get(connection->packet, &record, NULL);
	if (ary_net_send_some(connection->server.fd, record.data + connection->packet_offset,
			      record.size - connection->packet_offset, &sent)) {
		connection->packet_offset += sent;
		connection->relayed_bytes += sent;
		if (connection->packet_offset < record.size)
			return 0;
	}
	drop_packet(connection);
	return record.size;
}

/* Decrypts the client's records, and sends them to the server. False: the connection is broken. */
static bool relay_from_client(struct ary_tls_connection *connection)
{
	bool is_broken = false;

	for (int i = 0; i < RECORDS_MAX || gnutls_record_check_pending(connection->session); i++) {
		if (connection->packet == NULL && !receive(connection, &is_broken))
			break;
		size_t size = send_to_server(connection);
		if (size == 0 ||
		    (size < LONG_RECORD_BYTES && !gnutls_record_check_pending(connection->session)))
			break;
	}
	if (connection->has_client_ended)
		ary_net_shutdown_write(connection->server.fd);
	return !is_broken;
}

/* ---- From the server to the client ---- */

/* Updates the session key once it has encrypted `key_bytes_max`. Only TLS 1.3 has key updates. */
static bool renew_key(struct ary_tls_connection *connection)
{
	if (connection->key_bytes < connection->key_bytes_max ||
	    gnutls_protocol_get_version(connection->session) != GNUTLS_TLS1_3)
		return true;
	connection->key_bytes = 0;
	return gnutls_session_key_update(connection->session, 0) == 0;
}

/* Encrypts and sends BYTES. The client may have asked for short records, so only GnuTLS knows how
 * many bytes fit into a record. False: the connection is broken. */
static bool send_records(struct ary_tls_connection *connection, struct ary_bytes bytes)
{
	while (bytes.size > 0) {
		ssize_t sent = renew_key(connection) ? gnutls_record_send(connection->session,
									  bytes.data, bytes.size)
						     : GNUTLS_E_PUSH_ERROR;

		if (sent <= 0)
			return false;
		connection->key_bytes += (uint64_t)sent;
		bytes = ary_bytes_skip(bytes, (size_t)sent);
	}
	return true;
}

/* Encrypts and sends BYTES. If they need several TLS records, collects these and sends them
 * together, because a system call costs more than a copy. Returns false if the connection is
 * broken. */
static bool send_burst(struct ary_tls_connection *connection, struct ary_bytes bytes)
{
	connection->is_corked =
		bytes.size > RECORD_BYTES_MAX &&
		ary_buf_reserve(&connection->unsent, bytes.size + BURST_OVERHEAD_BYTES);
	bool is_sent = send_records(connection, bytes) &&
		       (!connection->is_corked || flush(connection));

	connection->is_corked = false;
	return is_sent;
}

/* Reads the server's bytes, and sends them to the client encrypted. False: the connection is
 * broken. */
static bool relay_from_server(struct ary_tls_connection *connection)
{
	uint8_t burst[BURST_BYTES];
	size_t size = ary_buffers_fit(sizeof(burst));

	for (size_t done = 0; done < TURN_BYTES && !has_unsent(connection); done += size) {
		ssize_t got = recv(connection->server.fd, burst, size, 0);

		if (got < 0 && (errno == EAGAIN || errno == EINTR))
			break;
		/* Treat an error as EOF: recv fails if the HTTP server has closed its socket
		 * without reading all data. Earlier calls of recv have then returned everything
		 * that the server sent. */
		if (got <= 0) {
			connection->has_server_ended = true;
			break;
		}
		connection->relayed_bytes += (uint64_t)got;
		if (!send_burst(connection, (struct ary_bytes){burst, (size_t)got}))
			return false;
		if ((size_t)got < size)
			break;
	}
	return true;
}

/* Sends close_notify and half-closes the client's socket. False: bytes are still unsent; call
 * again. */
static bool send_close_notify(struct ary_tls_connection *connection)
{
	if (!connection->has_close_notify)
		(void)gnutls_bye(connection->session, GNUTLS_SHUT_WR);
	connection->has_close_notify = true;
	if (has_unsent(connection))
		return false;
	(void)shut_client(connection);
	return true;
}

/* ---- Relaying in both directions, and closing ---- */

/* Discards the client's bytes without decrypting them, until the client closes. */
static enum ary_tls_state wait_for_close(struct ary_tls_connection *connection)
{
	unsigned char bytes[RECORD_BYTES_MAX];
	ssize_t got = recv(connection->client.fd, bytes, sizeof(bytes), 0);

	return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR)) ? ARY_TLS_CLOSING
									   : ARY_TLS_GONE;
}

/* Relays bytes between client and server, in each direction that EVENT may have unblocked.
 * IS_CLIENT says whether EVENT is for the client's socket. Returns false if the connection is
 * broken. */
static bool relay(struct ary_tls_connection *connection, bool is_client,
		  const struct ary_poller_event *event)
{
	/* If a decrypted record (`packet`) is waiting for the server, any event on the server's
	 * socket is a reason to try sending it again. A hang-up of the server counts as readable,
	 * because its last bytes may still be unread. */
	bool has_client_sent = is_client ? event->is_readable : connection->packet != NULL;
	bool has_server_sent = is_client ? event->is_writable
					 : event->is_readable || event->is_gone;

	if (has_client_sent && !relay_from_client(connection))
		return false;
	if (!has_server_sent)
		return true;
	if (!flush(connection))
		return false;
	return has_unsent(connection) || connection->has_server_ended ||
	       relay_from_server(connection);
}

enum ary_tls_state ary_tls_connection_relay(struct ary_tls_connection *connection,
					    const struct ary_poller_event *event)
{
	bool is_client = event->context == &connection->client;

	if (connection->state == ARY_TLS_CLOSING)
		return wait_for_close(connection);
	if ((is_client && event->is_gone) || !relay(connection, is_client, event))
		return ARY_TLS_GONE;
	if (!is_client && event->is_gone && connection->has_server_ended)
		close_side(&connection->server);
	if (has_unsent(connection))
		return ARY_TLS_BLOCKED;
	if (connection->has_server_ended && !connection->is_write_shut &&
	    !send_close_notify(connection))
		return ARY_TLS_BLOCKED;
	return connection->server.fd < 0 ? ARY_TLS_CLOSING : ARY_TLS_OPEN;
}

unsigned ary_tls_connection_client_wants(const struct ary_tls_connection *connection)
{
	unsigned wants = has_unsent(connection) ? ARY_WANT_WRITE : 0;

	switch (connection->state) {
	case ARY_TLS_HANDSHAKE:
		return wants | ARY_WANT_READ;
	case ARY_TLS_CLOSING:
		return ARY_WANT_READ;
	case ARY_TLS_BLOCKED:
	case ARY_TLS_OPEN:
		break;
	default:
		return 0;
	}
	if (connection->server.fd >= 0 && connection->packet == NULL &&
	    !connection->has_client_ended)
		wants |= ARY_WANT_READ;
	return wants;
}

unsigned ary_tls_connection_server_wants(const struct ary_tls_connection *connection)
{
	unsigned wants = connection->packet != NULL ? ARY_WANT_WRITE : 0;

	if (!has_unsent(connection) && !connection->has_server_ended)
		wants |= ARY_WANT_READ;
	return wants;
}
