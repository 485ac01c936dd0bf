/* SPDX-License-Identifier: MIT */
#include "net/socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/analyzer.h"
#include "base/bytes.h"
#include "base/number.h"

enum { BACKLOG = 1024 };

/* Room for "[host]:65535". */
enum { ADDRESS_TEXT_BYTES = ARY_ADDRESS_BYTES + 10 };

static enum ary_status parse_port(const char *text, uint16_t *out, struct ary_error *err)
{
	uint64_t port;

	if (!ary_parse_u64(ary_bytes_of(text), &port) || port > UINT16_MAX)
		return ary_fail(err, ARY_INVALID, "'%s' is not a port (0 to 65535)", text);
	*out = (uint16_t)port;
	return ARY_OK;
}

/* Only ASCII is allowed: an international name must be given as punycode. */
static bool is_host_character(uint8_t c)
{
	return c > ' ' && c < 0x7f && strchr("/[]@\"\\", c) == NULL;
}

/* Validates the host name HOST, of SIZE characters, and copies it to OUT. A colon (IPv6) is allowed
 * only if the host was IN_BRACKETS. */
static enum ary_status parse_host(const char *host, size_t size, bool in_brackets,
				  struct ary_address *out, struct ary_error *err)
{
	int shown = size < ARY_ADDRESS_BYTES ? (int)size : ARY_ADDRESS_BYTES;

	if (size == 0)
		return ary_fail(err, ARY_INVALID, "the address has no host before its port");
	if (size >= sizeof(out->host))
		return ary_fail(err, ARY_INVALID, "host '%.*s...' is longer than %d characters",
				shown, host, ARY_ADDRESS_BYTES - 1);
	if (!in_brackets && memchr(host, ':', size) != NULL)
		return ary_fail(err, ARY_INVALID, "IPv6 address '%.*s' needs brackets, as in [::1]",
				shown, host);
	for (size_t i = 0; i < size; i++)
		if (!is_host_character((uint8_t)host[i]))
			return ary_fail(err, ARY_INVALID, "'%.*s' is not a host", shown, host);
	memcpy(out->host, host, size);
	out->host[size] = '\0';
	return ARY_OK;
}

static enum ary_status parse_bracketed(const char *text, struct ary_address *out,
				       struct ary_error *err)
{
	const char *end = strchr(text, ']');
	enum ary_status status;

	if (end == NULL || end[1] != ':')
		return ary_fail(err, ARY_INVALID, "'%s' is not of the form [HOST]:PORT", text);
	status = parse_host(text + 1, (size_t)(end - text) - 1, true, out, err);
	return status == ARY_OK ? parse_port(end + 2, &out->port, err) : status;
}

enum ary_status ary_address_parse(const char *text, struct ary_address *out, struct ary_error *err)
{
	struct ary_address address = {.host = "127.0.0.1"};
	const char *colon = strrchr(text, ':');
	enum ary_status status;

	if (text[0] == '[') {
		status = parse_bracketed(text, &address, err);
	} else if (colon == NULL || colon == text) {
		status = parse_port(text + (colon == text), &address.port, err);
	} else {
		status = parse_host(text, (size_t)(colon - text), false, &address, err);
		if (status == ARY_OK)
			status = parse_port(colon + 1, &address.port, err);
	}
	if (status == ARY_OK)
		*out = address;
	return status;
}

static bool is_localhost(const char *host)
{
	return strcasecmp(host, "localhost") == 0;
}

bool ary_address_is_loopback(const struct ary_address *address)
{
	struct in_addr v4;
	struct in6_addr v6;

	if (inet_pton(AF_INET, address->host, &v4) == 1)
		return ntohl(v4.s_addr) >> 24 == 127;
	if (inet_pton(AF_INET6, address->host, &v6) == 1)
		return IN6_IS_ADDR_LOOPBACK(&v6);
	return is_localhost(address->host);
}

/* Writes ADDRESS to OUT as HOST:PORT, or as [HOST]:PORT for IPv6. Returns OUT. */
static const char *address_text(const struct ary_address *address, char out[ADDRESS_TEXT_BYTES])
{
	bool v6 = strchr(address->host, ':') != NULL;

	snprintf(out, ADDRESS_TEXT_BYTES, v6 ? "[%s]:%u" : "%s:%u", address->host,
		 (unsigned)address->port);
	return out;
}

/* Opens, binds and listens at INFO. V6_ONLY is the value of IPV6_V6ONLY: if 0, [::] accepts IPv4
 * too. Returns the descriptor, or the negative errno. */
static int listen_at(const struct addrinfo *info, int v6_only)
{
	const int on = 1;
	int os_errno;
	int fd = socket(info->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -errno;
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0)
		goto fail;
	/* Always set, because the default of IPV6_V6ONLY depends on the system's settings. */
	if (info->ai_family == AF_INET6 &&
	    setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &v6_only, sizeof(v6_only)) != 0)
		goto fail;
	if (bind(fd, info->ai_addr, info->ai_addrlen) != 0 || listen(fd, BACKLOG) != 0)
		goto fail;
	return fd;
fail:
	os_errno = errno;
	ary_net_close(fd);
	return -os_errno;
}

/* Whether OS_ERRNO, from listening on one address of a host name, means that this host lacks that
 * address. The name's next address is tried then. "Port in use" does not count: one name could then
 * lead to two different servers, for example one on IPv4 and one on IPv6. */
static bool is_absent(int os_errno)
{
	return os_errno == EAFNOSUPPORT || os_errno == EADDRNOTAVAIL;
}

/* As listen_at, at the first address of INFO that this host has. */
static int listen_at_any(const struct addrinfo *info)
{
	int fd = -EADDRNOTAVAIL;

	for (; info != NULL && fd < 0 && is_absent(-fd); info = info->ai_next)
		fd = listen_at(info, 1);
	return fd;
}

/* Resolves ADDRESS with getaddrinfo. The caller frees *OUT with freeaddrinfo. */
static enum ary_status resolve(const struct ary_address *address, struct addrinfo **out,
			       struct ary_error *err)
{
	const struct addrinfo hints = {
		.ai_family = AF_UNSPEC,
		.ai_socktype = SOCK_STREAM,
		.ai_flags = AI_PASSIVE | AI_NUMERICSERV,
	};
	char port[sizeof("65535")];
	char text[ADDRESS_TEXT_BYTES];
	const char *host;
	int result;

	snprintf(port, sizeof(port), "%u", (unsigned)address->port);
	/* "localhost" is always loopback, whatever DNS says (RFC 6761 section 6.3). */
	host = is_localhost(address->host) ? "127.0.0.1" : address->host;
	result = getaddrinfo(host, port, &hints, out);
	if (result == EAI_SYSTEM)
		return ary_fail_errno(err, errno, "cannot listen on %s",
				      address_text(address, text));
	if (result != 0)
		return ary_fail(err, ARY_IO, "cannot listen on %s: %s", address_text(address, text),
				gai_strerror(result));
	return ARY_OK;
}

static enum ary_status bound_address(int fd, struct ary_address *out, struct ary_error *err)
{
	union {
		struct sockaddr any;
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	} name = {.any = {.sa_family = AF_UNSPEC}};
	socklen_t size = sizeof(name);
	struct ary_address bound;
	int result;

	if (getsockname(fd, &name.any, &size) != 0)
		return ary_fail_errno(err, errno, "cannot get the address of a socket");
	result = getnameinfo(&name.any, size, bound.host, sizeof(bound.host), NULL, 0,
			     NI_NUMERICHOST);
	if (result != 0)
		return ary_fail(err, ARY_IO, "cannot get the address of a socket: %s",
				gai_strerror(result));
	bound.port = ntohs(name.any.sa_family == AF_INET6 ? name.v6.sin6_port : name.v4.sin_port);
	*out = bound;
	return ARY_OK;
}

enum ary_status ary_net_listen(const struct ary_address *address, int *fd_out,
			       struct ary_address *bound_out, struct ary_error *err)
{
	char text[ADDRESS_TEXT_BYTES];
	struct addrinfo *found;
	enum ary_status status;
	int fd;

	status = resolve(address, &found, err);
	if (status != ARY_OK)
		return status;
	fd = listen_at_any(found);
	freeaddrinfo(found);
	if (fd < 0)
		return ary_fail_errno(err, -fd, "cannot listen on %s", address_text(address, text));
	status = bound_address(fd, bound_out, err);
	if (status != ARY_OK) {
		ary_net_close(fd);
		return status;
	}
	*fd_out = fd;
	return ARY_OK;
}

enum ary_status ary_net_listen_wildcard(uint16_t port, int *fd_out, struct ary_error *err)
{
	struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
	struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
	const struct addrinfo any[] = {
		{.ai_family = AF_INET6,
		 .ai_addr = (struct sockaddr *)&v6,
		 .ai_addrlen = sizeof(v6)},
		{.ai_family = AF_INET, .ai_addr = (struct sockaddr *)&v4, .ai_addrlen = sizeof(v4)},
	};
	int fd = listen_at(&any[0], 0);

	if (fd < 0 && is_absent(-fd))
		fd = listen_at(&any[1], 0);
	if (fd < 0)
		return ary_fail_errno(err, -fd, "cannot listen on port %u", (unsigned)port);
	*fd_out = fd;
	return ARY_OK;
}

/* Whether accept(2) failed only because this connection has ended. The next one may be good. */
static bool is_transient(int os_errno)
{
	switch (os_errno) {
	case EINTR:
	case ECONNABORTED:
	case EPROTO:
	case ENOPROTOOPT:
	case EOPNOTSUPP:
	case ENETDOWN:
	case ENETUNREACH:
	case EHOSTDOWN:
	case EHOSTUNREACH:
	case ENONET:
		return true;
	default:
		return false;
	}
}

enum ary_status ary_net_accept(int listen_fd, int *fd_out)
{
	int fd;

	do
		fd = accept4(listen_fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	while (fd < 0 && is_transient(errno));
	if (fd < 0)
		return errno == EAGAIN || errno == EWOULDBLOCK ? ARY_NOT_FOUND : ARY_BUSY;
	*fd_out = fd;
	return ARY_OK;
}

/* No SYN matches a listener that is bound to an absent interface. */
bool ary_net_refuse(int listen_fd)
{
	const int absent = INT_MAX;

	return setsockopt(listen_fd, SOL_SOCKET, SO_BINDTOIFINDEX, &absent, sizeof(absent)) == 0;
}

void ary_net_close(int fd)
{
	if (fd >= 0)
		(void)close(fd);
}

void ary_net_set_blocking(int fd)
{
	int flags = fcntl(fd, F_GETFL);

	if (flags >= 0)
		(void)fcntl(fd, F_SETFL, flags & ~O_NONBLOCK);
}

void ary_net_shutdown(int fd)
{
	/* An error means that the peer has already gone, which is the aim. */
	(void)shutdown(fd, SHUT_RDWR);
}

void ary_net_shutdown_read(int fd)
{
	(void)shutdown(fd, SHUT_RD);
}

void ary_net_shutdown_write(int fd)
{
	(void)shutdown(fd, SHUT_WR);
}

bool ary_net_is_at_eof(int fd)
{
	char next;
	ssize_t got = recv(fd, &next, 1, MSG_PEEK | MSG_DONTWAIT);

	if (got < 0)
		return errno != EAGAIN && errno != EINTR;
	return got == 0;
}

bool ary_net_has_peer_closed(int fd)
{
	struct pollfd state = {.fd = fd, .events = POLLRDHUP};

	return poll(&state, 1, 0) > 0;
}

struct tcp_info ary_net_tcp_info(int fd)
{
	struct tcp_info info = {0};
	socklen_t size = sizeof(info);

	(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
	return info;
}

uint64_t ary_net_backlog_ms(int listen_fd, int fd)
{
	/* More than a second, because the caller has just made some room. */
	enum { FULL_MS = 1050 };
	/* Of a listening socket, Linux reports the backlog's length and limit in these fields. */
	const struct tcp_info backlog = ary_net_tcp_info(listen_fd);
	uint64_t length = backlog.tcpi_unacked, length_max = backlog.tcpi_sacked;

	if (length == 0 || length_max == 0)
		return 0;
	/* Nothing was sent on FD yet, so that time counts from the end of the TCP handshake. */
	return ary_max_u64(ary_net_tcp_info(fd).tcpi_last_data_sent, FULL_MS * length / length_max);
}

bool ary_net_is_readable(int fd)
{
	struct pollfd state = {.fd = fd, .events = POLLIN};

	return poll(&state, 1, 0) > 0;
}

uint16_t ary_net_local_port(int fd)
{
	struct ary_address bound = {.port = 0};

	return bound_address(fd, &bound, NULL) == ARY_OK ? bound.port : 0;
}

/* ---- Streams and hijacked sockets ---- */

enum { DISCARD_BYTES = 16 * 1024, DISCARDS_MAX = 256 };

bool ary_net_send_some(int fd, const void *data, size_t size, size_t *sent_out)
{
	ssize_t sent;

	do
		sent = send(fd, data, size, MSG_DONTWAIT | MSG_NOSIGNAL);
	while (sent < 0 && errno == EINTR);
	*sent_out = sent > 0 ? (size_t)sent : 0;
	return sent >= 0 || errno == EAGAIN || errno == EWOULDBLOCK || errno == ENOBUFS;
}

void ary_net_discard(int fd)
{
	char bytes[DISCARD_BYTES];

	for (int i = 0; i < DISCARDS_MAX; i++)
		if (recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT) <= 0)
			return;
}

void ary_net_reset_on_close(int fd)
{
	const struct linger now = {.l_onoff = 1, .l_linger = 0};

	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &now, sizeof(now));
}

void ary_net_reset(int fd)
{
	ary_net_reset_on_close(fd);
	ary_net_close(fd);
}

int ary_net_duplicate(int fd)
{
	return fcntl(fd, F_DUPFD_CLOEXEC, 0);
}

bool ary_net_replace(int fd, int with_fd)
{
	int result;

	ARY_DUP_BEGIN
	do
		result = dup3(with_fd, fd, O_CLOEXEC);
	while (result < 0 && (errno == EINTR || errno == EBUSY));
	return result >= 0;
	ARY_DUP_END
}

enum ary_status ary_net_open_pair(int ends[2], struct ary_error *err)
{
	return socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) == 0
		       ? ARY_OK
		       : ary_fail_errno(err, errno, "cannot make a pair of sockets");
}

int ary_net_open_stand_in(struct sockaddr *address_out, unsigned *size_out)
{
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	/* Given only the family, the kernel chooses a name of 6 bytes. */
	*address_out = (struct sockaddr){.sa_family = AF_UNIX};
	*size_out = sizeof(*address_out);
	if (fd < 0 || (bind(fd, address_out, sizeof(sa_family_t)) == 0 &&
		       getsockname(fd, address_out, size_out) == 0))
		return fd;
	ary_net_close(fd);
	return -1;
}

enum ary_status ary_net_open_dead(int *fd_out, struct ary_error *err)
{
	int ends[2];
	enum ary_status status = ary_net_open_pair(ends, err);

	if (status != ARY_OK)
		return status;
	ary_net_close(ends[1]);
	*fd_out = ends[0];
	return ARY_OK;
}

/* ---- Limits ---- */

uint64_t ary_net_raise_fd_limit(void)
{
	struct rlimit limit;

	/* getrlimit cannot fail for a known resource and valid memory. */
	if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
		return 0;
	if (limit.rlim_cur < limit.rlim_max) {
		struct rlimit raised = {.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};

		if (setrlimit(RLIMIT_NOFILE, &raised) == 0)
			limit = raised;
	}
	return limit.rlim_cur;
}
