/* SPDX-License-Identifier: MIT */
#include "bench/load/connection.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "bench/load/grpc.h"

enum { TIMEOUT_SECONDS = 60 };

uint64_t load_now_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

static void check_call(bool is_done, const char *what)
{
	if (!is_done)
		load_die("%s: %s", what, strerror(errno));
}

static void check_tls(ssize_t result)
{
	if (result < 0)
		load_die("TLS: %s", gnutls_strerror((int)result));
}

static ssize_t pull(gnutls_transport_ptr_t context, void *bytes, size_t size)
{
	const struct load_connection *connection = context;

	return recv(connection->fd, bytes, size, MSG_DONTWAIT);
}

/* One cipher, so that all servers use the same. The certificate is the benchmark's own. */
static void start_tls(struct load_connection *connection)
{
	static gnutls_certificate_credentials_t credentials;
	gnutls_transport_ptr_t receiver, sender;

	if (credentials == NULL)
		check_tls(gnutls_certificate_allocate_credentials(&credentials));
	check_tls(gnutls_init(&connection->tls, GNUTLS_CLIENT));
	check_tls(gnutls_priority_set_direct(
		connection->tls, "NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM", NULL));
	check_tls(gnutls_credentials_set(connection->tls, GNUTLS_CRD_CERTIFICATE, credentials));
	gnutls_transport_set_int(connection->tls, connection->fd);
	gnutls_handshake_set_timeout(connection->tls, TIMEOUT_SECONDS * 1000);
	check_tls(gnutls_handshake(connection->tls));
	gnutls_transport_get_ptr2(connection->tls, &receiver, &sender);
	gnutls_transport_set_ptr2(connection->tls, connection, sender);
	gnutls_transport_set_pull_function(connection->tls, pull);
}

/* Sending blocks, because a server reads a whole request before it replies. Receiving does not. */
static int open_socket(struct load_connection *connection, int epoll_fd)
{
	union {
		struct sockaddr_in in;
		struct sockaddr any;
	} address = {.in = {.sin_family = AF_INET}};
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = connection};
	const struct timeval timeout = {.tv_sec = TIMEOUT_SECONDS};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;

	check_call(fd >= 0, "socket");
	address.in.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	address.in.sin_port = htons((uint16_t)load_settings.port);
	check_call(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0, "TCP_NODELAY");
	check_call(setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) == 0,
		   "SO_SNDTIMEO");
	check_call(connect(fd, &address.any, sizeof(address.in)) == 0, "connect");
	check_call(epoll_ctl(epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0, "epoll_ctl");
	return fd;
}

void load_connect(struct load_connection *connection, int epoll_fd)
{
	if (strcmp(load_settings.protocol, "etcd") != 0)
		connection->fd = open_socket(connection, epoll_fd);
	else if (!load_grpc_is_started())
		load_grpc_start(open_socket(connection, epoll_fd));
	connection->exchange.request = load_alloc(load_buffer_bytes());
	connection->exchange.reply = load_alloc(load_buffer_bytes());
	if (load_settings.tls)
		start_tls(connection);
}

void load_disconnect(struct load_connection *connection)
{
	if (connection->tls != NULL)
		gnutls_deinit(connection->tls);
	if (!load_grpc_is_started())
		close(connection->fd);
	free(connection->exchange.request);
	free(connection->exchange.reply);
}

void load_send(struct load_connection *connection, const struct load_protocol *protocol)
{
	struct load_exchange *exchange = &connection->exchange;
	const char *bytes = exchange->request;

	exchange->request_size = 0;
	exchange->reply_size = 0;
	protocol->format(exchange);
	connection->sent_us = load_now_us();
	if (load_grpc_is_started()) {
		load_grpc_submit(connection);
		return;
	}
	for (size_t size = exchange->request_size; size > 0;) {
		ssize_t sent = connection->tls != NULL
				       ? gnutls_record_send(connection->tls, bytes, size)
				       : send(connection->fd, bytes, size, MSG_NOSIGNAL);

		check_call(sent > 0, "send");
		bytes += sent;
		size -= (size_t)sent;
	}
}

/* Returns whether anything came. The reply stays a string. */
static bool receive(struct load_connection *connection)
{
	struct load_exchange *exchange = &connection->exchange;
	char *end = exchange->reply + exchange->reply_size;
	size_t room = load_buffer_bytes() - 1 - exchange->reply_size;
	ssize_t got = connection->tls != NULL ? gnutls_record_recv(connection->tls, end, room)
					      : pull(connection, end, room);

	if (connection->tls != NULL ? got == GNUTLS_E_AGAIN : (got < 0 && errno == EAGAIN))
		return false;
	if (got <= 0)
		load_die("the server closed a connection, or its reply is too long");
	end[got] = '\0';
	exchange->reply_size += (size_t)got;
	return true;
}

bool load_receive(struct load_connection *connection, const struct load_protocol *protocol)
{
	if (load_grpc_is_started())
		return protocol->check(&connection->exchange);
	while (receive(connection)) {
		if (protocol->check(&connection->exchange))
			return true;
	}
	return false;
}

int load_epoll_create(void)
{
	int epoll_fd = epoll_create1(EPOLL_CLOEXEC);

	check_call(epoll_fd >= 0, "epoll_create1");
	return epoll_fd;
}

int load_wait(int epoll_fd, uint64_t until_us, struct epoll_event events[LOAD_EVENTS_MAX])
{
	struct timespec timeout = {.tv_sec = TIMEOUT_SECONDS};

	if (load_grpc_is_started())
		load_grpc_flush();
	if (until_us > 0) {
		uint64_t now_us = load_now_us(), us = until_us > now_us ? until_us - now_us : 0;

		timeout = (struct timespec){(time_t)(us / 1000000), (long)(us % 1000000 * 1000)};
	}
	int ready = epoll_pwait2(epoll_fd, events, LOAD_EVENTS_MAX, &timeout, NULL);

	if (ready == 0 && until_us == 0)
		load_die("no reply for %d seconds", TIMEOUT_SECONDS);
	check_call(ready >= 0 || errno == EINTR, "epoll_pwait2");
	if (ready <= 0)
		return 0;
	return load_grpc_is_started() ? load_grpc_receive(events) : ready;
}
