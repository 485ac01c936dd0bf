/* SPDX-License-Identifier: MIT */
/* One connection of a client, and its two sockets. Nothing here waits.
 *
 * Each side is read only when the other one has taken everything, so a slow reader makes the writer
 * slow. In between are the system's buffers, one record from the client, and one burst to it. */
#include <ctype.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/alloc.h"
#include "net/socket.h"
#include "net/tls_private.h"

enum {
	/* The longest record of TLS. */
	RECORD_BYTES_MAX = 16 * 1024,
	/* After a record as long as this, the next one is probably there, too. */
	LONG_RECORD_BYTES = 4 * 1024,
	/* After so many records, others have their turn. */
	RECORDS_MAX = 8,
	/* A burst: so much of a reply is read with one system call, and sent with one. */
	BURST_BYTES = 4 * RECORD_BYTES_MAX,
	/* After so many bursts, others have their turn. */
	BURSTS_MAX = 4,
	/* More than TLS adds to the bytes of a burst, if its records have the usual size. */
	BURST_OVERHEAD_BYTES = 256,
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
	ary_peer_address_get(fd, (struct ary_bytes){NULL, 0}, connection->address);
	return connection;
}

/* The thread no longer waits for a socket that is closed. */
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

void ary_tls_connection_destroy(struct ary_tls_connection *connection)
{
	if (connection->packet != NULL)
		drop_packet(connection);
	if (connection->session != NULL)
		gnutls_deinit(connection->session);
	ary_tls_credentials_unref(connection->credentials);
	ary_buf_release(&connection->unsent);
	close_side(&connection->client);
	close_side(&connection->server);
	free(connection);
}

/* ---- The handshake ---- */

/* Ends the direction to the client, who then closes the connection. If the server closed it first,
 * what the client is still sending could cost it the last bytes of the reply. */
static enum ary_tls_state shut_client(struct ary_tls_connection *connection)
{
	ary_net_shutdown_write(connection->client.fd);
	connection->is_write_shut = true;
	return ARY_TLS_CLOSING;
}

/* Reads from the client for GnuTLS. Many clients end their side without saying so in TLS. GnuTLS
 * would take that for an attack, and refuse to send the reply. HTTP says itself where a request
 * ends, so nobody can pass off a part of one as the whole. */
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

/* Sends bytes to the client for GnuTLS, and keeps those for which there is no room. GnuTLS would
 * keep them, too, but it loses count of them if the client asks for a new key meanwhile. */
static ssize_t push(gnutls_transport_ptr_t context, const void *data, size_t size)
{
	struct ary_tls_connection *connection = context;
	size_t sent = 0;

	if (!has_unsent(connection) && !connection->is_corked &&
	    !ary_net_send_some(connection->client.fd, data, size, &sent)) {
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

/* Sends what is kept, as far as there is room. False: the connection is broken. */
static bool flush(struct ary_tls_connection *connection)
{
	struct ary_buf *unsent = &connection->unsent;
	size_t sent = 0;

	if (!has_unsent(connection))
		return true;
	if (!ary_net_send_some(connection->client.fd, unsent->data + connection->unsent_from,
			       unsent->size - connection->unsent_from, &sent))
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

/* Every method of HTTP begins with a capital letter, and no record of TLS does. */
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
	return begin_session(connection, credentials) ? ARY_TLS_HANDSHAKE : ARY_TLS_GONE;
}

/* Lets the client know at once that its part of the handshake has come. Otherwise the system would
 * wait 40 ms for something to send with that, and the system of some clients keeps the request for
 * as long. */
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
	/* The client may show its user why. */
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
		snprintf(out, ARY_TLS_REASON_BYTES, "the client gives up: %s",
			 gnutls_alert_get_name(gnutls_alert_get(connection->session)));
	} else {
		snprintf(out, ARY_TLS_REASON_BYTES, "%s", gnutls_strerror(connection->refusal));
	}
	gnutls_free(text.data);
}

/* ---- From the client to the server ---- */

/* Gets the next record. False: there is none, or the client has ended; *IS_BROKEN: badly. */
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

/* Gives the server the rest of the record. Returns its size, or 0 if the server cannot take all of
 * it now. If the server takes nothing more, what the client sends is dropped. */
static size_t send_to_server(struct ary_tls_connection *connection)
{
	gnutls_datum_t record;
	size_t sent;

	gnutls_packet_get(connection->packet, &record, NULL);
	if (ary_net_send_some(connection->server.fd, record.data + connection->packet_offset,
			      record.size - connection->packet_offset, &sent)) {
		connection->packet_offset += sent;
		if (connection->packet_offset < record.size)
			return 0;
	}
	drop_packet(connection);
	return record.size;
}

/* False: the connection is broken. */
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

/* Changes the key if it has encrypted enough. Only TLS 1.3 can do that. */
static bool renew_key(struct ary_tls_connection *connection)
{
	if (connection->key_bytes < connection->key_bytes_max ||
	    gnutls_protocol_get_version(connection->session) != GNUTLS_TLS1_3)
		return true;
	connection->key_bytes = 0;
	return gnutls_session_key_update(connection->session, 0) == 0;
}

/* Encrypts BYTES. The client may have asked for short records, so only GnuTLS knows how many bytes
 * one takes. False: the connection is broken. */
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

/* Sends BYTES. Several records are collected first, because a system call costs more than a copy.
 * False: the connection is broken. */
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

/* False: the connection is broken. */
static bool relay_from_server(struct ary_tls_connection *connection)
{
	uint8_t burst[BURST_BYTES];

	for (int i = 0; i < BURSTS_MAX && !has_unsent(connection); i++) {
		ssize_t got = recv(connection->server.fd, burst, sizeof(burst), 0);

		if (got < 0 && (errno == EAGAIN || errno == EINTR))
			break;
		/* The server may have closed its end without reading everything, which is an
		 * error here. All that it sent has been received before. */
		if (got <= 0) {
			connection->has_server_ended = true;
			break;
		}
		if (!send_burst(connection, (struct ary_bytes){burst, (size_t)got}))
			return false;
		if ((size_t)got < sizeof(burst))
			break;
	}
	return true;
}

/* Tells the client that the server has ended. False: it cannot be told now. */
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

/* ---- Both ---- */

/* What the client sends after the end is dropped as it is. */
static enum ary_tls_state wait_for_close(struct ary_tls_connection *connection)
{
	unsigned char bytes[RECORD_BYTES_MAX];
	ssize_t got = recv(connection->client.fd, bytes, sizeof(bytes), 0);

	return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR)) ? ARY_TLS_CLOSING
									   : ARY_TLS_GONE;
}

/* False: the connection is broken. */
static bool relay(struct ary_tls_connection *connection, bool is_client,
		  const struct ary_poller_event *event)
{
	/* The server may report its end together with its last bytes, or with room for more. */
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
