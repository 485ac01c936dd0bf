/* SPDX-License-Identifier: MIT */
#include "net/psk_link.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>

#include "base/alloc.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/memory/memory.h"
#include "net/socket.h"

#ifdef ARY_HAS_CLUSTER
#include <gnutls/gnutls.h>
#endif

/* A node that takes no data for this long counts as gone. */
enum { SEND_TIMEOUT_MS = 5000 };

/* Idle seconds before the first TCP keep-alive probe, and between probes. TCP gives up only after
 * ARY_LINK_ACK_TIMEOUT_MS, so one lost probe does no harm. */
enum { KEEPALIVE_S = 1 };

/* The timeout after ary_link_allow_pauses: the other node may wait this long for its disk. */
enum { PAUSE_MS_MAX = 30000 };

/* A receive takes up to this many bytes from the socket, so that a small frame with its head costs
 * one system call. */
enum { READ_AHEAD_BYTES = 4096 };

/* The kernel grows a socket's buffers to several MiB, which count toward a container's memory. So
 * they are limited once the cap ARY_MEMORY_PEERS is below SMALL_CAP_BYTES. */
enum { SMALL_CAP_BYTES = 8 << 20, RECEIVE_BUFFER_BYTES = 192 * 1024 };

/* TCP_NOTSENT_LOWAT. Without it, a blocked send resumes only when a third of the socket's buffer is
 * free. On a slow link, that takes longer than SEND_TIMEOUT_MS. */
enum { UNSENT_BYTES = 64 * 1024 };

struct ary_link {
	int fd;
	_Atomic uint64_t received_bytes;
	bool has_small_buffers;
	bool has_timed_out;	 /* in the handshake */
	bool is_corked;		 /* sent bytes go to `backlog`, and not to the socket */
	struct ary_buf backlog;	 /* bytes for the socket, encrypted already */
	struct ary_bytes unread; /* in `read_ahead` */
	uint8_t read_ahead[READ_AHEAD_BYTES];
#ifdef ARY_HAS_CLUSTER
	gnutls_session_t session; /* NULL: not encrypted */
	gnutls_psk_client_credentials_t client;
	gnutls_psk_server_credentials_t server;
	struct ary_link_key key;
#endif
};

/* ---- Sockets ---- */

/* Sets the socket timeout OPTION of FD. A TIMEOUT_MS of 0 means none. */
static void set_timeout(int fd, int option, uint64_t timeout_ms)
{
	const struct timeval time = {.tv_sec = (time_t)(timeout_ms / 1000),
				     .tv_usec = (suseconds_t)(timeout_ms % 1000 * 1000)};

	(void)setsockopt(fd, SOL_SOCKET, option, &time, sizeof(time));
}

static void set_options(int fd)
{
	static const struct {
		int level;
		int option;
		int value;
	} rows[] = {
		{IPPROTO_TCP, TCP_NODELAY, 1},
		{IPPROTO_TCP, TCP_NOTSENT_LOWAT, UNSENT_BYTES},
		{IPPROTO_TCP, TCP_USER_TIMEOUT, ARY_LINK_ACK_TIMEOUT_MS},
		{SOL_SOCKET, SO_KEEPALIVE, 1},
		{IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_S},
		{IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_S},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		(void)setsockopt(fd, rows[i].level, rows[i].option, &rows[i].value,
				 sizeof(rows[i].value));
}

/* Limits the receive buffer of LINK if memory is short. The limit lasts as long as LINK. */
static void fit_buffers(struct ary_link *link)
{
	const int received = RECEIVE_BUFFER_BYTES;

	if (link->has_small_buffers || ary_memory_cap(ARY_MEMORY_PEERS) >= SMALL_CAP_BYTES)
		return;
	link->has_small_buffers = true;
	(void)setsockopt(link->fd, SOL_SOCKET, SO_RCVBUF, &received, sizeof(received));
}

/* Connects to the first address of INFO that answers. Returns the descriptor, or the negative
 * errno. */
static int connect_any(const struct addrinfo *info, uint64_t timeout_ms)
{
	int os_errno = EADDRNOTAVAIL;

	for (; info != NULL; info = info->ai_next) {
		int fd = socket(info->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

		if (fd < 0)
			return -errno;
		/* SO_SNDTIMEO limits connect(2), too. */
		set_timeout(fd, SO_SNDTIMEO, timeout_ms);
		if (connect(fd, info->ai_addr, info->ai_addrlen) == 0)
			return fd;
		os_errno = errno == EINPROGRESS ? ETIMEDOUT : errno;
		ary_net_close(fd);
	}
	return -os_errno;
}

static enum ary_status open_socket(const struct ary_address *address, uint64_t timeout_ms, int *out,
				   struct ary_error *err)
{
	const struct addrinfo hints = {.ai_family = AF_UNSPEC,
				       .ai_socktype = SOCK_STREAM,
				       .ai_flags = AI_NUMERICSERV};
	struct addrinfo *found;
	char port[sizeof("65535")];

	snprintf(port, sizeof(port), "%u", (unsigned)address->port);
	int result = getaddrinfo(address->host, port, &hints, &found);
	if (result != 0)
		return ary_fail(err, ARY_IO, "cannot find %s: %s", address->host,
				gai_strerror(result));
	int fd = connect_any(found, timeout_ms);
	freeaddrinfo(found);
	if (fd < 0)
		return ary_fail_errno(err, -fd, "cannot connect to %s:%s", address->host, port);
	*out = fd;
	return ARY_OK;
}

/* As send(2), for the link at CONTEXT. */
static ssize_t push(void *context, const void *data, size_t size)
{
	struct ary_link *link = context;

	if (!link->is_corked)
		return send(link->fd, data, size, MSG_NOSIGNAL);
	if (ary_buf_append(&link->backlog, (struct ary_bytes){data, size}))
		return (ssize_t)size;
	errno = ENOMEM;
	return -1;
}

/* Moves up to SIZE bytes from the struct ary_bytes at CONTEXT to DATA. Returns their number. */
static ssize_t pull_bytes(void *context, void *data, size_t size)
{
	struct ary_bytes *rest = context;

	size = size < rest->size ? size : rest->size;
	memcpy(data, rest->data, size);
	*rest = ary_bytes_skip(*rest, size);
	return (ssize_t)size;
}

/* As recv(2), for the link at CONTEXT. */
static ssize_t pull(void *context, void *data, size_t size)
{
	struct ary_link *link = context;

	if (link->unread.size == 0) {
		if (size >= sizeof(link->read_ahead))
			return recv(link->fd, data, size, 0);
		ssize_t got = recv(link->fd, link->read_ahead, sizeof(link->read_ahead), 0);
		if (got <= 0)
			return got;
		link->unread = (struct ary_bytes){link->read_ahead, (size_t)got};
	}
	return pull_bytes(&link->unread, data, size);
}

/* ---- Encryption ---- */

#ifdef ARY_HAS_CLUSTER

/* With a pre-shared key there are no certificates, and both sides prove that they have the key.
 * (EC)DHE gives forward secrecy: a stolen key does not decrypt recorded connections. GnuTLS would
 * choose ChaCha20, and most processors encrypt many times as fast with AES. */
static const char priority[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3:-KX-ALL:+ECDHE-PSK:+DHE-PSK:"
			       "-CIPHER-ALL:+AES-128-GCM:+CHACHA20-POLY1305";

static const char user[] = "aryavarth";

static int find_key(gnutls_session_t session, const char *name, gnutls_datum_t *key)
{
	const struct ary_link *link = gnutls_session_get_ptr(session);

	(void)name;
	key->data = gnutls_malloc(sizeof(link->key.bytes));
	if (key->data == NULL)
		return GNUTLS_E_MEMORY_ERROR;
	memcpy(key->data, link->key.bytes, sizeof(link->key.bytes));
	key->size = sizeof(link->key.bytes);
	return 0;
}

static int set_credentials(struct ary_link *link, bool is_client)
{
	const gnutls_datum_t key = {link->key.bytes, sizeof(link->key.bytes)};
	int code;

	if (!is_client) {
		code = gnutls_psk_allocate_server_credentials(&link->server);
		if (code != 0)
			return code;
		gnutls_psk_set_server_credentials_function(link->server, find_key);
		return gnutls_credentials_set(link->session, GNUTLS_CRD_PSK, link->server);
	}
	code = gnutls_psk_allocate_client_credentials(&link->client);
	if (code == 0)
		code = gnutls_psk_set_client_credentials(link->client, user, &key,
							 GNUTLS_PSK_KEY_RAW);
	return code == 0 ? gnutls_credentials_set(link->session, GNUTLS_CRD_PSK, link->client)
			 : code;
}

/* Prepares the TLS session of LINK, without a transport. Returns a code of GnuTLS. */
static int open_session(struct ary_link *link, const struct ary_link_key *key, bool is_client)
{
	unsigned role = is_client ? GNUTLS_CLIENT : GNUTLS_SERVER;
	int code = gnutls_init(&link->session, role | GNUTLS_NO_TICKETS | GNUTLS_NO_SIGNAL);

	link->key = *key;
	if (code == 0)
		code = gnutls_priority_set_direct(link->session, priority, NULL);
	if (code == 0)
		code = set_credentials(link, is_client);
	if (code == 0)
		gnutls_session_set_ptr(link->session, link);
	return code;
}

static enum ary_status begin_encryption(struct ary_link *link, const struct ary_link_key *key,
					bool is_client, uint64_t timeout_ms, struct ary_error *err)
{
	int code = open_session(link, key, is_client);

	if (code != 0)
		return ary_fail(err, ARY_NO_MEMORY, "cannot encrypt: %s", gnutls_strerror(code));
	gnutls_transport_set_int(link->session, link->fd);
	gnutls_handshake_set_timeout(link->session, (unsigned)timeout_ms);
	do
		code = gnutls_handshake(link->session);
	while (code < 0 && gnutls_error_is_fatal(code) == 0);
	if (code == 0) {
		gnutls_transport_set_ptr(link->session, link);
		gnutls_transport_set_push_function(link->session, push);
		gnutls_transport_set_pull_function(link->session, pull);
		return ARY_OK;
	}
	link->has_timed_out = code == GNUTLS_E_TIMEDOUT;
	/* Report a timeout or a closed connection as IO, not as a wrong key. To detect a close, ask
	 * the socket, because GnuTLS has many different error codes for a truncated message. */
	if (code == GNUTLS_E_TIMEDOUT || ary_link_is_closed(link))
		return ary_fail(err, ARY_IO, "the connection broke off before it was encrypted: %s",
				gnutls_strerror(code));
	if (code == GNUTLS_E_MEMORY_ERROR)
		return ary_fail(err, ARY_NO_MEMORY, "cannot encrypt: %s", gnutls_strerror(code));
	return ary_fail(err, ARY_DENIED, "the other side has another --peer-key, or none: %s",
			gnutls_strerror(code));
}

static void release(struct ary_link *link)
{
	if (link->session != NULL)
		gnutls_deinit(link->session);
	if (link->client != NULL)
		gnutls_psk_free_client_credentials(link->client);
	if (link->server != NULL)
		gnutls_psk_free_server_credentials(link->server);
}

/* A trial handshake cannot answer. */
static ssize_t refuse_push(gnutls_transport_ptr_t context, const void *data, size_t size)
{
	(void)context;
	(void)data;
	(void)size;
	errno = EIO;
	return -1;
}

/* Whether the client at FD has begun a handshake with KEY. Consumes no bytes. The PSK identity is
 * the same for all keys, so only the binder in the ClientHello tells them apart. GnuTLS verifies
 * the binder before it answers, so a trial handshake that tries to answer has the right key. */
static bool offers_key(int fd, const struct ary_link_key *key)
{
	enum { HEAD_BYTES = 5, BODY_BYTES_MAX = 16384, HANDSHAKE = 22, MAJOR_VERSION = 3 };
	uint8_t record[HEAD_BYTES + BODY_BYTES_MAX];
	struct ary_link trial = {.fd = -1};

	if (recv(fd, record, HEAD_BYTES, MSG_PEEK | MSG_WAITALL) != HEAD_BYTES ||
	    record[0] != HANDSHAKE || record[1] != MAJOR_VERSION || record[2] == 0)
		return false;
	struct ary_bytes rest = {record, HEAD_BYTES + ((size_t)record[3] << 8 | record[4])};
	if (rest.size > sizeof(record) ||
	    recv(fd, record, rest.size, MSG_PEEK | MSG_WAITALL) != (ssize_t)rest.size)
		return false;
	int code = open_session(&trial, key, false);
	if (code == 0) {
		gnutls_transport_set_ptr(trial.session, &rest);
		gnutls_transport_set_pull_function(trial.session, pull_bytes);
		gnutls_transport_set_push_function(trial.session, refuse_push);
		gnutls_handshake_set_timeout(trial.session, 0);
		code = gnutls_handshake(trial.session);
	}
	release(&trial);
	return code == GNUTLS_E_PUSH_ERROR;
}

/* Whether RESULT only means that GnuTLS wants to be called again. After a TLS key update, GnuTLS
 * returns GNUTLS_E_AGAIN although the socket has not set errno. */
static bool wants_again(ssize_t result)
{
	return result == GNUTLS_E_INTERRUPTED || (result == GNUTLS_E_AGAIN && errno != EAGAIN);
}

static ssize_t send_some(struct ary_link *link, const void *data, size_t size)
{
	ssize_t sent;

	if (link->session == NULL)
		return push(link, data, size);
	do {
		errno = 0;
		sent = gnutls_record_send(link->session, data, size);
	} while (wants_again(sent));
	/* GnuTLS does not always set errno, and callers check it. */
	if (sent < 0)
		errno = EIO;
	return sent;
}

static ssize_t receive_some(struct ary_link *link, void *data, size_t size)
{
	ssize_t got;

	if (link->session == NULL)
		return pull(link, data, size);
	do {
		errno = 0;
		got = gnutls_record_recv(link->session, data, size);
	} while (wants_again(got));
	if (got < 0)
		errno = EIO;
	return got;
}

#else

static enum ary_status begin_encryption(struct ary_link *link, const struct ary_link_key *key,
					bool is_client, uint64_t timeout_ms, struct ary_error *err)
{
	(void)link;
	(void)key;
	(void)is_client;
	(void)timeout_ms;
	return ary_fail(err, ARY_UNSUPPORTED, "this program was built without GnuTLS");
}

static void release(struct ary_link *link)
{
	(void)link;
}

static bool offers_key(int fd, const struct ary_link_key *key)
{
	(void)fd;
	(void)key;
	return false;
}

static ssize_t send_some(struct ary_link *link, const void *data, size_t size)
{
	return push(link, data, size);
}

static ssize_t receive_some(struct ary_link *link, void *data, size_t size)
{
	return pull(link, data, size);
}

#endif

/* ---- Links ---- */

/* Returns an unencrypted link, owned. Takes FD. */
static struct ary_link *create_link(int fd)
{
	struct ary_link *link = ARY_NEW(struct ary_link);

	link->fd = fd;
	set_options(fd);
	return link;
}

/* Hands LINK (taken) to *OUT if STATUS, the result of its handshake, is OK. Returns STATUS. */
static enum ary_status finish_link(struct ary_link *link, enum ary_status status,
				   struct ary_link **out)
{
	if (status != ARY_OK) {
		ary_link_close(link);
		return status;
	}
	set_timeout(link->fd, SO_SNDTIMEO, SEND_TIMEOUT_MS);
	*out = link;
	return ARY_OK;
}

enum ary_status ary_link_connect(const struct ary_address *address,
				 const struct ary_link_keys *keys, uint64_t timeout_ms,
				 struct ary_link **out, struct ary_error *err)
{
	/* No encryption comes last, because it has no handshake that could show a refusal. */
	const struct ary_link_key *choices[2] = {NULL, NULL};
	size_t count = 0;

	if (keys->has_key)
		choices[count++] = &keys->key;
	if (keys->has_also)
		choices[count++] = &keys->also;
	count += !keys->has_key;
	for (size_t i = 0;; i++) {
		int fd = -1;
		enum ary_status status = open_socket(address, timeout_ms, &fd, err);

		if (status != ARY_OK)
			return status;
		struct ary_link *link = create_link(fd);
		if (choices[i] != NULL)
			status = begin_encryption(link, choices[i], true, timeout_ms, err);
		if (status == ARY_OK || link->has_timed_out || i + 1 == count)
			return finish_link(link, status, out);
		ary_link_close(link);
	}
}

enum ary_status ary_link_accept(int fd, const struct ary_link_keys *keys, uint64_t timeout_ms,
				struct ary_link **out, struct ary_error *err)
{
	const struct ary_link_key *key = keys->has_key ? &keys->key : NULL;
	struct ary_link *link = create_link(fd);

	ary_net_set_blocking(fd);
	set_timeout(fd, SO_RCVTIMEO, timeout_ms);
	if (keys->has_also && offers_key(fd, &keys->also))
		key = &keys->also;
	return finish_link(link,
			   key != NULL ? begin_encryption(link, key, false, timeout_ms, err)
				       : ARY_OK,
			   out);
}

/* Sends all SIZE bytes. IS_RAW: they are encrypted already. */
static enum ary_status send_all(struct ary_link *link, const uint8_t *rest, size_t size,
				bool is_raw, struct ary_error *err)
{
	while (size > 0) {
		ssize_t sent = is_raw ? push(link, rest, size) : send_some(link, rest, size);

		if (sent < 0 && errno == EINTR)
			continue;
		if (sent <= 0)
			return ary_fail(err, ARY_IO, "the connection to another node broke off");
		rest += sent;
		size -= (size_t)sent;
	}
	return ARY_OK;
}

enum ary_status ary_link_send(struct ary_link *link, const void *data, size_t size,
			      struct ary_error *err)
{
	ARY_CHECK(link->backlog.size == 0);
	return send_all(link, data, size, false, err);
}

void ary_link_send_now(struct ary_link *link, const void *data, size_t size)
{
	struct ary_buf *backlog = &link->backlog;

	link->is_corked = true;
	if (ary_link_send(link, data, size, NULL) != ARY_OK)
		ary_link_shutdown(link);
	link->is_corked = false;
	ssize_t sent = send(link->fd, backlog->data, backlog->size, MSG_NOSIGNAL | MSG_DONTWAIT);
	if (sent <= 0)
		return;
	backlog->size -= (size_t)sent;
	memmove(backlog->data, backlog->data + sent, backlog->size);
}

bool ary_link_has_backlog(const struct ary_link *link)
{
	return link->backlog.size > 0;
}

enum ary_status ary_link_flush(struct ary_link *link, struct ary_error *err)
{
	size_t size = link->backlog.size;

	link->backlog.size = 0;
	return send_all(link, link->backlog.data, size, true, err);
}

enum ary_status ary_link_receive(struct ary_link *link, void *data, size_t size,
				 struct ary_error *err)
{
	uint8_t *rest = data;

	fit_buffers(link);
	while (size > 0) {
		ssize_t got = receive_some(link, rest, size);

		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			return ary_fail(err, ARY_IO, "the connection to another node broke off");
		rest += got;
		size -= (size_t)got;
		atomic_fetch_add(&link->received_bytes, (uint64_t)got);
	}
	return ARY_OK;
}

uint64_t ary_link_received_bytes(const struct ary_link *link)
{
	return atomic_load(&link->received_bytes);
}

uint64_t ary_link_rtt_ms(const struct ary_link *link)
{
	return ary_net_tcp_info(link->fd).tcpi_rtt / 1000;
}

void ary_link_allow_pauses(struct ary_link *link)
{
	const int pause_ms = PAUSE_MS_MAX;

	set_timeout(link->fd, SO_SNDTIMEO, PAUSE_MS_MAX);
	(void)setsockopt(link->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &pause_ms, sizeof(pause_ms));
}

void ary_link_set_timeout(struct ary_link *link, uint64_t timeout_ms)
{
	set_timeout(link->fd, SO_RCVTIMEO, timeout_ms);
}

bool ary_link_is_closed(const struct ary_link *link)
{
	return ary_net_has_peer_closed(link->fd);
}

void ary_link_shutdown(struct ary_link *link)
{
	ary_net_shutdown(link->fd);
}

void ary_link_close(struct ary_link *link)
{
	if (link == NULL)
		return;
	release(link);
	ary_buf_release(&link->backlog);
	ary_net_close(link->fd);
	free(link);
}
