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
	connection->client = (struct ary_tls_end){.connection = connection, .fd = fd};
	connection->server = (struct ary_tls_end){.connection = connection, .fd = -1};
	ary_client_find(fd, (struct ary_bytes){NULL, 0}, connection->address);
	return connection;
}

/* The thread no longer waits for a socket that is closed. */
static void close_end(struct ary_tls_end *end)
{
	ary_net_close(end->fd);
	end->fd = -1;
	end->is_watched = false;
}

static void drop_packet(struct ary_tls_connection *connection)
{
	gnutls_packet_deinit(connection->packet);
	connection->packet = NULL;
	connection->taken = 0;
}

void ary_tls_connection_destroy(struct ary_tls_connection *connection)
{
	if (connection->packet != NULL)
		drop_packet(connection);
	if (connection->session != NULL)
		gnutls_deinit(connection->session);
	ary_tls_identity_unref(connection->identity);
	ary_buf_release(&connection->unsent);
	close_end(&connection->client);
	close_end(&connection->server);
	free(connection);
}

/* ---- The handshake ---- */

/* Ends the direction to the client, who then closes the connection. If the server closed it first,
 * what the client is still sending could cost it the last bytes of the reply. */
static enum ary_tls_state end_client(struct ary_tls_connection *connection)
{
	ary_net_end(connection->client.fd);
	connection->is_told = true;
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

static bool is_owed(const struct ary_tls_connection *connection)
{
	return connection->unsent.size > 0;
}

/* Sends bytes to the client for GnuTLS, and keeps those for which there is no room. GnuTLS would
 * keep them, too, but it loses count of them if the client asks for a new key meanwhile. */
static ssize_t push(gnutls_transport_ptr_t context, const void *data, size_t size)
{
	struct ary_tls_connection *connection = context;
	size_t sent = 0;

	if (!is_owed(connection) && !connection->is_corked &&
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

	if (!is_owed(connection))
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

static bool begin_session(struct ary_tls_connection *connection, struct ary_tls_identity *identity)
{
	if (ary_tls_identity_begin(identity, &connection->session) != 0)
		return false;
	connection->identity = ary_tls_identity_ref(identity);
	gnutls_transport_set_ptr(connection->session, connection);
	gnutls_transport_set_pull_function(connection->session, pull);
	gnutls_transport_set_push_function(connection->session, push);
	return true;
}

/* Every method of HTTP begins with a capital letter, and no record of TLS does. */
static enum ary_tls_state begin(struct ary_tls_connection *connection,
				struct ary_tls_identity *identity, struct ary_bytes plain_reply)
{
	int fd = connection->client.fd;
	unsigned char first;
	ssize_t got = recv(fd, &first, 1, MSG_PEEK);
	size_t sent;

	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return ARY_TLS_GREETING;
	if (got <= 0)
		return ARY_TLS_GONE;
	if (isupper(first))
		return ary_net_send_some(fd, plain_reply.data, plain_reply.size, &sent)
			       ? end_client(connection)
			       : ARY_TLS_GONE;
	return begin_session(connection, identity) ? ARY_TLS_GREETING : ARY_TLS_GONE;
}

/* Lets the client know at once that its part of the handshake has come. Otherwise the system would
 * wait 40 ms for something to send with that, and the system of some clients keeps the request for
 * as long. */
static void confirm(int fd)
{
	const int on = 1;

	(void)setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &on, sizeof(on));
}

enum ary_tls_state ary_tls_connection_greet(struct ary_tls_connection *connection,
					    struct ary_tls_identity *identity,
					    struct ary_bytes plain_reply)
{
	int code;

	if (connection->session == NULL) {
		enum ary_tls_state state = begin(connection, identity, plain_reply);

		if (connection->session == NULL)
			return state;
	}
	if (!flush(connection))
		return ARY_TLS_GONE;
	do
		code = gnutls_handshake(connection->session);
	while (code < 0 && code != GNUTLS_E_AGAIN && !gnutls_error_is_fatal(code));
	if (code == GNUTLS_E_AGAIN)
		return connection->has_client_ended ? ARY_TLS_GONE : ARY_TLS_GREETING;
	if (code == 0) {
		confirm(connection->client.fd);
		return ARY_TLS_READY;
	}
	connection->refusal = code;
	/* The client may show its user why. */
	(void)gnutls_alert_send_appropriate(connection->session, code);
	return end_client(connection);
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
static size_t hand_in(struct ary_tls_connection *connection)
{
	gnutls_datum_t record;
	size_t sent;

	gnutls_packet_get(connection->packet, &record, NULL);
	if (ary_net_send_some(connection->server.fd, record.data + connection->taken,
			      record.size - connection->taken, &sent)) {
		connection->taken += sent;
		if (connection->taken < record.size)
			return 0;
	}
	drop_packet(connection);
	return record.size;
}

/* False: the connection is broken. */
static bool take_from_client(struct ary_tls_connection *connection)
{
	bool is_broken = false;

	for (int i = 0; i < RECORDS_MAX || gnutls_record_check_pending(connection->session); i++) {
		if (connection->packet == NULL && !receive(connection, &is_broken))
			break;
		size_t size = hand_in(connection);
		if (size == 0 ||
		    (size < LONG_RECORD_BYTES && !gnutls_record_check_pending(connection->session)))
			break;
	}
	if (connection->has_client_ended)
		ary_net_end(connection->server.fd);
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
static bool take_from_server(struct ary_tls_connection *connection)
{
	uint8_t burst[BURST_BYTES];

	for (int i = 0; i < BURSTS_MAX && !is_owed(connection); i++) {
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
static bool tell_client(struct ary_tls_connection *connection)
{
	if (!connection->has_said_bye)
		(void)gnutls_bye(connection->session, GNUTLS_SHUT_WR);
	connection->has_said_bye = true;
	if (is_owed(connection))
		return false;
	(void)end_client(connection);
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
static bool pass(struct ary_tls_connection *connection, bool is_client,
		 const struct ary_socket_event *event)
{
	/* The server may report its end together with its last bytes, or with room for more. */
	bool has_client_sent = is_client ? event->has_bytes : connection->packet != NULL;
	bool has_server_sent = is_client ? event->has_room : event->has_bytes || event->is_gone;

	if (has_client_sent && !take_from_client(connection))
		return false;
	if (!has_server_sent)
		return true;
	if (!flush(connection))
		return false;
	return is_owed(connection) || connection->has_server_ended || take_from_server(connection);
}

enum ary_tls_state ary_tls_connection_pass(struct ary_tls_connection *connection,
					   const struct ary_socket_event *event)
{
	bool is_client = event->context == &connection->client;

	if (connection->state == ARY_TLS_CLOSING)
		return wait_for_close(connection);
	if ((is_client && event->is_gone) || !pass(connection, is_client, event))
		return ARY_TLS_GONE;
	if (!is_client && event->is_gone && connection->has_server_ended)
		close_end(&connection->server);
	if (is_owed(connection))
		return ARY_TLS_BLOCKED;
	if (connection->has_server_ended && !connection->is_told && !tell_client(connection))
		return ARY_TLS_BLOCKED;
	return connection->server.fd < 0 ? ARY_TLS_CLOSING : ARY_TLS_OPEN;
}

unsigned ary_tls_connection_client_wants(const struct ary_tls_connection *connection)
{
	unsigned wants = is_owed(connection) ? ARY_WANT_ROOM : 0;

	switch (connection->state) {
	case ARY_TLS_GREETING:
		return wants | ARY_WANT_BYTES;
	case ARY_TLS_CLOSING:
		return ARY_WANT_BYTES;
	case ARY_TLS_BLOCKED:
	case ARY_TLS_OPEN:
		break;
	default:
		return 0;
	}
	if (connection->server.fd >= 0 && connection->packet == NULL &&
	    !connection->has_client_ended)
		wants |= ARY_WANT_BYTES;
	return wants;
}

unsigned ary_tls_connection_server_wants(const struct ary_tls_connection *connection)
{
	unsigned wants = connection->packet != NULL ? ARY_WANT_ROOM : 0;

	if (!is_owed(connection) && !connection->has_server_ended)
		wants |= ARY_WANT_BYTES;
	return wants;
}
